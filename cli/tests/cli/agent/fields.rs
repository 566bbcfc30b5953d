//! The lines about named and unfilled fields, and about keys.

use serde_json::json;

use super::Reader;
use crate::support::Sandbox;
use crate::support::waiting::until;

/// Version 2 has added `size.cm` and `quota`, and version 3 is a rollback to version 1.
fn rolled_back() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.jsonl", r#"{"id":1}"#, &["--type", "Item", "--key", "id"]).succeeds();
    sandbox.publish("2.jsonl", r#"{"id":1,"size":{"cm":3},"quota":500}"#, &[]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    sandbox
}

#[test]
fn a_reader_that_names_fields_is_told_of_them_and_reports_them() {
    let sandbox = rolled_back();
    let mut reader = Reader::of_child(&sandbox, "name shop");
    let lines = reader.view().lines;
    assert_eq!(lines[1..3], ["unfilled Item.Size.cm Item.quota Item.size", "reads-unfilled 3"]);
    reader.say("reads Item.Size cm\nreads Item ID any-case\nreads Item later\nok");
    assert_eq!(
        [reader.line(), reader.line()],
        ["reads-unfilled 3 Item.Size.cm Item.later Item.size", "done"]
    );

    let readers = until(|| {
        let readers = sandbox.run("schema", &["--readers", "--json"]).succeeds().json();
        readers.to_string().contains("shop").then(|| readers.clone()).ok_or(readers.to_string())
    });
    let fields = readers["types"][0]["fields"].as_array().unwrap().iter();
    let read = fields.filter(|field| field["readers"] == json!(["shop"]));
    let mut read: Vec<_> = read.map(|field| field["name"].as_str().unwrap()).collect();
    read.sort_unstable();
    assert_eq!(read, ["Item.Size.cm", "Item.id", "Item.later", "Item.size"]);
    assert_eq!(readers["undeclared"], json!([]));

    reader.say("pin 2");
    assert_eq!(reader.view().lines[1..3], ["unfilled", "reads-unfilled 2 Item.later"]);
}

#[test]
fn a_new_agent_refuses_another_key_than_its_reader_has_seen() {
    let sandbox = rolled_back();
    let line = Reader::of_child(&sandbox, "have 0\nkey Item sku").line();
    assert!(line.starts_with("error invalid ") && line.contains("key%20of%20type%20Item"), "{line}");
    Reader::of_child(&sandbox, "have 0\nkey Item id").view();
}
