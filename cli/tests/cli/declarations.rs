//! `publish --declare`, and refusals as JSON.

use std::fs;

use hollowcast::internal::format::MAX_TAGS;
use serde_json::{Value, json};

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox, compiled_schema};

const ITEM: &str = "table Item Item id\nstruct Item\nfield id Int32 required\nfield name Text optional\n";

/// Publishes files, each given as its flag (or nothing), its type and its lines.
fn publish(sandbox: &Sandbox, lines: &str, files: &[(&str, &str, &str)], rest: &[&str]) -> RunResult {
    let files = files.iter().enumerate().map(|(at, (flag, name, records))| {
        format!("{flag}{name}={}", sandbox.file(&format!("{at}.jsonl"), records).display())
    });
    let mut command = sandbox.command("publish");
    command.arg("--declare").arg(sandbox.file("lines", lines)).args(files).args(rest).run_to_end().into()
}

fn items(sandbox: &Sandbox, lines: &str, records: &str, rest: &[&str]) -> RunResult {
    publish(sandbox, lines, &[("", "Item", records)], rest)
}

fn exported(sandbox: &Sandbox, type_name: &str) -> Vec<Value> {
    sandbox.run("export", &["--type", type_name, "--sorted"]).succeeds().lines()
}

#[test]
fn fields_keep_their_places_whatever_the_order_of_the_lines() {
    let sandbox = Sandbox::new();
    items(&sandbox, ITEM, r#"{"id":1,"name":"Lamp"}"#, &[]).succeeds();
    let later = "table Item Item id\nstruct Item\nfield in%20EUR Float64 optional\nfield ID Bool required\n\
        field size.cm UInt8 required\nfield size%2Emm UInt16 optional\nfield id Int32 optional\n";
    let record = r#"{"id":1,"in EUR":2.5,"ID":true,"size":{"cm":3},"size.mm":30}"#;
    let published = items(&sandbox, later, record, &["--json", "--allow-missing=name"]).succeeds().json();
    assert!(published["bytes"]["delta"].is_u64(), "{published}");
    assert_eq!(
        sandbox.run("get", &["1"]).stdout.trim(),
        r#"{"id":1,"name":null,"in EUR":2.5,"ID":true,"size":{"cm":3},"size.mm":30}"#
    );
    assert_eq!(items(&sandbox, later, record, &["--json"]).json()["outcome"], "unchanged");
    items(&sandbox, later, r#"{"id":1,"colour":"red"}"#, &[]).fails(3, &["0.jsonl:1", "colour"]);
}

#[test]
fn an_added_field_is_null_in_older_records() {
    let sandbox = Sandbox::new();
    items(&sandbox, ITEM, r#"{"id":1}"#, &[]).succeeds();
    let lines = format!("{ITEM}{PRICE}field size.on Bool required\n");
    let new = json!({"id": 2, "name": null, "price": 0.0, "size": {"on": false}});
    publish(&sandbox, &lines, &[("--upsert=", "Item", &new.to_string())], &[]).succeeds();
    let old = json!({"id": 1, "name": null, "price": null, "size": {"on": null}});
    assert_eq!(exported(&sandbox, "Item"), [old, new]);
}

#[test]
fn an_inferred_dataset_is_continued() {
    let (sandbox, record) = (Sandbox::new(), r#"{"id":1,"n":2,"a.b":"x","at":{"city":"Bonn"}}"#);
    sandbox.publish("1.jsonl", record, &["--type", "Item", "--key", "id"]).succeeds();
    let lines = "table Item Item id\nstruct Item\nfield at Struct(Place) optional\nfield a.b Text optional\n\
        field n Int64 required\nfield id Int64 required\nstruct Place\nfield city Text optional\n";
    assert_eq!(items(&sandbox, lines, record, &["--json", "--accept-break"]).json()["outcome"], "unchanged");
}

#[test]
fn changes_name_their_keys_as_json() {
    let lines = "table Sale Sale shop at\nstruct Sale\nfield shop Text optional\n\
        field at Text optional timestamp(ns,utc)\nfield n Int64 required\n";
    let shops = ["", " a,b ", "\"", "two\nlines\r", "\u{feff}\0"];
    let sale = |shop: &str, at: &str| json!({"shop": shop, "at": at}).to_string() + "\n";
    let sandbox = Sandbox::new();
    let all: String = shops.iter().map(|shop| sale(shop, "2026-03-04T05:00:00Z")).collect();
    publish(&sandbox, lines, &[("", "Sale", &all)], &[]).succeeds();
    let gone: String =
        shops.iter().chain(&["absent"]).map(|it| sale(it, "2026-03-04T06:00:00+01:00")).collect();
    let new = sale("new", "2026-03-05T00:00:00Z");
    let changes = [("--upsert=", "Sale", new.as_str()), ("--delete=", "Sale", &gone)];
    assert_eq!(publish(&sandbox, lines, &changes, &["--dry-run", "--json"]).json()["version"], 2);
    assert_eq!(exported(&sandbox, "Sale").len(), 5);
    assert_eq!(publish(&sandbox, lines, &changes, &[]).succeeds().stderr, "");
    assert_eq!(exported(&sandbox, "Sale"), [json!({"shop": "new", "at": "2026-03-05T00:00:00Z", "n": 0})]);
    publish(&sandbox, lines, &[("--delete=", "Sale", r#"{"shop":"new"}"#)], &[]).fails(3, &[":1", "at"]);
}

#[test]
fn a_refusal_has_its_findings_as_json() {
    let sandbox = Sandbox::new();
    items(&sandbox, ITEM, r#"{"id":1}"#, &[]).succeeds();
    for (records, rest, checks) in
        [(r#"{"id":2}"#, &["--json", "--min-count=2", "--require=id<2"][..], 2), ("", &["--json"], 1)]
    {
        let refused = items(&sandbox, ITEM, records, rest);
        refused.fails(3, &[]);
        let (all, text) = (refused.json(), |it: &Value| it.as_str().unwrap().to_owned());
        assert_eq!(all["code"], "failed-checks");
        let findings = all["findings"].as_array().unwrap();
        assert_eq!((text(&all["outcome"]), findings.len()), ("refused".into(), checks));
        assert!(findings.iter().all(|it| refused.stderr.contains(&text(&it["message"]))), "{refused:?}");
        assert!(findings.iter().any(|it| it["check"] == "minimum count" || it["check"] == "empty"));
    }
    assert_eq!(sandbox.versions(), [1]);
}

#[test]
fn a_bad_line_is_named() {
    let sandbox = Sandbox::new();
    for (line, problem) in [
        ("feild x Text optional", "found `feild"),
        ("field x Text", "PRESENCE"),
        ("field x String optional", "`String`"),
        ("field x List(Text optional", "`List(Text`"),
        ("field x Text maybe", "`maybe`"),
        ("field %FF Text optional", "UTF-8"),
        ("field name Text optional", "twice"),
        ("field x Struct(Gone) optional", "struct Gone"),
        ("field x Text optional datum", "datum"),
        ("field x_y Bool optional date", "logical type"),
        ("field x List(Float32) optional - set", "cannot be a set"),
        ("field x List(Text) optional - bag", "`bag`"),
        ("field x Text optional - - Item", "references"),
        ("table Item Item name", "twice"),
        ("table Other Gone", "no struct"),
        ("struct Item", "twice"),
    ] {
        items(&sandbox, &format!("{ITEM}{line}\n"), "", &[]).fails(3, &["lines:5: ", problem]);
    }
    items(&sandbox, &ITEM.replace("Item id", "Item sku"), "", &[]).fails(3, &["lines:1: ", "sku"]);
    assert!(!sandbox.dataset().exists());
}

/// Returns the lines of the generated code.
fn expectation(sandbox: &Sandbox) -> String {
    let mut command = sandbox.command("generate go");
    RunResult::from(command.args(["--out", "shop"]).current_dir(sandbox.folder()).run_to_end()).succeeds();
    let code = fs::read_to_string(sandbox.folder().join("shop/tables.go")).unwrap();
    code.split_once("Expect(`").unwrap().1.split_once('`').unwrap().0.to_owned()
}

#[test]
fn the_lines_of_generated_code_continue_their_dataset_and_make_a_new_one() {
    let (first, second) = (Sandbox::new(), Sandbox::new());
    let record = r#"{"id":1,"the sandbox":{"row":"a"},"kind":"endless","third":{"a":5}}"#;
    first
        .publish(
            "1.jsonl",
            record,
            &["--type=All", "--allow-missing", "--schema", &compiled_schema("everything")],
        )
        .succeeds();
    let lines = expectation(&first);
    // The program fills the fields that the file has lacked, and only that makes a version.
    let schema = first.run("schema", &[]).stdout;
    publish(&first, &lines, &[("", "All", record)], &[]).succeeds();
    let diff = first.run("diff", &["1", "2"]).succeeds().stdout;
    assert!(
        diff.contains("int8: null -> 0") && diff.lines().skip(1).all(|it| it.contains(": null -> ")),
        "{diff}"
    );
    assert_eq!(first.run("schema", &[]).stdout, schema);
    let lines = expectation(&first);
    assert_eq!(publish(&first, &lines, &[("", "All", record)], &["--json"]).json()["outcome"], "unchanged");
    publish(&second, &lines, &[("", "All", "")], &[]).fails(3, &["--allow-empty"]);
    publish(&second, &lines, &[("", "All", "")], &["--allow-empty"]).succeeds();
    // A Void needs no union.
    let sorted = |lines: &str| {
        let mut all: Vec<_> =
            lines.lines().map(|line| line.replace("Void optional", "Void required")).collect();
        all.sort();
        all
    };
    assert_eq!(sorted(&expectation(&second)), sorted(&lines));
    publish(&second, &lines, &[("", "All", record)], &[]).succeeds();
    assert_eq!(exported(&second, "All")[0]["third"]["a"], 5);
}

#[test]
fn further_columns_are_inferred_on_request() {
    let sandbox = Sandbox::new();
    items(&sandbox, ITEM, r#"{"id":1,"a.b":2}"#, &["--new-column"]).succeeds();
    assert_eq!(exported(&sandbox, "Item"), [json!({"id": 1, "name": null, "a.b": 2})]);
    assert!(expectation(&sandbox).contains("field a%2Eb Int64 optional"));
}

/// The first bridge wrote its schema as text, with identifiers of its own.
#[test]
#[cfg_attr(not(feature = "schema-compiler"), ignore = "needs capnp")]
fn a_dataset_of_the_first_bridge_is_continued() {
    let imports = ["key", "name", "references", "set", "map", "logical"]
        .map(|name| format!("using import \"/hollowcast.capnp\".{name};\n"));
    let schema = format!("@0xe3b6c07a91d45f28;\n{}", imports.concat())
        + r#"struct Item $key(["iD", "part"]) {
  iD @0 :Int32 $name("ID"); part @1 :Text;
  year :group $name("$year") { union { none @2 :Void; value @3 :Int32; } }
  tags @4 :List(Text) $set; titles @5 :List(EntryOfTitles) $logical("map(entries)") $map("key");
  tree @6 :Node;
}
struct EntryOfTitles { key @0 :Int64; value @1 :Text; }
struct Node { children @0 :List(Node); mark @1 :Mark; }
struct Mark $key([]) { noFields @0 :Void; }
"#;
    let lines = "table Item Item ID part\ntable Mark Mark\nstruct Mark\n\
        struct Node\nfield mark Struct(Mark) optional\nfield children List(Struct(Node)) optional\n\
        struct EntryOfTitles\nfield key Int64 required\nfield value Text optional\n\
        struct Item\nfield tree Struct(Node) optional\nfield %24year Int32 optional\nfield part Text optional\n\
        field titles List(Struct(EntryOfTitles)) optional map(entries) map=key\n\
        field tags List(Text) optional - set\nfield ID Int32 required\n";
    let record = r#"{"ID":1,"part":"a","$year":7,"tags":["b","a"],"titles":[{"key":2,"value":"x"}],"tree":{"children":[{"mark":{}}]}}"#;
    let sandbox = Sandbox::new();
    let schema = sandbox.file("hollow.capnp", schema).display().to_string();
    sandbox.publish("1.jsonl", record, &["--type", "Item", "--schema", &schema]).succeeds();
    assert_eq!(items(&sandbox, lines, record, &["--json"]).json()["outcome"], "unchanged");

    let lines = format!(
        "{lines}field next Struct(ReferenceToItem) optional - - Item\n\
         struct ReferenceToItem\nfield ID Int32 required\nfield part Text optional\n"
    );
    let next = |id: u8| record.replace(r#""ID":1,"#, &format!(r#""ID":1,"next":{{"ID":{id},"part":"a"}},"#));
    items(&sandbox, &lines, &next(2), &["--no-dangling"]).fails(3, &["dangling"]);
    assert!(
        items(&sandbox, &lines, &next(1), &["--no-dangling", "--json"]).json()["bytes"]["delta"].is_u64()
    );
}

const PRICE: &str = "field price Float64 required\n";
const PRICED: &str = r#"{"id":1,"name":"Lamp","price":19.5}"#;

#[test]
fn a_lost_field_that_would_be_invented_is_refused_until_that_is_allowed() {
    let nested = "field parts List(Struct(Part)) optional\nstruct Part\n";
    for (kept, lost, record, problem) in [
        ("", PRICE, PRICED, "fields: price;"),
        ("", "field blocked Bool required\n", r#"{"id":1,"blocked":false}"#, "fields: blocked;"),
        ("", "field size.cm Int8 required\n", r#"{"id":1,"size":{"cm":3}}"#, "fields: size.cm;"),
        (
            "enum Kind new used\n",
            "field kind Enum(Kind) required\n",
            r#"{"id":1,"kind":"used"}"#,
            "fields: kind;",
        ),
        (nested, PRICE, r#"{"id":1,"parts":[{"price":2}]}"#, "fields: parts[].price;"),
    ] {
        let (sandbox, later) = (Sandbox::new(), format!("{ITEM}{kept}"));
        items(&sandbox, &format!("{later}{lost}"), record, &[]).succeeds();
        let upsert = |id: u8, rest| {
            publish(&sandbox, &later, &[("--upsert=", "Item", &json!({"id": id}).to_string())], rest)
        };
        items(&sandbox, &later, r#"{"id":1}"#, &["--accept-break"]).fails(3, &[problem, "--allow-missing"]);
        upsert(2, &[][..]).fails(3, &["the changes lack them"]);
        upsert(2, &["--allow-missing"]).fails(3, &["the changes lack them"]);
        items(&sandbox, &later, r#"{"id":1}"#, &["--allow-missing"]).succeeds();
        assert_eq!(upsert(3, &[]).succeeds().stderr, "");
        assert!(!sandbox.run("versions", &["--json"]).succeeds().stdout.contains("unwritten"));
    }
}

#[test]
fn the_variable_allows_an_unwritten_field() {
    let sandbox = Sandbox::new();
    items(&sandbox, &format!("{ITEM}{PRICE}"), PRICED, &[]).succeeds();
    let lines = sandbox.file("lines", format!("{ITEM}{PRICE}unwritten price\n"));
    let run = |value| {
        let mut command = sandbox.command("publish");
        command.arg(sandbox.file("1.jsonl", r#"{"id":1}"#)).arg("--declare").arg(&lines);
        RunResult::from(command.env("HOLLOWCAST_ALLOW_MISSING", value).run_to_end())
    };
    for value in ["0", "name"] {
        run(value).fails(3, &["fields: price;", "HOLLOWCAST_ALLOW_MISSING=price"]);
    }
    for value in ["1", "fax,price"] {
        assert_eq!(run(value).succeeds().stderr, "");
        items(&sandbox, &format!("{ITEM}{PRICE}"), PRICED, &[]).succeeds();
    }
}

#[test]
fn a_lost_field_that_reads_as_null_is_accepted_once() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.jsonl", PRICED, &["--type=Item", "--key=id"]).succeeds();
    let refused = items(&sandbox, ITEM, r#"{"id":1}"#, &["--json"]);
    refused.fails(3, &["--allow-missing=price"]);
    assert_eq!(serde_json::from_str::<serde_json::Value>(&refused.stdout).unwrap()["code"], "lost-fields");
    assert_eq!(items(&sandbox, ITEM, r#"{"id":1}"#, &["--allow-missing=price"]).succeeds().stderr, "");
    assert_eq!(items(&sandbox, ITEM, r#"{"id":1,"name":"Desk"}"#, &[]).succeeds().stderr, "");
}

#[test]
fn a_field_that_another_program_populates_is_lost_whatever_its_values() {
    let sandbox = Sandbox::new();
    items(&sandbox, &format!("{ITEM}{PRICE}"), PRICED, &[]).succeeds();
    for price in ["3", "0"] {
        sandbox.publish("2.jsonl", PRICED.replace("19.5", price).as_str(), &[]).succeeds();
        items(&sandbox, ITEM, r#"{"id":1}"#, &[]).fails(3, &["fields: price;"]);
    }
}

#[test]
fn after_a_version_without_a_list_the_values_tell_whether_a_field_is_lost() {
    let sandbox = Sandbox::new();
    // So many tags, and the one for packed snapshots, leave no room for the list.
    let tags: Vec<_> = (1..MAX_TAGS).map(|number| format!("--tag={number}=x")).collect();
    let tags: Vec<_> = tags.iter().map(String::as_str).collect();
    items(&sandbox, &format!("{ITEM}{PRICE}"), PRICED, &tags).succeeds();
    items(&sandbox, ITEM, r#"{"id":1}"#, &[]).fails(3, &["fields: price;"]);
    items(&sandbox, &format!("{ITEM}{PRICE}"), &PRICED.replace("19.5", "0"), &tags).succeeds();
    items(&sandbox, ITEM, r#"{"id":1}"#, &tags).fails(3, &["pass fewer tags"]);
    items(&sandbox, ITEM, r#"{"id":1}"#, &[]).succeeds();
}

#[test]
fn a_renamed_type_is_refused_until_the_old_one_is_kept_or_dropped() {
    let (renamed, record) = (ITEM.replace("Item", "Article"), r#"{"id":1}"#);
    for (flag, consent) in [("--upsert=", "--keep-type=Item"), ("", "--drop-type=Item"), ("", "--new-type")] {
        let sandbox = Sandbox::new();
        items(&sandbox, ITEM, record, &[]).succeeds();
        let run = |rest: &[&str]| publish(&sandbox, &renamed, &[(flag, "Article", record)], rest);
        run(&["--keep-type=Shop"])
            .fails(3, &["adds the type Article and does not write Item", "--keep-type=Item"]);
        assert_eq!(run(&[consent]).succeeds().stderr, "");
        assert_eq!(run(&[]).succeeds().stderr, "");
    }
}

#[test]
fn nested_structs_and_enums_can_be_renamed() {
    let lines = format!(
        "{ITEM}field at List(Struct(Address)) optional\nstruct Address\nfield kind Enum(Kind) required\nenum Kind home work\n"
    );
    let (sandbox, record) = (Sandbox::new(), r#"{"id":1,"at":[{"kind":"work"}]}"#);
    assert_eq!(sandbox.run("publish", &["--stored-types"]).succeeds().stdout, "");
    items(&sandbox, &lines, record, &[]).succeeds();
    let renamed = lines.replace("Address", "Place").replace("Kind", "Use");
    assert_eq!(items(&sandbox, &renamed, record, &["--json"]).json()["outcome"], "unchanged");
    let sorted = |text: &str| text.lines().map(str::to_owned).collect::<std::collections::BTreeSet<_>>();
    assert_eq!(sorted(&sandbox.run("publish", &["--stored-types"]).succeeds().stdout), sorted(&lines));
}

#[test]
fn fields_are_widened_on_request_and_stay_wide() {
    let narrow = format!("{ITEM}field in_stock Int32 required\n{}", ITEM.replace("Item", "Shop"));
    let (sandbox, small) = (Sandbox::new(), r#"{"id":1,"in_stock":2}"#);
    publish(&sandbox, &narrow, &[("", "Item", small), ("", "Shop", r#"{"id":7}"#)], &[]).succeeds();
    let (wide, large) = (
        narrow.replace("stock Int32 required", "stock Int64 optional"),
        "{\"id\":1,\"in_stock\":5000000000}\n{\"id\":2}",
    );
    items(&sandbox, &wide, large, &[]).fails(3, &["--widen", "Item.in_stock"]);
    publish(&sandbox, &wide, &[("", "Shop", r#"{"id":7}"#)], &["--widen"]).fails(3, &["all records"]);
    items(&sandbox, &wide, large, &["--widen"]).succeeds();
    let stock: Vec<_> = exported(&sandbox, "Item").iter().map(|item| item["in_stock"].clone()).collect();
    assert_eq!(stock, [json!(5_000_000_000_u64), Value::Null]);
    assert_eq!(exported(&sandbox, "Shop").len(), 1);
    assert!(items(&sandbox, &narrow, small, &["--json"]).succeeds().json()["bytes"]["delta"].is_u64());
}

#[cfg(feature = "parquet")]
#[test]
fn only_columns_with_distant_times_are_exported_in_microseconds() {
    let (sandbox, copy, time) = (Sandbox::new(), Sandbox::new(), "optional timestamp(ns,utc)");
    let lines = format!(
        "{ITEM}field near Text {time}\nfield from Text {time}\nfield term Struct(Term) optional\nstruct Term\nfield ends List(Text) {time}\n"
    );
    let record = |digits: &str| {
        json!({
            "id": 1, "name": "Lamp", "near": "2026-03-04T05:06:07.123456789Z", "from": "0001-01-01T00:00:00Z",
            "term": {"ends": [format!("9999-12-31T23:59:59.{digits}Z"), format!("1969-12-31T23:59:59.{digits}Z")]},
        })
    };
    items(&sandbox, &lines, &record("999999999").to_string(), &[]).succeeds();
    let file = sandbox.folder().join("items.parquet").display().to_string();
    let notes = sandbox.run("export", &["--out", &file]).succeeds().stderr;
    assert!(
        notes.starts_with("note: Term.ends") && notes.contains("from 2 of") && !notes.contains("Item."),
        "{notes}"
    );
    copy.run("publish", &[&file, "--type=Item", "--key=id"]).succeeds();
    assert_eq!(exported(&copy, "Item"), [record("999999")]);
}

mod busy {
    use super::*;

    #[test]
    fn other_differences_are_breaks() {
        let stored = format!("{ITEM}field n Int32 required\nfield tags List(Text) optional - set\n");
        let stored = stored + "field wait Int64 required duration(ms)\nfield user_id Text optional\n";
        let stored = stored + "field count List(Int64) optional\n";
        for (from, to, reason) in [
            ("n Int32", "n Int64", "type changed from Int32 to Int64"),
            ("n Int32 required", "n Int32 optional", "from required to optional"),
            (" - set", "", "collection changed"),
            ("(ms)", "(ns)", "logical type changed"),
            (" duration(ms)", "", "from duration(ms) to a number without a unit"),
            ("n Int32 required", "n Int64 required duration(s)", "changed from Int32 to duration(s)"),
            ("count List(Int64) optional", "count List(Int64) optional duration(s)", "`Item.count`"),
            ("Item id", "Item id name", "key changed"),
            ("user_id", "userId", "spells it `user_id`"),
        ] {
            let (sandbox, record) = (Sandbox::new(), r#"{"id":1,"name":"Lamp"}"#);
            items(&sandbox, &stored, record, &[]).succeeds();
            let changed = stored.replace(from, to);
            items(&sandbox, &changed, record, &[]).fails(3, &[reason, "--accept-break"]);
            let broken = items(&sandbox, &changed, record, &["--accept-break", "--json"]).succeeds().json();
            assert_eq!((&broken["version"], &broken["bytes"]["delta"]), (&json!(2), &Value::Null), "{to}");
            assert_eq!(
                items(&sandbox, &changed, record, &["--json"]).succeeds().json()["outcome"],
                "unchanged"
            );
        }
    }
}
