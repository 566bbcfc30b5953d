//! Publishes and exports unusual and random datasets, and copies them to other datasets.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::Value;

use crate::support::{Sandbox, SchemaForm};
use corpus::corpus;
use generated::Generated;
use meaning::{meanings, read};

mod corpus;
mod generated;
mod meaning;

/// Number of random datasets. `HOLLOWCAST_DATASETS` sets another number.
fn datasets() -> u64 {
    std::env::var("HOLLOWCAST_DATASETS").map_or(1000, |datasets| datasets.parse().unwrap())
}

/// Every fifth dataset is also copied, because a copy takes a compiler and more runs.
const ELSEWHERE_EVERY: u64 = 5;

/// Publishes `content`, exports it, and compares the export with `rows`.
#[track_caller]
fn check_export(sandbox: &Sandbox, name: &str, file: &str, content: &str, key: &str, rows: &[Value]) {
    let key_option = if key.is_empty() { "--no-key".to_owned() } else { format!("--key={key}") };
    let mut arguments = vec!["--type", "Record", &key_option, "--all-rows"];
    // A new field rounds only on request.
    arguments.extend((name == "floats that round").then_some("--column=f=Float64"));
    let published = sandbox.publish(file, content, &arguments);
    assert_eq!(published.code, 0, "{name}: {published:?}\n{content}");
    let exported = sandbox.run("export", &[]);
    assert_eq!(exported.code, 0, "{name}: {exported:?}");
    let exported: Vec<Value> = exported.stdout.lines().map(read).collect();
    let (expected, found) = (meanings(rows), meanings(&exported));
    assert_eq!(found.len(), expected.len(), "{name}: as many came back as were published\n{content}");
    for (record, count) in &expected {
        let back = found.get(record).unwrap_or_else(|| panic!("{name}: {record} is not among\n{found:#?}"));
        // Without a key, equal records are stored once, and records with the same meaning may still differ.
        assert!(key.is_empty() || back == count, "{name}: {record} came {back} times, expected {count}");
    }
}

/// Copies the dataset by its export and its schema, and compares the fingerprints. An export as Parquet must not change the copy.
#[track_caller]
fn check_copy(sandbox: &Sandbox, name: &str, form: SchemaForm) {
    let schema = sandbox.schema_file(form);
    let records = sandbox.file("export.jsonl", sandbox.run("export", &[]).succeeds().stdout);
    let other = Sandbox::new();
    let arguments = [records.to_str().unwrap(), "--schema", &schema];
    let published = other.run("publish", &arguments);
    assert_eq!(published.code, 0, "{name}: {published:?}");
    let fingerprint =
        |sandbox: &Sandbox| sandbox.run("versions", &["--json"]).json()[0]["fingerprint"].clone();
    assert_eq!(fingerprint(&other), fingerprint(sandbox), "{name}");
    if cfg!(feature = "parquet") {
        let file = sandbox.folder().join("export.parquet").display().to_string();
        sandbox.run("export", &["--out", &file]).succeeds();
        let published = other.run("publish", &[&file]);
        assert!(published.stdout.starts_with("unchanged"), "{name}: {published:?}");
    }
}

fn check_unusual(form: SchemaForm) {
    for (name, key, lines) in corpus() {
        let said = lines.iter().map(|line| line.trim_start_matches('\u{feff}').trim());
        let rows: Vec<Value> = said.filter(|line| !line.is_empty()).map(read).collect();
        let sandbox = Sandbox::new();
        check_export(&sandbox, name, "records.jsonl", &lines.join("\n"), key, &rows);
        check_copy(&sandbox, name, form);
    }
}

/// Checks the exports of one in `every` random datasets, and then passes the dataset and its name to `check_more`.
fn check_random(every: u64, check_more: fn(&Sandbox, &str)) {
    let next = AtomicU64::new(0);
    let threads = std::thread::available_parallelism().map_or(2, usize::from);
    let work = || {
        let mut tally: BTreeMap<&'static str, u64> = BTreeMap::new();
        loop {
            let seed = next.fetch_add(every, Ordering::Relaxed);
            if seed >= datasets() {
                return tally;
            }
            let dataset = Generated::new(seed);
            let (sandbox, name) = (Sandbox::new(), format!("seed {seed}"));
            for version in &dataset.versions {
                check_export(&sandbox, &name, dataset.file, &version.content, &dataset.key, &version.rows);
                *tally.entry(dataset.kind).or_default() += 1;
            }
            check_more(&sandbox, &name);
        }
    };
    let tallies: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        workers.into_iter().map(|worker| worker.join().unwrap()).collect()
    });
    let mut total: BTreeMap<&str, u64> = BTreeMap::new();
    for (kind, count) in tallies.into_iter().flatten() {
        *total.entry(kind).or_default() += count;
    }
    println!("versions that came back: {total:?}");
}

mod busy {
    use super::*;

    #[test]
    fn unusual_datasets_are_exported_unchanged() {
        check_unusual(SchemaForm::Compiled);
    }

    #[test]
    #[ignore = "needs capnp"]
    fn unusual_datasets_are_copied_with_capnp() {
        check_unusual(SchemaForm::Text);
    }
}

mod slow {
    use super::*;

    #[test]
    fn random_datasets_are_exported_unchanged() {
        check_random(1, |_, _| ());
    }

    #[test]
    #[ignore = "needs capnp"]
    fn random_datasets_are_copied_with_capnp() {
        check_random(ELSEWHERE_EVERY, |sandbox, name| check_copy(sandbox, name, SchemaForm::Text));
    }
}
