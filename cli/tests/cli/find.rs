//! `find` on all kinds of fields. `integration/tests/services/find.py` asks random questions about real data.

use crate::support::airports::two_versions;
use crate::support::{Sandbox, compiled_schema};

const PARTS: &str = r#"{"id":-1,"size":"large","stock":-3,"weight":0.1,"sold":true,"code":"AAEC","grid":[[1],[-2,3]],"maker":{"name":"null","sites":[{"city":"Ulm","staff":5},{"city":"Hof","staff":50}]},"price":{"cents":18446744073709551615},"unit":"box"}
{"id":2,"size":"small","stock":7,"weight":"NaN","sold":false,"code":"/w==","grid":[],"maker":{"name":"","sites":[]},"price":{"cents":0}}
{"id":300,"size":"medium","stock":8,"weight":-0.0,"sold":false,"price":{"unknown":null}}
"#;

fn parts() -> Sandbox {
    let sandbox = Sandbox::new();
    let schema = compiled_schema("parts");
    sandbox.publish("parts.jsonl", PARTS, &["--schema", &schema, "--type", "Part"]).succeeds();
    sandbox
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

#[test]
fn ordering_texts_by_a_number_is_an_error() {
    let sandbox = Sandbox::new();
    let table = "id,size,cost\n1,8,1.5\n2,XL,2.5\n3,12,10\n";
    sandbox
        .publish("1.csv", table, &["--type=Cap", "--key=id", "--column=cost=decimal", "--column=size=Text"])
        .succeeds();
    for filter in ["size>10", "size <= 8.5", "size>=-1", "size<010"] {
        sandbox.run("find", &[filter, "--count"]).fails(2, &["size has the type Text", "double quotes"]);
    }
    for filter in ["size>\"10\"", "size=8", "size!=8", "size^=1", "size>M", "size>inf", "id>1", "cost>2"] {
        assert_eq!(sandbox.run("find", &[filter]).succeeds().stderr, "", "{filter}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_read_service_gives_the_same_error() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,size\n1,8\n2,XL\n", &["--type=Cap", "--key=id"]).succeeds();
    let mut command = sandbox.command("serve");
    command.arg("--config").arg(sandbox.file("serve.toml", "[http]\nlisten = '127.0.0.1:0'\n"));
    let service = crate::support::service::Service::spawn(&sandbox, "serve", &mut command);
    service.answers("/api/airports/Cap/1", r#""size":"8""#);
    for path in ["/api/airports/Cap?q=id%3C2+size%3E10", "/airports/Cap?q=size%3E10"] {
        let answer = service.get(path);
        assert!(answer.contains("400 Bad Request") && answer.contains("size has the type Text"), "{answer}");
    }
    service.answers("/api/airports/Cap?q=size%3E%2210%22", r#""matches":2"#);
}

#[test]
fn all_kinds_of_fields_are_compared_and_sorted() {
    let sandbox = parts();
    let cases: &[(&str, &[i64])] = &[
        ("", &[-1, 2, 300]),
        ("size=large id=-1", &[-1]),
        ("id=300 size=medium", &[300]),
        ("id=300 size=medium sold=true", &[]),
        ("id=2", &[2]),
        ("size>small", &[-1, 300]),
        ("stock<=7", &[-1, 2]),
        ("weight=0.1", &[-1]),
        ("weight>=0", &[-1, 300]),
        ("weight=NaN", &[2]),
        ("sold!=true", &[2, 300]),
        ("code^=AAE=", &[-1]),
        ("code!=AAEC", &[2, 300]),
        ("grid<0", &[-1]),
        ("grid=null", &[300]),
        ("grid!=null", &[-1]),
        ("maker!=null", &[-1, 2]),
        ("maker.name=null", &[300]),
        ("maker.name=\"null\"", &[-1]),
        ("maker.name=", &[2]),
        ("maker.sites.city=Ulm maker.sites.staff>10", &[-1]),
        ("price.cents>=0", &[-1, 2]),
        ("price.unknown!=null", &[300]),
        ("unit=piece", &[2, 300]),
        ("--sort price.cents", &[2, -1, 300]),
        ("--sort -price.cents", &[-1, 2, 300]),
        ("--sort sold,-size --limit 2", &[300, 2]),
    ];
    for (question, expected) in cases {
        let found = sandbox.run("find", &words(question)).succeeds().lines();
        let ids: Vec<i64> = found.iter().map(|part| part["id"].as_i64().unwrap()).collect();
        assert_eq!(ids, *expected, "{question}");
    }
    let selected = sandbox.run("find", &words("id!=2 --select weight,maker.sites.city,weight")).succeeds();
    let expected =
        [r#"{"weight":0.1,"maker.sites.city":["Ulm","Hof"]}"#, r#"{"weight":-0.0,"maker.sites.city":null}"#];
    assert_eq!(words(&selected.stdout), expected);
}

#[test]
fn a_wrong_question_is_explained() {
    let sandbox = parts();
    for (question, error) in [
        ("stock", "'stock>1000'"),
        ("stock==1", "expected one of = != <"),
        ("maker.Site.city=Ulm", "Part has no field maker.Site.city; did you mean maker.sites.city?"),
        ("--select maker.zip", "it has maker.name, maker.sites"),
        ("stock>many", "stock>many: stock has the type Int8; expected an integer from -128 to 127"),
        ("size=huge", "one of small, medium, large"),
        ("stock^=1", "^= is for text"),
        ("stock<null", "= or != before null"),
        ("weight>NaN", "= or != before NaN"),
        ("weight<=NaN", "= or != before NaN"),
        ("maker=Acme", "such as maker.name"),
        ("--sort maker.sites.city", "cannot sort by maker.sites.city"),
        ("--count --limit 1", "cannot be used with"),
    ] {
        sandbox.run("find", &words(question)).fails(2, &[error]);
    }
}

#[test]
fn a_date_cannot_equal_a_month() {
    let sandbox = Sandbox::new();
    let table = "id,day\n1,2026-03-04\n2,2026-04-01\n";
    sandbox.publish("days.csv", table, &["--type=Day", "--key=id", "--column=day=date"]).succeeds();
    for question in ["day=2026-03", "day!=2026"] {
        sandbox.run("find", &[question]).fails(2, &["a complete value", "day^=2026"]);
    }
    for question in ["day^=2026-03", "day<2026-04", "day=2026-03-04"] {
        assert_eq!(sandbox.run("find", &[question, "--count"]).json(), 1, "{question}");
    }
}

#[test]
fn matches_are_counted_in_any_version() {
    let sandbox = two_versions();
    let count = |question| sandbox.run("find", &words(question)).succeeds().stdout;
    assert_eq!(count("elevation<100 --count"), "2\n");
    assert_eq!(count("elevation<100 --count --version 1"), "1\n");
    assert_eq!(count("icao=LFPG --count"), "0\n");
}

/// A scan works in parts of 4,096 records, and skips those that the earlier parts have ruled out.
#[test]
fn a_limit_keeps_the_first_records_by_an_optional_number() {
    let stock = |id: i32| (id % 3 != 0).then_some(id * 7919 % 5003 - 2500);
    let line = |id| format!("{id},{}\n", stock(id).map_or_default(|it| it.to_string()));
    let lines: String = (0..20_000).map(line).collect();
    let sandbox = Sandbox::new();
    sandbox.publish("a.csv", &format!("id,stock\n{lines}"), &["--type", "Part", "--key", "id"]).succeeds();
    for (field, sign) in [("stock", 1), ("-stock", -1)] {
        let mut expected: Vec<i32> = (0..20_000).collect();
        expected.sort_by_key(|id| stock(*id).map_or(i32::MAX, |stock| sign * stock));
        let found = sandbox.run("find", &["--sort", field, "--limit=40", "--json"]).succeeds().lines();
        let ids: Vec<_> = found.iter().map(|record| record["id"].clone()).collect();
        assert_eq!(ids, expected[..40], "{field}");
    }
}
