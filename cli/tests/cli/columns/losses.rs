//! A loss is accepted once, and listed.

use super::{dataset, path, records, unfilled};
use crate::support::{Sandbox, compiled_schema};

#[test]
fn a_loss_is_accepted_once_until_the_column_returns() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n", &[]);
    sandbox.publish("2.csv", "id,price\n1,5\n", &[]).fails(3, &["columns: fax;", "--fill fax=COLUMN"]);
    assert_eq!(sandbox.publish("2.csv", "id,price\n1,5\n", &["--allow-missing=fax"]).succeeds().stderr, "");
    assert_eq!(sandbox.publish("3.csv", "id,price\n1,6\n", &[]).succeeds().stderr, "");
    sandbox.publish("4.csv", "id,net\n1,6\n", &[]).fails(3, &["columns: price, and", "--fill price=net;"]);
    assert_eq!(unfilled(&sandbox), ["Item.fax"]);

    // The records are the same, but a column without values is filled.
    sandbox.publish("5.csv", "id,price,fax\n1,6,\n", &[]).succeeds();
    assert_eq!(unfilled(&sandbox), [""; 0]);
    // It has nothing to lose, until it gets a value.
    sandbox.publish("3.csv", "id,price\n1,6\n", &[]).succeeds();
    sandbox.publish("6.csv", "id,price,fax\n1,6,x\n", &[]).succeeds();
    sandbox.publish("3.csv", "id,price\n1,6\n", &[]).fails(3, &["columns: fax;"]);
}

#[test]
fn changes_may_lack_only_the_unfilled_fields() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n", &[]);
    sandbox.publish("2.csv", "id,price\n1,5\n", &["--allow-missing"]).succeeds();
    sandbox.change("--upsert", "3.csv", "id,price\n2,7\n", &[]).succeeds();
    sandbox.change("--merge", "4.jsonl", r#"{"id":3,"price":8}"#, &[]).succeeds();
    sandbox.change("--upsert", "5.csv", "id,fax\n2,y\n", &[]).fails(3, &["lacks price: ", "--fill"]);
    sandbox.change("--upsert", "5.csv", "id,net\n2,1\n", &[]).fails(3, &["--new-column", "--fill price=net"]);
    sandbox.change("--upsert", "6.csv", "id,price,fax\n2,7,y\n", &[]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.fax"]);
}

#[test]
fn a_merge_loses_a_field_only_with_a_new_key() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n", &[]);
    sandbox.change("--merge", "2.csv", "id,price\n1,6\n", &["--allow-missing"]).succeeds();
    assert_eq!(unfilled(&sandbox), [""; 0]);
    sandbox.change("--merge", "3.csv", "id,price\n2,6\n", &["--allow-missing"]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.fax"]);
}

#[test]
fn one_of_several_tables_may_lose_a_column_once() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n", &[]);
    let other = path(&sandbox, "other.csv", "id,price,fax\n2,6,y\n");
    sandbox.publish("2.csv", "id,price\n1,5\n", &[&other]).fails(3, &["2.csv lacks the column fax"]);
    sandbox.publish("2.csv", "id,price\n1,5\n", &[&other, "--allow-missing"]).succeeds();
    sandbox.publish("2.csv", "id,price\n1,6\n", &[&other]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.fax"]);
    sandbox
        .publish("3.csv", "id,net\n1,6\n", &[&other])
        .fails(3, &["3.csv lacks the column price", "price=net"]);
}

#[test]
fn nested_and_rare_members_are_listed() {
    let second = r#"{"id":2,"size":{"cm":3,"kg":4}}"#;
    let sandbox =
        dataset("1.jsonl", &format!("{}\n{second}", r#"{"id":1,"size":{"cm":1,"kg":2},"sale":true}"#), &[]);
    sandbox.publish("2.jsonl", second, &[]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.sale"]);
    let light = r#"{"id":2,"size":{"cm":3}}"#;
    sandbox.publish("3.jsonl", light, &[]).fails(3, &["fields: size.kg;"]);
    sandbox.publish("3.jsonl", light, &["--allow-missing"]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.sale", "Item.Size.kg"]);
    sandbox.publish("4.jsonl", r#"{"id":2,"size":{"cm":4}}"#, &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':2,'size':{'cm':4,'kg':null},'sale':null}");
}

#[test]
fn a_field_of_a_given_schema_may_stay_unfilled() {
    let (sandbox, schema) = (Sandbox::new(), compiled_schema("shop"));
    let publish = |content: &str, rest: &[&str]| {
        sandbox.publish("1.csv", content, &[&["--type=Item", "--schema", &schema], rest].concat())
    };
    publish("id,item_title\n1,Tea\n", &["--allow-missing"]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.price"]);
    publish("id,item_title\n1,Pot\n", &[]).succeeds();
    publish("id,name\n1,Pot\n", &[]).fails(3, &["--fill item_title=name"]);
    publish("id,name\n1,Cup\n", &["--fill=item_title=name"]).succeeds();
    assert_eq!(sandbox.run("get", &["1", "--type=Item"]).json()["item_title"], "Cup");
}

mod busy {
    use super::*;

    #[cfg(feature = "services")]
    #[test]
    fn the_service_accepts_a_named_loss_and_obeys_what_the_dataset_remembers() {
        let sandbox = dataset("1.csv", "id,price,fax,cost\n1,5,x,3\n", &["--omit=cost"]);
        let file = path(&sandbox, "items.csv", "id,net,cost\n1,6,3\n");
        let start = |name, allows: &str| {
            let mut command = sandbox.program();
            command.arg("produce").env("HOLLOWCAST_DATASET", sandbox.dataset());
            command.envs([("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0"), ("HOLLOWCAST_SOURCE_FILES", &file)]);
            command
                .envs([("HOLLOWCAST_SOURCE_FILL", "price=net"), ("HOLLOWCAST_SOURCE_ALLOW_MISSING", allows)]);
            crate::support::service::Service::spawn(&sandbox, name, &mut command)
        };
        let service = start("first", "fax");
        service.logs("published version 2");
        service.terminate();
        sandbox.file("items.csv", "id,net,cost\n1,7,3\n");
        start("second", "false").logs("published version 3");
        assert_eq!(records(&sandbox), "{'id':1,'price':7,'fax':null}");
    }
}
