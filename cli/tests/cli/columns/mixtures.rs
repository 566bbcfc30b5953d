//! A field that cannot be null is populated in all records or in none (semantics 38).

use super::{path, promote, records, unfilled};
use crate::support::{RunResult, Sandbox, compiled_schema};

const ITEM: &str = "table Item Item id\nstruct Item\nfield id Int32 required\nfield name Text optional\n";
const SOLD: &str = "field sold Bool required\n";
const PRICED: &str = "table Item Item id\ntable Fee Fee id
struct Item\nfield id Int32 required\nfield price Struct(Money) optional\nfield offers List(Struct(Money)) optional
struct Fee\nfield id Int32 required\nfield amount Struct(Money) optional
struct Money\nfield cents Int32 required\nfield tax Int32 required\n";

/// Writes JSON lines, with apostrophes for quotes, and returns `TYPE=FILE`.
fn file(sandbox: &Sandbox, type_name: &str, lines: &str) -> String {
    format!("{type_name}={}", path(sandbox, &format!("{type_name}.jsonl"), &lines.replace('\'', "\"")))
}

/// Publishes as the producers for Go, Java and Python's classes do.
fn declare(sandbox: &Sandbox, lines: &str, rest: &[&str]) -> RunResult {
    sandbox.run("publish", &[&["--declare", &path(sandbox, "lines", lines)], rest].concat())
}

fn sold_and_unsold() -> Sandbox {
    let sandbox = Sandbox::new();
    let items = file(&sandbox, "Item", "{'id':1,'sold':false}\n{'id':2,'sold':true}");
    declare(&sandbox, &format!("{ITEM}{SOLD}"), &[&items]).succeeds();
    sandbox
}

fn priced() -> Sandbox {
    let sandbox = Sandbox::new();
    let items = file(&sandbox, "Item", "{'id':1,'price':{'cents':900,'tax':0}}\n{'id':2}");
    let fees = file(&sandbox, "Fee", "{'id':1,'amount':{'cents':250,'tax':19}}");
    declare(&sandbox, PRICED, &[&items, &fees]).succeeds();
    sandbox
}

