//! A consent covers only what the person has seen, so that the next run is still protected.

use std::fs;

use super::{dataset, promote, records};

const WITH_COST: &str = "id,price,cost\n1,5,3\n";

#[test]
fn another_type_name_does_not_publish_an_omitted_column() {
    for way in [&[][..], &["--drop-type=Item"]] {
        let sandbox = dataset("1.csv", WITH_COST, &["--omit=cost"]);
        let publish = |more: &[&str]| {
            sandbox.publish("2.csv", WITH_COST, &[&["--type=Product", "--key=id"], way, more].concat())
        };
        publish(&[]).fails(3, &["no type Product"]);
        assert!(!sandbox.run("status", &[]).stdout.contains("no findings"));
        publish(&["--new-type"]).fails(3, &["Item omits cost", "--omit ", "--include "]);
        let consent = if way.is_empty() { "--omit=Product=cost" } else { "--include=cost" };
        publish(&["--new-type", consent]).succeeds();
        assert_eq!(sandbox.run("get", &["1", "--type=Product"]).json()["cost"].is_null(), way.is_empty());
    }
}

#[test]
fn the_target_of_a_promotion_decides_about_its_new_columns() {
    let staging = dataset("1.csv", WITH_COST, &["--omit=cost"]);
    let production = dataset("1.csv", WITH_COST, &["--omit=cost"]);
    staging.publish("2.csv", "id,price,unit_cost\n1,5,3\n", &["--include=unit_cost"]).succeeds();
    promote(&staging, &production, &[]).fails(3, &["same values: unit_cost"]);
    promote(&staging, &production, &["--include=unit_cost"]).succeeds();
}

#[test]
fn an_omission_outlasts_a_vanished_dataset_and_a_file_without_its_column() {
    let (sandbox, without) = (dataset("1.csv", WITH_COST, &["--omit=cost"]), "id,price\n1,6\n");
    let first = |option| sandbox.publish("2.csv", without, &["--type=Item", "--key=id", option]);
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    first("--include=cost").fails(3, &["was at this URL omitted cost", "--omit cost"]);
    first("--omit=cost").succeeds();
    assert_eq!(sandbox.publish("3.csv", "id,price\n1,7\n", &["--omit=cost"]).succeeds().stderr, "");
    sandbox.publish("4.csv", WITH_COST, &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':5}");
}

/// Returns 40 records in JSON that have these further `members`.
fn objects(members: &str) -> String {
    (0..40).map(|id| format!(r#"{{"id":{id},"n":1{members}}}"#)).collect::<Vec<_>>().join("\n")
}

#[test]
fn the_consent_for_one_record_does_not_cover_the_others() {
    let sandbox = dataset("1.jsonl", &objects(r#","fax":"x""#), &[]);
    sandbox.change("--upsert", "2.csv", "id,n\n1,1\n", &["--allow-missing=fax"]).succeeds();
    sandbox.publish("3.jsonl", &objects(""), &[]).fails(3, &["lacks these fields: fax;"]);
    sandbox.change("--upsert", "3.jsonl", &objects(""), &[]).fails(3, &["lacks these fields: fax;"]);
    sandbox
        .publish("4.jsonl", &objects(r#","tel":"x""#), &[])
        .fails(3, &["fax may have been renamed to tel"]);
    sandbox.publish("3.jsonl", &objects(""), &["--allow-missing=fax"]).succeeds();
    sandbox.publish("5.jsonl", &objects("").replace(r#""n":1"#, r#""n":2"#), &[]).succeeds();
}

#[test]
fn nan_and_empty_texts_and_lists_empty_a_column() {
    for (value, blank) in [("1.5", r#""NaN""#), (r#""a""#, r#""""#), (r#"["a"]"#, "[]")] {
        let sandbox = dataset("1.jsonl", &objects(&format!(r#","x":{value}"#)), &[]);
        let emptied = objects(&format!(r#","x":{blank}"#));
        sandbox.publish("2.jsonl", &emptied, &[]).fails(3, &["would lose all their values: x;"]);
        sandbox.publish("2.jsonl", &emptied, &["--allow-missing=x"]).succeeds();
        sandbox.publish("3.jsonl", &emptied.replace(r#""n":1"#, r#""n":2"#), &[]).succeeds();
    }
}

#[test]
fn status_shows_a_refused_rollback_until_the_next_run() {
    let sandbox = dataset("1.csv", WITH_COST, &[]);
    sandbox.publish("1.csv", WITH_COST, &["--omit=cost", "--allow-missing=cost"]).succeeds();
    let has_findings = || !sandbox.run("status", &[]).stdout.contains("no findings");
    assert!(!has_findings());
    sandbox.run("rollback", &["1"]).fails(3, &["version 1 has values of cost"]);
    assert!(has_findings());
    promote(&sandbox, &sandbox, &["--from-version=1"]).succeeds();
    assert!(!has_findings());
}
