//! Logical types from `--column` and from schema files.

use crate::support::{Sandbox, SchemaForm, compiled_schema};

const EVENTS: &str = "id,at,price
1,2026-03-04 06:06:07+01:00,10
2,2026-03-04T05:06:07.5Z,9.5
3,2026-03-03 23:06:08-06:00,-100.25
4,,
";

fn events() -> Sandbox {
    let sandbox = Sandbox::new();
    let options =
        ["--type", "Event", "--key", "id", "--column", "at=timestamp", "--column", "price=decimal(20,2)"];
    let published = sandbox.publish("1.csv", EVENTS, &options).succeeds();
    assert!(published.stderr.contains("at timestamp(us,utc), price decimal(20,2)"), "{published:?}");
    sandbox
}

fn ids(sandbox: &Sandbox, question: &[&str]) -> Vec<i64> {
    let found = sandbox.run("find", question).succeeds().lines();
    found.iter().map(|record| record["id"].as_i64().unwrap()).collect()
}

#[test]
fn values_get_one_spelling_and_later_files_keep_the_labels() {
    let sandbox = events();
    let stored = "id,at,price\n1,2026-03-04T05:06:07Z,10.00\n2,2026-03-04T05:06:07.500Z,9.50\n3,2026-03-04T05:06:08Z,-100.25\n4,,\n";
    sandbox.exports(stored, &[]);
    sandbox.publish("2.csv", EVENTS, &[]).succeeds();
    sandbox.publish("3.csv", stored, &["--column", "at=timestamp"]).succeeds();
    sandbox
        .change("--upsert", "4.jsonl", r#"{"id":2,"at":"2026-03-04 05:06:07.500000+00:00","price":9.5}"#, &[])
        .succeeds();
    assert_eq!(sandbox.versions(), [1]);

    let changed = |at: &str, price: &str, rest: &[&str]| {
        sandbox.change("--upsert", "5.csv", &format!("id,at,price\n1,{at},{price}\n"), rest)
    };
    changed("04.03.2026", "1", &[])
        .fails(3, &["5.csv:2: field at", "a timestamp with an offset", "\"04.03.2026\""]);
    changed("", "1.005", &[]).fails(3, &["field price", "decimal(21,3)"]);
    changed("2026-03-04T05:06:07.000000001Z", "1", &[]).fails(3, &["timestamp(ns,utc)"]);
    changed("2026-03-04T05:06:07.000000001Z", "1", &["--column", "at=timestamp(ns,utc)"]).succeeds();
    changed("2026-03-04", "1", &["--column", "at=date"])
        .fails(3, &["declares timestamp(ns,utc)", "--drop-type Event"]);
    changed("", "1", &["--column", "at=duration"]).fails(2, &["duration(UNIT)"]);
}

#[test]
fn filters_and_sorting_compare_by_value() {
    let sandbox = events();
    let cases: &[(&[&str], &[i64])] = &[
        (&["--sort", "at"], &[1, 2, 3, 4]),
        (&["--sort", "-at"], &[3, 2, 1, 4]),
        (&["--sort", "price"], &[3, 2, 1, 4]),
        (&["at>2026-03-04T05:06:07Z"], &[2, 3]),
        (&["at>2026-03-04 05:06:07+00:00"], &[2, 3]),
        (&["at=2026-03-04 10:36:07.500000+05:30"], &[2]),
        (&["at<=2026-03-04 05:06:07"], &[1]),
        (&["at>=2026-03", "at<2026-03-05"], &[1, 2, 3]),
        (&["at^=2026-03-04T05:06:07"], &[1, 2]),
        (&["price=9.5"], &[2]),
        (&["price>9.499"], &[1, 2]),
        (&["price<-20"], &[3]),
    ];
    for (question, expected) in cases {
        assert_eq!(ids(&sandbox, question), *expected, "{question:?}");
    }
    let wrong = sandbox.run("find", &["at>yesterday"]);
    assert!(
        wrong.code != 0 && wrong.stderr.contains("at has the type timestamp(us,utc); expected a timestamp"),
        "{wrong:?}"
    );
}

#[test]
fn an_existing_field_gets_a_label_by_delta_and_only_with_all_records() {
    let sandbox = Sandbox::new();
    let first = "id,day,price\n1,2026-03-04,2.5\n";
    sandbox.publish("1.csv", first, &["--type", "Event", "--key", "id"]).succeeds();
    sandbox
        .change("--upsert", "1.csv", first, &["--column", "day=date"])
        .fails(2, &["only in a version with all records"]);
    let labelled = sandbox
        .publish("1.csv", first, &["--column", "day=date", "--column", "price=decimal(18,2)"])
        .succeeds();
    assert!(labelled.stderr.contains("column day of Event gets the logical type date"), "{labelled:?}");
    assert!(labelled.stdout.contains("0 changed)") && labelled.stdout.contains("delta"), "{labelled:?}");
    sandbox.exports(first, &[]);
    assert!(sandbox.run("schema", &[]).succeeds().stdout.contains("day @1 :Text $logical(\"date\");"));
    sandbox.publish("2.csv", "id,day,price\n1,March,2.5\n", &[]).fails(3, &["field day", "\"March\""]);
    let long = r#"{"id":1,"day":null,"price":"1234567890123456.78"}"#;
    sandbox.publish("2.jsonl", long, &[]).fails(3, &["field price", "does not round"]);
    sandbox.run("set", &["1", "day=2026-03-05 00:00"]).succeeds();
    sandbox.exports("id,day,price\n1,2026-03-05,2.5\n", &[]);
}

#[test]
fn a_key_is_found_in_any_spelling() {
    let sandbox = Sandbox::new();
    let options =
        ["--type", "Rate", "--key", "at,size", "--column", "at=timestamp", "--column", "size=decimal(4,1)"];
    let rates = "at,size,rate,note\n2026-03-04 05:06:07.5,10,2,b\n2026-03-04 05:06:07,10,1,a\n2026-03-04 05:06:07,9.5,3,c\n";
    sandbox.publish("1.csv", rates, &options).succeeds();
    sandbox.change("--merge", "2.csv", "at,size,rate\n2026-03-04 05:06:07.000,1e1,7\n", &[]).succeeds();
    let found = sandbox.run("get", &["2026-03-04 05:06:07,10"]).succeeds();
    assert_eq!(
        found.json(),
        serde_json::json!({"at": "2026-03-04T05:06:07", "size": "10.0", "rate": 7, "note": "a"})
    );
    let sorted = sandbox.run("export", &["--sorted"]).succeeds().lines();
    assert_eq!(sorted.iter().map(|rate| &rate["note"]).collect::<Vec<_>>(), ["c", "a", "b"]);
    sandbox.run("delete", &["2026-03-04 05:06:07.50,10"]).succeeds();
    assert_eq!(sandbox.run("find", &["--count"]).succeeds().stdout, "2\n");
}

fn labels_of_a_schema_file_hold(form: SchemaForm) {
    let sandbox = Sandbox::new();
    let booking = r#"{"id":"0F8FAD5BD9CB469FA16570867728950E","days":["+2026-03-05","2026-03-04 00:00","2026-03-04"],
                      "prices":[["19.90"]],"notes":{"b":[1, "x"],"a":null}}"#;
    sandbox.publish("1.json", booking, &["--schema", &compiled_schema("labelled")]).succeeds();
    let stored = r#"{"id":"0f8fad5b-d9cb-469f-a165-70867728950e","days":["2026-03-04","2026-03-05"],"prices":[[19.9]],"notes":{"a":null,"b":[1,"x"]}}"#;
    assert_eq!(sandbox.run("export", &[]).succeeds().stdout.trim(), stored);

    let (copy, schema) = (Sandbox::new(), sandbox.schema_file(form));
    copy.publish("1.json", booking, &["--schema", &schema]).succeeds();
    assert_eq!(copy.run("export", &[]).succeeds().stdout.trim(), stored);
    copy.publish("2.json", &booking.replace("19.90", "19.999"), &[])
        .fails(3, &["field prices.0.0", "decimal(6,3)"]);
}

