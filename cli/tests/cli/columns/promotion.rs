//! `publish --from` matches fields by name.

use std::fs;

use super::{dataset, path, promote, records, unfilled};
use crate::support::{Sandbox, compiled_schema};

#[test]
fn fields_in_another_order_arrive_as_a_delta() {
    let production = dataset("1.jsonl", r#"{"id":1,"price":5,"size":{"cm":1}}"#, &[]);
    let record = r#"{"size":{"kg":-2,"cm":3},"title":"Tea","day":"2026-03-04","price":6,"id":1}"#;
    let staging = dataset("1.jsonl", record, &["--column=day=date"]);
    assert!(promote(&staging, &production, &["--json"]).succeeds().json()["bytes"]["delta"].is_u64());
    assert_eq!(
        records(&production),
        "{'id':1,'price':6,'size':{'cm':3,'kg':-2},'title':'Tea','day':'2026-03-04'}"
    );
    assert!(production.run("schema", &[]).stdout.contains(r#"logical("date")"#));
    assert_eq!(promote(&staging, &production, &[]).stdout, "unchanged, version 2\n");
}

#[test]
fn small_numbers_and_enums_fit_and_an_added_number_is_nullable() {
    let (staging, production) = (Sandbox::new(), dataset("1.csv", "id,kg,kind\n1,0.5,new\n", &[]));
    let lines = "table Item Item id\nenum Kind new used\nstruct Item\nfield id Int8 required\n\
        field kg Float32 required\nfield kind Enum(Kind) required\nfield n Int32 required\nfield at.x Bool required";
    let record = r#"{"id":-1,"kg":0.1,"kind":"used","n":7}"#;
    staging.publish("1.jsonl", record, &["--declare", &path(&staging, "lines", lines)]).succeeds();
    promote(&staging, &production, &["--omit=at.x", "--include=n"]).succeeds();
    assert_eq!(records(&production), "{'id':-1,'kg':0.1,'kind':'used','n':7}");
    assert!(production.run("publish", &["--stored-types"]).stdout.contains("field n Int32 optional"));
}

#[test]
#[cfg_attr(not(feature = "schema-compiler"), ignore = "needs capnp")]
fn an_added_field_of_a_schema_file_keeps_its_layout() {
    let (staging, production) = (Sandbox::new(), dataset("1.csv", "id\n1\n", &[]));
    let schema = r#"@0xd2f4a1c35b7e9081; using import "/hollowcast.capnp".key;
        struct Item $key(["id"]) { id @0 :Int64; n @1 :Int32; }"#;
    staging.publish("1.csv", "id,n\n1,7\n", &["--schema", &path(&staging, "item.capnp", schema)]).succeeds();
    promote(&staging, &production, &[]).succeeds();
    assert!(production.run("schema", &[]).stdout.contains("n @1 :Int32;"));
}

#[test]
fn a_break_names_the_fields_as_files_do() {
    let production = dataset("1.csv", "id,price,stock\n1,5,6\n", &[]);
    let refused = promote(&dataset("1.csv", "id,stock,price\n1,6,low\n", &[]), &production, &[]);
    refused.fails(3, &["field `Item.price`: type changed from Int64 to Text", "--accept-break"]);
    assert_eq!(refused.stderr.matches("field `").count(), 1, "{refused:?}");

    promote(&dataset("1.csv", "id,title,price\n1,a,5\n", &[]), &production, &["--accept-break"]).succeeds();
    let refused = production.run("rollback", &["1"]);
    refused.fails(3, &["field `Item.title`: name changed from title to price;"]);
    assert!(["Void", ".none", ".value"].iter().all(|word| !refused.stderr.contains(word)), "{refused:?}");
}

#[test]
fn the_target_accepts_each_loss_itself_and_only_once() {
    let production = dataset("1.csv", "id,price,fax,zip\n1,5,x,y\n", &[]);
    let staging = dataset("1.csv", "id,zip,price\n1,y,5\n", &[]);
    promote(&staging, &production, &[]).fails(3, &["lacks these fields: fax;"]);
    promote(&staging, &production, &["--allow-missing"]).succeeds();
    staging.publish("2.csv", "id,price\n1,6\n", &["--allow-missing"]).succeeds();
    promote(&staging, &production, &[]).fails(3, &["lacks these fields: zip;"]);
    promote(&staging, &production, &["--allow-missing=zip"]).succeeds();
    staging.publish("3.csv", "id,price\n1,7\n", &[]).succeeds();
    promote(&staging, &production, &[]).succeeds();
    assert_eq!(unfilled(&production), ["Item.fax", "Item.zip"]);
}

#[test]
fn a_rollback_of_the_source_is_no_consent() {
    let (staging, production) = (dataset("1.csv", "id,name\n1,Tea\n", &[]), Sandbox::new());
    staging.publish("2.csv", "id,name,price\n1,Tea,5\n", &[]).succeeds();
    promote(&staging, &production, &[]).succeeds();
    staging.run("rollback", &["1"]).succeeds();
    promote(&staging, &production, &[]).fails(3, &["lacks these fields: price;", "--allow-missing=price"]);
    assert_eq!(records(&production), "{'id':1,'name':'Tea','price':5}");
    // A new dataset has nothing to lose.
    promote(&staging, &Sandbox::new(), &[]).succeeds();
}

#[test]
fn a_copy_of_an_older_writers_version_does_not_claim_to_fill_its_fields() {
    let (older, production) = (Sandbox::new(), Sandbox::new());
    fs::create_dir(older.dataset().parent().unwrap()).unwrap();
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/golden/omitted-1/dropped");
    let mut copy = std::process::Command::new("cp");
    assert!(copy.args(["-R", sample]).arg(older.dataset()).status().unwrap().success());
    let is_price_filled = || {
        let schema = production.run("schema", &["--readers", "--json"]).succeeds().json();
        schema["types"][0]["fields"][1]["filled"].as_bool()
    };

    promote(&older, &production, &["--include=cost"]).succeeds();
    assert_eq!(is_price_filled(), None);
    older.publish("2.csv", "id,price,cost\n1,9,3\n", &["--include=cost"]).succeeds();
    promote(&older, &production, &[]).succeeds();
    assert_eq!(is_price_filled(), Some(true));
}

#[test]
fn omissions_apply_and_are_taken_over_by_a_new_dataset() {
    let (production, copy) = (Sandbox::new(), Sandbox::new());
    let staging = dataset("1.jsonl", r#"{"id":1,"cost":3,"offers":[{"cost":1,"net":2}]}"#, &[]);
    promote(&staging, &production, &["--omit=cots"]).fails(2, &["no field `cots`"]);
    promote(&staging, &production, &["--omit=id"]).fails(2, &["in the key"]);
    promote(&staging, &production, &["--fill=a=b"]).fails(2, &["cannot be used with"]);
    promote(&staging, &production, &["--omit=cost", "--omit=offers[].cost"]).succeeds();
    staging.publish("2.jsonl", r#"{"id":1,"cost":3,"offers":[{"cost":1,"net":4}]}"#, &[]).succeeds();
    promote(&staging, &production, &[]).fails(0, &["left out of Item: cost, offers[].cost"]);
    assert_eq!(records(&production), "{'id':1,'offers':[{'net':4}]}");

    promote(&production, &copy, &[]).succeeds();
    copy.publish("3.jsonl", r#"{"id":1,"cost":3,"offers":[{"cost":1,"net":5}]}"#, &[]).succeeds();
    assert_eq!(records(&copy), "{'id':1,'offers':[{'net':5}]}");

    let renamed = r#"{"id":1,"unit_cost":3,"offers":[{"cost":1,"net":4}]}"#;
    staging.publish("4.jsonl", renamed, &["--allow-missing=cost"]).succeeds();
    promote(&staging, &production, &[]).fails(3, &["same values: unit_cost"]);
}

#[test]
fn all_kinds_of_values_are_encoded_again() {
    let (staging, production) = (Sandbox::new(), Sandbox::new());
    let lines = r#"{"id":-1,"the sandbox":{"row":"a","column":0},"bool":false,"int8":-8,"int32":-7,"int64":-6,"uint64":1,"float32":1.5,"float64":"NaN","data":"AQI=","kind":"endless","inner":{"full name":"x","kind":"narrow","of":{"kind":"wide"}},"list":[[-1,2],[]],"inners":[{"full name":"y","kind":"narrow"}],"kinds":["wide","narrow"],"texts":["a",null],"datas":["AA=="],"bools":[true,false],"third":{"a":5,"b":{"kind":"endless"}},"shape":{"deep":{"y":[0.5]}},"maybe":-3,"uint16":7}
        {"id":2,"the sandbox":{"row":"b"},"int8":0,"int64":0,"fourth":null,"shape":{"line":2.5},"uint16":7}"#;
    let schema = compiled_schema("everything");
    staging.publish("1.jsonl", lines, &["--type=All", "--allow-missing", "--schema", &schema]).succeeds();
    promote(&staging, &production, &["--omit=All=uint16"]).succeeds();
    let export = |it: &Sandbox| it.run("export", &["--type=All", "--sorted"]).succeeds().stdout;
    assert_eq!(export(&production), export(&staging).replace(r#""uint16":7,"#, ""));
    assert!(fs::exists(production.dataset().join("omitted/columns")).unwrap());
}
