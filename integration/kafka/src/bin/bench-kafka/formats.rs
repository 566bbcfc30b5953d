//! Replays the same records as JSON, Avro and Protobuf, and compares the CPU time of the producer.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic, protoc};
use serde_json::json;

use crate::application::{Application, Product};
use crate::registry::{Registry, bytes, framed, long, registered};
use crate::{ROUNDS, SETTINGS, seconds};

const PROTO: &str = r#"syntax = "proto3";
message Product { int64 id = 1; string name = 2; double price = 3; bool stocked = 4; int64 revision = 5; }"#;

pub(crate) fn compare(program: &Path, broker: SocketAddr, messages: usize) -> Result<()> {
    let columns = [
        ("id", "long"),
        ("name", "string"),
        ("price", "double"),
        ("stocked", "boolean"),
        ("revision", "long"),
    ];
    let fields = columns.map(|(name, avro)| json!({"name": name, "type": avro}));
    let schema = json!({"type": "record", "name": "Product", "fields": fields});
    let registry = Registry::start(&[("/schemas/ids/1", registered(&schema))])?;
    let folder = tempfile::tempdir()?;
    std::fs::write(folder.path().join("shop.proto"), PROTO)?;
    protoc(folder.path(), &["--descriptor_set_out=shop.binpb", "shop.proto"])?;
    let set = folder.path().join("shop.binpb");
    let for_protobuf = format!(
        "format = 'protobuf'\ndescriptor_set = '{}'\nmessages = ['Product=Product']\n",
        set.display()
    );

    let formats: [(_, _, fn(&Product) -> Vec<u8>); 3] = [
        ("JSON", String::new(), Product::json),
        ("Avro", registry.settings(), avro),
        ("Protobuf", for_protobuf, protobuf),
    ];
    let mut topics = Vec::new();
    for (name, settings, encode) in formats {
        let mut application = Application::new(Topic::create(broker, name, 4, &[])?, messages, encode);
        application.send(messages)?;
        topics.push((name, settings + SETTINGS, application));
    }

    // The formats take turns, so that a busy moment of the machine does not fall on only one of them.
    let mut best = [f64::MAX; 3];
    for round in 1..=ROUNDS {
        for ((name, settings, application), best) in topics.iter().zip(&mut best) {
            let mut service = Service::new(program, &[("Product", &application.topic)])?;
            let replay =
                seconds(|| service.start(settings).and_then(|()| service.logs("following the changes")))?;
            let cpu = service.cpu_time()?.as_secs_f64();
            ensure!(cpu > 0.0, "the replay is too short to measure");
            if round == 1 {
                println!("{name}: {messages} messages equal {} records", application.compare(&service)?);
            }
            println!("round {round}, {name}: replay {replay:.2} s, CPU time of the producer {cpu:.2} s");
            *best = best.min(cpu);
        }
    }
    let [json, avro, protobuf] = best;
    println!(
        "best of {ROUNDS}, CPU time: JSON {json:.2} s, Avro {avro:.2} s, Protobuf {protobuf:.2} s; Protobuf takes {:.2} times as much as Avro",
        protobuf / avro
    );
    Ok(())
}

fn avro(product: &Product) -> Vec<u8> {
    let (price, stocked) = (product.price().to_le_bytes().to_vec(), vec![u8::from(product.is_stocked())]);
    framed(
        1,
        &[long(product.id as i64), bytes(product.name()), price, stocked, long(product.revision as i64)],
    )
}

/// Writes Confluent's prefix, and leaves out the fields that have their defaults, as any serializer does.
fn protobuf(product: &Product) -> Vec<u8> {
    let name = product.name();
    let fields = [
        (1 << 3, varint(product.id)),
        (2 << 3 | 2, [varint(name.len()), name.into_bytes()].concat()),
        (3 << 3 | 1, product.price().to_le_bytes().to_vec()),
        (4 << 3, varint(product.is_stocked().into())),
        (5 << 3, varint(product.revision)),
    ];
    let set = fields.into_iter().filter(|(_, value)| value.iter().any(|byte| *byte != 0));
    framed(1, &[vec![0], set.flat_map(|(tag, value)| [tag].into_iter().chain(value)).collect()])
}

fn varint(mut number: usize) -> Vec<u8> {
    let mut out = Vec::new();
    while number > 127 {
        out.push(number as u8 | 128);
        number >>= 7;
    }
    out.push(number as u8);
    out
}
