//! JSON as programs write it: members that come and go, maps, values of any shape, and similar names.

use crate::support::{RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Item", "--key", "id"];

fn first(sandbox: &Sandbox, content: &str, rest: &[&str]) -> RunResult {
    sandbox.publish("1.jsonl", content, &[&NEW, rest].concat())
}

fn lines(count: usize, line: impl Fn(usize) -> String) -> String {
    (0..count).map(|id| line(id) + "\n").collect()
}

fn found(sandbox: &Sandbox, question: &[&str]) -> String {
    sandbox.run("find", question).succeeds().stdout.trim_end().to_owned()
}

#[test]
fn a_field_of_numbers_reads_them_from_strings() {
    let sandbox = Sandbox::new();
    let quoted = r#"{"id":1,"price":"77.27","rates":["1e-3"],"stock":"-4"}
                    {"id":2,"price":5,"rates":["2",0.5],"stock":3}"#;
    let types = ["--column=price=Float64", "--column=rates[]=Float32", "--column=stock=Int16"];
    first(&sandbox, quoted, &types).succeeds();
    assert_eq!(found(&sandbox, &["price>9"]), r#"{"id":1,"price":77.27,"rates":[0.001],"stock":-4}"#);
    let next =
        |price: &str, options: &[&str]| sandbox.publish("2.jsonl", &quoted.replace("77.27", price), options);
    assert!(next("77.270", &[]).succeeds().stdout.starts_with("unchanged"));
    for wrong in ["n/a", "", "077.2", "7,5", "1.", "1e999", "9007199254740993"] {
        next(wrong, &[]).fails(3, &["2.jsonl:1: field price"]);
    }
    next("0.1234567890123456789", &[]).fails(0, &["column price has floats", "is rounded"]);
    next("1.10", &["--widen", types[1]]).fails(0, &["column price of Item is widened to Text"]);
    assert_eq!(found(&sandbox, &["id=1", "--select=price"]), r#"{"price":"1.10"}"#);
}

#[test]
fn a_member_of_at_most_half_of_the_records_may_vanish() {
    let sandbox = Sandbox::new();
    let all = r#"{"id":1,"sale":false,"tags":[],"name":"a"}
                 {"id":2,"sale":true,"tags":["x"],"name":"b"}
                 {"id":3,"name":"c"}
                 {"id":4}"#;
    first(&sandbox, all, &[]).succeeds();
    let bare = lines(4, |id| format!(r#"{{"id":{}}}"#, id + 1));
    sandbox.publish("2.jsonl", &bare, &[]).fails(3, &["lacks these fields: name;", "--allow-missing=name"]);
    sandbox
        .publish("2.csv", "id,name\n1,a\n2,b\n3,c\n4,\n", &[])
        .fails(3, &["lack these columns: sale, tags;"]);
    let named = bare.replace('}', r#","name":"n"}"#);
    assert_eq!(sandbox.publish("2.jsonl", &named, &[]).succeeds().stderr, "");
    assert_eq!(found(&sandbox, &["id=2"]), r#"{"id":2,"sale":null,"tags":null,"name":"n"}"#);
}

#[test]
fn a_map_is_an_object_with_only_its_own_keys() {
    let sandbox = Sandbox::new();
    let items = r#"{"id":1,"stock":{"ulm":{"count":5},"a.b":{"count":1}}}
                   {"id":2,"stock":{"hof":{"count":9}}}
                   {"id":3,"stock":{}}"#;
    first(&sandbox, items, &["--column", "stock=map"]).succeeds();
    assert_eq!(found(&sandbox, &["id=1"]), r#"{"id":1,"stock":{"a.b":{"count":1},"ulm":{"count":5}}}"#);
    for (question, expected) in [
        ("stock.key=hof --select id", r#"{"id":2}"#),
        ("stock.value.count<2 --select id", r#"{"id":1}"#),
        (
            "stock.ulm.count=5 --select stock.a.b.count,stock.key",
            r#"{"stock.a.b.count":1,"stock.key":["a.b","ulm"]}"#,
        ),
        ("stock.ulm.count=1 --count", "0"),
        ("stock.ulm=null --count", "2"),
        ("--sort stock.hof.count --limit 1 --select stock.value.count", r#"{"stock.value.count":[9]}"#),
    ] {
        assert_eq!(found(&sandbox, &question.split(' ').collect::<Vec<_>>()), expected, "{question}");
    }
    sandbox.publish("2.jsonl", &sandbox.run("export", &[]).succeeds().stdout, &[]).succeeds();
    assert_eq!(sandbox.versions(), [1]);
    sandbox
        .change(
            "--merge",
            "3.jsonl",
            r#"{"id":2,"stock":{"new":{"count":2,"open":true}}}"#,
            &["--new-column"],
        )
        .succeeds();
    assert_eq!(found(&sandbox, &["id=2"]), r#"{"id":2,"stock":{"new":{"count":2,"open":true}}}"#);
    sandbox
        .change("--upsert", "4.jsonl", r#"{"id":2,"stock":7}"#, &[])
        .fails(3, &["field stock: the dataset declares map"]);
    first(&Sandbox::new(), r#"{"id":2,"stock":7}"#, &["--column", "stock=map"])
        .fails(3, &["expected an object", "stock=json"]);
}

#[test]
fn an_object_with_too_many_keys_becomes_a_map() {
    let shops = |count| {
        lines(count, |id| {
            format!(
                r#"{{"id":{id},"prices":{{"shop{id}":{id}}},"notes":{{"n{id}":{}}}}}"#,
                ["1", "[\"x\"]"][id % 2]
            )
        })
    };
    let (few, many) = (Sandbox::new(), Sandbox::new());
    first(&few, &shops(512), &[]).succeeds();
    assert!(found(&few, &["id=0"]).starts_with(r#"{"id":0,"prices":{"shop0":0,"shop1":null,"#));
    few.publish("2.jsonl", &shops(513), &[]).fails(3, &["field prices", "--drop-type Item", "map"]);
    first(&many, &shops(513), &[]).succeeds();
    assert_eq!(found(&many, &["prices.shop7=7"]), r#"{"id":7,"prices":{"shop7":7},"notes":{"n7":["x"]}}"#);
    assert_eq!(found(&many, &["notes.n8=1", "--select", "id"]), r#"{"id":8}"#);
}

/// As structs, each record would have room for all keys, so the time would grow with the square of the records.
#[test]
fn maps_within_maps_are_found() {
    let sandbox = Sandbox::new();
    let grid = lines(5000, |id| {
        format!(r#"{{"id":{id},"doc":{{"n":1,"cells":{{"r{}":{{"c{}":true}}}}}}}}"#, id % 50, id / 50)
    });
    let published = first(&sandbox, &grid, &[]).succeeds();
    assert_eq!(
        found(&sandbox, &["doc.cells.r7.c3=true"]),
        r#"{"id":157,"doc":{"n":1,"cells":{"r7":{"c3":true}}}}"#,
        "{published:?}"
    );
}

#[test]
fn a_value_of_any_shape_is_kept_as_json_or_as_text() {
    let rules = r#"{"id":1,"rule":["any", {"z":1.50,"a":null}, 123456789012345678901234567890, 1e999]}
                   {"id":2,"rule":"5"}
                   {"id":3,"rule":true}
                   {"id":4,"rule":null}"#;
    let (json, text) = (Sandbox::new(), Sandbox::new());
    first(&json, rules, &[]).fails(3, &["1.jsonl:2: field rule", "--column rule=json"]);
    first(&json, rules, &["--column", "rule=json"]).succeeds();
    assert_eq!(found(&json, &[]), rules.replace(' ', ""));
    assert_eq!(found(&json, &["rule=true", "--select", "id"]), r#"{"id":3}"#);
    json.publish("2.jsonl", rules, &[]).succeeds();
    json.publish("3.csv", &json.run("export", &["--format", "csv"]).succeeds().stdout, &[]).succeeds();
    assert_eq!(json.versions(), [1]);
    json.run("set", &["1", r#"rule={"b":[2]}"#]).succeeds();
    assert_eq!(found(&json, &["id=1"]), r#"{"id":1,"rule":{"b":[2]}}"#);
    assert!(json.run("diff", &[]).succeeds().stdout.contains("1e999"));

    first(&text, rules, &["--column", "rule=Text"]).succeeds();
    let texts: Vec<_> = text
        .run("find", &[])
        .succeeds()
        .lines()
        .iter()
        .map(|item| item["rule"].as_str().map(str::to_owned))
        .collect();
    let list = r#"["any",{"z":1.50,"a":null},123456789012345678901234567890,1e999]"#;
    assert_eq!(texts, [Some(list.into()), Some("5".into()), Some("true".into()), None]);
    text.publish("2.jsonl", rules, &[]).fails(3, &["--column rule=Text"]);
}

#[test]
fn whole_floats_fit_an_integer_field() {
    let sandbox = Sandbox::new();
    first(&sandbox, r#"{"id":1,"stock":-5}"#, &[]).succeeds();
    sandbox.publish("2.jsonl", r#"{"id":1.0,"stock":-5.0}"#, &[]).succeeds();
    assert_eq!(sandbox.versions(), [1]);
    for other in ["5.5", "9007199254740993.0"] {
        sandbox
            .publish("2.jsonl", &format!(r#"{{"id":1,"stock":{other}}}"#), &[])
            .fails(3, &["field stock", "--widen"]);
    }
}

#[test]
fn an_integer_beyond_64_bits_needs_a_decimal() {
    let (sandbox, item) = (Sandbox::new(), r#"{"id":1,"a":[{"b":123456789012345678901}]}"#);
    first(&sandbox, item, &[])
        .fails(3, &["1.jsonl:1: field a[].b", "more than 64 bits", "--column 'a[].b=decimal'"]);
    first(&sandbox, item, &["--column", "a[].b=decimal"]).succeeds();
    assert_eq!(found(&sandbox, &[]), r#"{"id":1,"a":[{"b":"123456789012345678901"}]}"#);
}

#[test]
fn a_null_in_a_list_needs_json() {
    let (sandbox, item) = (Sandbox::new(), r#"{"id":1,"grid":[[0.5,null]]}"#);
    first(&sandbox, item, &[]).fails(3, &["found null in a list", "--column grid=json"]);
    first(&sandbox, item, &["--column", "grid=json"]).succeeds();
    assert_eq!(found(&sandbox, &[]), item);
}

#[test]
fn columns_with_similar_names_are_different_fields() {
    let (sandbox, item) = (Sandbox::new(), r#"{"_id":"a","id":1,"@id":"b","Size":2,"size %":3}"#);
    sandbox.publish("1.jsonl", item, &["--type", "Item", "--key", "_id"]).succeeds();
    assert_eq!(
        sandbox.run("get", &["a"]).succeeds().stdout.split_whitespace().collect::<String>(),
        item.replace(' ', "")
    );
    assert_eq!(found(&sandbox, &["id=1", "@id=b", "--count"]), "1");
    let wider = "_id,id,@id,Size,size %,size (m)\na,1,b,2,3,4\n";
    sandbox.publish("2.csv", wider, &[]).succeeds();
    sandbox.exports(wider, &[]);

    let (table, languages) = (Sandbox::new(), "id,F,F#,age <5,age >5\n1,2,3,4,5\n");
    table.publish("1.csv", languages, &NEW).succeeds();
    table.exports(languages, &[]);
}

#[test]
fn errors_name_a_wrapped_array_and_the_words_of_python() {
    let (sandbox, wrapped) =
        (Sandbox::new(), r#"{"links":[{"next":2}],"result":{"items":[{"id":1},{"id":2}]}}"#);
    let parts = ["page.json", "--records result.items"];
    sandbox.publish("page.json", wrapped, &NEW).fails(3, &parts);
    first(&sandbox, r#"{"id":1,"v":2.5}"#, &[]).succeeds();
    sandbox.publish("page.json", wrapped, &[]).fails(3, &parts);
    for word in ["NaN", "-Infinity"] {
        let expected = format!("found {word}, which JSON does not have");
        sandbox
            .publish("2.jsonl", &format!(r#"{{"id": 1, "v": {word}}}"#), &[])
            .fails(3, &["2.jsonl:1:16", &expected]);
    }
}

#[test]
fn a_carriage_return_ends_a_line_only_between_records() {
    let (sandbox, content) =
        (Sandbox::new(), lines(20_000, |id| format!("{{\"id\":{id},\"at\":\r{{\"x\":1}}}}")));
    first(&sandbox, &content, &[]).succeeds();
    let with_returns = content.replace('\n', "\r");
    assert!(sandbox.publish("2.jsonl", &with_returns, &[]).succeeds().stdout.starts_with("unchanged"));
    sandbox.publish("3.jsonl", &(with_returns + "{id}\r"), &[]).fails(3, &["3.jsonl:20001:2"]);
}

#[test]
fn only_a_stored_or_given_float_may_round_a_number() {
    let long = "0.12345678901234567891";
    let item = format!(
        r#"{{"id":1,"short":0.30000000000000004,"exact":{long},"free":{long},"rates":[{{"day":{long}}}],"by":{{"a":{long}}}}}"#
    );
    let (sandbox, options) =
        (Sandbox::new(), ["--column=exact=decimal", "--column=free=json", "--column=by=map"]);
    first(&sandbox, &item, &options).fails(3, &[&format!("round {long} in "), "'rates[].day=decimal'"]);
    first(&sandbox, &item.replace(long, "0.5"), &options).succeeds();
    let result = sandbox.publish("1.jsonl", &item, &[]);
    result.fails(0, &[&format!("so {long} in "), "1.jsonl:1 is rounded"]);
    assert_eq!(result.stderr.matches("is rounded").count(), 2, "{result:?}");
    let asked =
        first(&Sandbox::new(), &format!(r#"{{"id":1,"v":{long}}}"#), &["--column=v=Float64"]).succeeds();
    assert!(!asked.stderr.contains("rounded"), "{asked:?}");
}

mod busy {
    use super::*;

    #[test]
    fn the_largest_object_becomes_a_map_if_a_schema_cannot_hold_all_columns() {
        let object = |value: &str| {
            let members: Vec<_> = (0..260).map(|key| format!(r#""k{key:03}":{value}"#)).collect();
            format!("{{{}}}", members.join(","))
        };
        let record = format!(r#"{{"id":1,"size":{{"width":2}},"grid":{}}}"#, object(&object("7")));
        let sandbox = Sandbox::new();
        let published = first(&sandbox, &record, &[]).succeeds();
        let output = published.stdout + &published.stderr;
        assert!(output.contains("size Item.Size, grid map"), "{output}");
        assert!(found(&sandbox, &["id=1"]) == record, "the record has changed");
    }

    #[test]
    fn members_within_objects_lists_and_maps_may_vanish_only_if_they_are_rare() {
        for (open, close, column, options) in [
            ("", "", "v", &[][..]),
            ("[", "]", "v[]", &[]),
            (r#"{"in":[["#, "]]}", "v.in[][]", &[]),
            (r#"{"ulm":"#, "}", "v[].value", &["--column", "v=map"]),
        ] {
            let items = |taxed: usize, tagged: usize| {
                lines(4, |id| {
                    let (tax, tag) = (
                        r#","tax":0"#.repeat((id < taxed).into()),
                        r#","tag":"""#.repeat((id < tagged).into()),
                    );
                    format!(r#"{{"id":{id},"v":{open}{{"net":1{tax}{tag}}}{close}}}"#)
                })
            };
            let sandbox = Sandbox::new();
            first(&sandbox, &items(3, 2), options).succeeds();
            sandbox
                .publish("2.jsonl", &items(0, 0), &[])
                .fails(3, &[&format!("lacks these fields: {column}.tax;"), "--allow-missing"]);
            assert_eq!(sandbox.publish("2.jsonl", &items(3, 0), &[]).succeeds().stderr, "");
            sandbox.publish("2.jsonl", &items(0, 0), &["--allow-missing"]).succeeds();
            assert_eq!(sandbox.publish("2.jsonl", &items(0, 0), &[]).succeeds().stderr, "");
        }
        let sandbox = Sandbox::new();
        first(&sandbox, r#"{"id":1,"one":{"a":1},"many":[{"a":1}]}"#, &[]).succeeds();
        sandbox.publish("2.jsonl", r#"{"id":1,"one":null,"many":[]}"#, &[]).succeeds();
    }
}
