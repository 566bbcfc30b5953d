//! Schemas that change: defaults, aliases and lost columns.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use serde_json::{Value, json};

use crate::registry::{Registry, bytes, framed, long, registered};
use crate::{KEY, Site};

pub(crate) fn record(name: &str, fields: Value) -> Value {
    json!({"type": "record", "name": name, "fields": fields})
}

/// Returns a row as the JSON converter of Kafka Connect writes it.
pub(crate) fn connect(fields: &Value, row: Value) -> String {
    json!({"schema": {"type": "struct", "fields": fields}, "payload": row}).to_string()
}

pub(crate) fn integers(names: &[&str]) -> Value {
    names.iter().map(|name| json!({"field": name, "type": "int32", "optional": true})).collect()
}

/// Checks that the stream has reached these records, and that a new dataset gets the same.
pub(crate) fn stream_and_replay(
    site: &Site,
    topic: &Topic,
    service: &Service,
    settings: &str,
    records: Value,
) -> Result<()> {
    service.reaches("Item", records.clone())?;
    let mut fresh = Service::new(&site.program, &[("Item", topic)])?;
    fresh.start(settings)?;
    fresh.reaches("Item", records)
}

pub(crate) fn old_avro_gets_the_defaults_and_aliases_of_the_newest_schema(site: &Site) -> Result<()> {
    let old = json!([
        {"name": "userName", "type": "string"},
        {"name": "parts", "type": {"type": "array", "items": record("Part", json!([{"name": "n", "type": "int"}]))}},
    ]);
    let part =
        json!([{"name": "n", "type": "int"}, {"name": "unit", "type": ["string", "null"], "default": "kg"}]);
    let money = json!({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2});
    let new = json!([
        {"name": "user_name", "type": "string", "aliases": ["userName"]},
        {"name": "parts", "type": {"type": "array", "items": record("Part", part)}},
        {"name": "fee", "type": money, "default": "\u{0}\u{ff}"},
        {"name": "since", "type": {"type": "int", "logicalType": "date"}, "default": 1},
        {"name": "stock", "type": {"type": "map", "values": "int"}, "default": {"west": 2}},
        {"name": "spare", "type": "Part", "default": {"n": 9}},
    ]);
    let registry = Registry::start(&[
        ("/schemas/ids/1", registered(&record("Item", old))),
        ("/schemas/ids/2", registered(&record("Item", new))),
    ])?;
    let old = |name: &str| framed(1, &[bytes(name), long(1), long(5), long(0)]);
    let resolved = |id: &str| {
        json!({"id": id, "user_name": id, "parts": [{"n": 5, "unit": "kg"}], "fee": 2.55, "since": "1970-01-02",
            "stock": {"west": 2}, "spare": {"n": 9, "unit": "kg"}})
    };
    let (topic, mut service) = site.open(1, &[])?;
    let settings = format!("{}{KEY}\nallow_missing = ['userName']", registry.settings());
    topic.put("a", old("a"))?;
    service.start(&settings)?;
    service.reaches("Item", json!([{"id": "a", "userName": "a", "parts": [{"n": 5}]}]))?;
    topic.put("b", framed(2, &[bytes("b"), long(0), bytes([0]), long(0), long(0), long(1), long(1)]))?;
    let b = json!({"id": "b", "user_name": "b", "parts": [], "fee": 0.0, "since": "1970-01-01", "stock": {},
        "spare": {"n": 1, "unit": null}});
    service.reaches("Item", json!([resolved("a"), b]))?;

    // An application with the old schema goes on writing, also after a restart of the producer.
    service.start(&settings)?;
    topic.put("c", old("c"))?;
    stream_and_replay(site, &topic, &service, &settings, json!([resolved("a"), b, resolved("c")]))?;
    ensure!(!service.log().contains("replaying"), "{}", service.log());

    // A replay finds no record with the newest schema.
    topic.remove("b")?;
    service.reaches("Item", json!([resolved("a"), resolved("c")]))?;
    service.start(&format!("copy_every = '1s'\n{settings}"))?;
    service.logs("copied the source")?;
    service.reaches("Item", json!([resolved("a"), resolved("c")]))
}

