//! Columns whose later values do not fit the type of the first ones.

use serde_json::json;

use crate::support::{Sandbox, compiled_schema};

const TODAY: &str = "id,price,zip,sold\n1,20,90210,true\n";
const TOMORROW: &str = "id,price,zip,sold\n1,19.99,01234,soon\n2,,,\n";

fn published(name: &str, content: &str, rest: &[&str]) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish(name, content, &[&["--type", "Item", "--key", "id"], rest].concat()).succeeds();
    sandbox
}

#[test]
fn columns_get_the_given_types() {
    let columns = ["--column", "price=Float64", "--column", "Item=zip=text", "--column", "sold=Text"];
    let sandbox = published("1.csv", TODAY, &columns);
    assert_eq!(
        sandbox.run("get", &["1"]).json(),
        json!({"id": 1, "price": 20.0, "zip": "90210", "sold": "true"})
    );
    sandbox.publish("2.csv", TOMORROW, &columns).succeeds();
    let with = |column: &str| sandbox.publish("2.csv", TOMORROW, &["--column", column]);
    with("prize=Float64").fails(2, &["`prize`"]);
    with("Sale=price=Float64").fails(2, &["`price`"]);
    with("price=Money").fails(2, &["Float64", "decimal", "found Money"]);
    with("price=Int32").fails(3, &["2.csv:2: field price: expected Int32"]);
    with("price=Text").fails(3, &["declares Float64, but --column says Text", "--widen"]);
}

#[test]
fn a_widened_type_is_stated_anew_and_others_are_carried_over_semantics_25() {
    let sandbox = published("1.csv", TODAY, &[]);
    sandbox.publish("s.csv", "name\nBonn\n", &["--type", "Shop", "--key", "name", "--new-type"]).succeeds();
    let advice = ["2.csv:2: field price", "--widen", "--column price=Float64"];
    sandbox.publish("2.csv", TOMORROW, &["--type", "Item"]).fails(3, &advice);
    let widen = || sandbox.publish("2.csv", TOMORROW, &["--type", "Item", "--widen", "--json"]).json();
    let report = widen();
    assert!(report["bytes"]["delta"].is_null() && report["bytes"]["snapshot"].is_u64(), "{report}");
    let items = [
        json!({"id": 1, "price": 19.99, "zip": "01234", "sold": "soon"}),
        json!({"id": 2, "price": null, "zip": null, "sold": null}),
    ];
    assert_eq!(sandbox.run("get", &["1", "2", "--type", "Item"]).lines(), items);
    sandbox.run("get", &["Bonn", "--type", "Shop"]).succeeds();
    assert_eq!(widen()["outcome"], "unchanged");
    sandbox.run("publish", &["--upsert", "-", "--widen"]).fails(2, &["--widen"]);
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn nested_values_are_widened_without_a_loss_of_digits() {
    let sandbox = published("1.jsonl", r#"{"id":1,"at":{"zips":[1]},"sizes":[1],"large":[1]}"#, &[]);
    let line = r#"{"id":1,"at":{"zips":[90210,"01234"]},"sizes":[1,1.5],"large":[0.50,9007199254740993]}"#;
    sandbox.publish("2.jsonl", line, &["--widen"]).succeeds();
    let expected = json!({"id": 1, "at": {"zips": ["90210", "01234"]}, "sizes": [1.0, 1.5], "large": ["0.50", "9007199254740993"]});
    assert_eq!(sandbox.run("get", &["1"]).json(), expected);
    sandbox.publish("2.jsonl", line, &[]).fails(3, &["--column 'at.zips[]=Text'"]);
    sandbox.publish("2.jsonl", line, &["--column", "at.zips[]=Text", "--widen"]).succeeds();
    assert_eq!(sandbox.versions(), [2, 1]);
}

#[test]
fn keys_and_references_keep_their_types_and_their_targets() {
    let sandbox = Sandbox::new();
    let schema = compiled_schema("references");
    sandbox.publish("1.csv", "id,shop\n1,1\n", &["--type", "Item", "--schema", &schema]).succeeds();
    for (rows, field) in [("id,shop\nx,1\n", "field id"), ("id,shop\n1,x\n", "field shop")] {
        sandbox.publish("2.csv", rows, &["--type", "Item", "--widen"]).fails(3, &[field, "--accept-break"]);
    }
    sandbox.run("publish", &["--drop-type", "Shop"]).fails(2, &["Item.shop references Shop"]);
}

#[test]
fn a_replaced_type_keeps_its_text_columns() {
    let sandbox = published("1.csv", "id,release\n1,1.10\n", &["--column", "release=Text"]);
    let renumbered = "id,release\nx,1.10\n";
    sandbox.publish("2.csv", renumbered, &[]).fails(3, &["--drop-type Item"]);
    sandbox.publish("2.csv", renumbered, &["--drop-type", "Item"]).succeeds();
    assert_eq!(sandbox.run("get", &["x"]).json(), json!({"id": "x", "release": "1.10"}));
}

#[test]
fn the_advice_for_a_fraction_in_a_field_of_integers_works() {
    let sandbox = published("1.csv", TODAY, &[]);
    sandbox.run("set", &["1", "price=9.5"]).fails(3, &["export", "--column price=Float64 --widen"]);
    let exported = sandbox.run("export", &[]).succeeds().stdout;
    sandbox.publish("all.jsonl", &exported, &["--column", "price=Float64", "--widen"]).succeeds();
    sandbox.run("set", &["1", "price=9.5"]).succeeds();
}
