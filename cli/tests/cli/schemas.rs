//! Schemas from files, as text and compiled, and datasets copied by their schema.

use std::fs;

use serde_json::json;

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox, SchemaForm, compiled_schema};

const SHOP: &str = include_str!("../schemas/shop.capnp");
const ITEMS: &str = "id,item_title,price\n1,Tea,2.5\n2,Cup,4\n";
const SALES: &str = "{\"shop\":\"Ulm\",\"number\":1,\"item\":2}\n";

fn path(sandbox: &Sandbox, name: &str) -> String {
    sandbox.folder().join(name).display().to_string()
}

/// Publishes the items with `--schema shop.capnp` and these arguments.
fn publish_items(sandbox: &Sandbox, schema: &str, rest: &[&str]) -> RunResult {
    let schema = sandbox.file("shop.capnp", schema).display().to_string();
    let items = format!("Item={}", sandbox.file("items.csv", ITEMS).display());
    sandbox.run("publish", &[&[items.as_str(), "--schema", schema.as_str()], rest].concat())
}

#[test]
#[ignore = "needs capnp"]
fn a_schema_in_text_declares_the_types_of_a_dataset_with_capnp() {
    let sandbox = Sandbox::new();
    let sales = format!("Sale={}", sandbox.file("sales.jsonl", SALES).display());
    let report = publish_items(&sandbox, SHOP, &[sales.as_str(), "--json"]).succeeds().json();
    assert_eq!(report["records"], json!({"Item": 2, "Sale": 1}));
    let found = sandbox.run("get", &["2", "--type", "Item"]).succeeds().lines();
    assert_eq!(found, [json!({"id": 2, "item_title": "Cup", "price": 4.0})]);
    let schema = sandbox.run("schema", &[]).succeeds().stdout;
    assert!(schema.contains("item @2 :UInt32 $references(\"Item\");"), "{schema}");
    assert!(schema.contains("struct Sale @") && schema.contains("$key([\"shop\", \"number\"])"), "{schema}");
}

/// The other types exist without records.
#[test]
fn a_publish_may_cover_one_type_of_a_schema() {
    let sandbox = Sandbox::new();
    let items = format!("Item={}", sandbox.file("items.csv", ITEMS).display());
    sandbox.run("publish", &[&items, "--schema", &compiled_schema("shop")]).succeeds();
    let sales = format!("Sale={}", sandbox.file("sales.jsonl", SALES).display());
    let report = sandbox.run("publish", &[sales.as_str(), "--json"]).succeeds().json();
    assert_eq!(report["records"], json!({"Item": 2, "Sale": 1}));
    sandbox.run("verify", &[]).succeeds();
}

/// The format is detected by content. `PATH` is empty, so there is no compiler.
#[test]
fn a_compiled_schema_needs_no_compiler() {
    let sandbox = Sandbox::new();
    let schema = sandbox.file("schema.capnp", fs::read(compiled_schema("shop")).unwrap());
    let items = format!("Item={}", sandbox.file("items.csv", ITEMS).display());
    let publish = |schema: &str| {
        let mut command = sandbox.command("publish");
        let ran = command.args([items.as_str(), "--schema", schema]).env("PATH", "").run_to_end();
        RunResult::from(ran)
    };
    if !cfg!(feature = "schema-compiler") {
        let text = sandbox.file("text.bin", SHOP);
        publish(text.to_str().unwrap()).fails(3, &["text.bin", "apt install capnproto", "capnp compile -o-"]);
    }
    publish(schema.to_str().unwrap()).succeeds();
}

/// Publishes the items in the folder of the sandbox, with an empty `PATH`.
#[cfg(feature = "schema-compiler")]
fn publish_without_capnp(sandbox: &Sandbox, schema: &str) -> RunResult {
    sandbox.file("items.csv", ITEMS);
    let mut command = sandbox.command("publish");
    command.args(["Item=items.csv", "--schema", schema]).current_dir(sandbox.folder()).env("PATH", "");
    command.run_to_end().into()
}

