//! Topics with valid messages.

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{PATIENCE, Service, Topic};
use rdkafka::producer::Producer;
use serde_json::json;

use crate::{KEY, Site, contains};

pub(crate) fn changes_follow_the_replay_and_outlast_a_kill(site: &Site) -> Result<()> {
    let (items, shelves) =
        (Topic::create(site.broker, "items", 3, &[])?, Topic::create(site.broker, "shelves", 1, &[])?);
    items.put("1", r#"{"id":1,"price":5}"#)?;
    items.put("2", r#"{"id":2,"price":"an overwritten message has no say in the schema"}"#)?;
    items.put("2", r#"{"id":2,"price":2.5,"note":null}"#)?;
    items.put("3", r#"{"id":3,"price":3}"#)?;
    items.remove("3")?;
    let mut service = Service::new(&site.program, &[("Item", &items), ("Shelf", &shelves)])?;
    // The fourth item has new columns but no price, which looks like a rename.
    let settings = "[source]\nkey = ['Item=id']\nallow_missing = ['Item=price']";
    service.start(settings)?;
    service.reaches("Item", json!([{"id": 1, "price": 5.0}, {"id": 2, "price": 2.5}]))?;

    // The key names the columns, and the value need not repeat them.
    shelves.put(r#"{"hall":"a,\"b","row":1}"#, r#"{"free":true}"#)?;
    shelves.put(r#"{"hall":"c","row":2}"#, "{}")?;
    items.put("4", r#"{"id":4,"note":"new","size":{"width":2}}"#)?;
    items.remove("1")?;
    let fourth = json!({"id": 4, "note": "new", "size": {"width": 2}});
    service.reaches("Item", json!([{"id": 2, "price": 2.5}, fourth]))?;
    service.reaches("Shelf", json!([{"hall": "a,\"b", "row": 1, "free": true}, {"hall": "c", "row": 2}]))?;

    service.kill();
    items.remove("2")?;
    shelves.remove(r#"{ "row": 1, "hall": "a,\"b" }"#)?;
    service.start(settings)?;
    service.reaches("Item", json!([fourth]))?;
    service.reaches("Shelf", json!([{"hall": "c", "row": 2}]))?;
    service.answers("/metrics", "hollowcast_kafka_messages_total{dataset=\"data\",topic=\"items\"} 1\n")?;
    ensure!(!service.log().contains("replaying"), "{}", service.log());
    Ok(())
}

pub(crate) fn the_first_version_waits_for_open_transactions(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let client = topic.transactions()?;
    let begin = |id: &str| {
        client.begin_transaction()?;
        client.send(topic.message(id.as_bytes(), Some(b"{}"))).map_err(|(error, _)| error)?;
        client.flush(PATIENCE)
    };
    topic.put("before", "{}")?;
    begin("aborted")?;
    client.abort_transaction(PATIENCE)?;
    begin("open")?;
    topic.put("later", "{}")?;
    service.start(KEY)?;
    service.logs("a transaction may be open")?;
    ensure!(service.records("Item").is_err(), "there is a version");
    client.commit_transaction(PATIENCE)?;
    let records = json!([{"id": "before"}, {"id": "later"}, {"id": "open"}]);
    service.reaches("Item", records.clone())?;

    // The last offset is a marker, which no consumer receives.
    let mut second = Service::new(&site.program, &[("Item", &topic)])?;
    second.start(KEY)?;
    second.reaches("Item", records)
}

pub(crate) fn added_partitions_are_read_and_times_order_their_keys(site: &Site) -> Result<()> {
    let (mut topic, mut service) = site.open(1, &[])?;
    let put = |topic: &Topic, key: &str, (partition, time): (i32, i64)| {
        let value = json!({"time": time}).to_string();
        topic.queue(
            topic.message(key.as_bytes(), Some(value.as_bytes())).partition(partition).timestamp(time),
        )?;
        topic.flush()
    };
    put(&topic, "a", (0, 1000))?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a", "time": 1000}]))?;
    topic.grow(2)?;
    put(&topic, "a", (1, 2000))?;
    put(&topic, "b", (1, 3000))?;
    service.reaches("Item", json!([{"id": "a", "time": 2000}, {"id": "b", "time": 3000}]))?;
    service.logs("has grown from 1 to 2 partitions")?;

    // Whichever partition a replay reads last, it has an outdated message.
    put(&topic, "b", (0, 4000))?;
    let mut second = Service::new(&site.program, &[("Item", &topic)])?;
    second.start(KEY)?;
    second.reaches("Item", json!([{"id": "a", "time": 2000}, {"id": "b", "time": 4000}]))
}

pub(crate) fn the_check_describes_topics_and_names_mistakes(site: &Site) -> Result<()> {
    let check = |service: &Service, settings: &str| {
        service.configure(settings)?;
        service.run(&["produce", "--config", "produce.toml", "--check"])
    };
    let refusal = |service: &Service, settings: &str| {
        check(service, settings).err().context("the check passes").map(|error| error.to_string())
    };
    let (topic, mut service) = site.open(2, &[("cleanup.policy", "compact,delete")])?;
    topic.put("a", "{}")?;
    contains(
        &refusal(&service, "")?,
        &["cleanup.policy=compact,delete", "kafka-configs.sh", "kafka.allow_uncompacted"],
    )?;
    contains(
        &check(&service, "allow_uncompacted = true")?,
        &["reads Item from", "partitions: 2, messages: at most 1", "behind for 12h"],
    )?;
    contains(&refusal(&service, "format = 'avro'")?, &["set kafka.registry"])?;
    contains(&refusal(&service, "[source]\nkey = ['Other=id']")?, &["source.key names the type Other"])?;
    service.start(KEY)?;
    service.logs("set kafka.allow_uncompacted")?;
    service.start("allow_uncompacted = true")?;
    service.logs("name their field, as in source.key")?;
    ensure!(service.records("Item").is_err(), "there is a version");
    topic.delete()?;
    service.until(std::time::Duration::from_millis(300), || {
        contains(&refusal(&service, "")?, &["does not exist"])
    })?;

    let forgetful = Topic::create(site.broker, "forgetful", 1, &[("delete.retention.ms", "100")])?;
    contains(
        &refusal(&Service::new(&site.program, &[("Item", &forgetful)])?, "")?,
        &["tombstones for only 100ms"],
    )
}

pub(crate) fn messages_behind_an_open_transaction_show_as_held_up(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("1", "{}")?;
    service.start(&format!("{KEY}\nmax_lag = '4s'"))?;
    service.reaches("Item", json!([{"id": "1"}]))?;
    let client = topic.transactions()?;
    client.begin_transaction()?;
    client.send(topic.message(b"2", Some(b"{}"))).map_err(|(error, _)| error)?;
    client.flush(PATIENCE)?;
    topic.put("3", "{}")?;
    service.answers("/readyz", "longer than source.max_lag allows")?;
    service.answers("/metrics", "hollowcast_feed_held_up{dataset=\"data\"} 1\n")?;
    client.abort_transaction(PATIENCE)?;
    service.reaches("Item", json!([{"id": "1"}, {"id": "3"}]))?;
    service.answers("/metrics", "hollowcast_feed_held_up{dataset=\"data\"} 0\n")
}
