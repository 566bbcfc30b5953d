//! Limits on change while everyone is pinned.

use std::fs;

use crate::support::{RunResult, Sandbox};

/// Records with the price 3, except for the first `free` ones.
fn csv(records: u64, free: u64) -> String {
    let rows: String = (0..records).map(|id| format!("{id},{}\n", if id < free { 0 } else { 3 })).collect();
    format!("id,price\n{rows}")
}

fn publish(sandbox: &Sandbox, csv: &str, options: &[&str]) -> RunResult {
    sandbox.publish("prices.csv", csv, &[&["--type=Price", "--key=id"], options].concat())
}

/// Version 1 has 100 good records, and version 2 is `bad`.
fn incident(bad: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, &csv(100, 0), &[]).succeeds();
    publish(&sandbox, bad, &[]).succeeds();
    sandbox
}

#[test]
fn each_limit_may_hold_against_a_pin_of_everyone_semantics_7() {
    let sandbox = incident(&csv(300, 300));
    let limits =
        ["--max-shrink=10%", "--max-change=10%", "--max-removed=10%", "--max-field-change=price=10%"];
    sandbox.run("pin", &["1", "--ring=canary"]).succeeds();
    publish(&sandbox, &csv(100, 0), &limits)
        .fails(3, &["removed keys", "count change", "max removed", "field change"]);
    sandbox.run("pin", &["1"]).succeeds();
    publish(&sandbox, &csv(89, 0), &limits).fails(3, &["max removed, against the pinned version 1"]);
    publish(&sandbox, &csv(100, 11), &limits).fails(3, &["field change, against the pinned version 1"]);
    publish(&sandbox, &csv(100, 1), &["--require=price>0"]).fails(3, &["price>0"]);
    publish(&sandbox, &csv(90, 9), &[&limits[..], &["--dry-run"]].concat()).succeeds();
    publish(&sandbox, &csv(90, 9), &limits).succeeds();
}

#[test]
fn all_limits_must_hold_against_the_same_version() {
    let sandbox = incident(&csv(150, 150));
    sandbox.run("pin", &["1"]).succeeds();
    publish(&sandbox, &csv(150, 0), &["--max-change=10%", "--max-field-change=price=10%"])
        .fails(3, &["field change: ", "count change, against the pinned version 1"]);
}

#[test]
fn what_the_pinned_version_lacks_is_judged_against_the_newest() {
    let with_tax = |free, tax: u64| {
        csv(100, free).replace('\n', &format!(",{tax}\n")).replacen(&format!(",{tax}"), ",tax", 1)
    };
    let sandbox = incident(&with_tax(100, 7));
    sandbox.publish("shops.csv", "id\n1\n2\n", &["--type=Shop", "--key=id", "--new-type"]).succeeds();
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("rules", &["--max-field-change=price=10%", "--max-field-change=tax=10%"]).succeeds();
    publish(&sandbox, &with_tax(0, 8), &[]).fails(3, &["tax changes in too many"]);
    publish(&sandbox, &with_tax(0, 7), &[]).succeeds();
    sandbox.publish("shops.csv", "id\n1\n", &["--type=Shop", "--max-removed=10%"]).fails(3, &["type Shop"]);
}

#[test]
fn the_pinned_version_is_needed_only_for_a_refused_version() {
    let sandbox = incident(&csv(300, 300));
    sandbox.run("snapshot", &[]).succeeds();
    sandbox.run("pin", &["1"]).succeeds();
    let manifests = fs::read_dir(sandbox.dataset().join("manifests")).unwrap();
    fs::remove_file(manifests.map(|file| file.unwrap().path()).min().unwrap()).unwrap();
    fs::remove_dir_all(sandbox.state_directory()).unwrap();
    publish(&sandbox, &csv(100, 0), &[])
        .fails(3, &["version 1, but it cannot be loaded", "raise the limits"]);
    publish(&sandbox, &csv(299, 0), &[]).succeeds();
}

#[cfg(feature = "services")]
mod slow {
    use super::*;

    #[test]
    fn a_new_pin_makes_produce_try_again() {
        let sandbox = incident(&csv(300, 300));
        sandbox.file("prices.csv", csv(100, 0));
        let service = crate::undo::beside_produce::start(&sandbox, "./data/airports");
        service.logs("refused: ");
        sandbox.run("pin", &["1"]).succeeds();
        service.logs("published version 3");
    }
}
