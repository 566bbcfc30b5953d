//! The commands for publishing and reading.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use serde_json::{Value, json};

use crate::support::airports::{FIRST, SECOND, two_versions};
use crate::support::waiting::WithDeadline;
use crate::support::{IN_THE_HEADER, RunResult, Sandbox};

#[test]
fn a_published_file_can_be_exported() {
    let sandbox = two_versions();
    let mut records = sandbox.run("export", &["--sorted"]).lines();
    let expected = [
        json!({"icao": "EDDF", "name": "Frankfurt am Main", "elevation": 364.0}),
        json!({"icao": "KJFK", "name": "Kennedy", "elevation": 13.0}),
        json!({"icao": "RJTT", "name": "Haneda", "elevation": 10.5}),
    ];
    assert_eq!(records, expected);
    records = sandbox.run("export", &["--version", "1", "--sorted"]).lines();
    assert_eq!(records[2], json!({"icao": "LFPG", "name": "Paris", "elevation": null}));
}

#[test]
fn publishing_the_same_file_again_changes_nothing() {
    let sandbox = two_versions();
    let again = sandbox.publish("3.csv", SECOND, &["--json"]).json();
    assert_eq!((&again["outcome"], &again["version"]), (&json!("unchanged"), &json!(2)));
}

#[test]
fn publish_reports_in_json() {
    let sandbox = Sandbox::new();
    let report = sandbox.publish("1.csv", FIRST, &["--type", "Airport", "--key", "icao", "--json"]).json();
    assert_eq!((&report["outcome"], &report["version"]), (&json!("published"), &json!(1)));
    assert_eq!(report["records"], json!({"Airport": 3}));
    assert!(report["bytes"]["snapshot"].as_u64().unwrap() > 0 && report["bytes"]["delta"].is_null());
}

#[test]
fn get_prints_records_and_names_missing_keys() {
    let sandbox = two_versions();
    let found = sandbox.run("get", &["RJTT", "EDDF"]);
    assert_eq!((found.code, found.lines().len()), (0, 2));
    let partly = sandbox.run("get", &["LFPG", "KJFK"]);
    partly.fails(4, &["LFPG"]);
    assert_eq!(partly.lines()[0]["icao"], "KJFK");
    assert_eq!(sandbox.run("get", &["LFPG", "--version", "1"]).code, 0);
}

#[test]
fn upsert_and_delete_keep_other_records() {
    let sandbox = two_versions();
    let upserts =
        sandbox.file("upsert.jsonl", "{\"icao\":\"EGLL\",\"name\":\"Heathrow\",\"elevation\":25}\n");
    let deletes = sandbox.file("gone.txt", "KJFK\nNOPE\n");
    let arguments = ["--upsert", upserts.to_str().unwrap(), "--delete", deletes.to_str().unwrap(), "--json"];
    assert_eq!(sandbox.run("publish", &arguments).json()["version"], 3);
    let counts = sandbox.run("diff", &["2", "3", "--summary", "--json"]).json();
    assert_eq!(counts, json!({"Airport": {"added": 1, "removed": 1, "changed": 0, "fields": {}}}));
}

/// A missing column would empty that field in the changed records.
#[test]
fn changed_records_are_replaced_completely() {
    let sandbox = two_versions();
    let change = |file: &str, content: &str, rest: &[&str]| {
        let file = sandbox.file(file, content).display().to_string();
        sandbox.run("publish", &[&["--upsert", &file], rest].concat())
    };
    change("part.csv", "icao,elevation\nEDDF,365\n", &[]).fails(3, &["name", "--allow-missing"]);
    assert_eq!(sandbox.run("get", &["EDDF"]).lines()[0]["name"], "Frankfurt am Main");
    change("part.jsonl", "{\"icao\":\"EDDF\",\"elevation\":365}\n", &["--allow-missing"]).succeeds();
    assert_eq!(sandbox.run("get", &["EDDF"]).lines()[0]["name"], json!(null));
    change("all.csv", "icao,name,elevation\nEDDF,Frankfurt,364\n", &[]).succeeds();
    change("part.csv", "icao,elevation\nEDDF,365\n", &["--allow-missing"]).succeeds();
    assert_eq!(sandbox.run("get", &["EDDF"]).lines()[0]["name"], json!(null));
}

