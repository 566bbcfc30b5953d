//! Messages that were written with another schema than the descriptor set.
//!
//! Kafka Connect numbers the fields by their position. After a table had lost its column `note`, the countries were
//! therefore published as notes.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, protoc};
use serde_json::{Value, json};

use super::{PROTOBUF, file};
use crate::registry::{Registry, framed};
use crate::stored::newest_tags;
use crate::{KEY, Site};

const OURS: &str = "message Item { string id = 1; string note = 2; string country = 3; } message Stock { string id = 1; string shelf = 2; }";

fn compile(service: &Service) -> Result<()> {
    std::fs::write(service.folder().join("shop.proto"), file(OURS))?;
    protoc(service.folder(), &["--descriptor_set_out=shop.binpb", "shop.proto"])
}

/// Returns a value of the message type at `index` in a schema. Its field 2 is one letter.
fn value(schema: u32, index: u8, letter: u8) -> Vec<u8> {
    framed(schema, &[vec![2, 2 * index, 2 << 3 | 2, 1, letter]])
}

fn record(id: &str, note: &str) -> Value {
    json!({"id": id, "note": note, "country": ""})
}

pub(crate) fn protobuf_schemas_are_checked_with_the_registry(site: &Site) -> Result<()> {
    let schema = |definitions: &str| json!({"schemaType": "PROTOBUF", "schema": file(definitions)});
    let registry = Registry::start(&[
        ("/schemas/ids/1", schema(OURS)),
        ("/schemas/ids/2", schema("message First {} message Item { string note = 2; bool sale = 4; }")),
        ("/schemas/ids/3", schema("message Item { string id = 1; string country = 2; }")),
        ("/schemas/ids/4", schema("message Item { string id = 1; string remark = 2; }")),
    ])?;
    let settings = registry.settings().replace("format = 'avro'\n", PROTOBUF);
    let (topic, mut service) = site.open(1, &[])?;
    compile(&service)?;
    topic.put("a", value(1, 0, b'x'))?;
    topic.put("b", value(2, 1, b'y'))?;
    service.start(&format!("{settings}{KEY}"))?;
    let published = json!([record("a", "x"), record("b", "y")]);
    service.reaches("Item", published.clone())?;
    for (value, reason) in [
        (value(3, 0, b'F'), "the field shop.v1.Item.country has the number 2 instead of 3"),
        (value(1, 1, b'S'), "the message has the type shop.v1.Stock instead of shop.v1.Item"),
        (value(4, 0, b'z'), "the field shop.v1.Item.note has the name remark"),
    ] {
        topic.put("c", value)?;
        service.logs(reason)?;
    }
    service.reaches("Item", published)?;

    topic.put("a", value(3, 0, b'F'))?;
    service.start(&format!("{settings}accept_schemas = [3, 4]\ninvalid = 'skip'\n{KEY}"))?;
    service.reaches("Item", json!([record("a", "x"), record("b", "y"), record("c", "z")]))
}

pub(crate) fn protobuf_without_a_registry_has_one_schema_and_one_type(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    compile(&service)?;
    topic.put("a", value(1, 0, b'x'))?;
    service.start(&format!("{PROTOBUF}{KEY}"))?;
    service.reaches("Item", json!([record("a", "x")]))?;
    // This is a sample of the stored format. Add further samples, but do not change it.
    let tags = newest_tags(&service)?;
    ensure!(tags["kafka.framings.0"] == format!(r#"{{"{}-value":[["1",[0]]]}}"#, topic.name), "{tags}");

    // Only the tag tells the next process about the first schema.
    service.kill();
    topic.put("b", value(2, 0, b'y'))?;
    service.start(&format!("{PROTOBUF}invalid = 'skip'\n{KEY}"))?;
    for part in [
        "refused: ",
        "offset 1: the value has the schema id 2, but earlier messages have 1",
        "kafka.registry",
    ] {
        service.logs(part)?;
    }
    service.reaches("Item", json!([record("a", "x")]))?;
    service.start(&format!("{PROTOBUF}accept_schemas = [2]\n{KEY}"))?;
    let published = json!([record("a", "x"), record("b", "y")]);
    service.reaches("Item", published.clone())?;

    topic.put("a", value(2, 1, b'S'))?;
    service.logs("has the message indexes [1] in schema 2, but earlier messages have [0]")?;
    service.reaches("Item", published)
}