#[cfg(feature = "schema-compiler")]
#[test]
fn the_built_in_compiler_gives_the_schema_that_the_installed_one_gave() {
    let (built_in, installed) = (Sandbox::new(), Sandbox::new());
    built_in.file("shop.capnp", SHOP);
    publish_without_capnp(&built_in, "shop.capnp").succeeds();
    publish_without_capnp(&installed, &compiled_schema("shop")).succeeds();
    assert_eq!(fingerprint(&built_in), fingerprint(&installed));
    assert_eq!(built_in.run("schema", &[]).succeeds().stdout, installed.run("schema", &[]).stdout);
}

#[cfg(feature = "schema-compiler")]
#[test]
fn the_built_in_compiler_follows_imports_and_names_the_place_of_an_error() {
    let sandbox = Sandbox::new();
    fs::create_dir(sandbox.folder().join("my schemas")).unwrap();
    sandbox.file("money.capnp", "@0xd0f1a2b3c4e5f607;\nusing Price = Float64;");
    let text = SHOP.replace(":Float64", ":import \"../money.capnp\".Price");
    sandbox.file("my schemas/shop.capnp", text.replace(":Text", ":String"));
    publish_without_capnp(&sandbox, "my schemas/shop.capnp")
        .fails(3, &["does not compile", "\nmy schemas/shop.capnp:6:", "Not defined: String"]);
    sandbox.file("my schemas/shop.capnp", text);
    publish_without_capnp(&sandbox, "my schemas/shop.capnp").succeeds();
    assert_eq!(sandbox.run("get", &["1", "--type", "Item"]).json()["price"], 2.5);
}

#[test]
#[ignore = "needs capnp"]
fn a_schema_may_import_files_declare_annotations_and_come_from_standard_input_with_capnp() {
    let sandbox = Sandbox::new();
    sandbox.file("colours.capnp", "@0xd0f1a2b3c4e5f607; enum Colour { red @0; green @1; }");
    let text = r#"@0xc0f1a2b3c4e5f608;
        using Colours = import "colours.capnp";
        annotation key @0x9a5c2f1de07b4836 (struct) :List(Text);
        struct Item $key(["id"]) { id @0 :UInt32; colour @1 :Colours.Colour = green; }"#;
    sandbox.file("items.capnp", text);
    let items = format!(
        "Item={}",
        sandbox.file("items.jsonl", "{\"id\":1,\"colour\":\"red\"}\n{\"id\":2}\n").display()
    );
    sandbox.run("publish", &[&items, "--schema", &path(&sandbox, "items.capnp")]).succeeds();
    let found = sandbox.run("export", &["--sorted"]).lines();
    assert_eq!(found, [json!({"id": 1, "colour": "red"}), json!({"id": 2, "colour": "green"})]);

    let other = Sandbox::new();
    let own = sandbox.run("schema", &[]).succeeds().stdout;
    other.run_with_input("publish", &[&items, "--schema", "-"], own).succeeds();
    assert_eq!(fingerprint(&other), fingerprint(&sandbox));
    other.run("publish", &["-", "--schema", "-"]).fails(2, &["standard input"]);
}

#[test]
#[ignore = "needs capnp"]
fn an_invalid_schema_is_refused_with_advice_with_capnp() {
    let sandbox = Sandbox::new();
    let refused = |text: &str, parts: &[&str]| publish_items(&sandbox, text, &[]).fails(3, parts);
    refused(&SHOP.replace(":Float64", ":Double"), &["shop.capnp:7:", "Not defined: Double"]);
    refused(&SHOP.replace("/hollowcast.capnp", "/nowhere.capnp"), &["shop.capnp:2:", "Import failed"]);
    refused("", &["shop.capnp:1:1", "does not declare an ID"]);
    let keyless = "@0xb1c7f3a95d20e846; struct Item { id @0 :UInt32; }";
    refused(keyless, &["shop.capnp", "no struct is a record type", "$Hollowcast.key"]);
    refused(&SHOP.replace("[\"id\"]", "[\"ident\"]"), &["shop.capnp", "`ident`", "id"]);
    refused(&SHOP.replace(":Float64", ":AnyPointer"), &["shop.capnp", "price", "AnyPointer"]);
    let torn = sandbox.file("torn.bin", &fs::read(compiled_schema("shop")).unwrap()[..100]);
    let items = format!("Item={}", path(&sandbox, "items.csv"));
    sandbox.run("publish", &[&items, "--schema", torn.to_str().unwrap()]).fails(3, &["torn.bin"]);
    sandbox.run("publish", &[&items, "--schema", &path(&sandbox, "none.capnp")]).fails(3, &["none.capnp"]);
    assert!(!sandbox.dataset().exists(), "nothing was made");
}

