//! Mirrors of a dataset that was adopted.

use std::fs;

use super::{OWNER, READER, Site};
use crate::support::RunResult;
use crate::support::waiting::WithDeadline;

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
