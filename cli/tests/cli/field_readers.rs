//! Who reads a field: `schema --readers`, and the readers in warnings, refusals and `status`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::Need;
use hollowcast::{Consumer, Dataset};
use serde_json::{Value, json};

use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const ITEM: &str = "table Item Item id\nstruct Item\nfield id Int32 required\n";
const QUOTA: &str = "field quota Int32 required\n";

fn publish(sandbox: &Sandbox, fields: &str, record: &str, rest: &[&str]) -> RunResult {
    let mut command = sandbox.command("publish");
    command.arg("--declare").arg(sandbox.file("lines", format!("{ITEM}{fields}")));
    command.arg(sandbox.file("items.jsonl", record)).args(rest).run_to_end().into()
}

/// Version 1 lacks `quota`, and version 2 has it.
fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, "", r#"{"id":1}"#, &[]).succeeds();
    publish(&sandbox, QUOTA, r#"{"id":1,"quota":500}"#, &[]).succeeds();
    sandbox
}

fn quota(sandbox: &Sandbox) -> Value {
    let readers = sandbox.run("schema", &["--readers", "--json"]).succeeds().json();
    readers["types"][0]["fields"][1].clone()
}

#[test]
fn a_rollback_lists_the_fields_that_came_later() {
    let sandbox = published();
    assert_eq!(quota(&sandbox), json!({"name": "Item.quota", "filled": true, "readers": []}));
    sandbox.run("rollback", &["1"]).succeeds();
    assert_eq!(quota(&sandbox)["filled"], false);
    let held = publish(&sandbox, "", r#"{"id":2}"#, &[]);
    assert!(held.code == 13 && !held.stderr.contains("quota"), "{held:?}");
    sandbox.run("unpin", &["latest"]).succeeds();

    sandbox.run("rollback", &["2"]).succeeds();
    assert_eq!(quota(&sandbox)["filled"], true);
    publish(&sandbox, "", r#"{"id":2}"#, &[]).fails(3, &["lacks these fields: quota;"]);
}

/// The records of the restored version have no bits for the field, which used to read as 0.
#[test]
fn a_number_that_nobody_wrote_is_null_in_every_command() {
    let sandbox = published();
    publish(&sandbox, QUOTA, r#"{"id":1,"quota":0}"#, &[]).succeeds();
    publish(&sandbox, QUOTA, r#"{"id":1,"quota":7}"#, &[]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    let printed = |verb, rest: &[&str]| sandbox.run(verb, rest).succeeds().stdout;
    assert_eq!(sandbox.run("get", &["1"]).json(), json!({"id": 1, "quota": null}));
    assert_eq!(sandbox.run("get", &["1", "--version=3"]).json(), json!({"id": 1, "quota": 0}));
    assert_eq!(printed("export", &["--format=csv"]).lines().last(), Some("1,"));
    for (filter, count) in [("quota=null", 1), ("quota=0", 0), ("quota<1", 0)] {
        assert_eq!(sandbox.run("find", &[filter, "--count"]).json(), count, "{filter}");
    }
    let changes = |text: String| -> Vec<String> {
        let values = text.lines().filter_map(|line| Some(line.split_once("quota: ")?.1));
        values.map(str::to_owned).collect()
    };
    assert_eq!(changes(printed("diff", &[])), ["7 -> null"]);
    assert_eq!(changes(printed("history", &["1"]))[..3], ["7 -> null", "0 -> 7", "500 -> 0"]);

    sandbox.run("unpin", &["latest"]).succeeds();
    sandbox.run("set", &["1", "quota=9"]).succeeds();
    assert_eq!(sandbox.run("get", &["1"]).json()["quota"], 9);
}

#[tokio::test(flavor = "multi_thread")]
async fn pin_and_rollback_take_effect_but_fail_if_a_named_consumer_needs_a_lost_field() {
    let sandbox = published();
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
    let builder = builder.name("shop").name_fields("Item", vec!["quota".to_owned()]);
    let _shop = builder.needs("Item", "quota".to_owned(), Need::Values).start().await.unwrap();
    tokio::task::block_in_place(|| {
        until(|| (quota(&sandbox)["readers"] == json!(["shop"])).then_some(()).ok_or_else(String::new));
        sandbox.run("pin", &["2"]).succeeds();
        sandbox.run("pin", &["1"]).fails(12, &["shop will refuse version 1", "Item.quota", "optional"]);
        sandbox.run("unpin", &["2"]).succeeds();
        sandbox.run("rollback", &["1"]).fails(12, &["shop will refuse version 3", "Item.quota"]);
        assert_eq!(sandbox.run("get", &["1"]).json()["quota"], Value::Null);
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_has_gone_silent_does_not_fail_a_pin() {
    let sandbox = published();
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
    let builder = builder.name("shop").report_interval(Duration::from_secs(600));
    let builder = builder.name_fields("Item", vec!["quota".to_owned()]);
    let _shop = builder.needs("Item", "quota".to_owned(), Need::Values).start().await.unwrap();
    tokio::task::block_in_place(|| {
        until(|| (quota(&sandbox)["readers"] == json!(["shop"])).then_some(()).ok_or_else(String::new));
        // The report is aged before each try, because the consumer may write it again.
        until(|| {
            for report in fs::read_dir(sandbox.dataset().join("fleet")).unwrap() {
                let hour_ago = SystemTime::now() - Duration::from_secs(3600);
                _ = File::open(report.unwrap().path()).and_then(|file| file.set_modified(hour_ago));
            }
            let pinned = sandbox.run("pin", &["1"]);
            (pinned.code == 0).then_some(()).ok_or(pinned.stderr)
        });
        assert_eq!(quota(&sandbox)["readers"], json!(["shop"]), "it still counts as a reader");
    });
}

#[test]
fn a_changed_record_leaves_a_field_on_the_list() {
    let sandbox = published();
    publish(&sandbox, "", r#"{"id":1}"#, &["--allow-missing"]).succeeds();
    sandbox.run("set", &["1", "quota=7"]).succeeds();
    assert_eq!(quota(&sandbox)["filled"], false);
    // The records are the same, but the list is not.
    publish(&sandbox, QUOTA, r#"{"id":1,"quota":7}"#, &[]).succeeds();
    assert_eq!(quota(&sandbox)["filled"], true);
}

#[test]
fn a_refusal_says_that_it_cannot_read_the_reports() {
    let sandbox = published();
    let mut command = sandbox.command("publish");
    command.arg("--declare").arg(sandbox.file("lines", ITEM)).arg(sandbox.file("items.jsonl", r#"{"id":1}"#));
    let refused = RunResult::from(command.env("HOLLOWCAST_FLEET", "nonsense://reports").run_to_end());
    refused.fails(3, &["fields: quota;", "the readers are unknown, because their reports cannot be read"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pin_fails_if_a_named_consumer_needs_a_lost_type_or_another_type_of_a_field() {
    let sandbox = published();
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
    let builder = builder.name("shop").name_fields("Item", vec!["quota".to_owned()]);
    let builder = builder.needs_type("Item", &BTreeMap::from([("id".to_owned(), "Float64".to_owned())]));
    let _shop = builder.needs_type("Other", &BTreeMap::new()).start().await.unwrap();
    tokio::task::block_in_place(|| {
        until(|| (quota(&sandbox)["readers"] == json!(["shop"])).then_some(()).ok_or_else(String::new));
        let reasons = ["has no type Other", "without that type", "stores Item.id as", "instead of Float64"];
        sandbox.run("pin", &["1"]).fails(12, &reasons);
    });
}

#[test]
fn consumers_that_name_no_field_are_listed_apart() {
    let sandbox = published();
    let _running = sandbox.command("watch").args(["--name", "audit"]).start();
    until(|| {
        let readers = sandbox.run("schema", &["--readers", "--json"]).succeeds().json();
        (readers["undeclared"] == json!(["audit"])).then_some(()).ok_or(readers.to_string())
    });
    let named = "these programs do not say what they read: audit";
    publish(&sandbox, "", r#"{"id":1}"#, &[]).fails(3, &[named]);
    sandbox.run("pin", &["1"]).succeeds();
}

#[cfg(feature = "services")]
#[test]
fn the_reader_of_an_index_is_named_everywhere() {
    let sandbox = published();
    let config = "[http]\nlisten = '127.0.0.1:0'\n[indexes]\nsorted = ['NAME/Item/quota']\n";
    let name = sandbox.dataset().file_name().unwrap().to_str().unwrap().to_owned();
    let mut command = sandbox.command("serve");
    command
        .args(["--name", "shop", "--config"])
        .arg(sandbox.file("serve.toml", config.replace("NAME", &name)));
    command.env("HOLLOWCAST_REFRESH_POLL", "50ms").env_remove("HOLLOWCAST_BUS");
    let service = crate::support::service::Service::spawn(&sandbox, "serve", &mut command);
    until(|| (quota(&sandbox)["readers"] == json!(["shop"])).then_some(()).ok_or_else(|| service.log()));
    service.answers(&format!("/{name}/schema"), "shop");

    let named = "shop reads Item.quota";
    publish(&sandbox, "", r#"{"id":1}"#, &[]).fails(3, &[named]);
    sandbox
        .run("pin", &["1"])
        .fails(12, &["shop will refuse version 1", "Item.quota", "hollowcast rollback"]);
    assert_eq!(sandbox.run("status", &["--json"]).json()["rings"][0]["version"], 1);
    sandbox.run("unpin", &["latest"]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    let notes = sandbox.run("status", &["--json"]).json()["notes"].to_string();
    assert!(notes.contains(named), "{notes}");

    service.answers(&format!("/api/{name}"), r#""unfilled_fields":["Item.quota"]"#);
    service.answers("/api", &format!(r#""unfilled_fields":{{"{name}":["Item.quota"]}}"#));
    service.measures(&format!(r#"hollowcast_dataset_unfilled_fields{{dataset="{name}"}} 1"#));
    service.answers(&format!("/api/{name}/Item/1"), r#"{"id":1,"quota":null}"#);
    service.answers(&format!("/api/{name}/Item?q=quota%3C1"), r#""matches":0"#);
}

#[test]
fn generated_code_marks_the_fields_that_are_not_filled() {
    let sandbox = published();
    sandbox.run("rollback", &["1"]).succeeds();
    let out = sandbox.folder().join("items");
    sandbox.run("generate go", &["--out", out.to_str().unwrap()]).succeeds();
    let code = fs::read_to_string(out.join("tables.go")).unwrap();
    assert!(code.contains("field id Int32 required\nfield quota Int32 optional - - - unfilled\n"), "{code}");
}