#[test]
fn files_must_match_the_schema() {
    let sandbox = Sandbox::new();
    let schema = compiled_schema("shop");
    let publish = |type_name: &str, name: &str, content: &str, rest: &[&str]| {
        let file = format!("{type_name}={}", sandbox.file(name, content).display());
        sandbox.run("publish", &[&[file.as_str(), "--schema", schema.as_str()], rest].concat())
    };
    let titled = "id,title,price\n1,Tea,2.5\n";
    publish("Item", "own.csv", titled, &[]).fails(3, &["own.csv:2", "`title`", "`item_title`"]);
    let more = "{\"id\":1,\"item_title\":\"Tea\",\"price\":1.5,\"colour\":null}\n";
    publish("Item", "more.jsonl", more, &[]).fails(3, &["more.jsonl:1", "`colour`", "id, item_title, price"]);
    publish("Item", "less.csv", "id,price\n1,2.5\n", &[])
        .fails(3, &["Item", "item_title", "--allow-missing"]);
    publish("Film", "items.csv", ITEMS, &[]).fails(3, &["Film", "Item", "Sale"]);
    publish("Item", "items.csv", ITEMS, &["--key", "item_title"]).fails(3, &["Item", "key", "id"]);
    assert!(!sandbox.dataset().exists(), "nothing was made");
    publish("Item", "large.csv", "id,item_title,price\n4294967296,Tea,1\n", &[])
        .fails(3, &["large.csv:2", "id"]);
    publish("Item", "wrong.csv", "id,item_title,price\n1,Tea,high\n", &[])
        .fails(3, &["wrong.csv:2", "price"]);
    publish("Item", "less.csv", "id,price\n1,2.5\n", &["--allow-missing", "--key", "id"]).succeeds();
    assert_eq!(sandbox.run("get", &["1", "--type", "Item"]).lines()[0]["item_title"], json!(null));
}

#[test]
#[ignore = "needs capnp"]
fn a_dataset_accepts_additions_to_its_schema_and_refuses_breaks_with_capnp() {
    let sandbox = Sandbox::new();
    publish_items(&sandbox, SHOP, &[]).succeeds();
    let broken =
        SHOP.replace("price @2 :Float64", "cost @2 :Int64").replace("title @1 :Text", "title @1 :Data");
    publish_items(&sandbox, &broken, &[])
        .fails(3, &["`Item.price`", "`Item.title`", "Float64", "Int64", "Data"]);
    assert_eq!(sandbox.versions(), [1]);

    let extended = SHOP.replace("price @2 :Float64;", "price @2 :Float64; stock @3 :UInt32 = 7;")
        + "struct Shop $Hollowcast.key([\"name\"]) { name @0 :Text; }\n";
    let changed = sandbox.file("changed.csv", "id,item_title,price,stock\n2,Cup,4,0\n");
    let schema = sandbox.file("extended.capnp", extended).display().to_string();
    let (upsert, shops) = (format!("Item={}", changed.display()), sandbox.file("shops.csv", "name\nUlm\n"));
    let shops = format!("Shop={}", shops.display());
    let arguments = ["--new-type", "--upsert", &upsert, "--upsert", &shops, "--schema", &schema];
    sandbox.run("publish", &arguments[1..]).fails(3, &["no type Shop", "--new-type"]);
    sandbox.run("publish", &arguments).succeeds();
    let items = sandbox.run("export", &["--type", "Item", "--sorted"]).lines();
    assert_eq!((&items[0]["stock"], &items[1]["stock"]), (&json!(7), &json!(0)));
    let newest = &sandbox.run("versions", &["--json"]).json()[0];
    assert_eq!(newest["records"], json!({"Item": 2, "Sale": 0, "Shop": 1}));
    assert!(newest["bytes"]["delta"].is_u64(), "{newest}");

    // A schema with fewer fields is no break.
    publish_items(&sandbox, SHOP, &["--allow-missing"]).succeeds();
    assert!(sandbox.run("schema", &[]).stdout.contains("stock @3 :UInt32 = 7;"));
    sandbox.run("verify", &[]).succeeds();
}