#[test]
fn diff_prints_both_values_of_a_field() {
    let sandbox = two_versions();
    let lines = sandbox.run("diff", &["1", "2", "--json"]).lines();
    let changed = lines.iter().find(|line| line["change"] == "changed").unwrap();
    assert_eq!(changed["key"], json!({"icao": "EDDF"}));
    assert_eq!(changed["fields"], json!([{"field": "name", "from": "Frankfurt", "to": "Frankfurt am Main"}]));
    let counts = sandbox.run("diff", &["2", "1", "--summary", "--json"]).json();
    assert_eq!(counts, json!({"Airport": {"added": 1, "removed": 1, "changed": 1, "fields": {"name": 1}}}));
}

#[test]
fn diff_is_sorted_by_key_and_can_be_limited() {
    let sandbox = two_versions();
    let all =
        "~ Airport EDDF\n    name: \"Frankfurt\" -> \"Frankfurt am Main\"\n- Airport LFPG\n+ Airport RJTT\n";
    let shown = sandbox.run("diff", &["1", "2"]).succeeds();
    assert_eq!((shown.stdout.as_str(), shown.stderr.as_str()), (all, ""));
    let first = sandbox.run("diff", &["1", "2", "--limit", "1"]).succeeds();
    assert_eq!(first.stdout.lines().count(), 2);
    assert_eq!(first.stderr, "and 2 more records\n");
    assert_eq!(sandbox.run("diff", &["1", "2", "--type", "Airport"]).stdout, all);
    sandbox.run("diff", &["1", "2", "--type", "Port"]).fails(4, &["Port", "Airport"]);
}

#[test]
fn the_json_of_diff_has_fields_of_structs_and_complete_lists() {
    let sandbox = Sandbox::new();
    let new = ["--type", "Item", "--key", "id"];
    let first = "{\"id\":1,\"at\":{\"x\":1,\"y\":{\"z\":0.5}},\"tags\":[\"a\",\"b\"],\"p\":0.1}\n";
    let second = "{\"id\":1,\"at\":{\"x\":2,\"y\":{\"z\":2.5}},\"tags\":[\"b\"],\"p\":1e22}\n";
    sandbox.publish("1.jsonl", first, &new).succeeds();
    sandbox.publish("2.jsonl", second, &[]).succeeds();
    let expected = json!([
        {"field": "at.x", "from": 1, "to": 2},
        {"field": "at.y.z", "from": 0.5, "to": 2.5},
        {"field": "tags", "from": ["a", "b"], "to": ["b"]},
        {"field": "p", "from": 0.1, "to": 1e22},
    ]);
    assert_eq!(sandbox.run("diff", &["1", "2", "--json"]).lines()[0]["fields"], expected);
}

#[test]
fn history_prints_the_changes_of_a_record() {
    let sandbox = two_versions();
    sandbox.publish("3.csv", FIRST, &[]).succeeds();
    let lines = sandbox.run("history", &["EDDF", "--json"]).succeeds().lines();
    let told: Vec<_> = lines.iter().map(|line| (&line["version"], &line["change"])).collect();
    assert_eq!(
        told,
        [(&json!(3), &json!("changed")), (&json!(2), &json!("changed")), (&json!(1), &json!("added"))]
    );
    let back = json!([{"field": "name", "from": "Frankfurt am Main", "to": "Frankfurt"}]);
    assert_eq!((&lines[0]["fields"], lines[0].get("record")), (&back, None));
    assert_eq!(lines[2]["record"], json!({"icao": "EDDF", "name": "Frankfurt", "elevation": 364.0}));
    assert_eq!(members(&lines[0]), ["change", "fields", "message", "time", "version", "writer"]);
    assert_eq!(members(&lines[2]), ["change", "message", "record", "time", "version", "writer"]);
    let newest = sandbox.run("history", &["EDDF", "--limit", "1"]).succeeds().stdout;
    assert!(newest.starts_with("version 3, ") && newest.lines().count() == 2, "{newest}");
    let changed = "Z: changed by ada@jobs-2\n    name: \"Frankfurt am Main\" -> \"Frankfurt\"\n";
    assert!(newest.ends_with(changed), "{newest}");
    let gone = sandbox.run("history", &["RJTT"]).succeeds().stdout;
    assert!(gone.contains(": removed by ada@jobs-2\n"), "{gone}");
    assert!(gone.contains(": added by ada@jobs-2\n    {\"icao\":\"RJTT\""), "{gone}");
    sandbox.run("history", &["EGLL"]).fails(4, &["EGLL"]);
    sandbox.run("history", &["EDDF", "--type", "Port"]).fails(4, &["Port", "Airport"]);
    assert_eq!(sandbox.run("history", &["EDDF", "--limit", "0"]).code, 2);
}