#[test]
fn no_consent_lets_changes_lack_a_field_that_the_records_have() {
    let sandbox = sold_and_unsold();
    let refusal =
        ["but the changes lack them: sold;", "`hollowcast publish URL Item=all.jsonl --allow-missing=sold`"];
    for consent in ["--allow-missing", "--allow-missing=sold", "--allow-missing=*"] {
        sandbox.change("--upsert", "new.csv", "id,name\n3,Jug\n", &[consent]).fails(3, &refusal);
        sandbox.change("--merge", "new.jsonl", r#"{"id":3,"name":"Jug"}"#, &[consent]).fails(3, &refusal);
    }
    let new = file(&sandbox, "Item", "{'id':3}");
    declare(&sandbox, ITEM, &["--upsert", &new, "--allow-missing=sold"]).fails(3, &[refusal[0], "--widen"]);
    assert_eq!(sandbox.versions().len(), 1);

    // These changes keep the stored value, or need none.
    sandbox.change("--merge", "old.csv", "id,name\n1,Tea\n", &["--allow-missing"]).succeeds();
    sandbox.run("set", &["1", "name=Pot"]).succeeds();
    sandbox.run("delete", &["2"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'name':'Pot','sold':false}");
}

#[test]
fn changes_cannot_have_a_field_that_the_records_lack() {
    let sandbox = sold_and_unsold();
    sandbox.publish("all.csv", "id,name\n1,Tea\n2,Pot\n", &["--allow-missing=sold"]).succeeds();
    let refusal = ["but only the changes have them: sold;"];
    // With false, the stored bytes would not even change.
    for sold in [false, true] {
        sandbox.run("set", &["1", &format!("sold={sold}")]).fails(3, &refusal);
        let dry_run = sandbox.run("set", &["1", &format!("sold={sold}"), "--dry-run"]);
        assert!(dry_run.code == 3 && dry_run.stdout.contains(refusal[0]), "{dry_run:?}");
        sandbox.change("--upsert", "1.csv", &format!("id,name,sold\n1,Tea,{sold}\n"), &[]).fails(3, &refusal);
        let some = format!("{{\"id\":1,\"name\":\"Urn\"}}\n{{\"id\":2,\"sold\":{sold}}}");
        sandbox.change("--merge", "1.jsonl", &some, &[]).fails(3, &refusal);
        let new = file(&sandbox, "Item", &format!("{{'id':3,'sold':{sold}}}"));
        declare(&sandbox, &format!("{ITEM}{SOLD}"), &["--upsert", &new]).fails(3, &refusal);
    }
    sandbox.run("set", &["1", "name=Cup"]).succeeds();
    sandbox.change("--upsert", "3.csv", "id,name\n3,Jug\n", &[]).succeeds();
    sandbox.change("--merge", "4.csv", "id,name\n4,Mug\n", &[]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.sold"]);
}

#[test]
fn the_ways_on_in_the_refusal_work() {
    let sandbox = sold_and_unsold();
    let export = || sandbox.run("export", &["--type", "Item"]).succeeds().stdout;
    let without = export().replace(r#","sold":false"#, "").replace(r#","sold":true"#, "");
    sandbox.publish("all.jsonl", &without, &["--allow-missing=sold"]).succeeds();
    sandbox.change("--upsert", "3.csv", "id,name\n3,Jug\n", &[]).succeeds();
    sandbox.publish("all.jsonl", &export().replace(r#""sold":null"#, r#""sold":false"#), &[]).succeeds();
    assert_eq!(sandbox.run("get", &["3"]).json()["sold"], false);

    let (declared, all) = (sold_and_unsold(), "{'id':1,'sold':false}\n{'id':2,'sold':true}");
    let nullable = format!("{ITEM}field sold Bool optional\n");
    declare(&declared, &nullable, &[&file(&declared, "Item", all), "--widen"]).succeeds();
    sandbox.publish("all.jsonl", &export(), &["--drop-type", "Item"]).succeeds();
    for sandbox in [sandbox, declared] {
        sandbox.change("--upsert", "4.csv", "id\n4\n", &["--allow-missing"]).succeeds();
        assert_eq!(sandbox.run("get", &["1"]).json()["sold"], false);
    }
}

#[test]
fn all_files_of_a_version_must_agree() {
    let sandbox = sold_and_unsold();
    let east = path(&sandbox, "east.csv", "id,name,sold\n1,Tea,false\n");
    let refusal = ["west.csv:2: field sold: ", "cannot be null"];
    sandbox.publish("west.csv", "id,name\n2,Pot\n", &[&east]).fails(3, &refusal);
    sandbox.publish("west.csv", "id,name\n2,Pot\n", &[&east, "--allow-missing=sold"]).fails(3, &refusal);
    let other = format!("--upsert={east}");
    sandbox
        .change("--upsert", "west.csv", "id,name\n2,Pot\n", &[&other, "--allow-missing"])
        .fails(3, &refusal);
    // A field that can be null may be missing in one of them.
    sandbox.publish("west.csv", "id,sold\n2,true\n", &[&east, "--allow-missing=name"]).succeeds();

    // A schema file has the same rule, and there is no version yet.
    let (first, schema) = (Sandbox::new(), compiled_schema("shop"));
    let east = path(&first, "east.jsonl", r#"{"id":1,"item_title":"Tea","price":0}"#);
    let options = [&east, "--type=Item", "--schema", &schema, "--allow-missing"];
    first
        .publish("west.jsonl", r#"{"id":2,"item_title":"Pot"}"#, &options)
        .fails(3, &["west.jsonl:1: field price: "]);
}

#[cfg(feature = "parquet")]
#[test]
fn the_members_in_parquet_must_agree_in_all_files_and_columns() {
    let sandbox = priced();
    let parquet = |name: &str, record: &str| {
        let source = super::dataset("1.jsonl", &record.replace('\'', "\""), &[]);
        let out = sandbox.dataset().with_file_name(name).display().to_string();
        source.run("export", &["--out", &out]).succeeds();
        format!("Item={out}")
    };
    let east = parquet("east.parquet", "{'id':1,'price':{'cents':9,'tax':0},'offers':[{'cents':8,'tax':0}]}");
    let west = parquet("west.parquet", "{'id':2,'price':{'cents':9},'offers':[{'cents':8}]}");
    let uneven = parquet("uneven.parquet", "{'id':1,'price':{'cents':9,'tax':0},'offers':[{'cents':8}]}");
    for files in [&[&east[..], &west][..], &[&uneven[..]]] {
        let refused = sandbox.run("publish", &[files, &["--allow-missing=*"]].concat());
        refused.fails(3, &["only a part of the source has them"]);
    }
    sandbox.run("publish", &["--merge", &uneven]).fails(3, &["only a part of the source has them"]);
    sandbox.run("publish", &[&east]).succeeds();
}

#[test]
fn all_types_that_hold_a_struct_must_agree() {
    let sandbox = priced();
    let publish = |files: &[&str]| sandbox.run("publish", &[files, &["--allow-missing=*"]].concat());
    let fees = file(&sandbox, "Fee", "{'id':1,'amount':{'cents':300}}");
    publish(&[&fees]).fails(3, &["Fee has the same struct and lacks them: ", "all records of Item and Fee"]);
    publish(&[&fees, &file(&sandbox, "Item", "{'id':1,'price':{'cents':900}}")]).succeeds();

    let items = file(&sandbox, "Item", "{'id':1,'price':{'cents':900,'tax':0}}");
    publish(&[&items]).fails(3, &["Fee has the same struct and lacks them: "]);
    let set = |value: &str| sandbox.run("set", &["1", value, "--type=Item"]);
    set(r#"offers=[{"cents":5,"tax":0}]"#).fails(3, &["only the changes have them: "]);
    set(r#"offers=[{"cents":5}]"#).succeeds();
}

#[test]
fn set_needs_the_members_of_new_objects_only() {
    let sandbox = priced();
    let set = |key, value: &str| sandbox.run("set", &[key, value, "--type=Item"]);
    set("1", r#"offers=[{"cents":5}]"#).fails(3, &["the changes lack them: "]);
    set("2", "price.cents=5").fails(3, &["the changes lack them: "]);
    set("1", "price.cents=5").succeeds();
    assert_eq!(sandbox.run("get", &["1", "--type=Item"]).json()["price"]["tax"], 0);
}

#[test]
fn a_promotion_cannot_leave_a_struct_half_populated() {
    let (staging, production) = (Sandbox::new(), priced());
    let lines = PRICED.replace("amount Struct(Money)", "amount Struct(Fee.Amount)")
        + "struct Fee.Amount\nfield cents Int32 required\n";
    let items = file(&staging, "Item", "{'id':1,'price':{'cents':900,'tax':0}}\n{'id':2}");
    declare(&staging, &lines, &[&items, &file(&staging, "Fee", "{'id':1,'amount':{'cents':250}}")])
        .succeeds();
    promote(&staging, &production, &["--allow-missing=*"])
        .fails(3, &["Fee has the same struct and lacks them: "]);
}

#[test]
fn diff_lists_a_zero_that_becomes_null_or_returns() {
    for (key, summary) in [(" id", "0 added, 0 removed, 1 changed"), ("", "1 added, 1 removed, 0 changed")] {
        let (sandbox, lines) = (Sandbox::new(), ITEM.replace("Item Item id", &format!("Item Item{key}")));
        let publish = |lines: &str, record| {
            declare(&sandbox, lines, &[&file(&sandbox, "Item", record), "--allow-missing=sold"]).succeeds();
        };
        publish(&format!("{lines}{SOLD}"), "{'id':1,'sold':false}");
        publish(&lines, "{'id':1}");
        publish(&format!("{lines}{SOLD}"), "{'id':1,'sold':false}");
        let diff = |from, to| sandbox.run("diff", &[from, to, "--summary"]).succeeds().stdout;
        assert!(diff("1", "2").contains(summary) && diff("2", "3").contains(summary), "{}", diff("1", "2"));
        assert!(diff("1", "3").contains("0 added, 0 removed, 0 changed"));
    }
}

#[test]
fn history_lists_a_zero_that_becomes_null_or_returns() {
    let (sandbox, with_sold) = (Sandbox::new(), format!("{ITEM}{SOLD}"));
    for (lines, records) in [
        (&*with_sold, "{'id':1,'sold':false}"),
        (ITEM, "{'id':1}"),
        (ITEM, "{'id':1}\n{'id':2}"),
        (&*with_sold, "{'id':1,'sold':false}\n{'id':2,'sold':true}"),
    ] {
        declare(&sandbox, lines, &[&file(&sandbox, "Item", records), "--allow-missing=sold"]).succeeds();
    }
    let history = sandbox.run("history", &["1"]).succeeds().stdout;
    let versions: Vec<_> =
        history.lines().filter_map(|line| line.strip_prefix("version ")?.get(..1)).collect();
    assert_eq!(versions, ["4", "2", "1"], "{history}");
}
