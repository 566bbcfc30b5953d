//! Renamed columns keep their fields with `source.fill`.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::evolution::{connect, integers, record, stream_and_replay};
use crate::registry::{Registry, framed, long, registered};
use crate::stored::newest_tags;
use crate::{KEY, Site};

pub(crate) fn a_fill_ends_the_refusal_of_a_renamed_column(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", connect(&integers(&["price"]), json!({"price": 1})))?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a", "price": 1}]))?;
    topic.put("b", connect(&integers(&["net"]), json!({"net": 2})))?;
    service.logs(r#"if it was renamed, add "Item=price=net" to source.fill; otherwise"#)?;
    let settings = format!("{KEY}\nfill = ['Item=price=net', 'price=amount']");
    service.start(&settings)?;
    service.reaches("Item", json!([{"id": "a", "price": 1}, {"id": "b", "price": 2}]))?;
    topic.put("c", connect(&integers(&["net", "price"]), json!({"net": 3, "price": 9})))?;
    topic.put("d", connect(&integers(&["amount"]), json!({"amount": 4})))?;
    let records = ["a", "b", "c", "d"].iter().zip(1..).map(|(id, price)| json!({"id": id, "price": price}));
    stream_and_replay(site, &topic, &service, &settings, records.collect())
}

pub(crate) fn a_fill_set_early_follows_keys_and_members(site: &Site) -> Result<()> {
    let item = |member| {
        let parts = json!({"type": "array", "items": record("Part", json!([member]))});
        registered(&record("Item", json!([{"name": "parts", "type": parts}])))
    };
    let registry = Registry::start(&[
        ("/schemas/ids/1", item(json!({"name": "n", "type": "int"}))),
        ("/schemas/ids/2", item(json!({"name": "count", "type": "int", "aliases": ["n"]}))),
    ])?;
    let settings =
        format!("{}\n[source]\nfill = ['id=code', 'parts[].n=parts[].count']", registry.settings());
    let key = |name: &str, id: u64| json!({"shop": 1, name: id}).to_string();
    let value = |schema, n| framed(schema, &[long(1), long(n), long(0)]);
    let stored = |id: u64, n: u64| json!({"shop": 1, "id": id, "parts": [{"n": n}]});
    let (topic, mut service) = site.open(1, &[])?;
    (1..=3).try_for_each(|id| topic.put(key("id", id), value(1, 5)))?;
    service.start(&settings)?;
    service.reaches("Item", json!([stored(1, 5), stored(2, 5), stored(3, 5)]))?;
    topic.put(key("code", 2), value(2, 6))?;
    topic.remove(key("code", 3))?;
    stream_and_replay(site, &topic, &service, &settings, json!([stored(1, 5), stored(2, 6)]))
}

pub(crate) fn a_fill_set_late_repairs_json_without_a_schema(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", r#"{"price": 1}"#)?;
    topic.put("b", r#"{"net": 2}"#)?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a", "price": 1}, {"id": "b", "net": 2}]))?;
    service.start(&format!("{KEY}\nfill = ['price=net']"))?;
    service.reaches("Item", json!([{"id": "a", "price": 1}, {"id": "b", "price": 2, "net": 2}]))
}

/// A column that took the old name of a renamed column filled its field again, so consumers got unrelated values.
pub(crate) fn a_fill_never_switches_back_to_a_reused_name(site: &Site) -> Result<()> {
    let settings = format!("{KEY}\nfill = ['price=net']");
    let (topic, mut service) = site.open(2, &[])?;
    let put = |key: &str, value: &str, partition, time| {
        topic.queue(
            topic.message(key.as_bytes(), Some(value.as_bytes())).partition(partition).timestamp(time),
        )?;
        topic.flush()
    };
    // The migration has not copied the first value yet. The last message reuses the name, but may be read first.
    put("a", r#"{"price": 1, "net": null}"#, 0, 1000)?;
    put("c", r#"{"price": 99, "net": 3}"#, 0, 3000)?;
    service.start(&settings)?;
    service.logs("following the changes")?;
    put("b", r#"{"net": 2}"#, 1, 2000)?;
    let record = |id: &str, price: u32| json!({"id": id, "price": price});
    service.reaches("Item", json!([record("a", 1), record("b", 2), record("c", 3)]))?;
    // This is a sample of the stored format. Add further samples, but do not change it.
    let tags = newest_tags(&service)?;
    ensure!(tags["kafka.switches.0"] == r#"{"Item":{"price":{"net":[2000,1,0]}}}"#, "{tags}");

    // Only the tag tells the next process about the switch.
    service.kill();
    put("d", r#"{"price": 99, "net": 4}"#, 1, 4000)?;
    service.start(&settings)?;
    let records = json!([record("a", 1), record("b", 2), record("c", 3), record("d", 4)]);
    service.reaches("Item", records.clone())?;
    service.replay(&settings)?;
    service.reaches("Item", records)
}

pub(crate) fn a_fill_for_older_messages_yields_to_the_own_column(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", r#"{"price": 1}"#)?;
    topic.put("b", r#"{"price": 2, "net": 20}"#)?;
    topic.put("c", r#"{"net": 3}"#)?;
    topic.put("d", r#"{"price": 99, "net": 4}"#)?;
    service.start(&format!("{KEY}\nfill = ['price=net', 'net=price']"))?;
    let record = |(id, price, net): (&str, u32, u32)| json!({"id": id, "price": price, "net": net});
    service.reaches("Item", [("a", 1, 1), ("b", 2, 20), ("c", 3, 3), ("d", 4, 4)].map(record).into())
}
