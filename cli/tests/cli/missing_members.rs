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
const FIRST: &str =
    r#"{"id":1,"quota":0,"active":false,"note":"a","size":{"cm":1,"kg":2.0},"boxes":[{"cm":3,"kg":4.5}]}"#;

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
    for (part, reason) in [
        (r#""quota":0,"#, "quota of Item is missing in 1 of 2 records"),
        (r#""active":false,"#, "active of Item is missing in 1 of 2 records"),
        (r#","kg":2.0"#, "size.kg of Item is missing in 1 of 2 objects"),
        (r#""cm":3,"#, "boxes[].cm of Item is missing in 1 of 2 objects"),
    ] {
        let records = lacking(part);
        for options in [&[][..], &["--allow-missing"]] {
            sandbox.publish("items.jsonl", &records, options).fails(3, &["items.jsonl", reason]);
            sandbox.change("--upsert", "items.jsonl", &records, options).fails(3, &[reason]);
        }
    }
    let without_key = format!("{FIRST}\n{}", FIRST.replace(r#""id":1,"#, ""));
    sandbox.publish("items.jsonl", &without_key, &[]).fails(3, &["items.jsonl:2", "key"]);
}

#[test]
fn a_struct_that_two_columns_share_needs_its_members_in_both() {
    let record = FIRST.replace(r#""cm":3,"#, "");
    declared().publish("items.jsonl", &record, &[]).fails(3, &["boxes[].cm of Item is missing in 1 of 1"]);
}

#[test]
fn a_merge_needs_the_members_only_in_its_lists() {
    let sandbox = declared();
    sandbox.publish("items.jsonl", &lacking(r#""note":"a","#), &[]).succeeds();
    let merge = |records| sandbox.change("--merge", "changes.jsonl", records, &[]);
    merge(r#"{"id":1,"boxes":[{"cm":5}]}"#).fails(3, &["boxes[].kg of Item is missing"]);
    merge("{\"id\":1,\"quota\":7}\n{\"id\":2,\"size\":{\"kg\":8.5}}").succeeds();
    assert_eq!(sandbox.run("get", &["2"]).json()["size"], json!({"cm": 1, "kg": 8.5}));
}

#[test]
fn a_member_that_no_record_has_is_a_loss_and_reads_as_null() {
    let (sandbox, record) = (declared(), FIRST.replace(r#""quota":0,"#, ""));
    sandbox.publish("items.jsonl", &record, &[]).fails(3, &["--allow-missing=quota"]);
    sandbox.publish("items.jsonl", &record, &["--allow-missing=quota"]).succeeds();
    sandbox.change("--upsert", "items.jsonl", &lacking(r#""quota":0,"#), &[]).succeeds();
    assert_eq!(sandbox.run("get", &["2"]).json()["quota"], json!(null));
}
