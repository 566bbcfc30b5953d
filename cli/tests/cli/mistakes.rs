//! Mistakes that `publish` refuses, and the ways to undo them.

use std::ops::Range;

use serde_json::json;

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const AIRPORTS: &str = "icao,name,elevation\nEDDF,Frankfurt,364\nKJFK,Kennedy,13\n";
const CITIES: &str = "name,people\nBonn,330000\nKiel,250000\n";
const NEW_CITY: [&str; 5] = ["--type", "City", "--key", "name", "--new-type"];

fn published(content: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", content, &["--type", "Airport", "--key", "icao"]).succeeds();
    sandbox
}

fn numbered(keys: Range<u32>, elevation: &str) -> String {
    format!("icao,elevation\n{}", keys.map(|key| format!("K{key},{elevation}\n")).collect::<String>())
}

#[test]
fn a_new_type_must_be_allowed_and_is_dropped_by_delta_semantics_25() {
    let sandbox = published(AIRPORTS);
    sandbox.publish("c.csv", CITIES, &NEW_CITY[..2]).fails(3, &["no type City, only Airport", "--new-type"]);
    for (verb, rest) in [("publish", &["--drop-type", "City"][..]), ("rollback", &["1"])] {
        sandbox.publish("c.csv", CITIES, &NEW_CITY).succeeds();
        let report = sandbox.run(verb, &[rest, &["--json"]].concat()).json();
        assert_eq!((&report["records"], &report["dropped"]), (&json!({"Airport": 2}), &json!(["City"])));
        assert!(report["bytes"]["delta"].is_u64(), "{report}");
        assert!(!sandbox.run("schema", &[]).succeeds().stdout.contains("City"));
        assert_eq!(sandbox.run("get", &["KJFK"]).json()["name"], "Kennedy");
    }
    sandbox.run("publish", &["--drop-type", "City"]).fails(2, &["no type City to drop; it has Airport"]);
    sandbox.run("publish", &["--drop-type", "Airport"]).fails(3, &["the last type"]);
    sandbox.run("rollback", &["2"]).succeeds();
    let history = sandbox.run("history", &["Bonn", "--type", "City"]).succeeds().stdout;
    let changes: Vec<_> = history.split(' ').filter(|word| ["added", "removed"].contains(word)).collect();
    assert_eq!(changes, ["added", "removed", "added", "removed", "added"], "{history}");
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_file_that_removes_most_keys_is_refused() {
    let sandbox = published(&numbered(0..100, "1"));
    let refusal = ["type Airport: 51 of 100 records would be removed", "--allow-shrink"];
    sandbox.publish("cut.csv", &numbered(0..49, "1"), &[]).fails(3, &refusal);
    sandbox.publish("other.csv", &numbered(51..200, "1"), &[]).fails(3, &refusal);
    sandbox.publish("wide.csv", &numbered(51..200, "1.5"), &["--widen"]).fails(3, &refusal);
    assert_eq!(sandbox.versions(), [1]);
    let keys: String = (0..90).map(|key| format!("K{key}\n")).collect();
    sandbox.run_with_input("publish", &["--delete", "-", "--dry-run"], keys).succeeds();
    sandbox.publish("none.csv", &numbered(0..0, "1"), &["--allow-empty", "--dry-run"]).succeeds();
    sandbox.publish("tenth.csv", &numbered(10..110, "2"), &[]).succeeds();
    sandbox.publish("meant.csv", &numbered(200..299, "1"), &["--allow-shrink"]).succeeds();
    sandbox.publish("small.csv", &numbered(200..201, "1"), &[]).fails(3, &["98 of 99 records"]);
}

#[test]
fn a_limit_for_one_type_does_not_raise_the_check_of_another() {
    let sandbox = published(&numbered(0..100, "1"));
    sandbox.publish("c.csv", CITIES, &NEW_CITY).succeeds();
    let cut = |limit| {
        sandbox.publish("cut.csv", &numbered(0..30, "1"), &["--type", "Airport", "--max-shrink", limit])
    };
    cut("City=80%")
        .fails(3, &["type Airport: 70 of 100 records would be removed, more than the limit of 10"]);
    cut("Airport=80%").succeeds();
}

#[test]
fn with_another_key_the_raised_limit_applies_to_the_number_of_records() {
    let sandbox = published(&numbered(0..100, "1"));
    let options = ["--drop-type", "Airport", "--key", "elevation,icao", "--max-shrink", "80%"];
    sandbox.publish("2.csv", &numbered(0..19, "1"), &options).fails(3, &["81 of 100"]);
    sandbox.publish("2.csv", &numbered(0..20, "1"), &options).succeeds();
}

#[test]
fn changed_records_without_a_key_do_not_count_as_removed() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", &numbered(0..100, "1"), &["--type", "Airport", "--no-key"]).succeeds();
    sandbox.publish("2.csv", &numbered(0..100, "2"), &[]).succeeds();
    sandbox.publish("3.csv", &numbered(0..49, "2"), &[]).fails(3, &["51 of 100"]);
    sandbox.publish("3.csv", &numbered(0..19, "3"), &["--max-shrink", "80%"]).fails(3, &["81 of 100"]);
    sandbox.publish("3.csv", &numbered(0..20, "3"), &["--max-shrink", "80%"]).succeeds();
}