#[test]
fn a_compiled_schema_has_labels() {
    labels_of_a_schema_file_hold(SchemaForm::Compiled);
}

#[test]
#[ignore = "needs capnp"]
fn a_printed_schema_has_labels_with_capnp() {
    labels_of_a_schema_file_hold(SchemaForm::Text);
}

#[test]
fn a_timestamp_without_values_waits_for_its_zone() {
    let options = ["--type", "Event", "--key", "id", "--column", "at=timestamp"];
    for at in ["2026-03-04T05:06:07", "2026-03-04T05:06:07Z"] {
        let sandbox = Sandbox::new();
        let empty = sandbox.publish("1.csv", "id,at\n1,\n", &options);
        empty.fails(0, &["column at of Event has no values yet"]);
        assert!(!empty.stderr.contains("--column"), "{empty:?}");
        let filled = format!("id,at\n1,{at}\n");
        sandbox.publish("2.csv", &filled.replace('T', " "), &options).succeeds();
        sandbox.exports(&filled, &[]);
        assert_eq!(sandbox.publish("1.csv", "id,at\n1,\n", &options).succeeds().stderr, "");
    }
}

#[test]
fn durations_of_iso_8601_get_the_unit_of_their_field() {
    let sandbox = Sandbox::new();
    let options = ["--type=Rule", "--key=id", "--column=wait=duration(ms)"];
    sandbox.publish("1.csv", "id,wait\n1,PT1M30S\n", &options).succeeds();
    let change =
        |wait: &str| sandbox.change("--upsert", "2.jsonl", &format!(r#"{{"id":2,"wait":"{wait}"}}"#), &[]);
    for (wait, count) in [
        ("-PT0.25S", -250),
        ("P1W1DT1H", 694_800_000),
        ("0:00:07", 7000),
        ("12", 12),
        ("PT-0.5S", -500),
        ("PT-1H-30M", -5_400_000),
        ("-PT-1M1S", 59_000),
        ("PT1,5S", 1500),
        ("P0Y0M1DT0H0M1S", 86_401_000),
    ] {
        change(wait).succeeds();
        sandbox.exports(&format!("id,wait\n1,90000\n2,{count}\n"), &[]);
    }
    for wait in
        ["PT0.0001S", "P1M", "P1Y", "PT", "PT1S1M", "PT--1S", "P1Y-12M", "PT9223372036854776S", "soon"]
    {
        change(wait).fails(3, &["2.jsonl:1", "wait", "duration(ms)", wait]);
    }
    assert_eq!(ids(&sandbox, &["wait>PT2M"]), [2]);
    sandbox.publish("3.csv", "id,wait\n1,P1M\n", &[]).fails(3, &["3.csv:2", "without months", "P1M"]);
    sandbox.run("find", &["wait>P1M"]).fails(2, &["duration(ms)", "without months"]);
}

#[test]
fn a_duration_of_iso_8601_is_a_key() {
    let sandbox = Sandbox::new();
    let options = ["--type=Step", "--key=wait", "--column=wait=duration(ms)"];
    sandbox.publish("1.csv", "wait,name\nPT1S,short\n\"PT1,5S\",middle\nPT1M,long\n", &options).succeeds();
    for (command, key) in [("get", "PT1S"), ("get", "1000"), ("get", "0:00:01"), ("history", "PT1S")] {
        assert!(sandbox.run(command, &[key]).succeeds().stdout.contains("short"), "{command} {key}");
    }
    sandbox.run("get", &["P1M"]).fails(3, &["wait", "duration(ms)", "without months"]);
    sandbox.run("set", &["PT60S", "name=longest"]).succeeds();
    sandbox.change("--delete", "keys.txt", "PT1S\n", &[]).succeeds();
    sandbox.exports("wait,name\n1500,middle\n60000,longest\n", &[]);
}

#[test]
fn bytes_that_are_stored_as_base64_have_no_order() {
    // 192.0.2.0 to 192.0.2.255, which contains 192.0.2.7.
    let (table, question) = ("id,first,last\n1,wAACAA==,wAAC/w==\n", ["--containing", "first,last=wAACBw=="]);
    let stored_as = |kind: &str| {
        let (sandbox, columns) =
            (Sandbox::new(), ["first", "last"].map(|it| format!("--column={it}={kind}")));
        sandbox.publish("1.csv", table, &["--type=Range", "--key=id", &columns[0], &columns[1]]).succeeds();
        sandbox
    };
    let (text, advice) = (stored_as("bytes"), ["base64", "--column first=Data", "--drop-type"]);
    for refused in [
        &question[..],
        &["--containing", "first=wAACBw=="],
        &["first<=wAACBw=="],
        &["first^=wA"],
        &["--sort=first"],
    ] {
        text.run("find", refused).fails(2, &advice);
    }
    let overlaps = text.publish("2.csv", table, &["--no-overlap=first,last"]);
    assert!(advice.iter().all(|part| overlaps.stderr.contains(part)), "{overlaps:?}");
    assert_eq!(ids(&text, &["first=\"wAACAA==\""]), [1]);
    assert_eq!(ids(&stored_as("Data"), &question), [1]);
}
