//! Debezium's first snapshot of a table is published only as a whole.

use std::time::Duration;

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic, eventually};
use rdkafka::Message;
use serde_json::{Value, json};

use crate::debezium::{DEBEZIUM, change, key};
use crate::{EAGER, Site};

const WAITING: &str = "waiting for Debezium to finish its snapshot";

/// Writes rows of a snapshot as Debezium `version` does, each with its id and marker.
fn put_rows(topic: &Topic, version: &str, rows: &[(i32, &str)]) -> Result<()> {
    let fields = json!([{"type": "int32", "optional": false, "field": "id"}]);
    rows.iter().try_for_each(|(id, marker)| {
        let mut message: Value = serde_json::from_str(&change(&fields, "r", json!({"id": id})))?;
        message["payload"]["source"] = json!({"version": version, "snapshot": marker});
        topic.put(key(*id), message.to_string())
    })
}

fn records(ids: impl IntoIterator<Item = i32>) -> Value {
    ids.into_iter().map(|id| json!({"id": id})).collect()
}

pub(crate) fn a_snapshot_is_awaited_unless_its_topic_is_complete(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    put_rows(&topic, "3.3.1.Final", &[(1, "first"), (2, "true")])?;
    service.start(DEBEZIUM)?;
    service.answers("/readyz", WAITING)?;
    ensure!(service.records("Item").is_err(), "a part of the table is published");
    // The connector has restarted.
    put_rows(&topic, "3.3.1.Final", &[(1, "first"), (2, "true"), (3, "last")])?;
    service.reaches("Item", records(1..=3))?;

    // A later snapshot is aborted, after it has replaced the last row of the first one.
    put_rows(&topic, "3.3.1.Final", &[(1, "first"), (3, "true"), (4, "true")])?;
    service.reaches("Item", records(1..=4))?;
    service.kill();
    topic.configure(&EAGER[..2])?;
    eventually(Duration::from_secs(1), || {
        // Only a further message closes the segment.
        put_rows(&topic, "3.3.1.Final", &[(4, "true")])?;
        let mut count = 0;
        topic.read(|message| count += usize::from(message.key() == Some(key(3).as_bytes())))?;
        ensure!(count == 1, "the key has {count} messages");
        Ok(())
    })?;
    service.replay(DEBEZIUM)?;
    service.reaches("Item", records(1..=4))
}

pub(crate) fn a_snapshot_is_awaited_in_a_topic_that_was_empty(site: &Site) -> Result<()> {
    let create = |suffix| Topic::create(site.broker, &format!("{}.{suffix}", site.name), 2, &[]);
    let (early, late) = (create("early")?, create("late")?);
    let mut service = Service::new(&site.program, &[("Early", &early), ("Late", &late)])?;
    // The only row of the first table is not marked as its last.
    put_rows(&early, "3.3.1.Final", &[(1, "first")])?;
    service.start(DEBEZIUM)?;
    service.reaches("Early", records([1]))?;

    put_rows(&late, "3.3.1.Final", &[(1, "first_in_data_collection"), (2, "true")])?;
    service.logs(WAITING)?;
    ensure!(service.records("Late").is_err(), "a part of the table is published");
    put_rows(&late, "3.3.1.Final", &[(3, "last_in_data_collection")])?;
    service.reaches("Late", records(1..=3))?;

    // That row was the beginning of a larger table after all.
    service.kill();
    put_rows(&early, "3.3.1.Final", &[(2, "true")])?;
    service.start(DEBEZIUM)?;
    service.logs(&format!("{WAITING} of the topic {}.early", site.name))?;
    service.reaches("Early", records([1]))?;
    put_rows(&early, "3.3.1.Final", &[(3, "last")])?;
    service.reaches("Early", records(1..=3))
}

pub(crate) fn a_snapshot_is_not_awaited_if_its_last_row_is_gone_or_unmarked(site: &Site) -> Result<()> {
    let create = |suffix| Topic::create(site.broker, &format!("{}.{suffix}", site.name), 1, &[]);
    let (old, compacted) = (create("old")?, create("compacted")?);
    put_rows(&old, "1.9.7.Final", &[(1, "true"), (2, "true")])?;
    put_rows(&compacted, "3.3.1.Final", &[(1, "first"), (2, "true")])?;
    compacted.remove(key(3))?;
    let mut service = Service::new(&site.program, &[("Old", &old), ("Compacted", &compacted)])?;
    service.start(DEBEZIUM)?;
    service.reaches("Old", records(1..=2))?;
    service.reaches("Compacted", records(1..=2))
}
