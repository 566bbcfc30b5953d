//! No record gets a 0 that nobody has stated, and each refusal names a way on that works (semantics 38).

use super::{path, records, unfilled};
use crate::support::{RunResult, Sandbox};

const SCHEMA: &str = r#"@0xd2f4a1c35b7e9083; using import "/hollowcast.capnp".key;
struct Size { w @0 :Int32; h @1 :Int32; }
struct Item $key(["k"]) {
  k @0 :Text; n @1 :Int32; cur @2 :Text = "EUR"; size @3 :Size; lim @4 :Int32 = 7; at :group { x @5 :Int8; }
}"#;
const A: &str = "{'k':'a','n':1,'cur':'USD','size':{'w':1,'h':2},'lim':3,'at':{'x':4}}";
const B: &str = "{'k':'b','n':0,'cur':'CHF','size':null,'lim':0,'at':{'x':0}}";

/// Publishes JSON lines that have apostrophes for quotes.
fn publish(sandbox: &Sandbox, lines: &[&str], rest: &[&str]) -> RunResult {
    let (schema, lines) = (path(sandbox, "item.capnp", SCHEMA), lines.join("\n").replace('\'', "\""));
    sandbox.publish("items.jsonl", &lines, &[&["--schema", &schema], rest].concat())
}

fn change(sandbox: &Sandbox, mode: &str, line: &str, rest: &[&str]) -> RunResult {
    sandbox.change(mode, "changes.jsonl", &line.replace('\'', "\""), rest)
}

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, &[A, B], &[]).succeeds();
    sandbox
}

/// Exports all records to a file with this name, and returns its path.
fn export(sandbox: &Sandbox, name: &str) -> String {
    let out = sandbox.dataset().with_file_name(name).display().to_string();
    sandbox.run("export", &["--out", &out]).succeeds();
    out
}

#[test]
fn an_export_with_unfilled_numbers_is_published_again() {
    let sandbox = published();
    let lines = [A.replace("'n':1,", "").replace(",'h':2", ""), B.replace("'n':0,", "")];
    let consent = ["--allow-missing=n", "--allow-missing=size.h"];
    publish(&sandbox, &[&lines[0], &lines[1]], &consent).succeeds();
    let expected =
        A.replace("'n':1", "'n':null").replace("'h':2", "'h':null") + &B.replace("'n':0", "'n':null");
    for name in ["all.jsonl", "all.parquet"].into_iter().take(1 + usize::from(cfg!(feature = "parquet"))) {
        let file = export(&sandbox, name);
        for mode in [&[][..], &["--upsert"], &["--merge"]] {
            sandbox.run("publish", &[mode, &[&file]].concat()).succeeds();
            assert_eq!(records(&sandbox), expected);
        }
        // Where the numbers are populated, the nulls are a loss.
        let other = published();
        other.run("publish", &[&file]).fails(3, &["--allow-missing=n"]);
        other.run("publish", &["--upsert", &file]).fails(3, &["the changes lack them: n, size.h;"]);
        other.run("publish", &["--merge", &file]).fails(3, &["field n: ", "found null"]);
        other.run("publish", &[&file, consent[0], consent[1]]).succeeds();
        assert_eq!(records(&other), expected);
    }
    publish(&sandbox, &[&A.replace("'n':1", "'n':null"), B], &consent).fails(3, &["field n: ", "found null"]);
}

#[test]
fn empty_cells_leave_a_number_unfilled() {
    let (sandbox, schema) = (Sandbox::new(), crate::support::compiled_schema("shop"));
    let options = ["--type=Item", "--schema", &schema, "--allow-missing=price"];
    sandbox.publish("items.csv", "id,item_title\n1,Tea\n", &options).succeeds();
    let csv = sandbox.run("export", &["--type=Item", "--format=csv"]).succeeds().stdout;
    sandbox.publish("all.csv", &(csv + "2,Pot,\n"), &["--type=Item"]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.price"]);
    assert_eq!(sandbox.run("get", &["2", "--type=Item"]).json()["price"], serde_json::Value::Null);
    sandbox.publish("all.jsonl", r#"{"id":null,"item_title":"Tea"}"#, &["--type=Item"]).fails(3, &["key"]);
}

#[test]
fn a_record_without_a_text_reads_its_default() {
    let (sandbox, without) = (Sandbox::new(), A.replace("'cur':'USD',", ""));
    let with_default = A.replace("USD", "EUR");
    publish(&sandbox, &[&without, &B.replace("'cur':'CHF',", "")], &[]).succeeds();
    sandbox.run("set", &["b", "cur=CHF"]).succeeds();
    assert_eq!(records(&sandbox), format!("{with_default}{B}"));

    let sandbox = published();
    change(&sandbox, "--upsert", &without, &[]).fails(3, &["--allow-missing=cur"]);
    change(&sandbox, "--upsert", &without, &["--allow-missing=cur"]).succeeds();
    assert_eq!(records(&sandbox), format!("{with_default}{B}"));
}

#[test]
fn a_number_that_some_objects_leave_out_has_the_default_of_the_schema_file() {
    let sandbox = published();
    for (part, field) in [("'n':0,", "n"), (",'at':{'x':0}", "at"), ("'x':0", "at.x")] {
        let note = format!("some objects of Item lack the member {field}, so they get its default");
        publish(&sandbox, &[A, &B.replace(part, "")], &[]).fails(0, &[&note]);
        assert_eq!(records(&sandbox), format!("{A}{B}"));
    }
    sandbox.run("set", &["b", r#"size={"w":3}"#]).fails(3, &["the changes lack them: size.h;"]);
    sandbox.run("set", &["a", r#"size={"w":3}"#]).succeeds();
    assert_eq!(sandbox.run("get", &["a"]).json()["size"]["h"], 2);
    publish(&sandbox, &[&A.replace("'lim':3,", ""), B], &[]).succeeds();
    assert_eq!(sandbox.run("get", &["a"]).json()["lim"], 7);
}

#[cfg(feature = "parquet")]
#[test]
fn a_merge_of_parquet_needs_the_members_of_new_objects() {
    let sandbox = published();
    let merge = |key: &str| {
        let source = Sandbox::new();
        let line = format!(r#"{{"k":"{key}","size":{{"w":5}}}}"#);
        source.publish("1.jsonl", &line, &["--type=Item", "--key=k"]).succeeds();
        sandbox.run("publish", &["--merge", &export(&source, "changes.parquet")])
    };
    merge("b").fails(3, &["field size.h: expected a value"]);
    merge("a").succeeds();
    assert_eq!(records(&sandbox), A.replace("'w':1", "'w':5") + B);
}

#[test]
fn the_first_refusal_of_changes_names_no_consent_that_would_not_help() {
    let (sandbox, new) = (published(), A.replace("'a'", "'c'"));
    for mode in ["--upsert", "--merge"] {
        let refused = change(&sandbox, mode, &new.replace("'n':1,'cur':'USD',", ""), &[]);
        assert!(!refused.stderr.contains("--allow-missing"), "{refused:?}");
        refused.fails(3, &["the record lacks n, cur: ", "or add n, which cannot be null"]);
    }
    let refused = change(&sandbox, "--upsert", &new.replace(",'h':2", ""), &[]);
    assert!(!refused.stderr.contains("pass --allow-missing"), "{refused:?}");
    refused.fails(3, &["the changes lack them: size.h;"]);
}
