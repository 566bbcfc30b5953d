//! Rules for values: `--require`, `--max-field-change` and `--unique`.

use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::{Dataset, Producer, Schema};
use hollowcast_records::publication::{Edit, Require};

use crate::support::{RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Item", "--key", "id"];

/// The items 1 to 10. Each costs ten times its id, except for the first `free` ones.
fn items(free: u32) -> String {
    let row = |id| format!("{id},S{id},{}\n", if id <= free { 0 } else { 10 * id });
    format!("id,sku,price\n{}", (1..=10).map(row).collect::<String>())
}

fn with(name: &str, content: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish(name, content, &NEW).succeeds();
    sandbox
}

fn upsert(sandbox: &Sandbox, rows: &str, rest: &[&str]) -> RunResult {
    let file = sandbox.file("rows.csv", format!("id,sku,price\n{rows}\n")).display().to_string();
    sandbox.run("publish", &[&["--upsert", &file], rest].concat())
}

#[test]
fn a_refusal_counts_the_records_and_shows_three() {
    let sandbox = Sandbox::new();
    let rules = ["--require", "price>0", "--max-field-change", "price=20%", "--unique", "price"];
    let three = r#"among them 1 {"price":0}; 2 {"price":0}; 3 {"price":0}"#;
    let require = format!("require: type Item: 10 records fail `price>0`, {three}\n");
    let unique = format!("unique: type Item: records have the same price, 10 in all, {three}\n");
    let first = [&NEW[..], &rules].concat();
    sandbox.publish("a.csv", &items(10), &first).fails(3, &[&require, &unique]);
    sandbox.publish("a.csv", &items(0), &first).succeeds();

    let change = "field change: type Item: price changes in too many records: expected at most 20 % of 10, found 100.0 %, 10 in all, \
        among them 1 {\"price\":10} to {\"price\":0}; 2 {\"price\":20} to {\"price\":0}; 3 {\"price\":30} to {\"price\":0}\n";
    sandbox.publish("a.csv", &items(10), &rules).fails(3, &[&require, change, &unique]);
    let dry_run = sandbox.publish("a.csv", &items(10), &[&rules[..], &["--dry-run"]].concat());
    assert!(
        dry_run.code == 3 && [&require, change, &unique].iter().all(|line| dry_run.stdout.contains(line))
    );
    assert_eq!(sandbox.versions(), [1]);
    assert!(sandbox.run("versions", &[]).stdout.contains(&require));
}

#[test]
fn a_filter_must_hold_for_every_element_and_null_is_as_in_find() {
    let lines = r#"{"id":1,"price":5,"sizes":[1,2],"offers":[{"price":1},{"price":2}]}
{"id":2,"price":null,"sizes":[],"offers":[]}
{"id":3,"price":7,"sizes":[3,0],"offers":[{"price":1},{"price":null}]}
{"id":4,"price":8,"sizes":null,"offers":[{"price":3}]}"#;
    let sandbox = with("a.jsonl", lines);
    let require = |rule| sandbox.publish("a.jsonl", lines, &["--require", rule]);
    require("price>0").fails(3, &[r#"1 record fails `price>0`: 2 {"price":null}"#]);
    require("price!=null").fails(3, &["1 record fails `price!=null`: 2 "]);
    require("price!=0").succeeds();
    require("sizes>0").fails(3, &[r#"2 records fail `sizes>0`: 3 {"sizes":[3,0]}; 4 {"sizes":null}"#]);
    require("sizes!=0").fails(3, &["1 record fails `sizes!=0`: 3 "]);
    require("offers.price>0").fails(3, &[r#"1 record fails `offers.price>0`: 3 {"offers.price":[1,null]}"#]);
    require("offers.price!=9").succeeds();
}

#[test]
fn old_records_fail_complete_files_but_can_be_corrected_one_by_one() {
    let (sandbox, rule) = (with("a.csv", &items(2)), ["--require", "price>0"]);
    sandbox.publish("a.csv", &items(2), &rule).fails(3, &["2 records fail `price>0`: 1 "]);
    assert_eq!(sandbox.publish("a.csv", &items(2), &["--require", "price>0", "--dry-run"]).code, 3);
    sandbox.publish("a.csv", &(items(2) + "11,S11,1\n"), &rule).fails(3, &["2 records fail `price>0`: 1 "]);

    upsert(&sandbox, "11,S11,0\n12,S12,1", &rule).fails(3, &["1 record fails `price>0`: 11 "]);
    upsert(&sandbox, "12,S12,1", &rule).succeeds();
    sandbox
        .run("set", &["1", "sku=other", "--require", "price>0"])
        .fails(3, &["1 record fails `price>0`: 1 "]);
    sandbox.run("set", &["1", "price=1", "--require", "price>0"]).succeeds();
    sandbox.run("delete", &["3", "--require", "price>0"]).succeeds();
    assert_eq!(sandbox.versions(), [4, 3, 2, 1]);
}

#[test]
fn a_rule_that_does_not_fit_is_an_error_even_if_nothing_changes() {
    let sandbox = with("a.csv", &items(0));
    for (option, rule, reason) in [
        ("--require", "prise>0", "Item has no field prise; did you mean price?"),
        ("--require", "Itme:price>0", "no type Itme, only Item"),
        ("--require", "price>free", "price has the type Int64"),
        ("--require", "price", "expected a field, one of"),
        ("--unique", "sku,shop", "Item has no field shop"),
        ("--unique", "Sale:sku", "no type Sale"),
        ("--unique", "sku,", "expected a field"),
        ("--max-field-change", "cost=5%", "Item has no field cost"),
        ("--max-field-change", "20%", "as in price=20%"),
        ("--max-field-change", "price=some", "such as 20% or 1000"),
    ] {
        sandbox.publish("a.csv", &items(0), &[option, rule]).fails(2, &[reason]);
        sandbox.run("set", &["1", "price=10", option, rule]).fails(2, &[reason]);
    }
    let keyless = ["--type", "Item", "--no-key", "--max-field-change", "price=1"];
    Sandbox::new().publish("a.csv", &items(0), &keyless).fails(2, &["expected a type with a key"]);
}

#[test]
fn a_rule_applies_to_the_type_that_it_names_or_to_all_with_its_field() {
    let sandbox = Sandbox::new();
    let file = |name: &str, csv| format!("{name}={}", sandbox.file(&format!("{name}.csv"), csv).display());
    let files = [
        file("Item", "id,price\n1,5\n"),
        file("Sale", "id,price\n1,-5\n"),
        file("Shop", "id,Name:en\n1,a:b\n"),
    ];
    let publish = |rule| {
        let keys = ["--key", "Item=id", "--key", "Sale=id", "--key", "Shop=id", "--require", rule];
        sandbox.run("publish", &[&files.each_ref().map(String::as_str)[..], &keys].concat())
    };
    publish("price>9").fails(3, &["type Item: 1 record fails", "type Sale: 1 record fails"]);
    publish("Item:price>0").succeeds();
    publish("price!=0").succeeds();
    publish("Sale:price>0").fails(3, &["type Sale: 1 record fails"]);
    publish("Shop:price>0").fails(2, &["Shop has no field price"]);
    publish("\"Name:en\"=a:b").succeeds();
    publish("Shop:Name:en=a").fails(3, &["type Shop: 1 record fails"]);
}

#[test]
fn the_share_of_changes_is_of_the_records_that_both_versions_have() {
    let (sandbox, rule) = (with("a.csv", &items(0)), ["--max-field-change", "price=20%"]);
    let added: String = (11..100).map(|id| format!("{id},S{id},1\n")).collect();
    sandbox.publish("a.csv", &(items(3) + &added), &rule).fails(3, &["20 % of 10, found 30.0 %, 3 in all"]);
    sandbox.publish("a.csv", &items(2).replace("10,S10,100\n", ""), &rule).fails(3, &["of 9, found 22.2 %"]);
    upsert(&sandbox, "1,S1,\n2,S2,1", &["--max-field-change", "price=1"])
        .fails(3, &["at most 1 of 10", r#"to {"price":null}"#]);
    sandbox.publish("a.csv", &items(2).replace('S', "T"), &rule).succeeds();
    let with_stock = items(2).replace('\n', ",5\n").replacen(",5\n", ",stock\n", 1);
    sandbox.publish("a.csv", &with_stock, &["--max-field-change", "stock=0"]).succeeds();
}

#[test]
fn changes_are_counted_in_a_type_that_is_replaced() {
    let sandbox = with("a.csv", &items(0));
    let widen = ["--widen", "--max-field-change", "price=1"];
    sandbox.publish("a.csv", &items(2).replace(",0\n", ",0.5\n"), &widen).fails(3, &["2 in all"]);
    sandbox.publish("a.csv", &items(1).replace(",0\n", ",0.5\n"), &widen).succeeds();
    sandbox.publish("a.csv", &items(2).replace(",0\n", ",free\n"), &widen).fails(3, &["2 in all"]);
    let rekey = ["--drop-type", "Item", "--key", "sku", "--max-field-change", "price=100%"];
    sandbox.publish("a.csv", &items(0), &rekey).fails(3, &["the key changes"]);
}

#[test]
fn a_list_or_struct_changes_with_any_of_its_parts() {
    let line = |width, cost, note| {
        format!(
            r#"{{"id":1,"size":{{"width":{width}}},"offers":[{{"cost":1,"note":"a"}},{{"cost":{cost},"note":"{note}"}}]}}"#
        )
    };
    let sandbox = with("a.jsonl", &line(1, 1, "a"));
    for (changed, refusing) in [
        (line(2, 1, "a"), &["size"][..]),
        (line(1, 2, "a"), &["offers", "offers.cost"]),
        (line(1, 1, "b"), &["offers"]),
    ] {
        for field in ["size", "offers", "offers.cost"] {
            let result = sandbox.publish(
                "a.jsonl",
                &changed,
                &["--dry-run", "--max-field-change", &format!("{field}=0")],
            );
            assert_eq!(
                result.code,
                if refusing.contains(&field) { 3 } else { 0 },
                "{field}: {changed}: {result:?}"
            );
        }
    }
}

#[test]
fn duplicates_are_found_among_old_records_in_combinations_and_in_lists() {
    let sandbox = with("a.csv", &items(0));
    upsert(&sandbox, "11,S4,1", &["--unique", "sku"])
        .fails(3, &[r#"2 in all: 4 {"sku":"S4"}; 11 {"sku":"S4"}"#]);
    upsert(&sandbox, "11,S4,40", &["--unique", "sku,price"]).fails(3, &["the same sku and price, 2 in all"]);
    upsert(&sandbox, "4,S5,40\n5,S4,50\n11,,1\n12,,1", &["--unique", "sku", "--unique", "sku,price"])
        .succeeds();
    upsert(&sandbox, "13,S4,1", &["--unique", "sku,price"]).succeeds();

    let lines = r#"{"id":1,"codes":[1,1,2,3],"size":{"width":1}}
{"id":2,"codes":[4,4],"size":{"width":2}}
{"id":3,"codes":[],"size":{"width":3}}
{"id":4,"codes":[],"size":{"width":4}}"#;
    let sandbox = with("a.jsonl", lines);
    sandbox.publish("a.jsonl", lines, &["--unique", "codes", "--unique", "size.width"]).succeeds();
    sandbox
        .publish("a.jsonl", &lines.replace("4,4", "3,2"), &["--unique", "codes"])
        .fails(3, &["2 in all: 1 "]);
    sandbox.publish("a.jsonl", lines, &["--unique", "size"]).fails(2, &["a field within this struct"]);
    sandbox.publish("a.jsonl", lines, &["--unique", "id,codes"]).fails(2, &["cannot have a list"]);
}

#[test]
fn shown_records_are_short_and_cannot_steer_the_terminal() {
    let line = format!(r#"{{"id":"a\u001b[2J\nb","name":"\u009b\u202e{}"}}"#, "é".repeat(5000));
    let result = Sandbox::new().publish("a.jsonl", &line, &[&NEW[..], &["--require", "name=x"]].concat());
    result.fails(3, &["[2J\\nb {", "éé…"]);
    assert!(
        !result.stderr.contains(['\u{1b}', '\u{9b}', '\u{202e}']) && result.stderr.len() < 1000,
        "{result:?}"
    );
}

#[tokio::test]
async fn a_rust_producer_adds_rules_as_validators() {
    let sandbox = with("a.csv", &items(0));
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let mut producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
    for rule in ["price>0", "cost>0"] {
        producer = producer.validator(rule.parse::<Require>().unwrap());
    }
    let mut producer = producer.start().await.unwrap();
    let state = producer.state().clone();
    let edit = Edit::new(state.schema(), state.table("Item").unwrap()).unwrap();
    let records = edit.set("7", &[("price".to_owned(), "-1".to_owned())]).unwrap();
    let error = records.publish(&mut producer, CycleOptions::default(), &()).await.unwrap_err().to_string();
    assert!(error.contains(r#"1 record fails `price>0`: 7 {"price":-1}"#), "{error}");
    assert!(error.contains("the rule cost>0 does not fit the dataset: Item has no field cost"), "{error}");
}

#[test]
fn a_number_is_not_compared_with_texts_unless_it_is_quoted() {
    let content = "id,price\n1,0.00\n2,open\n";
    let sandbox = with("a.csv", content);
    let require = |rule| sandbox.publish("a.csv", content, &["--require", rule]);
    for rule in ["price>0", "price!=0", "Item:price<=9.5"] {
        require(rule).fails(2, &["price has the type Text", "double quotes"]);
    }
    for rule in ["price>\"0\"", "price<x", "price!=null"] {
        require(rule).succeeds();
    }
}

#[test]
fn another_spelling_of_a_value_is_no_change() {
    let sandbox = with("a.csv", "id,at\n1,2026-03-04 06:00:00+01:00\n");
    let labelled = |at: &str| {
        sandbox.publish(
            "a.csv",
            &format!("id,at\n1,{at}\n"),
            &["--column=at=timestamp", "--max-field-change=at=0"],
        )
    };
    labelled("2026-03-04 06:00:00Z").fails(3, &["at changes in too many records"]);
    labelled("2026-03-04 06:00:00+01:00").succeeds();

    let sandbox = Sandbox::new();
    let options = [&NEW[..], &["--column=rule=json", "--max-field-change=rule=0"]].concat();
    let rule = |rule: &str| sandbox.publish("a.jsonl", &format!(r#"{{"id":1,"rule":{rule}}}"#), &options);
    rule(r#"{"a":1,"b":2.50}"#).succeeds();
    rule(r#"{"b":2.5,"a":1}"#).succeeds();
    rule(r#"{"b":2.5,"a":2}"#).fails(3, &["rule changes in too many records"]);
}
