//! The commands for versions that exist: `snapshot`, `pin`, `unpin`, `rollback` and `retain`.

use serde_json::json;

use crate::support::airports::{FIRST, two_versions};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

#[test]
fn a_version_can_be_held_back_and_get_a_snapshot() {
    let sandbox = two_versions();
    let target = || sandbox.run("log", &["--limit", "1", "--json"]).json()[0]["target"].clone();
    sandbox.publish("3.csv", FIRST, &["--hold-back=look first"]).succeeds();
    let held = &sandbox.run("log", &["--limit", "1", "--json"]).json()[0];
    assert_eq!((&held["newest"], &held["target"]), (&json!(3), &json!(2)));
    assert_eq!((&held["hold"]["reason"], &held["hold"]["why"]), (&json!("held back"), &json!("look first")));
    let target_row = &sandbox.run("versions", &["--json"]).json()[1];
    assert_eq!((&target_row["target"], &target_row["pinned"]), (&json!(true), &json!(false)));
    assert_eq!(target_row["rings"][0]["hold"]["reason"], "held back");
    sandbox.run("unpin", &[]).succeeds();
    assert_eq!(target(), json!(3));

    let added = sandbox.run("snapshot", &["--version", "2", "--json"]).json();
    assert_eq!((&added["version"], &added["added"]), (&json!(2), &json!(true)));
    assert_eq!(sandbox.run("snapshot", &["--version", "2", "--json"]).json()["added"], json!(false));
    assert!(sandbox.run("snapshot", &[]).succeeds().stdout.contains("version 3 has a snapshot now"));
    sandbox.run("snapshot", &["--version", "4"]).fails(4, &["no version 4"]);
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_rollback_with_a_usage_error_pins_nothing() {
    let sandbox = two_versions();
    sandbox.run("rollback", &["1", "--wait=soon"]).fails(2, &["--wait"]);
    let log = sandbox.run("log", &["--json"]).json();
    let kinds: Vec<_> = log.as_array().unwrap().iter().map(|entry| entry["kind"].to_string()).collect();
    assert!(!kinds.iter().any(|kind| kind.contains("pin")), "{kinds:?}");
}

#[test]
fn a_pin_holds_consumers_until_unpin() {
    let sandbox = two_versions();
    let pinned = sandbox.run("pin", &["1", "--message", "wrong names"]).succeeds();
    assert!(pinned.stdout.starts_with("pinned at version 1; "), "{pinned:?}");
    assert!(sandbox.run("pin", &["1"]).succeeds().stdout.contains("at version 1 already by "));
    let third = sandbox.publish("3.csv", FIRST, &["--json"]).succeeds();
    let report = third.json();
    let held = &report["held"][0];
    assert_eq!((&report["version"], &held["version"], &held["ring"]), (&json!(3), &json!(1), &json!("")));
    assert_eq!((&held["reason"], &held["why"]), (&json!("pinned"), &json!("wrong names")));
    assert!(third.stderr.contains("consumers stay at version 1, pinned by"), "{third:?}");
    assert!(third.stderr.contains(": wrong names"), "{third:?}");
    let watched = sandbox.run("watch", &["--until", "1", "--json"]).succeeds().lines();
    assert_eq!(watched.last().unwrap()["version"], 1);
    let versions = sandbox.run("versions", &["--json"]).json();
    let states: Vec<_> = (0..3).map(|at| (&versions[at]["target"], &versions[at]["pinned"])).collect();
    let (yes, no) = (&json!(true), &json!(false));
    assert_eq!(states, [(no, no), (no, no), (yes, yes)]);
    let log = sandbox.run("log", &[]).succeeds().stdout;
    assert!(log.contains("pinned: wrong names"), "{log}");

    let released = sandbox.run("unpin", &["3"]).succeeds();
    assert_eq!(released.stdout, "released; consumers go to version 3\n");
    let unchanged = sandbox.publish("3.csv", FIRST, &["--json"]);
    assert_eq!((&unchanged.json()["held"], unchanged.stderr.as_str()), (&json!([]), ""));
    assert!(sandbox.run("unpin", &[]).succeeds().stdout.starts_with("nothing was pinned"));
    let watched = sandbox.run("watch", &["--until", "3", "--json"]).succeeds().lines();
    assert_eq!(watched.last().unwrap()["version"], 3);
    for version in ["0", "4"] {
        sandbox.run("pin", &[version]).fails(4, &["version", "from 1 to 3 are kept"]);
    }
    assert_eq!(sandbox.run("pin", &["first"]).code, 2);
    sandbox.run("verify", &[]).succeeds();
}

/// Kinds of the log entries, oldest first.
fn kinds(sandbox: &Sandbox) -> Vec<String> {
    let log = sandbox.run("log", &["--json"]).json();
    log.as_array().unwrap().iter().map(|entry| entry["kind"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_rollback_pins_and_publishes() {
    let sandbox = two_versions();
    let back = sandbox.run("rollback", &["1"]).succeeds();
    assert!(back.stdout.starts_with("published version 3, Airport: 3 records"), "{back:?}");
    assert_eq!(kinds(&sandbox)[4..], ["pin", "claim", "commit"]);
    let versions = sandbox.run("versions", &["--json"]).json();
    let fingerprints = [0, 1, 2].map(|at| versions[at]["fingerprint"].as_str().unwrap());
    assert_eq!(fingerprints[0], fingerprints[2]);
    assert_ne!(fingerprints[0], fingerprints[1]);
    assert_eq!((&versions[0]["target"], &versions[0]["pinned"]), (&json!(true), &json!(false)));
    assert_eq!(versions[0]["tags"], json!({"month": "may"}));
    assert_eq!((&versions[0]["restores"], &versions[0]["message"]), (&json!(1), &json!("back to version 1")));
    assert_eq!(
        sandbox.run("export", &["--sorted"]).stdout,
        sandbox.run("export", &["--sorted", "--version", "1"]).stdout
    );
    let again = sandbox.run("rollback", &["1", "--json"]).succeeds().json();
    assert_eq!((&again["outcome"], &again["version"]), (&json!("unchanged"), &json!(3)));
    sandbox.run("rollback", &["9"]).fails(4, &["version 9", "from 1 to 3"]);
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_rollback_keeps_other_pins_and_resumes_its_own() {
    let sandbox = two_versions();
    // The older name of the option.
    sandbox.run("pin", &["2", "--message", "an audit"]).succeeds();
    let back = sandbox.run("rollback", &["1"]).succeeds();
    assert!(back.stdout.starts_with("published version 3") && back.stderr.contains("an audit"), "{back:?}");
    let versions = sandbox.run("versions", &["--json"]).json();
    assert_eq!((&versions[1]["version"], &versions[1]["pinned"]), (&json!(2), &json!(true)));
    sandbox.run("unpin", &["3"]).succeeds();

    // The pin of a rollback to version 2 that was killed before it published.
    sandbox.run("pin", &["2", "--message", "rollback to version 2"]).succeeds();
    let resumed = sandbox.run("rollback", &["2", "--message", "the audit is over"]).succeeds();
    assert!(resumed.stdout.starts_with("published version 4"), "{resumed:?}");
    let versions = sandbox.run("versions", &["--json"]).json();
    assert_eq!((&versions[0]["version"], &versions[0]["target"]), (&json!(4), &json!(true)));
    assert_eq!(
        (&versions[0]["pinned"], &versions[0]["message"]),
        (&json!(false), &json!("the audit is over"))
    );
}

/// A CSV in which every record differs from those of other turns, so that each version gets a snapshot.
fn all_new(turn: u32) -> String {
    let rows = (0..500).map(|row| format!("A{row:05},Airport {} of turn {turn},{row}\n", row * 7919 * turn));
    std::iter::once("icao,name,elevation\n".to_owned()).chain(rows).collect()
}

#[test]
fn retain_explains_why_it_keeps_more_versions() {
    let sandbox = two_versions();
    let retained = sandbox.run("retain", &["--keep", "1", "--max-age", "1ms"]).succeeds();
    assert_eq!(retained.stdout, "versions 1 to 2 are kept; nothing to delete\n");
    let why = "versions from 1 on are kept because version 2 is built on the snapshot of version 1\n";
    let period = "the dataset remembers a retention period of 1ms\n";
    assert_eq!(retained.stderr, [why, period].concat());
    assert_eq!(sandbox.run("retain", &[]).stderr, period);
    let young = "versions from 1 on are kept because they were current within 7d; --max-age sets that period for later runs too\n";
    assert_eq!(sandbox.run("retain", &["--keep", "1"]).stderr, [young, period].concat());
    sandbox.run("pin", &["1"]).succeeds();
    let held = "--keep counts back from version 1, at which consumers are held, or to which a rollout may return; see `hollowcast rollout status`\n";
    assert_eq!(sandbox.run("retain", &["--keep", "1"]).stderr, [held, period].concat());
    assert_eq!(sandbox.run("retain", &["--keep", "2"]).stderr, period);
}

#[test]
fn the_remembered_period_is_shown_and_its_damage_fails_a_backup_semantics_14() {
    let sandbox = two_versions();
    sandbox.run("retain", &["--max-age=90d"]).succeeds();
    assert!(sandbox.run("status", &[]).stdout.contains("retention  remembers 90d\n"));
    assert_eq!(sandbox.run("status", &["--json"]).json()["retention"]["max_age_seconds"], 7_776_000);
    sandbox.run("retain", &["--max-age=0s"]).fails(0, &["remembers a retention period of 0s instead of 90d"]);

    let (policy, backup) =
        (sandbox.dataset().join("retention/policy"), sandbox.folder().join("backup/airports"));
    std::fs::remove_file(&policy).unwrap();
    std::fs::write(&policy, "damaged").unwrap();
    for (verb, rest) in [("verify", &[][..]), ("mirror", &[backup.to_str().unwrap()])] {
        sandbox.run(verb, rest).fails(7, &["retention/policy is damaged"]);
    }
    let copy = std::fs::read_to_string(backup.join("retention/policy")).unwrap();
    assert!(copy.contains(r#""awaits_period":true"#), "{copy}");
}

#[test]
fn an_erasure_deletes_all_older_versions_or_fails_semantics_14() {
    let sandbox = two_versions();
    let erase = |rest: &[&str]| sandbox.run("retain", &[&["--keep=1", "--max-age=0s"], rest].concat());
    sandbox.run("pin", &["1", "--ring=legacy"]).succeeds();
    for rest in [&[][..], &["--dry-run"]] {
        erase(rest).fails(5, &["are not erased", "held at version 1"]);
    }
    sandbox.run("unpin", &["2", "--ring=legacy"]).succeeds();
    erase(&["--dry-run"]).fails(0, &["version 2 gets a snapshot"]);
    assert_eq!(sandbox.versions(), [2, 1]);
    assert!(erase(&[]).succeeds().stdout.starts_with("versions 2 to 2 are kept"));
    assert_eq!(sandbox.versions(), [2]);
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_backup_fails_without_the_rules_and_a_promotion_without_the_records() {
    let sandbox = two_versions();
    let backup = sandbox.folder().join("backup/airports");
    sandbox.run("rules", &["--max-shrink=50%"]).succeeds();
    std::fs::write(sandbox.dataset().join("rules/00000000000000000001"), "damaged").unwrap();
    sandbox.run("mirror", &[backup.to_str().unwrap()]).fails(7, &["the stored rules are not"]);

    std::fs::remove_dir_all(backup.join("snapshots")).unwrap();
    let promote = |rest: &[&str]| {
        RunResult::from(sandbox.program().arg("mirror").arg(&backup).arg("--promote").args(rest).run_to_end())
    };
    promote(&[]).fails(4, &["stays a mirror", "--accept-loss"]);
    promote(&["--accept-loss"]).succeeds();
}

#[test]
fn urgent_commands_warn_if_paced_consumers_wait() {
    let sandbox = crate::support::airports::two_versions();
    let warns =
        |verb, rest: &[&str]| sandbox.run(verb, rest).succeeds().stderr.contains("minimum refresh interval");
    assert!(!warns("set", &["EDDF", "name=a"]));
    assert!(warns("set", &["EDDF", "name=b", "--now"]));
    assert!(!warns("rollback", &["1"]));
}

mod busy {
    use super::*;

    #[test]
    fn retain_keeps_the_requested_versions() {
        let sandbox = Sandbox::new();
        for turn in 1..=6 {
            let file = sandbox.file("next.csv", all_new(turn));
            let new = ["--type", "Airport", "--key", "icao"];
            sandbox.run("publish", &[&[file.to_str().unwrap()], &new[..]].concat()).succeeds();
        }
        let help = sandbox.run("retain", &["--help"]).stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(help.contains("[default: 64,") && help.contains("[default: 7days,"), "{help}");
        let all = sandbox.run("retain", &[]).succeeds();
        assert_eq!(all.stdout, "versions 1 to 6 are kept; nothing to delete\n");
        let options = ["--keep", "2", "--max-age", "0s"];
        let planned = sandbox.run("retain", &[&options[..], &["--dry-run"]].concat()).succeeds();
        assert!(
            planned.stdout.contains("would be deleted") && planned.stdout.contains("manifests/"),
            "{planned:?}"
        );
        assert_eq!(sandbox.versions(), [6, 5, 4, 3, 2, 1]);
        let retained = sandbox.run("retain", &[&options[..], &["--json"]].concat()).json();
        let oldest = retained["oldest"].as_u64().unwrap();
        assert!((2..=5).contains(&oldest) && retained["newest"] == 6, "{retained}");
        for object in retained["objects"].as_array().unwrap() {
            assert!(!sandbox.dataset().join(object.as_str().unwrap()).exists(), "{object}");
        }
        assert_eq!(sandbox.versions(), (oldest..=6).rev().collect::<Vec<_>>());
        let gone = (oldest - 1).to_string();
        sandbox.run("export", &["--version", &gone]).fails(4, &["are kept"]);
        sandbox.run("pin", &[&gone]).fails(4, &["are kept"]);
        sandbox.run("verify", &[]).succeeds();
        let file = sandbox.file("next.csv", all_new(7));
        sandbox.run("publish", &[file.to_str().unwrap()]).succeeds();
        assert_eq!(sandbox.run("retain", &["--keep", "0"]).code, 2);
    }

    #[test]
    fn the_spacing_of_snapshots_can_be_chosen() {
        let sandbox = Sandbox::new();
        // Large enough that the deltas do not cause a snapshot.
        let rows = |name: u32| {
            format!(
                "id,name\n0,{name}\n{}",
                (1..20_000).map(|id| format!("{id},{}\n", id * 7919)).collect::<String>()
            )
        };
        let options = ["--type", "Item", "--key", "id", "--snapshot-every", "2", "--json"];
        let has_snapshot =
            |name| sandbox.publish("items.csv", &rows(name), &options).json()["bytes"]["snapshot"].is_u64();
        assert_eq!([1, 2, 3, 4].map(has_snapshot), [true, false, true, false]);
        sandbox.publish("items.csv", &rows(5), &["--snapshot-every", "257"]).fails(2, &["1..=256"]);
    }
}
