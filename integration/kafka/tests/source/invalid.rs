//! Messages that cannot become records.

use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::{KEY, Site};

pub(crate) fn poison_holds_versions_back_until_its_key_is_mended(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("1", r#"{"id":1,"price":1}"#)?;
    topic.put("2", r#"{"id":2,"price":"two"}"#)?;
    service.start(KEY)?;
    service.logs(
        "partition 0, offset 1, key 2: field price: a string here, but an integer in partition 0 at offset 0",
    )?;
    ensure!(service.records("Item").is_err(), "there is a version");
    topic.put("2", r#"{"id":2,"price":2}"#)?;
    let mut records = vec![json!({"id": 1, "price": 1}), json!({"id": 2, "price": 2})];
    service.reaches("Item", records.clone().into())?;

    // An empty value is no tombstone.
    topic.put("1", "")?;
    topic.put("3", r#"{"id":3,"price":3}"#)?;
    service.answers("/readyz", "partition 0, offset 3, key 1: the value is empty")?;
    service.start(KEY)?;
    service.logs("partition 0, offset 3, key 1: the value is empty")?;
    ensure!(service.records("Item")? == records, "a version has passed the message");
    topic.remove("1")?;
    records[0] = json!({"id": 3, "price": 3});
    records.reverse();
    service.reaches("Item", records.into())
}

pub(crate) fn skipped_poison_keeps_the_old_record_also_in_a_replay(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[("cleanup.policy", "compact,delete")])?;
    let settings =
        "allow_uncompacted = true\ninvalid = 'skip'\n[source]\nkey = ['id']\ncolumns = ['day=date']";
    topic.put("1", r#"{"id":1,"price":1,"day":"2026-03-04"}"#)?;
    topic.put("2", r#"{"id":2,"price":2,"note":"only here"}"#)?;
    topic.put("2", r#"{"id":2,"price":[]}"#)?;
    topic.put("2", r#"{"id":2,"#)?;
    topic.put("3", r#"{"id":4}"#)?;
    topic.put([0, 0, 0, 5], r#"{"id":5}"#)?;
    service.start(settings)?;
    let mut records = vec![
        json!({"id": 1, "price": 1, "day": "2026-03-04"}),
        json!({"id": 2, "price": 2, "note": "only here"}),
    ];
    service.reaches("Item", records.clone().into())?;
    service.logs("offset 4, key 3: field id is 4, but the key of the message is")?;
    service.logs("offset 5: the key cannot be read")?;

    topic.put("1", r#"{"id":1,"day":"tomorrow"}"#)?;
    topic.put("6", r#"{"id":6}"#)?;
    records.push(json!({"id": 6}));
    service.reaches("Item", records.clone().into())?;
    service.answers(
        "/metrics",
        &format!("hollowcast_kafka_skipped_total{{dataset=\"data\",topic=\"{}\"}} 5\n", topic.name),
    )?;

    // The replay finds only poison for key 1, and nothing for the others.
    service.kill();
    topic.put("7", "lost")?;
    topic.put("1", "[]")?;
    topic.remove_before(9)?;
    service.start(settings)?;
    service.reaches("Item", json!([records[0]]))
}

pub(crate) fn a_field_is_widened_only_on_request(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", r#"{"price":1}"#)?;
    service.start(KEY)?;
    service.reaches("Item", json!([{"id": "a", "price": 1}]))?;
    topic.put("b", r#"{"price":2.5}"#)?;
    service.logs("correct the message, or set source.widen to make the field Float64")?;
    service.start("[source]\nwiden = true")?;
    service.reaches("Item", json!([{"id": "a", "price": 1.0}, {"id": "b", "price": 2.5}]))
}

pub(crate) fn a_live_producer_obeys_stored_rules(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("1", r#"{"id":1,"price":1}"#)?;
    service.start(&format!("{KEY}\nreferences = ['Item.id=Item']"))?;
    service.reaches("Item", json!([{"id": 1, "price": 1}]))?;
    service.run(&["rules", "./data", "--require", "price>0", "--no-dangling"])?;
    topic.put("1", r#"{"id":1,"price":0}"#)?;
    service.logs("stored rule require price>0")?;
    ensure!(service.records("Item")? == [json!({"id": 1, "price": 1})], "a version breaks the rule");
    topic.put("1", r#"{"id":1,"price":2}"#)?;
    service.reaches("Item", json!([{"id": 1, "price": 2}]))
}

pub(crate) fn a_stored_refusal_quotes_no_omitted_column(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    std::fs::write(service.folder().join("old.csv"), "id,born\n1,2001-02-03\n")?;
    service.run(&["publish", "./data", "Item=old.csv", "--key=id", "--omit=born"])?;
    // A repeated member is quoted before anything looks at the columns.
    topic.put("1", r#"{"id":1,"born":{"a secret":1,"a secret":2}}"#)?;
    service.start(&format!("{KEY}\nreplace_version = 1"))?;
    service.logs("a secret")?;
    service.logs("refused: ")?;
    let stored = stored_text(&service.folder().join("data"))?;
    ensure!(stored.contains("partition 0, offset 0") && !stored.contains("a secret"), "{stored}");
    Ok(())
}

/// Returns the content of all files in a folder.
fn stored_text(path: &Path) -> Result<String> {
    if !path.is_dir() {
        // The producer may have just renamed a temporary file.
        return Ok(String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned());
    }
    std::fs::read_dir(path)?.map(|entry| stored_text(&entry?.path())).collect()
}
