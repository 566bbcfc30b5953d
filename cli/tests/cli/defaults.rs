//! A text, list or struct that a record leaves out has the default of its field, in every command.

use serde_json::json;

use crate::support::Sandbox;

fn published(fields: &str, lines: &str, rest: &[&str], sandbox: &Sandbox) {
    let header = r#"@0xd2f4a1c35b7e9082; using H = import "/hollowcast.capnp";"#;
    let schema = format!(r#"{header} struct Item $H.key(["id"]) {{ id @0 :Int8; {fields} }}"#);
    let schema = sandbox.file("item.capnp", schema).display().to_string();
    sandbox.publish("items.jsonl", lines, &[&["--schema", &schema], rest].concat()).succeeds();
}

const FIELDS: &str = r#"currency @1 :Text = "EUR"; sizes @2 :List(Int8) = [1, 2]; box @3 :Box = (cm = 5);
    struct Box { cm @0 :Int8; unit @1 :Text = "m"; }"#;
const OTHER: &str = r#"{"id":2,"currency":"","sizes":[],"box":{"cm":1,"unit":"km"}}"#;

#[test]
#[ignore = "needs capnp"]
fn all_commands_read_the_default_with_capnp() {
    let sandbox = Sandbox::new();
    published(FIELDS, &format!("{{\"id\":1}}\n{OTHER}\n"), &[], &sandbox);
    let expected = json!({"id": 1, "currency": "EUR", "sizes": [1, 2], "box": {"cm": 5, "unit": "m"}});
    assert_eq!(sandbox.run("get", &["1"]).succeeds().json(), expected);
    assert_eq!(sandbox.run("find", &["currency=EUR"]).succeeds().json(), expected);
    assert!(sandbox.run("export", &["--format=csv"]).succeeds().stdout.contains("\n1,EUR,"));

    published(FIELDS, &format!("{expected}\n{OTHER}\n"), &[], &sandbox);
    assert_eq!(sandbox.run("diff", &["1", "2", "--json"]).succeeds().stdout, "");
    published(FIELDS, &format!("{{\"id\":1,\"box\":{{\"cm\":6}}}}\n{OTHER}\n"), &[], &sandbox);
    let fields = sandbox.run("diff", &["1", "3", "--json"]).succeeds().json()["fields"].to_string();
    assert!(fields.contains("box.cm") && !fields.contains("unit"), "{fields}");
}

#[test]
#[ignore = "needs capnp"]
fn a_default_that_contains_itself_is_null_with_capnp() {
    let sandbox = Sandbox::new();
    published("next @1 :Item = (id = 9);", "{\"id\":1,\"next\":{\"id\":2}}\n", &[], &sandbox);
    let expected = json!({"id": 1, "next": {"id": 2, "next": null}});
    assert_eq!(sandbox.run("get", &["1"]).succeeds().json(), expected);
    assert_eq!(sandbox.run("find", &["next.next=null"]).succeeds().json(), expected);
}
