//! Wrong settings and invalid messages.

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::protoc;
use serde_json::json;

use super::oracle::Oracle;
use super::{ITEM, PROTOBUF, file};
use crate::{KEY, Site, contains};

const DEFINITIONS: &str = r#"import "google/protobuf/timestamp.proto";
    message Item { string id = 1; int32 in_stock = 2; google.protobuf.Timestamp at = 3; }
    message Tags { repeated string tags = 1; }"#;

pub(crate) fn protobuf_settings_are_named_at_startup_and_by_the_check(site: &Site) -> Result<()> {
    let (_topic, service) = site.open(1, &[])?;
    let folder = service.folder();
    std::fs::write(folder.join("shop.proto"), file(DEFINITIONS))?;
    std::fs::write(
        folder.join("new.proto"),
        "edition = \"2023\"; package shop.v1; message Item { string id = 1; }",
    )?;
    protoc(folder, &["--include_imports", "--descriptor_set_out=shop.binpb", "shop.proto"])?;
    protoc(folder, &["--descriptor_set_out=alone.binpb", "shop.proto"])?;
    protoc(folder, &["--descriptor_set_out=new.binpb", "new.proto"])?;
    let (with, instead) = (|more| format!("{PROTOBUF}{more}"), |old, new| PROTOBUF.replace(old, new));
    for (settings, expected) in [
        ("format = 'protobuf'".to_owned(), ["kafka.descriptor_set", "--descriptor_set_out"]),
        (instead("shop.binpb", "absent.binpb"), ["kafka.descriptor_set", "cannot read absent.binpb"]),
        (instead("shop.binpb", "shop.proto"), ["kafka.descriptor_set", "not a valid descriptor set"]),
        (
            instead("shop.binpb", "alone.binpb"),
            ["kafka.descriptor_set", "lacks google/protobuf/timestamp.proto"],
        ),
        (instead("shop.binpb", "new.binpb"), ["kafka.descriptor_set", "only proto2 and proto3"]),
        (instead("=shop.v1.Item", "=Item"), ["kafka.messages", "such as shop.v1.Item"]),
        (instead("Item=", "Other="), ["kafka.messages", "which kafka.topics lacks"]),
        (instead("Item=", ""), ["kafka.messages", "expected TYPE=MESSAGE"]),
        (instead("'Item=shop.v1.Item'", ""), ["kafka.messages", "lacks the type Item"]),
        (instead("']", "', 'Item=shop.v1.Tags']"), ["kafka.messages", "listed twice"]),
        (instead("shop.v1.Item", "google.protobuf.Timestamp"), ["kafka.messages", "not a record"]),
        (with("key_messages = ['Item=shop.v1.Tags']"), ["kafka.key_messages", "cannot be part of a key"]),
        (with("key_messages = ['Item=shop.v1.Item']\nkey_format = 'int'"), ["kafka.key_format", "no effect"]),
        (with("raw_field = 'inStock'"), ["kafka.raw_field", "already has the field in_stock"]),
        (with("accept_schemas = ['latest']"), ["kafka.accept_schemas", "expected the id or the GUID"]),
        (with("envelope = 'debezium'"), ["kafka.envelope", "not supported with Protobuf"]),
        (instead("'protobuf'", "'json'"), ["kafka.descriptor_set", "only for Protobuf"]),
    ] {
        service.configure(&settings)?;
        for more in [&["--check"][..], &[]] {
            let error = service.run(&[&["produce", "--config", "produce.toml"], more].concat()).err();
            contains(&error.with_context(|| format!("{settings} passes"))?.to_string(), &expected)?;
        }
    }
    Ok(())
}

pub(crate) fn protobuf_that_is_malformed_is_held_or_skipped(site: &Site) -> Result<()> {
    let ((topic, mut service), mut oracle) = (site.open(1, &[])?, Oracle::start()?);
    oracle.compile(&service, &file(DEFINITIONS))?;
    let valid = oracle.value(ITEM, "id: 'a' in_stock: 300", "id")?.bytes;
    topic.put("a", &valid)?;
    service.start(&format!("{PROTOBUF}{KEY}"))?;
    let record = json!({"id": "a", "in_stock": 300});
    service.reaches("Item", json!([record]))?;

    let invalid = [
        (valid[..valid.len() - 1].to_vec(), "invalid varint"),
        (vec![2 << 3 | 2, 1, b'x'], "invalid wire type: LengthDelimited (expected Varint)"),
        (vec![1 << 3 | 2, 1, 0xff], "data is not UTF-8 encoded"),
        (
            oracle.value(ITEM, "at { seconds: 253402300800 }", "bare")?.bytes,
            "field at: expected a valid timestamp",
        ),
    ];
    for ((bytes, reason), offset) in invalid.iter().zip(1..) {
        topic.put("a", bytes)?;
        let place =
            format!("topic {}, partition 0, offset {offset}, key a: invalid Protobuf for {ITEM}", topic.name);
        service.answers("/readyz", &place)?;
        service.logs(reason)?;
    }
    topic.put("b", "")?;
    ensure!(service.records("Item")? == [record.clone()], "a version has passed the messages");
    service.start(&format!("{PROTOBUF}invalid = 'skip'\n{KEY}"))?;
    service.reaches("Item", json!([record, {"id": "b", "in_stock": 0}]))
}

pub(crate) fn protobuf_keeps_no_raw_bytes_beside_an_omitted_column(site: &Site) -> Result<()> {
    let ((topic, mut service), mut oracle) = (site.open(1, &[])?, Oracle::start()?);
    oracle.compile(&service, &file("message Item { string id = 1; string email = 2; }"))?;
    topic.put("a", oracle.value(ITEM, "id: 'a' email: 'secret'", "bare")?.bytes)?;
    // The field is now unknown, so only the raw bytes have it.
    oracle.compile(&service, &file("message Item { string id = 1; }"))?;
    std::fs::write(service.folder().join("old.csv"), "id,email\nold,secret\n")?;
    service.run(&["publish", "./data", "Item=old.csv", "--key=id", "--omit=email"])?;

    let source = format!("{KEY}\nreplace_version = 1");
    service.start(&format!("{PROTOBUF}raw_field = 'proto'\n{source}"))?;
    service.logs("omits the column email of Item")?;
    let error = service.run(&["produce", "--config", "produce.toml", "--check"]).err();
    contains(
        &error.context("the check passes")?.to_string(),
        &["kafka.raw_field", "omits the column email"],
    )?;
    ensure!(service.records("Item")? == [json!({"id": "old"})], "the bytes were published");

    // The dataset still remembers the column after a version from Kafka.
    service.start(&format!("{PROTOBUF}{source}"))?;
    service.reaches("Item", json!([{"id": "a"}]))?;
    service.start(&format!("{PROTOBUF}raw_field = 'proto'\n{KEY}"))?;
    service.logs("omits the column email of Item")
}