pub(crate) fn unsuitable_defaults_are_ignored(site: &Site) -> Result<()> {
    const UUID: &str = "00000000-0000-0000-0000-000000000005";
    let uuid = json!({"type": "string", "logicalType": "uuid"});
    let money = json!({"type": "bytes", "logicalType": "decimal", "precision": 4, "scale": 2});
    let new = json!([
        {"name": "owner", "type": uuid, "default": ""},
        // These four bytes are a number of nine digits.
        {"name": "fee", "type": money, "default": "0.00"},
        {"name": "seen", "type": {"type": "array", "items": uuid}, "default": ["none"]},
        {"name": "maker", "type": uuid, "default": UUID},
    ]);
    let registry = Registry::start(&[
        ("/schemas/ids/1", registered(&record("Item", json!([])))),
        ("/schemas/ids/2", registered(&record("Item", new))),
    ])?;
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", framed(1, &[]))?;
    topic.put("b", framed(2, &[bytes(UUID), bytes([1]), long(0), bytes(UUID)]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    let b = json!({"id": "b", "owner": UUID, "fee": 0.01, "seen": [], "maker": UUID});
    service.reaches("Item", json!([{"id": "a", "maker": UUID}, b]))
}

pub(crate) fn unions_and_recursive_types_are_resolved_too(site: &Site) -> Result<()> {
    let amount = |name: &str| record(name, json!([{"name": "amount", "type": "int"}]));
    let old = json!([
        {"name": "rebate", "type": ["string", amount("Percent")]},
        {"name": "next", "type": ["null", "Item"]},
    ]);
    let mut share = amount("Share");
    share["aliases"] = json!(["Percent"]);
    let new = json!([
        {"name": "rebate", "type": [amount("Euros"), "string", share]},
        {"name": "then", "type": ["null", "Item"], "aliases": ["next"]},
        {"name": "rank", "type": ["long", "string"], "default": 3},
    ]);
    let registry = Registry::start(&[
        ("/schemas/ids/1", registered(&record("Item", old))),
        ("/schemas/ids/2", registered(&record("Item", new))),
    ])?;
    let (topic, mut service) = site.open(1, &[])?;
    let settings = format!("{}{KEY}\nallow_missing = ['next', 'rebate']", registry.settings());
    topic.put("a", framed(1, &[long(1), long(10), long(1), long(0), bytes("none"), long(0)]))?;
    service.start(&settings)?;
    service.reaches(
        "Item",
        json!([{"id": "a", "rebate": {"amount": 10}, "next": {"rebate": "none", "next": null}}]),
    )?;
    topic.put("b", framed(2, &[long(0), long(10), long(0), long(1), bytes("top")]))?;
    let records = json!([
        {"id": "a", "rebate": {"Share": {"amount": 10}}, "then": {"rebate": "none", "then": null, "rank": 3}, "rank": 3},
        {"id": "b", "rebate": {"Euros": {"amount": 10}}, "rank": "top"},
    ]);
    stream_and_replay(site, &topic, &service, &settings, records)
}

pub(crate) fn old_rows_of_kafka_connect_get_defaults_but_keep_their_nulls(site: &Site) -> Result<()> {
    let new = json!([
        {"field": "n", "type": "int32", "optional": true, "default": 5},
        {"field": "fee", "type": "bytes", "name": "org.apache.kafka.connect.data.Decimal", "default": "B8Y=",
            "parameters": {"scale": "2", "connect.decimal.precision": "9"}},
    ]);
    let (topic, mut service) = site.open(2, &[])?;
    let put = |key: &str, value: String, partition, time| {
        let message = topic.message(key.as_bytes(), Some(value.as_bytes()));
        topic.queue(message.partition(partition).timestamp(time))?;
        topic.flush()
    };
    put("a", connect(&integers(&["n"]), json!({"n": null})), 0, 1000)?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a"}]))?;
    put("b", connect(&new, json!({"n": 1, "fee": "AQ=="})), 0, 3000)?;
    let (a, b) = (json!({"id": "a", "fee": 19.9}), json!({"id": "b", "n": 1, "fee": 0.01}));
    service.reaches("Item", json!([a, b]))?;
    // Another partition is behind.
    put("c", connect(&integers(&["n"]), json!({"n": 2})), 1, 2000)?;
    stream_and_replay(site, &topic, &service, KEY, json!([a, b, {"id": "c", "n": 2, "fee": 19.9}]))
}

pub(crate) fn a_lost_column_is_refused_until_it_returns_or_is_accepted(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let (whole, less) = (integers(&["n", "m"]), integers(&["n"]));
    let settings = format!("invalid = 'skip'\n{KEY}");
    topic.put("a", connect(&whole, json!({"n": 1, "m": 1})))?;
    service.start(&settings)?;
    let a = json!({"id": "a", "n": 1, "m": 1});
    service.reaches("Item", json!([a]))?;
    topic.put("b", connect(&less, json!({"n": 2})))?;
    service.answers("/readyz", "offset 1: the schema lacks the column m, which Item has")?;
    service.reaches("Item", json!([a]))?;
    topic.put("b", connect(&whole, json!({"n": 2, "m": 2})))?;
    service.reaches("Item", json!([a, {"id": "b", "n": 2, "m": 2}]))?;

    // No message with the column is left for the replay.
    service.kill();
    topic.remove("a")?;
    topic.put("b", connect(&less, json!({"n": 3})))?;
    service.start(&format!("copy_every = '1s'\n{settings}"))?;
    service.logs("replaying the topics")?;
    service.logs("offset 4: the schema lacks the column m")?;
    service.start(&format!("{settings}\nallow_missing = true"))?;
    service.reaches("Item", json!([{"id": "b", "n": 3}]))?;
    service.start(&settings)?;
    topic.put("b", connect(&less, json!({"n": 4})))?;
    service.reaches("Item", json!([{"id": "b", "n": 4}]))?;
    ensure!(unfilled_fields(&service)? == ["Item.m"]);

    // After the column has returned, its loss is refused again.
    topic.put("b", connect(&whole, json!({"n": 5, "m": 5})))?;
    service.reaches("Item", json!([{"id": "b", "n": 5, "m": 5}]))?;
    ensure!(unfilled_fields(&service)?.is_empty());
    topic.put("b", connect(&less, json!({"n": 6})))?;
    service.answers("/readyz", "offset 7: the schema lacks the column m")
}

fn unfilled_fields(service: &Service) -> Result<Vec<Value>> {
    let all: Value = serde_json::from_str(&service.run(&["schema", "./data", "--readers", "--json"])?)?;
    let fields = all["types"][0]["fields"].as_array().into_iter().flatten();
    Ok(fields.filter(|field| field["filled"] != true).map(|field| field["name"].clone()).collect())
}

pub(crate) fn a_nested_column_of_avro_is_lost_but_another_record_loses_none(site: &Site) -> Result<()> {
    let item = |column: &str| {
        let part = record("Part", json!([{"name": column, "type": "int"}]));
        registered(&record("Item", json!([{"name": "parts", "type": {"type": "array", "items": part}}])))
    };
    let registry = Registry::start(&[
        ("/schemas/ids/1", item("width")),
        ("/schemas/ids/2", registered(&record("Note", json!([{"name": "text", "type": "string"}])))),
        ("/schemas/ids/3", item("breadth")),
    ])?;
    let (topic, mut service) = site.open(1, &[])?;
    let parts = [long(1), long(4), long(0)];
    topic.put("a", framed(1, &parts))?;
    // The first note has a new column but no parts, which looks like a rename.
    service.start(&format!("{}{KEY}\nallow_missing = ['parts']", registry.settings()))?;
    let item = |id: &str| json!({"id": id, "parts": [{"width": 4}]});
    service.reaches("Item", json!([item("a")]))?;
    topic.put("b", framed(2, &[bytes("hello")]))?;
    let b = json!({"id": "b", "text": "hello"});
    service.reaches("Item", json!([item("a"), b]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    topic.put("c", framed(3, &parts))?;
    service.answers("/readyz", "the schema lacks the column parts[].width, which")?;
    // The application is rolled back.
    topic.put("c", framed(1, &parts))?;
    service.reaches("Item", json!([item("a"), b, item("c")]))?;
    ensure!(unfilled_fields(&service)?.is_empty());

    service.start(&format!("{}{KEY}\nallow_missing = ['parts[].width']", registry.settings()))?;
    topic.put("c", framed(3, &parts))?;
    service.until(std::time::Duration::from_millis(300), || {
        ensure!(unfilled_fields(&service)? == ["Item.Parts.width"], "the field is still populated");
        Ok(())
    })
}

/// Releases before 0.2.0 stored offsets, but nothing about schemas. Messages without a schema lead to such a version too, and the topic is
/// then filled again with those that an old release would have read.
pub(crate) fn columns_that_were_lost_before_and_after_an_upgrade_are_noticed(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let (a, b) = (json!({"n": 1, "m": 1, "early": 1}), json!({"n": 2, "m": 2}));
    topic.put("a", a.to_string())?;
    topic.put("b", b.to_string())?;
    service.start(KEY)?;
    let records = |n: i32| json!([{"id": "a", "n": 1, "m": 1, "early": 1}, {"id": "b", "n": n, "m": 2}]);
    service.reaches("Item", records(2))?;
    service.kill();
    topic.delete()?;
    let topic = Topic::create(site.broker, &site.name, 1, &[])?;
    topic.put("a", connect(&integers(&["n", "m", "early"]), a))?;
    topic.put("b", connect(&integers(&["n", "m"]), b))?;

    topic.put("b", connect(&integers(&["n"]), json!({"n": 3})))?;
    service.start(KEY)?;
    service.logs("the schema lacks the column m, which")?;
    topic.put("b", connect(&integers(&["n", "m"]), json!({"n": 4, "m": 2})))?;
    service.logs("the source lacks these fields: early;")?;
    service.start(&format!("{KEY}\nallow_missing = ['early']"))?;
    service.reaches("Item", records(4))
}
