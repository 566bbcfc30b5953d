//! `check` on local folders.

#![cfg(target_os = "linux")]

use std::fs;
use std::path::{Path, PathBuf};

use crate::support::airports::two_versions;
use crate::support::nobody::{allow, as_nobody};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const FOR_CONSUMERS: [&str; 2] = ["list objects", "read objects"];
const FOR_PRODUCERS: [&str; 5] =
    ["write objects", "delete objects", "abort uploads", "replace objects", "create if absent"];
const FOR_REPORTS: [&str; 3] = ["write reports", "delete reports", "read reports"];

/// The rights with this result.
fn rights(checked: &RunResult, result: &str) -> Vec<String> {
    let report = checked.json();
    let rights = report["rights"].as_array().unwrap().iter().filter(|right| right["result"] == result);
    rights.map(|right| right["right"].as_str().unwrap().to_owned()).collect()
}

/// All files and folders below `folder`, with the content of files.
fn tree(folder: &Path) -> Vec<(PathBuf, Option<Vec<u8>>)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        found.push((path.clone(), fs::read(&path).ok()));
        if path.is_dir() {
            found.extend(tree(&path));
        }
    }
    found.sort();
    found
}

#[test]
fn a_dataset_that_is_yet_to_be_made_is_checked_without_a_trace() {
    let sandbox = Sandbox::new();
    let checked = sandbox.run("check", &["--json"]).succeeds();
    assert_eq!(rights(&checked, "granted"), [&FOR_CONSUMERS[..], &FOR_PRODUCERS, &FOR_REPORTS].concat());
    assert!(checked.json()["request_ms"].as_f64().unwrap() < 1000.0, "{checked:?}");
    assert!(!sandbox.folder().join("data").exists());
}

#[test]
fn a_dataset_with_versions_stays_as_it_is() {
    let sandbox = two_versions();
    let before = tree(&sandbox.dataset());
    let checked = sandbox.run("check", &[]).succeeds();
    assert_eq!(checked.stdout.matches("granted").count(), 10, "{checked:?}");
    assert!(checked.stdout.contains("a request takes"), "{checked:?}");
    assert!(tree(&sandbox.dataset()) == before);
}

#[test]
fn each_missing_right_is_listed_with_its_remedy() {
    let sandbox = two_versions();
    allow(sandbox.folder(), 0o755);
    allow(&sandbox.folder().join("data"), 0o755);
    let check = |rest: &[&str]| -> RunResult {
        as_nobody(&sandbox)
            .arg("check")
            .arg(sandbox.dataset())
            .args(rest)
            .current_dir("/")
            .run_to_end()
            .into()
    };
    allow(&sandbox.dataset(), 0o555);
    let folders = ["log", "hints", "manifests", "snapshots", "deltas", "reverse"];
    folders.iter().for_each(|folder| allow(&sandbox.dataset().join(folder), 0o555));
    let checked = check(&["--read-only", "--json"]).succeeds();
    assert_eq!(rights(&checked, "missing"), ["write reports"]);
    assert!(checked.stderr.contains("rollouts need them"), "{checked:?}");

    let checked = check(&["--json"]);
    checked.fails(3, &[]);
    assert_eq!(rights(&checked, "granted")[..2], FOR_CONSUMERS);
    assert_eq!(
        rights(&checked, "missing"),
        ["write objects", "replace objects", "create if absent", "write reports"]
    );
    let remedy = format!("missing: allow this user to write to {}", sandbox.dataset().display());
    assert!(check(&[]).stdout.contains(&remedy));

    allow(&sandbox.dataset().join("log"), 0o000);
    let checked = check(&["--read-only", "--json"]);
    checked.fails(3, &[]);
    assert_eq!(rights(&checked, "missing"), ["list objects", "write reports"]);
}

#[test]
fn a_store_that_cannot_be_used_at_all_is_an_error() {
    let sandbox = Sandbox::new();
    sandbox.file("data", "a file");
    sandbox.run("check", &[]).fails(3, &["data", "a file, not a folder"]);
}

#[test]
fn a_consumer_that_cannot_report_fails_the_check_if_its_reports_are_wanted() {
    let sandbox = two_versions();
    let (open, closed) = (sandbox.folder().join("open"), sandbox.folder().join("closed"));
    for (folder, mode) in [(&open, 0o777), (&closed, 0o555)] {
        fs::create_dir(folder).unwrap();
        allow(folder, mode);
    }
    allow(sandbox.folder(), 0o755);
    let check = |fleet: &Path| -> RunResult {
        let mut command = as_nobody(&sandbox);
        command.args(["check", "--read-only"]).arg(sandbox.dataset()).env("HOLLOWCAST_FLEET", fleet);
        command.current_dir("/").run_to_end().into()
    };
    let checked = check(&closed);
    checked.fails(3, &[]);
    assert!(checked.stdout.contains("closed/airports/fleet"), "{checked:?}");

    sandbox.run("rollout policy", &["--plan", "canary:1h,100%"]).succeeds();
    allow(&sandbox.dataset(), 0o555);
    check(Path::new("")).fails(3, &[]);
    assert_eq!(check(&open).succeeds().stdout.matches("granted").count(), 4);
    assert_eq!(tree(&open), []);
    allow(&sandbox.dataset(), 0o755);
}