#[test]
fn each_upserted_record_needs_all_fields_and_no_others_semantics_9() {
    let sandbox = published(AIRPORTS);
    let upsert = |lines: &str, rest: &[&str]| {
        sandbox.run_with_input("publish", &[&["--upsert", "-"], rest].concat(), lines)
    };
    let lines = r#"{"elevation":null,"icao":"KJFK","name":"JFK"}
        {"icao":"EDDF","name":"X"}"#;
    upsert(lines, &[]).fails(3, &["input:2: the record lacks elevation: ", "--merge", "--allow-missing"]);
    let misspelt = r#"{"icao":"EDDF","name":"X","elevation":1,"ctiy":"Y"}"#;
    upsert(misspelt, &[]).fails(3, &["ctiy", "--new-column"]);
    assert_eq!(sandbox.versions(), [1]);
    upsert(misspelt, &["--new-column"]).succeeds();
    sandbox.publish("1.csv", AIRPORTS, &["--drop-type", "Airport"]).succeeds();
    assert_eq!(
        sandbox.run("get", &["KJFK"]).json(),
        json!({"icao": "KJFK", "name": "Kennedy", "elevation": 13})
    );
}

#[test]
fn an_empty_or_narrow_file_among_several_is_refused() {
    let sandbox = published(AIRPORTS);
    let half = sandbox.file("half.csv", "icao,name,elevation\nEDDF,Frankfurt,364\n");
    let half = half.to_str().unwrap();
    sandbox
        .publish("rest.csv", "icao,name\nKJFK,JFK\n", &[half])
        .fails(3, &["rest.csv lacks the column elevation"]);
    sandbox.publish("rest.csv", "", &[half]).fails(3, &["rest.csv is empty"]);
    sandbox.publish("rest.csv", "", &[half, "--allow-empty"]).succeeds();
}

#[test]
fn a_renamed_column_is_shown_with_both_names() {
    let renamed = AIRPORTS.replace("elevation", "feet");
    published(AIRPORTS).publish("2.csv", &renamed, &[]).fails(3, &["elevation, and have new ones: feet"]);
}

#[test]
fn absent_keys_to_remove_get_a_warning() {
    let deleted =
        published(AIRPORTS).run_with_input("publish", &["--delete", "-"], "EDDF\nKJFK,Kennedy\n").succeeds();
    assert!(deleted.stderr.contains("lacks 1 of the 2 keys to remove"), "{}", deleted.stderr);
}

#[test]
fn quoted_keys_and_json_are_refused_as_keys_to_remove() {
    let sandbox = published(AIRPORTS);
    for key in [r#""KJFK""#, r#"{"icao":"KJFK"}"#] {
        sandbox
            .run_with_input("publish", &["--delete", "-"], format!("EDDF\n{key}\n"))
            .fails(3, &[&format!("has no key `{key}` to remove"), "one plain key on each line"]);
    }
    assert_eq!(sandbox.versions(), [1]);
}

#[test]
fn a_mark_for_no_value_is_refused_until_it_is_named() {
    let (sandbox, content) = (Sandbox::new(), format!("{AIRPORTS}LFPG,NAME,?\n"));
    let publish = |option| sandbox.publish("1.csv", &content, &["--type=Airport", "--key=icao", option]);
    publish("--dry-run").fails(3, &["1.csv:4: field elevation", "--null"]);
    publish("--null=?").succeeds();
    assert_eq!(
        sandbox.run("get", &["LFPG"]).json(),
        json!({"icao": "LFPG", "name": "NAME", "elevation": null})
    );
    assert_eq!(sandbox.run("get", &["KJFK"]).json()["elevation"], 13);
}

