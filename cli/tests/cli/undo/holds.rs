//! After a person sends consumers back, a person names the version that goes forward (semantics 21).

use super::{PLAN, log, marked, publish, with_first_version};
use crate::support::{RunResult, Sandbox};

const WITHHELD: i32 = 13;

fn nightly(sandbox: &Sandbox, price: u64, options: &[&str]) -> RunResult {
    sandbox.publish("prices.csv", &format!("id,price\ntea,{price}\n"), options)
}

/// Checks the price that `get`, `find` and `export` print.
#[track_caller]
fn serves(sandbox: &Sandbox, price: u64) {
    for (verb, rest) in [("get", &["tea"][..]), ("find", &["id=tea"]), ("export", &[])] {
        assert_eq!(sandbox.run(verb, rest).succeeds().json()["price"], price, "{verb}");
    }
}

#[test]
fn an_abort_holds_all_later_versions_semantics_21() {
    let sandbox = with_first_version();
    publish(&sandbox, 666, PLAN);
    serves(&sandbox, 1);
    sandbox.run("rollout back", &[]).succeeds();
    nightly(&sandbox, 666, &[])
        .fails(WITHHELD, &[&sandbox.pasteable("diff URL 1 2"), &sandbox.pasteable("unpin URL 2")]);
    for (price, options) in [(667, &[][..]), (668, PLAN), (669, &["--now"])] {
        nightly(&sandbox, price, options).fails(WITHHELD, &["consumers do not get it"]);
    }
    sandbox.run("set", &["tea", "price=2"]).fails(WITHHELD, &[&sandbox.pasteable("unpin URL 6")]);
    serves(&sandbox, 1);
    assert_eq!(sandbox.run("get", &["tea", "--version=latest"]).succeeds().json()["price"], 2);
    let status = sandbox.run("status", &[]).stdout;
    assert!(
        status.contains("version 6 waits") && status.contains(&sandbox.pasteable("unpin URL 6")),
        "{status}"
    );
    assert!(status.contains(&format!("diff {} 1 6", sandbox.dataset().display())), "{status}");
    sandbox.run("unpin", &["6"]).succeeds();
    serves(&sandbox, 2);
}

#[test]
fn a_rollback_holds_all_later_versions_semantics_21() {
    let sandbox = with_first_version();
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 666, &[]);
    sandbox.run("rollback", &["2"]).succeeds();
    nightly(&sandbox, 666, &["--now"])
        .fails(WITHHELD, &["rollback to version 2", &sandbox.pasteable("unpin URL 5")]);
    sandbox.run("unpin", &[]).fails(5, &["nobody has declared version 5 good"]);
    nightly(&sandbox, 667, &[]).fails(WITHHELD, &[&sandbox.pasteable("unpin URL 6")]);
    serves(&sandbox, 2);
    sandbox.run("rollback", &["1"]).succeeds();
    serves(&sandbox, 1);
    sandbox.run("set", &["tea", "price=3"]).fails(WITHHELD, &[&sandbox.pasteable("unpin URL 8")]);
    nightly(&sandbox, 666, &[]).fails(WITHHELD, &[&sandbox.pasteable("unpin URL 9")]);
    serves(&sandbox, 1);
    nightly(&sandbox, 4, &[]).fails(WITHHELD, &[]);
    sandbox.run("unpin", &["10"]).succeeds();
    publish(&sandbox, 5, &[]);
    serves(&sandbox, 5);
}

#[test]
fn only_a_version_from_the_rollback_on_ends_its_hold_semantics_21() {
    let sandbox = with_bad_version();
    sandbox.run("rollback", &["1"]).succeeds();
    for version in [&[][..], &["2"]] {
        sandbox
            .run("unpin", version)
            .fails(5, &["if the source is fixed", &sandbox.pasteable("unpin URL 3")]);
    }
    sandbox.run("unpin", &["3"]).succeeds();
    publish(&sandbox, 5, &[]);
    serves(&sandbox, 5);
}

#[test]
fn a_rollback_that_publishes_nothing_ends_held_too_semantics_21() {
    let sandbox = with_bad_version();
    sandbox.run("set", &["tea", "price=1"]).succeeds();
    assert_eq!(sandbox.run("rollback", &["1"]).succeeds().stdout, "unchanged, version 3\n");
    sandbox.run("pin", &["previous"]).fails(5, &["version 3, is itself a rollback"]);
    // Consumers have these records, so the job has not failed.
    nightly(&sandbox, 1, &[]).fails(0, &["holds all later versions", &sandbox.pasteable("unpin URL 3")]);
    nightly(&sandbox, 666, &[]).fails(WITHHELD, &[]);
    serves(&sandbox, 1);
}

