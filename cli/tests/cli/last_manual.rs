//! Runs the commands in the manual of the last release with today's program.
//!
//! Messages are written for people and may change, so these tests compare only what a script relies on: whether a
//! command succeeds, its exit status where the page prints it, and the records that it prints.
//! `integration/last-release/manual.sh` unpacks the manual, and names its folder in `HOLLOWCAST_LAST_MANUAL`.

#![cfg(unix)]

use std::fs;
use std::path::PathBuf;

use crate::guide::{Run, follow_checklist, follow_with, incident, matches};
use crate::signing::page::{fill_in, prepare_keys};
use crate::support::Sandbox;

/// The commands that print records.
const READERS: [&str; 3] = ["hollowcast get ", "hollowcast find ", "hollowcast export "];
/// The lines beside those records that are for people.
const MESSAGES: [&str; 4] = ["error:", "warning:", "note:", "not found:"];
/// The lines by which a page shows that a command fails. One page shows only the advice that follows an error.
const FAILURES: [&str; 3] = ["error:", "not found:", "the command below publishes"];

fn manual() -> PathBuf {
    std::env::var_os("HOLLOWCAST_LAST_MANUAL").expect("manual.sh sets HOLLOWCAST_LAST_MANUAL").into()
}

fn page(path: &str) -> String {
    println!("following {path}");
    fs::read_to_string(manual().join(path)).unwrap()
}

/// Returns the part of a page from one heading up to another.
fn part(path: &str, from: &str, to: &str) -> String {
    page(path).split_once(from).unwrap().1.split_once(to).unwrap().0.to_owned()
}

fn follow(page: &str) {
    follow_with(&Sandbox::new(), page, serves_a_script, || {});
}

fn serves_a_script(run: &Run) -> bool {
    // These commands print a status or a count.
    if run.command.ends_with("echo $?") || run.command.contains("| grep -c ") {
        return run.printed.last() == run.shown.last();
    }
    let shows_a_failure =
        run.shown.iter().any(|line| begins_with(line, &FAILURES) || line.ends_with("would be refused"));
    let data = |lines: &[String]| -> Vec<String> {
        lines.iter().filter(|line| !begins_with(line, &MESSAGES)).cloned().collect()
    };
    (run.status != 0) == shows_a_failure
        && (!begins_with(run.command, &READERS) || matches(&data(&run.shown), &data(&run.printed)))
}

fn begins_with(line: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|beginning| line.starts_with(beginning))
}

#[test]
#[ignore = "needs the manual of the last release"]
fn the_tutorials_work() {
    follow(&page("README.md").split_inclusive('\n').take(50).collect::<String>());
    follow(&page("docs/guide.md"));
    follow(&page("docs/how-it-works.md"));
}

#[test]
#[ignore = "needs the manual of the last release"]
fn the_guides_to_publishing_work() {
    for name in ["files", "tables", "checks", "columns", "schemas"] {
        follow(&page(&format!("docs/{name}.md")));
    }
}

#[test]
#[ignore = "needs the manual of the last release"]
fn the_guides_to_lookups_work() {
    follow(&page("docs/filters.md"));
    follow(&part("docs/indexes.md", "# ", "## Indexes in Rust"));
}

#[test]
#[ignore = "needs the manual of the last release"]
fn the_guides_to_operations_work() {
    for name in ["rollouts", "backup", "mirrors"] {
        follow(&page(&format!("docs/{name}.md")));
    }
    let (abort, rollback) = ("## After an aborted rollout", "## What a rollback does");
    follow(&(incident("") + &part("docs/undo.md", "## 1. ", abort)));
    follow(&(incident("--plan canary:1h,100%") + &part("docs/undo.md", abort, rollback)));
    follow_checklist(&page("docs/production.md"));
}

#[test]
#[ignore = "needs the manual of the last release"]
fn the_guide_to_signatures_works() {
    let sandbox = Sandbox::new();
    let (keys, trust) = (prepare_keys(&sandbox), sandbox.folder().join("trust.toml"));
    let mut id = None;
    follow_with(&sandbox, &page("docs/security.md"), serves_a_script, || {
        let Ok(table) = fs::read_to_string(&trust) else { return };
        let id = id.get_or_insert_with(|| table.split('"').nth(1).unwrap().to_owned());
        fill_in(&trust, id, &keys);
        fill_in(&sandbox.folder().join("repair.toml"), id, &keys);
    });
}
