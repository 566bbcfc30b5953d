//! Keys whose old messages outlive their tombstones.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{PATIENCE, Service, Topic, eventually, restart_broker, start_broker};
use rdkafka::producer::Producer;
use serde_json::json;

use crate::{EAGER, KEY, Site};

fn send(topic: &Topic, partition: i32, key: &str, value: Option<&str>) -> Result<()> {
    topic.queue(topic.message(key.as_bytes(), value.map(str::as_bytes)).partition(partition))?;
    topic.flush()
}

pub(crate) fn a_deletion_outlasts_its_tombstone_after_the_key_has_changed_its_bytes(
    site: &Site,
) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let (old, new) =
        (|id| format!(r#"{{"hall":"a","id":{id}}}"#), |id| format!(r#"{{"id": {id}, "hall": "a"}}"#));
    let records = |ids: &[i32]| ids.iter().map(|id| json!({"hall": "a", "id": id})).collect();
    (1..=3).try_for_each(|id| topic.put(old(id), "{}"))?;
    // The first version sees two deletions, and a later one the third. An outdated message need not be valid.
    topic.put(old(4), "no JSON")?;
    topic.remove(new(4))?;
    topic.remove(new(1))?;
    service.start("")?;
    service.reaches("Item", records(&[2, 3]))?;
    topic.remove(new(2))?;
    service.reaches("Item", records(&[3]))?;
    service.leave_host()?;
    topic.configure(&EAGER)?;
    topic.drop_tombstones(new(0).as_bytes())?;
    topic.configure(&[])?;
    service.replay("")?;
    service.logs("offset 0: this key stays deleted (3 in all)")?;
    ensure!(service.records("Item")? == [json!({"hall": "a", "id": 3})], "{:?}", service.records("Item"));

    topic.put(old(1), "{}")?;
    topic.put(new(2), "{}")?;
    service.reaches("Item", records(&[1, 2, 3]))?;
    service.replay("")?;
    service.reaches("Item", records(&[1, 2, 3]))
}

pub(crate) fn a_deletion_outlasts_its_tombstone_after_the_key_has_changed_its_partition(
    site: &Site,
) -> Result<()> {
    let (mut topic, mut service) = site.open(1, &[])?;
    ["a", "b", "c", "d"].iter().try_for_each(|key| topic.put(key, "{}"))?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a"}, {"id": "b"}, {"id": "c"}, {"id": "d"}]))?;
    topic.grow(2)?;
    send(&topic, 1, "a", None)?;
    send(&topic, 1, "b", None)?;
    service.reaches("Item", json!([{"id": "c"}, {"id": "d"}]))?;
    // The clock of this writer is behind, so the tombstone loses in a replay even while it is there.
    topic.queue(topic.message(b"c", None).partition(1).timestamp(1000))?;
    topic.flush()?;
    service.reaches("Item", json!([{"id": "d"}]))?;
    service.replay(KEY)?;
    service.reaches("Item", json!([{"id": "d"}]))?;

    service.leave_host()?;
    topic.configure(&EAGER)?;
    topic.drop_tombstones(b"filler")?;
    // The producer is too far behind to follow, so only a replay sees this.
    send(&topic, 1, "b", Some("{}"))?;
    service.start(KEY)?;
    service.logs("copied the source")?;
    service.reaches("Item", json!([{"id": "b"}, {"id": "d"}]))
}

pub(crate) fn a_skipped_message_is_not_taken_for_deleted(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", r#"{"size":1}"#)?;
    topic.put("b", r#"{"size":2}"#)?;
    service.start(&format!("invalid = 'skip'\n{KEY}"))?;
    service.logs("following the changes")?;
    topic.put("c", r#"{"size":2.5}"#)?;
    topic.remove("b")?;
    service.reaches("Item", json!([{"id": "a", "size": 1}]))?;
    service.replay(&format!("{KEY}\nwiden = true"))?;
    service.reaches("Item", json!([{"id": "a", "size": 1.0}, {"id": "c", "size": 2.5}]))
}

pub(crate) fn a_new_topic_with_the_same_times_is_not_taken_for_deleted(site: &Site) -> Result<()> {
    let fill = |topic: &Topic, keys: &[&str]| {
        keys.iter()
            .try_for_each(|key| topic.queue(topic.message(key.as_bytes(), Some(b"{}")).timestamp(1000)))?;
        topic.flush()
    };
    let (topic, mut service) = site.open(1, &[])?;
    fill(&topic, &["a", "b"])?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a"}, {"id": "b"}]))?;
    service.kill();
    topic.delete()?;
    let topic = Topic::create(site.broker, &site.name, 1, &[])?;
    fill(&topic, &["c", "d", "e"])?;
    service.replay(KEY)?;
    service.reaches("Item", json!([{"id": "c"}, {"id": "d"}, {"id": "e"}]))
}

/// Apache Kafka never cleans the open segment, so this trial begins an empty one in the folder of a broker of its own.
pub(crate) fn a_replay_ends_where_the_last_offsets_are_gone(site: &Site) -> Result<()> {
    let mut broker = start_broker()?;
    let create = |name| Topic::create(broker.address(), name, 1, &EAGER[1..]);
    let (items, shelves, whole) = (create("items")?, create("shelves")?, create("whole")?);
    for topic in [&items, &shelves] {
        topic.put("a", "{}")?;
    }
    items.put("b", "{}")?;
    items.remove("b")?;
    let client = shelves.transactions()?;
    client.begin_transaction()?;
    client.send(shelves.message(b"b", Some(b"{}"))).map_err(|(error, _)| error)?;
    client.flush(PATIENCE)?;
    client.abort_transaction(PATIENCE)?;
    whole.put("a", "{}")?;
    let (data, pause) = (broker.process.folder().join("data"), std::time::Duration::from_millis(500));
    let checkpoint = data.join("cleaner-offset-checkpoint");
    // The first cleaning only marks the tombstone, and the second one needs a reason.
    items.configure(&[EAGER[1], ("delete.retention.ms", "0")])?;
    for _ in 0..2 {
        broker.process.signal(hollowcast_processes::Signal::TERM)?;
        eventually(pause, || {
            ensure!(broker.process.exit_status()?.is_some(), "the broker runs");
            Ok(())
        })?;
        for topic in ["items-0", "shelves-0"] {
            std::fs::write(data.join(topic).join("00000000000000000003.log"), "")?;
        }
        std::fs::write(&checkpoint, "0\n0\n")?;
        restart_broker(&mut broker)?;
        eventually(pause, || {
            ensure!(std::fs::read_to_string(&checkpoint)?.contains("items 0 3"), "nothing is cleaned");
            Ok(())
        })?;
    }
    let mut left = 0;
    items.read(|_| left += 1)?;
    ensure!(left == 1, "the topic has {left} messages");
    items.configure(&[])?;
    shelves.configure(&[])?;
    whole.configure(&[])?;
    let mut service =
        Service::new(&site.program, &[("Whole", &whole), ("Item", &items), ("Shelf", &shelves)])?;
    service.start("[source]\nkey = ['Whole=id', 'Item=id', 'Shelf=id']")?;
    service.reaches("Item", json!([{"id": "a"}]))?;
    service.reaches("Shelf", json!([{"id": "a"}]))?;
    items.put("c", "{}")?;
    service.reaches("Item", json!([{"id": "a"}, {"id": "c"}]))
}
