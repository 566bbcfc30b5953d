//! Datasets of earlier releases. Their tags are samples of the stored formats: add to them, but change none.

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{Service, Topic, protoc};
use serde_json::{Value, json};

use crate::evolution::record;
use crate::protobuf::{PROTOBUF, file};
use crate::registry::{Registry, bytes, framed, long, registered};
use crate::{KEY, Site};

/// The newest schema of [`stored_schemas_and_trails_are_obeyed`] in the format of 0.2.0, in two parts.
const SCHEMAS: [&str; 2] = [
    concat!(
        r#"kafka.schemas.0={"Item":[{"names":["Item"],"stamp":{"id":2,"partition":0,"offset":0,"timestamp_ms":1798525086582},"#,
        r#""resolution":{"row":{"fields":[{"name":"title","aliases":["name"]},{"name":"active","default":"true"},"#,
        r#"{"name":"l","rule":{"each":{"branches":[{"name":"string","is_named":true,"types":["Text"]},"#,
        r#"{"name":"bytes","is_named":true,"types":["bytes"]}]}}},{"name":"nx","rule":{"recursive":"Item"}}]},"recur"#,
    ),
    concat!(
        r#"kafka.schemas.1=sive":{"Item":{"fields":[{"name":"title","aliases":["name"]},{"name":"active","default":"true"},"#,
        r#"{"name":"l","rule":{"each":{"branches":[{"name":"string","is_named":true,"types":["Text"]},"#,
        r#"{"name":"bytes","is_named":true,"types":["bytes"]}]}}},{"name":"nx","default":"null","rule":{"recursive":"Item"}}]}}},"#,
        r#""missing":["id"]}]}"#,
    ),
];
/// The message at offset 1 was skipped.
const TRAIL: &str = r#"kafka.trail.0={"Item":{"newest_ms":1000,"landmarks":[],"skipped":[[[0,1],[0,1]]]}}"#;

/// The message types of [`stored_numbers_of_protobuf_are_obeyed`], and the tags that 0.2.4 stores for them.
const MESSAGES: &str = "message Key { string id = 1; } message Size { int32 width = 1; } \
    enum State { ACTIVE = 0; BLOCKED = 1; } \
    message Item { string id = 1; int32 price = 2; State state = 3; Size size = 4; }";
const PROTOBUF_TAGS: [&str; 4] = [
    "kafka.protobuf=25de47e688b51140",
    "kafka.raw_field=proto",
    concat!(
        r#"kafka.numbers.0={"Item":{"key":{"id":[1,"string"]},"value":{"id":[1,"string"],"price":[2,"int32"#,
        r#""],"size":[4,"message"],"size.width":[1,"int32"],"state":[3,"enum",235370672290091675]},"enums""#,
        r#":{"235370672290091675":{"0":"ACTIVE","1":"BLOCKED"}}}}"#,
    ),
    concat!(
        r#"kafka.schemas.0={"Item":[{"names":[],"stamp":{"id":null,"partition":0,"offset":0,"timestamp_ms""#,
        r#":1799122325328},"resolution":{},"missing":[]}]}"#,
    ),
];

pub(crate) fn newest_tags(service: &Service) -> Result<Value> {
    let mut versions: Value = serde_json::from_str(&service.run(&["versions", "./data", "--json"])?)?;
    Ok(versions[0]["tags"].take())
}

/// Prepares a service whose dataset has one record, and has read `topic` up to `offset`. It is on the cluster of `model`.
fn with_dataset(
    site: &Site,
    topic: &Topic,
    model: &Service,
    record: &Value,
    offset: i64,
    more: &[&str],
) -> Result<Service> {
    let (service, tags) = (Service::new(&site.program, &[("Item", topic)])?, newest_tags(model)?);
    let same =
        |name: &str| anyhow::Ok(format!("{name}={}", tags[name].as_str().context("a tag is missing")?));
    let offsets = format!("kafka.offsets.Item.{}.0={offset}", topic.name);
    let position = [same("hollowcast.fed_by")?, same("kafka.cluster")?, same("kafka.caught_up_at")?, offsets];
    std::fs::write(service.folder().join("old.jsonl"), record.to_string())?;
    let mut arguments = vec!["publish", "./data", "Item=old.jsonl", "--key=id"];
    arguments.extend(
        position.iter().map(String::as_str).chain(more.iter().copied()).flat_map(|tag| ["--tag", tag]),
    );
    service.run(&arguments)?;
    Ok(service)
}

/// The newest schema has `title` with the alias `name`, `active` with a default, and bytes beside the strings in `l`. No message has it.
pub(crate) fn stored_schemas_and_trails_are_obeyed(site: &Site) -> Result<()> {
    let old = json!([
        {"name": "name", "type": "string"},
        {"name": "l", "type": {"type": "array", "items": "string"}},
        {"name": "nx", "type": ["null", "Item"]},
    ]);
    let registry = Registry::start(&[("/schemas/ids/1", registered(&record("Item", old)))])?;
    let settings = format!("{}{KEY}", registry.settings());
    let (topic, mut model) = site.open(1, &[])?;
    let value = framed(1, &[bytes("x"), long(1), bytes("s"), long(0), long(1), bytes("y"), long(0), long(0)]);
    for key in ["deleted", "skipped", "kept"] {
        topic.queue(topic.message(key.as_bytes(), Some(&value)).timestamp(1000))?;
    }
    topic.flush()?;
    model.start(&settings)?;
    model.logs("copied the source")?;
    model.kill();
    let kept = json!({"id": "kept", "title": "x", "active": true});
    let mut service = with_dataset(site, &topic, &model, &kept, 3, &[SCHEMAS[0], SCHEMAS[1], TRAIL])?;
    service.replay(&settings)?;
    let resolved = |id: &str| {
        json!({"id": id, "title": "x", "active": true, "l": [{"string": "s"}],
            "nx": {"title": "y", "active": true, "l": [], "nx": null}})
    };
    service.reaches("Item", json!([resolved("kept"), resolved("skipped")]))
}