#[test]
fn versions_log_stats_and_schema_describe_the_dataset() {
    let sandbox = two_versions();
    let versions = sandbox.run("versions", &["--json"]).json();
    let version = |at: usize| (&versions[at]["version"], &versions[at]["target"], &versions[at]["tags"]);
    assert_eq!(version(0), (&json!(2), &json!(true), &json!({})));
    assert_eq!(version(1), (&json!(1), &json!(false), &json!({"month": "may"})));
    let log = sandbox.run("log", &["--json"]).json();
    let kinds: Vec<&str> =
        log.as_array().unwrap().iter().map(|entry| entry["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds, ["claim", "commit", "claim", "commit"]);
    assert_eq!(sandbox.run("stats", &["--json"]).json()["types"][0]["records"], 3);
    let schema = sandbox.run("schema", &[]);
    assert!(
        schema.stdout.contains("struct Airport") && schema.stdout.contains("$key([\"icao\"])"),
        "{schema:?}"
    );
}

#[test]
fn versions_are_listed_despite_a_missing_manifest() {
    let sandbox = two_versions();
    sandbox.publish("3.csv", FIRST, &[]);
    let manifests = std::fs::read_dir(sandbox.dataset().join("manifests")).unwrap().map(Result::unwrap);
    let second = format!("{:020}-", 2);
    let lost = manifests.filter(|file| file.file_name().to_str().unwrap().starts_with(&second));
    lost.for_each(|file| std::fs::remove_file(file.path()).unwrap());
    let told = sandbox.run("versions", &["--json"]);
    told.fails(7, &[&format!("manifests/{second}")]);
    let numbers: Vec<_> = told.json().as_array().unwrap().iter().map(|one| one["version"].clone()).collect();
    assert_eq!(numbers, [3, 1]);
    sandbox.run("verify", &[]).fails(7, &["manifests/"]);
}

/// The members of a JSON object, sorted.
fn members(object: &Value) -> Vec<&str> {
    let mut members: Vec<&str> = object.as_object().unwrap().keys().map(String::as_str).collect();
    members.sort_unstable();
    members
}

/// Programs rely on these members.
#[test]
fn json_output_has_these_members() {
    let sandbox = two_versions();
    let sizes = ["delta", "reverse", "snapshot"];
    let published = sandbox.publish("3.csv", FIRST, &["--json"]).json();
    assert_eq!(
        members(&published),
        ["bytes", "dropped", "elapsed_ms", "held", "outcome", "records", "rollout", "version"]
    );
    assert_eq!(members(&published["bytes"]), sizes);
    let unchanged = sandbox.publish("3.csv", FIRST, &["--json"]).json();
    assert_eq!(members(&unchanged), ["elapsed_ms", "held", "outcome", "rollout", "version"]);
    let version = &sandbox.run("versions", &["--json"]).json()[0];
    let expected = [
        "break",
        "bytes",
        "changes",
        "epoch",
        "fingerprint",
        "late_snapshot",
        "loadable",
        "message",
        "packed_snapshots",
        "parent",
        "parts",
        "pinned",
        "records",
        "refusals",
        "restores",
        "rings",
        "rollout",
        "signature",
        "tags",
        "taken_back",
        "target",
        "time",
        "unchecked",
        "version",
        "writer",
    ];
    assert_eq!((members(version), members(&version["bytes"])), (expected.to_vec(), sizes.to_vec()));
    let entry = &sandbox.run("log", &["--json"]).json()[0];
    let expected = [
        "changes",
        "entry",
        "epoch",
        "floor",
        "hold",
        "kind",
        "message",
        "newest",
        "oldest",
        "policy",
        "repair",
        "rings",
        "rollout",
        "signature",
        "target",
        "time",
        "writer",
    ];
    assert_eq!(members(entry), expected);
    let planned = sandbox.run("retain", &["--dry-run", "--json"]).json();
    assert_eq!(members(&planned), ["bytes", "dry_run", "newest", "objects", "oldest", "wanted"]);
    let pinned = sandbox.run("pin", &["3", "--message", "a look", "--json"]).json();
    assert_eq!(members(&pinned), ["changed", "entry", "pinned", "rollout", "target"]);
    let hold = &sandbox.run("log", &["--limit", "1", "--json"]).json()[0]["hold"];
    assert_eq!((members(hold), &hold["why"]), (vec!["by", "reason", "why"], &json!("a look")));
    assert_eq!(members(&sandbox.run("unpin", &["latest", "--json"]).json()), members(&pinned));
    let stats = sandbox.run("stats", &["--json"]).json();
    let part = &stats["types"][0];
    let expected =
        ["bytes", "bytes_a_record", "fields", "overlay_sections", "packed", "records", "shards", "type"]
            .to_vec();
    assert_eq!((members(&stats), members(part)), (vec!["packed_snapshots", "types", "version"], expected));
    assert_eq!(members(&part["bytes"]), ["keys", "overlay", "rows"]);
    assert_eq!(members(&part["packed"]), ["bytes_a_record", "rows", "saved"]);
    assert_eq!(members(&part["fields"][0]), ["bytes", "distinct", "field"]);
    let verified = sandbox.run("verify", &["--json"]).json();
    assert_eq!(
        members(&verified),
        [
            "bytes",
            "clean",
            "deltas",
            "log_entries",
            "mirror",
            "signature",
            "signatures_checked",
            "snapshots",
            "unlisted_publishers",
            "versions"
        ]
    );
    let lines = sandbox.run("diff", &["1", "2", "--json"]).lines();
    let of = |change: &str| members(lines.iter().find(|line| line["change"] == change).unwrap());
    assert_eq!(of("added"), ["change", "key", "record", "type"]);
    assert_eq!(of("removed"), ["change", "key", "record", "type"]);
    assert_eq!(of("changed"), ["change", "fields", "key", "type"]);
    let refresh = &sandbox.run("watch", &["--until", "3", "--json"]).lines()[0];
    let expected = ["blobs", "bytes", "elapsed_ms", "from", "hold", "records", "route", "version"];
    assert_eq!(members(refresh), expected);
}

/// The last file with a key counts.
#[test]
fn several_files_make_one_version() {
    let sandbox = Sandbox::new();
    let first = sandbox.file("a.jsonl", "{\"id\":1,\"v\":\"a\"}\n{\"id\":2,\"v\":\"b\"}\n");
    let second = sandbox.file("b.csv", "id,v\n3,c\n");
    let files = [first.to_str().unwrap(), second.to_str().unwrap()];
    sandbox.run("publish", &[&files[..], &["--type", "Item", "--key", "id"]].concat()).succeeds();
    let third = sandbox.file("c.jsonl", "{\"id\":2,\"v\":\"x\"}\n{\"id\":4,\"v\":\"d\"}\n");
    let fourth = sandbox.file("d.jsonl", "{\"id\":4,\"v\":\"y\"}\n");
    let (third, fourth) = (third.to_str().unwrap(), fourth.to_str().unwrap());
    sandbox.run("publish", &["--upsert", third, "--upsert", fourth]).succeeds();
    let expected = [(1, "a"), (2, "x"), (3, "c"), (4, "y")].map(|(id, v)| json!({"id": id, "v": v}));
    assert_eq!(sandbox.run("export", &["--sorted"]).lines(), expected);
    let twice = sandbox.run("publish", &[third, fourth]);
    twice.fails(3, &["4"]);
}

#[test]
fn compressed_files_can_be_published() {
    let sandbox = Sandbox::new();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(FIRST.as_bytes()).unwrap();
    let gzip = sandbox.file("1.csv.gz", gzip.finish().unwrap());
    let zstd = sandbox.file("2.csv.zst", zstd::encode_all(SECOND.as_bytes(), 1).unwrap());
    sandbox.run("publish", &[gzip.to_str().unwrap(), "--type", "Airport", "--key", "icao"]).succeeds();
    sandbox.run("publish", &[zstd.to_str().unwrap()]).succeeds();
    let counts = sandbox.run("diff", &["1", "2", "--summary", "--json"]).json();
    assert_eq!(counts, json!({"Airport": {"added": 1, "removed": 1, "changed": 1, "fields": {"name": 1}}}));
    let cut = fs::read(&gzip).unwrap();
    let cut = sandbox.file("cut.csv.gz", &cut[..cut.len() - 9]);
    sandbox.run("publish", &[cut.to_str().unwrap()]).fails(3, &["cut.csv.gz"]);
}

#[test]
fn records_without_a_key_are_a_set() {
    let sandbox = Sandbox::new();
    let lines = "{\"text\":\"one\"}\n{\"text\":\"two\"}\n{\"text\":\"one\"}\n";
    sandbox.run_with_input("publish", &["-", "--type", "Motto", "--no-key"], lines).succeeds();
    assert_eq!(sandbox.run("export", &[]).lines().len(), 2);
    sandbox.run("get", &["one"]).fails(3, &["Motto", "no key"]);
    sandbox.run("history", &["one"]).fails(3, &["Motto", "no key"]);
    let more = sandbox.file("more.jsonl", "{\"text\":\"two\"}\n{\"text\":\"three\"}\n");
    sandbox.run("publish", &["--upsert", more.to_str().unwrap()]).succeeds();
    assert_eq!(sandbox.run("export", &[]).lines().len(), 3);
    let gone = sandbox.file("gone.txt", "one\n");
    sandbox.run("publish", &["--delete", gone.to_str().unwrap()]).fails(3, &["Motto", "no key"]);
}

#[test]
fn a_key_of_several_fields_is_written_as_a_csv_row() {
    let sandbox = Sandbox::new();
    let file = "country,code,name\nDE,1,\"Ehl, Tarter\"\nFR,1,Paris\n";
    sandbox.publish("1.csv", file, &["--type", "City", "--key", "country,code"]).succeeds();
    assert_eq!(sandbox.run("get", &["FR,1"]).lines()[0]["name"], "Paris");
    sandbox.run("get", &["FR"]).fails(3, &["FR"]);
    let gone = sandbox.file("gone.txt", "FR,1\n");
    sandbox.run("publish", &["--delete", gone.to_str().unwrap()]).succeeds();
    sandbox.run("get", &["FR,1"]).fails(4, &["FR,1"]);
    let history = sandbox.run("history", &["FR,1", "--json"]).lines();
    let told: Vec<_> = history.iter().map(|line| line["change"].as_str().unwrap()).collect();
    assert_eq!(told, ["removed", "added"]);
    sandbox.run("history", &["FR"]).fails(3, &["FR"]);
}

/// The key in the output of `diff` is an argument for `get`.
#[test]
fn diff_prints_keys_as_get_reads_them() {
    let sandbox = Sandbox::new();
    let file = "shop,iso.code,price\n7,DE,1\n8,FR,2\n";
    sandbox.publish("1.csv", file, &["--type", "Sale", "--key", "shop,iso.code"]).succeeds();
    sandbox.publish("2.csv", &file.replace("DE,1", "DE,3"), &[]).succeeds();
    assert!(sandbox.run("diff", &["1", "2"]).succeeds().stdout.starts_with("~ Sale 7,DE\n"));
    let line = &sandbox.run("diff", &["1", "2", "--json"]).lines()[0];
    assert_eq!(line["key"], json!({"shop": 7, "iso.code": "DE"}));
    assert_eq!(sandbox.run("get", &["7,DE"]).lines()[0]["price"], 3);
}

#[test]
fn watch_waits_for_a_dataset_without_creating_it() {
    let sandbox = Sandbox::new();
    let mut command = sandbox.command("watch");
    command.args(["--until", "1", "--poll", "50ms"]).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut watching = command.start();
    let mut messages = BufReader::new(watching.stderr.take().unwrap());
    let mut first = String::new();
    messages.read_line(&mut first).unwrap();
    assert!(first.starts_with("waiting"), "{first}");
    assert!(!sandbox.dataset().parent().unwrap().exists(), "who reads makes no folders");
    sandbox.publish("1.csv", FIRST, &["--type", "Airport", "--key", "icao"]).succeeds();
    let ended = RunResult::from(watching.output()).succeeds();
    assert!(ended.stdout.starts_with("version 1 by snapshot"), "{ended:?}");
}

#[test]
fn watch_ends_at_a_version() {
    let sandbox = two_versions();
    let watched = sandbox.run("watch", &["--until", "2", "--json"]).lines();
    assert_eq!((&watched[0]["version"], &watched[0]["route"]), (&json!(2), &json!("snapshot")));
}

#[test]
fn verify_finds_a_flipped_bit() {
    let sandbox = two_versions();
    assert!(sandbox.run("verify", &[]).stdout.starts_with("clean: 4 log entries, 2 versions"));
    let deltas = sandbox.dataset().join("deltas");
    let delta = fs::read_dir(&deltas).unwrap().next().unwrap().unwrap().path();
    let mut bytes = fs::read(&delta).unwrap();
    bytes[IN_THE_HEADER] ^= 1;
    fs::write(&delta, bytes).unwrap();
    sandbox.run("verify", &[]).fails(7, &["deltas/"]);
}

#[test]
fn invalid_input_is_reported_with_file_line_and_field() {
    let sandbox = two_versions();
    sandbox.publish("short.csv", "icao,name,elevation\nEDDF,Frankfurt\n", &[]).fails(3, &["short.csv:2"]);
    let twice = format!("{SECOND}EDDF,Again,1\n");
    sandbox.publish("twice.csv", &twice, &[]).fails(3, &["EDDF"]);
    sandbox.publish("null.csv", "icao,name,elevation\n,Nowhere,1\n", &[]).fails(3, &["icao"]);
    sandbox
        .publish("wrong.csv", "icao,name,elevation\nEDDF,F,high\n", &[])
        .fails(3, &["elevation", "wrong.csv"]);
    sandbox.publish("lacks.csv", "icao,name\nEDDF,F\n", &[]).fails(3, &["elevation", "--allow-missing"]);
    sandbox.publish("empty.csv", "icao,name,elevation\n", &[]).fails(3, &["Airport"]);
    assert_eq!(sandbox.run("versions", &["--json"]).json().as_array().unwrap().len(), 2);
    assert_eq!(sandbox.publish("lacks.csv", "icao,name\nEDDF,F\n", &["--allow-missing"]).code, 0);
    assert_eq!(sandbox.publish("empty.csv", "icao,name,elevation\n", &["--allow-empty"]).code, 0);
}

#[test]
fn a_missing_version_or_dataset_is_not_found() {
    let sandbox = two_versions();
    sandbox.run("export", &["--version", "9"]).fails(4, &["version 9", "from 1 to 2"]);
    let nowhere = Sandbox::new();
    assert_eq!(nowhere.run("versions", &[]).code, 4);
}

#[test]
fn missing_arguments_are_usage_errors() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", FIRST, &[]).fails(2, &["--type"]);
    assert_eq!(sandbox.run("publish", &[]).code, 2);
    assert_eq!(sandbox.run("get", &[]).code, 2);
}

#[test]
fn publish_reads_standard_input() {
    let sandbox = Sandbox::new();
    let lines = "{\"id\":1,\"tags\":[\"a\",\"b\"]}\n{\"id\":2,\"tags\":[]}\n";
    assert_eq!(sandbox.run_with_input("publish", &["-", "--type", "Item", "--key", "id"], lines).code, 0);
    assert_eq!(sandbox.run("get", &["1"]).lines()[0], json!({"id": 1, "tags": ["a", "b"]}));
}

mod busy {
    use super::*;

    /// The figures of a small dataset are only checked for their form.
    #[test]
    fn bench_prints_each_figure_with_a_limit() {
        let mut command = crate::support::hollowcast();
        let folder = tempfile::tempdir().unwrap();
        command.args(["bench", "--records", "2000", "--rounds", "1", "--json"]).env("TMPDIR", folder.path());
        command.envs(crate::support::OTHER_DATASETS_KEYS);
        let report = RunResult::from(command.run_to_end()).succeeds().json();
        assert_eq!(members(&report), ["bytes", "figures", "machine", "records"]);
        assert!(report["records"] == 2000 && report["bytes"].as_u64().unwrap() > 2000 * 119, "{report}");
        let figures = report["figures"].as_array().unwrap();
        assert_eq!(figures.len(), 8);
        for figure in figures {
            assert_eq!(members(figure), ["limit", "name", "ratio", "unit", "value"]);
            assert!(["ms", "ns"].contains(&figure["unit"].as_str().unwrap()));
            let (value, limit) =
                (figure["value"].as_f64().unwrap(), figure["limit"]["value"].as_f64().unwrap());
            assert!(
                value > 0.0 && (figure["ratio"].as_f64().unwrap() * limit / value - 1.0).abs() < 1e-9,
                "{figure}"
            );
        }
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0, "its folder is removed");
    }
}
