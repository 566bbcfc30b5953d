//! The datasets in `tests/released`, which earlier releases have written from the files in its `inputs`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::Sandbox;
use crate::support::service::Service;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/released");
const TYPES: [&str; 2] = ["Product", "Sale"];

/// Copies of the datasets with this name, of all releases that have one.
fn copies(name: &str) -> Vec<Sandbox> {
    let datasets = fs::read_dir(RELEASED).unwrap().map(|release| release.unwrap().path().join(name));
    datasets.filter(|dataset| dataset.exists()).map(copy).collect()
}

fn copy(dataset: PathBuf) -> Sandbox {
    let sandbox = Sandbox::new();
    println!("{} is a copy of {}", sandbox.dataset().display(), dataset.display());
    fs::create_dir(sandbox.dataset().parent().unwrap()).unwrap();
    assert!(Command::new("cp").arg("-R").args([dataset, sandbox.dataset()]).status().unwrap().success());
    sandbox
}

fn input(type_name: &str, version: u64) -> PathBuf {
    Path::new(RELEASED).join(format!("inputs/{type_name}-{version}.jsonl"))
}

fn sorted(json_lines: &str) -> Vec<Value> {
    let mut records: Vec<Value> =
        json_lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    records.sort_by_key(|record| ["id", "shop", "day"].map(|key| record[key].to_string()));
    records
}

/// Checks that the dataset has exactly the versions up to `newest`, each with the records of its input.
fn is_whole(sandbox: &Sandbox, newest: u64) {
    sandbox.run("verify", &[]).succeeds();
    assert_eq!(sandbox.versions(), (1..=newest).rev().collect::<Vec<_>>());
    for (version, type_name) in (1..=newest).flat_map(|version| TYPES.map(|name| (version, name))) {
        let options = ["--version", &version.to_string(), "--type", type_name, "--format", "jsonl"];
        let found = sandbox.run("export", &options).succeeds().stdout;
        let expected = fs::read_to_string(input(type_name, version)).unwrap();
        assert_eq!(sorted(&found), sorted(&expected), "{type_name} in version {version}");
    }
    // Unlike an export, a lookup needs the stored hashes of the keys.
    let product = sandbox.run("get", &["1099511627776", "--type", "Product", "--version", "1"]).succeeds();
    assert!(sorted(&fs::read_to_string(input("Product", 1)).unwrap()).contains(&product.json()));
}

fn publish(sandbox: &Sandbox, version: u64) {
    let [products, sales] = TYPES.map(|name| format!("{name}={}", input(name, version).display()));
    sandbox.run("publish", &[&products, &sales]).succeeds();
}

fn consumer(sandbox: &Sandbox, name: &str, options: &[&str]) -> Service {
    let mut command = sandbox.command("watch");
    Service::spawn(sandbox, name, command.args(["--json", "--heap", "--poll", "50ms"]).args(options))
}

#[track_caller]
fn reaches(consumer: &Service, version: u64) {
    consumer.logs(&format!("\"version\":{version}"));
}

#[test]
fn pinned_datasets_open_whole_and_take_a_further_version() {
    let datasets = copies("pinned");
    assert!(datasets.len() >= 2);
    for sandbox in datasets {
        is_whole(&sandbox, 4);
        let consumer = consumer(&sandbox, "consumer", &[]);
        reaches(&consumer, 3);
        publish(&sandbox, 5);
        for version in [2, 1, 4] {
            sandbox.run("pin", &[&version.to_string()]).succeeds();
            reaches(&consumer, version);
        }
        sandbox.run("unpin", &[]).succeeds();
        reaches(&consumer, 5);
        is_whole(&sandbox, 5);
    }
}

/// `tests/golden/patches` has the four inputs, published with `--deltas fields`. Never change it.
#[test]
fn stored_patches_open_whole_and_are_continued() {
    let sandbox = copy(Path::new(RELEASED).join("../golden/patches"));
    is_whole(&sandbox, 4);
    publish(&sandbox, 5);
    is_whole(&sandbox, 5);
    assert_eq!(sandbox.delta_formats(), [2; 4]);
}

/// `tests/golden/parts` has the first two inputs, published with `--parts 4`. Never change it.
#[test]
fn stored_sums_of_parts_open_whole_and_are_continued() {
    let sandbox = copy(Path::new(RELEASED).join("../golden/parts"));
    is_whole(&sandbox, 2);
    publish(&sandbox, 3);
    is_whole(&sandbox, 3);
    let held = ["0/4", "1/4", "1/2"].map(|part| {
        let options = ["--type", "Product", "--part", part, "--until", "3", "--json"];
        sandbox.run("watch", &options).succeeds().json()["records"].as_u64().unwrap()
    });
    let products = fs::read_to_string(input("Product", 3)).unwrap().lines().count();
    assert_eq!(held.iter().sum::<u64>(), products as u64);
}

#[test]
fn datasets_in_a_rollout_open_whole_and_roll_out_a_further_version() {
    let datasets = copies("rollout");
    assert!(!datasets.is_empty());
    for sandbox in datasets {
        is_whole(&sandbox, 4);
        let canary = consumer(&sandbox, "canary", &["--ring", "canary"]);
        reaches(&canary, 4);
        let status = sandbox.run("rollout status", &["--json"]).succeeds().json();
        let versions: Vec<_> =
            status["rings"].as_array().unwrap().iter().map(|ring| &ring["version"]).collect();
        assert_eq!(versions, [3, 3, 4], "everyone, 10%, canary");
        let other = consumer(&sandbox, "other", &[]);
        reaches(&other, 3);
        for _ in 0..2 {
            sandbox.run("rollout promote", &[]).succeeds();
        }
        reaches(&other, 4);
        publish(&sandbox, 5);
        reaches(&canary, 5);
        is_whole(&sandbox, 5);
    }
}