#[test]
fn a_bare_unpin_releases_nothing_that_was_withdrawn_semantics_21() {
    let sandbox = with_first_version();
    sandbox.run("pin", &["1"]).succeeds();
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 666, &[]);
    sandbox.run("unpin", &[]).succeeds();

    sandbox.run("pin", &["2"]).succeeds();
    sandbox.run("pin", &["2", "--ring=lab"]).succeeds();
    publish(&sandbox, 667, &[]);
    let before = log(&sandbox);
    for rest in [&[][..], &["--now"], PLAN, &["--ring=lab"], &["2"]] {
        sandbox.run("unpin", rest).fails(
            5,
            &["at version 2", &sandbox.pasteable("diff URL 2 4"), &sandbox.pasteable("unpin URL 4")],
        );
    }
    assert_eq!(log(&sandbox), before);
    publish(&sandbox, 2, &[]);
    sandbox.run("unpin", &[]).succeeds();
    publish(&sandbox, 3, &[]);
    sandbox.run("unpin", &["--ring=lab"]).succeeds();
    assert_eq!(marked(&sandbox, "target"), [6]);
}

#[test]
fn a_review_ends_only_with_the_newest_version_semantics_21() {
    let sandbox = Sandbox::new();
    publish(&sandbox, 1, &["--type=Price", "--key=id", "--hold-back"]);
    sandbox.run("export", &[]).fails(4, &["--version latest"]);
    sandbox.run("unpin", &[]).succeeds();
    publish(&sandbox, 2, &["--hold-back"]);
    publish(&sandbox, 3, PLAN);
    serves(&sandbox, 1);
    for rest in [&[][..], &["2"]] {
        sandbox.run("unpin", rest).fails(5, &[&sandbox.pasteable("unpin URL 3")]);
    }
    sandbox.run("unpin", &["3"]).succeeds();
    serves(&sandbox, 3);
}

#[test]
fn limits_on_change_compare_with_what_consumers_have_after_an_abort() {
    let sandbox = with_first_version();
    let limit = "--max-field-change=price=0%";
    publish(&sandbox, 666, PLAN);
    sandbox.run("rollout back", &[]).succeeds();
    nightly(&sandbox, 2, &[limit]).fails(3, &["against the pinned version 1"]);
    nightly(&sandbox, 1, &[limit]).fails(WITHHELD, &["version 3 is published"]);
}

/// Version 2 is bad, and consumers have it.
fn with_bad_version() -> Sandbox {
    let sandbox = with_first_version();
    publish(&sandbox, 666, &[]);
    sandbox
}

#[test]
fn naming_the_fix_does_not_release_a_repetition_of_the_bad_version_semantics_21() {
    let sandbox = with_bad_version();
    sandbox.run("pin", &["1"]).succeeds();
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 666, &[]);
    sandbox.run("unpin", &["3"]).fails(5, &["version 4 has the records of version 2 again"]);
    publish(&sandbox, 3, &[]);
    sandbox.run("unpin", &["3"]).succeeds();
    serves(&sandbox, 3);
}

#[test]
fn naming_a_rollback_does_not_release_the_version_after_it_semantics_21() {
    let sandbox = with_bad_version();
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    nightly(&sandbox, 667, &[]).fails(WITHHELD, &[]);
    sandbox.run("set", &["tea", "price=2"]).fails(WITHHELD, &[]);
    sandbox.run("unpin", &["3"]).fails(5, &["also concerns versions after version 3"]);
    sandbox.run("unpin", &["4"]).succeeds();
    serves(&sandbox, 2);
}

#[test]
fn a_freeze_that_involves_a_withdrawal_ends_only_with_a_version_semantics_21() {
    let after_rollback = &[("rollback", "1"), ("pin", "3")][..];
    let after_pin = &[("pin", "1"), ("delete", "tea"), ("pin", "3"), ("snapshot", "--json")];
    let before_rollback = &[("pin", "2"), ("rollback", "1")];
    for steps in [after_rollback, after_pin, before_rollback] {
        let sandbox = with_bad_version();
        for (verb, argument) in steps {
            sandbox.run(verb, &[argument]).succeeds();
        }
        publish(&sandbox, 667, &[]);
        sandbox.run("unpin", &[]).fails(5, &["nobody has declared version 4 good"]);
    }
}

#[test]
fn a_rollback_and_a_dry_run_announce_the_hold() {
    let sandbox = with_bad_version();
    let unpin = sandbox.pasteable("`hollowcast unpin URL VERSION`");
    sandbox.run("rollout back", &[]).fails(5, &[&sandbox.pasteable("`hollowcast pin URL previous`")]);
    sandbox.run("rollback", &["1"]).fails(0, &["later versions wait", &unpin]);
    let status = sandbox.run("status", &[]);
    assert!(
        status.code == 9 && status.stdout.contains("a rollback holds consumers at version 3"),
        "{status:?}"
    );
    nightly(&sandbox, 666, &["--dry-run"]).fails(0, &["would wait", &unpin, "rollback to version 1"]);
    sandbox.run("set", &["tea", "price=2", "--dry-run"]).fails(0, &["would wait", "rollback to version 1"]);
    sandbox.run("pin", &["3"]).succeeds();
    sandbox.run("set", &["tea", "price=2", "--dry-run"]).fails(0, &["would wait", "pinned by"]);
}
