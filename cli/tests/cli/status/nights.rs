//! The outcomes of a scheduled `publish`.

use super::*;
use crate::support::airports::SECOND;

const FAILED: &[&str] = &["publish_failed"];

fn outcome(sandbox: &Sandbox) -> String {
    fs::read_to_string(sandbox.dataset().join("hints/publish")).unwrap()
}

#[test]
fn a_failure_counts_until_a_run_succeeds_or_a_version_follows() {
    let sandbox = two_versions();
    sandbox.run("publish", &["missing.csv"]).fails(3, &[]);
    follow(&sandbox, &finds(&sandbox, &[], FAILED, 9), "missing or invalid").succeeds();
    // This run claims the dataset before it fails.
    sandbox.publish("twice.csv", &format!("{SECOND}KJFK,Twice,1\n"), &[]).fails(3, &["KJFK"]);
    finds(&sandbox, &[], FAILED, 9);
    assert!(!outcome(&sandbox).contains("KJFK"));
    sandbox.publish("same.csv", SECOND, &[]).succeeds();
    assert_eq!(is_healthy(&sandbox)["newest"]["version"], 2);
    sandbox.publish("short.csv", "icao\nEDDF\n", &[]).fails(3, &[]);
    follow(&sandbox, &finds(&sandbox, &[], FAILED, 9), "missing or renamed").succeeds();
    sandbox.run("set", &["EDDF", "name=Third"]).succeeds();
    is_healthy(&sandbox);
}

#[test]
fn a_renamed_column_is_no_wrong_usage() {
    let sandbox = Sandbox::new();
    let options = ["--type=Item", "--key=id", "--column=price=Float64", "--omit=cost"];
    for (header, status, kinds) in [("id,net,cost", 2, FAILED), ("id,price,expense", 3, &["refused"][..])] {
        sandbox.publish("items.csv", "id,price,cost\n1,2,3\n", &options).succeeds();
        sandbox.publish("items.csv", &format!("{header}\n1,2,3\n"), &options).fails(status, &[]);
        finds(&sandbox, &[], kinds, 9);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_runs_wrong_usage_and_losers_leave_no_outcome() {
    let (sandbox, other) = (two_versions(), Sandbox::new());
    let before = outcome(&sandbox);
    sandbox.publish("short.csv", "icao\nEDDF\n", &["--dry-run"]).fails(3, &[]);
    sandbox.publish("same.csv", SECOND, &["--dry-run"]).succeeds();
    sandbox.publish("same.csv", SECOND, &["--column=nmae=Text"]).fails(2, &[]);
    let owner = hollowcast::Producer::builder(
        &Dataset::open(sandbox.dataset()).unwrap(),
        hollowcast::Schema::default(),
    );
    let _owner = Box::pin(owner.memory(Memory::Heap).start()).await.unwrap();
    until(|| (is_healthy(&sandbox)["producer"]["state"] == "running").then_some(()).ok_or_else(String::new));
    sandbox.publish("same.csv", SECOND, &[]).fails(5, &[]);
    assert_eq!(outcome(&sandbox), before);

    other.run("publish", &["missing.csv"]).fails(3, &[]);
    assert!(!other.dataset().exists());
    sandbox.run("mirror", &[other.dataset().to_str().unwrap()]).succeeds();
    other.run("publish", &["missing.csv"]).fails(3, &[]);
    assert!(!other.dataset().join("hints/publish").exists());
    finds(&other, &["--max-success-age=1ms"], &[], 11);
}

#[test]
fn a_stored_outcome_counts_for_its_own_dataset() {
    let sandbox = two_versions();
    let (path, sample) = (sandbox.dataset().join("hints/publish"), include_str!("publish.txt"));
    let own = sample.replace(sample.lines().nth(1).unwrap(), outcome(&sandbox).lines().nth(1).unwrap());
    fs::write(&path, sample).unwrap();
    assert!(is_healthy(&sandbox)["unchecked"].to_string().contains("failed on its input"));
    fs::write(&path, &own).unwrap();
    follow(&sandbox, &finds(&sandbox, &["--max-success-age=1h"], FAILED, 9), "importer@jobs-7").succeeds();
    finds(&sandbox, &["--max-success-age=1ms"], &["publish_failed", "no_recent_success"], 9);
    // No limit is too short for a success in the year 2100, which a further failure must keep.
    fs::write(&path, own.replace("1767225600000", "4102444800000")).unwrap();
    sandbox.run("publish", &["missing.csv"]).fails(3, &[]);
    finds(&sandbox, &["--max-success-age=1ms", "--max-age=1ms"], &["publish_failed", "too_old"], 9);
}

mod busy {
    use super::*;

    #[test]
    fn the_result_stands_if_its_outcome_cannot_be_stored() {
        let sandbox = two_versions();
        let path = sandbox.dataset().join("hints/publish");
        fs::remove_file(&path).unwrap();
        fs::create_dir_all(path.join("obstacle")).unwrap();
        rename(&sandbox, "Third", &[]).fails(0, &["cannot be stored"]);
        sandbox.run("publish", &["missing.csv"]).fails(3, &["cannot be stored", "missing.csv"]);
    }
}
