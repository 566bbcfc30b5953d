//! Tables as people save them.

mod advice;
mod archives;
mod damage;
mod dates;
mod dialects;
mod exported;
mod json_records;
mod limits;
mod messages;
mod nested_records;
mod numbers;
mod omitted;
mod pasted;
mod pipes;
mod proposals;
mod refusals;
mod remembered;
mod reports;
mod respellings;
mod shipped;
mod titles;
mod whole_file;
mod workbooks;

use crate::support::{RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Tea", "--key", "id"];

/// Publishes a file as the next version.
fn publish(sandbox: &Sandbox, name: &str, content: impl AsRef<[u8]>, options: &[&str]) -> RunResult {
    let path = sandbox.file(name, content).display().to_string();
    sandbox.run("publish", &[&[path.as_str()], options].concat())
}

/// Publishes a file as the first version of a type with the key `id`.
fn first(name: &str, content: impl AsRef<[u8]>, options: &[&str]) -> (Sandbox, RunResult) {
    let sandbox = Sandbox::new();
    let result = publish(&sandbox, name, content, &[&NEW, options].concat());
    (sandbox, result)
}

/// Returns a dataset with the records of a CSV file.
#[track_caller]
fn dataset(content: &str) -> Sandbox {
    let (sandbox, result) = first("1.csv", content, &[]);
    result.succeeds();
    sandbox
}

/// Returns the records as JSON on one line, with apostrophes for quotes.
fn records(sandbox: &Sandbox) -> String {
    sandbox.run("export", &["--sorted"]).succeeds().stdout.replace('\n', "").replace('"', "'")
}

/// Checks the records of a first version, and that the notes contain all `parts`.
#[track_caller]
fn reads(content: &str, options: &[&str], expected: &str, parts: &[&str]) {
    let (sandbox, result) = first("1.csv", content, options);
    result.fails(0, parts);
    assert_eq!(records(&sandbox), expected);
    assert!(!parts.is_empty() || !result.stderr.contains("column "), "{result:?}");
}

#[track_caller]
fn is_unchanged(result: RunResult) {
    assert!(result.stdout.starts_with("unchanged"), "{result:?}");
}
