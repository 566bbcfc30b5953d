//! The dataset remembers `--omit`.

use std::fs;

use hollowcast::internal::producer::Remembered;
use hollowcast::internal::signing::key_pair;
use hollowcast::producer::CycleOptions;
use hollowcast::{Dataset, Producer, Schema};
use hollowcast_records::ingest::Source;
use hollowcast_records::publication::{Input, InputOptions, Publisher, Typed};

use super::{dataset, path, records};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

fn private() -> Sandbox {
    dataset("1.csv", "id,price,cost\n1,5,3\n", &["--omit=cost"])
}

#[track_caller]
fn stays_private(sandbox: &Sandbox, price: u32, options: &[&str]) {
    let published = sandbox.publish("next.csv", &format!("id,price,cost\n1,{price},3\n"), options);
    published.fails(0, &["left out of Item: cost;", "--include cost"]);
    assert!(!published.stderr.contains("warning"), "{published:?}");
    assert_eq!(records(sandbox), format!("{{'id':1,'price':{price}}}"));
}

#[test]
fn an_omission_lasts_until_the_column_is_included() {
    let sandbox = private();
    stays_private(&sandbox, 6, &[]);
    sandbox.change("--upsert", "2.jsonl", r#"{"id":1,"price":7,"cost":3}"#, &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':7}");
    sandbox
        .publish("3.csv", "id,price,cost\n1,7,3\n", &["--include=cost", "--omit=cost"])
        .fails(2, &["both"]);
    sandbox.publish("3.csv", "id,price,cost\n1,7,3\n", &["--include=cost"]).fails(0, &["no longer left out"]);
    sandbox.publish("4.csv", "id,price,cost\n1,7,4\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':7,'cost':4}");
}

#[test]
fn a_new_omission_makes_a_version_and_outlasts_a_rollback() {
    let sandbox = dataset("1.csv", "id,price\n1,5\n", &[]);
    stays_private(&sandbox, 5, &["--omit=cost"]);
    stays_private(&sandbox, 5, &[]);
    assert_eq!(sandbox.versions(), [2, 1]);
    sandbox.run("set", &["1", "price=6"]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    sandbox.run("retain", &["--keep=1", "--max-age=0s"]).succeeds();
    sandbox.publish("7.csv", "id,price,cost\n1,7,3\n", &[]).fails(13, &["left out of Item: cost;"]);
    sandbox.run("unpin", &["latest"]).succeeds();
    stays_private(&sandbox, 8, &[]);
}

#[test]
fn a_mirror_and_an_adoption_keep_it() {
    let (sandbox, mirror) = (private(), Sandbox::new());
    RunResult::from(sandbox.command("mirror").arg(mirror.dataset()).run_to_end()).succeeds();
    let copy = |it: &Sandbox| fs::read(it.dataset().join("omitted/columns")).unwrap();
    assert_eq!(copy(&mirror), copy(&sandbox));

    let key = format!("--signing-key={}", sandbox.file("key.pem", key_pair([1; 32]).0).display());
    let trust = path(&sandbox, "trust.toml", &sandbox.run("sign", &["--adopt", &key]).succeeds().stdout);
    stays_private(&sandbox, 6, &[&key, "--trust", &trust]);
}

#[test]
fn each_type_has_its_own_omissions() {
    let sandbox = private();
    let sales = format!("Sale={}", path(&sandbox, "sales.csv", "day,cost\n1,2\n"));
    let items = format!("Item={}", path(&sandbox, "items.csv", "id,price,cost\n1,6,3\n"));
    sandbox
        .run("publish", &[&items, &sales, "--key=Sale=day", "--new-type"])
        .fails(0, &["--include Item=cost"]);
    assert_eq!(records(&sandbox), "{'id':1,'price':6}");
    sandbox.exports("day,cost\n1,2\n", &["--type=Sale"]);
}

#[test]
fn a_published_column_is_omitted_as_a_loss() {
    let all = "id,price,cost\n1,5,3\n";
    let sandbox = dataset("1.csv", all, &[]);
    sandbox.publish("1.csv", all, &["--omit=cost"]).fails(3, &["to be left out: cost", "--allow-missing"]);
    assert!(!sandbox.dataset().join("omitted").exists());
    sandbox.publish("1.csv", all, &["--omit=cost", "--allow-missing"]).succeeds();
    sandbox.run("set", &["1", "price=6"]).succeeds();
    for options in [&["1"][..], &["1", "--dry-run"]] {
        sandbox.run("rollback", options).fails(3, &["version 1 has values of cost", "--from-version 1"]);
    }
    // Consumers were not pinned.
    assert_eq!(records(&sandbox), "{'id':1,'price':6,'cost':null}");
    super::promote(&sandbox, &sandbox, &["--from-version=1"]).succeeds();
    sandbox.run("rollback", &["3"]).succeeds();
    sandbox.run("rollback", &["2"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':5,'cost':null}");
}

#[test]
fn an_edit_gives_an_omitted_column_no_new_value() {
    let all = "id,price,cost\n1,5,3\n";
    let sandbox = dataset("1.csv", all, &[]);
    sandbox.publish("1.csv", all, &["--omit=cost", "--allow-missing"]).succeeds();
    sandbox.run("set", &["1", "cost=4"]).fails(3, &["omits the column cost of Item", "pass --include cost"]);
    sandbox.run("set", &["1", "price=6"]).succeeds();
}

#[test]
fn neither_another_letter_case_nor_a_repeated_header_publishes_it() {
    let sandbox = private();
    sandbox.change("--merge", "2.csv", "id,COST\n1,3\n", &["--new-column"]).fails(3, &["--omit COST"]);
    sandbox.publish("3.csv", "id,price,cost,cost\n1,9,3,3\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':9}");
}

#[test]
fn a_first_version_publishes_a_similar_name_only_as_its_key_or_if_it_is_included() {
    let sandbox = Sandbox::new();
    let lines = "{'_id':'a','id':1,'unit_cost':3}\n{'_id':'b','id':2,'UnitCost':4}".replace('\'', "\"");
    let options = ["--type=Item", "--key=id", "--omit=_id", "--omit=unit_cost"];
    let publish = |more: &[&str]| sandbox.publish("1.jsonl", &lines, &[&options[..], more].concat());
    publish(&[]).fails(3, &["omits unit_cost", "--omit UnitCost", "--include UnitCost"]);
    publish(&["--include=UnitCost"]).succeeds();
    sandbox.publish("2.csv", "_id,id,unit_cost,UnitCost\na,1,3,5\nb,2,3,6\n", &[]).succeeds();
    sandbox.run("set", &["2", "UnitCost=7"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'UnitCost':5}{'id':2,'UnitCost':7}");
    sandbox.run("rollback", &["1"]).succeeds();
}

/// The header of a table finds its field in any spelling, so an omission need not have the name of the field.
#[test]
fn no_writer_fills_a_field_that_was_omitted_in_another_spelling() {
    let all = "id,price,unit_cost\n1,5,3\n";
    let (sandbox, staging) = (dataset("1.csv", all, &[]), dataset("1.csv", all, &[]));
    let options = ["--omit=Unit Cost", "--allow-missing"];
    sandbox.publish("2.csv", "id,price,Unit Cost\n1,5,3\n", &options).succeeds();
    let advice = ["omits Unit Cost", "--omit unit_cost"];
    sandbox.publish("3.csv", all, &[]).fails(3, &advice);
    sandbox.change("--upsert", "3.csv", all, &[]).fails(3, &advice);
    super::promote(&staging, &sandbox, &[]).fails(3, &advice);
    sandbox
        .run("set", &["1", "unit_cost=4"])
        .fails(3, &["omits the column Unit Cost", "--include unit_cost"]);
    sandbox.run("rollback", &["1"]).fails(3, &["version 1 has values of Unit Cost"]);
    sandbox.publish("4.csv", "id,price,Unit Cost\n1,6,3\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':6,'unit_cost':null}");
}

#[test]
fn an_omitted_member_that_a_writer_cannot_drop_is_refused() {
    for kind in ["--column=more=map", "--column=more=json"] {
        let line = r#"{"id":1,"more":{"cost":3,"size":4}}"#;
        let staging = dataset("1.jsonl", line, &[kind]);
        let production = dataset("1.jsonl", line, &[kind, "--omit=more.cost"]);
        super::promote(&staging, &production, &[]).fails(3, &["omits the column more.cost"]);
        production.publish("2.jsonl", &line.replace('4', "5"), &[]).succeeds();
        assert_eq!(records(&production), "{'id':1,'more':{'size':5}}");
    }
}

#[test]
fn a_similar_name_within_a_map_or_json_is_published_only_if_it_is_included() {
    let line = |member: &str| format!(r#"{{"id":1,"more":{{"{member}":3,"size":4}}}}"#);
    for kind in ["--column=more=map", "--column=more=json"] {
        let sandbox = dataset("1.jsonl", &line("unit_cost"), &[kind, "--omit=more.unit_cost"]);
        let advice = ["omits more.unit_cost", "--omit more.UnitCost", "--include more.UnitCost"];
        sandbox.publish("2.jsonl", &line("UnitCost"), &[]).fails(3, &advice);
        sandbox.change("--upsert", "2.jsonl", &line("UnitCost"), &[]).fails(3, &advice);
        sandbox.publish("2.jsonl", &line("UnitCost"), &["--include=more.UnitCost"]).succeeds();

        sandbox.publish("3.jsonl", &line("UnitCost").replace('3', "5"), &[]).succeeds();
        assert_eq!(records(&sandbox), "{'id':1,'more':{'UnitCost':5,'size':4}}");
        sandbox.publish("4.jsonl", &line("unitCost"), &[]).fails(3, &["--omit more.unitCost"]);
        sandbox.run("rollback", &["2"]).succeeds();
        sandbox.run("unpin", &["latest"]).succeeds();

        sandbox.publish("5.jsonl", &line("unitCost"), &["--omit=more.unitCost"]).succeeds();
        assert_eq!(records(&sandbox), "{'id':1,'more':{'size':4}}");
        sandbox.run("rollback", &["2"]).fails(3, &["version 2 has values of more.unit_cost"]);
    }
}

#[test]
fn a_similar_name_fills_another_field_only_if_it_is_included() {
    let sandbox = dataset("1.csv", "id,price,unit_cost\n1,5,3\n", &["--omit=unit_cost"]);
    let publish = |options: &[&str]| sandbox.publish("2.csv", "id,UnitCost\n1,4\n", options);
    publish(&["--fill=price=UnitCost"]).fails(3, &["omits unit_cost", "--include UnitCost"]);
    let included = publish(&["--fill=price=UnitCost", "--include=UnitCost"]).succeeds();
    assert!(!included.stderr.contains("no column"), "{included:?}");
    assert_eq!(records(&sandbox), "{'id':1,'price':4}");

    let line = r#"{"id":1,"Offer":{"cost":3,"size":4}}"#;
    let sandbox = dataset("1.jsonl", &line.to_lowercase(), &["--omit=offer.cost"]);
    let options = ["--fill=deal=Offer", "--include=deal", "--allow-missing=offer", "--omit=Offer.cost"];
    sandbox.publish("2.jsonl", line, &options[..3]).fails(3, &["omits offer.cost", "--omit Offer.cost"]);
    sandbox.publish("2.jsonl", line, &options).succeeds();
    assert_eq!(sandbox.run("get", &["1"]).json()["deal"], serde_json::json!({"size": 4}));
}

#[test]
fn the_refusal_of_a_row_does_not_quote_it() {
    let refused = private().publish("2.csv", "id,price,cost\n1,5,3\n2,5,SECRET,x\n3,5,3\n", &[]);
    refused.fails(3, &["2.csv:3", "found 4"]);
    assert!(!refused.stderr.contains("SECRET"), "{refused:?}");
}

#[test]
fn a_new_column_beside_an_omitted_one_must_be_included() {
    let (sandbox, advice) =
        (private(), ["omits cost", "same values: unit_cost", "--omit unit_cost", "--include unit_cost"]);
    let (renamed, other) = ("id,price,unit_cost\n1,5,3\n", path(&sandbox, "a.csv", "id,price,cost\n2,5,3\n"));
    sandbox.publish("2.csv", renamed, &[]).fails(3, &advice);
    sandbox.publish("2.csv", renamed, &["--accept-break"]).fails(3, &advice);
    sandbox.publish("2.csv", "id,price,cost,unit_cost\n1,5,3,3\n", &[]).fails(3, &advice);
    sandbox.publish("2.csv", renamed, &[&other, "--allow-missing"]).fails(3, &advice);
    sandbox.publish("2.jsonl", r#"{"id":1,"price":5,"unit_cost":3}"#, &[]).fails(3, &advice);
    sandbox.publish("2.csv", renamed, &["--drop-type=Item"]).fails(3, &advice);
    sandbox.change("--merge", "2.csv", "id,unit_cost\n1,3\n", &["--new-column"]).fails(3, &advice);
    sandbox.change("--upsert", "2.csv", renamed, &["--new-column"]).fails(3, &advice);
    sandbox.publish("2.csv", renamed, &["--include=unit_cost"]).succeeds();
    sandbox.publish("3.csv", "id,price,unit_cost,cost\n1,5,3,9\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':5,'unit_cost':3}");
}

#[test]
fn a_new_column_is_doubted_long_after_the_omitted_one_has_gone() {
    let sandbox = private();
    sandbox.publish("2.csv", "id,price\n1,6\n", &[]).succeeds();
    sandbox.publish("3.csv", "id,price,a,b\n1,6,x,y\n", &["--include=a"]).fails(3, &["same values: b;"]);
    sandbox.publish("3.csv", "id,price,a,b\n1,6,x,y\n", &["--include=a", "--omit=b"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':6,'a':'x'}");
}

#[test]
fn a_dataset_that_has_vanished_is_not_created_again_with_its_omitted_column() {
    let (sandbox, content) = (private(), "id,price,cost\n1,5,3\n");
    let first =
        |more: &[&str]| sandbox.publish("1.csv", content, &[&["--type=Item", "--key=id"], more].concat());
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    for _ in 0..2 {
        first(&[]).fails(3, &["was at this URL omitted cost", "--omit cost", "--include cost"]);
    }
    first(&["--omit=cost"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':5}");
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    first(&["--include=cost"]).succeeds();
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    first(&[]).succeeds();
}

#[tokio::test]
async fn records_that_were_read_without_an_omission_are_refused() {
    let sandbox = private();
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let builder = Producer::builder(&dataset, Schema::default()).memory(hollowcast::producer::Memory::Heap);
    let mut producer = builder.start().await.unwrap();
    let value = Source::spooled("2.csv", &mut "id,price,cost\n1,6,3\n".as_bytes(), None).unwrap();
    let input = Input { sources: vec![Typed { type_name: None, value }], deletes: Vec::new() };
    let records = Publisher::new(InputOptions::default())
        .prepare_next(input, Some(producer.state()), &Remembered::default())
        .unwrap();
    let error = records.publish(&mut producer, CycleOptions::default(), &()).await.unwrap_err();
    assert!(error.to_string().contains("omits the column cost of Item"), "{error}");
}

/// Both samples omit `cost`. In `dropped`, the only manifest does not say so, and its version has the values.
#[test]
fn the_samples_keep_their_omission() {
    for (name, warns) in [("listed", false), ("dropped", true)] {
        let sandbox = Sandbox::new();
        fs::create_dir(sandbox.dataset().parent().unwrap()).unwrap();
        let sample = format!("{}/../tests/golden/omitted-1/{name}", env!("CARGO_MANIFEST_DIR"));
        let mut copy = std::process::Command::new("cp");
        assert!(copy.args(["-R", &sample]).arg(sandbox.dataset()).status().unwrap().success());
        let copy = sandbox.dataset().join("omitted/columns");
        let whole = fs::read(&copy).unwrap();
        fs::write(&copy, &whole[..whole.len() / 2]).unwrap();
        if warns {
            sandbox.publish("2.csv", "id,price,cost\n1,9,3\n", &[]).fails(7, &["omitted/columns is damaged"]);
            fs::write(&copy, &whole).unwrap();
            sandbox.run("set", &["1", "cost=77"]).fails(3, &["omits the column cost"]);
        }
        let published = sandbox.publish("2.csv", "id,price,cost\n1,9,3\n", &[]).succeeds();
        assert_eq!(
            published.stderr.contains("warning: the manifest of the newest version"),
            warns,
            "{published:?}"
        );
        assert!(sandbox.run("get", &["1"]).json()["cost"].is_null());
        let [repaired, sample] = [fs::read(&copy).unwrap(), whole]
            .map(|bytes| serde_json::from_slice::<serde_json::Value>(&bytes).unwrap());
        assert_eq!([&repaired["dataset"], &repaired["columns"]], [&sample["dataset"], &sample["columns"]]);
    }
}
