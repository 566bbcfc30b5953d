//! References that are declared with `--reference`, and versions that change only the schema.

use crate::support::{RunResult, Sandbox, SchemaForm};

const KEYS: [&str; 4] = ["--key", "Shop=id", "--key", "Order=id"];
const ORDERS: &str = r#"{"id":1,"shop":7,"at":"2026-03-04","also":[7,8],"lines":[{"from shop":8}],"parent":null,"code":"x"}
{"id":2,"shop":null,"at":"2026-03-05","also":[],"lines":[],"parent":1,"code":"y"}"#;

/// Publishes shops and orders. References put `Shop` before `Order`, which changes the order of the types.
fn publish(sandbox: &Sandbox, rest: &[&str]) -> RunResult {
    let shops = format!("Shop={}", sandbox.file("shops.csv", "id\n7\n8\n9\n").display());
    let orders = format!("Order={}", sandbox.file("orders.jsonl", ORDERS).display());
    sandbox.run("publish", &[&[shops.as_str(), &orders], rest].concat())
}

fn shop() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, &[&KEYS[..], &["--column", "Order=at=date"]].concat()).succeeds();
    sandbox
}

#[test]
fn a_reference_needs_no_files_and_must_fit() {
    let sandbox = shop();
    let declare = |reference| sandbox.run("publish", &["--reference", reference, "--no-dangling"]);
    declare("shop=Shop").fails(2, &["Product.brand=Brand"]);
    declare("Order.store=Shop").fails(2, &["no field store"]);
    declare("Order.shop=Store").fails(2, &["no type Store"]);
    declare("Order.code=Shop").fails(2, &["the field is Text", "--column"]);
    declare("Order.parent=Shop").fails(3, &["leads to no record of Shop"]);
    declare("Order.shop=Shop").succeeds();
    declare("Order.shop=Order").fails(2, &["references Shop already"]);
    assert_eq!(sandbox.versions(), [2, 1]);
    Sandbox::new().run("publish", &["--reference", "Order.shop=Shop"]).fails(2, &["no version"]);
}

#[test]
fn a_check_without_references_is_refused() {
    let (sandbox, problem) = (shop(), ["checks nothing", "--reference"]);
    publish(&sandbox, &["--no-dangling"]).fails(2, &problem);
    sandbox.run("delete", &["9", "--type", "Shop", "--no-dangling"]).fails(2, &problem);
    assert_eq!(sandbox.versions(), [1]);
}

#[test]
fn a_stored_check_is_not_escaped_by_replacing_the_type() {
    let (sandbox, both) = (shop(), ["--reference", "Order.shop=Shop", "--reference", "Order.also=Shop"]);
    sandbox.run("publish", &both).succeeds();
    sandbox.run("rules", &["--no-dangling"]).fails(0, &["Spark cannot check"]);
    sandbox.run("delete", &["7", "--type", "Shop"]).fails(3, &["stored rule no-dangling"]);
    publish(&sandbox, &[&["--drop-type", "Order"], &both[2..]].concat())
        .fails(3, &["Order.shop=Shop would be lost"]);
    publish(&sandbox, &[&["--drop-type", "Order"], &both[..]].concat()).succeeds();
}

/// Only a version that the same rules have checked spares a new process the check of all references.
#[test]
fn a_stored_check_finds_what_it_has_not_seen() {
    let sandbox = shop();
    sandbox.run("publish", &["--reference", "Order.shop=Shop"]).succeeds();
    let set = |key, value| sandbox.run("set", &[key, value, "--type", "Order"]);
    set("1", "shop=5").succeeds();
    sandbox.run("rules", &["--no-dangling"]).succeeds();
    set("2", "code=a").fails(3, &["leads to no record of Shop", "1 to 5"]);
    set("1", "shop=7").succeeds();
    set("2", "shop=5").fails(3, &["leads to no record of Shop", "2 to 5"]);
    sandbox.run("delete", &["7", "--type", "Shop"]).fails(3, &["this version removes"]);
    // A type that is stated anew has no list of removed records.
    let shops = format!("Shop={}", sandbox.file("others.csv", "id\n6\n8\n9\n").display());
    sandbox
        .run("publish", &[&shops, "--drop-type", "Shop", "--key", "Shop=id", "--allow-shrink"])
        .fails(3, &["stored rule no-dangling", "1 to 7"]);
    sandbox.run("publish", &["--reference", "Order.parent=Shop"]).fails(3, &["2 to 1"]);
    sandbox.run("delete", &["7", "--type", "Shop", "--skip-rules", "--message", "closed"]).succeeds();
    set("2", "code=b").fails(3, &["leads to no record of Shop", "1 to 7"]);
}

#[test]
fn a_new_field_without_values_makes_a_version() {
    let (sandbox, wider) = (Sandbox::new(), Sandbox::new());
    let new = ["--type", "Shop", "--key", "id"];
    sandbox.publish("a.csv", "id\n7\n", &new).succeeds();
    wider.publish("a.csv", "id,name\n7,Bonn\n", &new).succeeds();
    let schema = wider.schema_file(SchemaForm::Compiled);
    for _ in 0..2 {
        sandbox.publish("a.csv", "id,name\n7,\n", &["--schema", &schema]).succeeds();
        assert_eq!(sandbox.versions(), [2, 1]);
    }
    sandbox.exports("id,name\n7,\n", &[]);
}

mod busy {
    use super::*;

    #[test]
    fn a_reference_makes_a_version_is_kept_and_is_checked() {
        for (reference, type_name, key) in [
            ("Order.shop=Shop", "Shop", "7"),
            ("Order.also=Shop", "Shop", "8"),
            ("Order.lines.from shop=Shop", "Shop", "8"),
            ("Order.parent=Order", "Order", "1"),
        ] {
            let sandbox = shop();
            let before = sandbox.run("export", &["--type", "Order", "--sorted"]).stdout;
            for rest in [&["--reference", reference][..], &["--reference", reference], &[]] {
                publish(&sandbox, rest).succeeds();
                assert_eq!(sandbox.versions(), [2, 1], "{reference}");
            }
            let schema = sandbox.run("schema", &[]).stdout;
            assert!(schema.contains("$references") && schema.contains("$logical(\"date\")"), "{schema}");
            assert_eq!(sandbox.run("export", &["--type", "Order", "--sorted"]).stdout, before);
            sandbox
                .run("delete", &[key, "--type", type_name, "--no-dangling"])
                .fails(3, &["this version removes"]);
            assert!(
                !sandbox
                    .run("delete", &["9", "--type", "Shop", "--no-dangling"])
                    .succeeds()
                    .stderr
                    .contains("warning")
            );
            sandbox.run("verify", &[]).succeeds();
        }
    }

    #[cfg(feature = "services")]
    #[test]
    fn the_service_declares_references() {
        let sandbox = shop();
        let source = "files = ['Shop=shops.csv', 'Order=orders.jsonl']\nreferences = ['Order.shop=Shop']";
        let configuration =
            format!("dataset = 'data/airports'\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{source}\n");
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        let service = crate::support::service::Service::spawn(
            &sandbox,
            "producer",
            command.current_dir(sandbox.folder()),
        );
        service.logs("published version 2");
        assert!(sandbox.run("schema", &[]).stdout.contains("$references(\"Shop\")"));
    }
}
