//! Large values that Debezium leaves out, of rows whose keys change.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use rdkafka::message::{Header, OwnedHeaders};
use serde_json::{Value, json};

use crate::debezium::{DEBEZIUM, UNAVAILABLE, change, key};
use crate::{Site, compact};

fn row(id: i32, text: &str) -> Value {
    json!({"id": id, "text": text})
}

fn event(op: &str, after: Value) -> String {
    change(&json!([{"type": "int32", "field": "id"}, {"type": "string", "field": "text"}]), op, after)
}

/// Queues a message for a topic with two partitions. `other` is a header that names a key.
fn queue(topic: &Topic, id: i32, value: Option<String>, other: Option<(&str, i32)>) -> Result<()> {
    let headers = other.into_iter().fold(OwnedHeaders::new(), |headers, (name, other)| {
        headers.insert(Header { key: name, value: Some(&json!({"id": other}).to_string()) })
    });
    let (key, value) = (key(id), value.as_deref().map(str::as_bytes));
    topic.queue(topic.message(key.as_bytes(), value).partition(id % 2).headers(headers))
}

fn depart(topic: &Topic, old: i32, new: i32) -> Result<()> {
    let values = [Some(event("d", Value::Null)), None];
    values.into_iter().try_for_each(|value| queue(topic, old, value, Some(("__debezium.newkey", new))))
}

fn arrive(topic: &Topic, old: i32, new: i32) -> Result<()> {
    queue(topic, new, Some(event("c", row(new, UNAVAILABLE))), Some(("__debezium.oldkey", old)))
}

fn begin(site: &Site) -> Result<(Topic, Service)> {
    let (topic, mut service) = site.open(2, &[])?;
    queue(&topic, 1, Some(event("c", row(1, "one"))), None)?;
    queue(&topic, 2, Some(event("c", row(2, "two"))), None)?;
    topic.flush()?;
    service.start(DEBEZIUM)?;
    service.reaches("Item", json!([row(1, "one"), row(2, "two")]))?;
    Ok((topic, service))
}

pub(crate) fn large_values_follow_their_rows_to_other_keys(site: &Site) -> Result<()> {
    let (topic, mut service) = begin(site)?;
    // Two rows swap their keys.
    for (old, new) in [(1, 4), (2, 1), (4, 2)] {
        depart(&topic, old, new)?;
        arrive(&topic, old, new)?;
    }
    queue(&topic, 2, Some(event("u", row(2, UNAVAILABLE))), None)?;
    topic.flush()?;
    let swapped = json!([row(1, "two"), row(2, "one")]);
    service.reaches("Item", swapped.clone())?;
    service.replay(DEBEZIUM)?;
    service.reaches("Item", swapped.clone())?;
    let mut second = Service::new(&site.program, &[("Item", &topic)])?;
    second.start(DEBEZIUM)?;
    second.reaches("Item", swapped)
}

pub(crate) fn a_large_value_is_found_after_its_old_key_was_published_as_deleted(site: &Site) -> Result<()> {
    let (topic, service) = begin(site)?;
    depart(&topic, 1, 4)?;
    topic.flush()?;
    service.reaches("Item", json!([row(2, "two")]))?;
    arrive(&topic, 1, 4)?;
    topic.flush()?;
    service.reaches("Item", json!([row(2, "two"), row(4, "one")]))
}

pub(crate) fn an_outdated_message_does_not_supply_a_large_value(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put(r#"{"id":1}"#, event("c", row(1, "old")))?;
    topic.put(key(1), event("u", row(1, "new")))?;
    topic.put(key(1), event("u", row(1, UNAVAILABLE)))?;
    service.start(DEBEZIUM)?;
    service.reaches("Item", json!([row(1, "new")]))?;
    topic.configure(&crate::EAGER[..2])?;
    compact(&topic, &key(1), 1)?;
    service.replay(DEBEZIUM)?;
    ensure!(service.records("Item")? == [row(1, "new")], "{:?}", service.records("Item"));
    Ok(())
}

/// Whichever partition is read first, one key has its older messages in the other one. These were dropped, and their values with them.
pub(crate) fn large_values_are_found_in_the_former_partition_of_a_key(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(2, &[])?;
    for id in [1, 2] {
        for (time, partition, text) in [(1, id, "old"), (2, id, "new"), (3, id + 1, UNAVAILABLE)] {
            let (key, value) = (key(id), event("u", row(id, text)));
            let message = topic.message(key.as_bytes(), Some(value.as_bytes()));
            topic.queue(message.partition(partition % 2).timestamp(time))?;
        }
    }
    topic.flush()?;
    service.start(DEBEZIUM)?;
    service.reaches("Item", json!([row(1, "new"), row(2, "new")]))
}
