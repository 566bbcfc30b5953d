//! Everyday questions about datasets: `ls`, `diff`, `stats`, `get` during a pin, and a service that reads published files.

use std::fs;

use hollowcast::consumer::Memory;
use hollowcast::{Consumer, Dataset};
use serde_json::{Value, json};

use crate::support::airports::two_versions;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox, hollowcast};

const NEW: [&str; 4] = ["--type", "Item", "--key", "id"];

#[test]
fn ls_lists_the_datasets_that_it_can_read() {
    let sandbox = Sandbox::new();
    let data = sandbox.folder().join("data");
    let ls = |rest: &[&str]| RunResult::from(hollowcast().arg("ls").arg(&data).args(rest).run_to_end());
    assert!(ls(&[]).succeeds().stderr.contains("no datasets"));
    sandbox.publish("1.csv", "id\n1\n", &NEW).succeeds();
    fs::rename(sandbox.dataset(), data.join("zoo")).unwrap();
    sandbox.publish("1.csv", "id\n1\n2\n", &NEW).succeeds();
    sandbox.publish("2.csv", "id\n1\n2\n3\n", &[]).succeeds();
    sandbox.run("pin", &["1"]).succeeds();
    fs::create_dir(data.join("other")).unwrap();

    let listed = ls(&["--json"]).json();
    let listed =
        listed.as_array().unwrap().iter().map(|row| json!([row["name"], row["version"], row["records"]]));
    assert_eq!(listed.collect::<Value>(), json!([["airports", 2, {"Item": 3}], ["zoo", 1, {"Item": 1}]]));
    assert!(sandbox.run("ls", &[]).stdout.ends_with(" pinned at 1\n"), "a dataset lists itself");
    let here = RunResult::from(hollowcast().arg("ls").current_dir(&data).run_to_end());
    assert_eq!(here.succeeds().stdout, ls(&[]).stdout);

    fs::remove_dir_all(sandbox.dataset().join("manifests")).unwrap();
    let damaged = ls(&[]);
    damaged.fails(7, &["cannot read airports"]);
    assert!(damaged.stdout.contains("zoo"), "{damaged:?}");
}

#[test]
fn diff_compares_with_the_newest_version_by_default() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id\n1\n", &NEW).succeeds();
    sandbox.run("diff", &[]).fails(4, &["no two versions"]);
    sandbox.publish("2.csv", "id\n1\n2\n", &[]).succeeds();
    sandbox.publish("3.csv", "id\n1\n2\n3\n", &[]).succeeds();
    let diff = |rest: &[&str]| sandbox.run("diff", rest).succeeds().stdout;
    assert_eq!(diff(&[]), "+ Item 3\n");
    assert_eq!([diff(&["1"]), diff(&["1", "latest"])], ["+ Item 2\n+ Item 3\n"; 2]);
    assert_eq!(diff(&["latest", "2"]), "- Item 3\n");
    sandbox.run("diff", &["1", "last"]).fails(2, &["a number or `latest`"]);
}

#[test]
fn only_the_changed_elements_of_a_list_are_printed() {
    let sandbox = Sandbox::new();
    let first = r#"{"id":1,"tags":["a","b","c"],"days":[0,0,0,0],"cast":[{"name":"A","age":1},{"name":"B","age":2}]}"#;
    let second = r#"{"id":1,"tags":["b","c","d"],"days":[0,7,0,0],"cast":[{"name":"A","age":1},{"name":"B","age":3}]}"#;
    sandbox.publish("1.jsonl", first, &NEW).succeeds();
    sandbox.publish("2.jsonl", second, &[]).succeeds();
    let expected =
        ["tags[0]: removed \"a\"", "tags[2]: added \"d\"", "days[1]: 0 -> 7", "cast[1].age: 2 -> 3"];
    for shown in [sandbox.run("diff", &[]), sandbox.run("history", &["1", "--limit", "1"])] {
        assert_eq!(shown.stdout.lines().skip(1).map(str::trim).collect::<Vec<_>>(), expected);
    }
    let summary = "Item: 0 added, 0 removed, 1 changed\n    cast: 1 changed\n    days: 1 changed\n    tags: 1 changed\n";
    assert_eq!(sandbox.run("diff", &["--summary"]).stdout, summary);
}

#[test]
fn stats_count_a_value_once_in_all_sections() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,country\n1,DE\n2,IS\n3,DE\n", &NEW).succeeds();
    sandbox.publish("2.csv", "id,country\n1,DE\n2,IS\n3,DE\n4,IS\n5,FR\n", &[]).succeeds();
    let text = sandbox.run("stats", &[]).stdout;
    assert!(text.contains("in 1 shard,") && text.contains("in 1 section\n"), "{text}");
    assert_eq!(sandbox.run("stats", &["--json"]).json()["types"][0]["fields"][1]["distinct"], 3);
}

#[test]
fn get_says_that_consumers_are_pinned_at_another_version() {
    let sandbox = two_versions();
    assert_eq!(sandbox.run("get", &["EDDF"]).succeeds().stderr, "");
    sandbox.run("pin", &["1", "--message", "wrong names"]).succeeds();
    let expected = "consumers stay at version 1, pinned by ada@jobs-2: wrong names\n\
        reading version 1, which consumers get; pass --version latest to read version 2\n";
    assert_eq!(sandbox.run("get", &["EDDF"]).succeeds().stderr, expected);
    assert_eq!(sandbox.run("get", &["EDDF", "--version", "1"]).stderr, "");
}

#[tokio::test]
async fn a_service_reads_a_published_file_into_its_own_struct() {
    #[derive(Debug, PartialEq, serde::Deserialize)]
    struct Item<'s> {
        short_name: &'s str,
        price: Option<u16>,
    }
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,short_name,price\n1,Teapot,20\n2,Kettle,\n", &NEW).succeeds();
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap());
    let consumer = builder.memory(Memory::Heap).start().await.unwrap();
    let state = consumer.read();
    let item = |id| state.records("Item").unwrap().get(id).unwrap().unwrap().deserialize::<Item>().unwrap();
    assert_eq!(item(1), Item { short_name: "Teapot", price: Some(20) });
    assert_eq!(item(2), Item { short_name: "Kettle", price: None });
}