#[test]
fn a_path_of_another_system_does_not_become_a_local_folder() {
    let sandbox = Sandbox::new();
    sandbox.publish("a.csv", "id\n1\n", &["--type", "Item", "--key", "id"]).succeeds();
    let run = |line: &str| {
        RunResult::from(sandbox.program().args(line.split(' ')).current_dir(sandbox.folder()).run_to_end())
    };
    let lines = [
        "publish NAME:/mnt/items a.csv --type Item --key id",
        "export data/airports --out NAME:/items.csv",
        "publish data/airports Item=NAME:/items.csv",
        "generate ts data/airports --out NAME:/code",
        "ls NAME:/mnt",
    ];
    for name in ["dbfs", "hdfs", "s3a", "view-fs"] {
        for line in lines {
            let refused = run(&line.replace("NAME", name));
            assert!(refused.code != 0 && refused.stderr.contains("looks like a URL"), "{refused:?}");
        }
        assert!(!sandbox.folder().join(format!("{name}:")).exists());
    }
    run(&lines[0].replace("NAME", "./dbfs")).succeeds();
    for line in lines {
        run(&line.replace("NAME", "dbfs")).succeeds();
    }
}

mod busy {
    use super::*;

    /// The check of removed keys refused what an explicit `--max-shrink 80%` allows, because it knew only its own
    /// limit.
    #[test]
    fn a_higher_limit_raises_the_check_of_removed_keys() {
        let sandbox = published(&numbered(0..200, "1"));
        // These files have 200 records too, so only the check of removed keys can refuse them.
        let replace = |removed: u32, elevation: &str, limits: &[&str], rest: &[&str]| {
            let limits = limits.iter().flat_map(|limit| ["--max-shrink", limit]);
            let options: Vec<_> = limits.chain(rest.iter().copied()).collect();
            sandbox.publish("new.csv", &numbered(removed..removed + 200, elevation), &options)
        };
        let raised = ["161 of 200 records would be removed, more than the limit of 160"];
        for limits in
            [&["80%"][..], &["80.4%"], &["160"], &["Airport=80%"], &["95%", "Airport=160"], &["10%", "80%"]]
        {
            replace(160, "1", limits, &["--dry-run"]).succeeds();
            replace(161, "1", limits, &[]).fails(3, &raised);
        }
        replace(160, "1.5", &["80%"], &["--widen", "--dry-run"]).succeeds();
        replace(161, "1.5", &["80%"], &["--widen"]).fails(3, &raised);
        for limits in [&["5%"][..], &["10%"], &["20"], &["0"], &["95%", "Airport=10%"]] {
            replace(20, "1", limits, &["--dry-run"]).succeeds();
            replace(21, "1", limits, &[])
                .fails(3, &["21 of 200 records would be removed, more than the limit of 20"]);
        }
        assert_eq!(sandbox.versions(), [1]);
        sandbox.publish("cut.csv", &numbered(0..39, "1"), &["--max-shrink", "80%"]).fails(3, &raised);
        sandbox.publish("cut.csv", &numbered(0..40, "1"), &["--max-shrink", "80%"]).succeeds();
        assert_eq!(sandbox.versions(), [2, 1]);
    }

    #[test]
    fn a_forgotten_key_is_asked_for_and_can_be_added_later() {
        let sandbox = Sandbox::new();
        let publish = |content: &str, rest: &[&str]| {
            sandbox.publish("1.csv", content, &[&["--type", "Airport"], rest].concat())
        };
        let rows = "id,icao,iata,country,latitude\n1,EDDF,FRA,DE,50.0\n2,EDFE,,DE,49.9\n";
        publish(rows, &[]).fails(2, &["--key", "--no-key", "unique values: id, icao\n"]);
        publish("a,b\n1,1\n1,2\n2,1\n", &[]).fails(2, &["no single column"]);
        publish(&numbered(0..100_001, "1"), &[]).fails(2, &["in the first 100000 records: icao\n"]);
        publish(rows, &["--key", "code"]).fails(3, &["`code` does not exist"]);
        assert!(!sandbox.dataset().exists());
        publish(rows, &["--no-key"]).succeeds();
        publish(rows, &["--key", "icao"]).fails(3, &["--drop-type Airport"]);
        publish(rows, &["--key", "icao", "--drop-type", "Airport"]).succeeds();
        assert_eq!(sandbox.run("get", &["EDFE"]).json()["id"], 2);
    }
}