fn fingerprint(sandbox: &Sandbox) -> String {
    sandbox.run("versions", &["--json"]).json()[0]["fingerprint"].as_str().unwrap().to_owned()
}

const ALL: &str = r#"{"id":-32768,"the sandbox":{"row":"","column":0},"bool":false,"int8":-128,"int32":0,"int64":-9223372036854775808,"uint16":65535,"uint32":4294967295,"uint64":0,"float32":3.4028235e38,"float64":5e-324,"text":"","data":"","kind":"narrow","inner":{"kind":"narrow"},"list":[[],[1,-1],null],"inners":[{"full name":"a","kind":"endless","of":{"kind":"narrow","of":{"kind":"narrow"}}},{"kind":"narrow"}],"kinds":["wide","narrow"],"texts":["","é\u0000"],"datas":["AP8=","",null],"bools":[true,false,true],"first":0,"shape":{"dot":null},"maybe":null}
{"id":32767,"the sandbox":{"row":"r","column":9},"bool":true,"int8":127,"int32":-5,"int64":9223372036854775807,"uint16":0,"uint32":0,"uint64":18446744073709551615,"float32":"NaN","float64":"-Infinity","text":"b","data":"AQ==","second":"two","shape":{"line":-0.0},"maybe":0,"list":[]}
{"id":0,"the sandbox":{"row":"s"},"int8":0,"int64":0,"uint16":0,"uint32":0,"text":"c","data":"Ag==","third":{"a":5,"b":{"full name":null,"kind":"wide"}},"shape":{"deep":{"y":[1.5,"Infinity"]}},"maybe":-1}
{"id":0,"the sandbox":{"row":"t"},"int8":0,"int64":0,"uint16":0,"uint32":0,"fourth":null,"shape":{"deep":{"x":null}},"float64":0.1,"text":"by \"default\"\n","data":"AP8="}
{"id":0,"the sandbox":{"row":"u"},"int8":0,"int64":0,"uint16":0,"uint32":0,"text":"","data":"","second":null}
"#;

/// Copies a dataset by its export and its schema, and compares the fingerprints.
fn check_copy(sandbox: &Sandbox, form: SchemaForm) {
    let out = path(sandbox, "export");
    sandbox.run("export", &["--out", &out, "--force"]).succeeds();
    let records = sandbox.run("versions", &["--json"]).json()[0]["records"].clone();
    let types: Vec<&String> = records.as_object().unwrap().keys().collect();
    let files: Vec<String> = types.iter().map(|name| format!("{name}={out}/{name}.jsonl")).collect();
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    let other = Sandbox::new();
    other.run("publish", &[&files[..], &["--schema", &sandbox.schema_file(form)]].concat()).succeeds();
    assert_eq!(fingerprint(&other), fingerprint(sandbox));
    assert_eq!(other.run("schema", &[]).stdout, sandbox.run("schema", &[]).stdout);
}

