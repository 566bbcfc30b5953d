//! JSON that leaves out numbers and bools of a type that a program has declared.

use serde_json::json;

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const ITEM: &str = "table Item Item id
struct Item
field id Int32 required
field quota UInt32 required
field active Bool required
field note Text optional
field size Struct(Size) optional
field boxes List(Struct(Size)) optional
struct Size
field cm UInt32 required
field kg Float64 required
";
const SHELF: &str = "table Shelf Shelf id
struct Shelf
field id Int32 required
field boxes List(Struct(Entry)) optional map map=key
struct Entry
field key Text required
field value Struct(Size) optional
struct Size
field cm UInt32 required
";
const FIRST: &str =
    r#"{"id":1,"quota":0,"active":false,"note":"a","size":{"cm":1,"kg":2.0},"boxes":[{"cm":3,"kg":4.5}]}"#;
const NEEDED: &str = "the field cannot be null and has no stored default";

fn declared() -> Sandbox {
    let sandbox = Sandbox::new();
    let mut command = sandbox.command("publish");
    command.arg("--declare").arg(sandbox.file("lines", ITEM));
    let records = format!("Item={}", sandbox.file("first.jsonl", FIRST).display());
    RunResult::from(command.arg(records).run_to_end()).succeeds();
    sandbox
}

/// Returns the first record, and a second one that lacks a part.
fn lacking(part: &str) -> String {
    assert!(FIRST.contains(part));
    format!("{FIRST}\n{}", FIRST.replace(r#""id":1"#, r#""id":2"#).replace(part, ""))
}

#[test]
fn a_member_that_only_some_objects_have_is_refused() {
    let sandbox = declared();
    for (part, field) in [
        (r#""quota":0,"#, "quota"),
        (r#""active":false,"#, "active"),
        (r#","kg":2.0"#, "size.kg"),
        (r#""cm":3,"#, "boxes.0.cm"),
    ] {
        let records = lacking(part);
        for options in [&[][..], &["--allow-missing"]] {
            sandbox.publish("items.jsonl", &records, options).fails(3, &["items.jsonl:2", field, NEEDED]);
            sandbox.change("--upsert", "items.jsonl", &records, options).fails(3, &["items.jsonl:2", field]);
        }
    }
    let without_key = format!("{FIRST}\n{}", FIRST.replace(r#""id":1,"#, ""));
    sandbox.publish("items.jsonl", &without_key, &[]).fails(3, &["items.jsonl:2", "key"]);
}

#[test]
fn a_struct_that_two_columns_share_needs_its_members_in_both() {
    let record = FIRST.replace(r#""cm":3,"#, "");
    declared().publish("items.jsonl", &record, &[]).fails(3, &["boxes.0.cm", NEEDED]);
}

#[test]
fn a_merge_needs_the_members_in_its_lists_but_not_in_stored_objects() {
    let sandbox = declared();
    sandbox.publish("items.jsonl", &lacking(r#""note":"a","#), &[]).succeeds();
    let merge = |records| sandbox.change("--merge", "changes.jsonl", records, &[]);
    merge(r#"{"id":1,"boxes":[{"cm":5}]}"#).fails(3, &["boxes.0.kg", NEEDED]);
    merge("{\"id\":1,\"quota\":7}\n{\"id\":2,\"size\":{\"kg\":8.5}}").succeeds();
    assert_eq!(sandbox.run("get", &["2"]).json()["size"], json!({"cm": 1, "kg": 8.5}));
}

#[test]
fn a_merge_needs_the_members_of_new_records_and_objects() {
    let sandbox = declared();
    let without_size = lacking(r#""size":{"cm":1,"kg":2.0},"#);
    sandbox.publish("items.jsonl", &without_size, &[]).succeeds();
    let new_object = "{\"id\":1,\"size\":{\"cm\":5}}\n{\"id\":2,\"size\":{\"cm\":5}}";
    let new_record = |part| lacking(part).replace(r#""id":2"#, r#""id":3"#);
    for (records, options, field) in [
        (new_object.to_owned(), &[][..], "size.kg"),
        (new_record(r#","kg":2.0"#), &[], "size.kg"),
        (new_record(r#""quota":0,"#), &["--allow-missing=quota"], "quota"),
    ] {
        sandbox
            .change("--merge", "changes.jsonl", &records, options)
            .fails(3, &["changes.jsonl:2", field, NEEDED]);
    }
    assert_eq!(sandbox.run("get", &["2"]).json()["size"], json!(null));
}

#[test]
fn json_needs_its_members_beside_a_table_too() {
    let sandbox = declared();
    let table = sandbox.file("items.csv", "id,quota,active,note,size,boxes\n3,7,true,b,,\n");
    let publish = |records: &str| sandbox.publish("items.jsonl", records, &[table.to_str().unwrap()]);
    publish(&lacking(r#""quota":0,"#)).fails(3, &["items.jsonl:2", "quota", NEEDED]);
    publish(&FIRST.replace(r#""quota":0,"#, "")).fails(3, &["items.jsonl:1", "quota", NEEDED]);
    publish(FIRST).succeeds();
}

#[test]
fn the_objects_in_a_map_need_their_members() {
    let sandbox = Sandbox::new();
    let lines = sandbox.file("lines", SHELF);
    let publish = |records: &str| {
        let records = format!("Shelf={}", sandbox.file("shelves.jsonl", records).display());
        RunResult::from(sandbox.command("publish").arg("--declare").arg(&lines).arg(records).run_to_end())
    };
    let shelf = r#"{"id":1,"boxes":{"top":{"cm":1},"low":{"cm":2}}}"#;
    publish(shelf).succeeds();
    sandbox
        .publish("shelves.jsonl", &shelf.replace(r#""cm":2"#, ""), &[])
        .fails(3, &["boxes.low.cm", NEEDED]);
}

#[test]
fn a_member_that_no_record_has_is_a_loss_and_reads_as_null() {
    let (sandbox, record) = (declared(), FIRST.replace(r#""quota":0,"#, ""));
    sandbox.publish("items.jsonl", &record, &[]).fails(3, &["--allow-missing=quota"]);
    sandbox.publish("items.jsonl", &record, &["--allow-missing=quota"]).succeeds();
    let changes = lacking(r#""quota":0,"#).replace(r#""quota":0"#, r#""quota":5"#);
    sandbox.change("--upsert", "items.jsonl", &changes, &[]).fails(3, &["only the changes have them: quota"]);
    sandbox.change("--upsert", "items.jsonl", &changes.replace(r#""quota":5,"#, ""), &[]).succeeds();
    assert_eq!(sandbox.run("get", &["2"]).json()["quota"], json!(null));
}
