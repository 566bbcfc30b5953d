//! `hollowcast produce` on real PostgreSQL servers. Most tests share one, and have a database each.

mod catalogue;
mod certificates;
mod commands;
mod connections;
mod delays;
mod exclusions;
mod locks;
mod migrations;
mod obstacles;
mod renames;
mod restores;
mod rows;
mod sessions;
mod silent_changes;
mod slots;
mod snapshots;
mod surroundings;
mod synchronous;
mod types;
mod undo;

use std::process::Command;

use anyhow::{Result, ensure};

const ITEMS: &str =
    "CREATE TABLE items (id int PRIMARY KEY, stock int); INSERT INTO items VALUES (1, 10), (2, 20), (3, 30);";

/// Runs a command that must fail, and returns all that it prints.
fn failure(command: &mut Command) -> Result<String> {
    let output = hollowcast_processes::run_to_end(command, b"")?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(!output.status.success(), "it has succeeded: {printed}");
    Ok(printed)
}

fn success(command: &mut Command) -> Result<String> {
    Ok(String::from_utf8(hollowcast_processes::output_of(command, b"")?)?)
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "expected `{part}` in:\n{text}");
}
