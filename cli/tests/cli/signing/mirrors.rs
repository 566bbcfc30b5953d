//! Mirrors of a dataset that was adopted.

use std::fs;

use hollowcast::internal::signing::key_pair;

use super::{OWNER, READER, Site};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

fn run(site: &Site, variables: &[(&str, &str)], line: &str) -> RunResult {
    site.program(variables).args(line.split(' ')).run_to_end().into()
}

#[test]
fn a_mirror_without_the_unsigned_versions_is_whole_without_a_trust_file() {
    let site = Site::new();
    site.run(&OWNER, "set", &["EDDF", "name=Rhein-Main"]).succeeds();
    site.run(&READER, "mirror", &["west/airports"]).succeeds();
    for line in ["history west/airports EDDF", "versions west/airports", "mirror west/airports www/airports"]
    {
        run(&site, &[], line).succeeds();
    }
    site.run(&[], "mirror", &["all/airports"]).succeeds();
    for (place, versions) in [("west", 2), ("www", 2), ("all", 3)] {
        let verified = run(&site, &[], &format!("verify {place}/airports --json")).succeeds();
        assert_eq!(verified.json()["versions"], versions);
    }
    run(&site, &[], "get west/airports EDDF --version=1").fails(4, &["before the adoption"]);

    let manifests = fs::read_dir(site.sandbox.folder().join("all/airports/manifests")).unwrap();
    fs::remove_file(manifests.map(|file| file.unwrap().path()).min().unwrap()).unwrap();
    run(&site, &[], "verify all/airports").fails(7, &["does not exist", "a new host can start"]);
}

#[test]
fn a_refused_promotion_leaves_a_mirror_that_its_source_can_heal() {
    let site = Site::new();
    for _ in 0..2 {
        site.run(&READER, "mirror", &["west/airports"]).succeeds();
        run(&site, &READER, "verify west/airports").succeeds();
        fs::remove_dir_all(site.sandbox.folder().join("west/airports/snapshots")).unwrap();
        run(&site, &OWNER, "mirror west/airports --promote").fails(4, &["stays a mirror", "--accept-loss"]);
    }
    let promoted = run(&site, &OWNER, "mirror west/airports --promote --accept-loss").succeeds();
    assert!(promoted.stderr.contains("a new host cannot start"), "{promoted:?}");
    run(&site, &OWNER, "publish west/airports 1.csv --type=Airport --key=icao --accept-break").succeeds();
    run(&site, &READER, "get west/airports EDDF --state-dir=new").succeeds();
}

#[test]
fn history_ends_at_the_adoption_in_a_mirror_that_missed_the_last_unsigned_versions() {
    let sandbox = Sandbox::new();
    let run = |line: &str| {
        RunResult::from(sandbox.program().current_dir(sandbox.folder()).args(line.split(' ')).run_to_end())
    };
    sandbox.file("1.csv", "id,n\n1,1\n");
    sandbox.file("owner.pem", key_pair([1; 32]).0);
    for line in
        ["publish east/tea 1.csv --type=Tea --key=id", "mirror east/tea west/tea", "set east/tea 1 n=2"]
    {
        run(line).succeeds();
    }
    sandbox.file("trust.toml", run("sign east/tea --adopt --signing-key=owner.pem").succeeds().stdout);
    run("mirror east/tea west/tea --trust=trust.toml").succeeds();
    let history = run("history west/tea 1 --json").succeeds().json();
    assert_eq!((&history["version"], &history["change"]), (&3.into(), &"oldest".into()));
    assert_eq!(run("verify west/tea --json").succeeds().json()["versions"], 1);
}