/// A dataset with every kind of value.
fn everything() -> Sandbox {
    let sandbox = Sandbox::new();
    let schema = compiled_schema("everything");
    let all = format!("All={}", sandbox.file("all.jsonl", ALL).display());
    let words = "{\"word\":\"a\",\"all\":1}\n{\"word\":null,\"all\":1}\n{\"word\":\"a\",\"all\":1}\n";
    let words = format!("Nested={}", sandbox.file("words.jsonl", words).display());
    let arguments = [all.as_str(), words.as_str(), "--schema", schema.as_str(), "--json"];
    let report = sandbox.run("publish", &arguments).succeeds().json();
    assert_eq!(report["records"], json!({"All": 5, "Nested": 2}));
    sandbox
}

#[test]
fn every_kind_of_value_can_be_copied() {
    let sandbox = everything();
    let found = sandbox.run("get", &["0,s", "0,u", "--type", "All"]).succeeds().lines();
    assert_eq!(found[0]["third"], json!({"a": 5, "b": {"full name": null, "kind": "wide", "of": null}}));
    assert_eq!((&found[0]["the sandbox"]["column"], &found[0]["uint64"]), (&json!(9), &json!(u64::MAX)));
    assert_eq!((&found[1]["second"], &found[1]["shape"]), (&json!(null), &json!({"dot": null})));
    check_copy(&sandbox, SchemaForm::Compiled);
    let null =
        sandbox.file("null.jsonl", "{\"id\":1,\"the sandbox\":{\"row\":\"\"},\"bools\":[true,null]}\n");
    let null = format!("All={}", null.display());
    sandbox
        .run("publish", &["--upsert", &null, "--schema", &compiled_schema("everything")])
        .fails(3, &["null.jsonl:1", "bools.1", "null"]);

    // The type lies within a struct. It is found without a schema, and gets a new field.
    let words = format!(
        "Nested={}",
        sandbox.file("words.jsonl", "{\"word\":\"b\",\"all\":1,\"more\":2}\n").display()
    );
    sandbox.run("publish", &[&words]).succeeds();
    assert!(sandbox.run("schema", &[]).stdout.contains("more :group"));
}

/// A dataset with an inferred schema.
fn inferred() -> Sandbox {
    let sandbox = Sandbox::new();
    let city = "{\"id\":1,\"city name\":\"Ulm\",\"at\":{\"x\":1.5,\"Ü\":[[true],[]]}}\n";
    let city = format!("City={}", sandbox.file("city.jsonl", city).display());
    let word = format!("Word={}", sandbox.file("word.csv", "word,count\na,1\nb,\n").display());
    sandbox.run("publish", &[city.as_str(), word.as_str(), "--no-key", "--key", "City=id"]).succeeds();
    sandbox
}

#[test]
fn datasets_with_inferred_schemas_can_be_copied() {
    check_copy(&inferred(), SchemaForm::Compiled);
}

#[test]
#[ignore = "needs capnp"]
fn datasets_can_be_copied_by_the_text_of_their_schemas_with_capnp() {
    check_copy(&everything(), SchemaForm::Text);
    check_copy(&inferred(), SchemaForm::Text);
}

#[test]
fn replacing_a_type_names_the_flags_that_keep_its_column_types() {
    let sandbox = Sandbox::new();
    let row = r#"{"id":1,"price":19.9,"sale":{"days":["2026-03-04"]}}"#;
    let publish = |flags: &[&str]| sandbox.publish("1.jsonl", row, flags).succeeds().stderr;
    let (price, days) = ("P=price=decimal(9,2)", "P=sale.days[]=date");
    publish(&["--type=P", "--key=id", "--column", price, "--column", days]);
    let schema = sandbox.run("schema", &[]).stdout;
    let chosen = publish(&["--drop-type=P", "--column=price=Float64", "--dry-run"]);
    assert!(chosen.contains(days) && !chosen.contains(price), "{chosen}");
    let warned = publish(&["--drop-type=P"]);
    assert!(warned.contains(&format!("with --column '{price}' --column '{days}'\n")), "{warned}");
    assert!(!publish(&["--drop-type=P", "--column", price, "--column", days]).contains("replacing"));
    assert_eq!(sandbox.run("schema", &[]).stdout, schema);
}

