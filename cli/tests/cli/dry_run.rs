//! `publish --dry-run`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;

use crate::support::Sandbox;

const FIRST: &str = "icao,name\nEDDF,Frankfurt\nKJFK,Kennedy\n";
const SECOND: &str = "icao,name\nEDDF,Rhein-Main\nEDDM,Munich\nLOWW,Vienna\n";

fn files(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| files(&entry.unwrap().path())).collect(),
        Err(_) => BTreeMap::from([(path.to_owned(), fs::read(path).unwrap())]),
    }
}

#[test]
fn a_dry_run_reports_changes_and_findings_and_writes_nothing() {
    let sandbox = Sandbox::new();
    let first = ["--type", "Airport", "--key", "icao", "--dry-run"];
    let told = sandbox.publish("1.csv", FIRST, &first).succeeds().stdout;
    assert_eq!(told, "Airport: 2 added, 0 removed, 0 changed\ndry run: version 1 would be published\n");
    assert!(!sandbox.dataset().exists());
    sandbox.publish("1.csv", FIRST, &first[..4]).succeeds();
    let stored = files(&sandbox.dataset());

    let dry_run =
        |content: &str| sandbox.publish("2.csv", content, &["--dry-run", "--min-count", "1", "--json"]);
    assert_eq!(dry_run(FIRST).succeeds().json()["outcome"], "unchanged");
    let changes = json!({"Airport": {"added": 2, "removed": 1, "changed": 1}});
    let expected =
        json!({"dry_run": true, "outcome": "published", "version": 2, "changes": changes, "findings": []});
    assert_eq!(dry_run(SECOND).succeeds().json(), expected);
    let refused = dry_run("icao,name\n");
    assert_eq!((refused.code, &refused.json()["changes"]["Airport"]["removed"]), (3, &json!(2)));
    assert!(refused.stdout.contains("--allow-empty") && refused.stdout.contains("at least 1"), "{refused:?}");
    sandbox.run("set", &["EDDF", "name=X", "--dry-run"]).succeeds();
    assert_eq!(files(&sandbox.dataset()), stored);
}
