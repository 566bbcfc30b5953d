//! New datasets have packed snapshots, and existing ones keep their setting. The preamble of a snapshot shows its form.

use std::fs;

use serde_json::{Value, json};

use crate::support::airports::airports;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const ITEM: [&str; 2] = ["--type=Item", "--key=id"];
const TEA: &str = "id,name\n1,tea\n";

/// The setting of each version, newest first.
fn settings(sandbox: &Sandbox) -> Vec<bool> {
    let versions = sandbox.run("versions", &["--json"]).json();
    versions
        .as_array()
        .unwrap()
        .iter()
        .map(|version| version["packed_snapshots"].as_bool().unwrap())
        .collect()
}

#[test]
fn a_new_dataset_is_packed() {
    for choice in [&[][..], &["--packed"]] {
        let (sandbox, file) = (Sandbox::new(), "id,name,cost,from,to\n1,tea,3,1,2\n");
        let options = [&ITEM, &["--omit=cost"][..], choice].concat();
        let runs = [
            sandbox.publish("1.csv", file, &[&options[..], &["--dry-run"]].concat()),
            sandbox.publish("1.csv", file, &options),
            sandbox.run("rules", &["--max-removed=Item=1", "--no-overlap=from,to"]),
        ];
        let said = runs.map(|run| run.succeeds().stderr).concat();
        assert!(said.contains("Spark cannot check --no-overlap"), "{said}");
        assert_eq!((sandbox.snapshot_formats(), settings(&sandbox)), (vec![3], vec![true]));
    }
}

#[test]
fn only_the_flag_changes_the_setting_and_the_dataset_remembers_it() {
    let sandbox = Sandbox::new();
    let file = sandbox.file("1.csv", TEA).display().to_string();
    let run = |verb, rest: &[&str]| {
        let run = sandbox.command(verb).args(rest).env("HOLLOWCAST_PACKED", "true").run_to_end();
        RunResult::from(run).succeeds();
    };
    run("publish", &[&file, ITEM[0], ITEM[1], "--packed=false"]);
    run("set", &["1", "name=cocoa", "--snapshot-every=1"]);
    run("publish", &[&file, "--packed", "--dry-run"]);
    run("publish", &["--packed", &file]);
    run("set", &["1", "name=coffee"]);
    run("snapshot", &[]);
    run("publish", &[&file, "--packed=false"]);
    // A rollback restores records, and not the setting.
    run("rollback", &["4"]);
    assert_eq!(sandbox.snapshot_formats(), [1, 1, 3, 3, 1, 1]);
    assert_eq!(settings(&sandbox), [false, false, true, true, false, false]);
    assert_eq!(sandbox.run("versions", &["--json"]).json()[2]["tags"], json!({}));
    sandbox.exports("id,name\n1,coffee\n", &["--version=4"]);
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_restored_backup_keeps_plain_snapshots_but_a_dataset_published_from_it_is_new() {
    let [original, restored, derived] = [(); 3].map(|()| Sandbox::new());
    let [from, to] = [&original, &restored].map(|sandbox| sandbox.dataset().display().to_string());
    original.publish("1.csv", TEA, &[ITEM[0], ITEM[1], "--packed=false"]).succeeds();
    original.run("mirror", &[&to]).succeeds();
    restored.run("mirror", &["--promote"]).succeeds();
    restored.run("set", &["1", "name=coffee", "--snapshot-every=1"]).succeeds();
    derived.run("publish", &["--from", &from]).succeeds();
    assert_eq!([restored.snapshot_formats(), derived.snapshot_formats()], [vec![1, 1], vec![3]]);
}

#[cfg(feature = "services")]
#[test]
fn the_producer_service_has_a_key_for_packed_snapshots() {
    let produce = |sandbox: &Sandbox, value: &str| {
        let mut command = sandbox.program();
        let text = format!("packed_snapshots = {value}\n[source]\ntype = 'Item'\nkey = ['id']");
        command.arg("produce").arg("--config").arg(sandbox.file("produce.toml", text));
        command.env("HOLLOWCAST_DATASET", sandbox.dataset()).env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0");
        command.env("HOLLOWCAST_SOURCE_FILES", sandbox.file("1.csv", TEA));
        command
    };
    let refused = produce(&Sandbox::new(), "'maybe'").arg("--check").run_to_end();
    RunResult::from(refused).fails(2, &["packed_snapshots", "expected true, false"]);
    for (value, format) in [("''", 3), ("false", 1)] {
        let sandbox = Sandbox::new();
        let service =
            crate::support::service::Service::spawn(&sandbox, "produce", &mut produce(&sandbox, value));
        service.logs("published version 1");
        assert_eq!(sandbox.snapshot_formats(), [format]);
    }
}

#[test]
fn stats_leads_with_the_size_of_the_files_that_a_host_serves() {
    let (sandbox, rows) = (Sandbox::new(), airports(2000, 1));
    sandbox.publish("1.csv", &rows, &["--type=Airport", "--key=icao"]).succeeds();
    let (stats, text) = (sandbox.run("stats", &["--json"]).json(), sandbox.run("stats", &[]).stdout);
    let (airport, number) = (&stats["types"][0], |value: &Value| value.as_f64().unwrap());

    // After the frame come the root pointer and the format; see docs/internals/packed-rows.md.
    let host = sandbox.folder().join("host");
    sandbox.run("export", &["--state-dir", host.to_str().unwrap()]).succeeds();
    let files =
        fs::read_dir(host.join("segments")).unwrap().map(|file| fs::read(file.unwrap().path()).unwrap());
    let packed = files.filter(|bytes| bytes.get(8..20) == Some(&[0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0]));
    let packed_bytes: usize = packed.map(|bytes| bytes.len()).sum();
    assert_eq!(
        (&stats["packed_snapshots"], &airport["packed"]["rows"]),
        (&json!(true), &json!(packed_bytes))
    );

    let each = (packed_bytes as f64 + number(&airport["bytes"]["keys"])) / 2000.0;
    let plain = format!("\nas plain rows: {:.1} bytes a record; rows ", number(&airport["bytes_a_record"]));
    assert!(
        text.starts_with(&format!("Airport: 2000 records, {each:.1} bytes a record; packed rows ")),
        "{text}"
    );
    assert!(text.contains(&plain) && !text.contains("would save"), "{text}");
}

mod busy {
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

    use super::*;

    #[test]
    fn a_small_snapshot_that_packing_enlarges_is_logged_without_a_warning() {
        let random = |of: (u64, u64, u8)| BuildHasherDefault::<DefaultHasher>::default().hash_one(of);
        for are_similar in [true, false] {
            let line = |id| {
                let urls = [1, 2, 3].map(|size| {
                    let parts =
                        [0, 1, 2, 3].map(|part| random((id, if are_similar { 0 } else { size }, part)));
                    format!("https://example.com/{}/{size}.jpg", parts.map(|it| format!("{it:x}")).concat())
                });
                format!("{id},{}\n", urls.join(","))
            };
            let csv = format!("id,small,medium,large\n{}", (0..1500).map(line).collect::<String>());
            let run = Sandbox::new().publish("1.csv", &csv, &[ITEM[0], ITEM[1], "--log=info"]).succeeds();
            let remarks = run.stderr.matches("packing makes the snapshot about").count();
            assert_eq!(remarks, usize::from(are_similar), "{run:?}");
            assert!(!run.stderr.to_lowercase().contains("warn"), "{run:?}");
        }
    }
}