#[test]
fn a_rollback_leaves_a_later_field_null() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id\n1\n", &["--type=P", "--key=id"]).succeeds();
    sandbox.publish("2.csv", "id,colour\n1,red\n", &[]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    sandbox.exports("id,colour\n1,\n", &[]);
    sandbox.publish("3.csv", "id\n1\n2\n", &["--allow-missing"]).fails(13, &["wait after the rollback"]);
    sandbox.run("rollback", &["2"]).succeeds();
    assert_eq!(sandbox.run("get", &["1", "--version=latest"]).json()["colour"], "red");
}

#[test]
fn a_default_of_the_schema_or_a_member_of_a_union_may_be_left_out() {
    let tiles = r#"[{"at":{"x":1,"y":2},"name":"a","circle":1},{"at":{"x":2},"name":"b","picture":""}]"#;
    let sandbox = Sandbox::new();
    sandbox.publish("tiles.json", tiles, &["--schema", &compiled_schema("tiles")]).succeeds();
    assert_eq!(sandbox.run("get", &["2,b"]).json()["at"]["y"], 7.0);
}

/// Its texts follow a list, a struct and a map, also within the struct.
const BROWSER: &str = concat!(
    r#"{"id":1,"tags":["a","b"],"year":1994,"maker":{"sites":["x"],"city":"Oslo"},"#,
    r#""limits":{"tabs":"9"},"name":"Opera","since":"2026-03-04"}"#,
    "\n"
);

/// Publishes [`BROWSER`] with an inferred schema, and returns the text of that schema.
fn infer_browser(sandbox: &Sandbox) -> String {
    let file = format!("Browser={}", sandbox.file("browsers.jsonl", BROWSER).display());
    sandbox.run("publish", &[&file, "--key=id", "--column=since=date", "--column=limits=map"]).succeeds();
    sandbox.run("schema", &[]).succeeds().stdout
}

#[test]
fn an_inferred_type_stores_its_texts_first_and_prints_the_order_of_its_source() {
    let sandbox = Sandbox::new();
    let schema = infer_browser(&sandbox);
    let mut rest = schema.as_str();
    for line in [
        "tags @5 :List(Text);",
        "value @3 :Int64;",
        "maker @6 :Maker;",
        "limits @7 :List(Limits) $logical(\"map\");",
        "name @1 :Text;",
        "since @4 :Text $logical(\"date\");",
        "sites @1 :List(Text);",
        "city @0 :Text;",
    ] {
        rest = rest.split_once(line).unwrap_or_else(|| panic!("{line} is not next in {schema}")).1;
    }
    assert_eq!(sandbox.run("export", &[]).succeeds().stdout, BROWSER);
    assert_eq!(sandbox.run("get", &["1"]).succeeds().stdout, BROWSER);
    let table = sandbox.run("export", &["--format=csv"]).succeeds().stdout;
    assert_eq!(table.lines().next(), Some("id,tags,year,maker,limits,name,since"));

    let copy = Sandbox::new();
    copy.run("publish", &["--from", sandbox.dataset().to_str().unwrap()]).succeeds();
    assert_eq!(copy.run("schema", &[]).succeeds().stdout, schema);
}

#[test]
#[cfg(feature = "schema-compiler")]
fn the_text_of_an_inferred_schema_compiles_to_the_same_layout() {
    let (inferred, written) = (Sandbox::new(), Sandbox::new());
    let schema = infer_browser(&inferred);
    let file = format!("Browser={}", written.file("browsers.jsonl", BROWSER).display());
    let option = format!("--schema={}", written.file("printed.capnp", &schema).display());
    for sandbox in [&written, &inferred] {
        sandbox.run("publish", &[&file, &option]).succeeds();
        assert_eq!(sandbox.run("schema", &[]).succeeds().stdout, schema);
        assert_eq!(sandbox.run("export", &[]).succeeds().stdout, BROWSER);
    }
}