pub(crate) fn stored_counts_of_whole_unions_stay_until_they_are_replaced(site: &Site) -> Result<()> {
    let fee = json!({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2});
    let sale = json!([
        {"name": "fee", "type": fee},
        {"name": "day", "type": {"type": "int", "logicalType": "date"}},
        {"name": "note", "type": ["string", "bytes"]},
    ]);
    let registry = Registry::start(&[
        ("/schemas/ids/1", registered(&json!([record("Sale", sale), record("Other", json!([]))]))),
        ("/schemas/ids/2", registered(&json!({"type": "map", "values": fee}))),
        ("/schemas/ids/3", registered(&record("Plain", json!([])))),
    ])?;
    let settings = format!("{}{KEY}", registry.settings());
    let (topic, mut model) = site.open(1, &[])?;
    let sale = framed(1, &[long(0), bytes([0, 150]), long(3), long(0), bytes("x")]);
    topic.put("a", &sale)?;
    model.start(&settings)?;
    let converted = |id: &str| json!({"id": id, "fee": 1.5, "day": "1970-01-04", "note": {"string": "x"}});
    model.reaches("Item", json!([converted("a")]))?;
    model.kill();

    // This is the record that earlier releases make of the message.
    let raw = |id: &str| json!({"id": id, "fee": "AJY=", "day": 3, "note": "x"});
    let mut service = with_dataset(site, &topic, &model, &raw("a"), 1, &[])?;
    topic.put("b", &sale)?;
    topic.put("c", framed(2, &[long(1), bytes("fee"), bytes([1]), long(0)]))?;
    let records = json!([raw("a"), raw("b"), {"id": "c", "fee": "AQ=="}]);
    service.start(&settings)?;
    service.reaches("Item", records.clone())?;
    service.replay(&settings)?;
    service.reaches("Item", records)?;
    ensure!(newest_tags(&service)?["kafka.unconverted"] == "true");
    service.kill();
    let versions: Value = serde_json::from_str(&service.run(&["versions", "./data", "--json"])?)?;
    topic.remove("c")?;
    service.start(&format!("{settings}\nreplace_version = {}", versions[0]["version"]))?;
    service.reaches("Item", json!([converted("a"), converted("b")]))?;
    service.kill();

    // Without such messages, a replay ends the exception.
    let topic = Topic::create(site.broker, &format!("{}-plain", site.name), 1, &[])?;
    topic.put("a", framed(3, &[]))?;
    let mut service =
        with_dataset(site, &topic, &model, &json!({"id": "a"}), 1, &["kafka.unconverted=true"])?;
    service.replay(&settings)?;
    topic.put("b", &sale)?;
    service.reaches("Item", json!([{"id": "a"}, converted("b")]))
}

pub(crate) fn stored_numbers_of_protobuf_are_obeyed(site: &Site) -> Result<()> {
    let settings = format!("{PROTOBUF}key_messages = ['Item=shop.v1.Key']\nraw_field = 'proto'\n{KEY}");
    let start = |service: &mut Service, messages: &str, settings: &str| {
        std::fs::write(service.folder().join("shop.proto"), file(messages))?;
        protoc(service.folder(), &["--descriptor_set_out=shop.binpb", "shop.proto"])?;
        service.start(settings)
    };
    let (topic, mut model) = site.open(1, &[])?;
    // The id is one letter, the price is 5, the state is BLOCKED, and the width is 6.
    let put = |id: u8| {
        let value = [0x0a, 1, id, 0x10, 5, 0x18, 1, 0x22, 2, 0x08, 6];
        topic.queue(topic.message(&value[..3], Some(&value)))?;
        topic.flush()
    };
    let item = |id: &str, proto: &str| json!({"id": id, "price": 5, "state": "BLOCKED", "size": {"width": 6}, "proto": proto});
    let (first, second) = (item("a", "CgFhEAUYASICCAY="), item("b", "CgFiEAUYASICCAY="));
    put(b'a')?;
    start(&mut model, MESSAGES, &settings)?;
    model.reaches("Item", json!([first]))?;
    model.kill();

    let mut service = with_dataset(site, &topic, &model, &first, 1, &PROTOBUF_TAGS)?;
    for (old, new, refusal) in [
        (
            "Key { string id = 1",
            "Key { string id = 2",
            "in the key of Item, the field id has changed its number",
        ),
        ("int32 price", "sint32 price", "the field price has changed its type from int32 to sint32"),
        ("width = 1", "width = 2", "the field size.width has changed its number from 1 to 2"),
        ("BLOCKED = 1", "BLOCKED = 2", "restore BLOCKED = 1"),
    ] {
        start(&mut service, &MESSAGES.replace(old, new), &settings)?;
        service.logs(refusal)?;
    }
    start(&mut service, MESSAGES, &settings.replace("raw_field = 'proto'", ""))?;
    service.logs("kafka.raw_field no longer names the field proto")?;
    start(&mut service, MESSAGES, &settings)?;
    put(b'b')?;
    service.reaches("Item", json!([first, second]))
}
