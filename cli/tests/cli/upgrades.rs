//! An older release beside this one, on the same store and state directory. These tests prove `docs/upgrading.md`.
//!
//! `make test-upgrade` builds each older command line and names it in `HOLLOWCAST_OLDER`. Tests whose names begin
//! with `since_rollouts`, `before_rollouts` or `since_packed_snapshots` hold only for such a release.

use std::fs;

use hollowcast::consumer::{Memory, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::{Consumer, Dataset};

use crate::support::airports::airports;
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const ROWS: usize = 500;
const PLAN: &[&str] = &["--plan", "canary:1h,10%:1h,100%"];
const REFUSAL: &str = "has format version 2, which this release does not support; use a newer release";
const PATCHES_REFUSAL: &str = "unknown format version 2, this release reads version 1; upgrade the reader";

/// The older and the newer release in one folder.
fn releases() -> [Sandbox; 2] {
    let older = std::env::var_os("HOLLOWCAST_OLDER").expect("`make test-upgrade` sets HOLLOWCAST_OLDER");
    let newer = Sandbox::new();
    [newer.with_program(older.into()), newer]
}

/// An upgrade, and the way back.
fn both_ways() -> [[Sandbox; 2]; 2] {
    let [older, newer] = releases();
    [releases(), [newer, older]]
}

/// Tells whether `release` is about to create the dataset, with a feature of `publish` that the older release lacks.
fn must_opt_out(release: &Sandbox, option: &str) -> bool {
    let has_option = |release: &Sandbox| release.run("publish", &["--help"]).stdout.contains(option);
    let [older, _] = releases();
    !release.dataset().exists() && has_option(release) && !has_option(&older)
}

/// The arguments with which `release` creates a dataset whose deltas the older release reads too.
fn readable_deltas(release: &Sandbox) -> &'static [&'static str] {
    if must_opt_out(release, "--deltas") { &["--deltas", "rows"] } else { &[] }
}

/// The same for its snapshots.
fn readable_snapshots(release: &Sandbox) -> &'static [&'static str] {
    if must_opt_out(release, "--packed") { &["--packed=false"] } else { &[] }
}

fn publish(release: &Sandbox, turn: usize, options: &[&str]) -> RunResult {
    release.publish(
        "by-hand.csv",
        &airports(ROWS, turn),
        &[
            &["--type", "Airport", "--key", "icao"],
            readable_deltas(release),
            readable_snapshots(release),
            options,
        ]
        .concat(),
    )
}

/// Starts a producer service for the file `airports.csv`.
fn produce(release: &Sandbox, name: &str) -> Service {
    let mut command = release.program();
    command
        .arg("produce")
        .args(readable_deltas(release))
        .env("HOLLOWCAST_DATASET", release.dataset())
        .env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0");
    command.env("HOLLOWCAST_SOURCE_FILES", release.folder().join("airports.csv"));
    command.envs([("HOLLOWCAST_SOURCE_TYPE", "Airport"), ("HOLLOWCAST_SOURCE_KEY", "icao")]);
    if must_opt_out(release, "--packed") {
        command.env("HOLLOWCAST_PACKED_SNAPSHOTS", "false");
    }
    Service::spawn(release, name, &mut command)
}

/// A read service with an index.
struct Reader(Service);

impl Reader {
    /// Starts the service with the state directory of `host`.
    fn start(release: &Sandbox, name: &str, host: &str) -> Self {
        let mut command = release.command("serve");
        command.args(["--listen", "127.0.0.1:0", "--state-dir"]).arg(release.folder().join(host));
        command.env("HOLLOWCAST_INDEXES_SORTED", "airports/Airport/elevation");
        Self(Service::spawn(release, name, &mut command))
    }

    /// Waits until key and index lead to the record that only this turn has.
    #[track_caller]
    fn serves(&self, turn: usize) {
        let name = format!("Airport {turn} of turn {turn}");
        self.0.answers(&format!("/api/airports/Airport/A{turn:05}"), &name);
        self.0.answers(&format!("/api/airports/Airport?q=elevation%3D{turn}"), &name);
    }
}

#[test]
#[ignore = "needs an older release"]
fn commands_continue_the_work_of_the_other_release() {
    for [first, second] in both_ways() {
        let both_read = |csv: &str| {
            for release in [&first, &second] {
                let new_host = tempfile::tempdir().unwrap();
                release.exports(csv, &["--state-dir", new_host.path().to_str().unwrap()]);
                release.exports(csv, &[]);
                for verb in ["verify", "versions", "log", "schema", "stats"] {
                    release.run(verb, &[]).succeeds();
                }
            }
        };
        publish(&first, 1, &[]).succeeds();
        publish(&second, 2, &[]).succeeds();
        both_read(&airports(ROWS, 2));
        first.run("set", &["A00002", "name=Renamed"]).succeeds();
        both_read(&airports(ROWS, 2).replace("Airport 2 of turn 2", "Renamed"));
        assert!(second.run("history", &["A00002"]).succeeds().stdout.contains("Renamed"));
        assert!(second.run("diff", &["2", "3"]).succeeds().stdout.contains("Renamed"));
        second.run("rollback", &["1"]).succeeds();
        both_read(&airports(ROWS, 1));
        let wider = "icao,name,elevation,country\nEDDF,Frankfurt,364,DE\n";
        first.publish("wider.csv", wider, &["--allow-shrink"]).succeeds();
        second.run("snapshot", &[]).succeeds();
        first.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
        assert_eq!(second.versions(), [5]);
        both_read(wider);
    }
}

#[test]
#[ignore = "needs an older release"]
fn a_standby_takes_over_from_the_other_release_while_consumers_of_both_follow() {
    for [first, second] in both_ways() {
        let change = |turn| first.file("airports.csv", airports(ROWS, turn));
        change(1);
        let active = produce(&first, "active");
        active.logs("published version 1");
        let readers = [Reader::start(&first, "a", "host-a"), Reader::start(&second, "b", "host-b")];
        let all_serve = |turn| readers.iter().for_each(|reader| reader.serves(turn));
        all_serve(1);
        let standby = produce(&second, "standby");
        standby.logs("standing by");
        publish(&second, 9, &[]).fails(5, &["another producer is live"]);

        assert_eq!(active.terminate(), Some(0));
        change(2);
        all_serve(2);
        first.run("pin", &["1"]).succeeds();
        all_serve(1);
        second.run("unpin", &[]).succeeds();

        let returned = produce(&first, "returned");
        returned.logs("standing by");
        drop(standby);
        change(3);
        all_serve(3);
        assert_eq!(second.versions(), [3, 2, 1]);
    }
}

#[test]
#[ignore = "needs an older release"]
fn a_consumer_starts_without_the_store_from_the_state_directory_of_the_other_release() {
    for [first, second] in both_ways() {
        for turn in 1..=2 {
            publish(&first, turn, &[]).succeeds();
        }
        let before = Reader::start(&first, "before", "host");
        before.serves(2);
        // An older release does not continue the check of a packed snapshot.
        if first.snapshot_formats() == [3] {
            has_sealed_packed_shards(first.folder().join("host").to_str().unwrap(), 1);
        }
        fs::remove_dir_all(first.dataset()).unwrap();
        Reader::start(&second, "after", "host").serves(2);
        before.serves(2);
    }
}

#[test]
#[ignore = "needs an older release"]
fn an_older_consumer_refuses_patches_by_name_keeps_serving_and_continues_from_a_snapshot() {
    let [older, newer] = releases();
    let rename = |name: &str, options: &[&str]| {
        newer.run("set", &[&["A00001", &format!("name={name}")], options].concat()).succeeds();
    };
    let serves = |reader: &Reader, name| reader.0.answers("/api/airports/Airport/A00001", name);
    publish(&older, 1, &[]).succeeds();
    let [old, new] = [Reader::start(&older, "older", "host-a"), Reader::start(&newer, "newer", "host-b")];
    old.serves(1);
    rename("Patched", &["--deltas", "fields"]);
    serves(&new, "Patched");
    old.0.logs(PATCHES_REFUSAL);
    old.serves(1);
    older.run("watch", &["--heap"]).fails(3, &[PATCHES_REFUSAL]);
    older.run("verify", &[]).fails(3, &[PATCHES_REFUSAL]);
    // An expansion is a section like any other.
    serves(&Reader::start(&older, "restarted", "host-b"), "Patched");

    newer.run("snapshot", &[]).succeeds();
    serves(&old, "Patched");
    rename("Patched again", &[]);
    rename("Whole", &["--deltas", "rows"]);
    rename("Whole again", &[]);
    for reader in [&old, &new] {
        serves(reader, "Whole again");
    }
    publish(&older, 2, &[]).succeeds();
    for reader in [&old, &new] {
        reader.serves(2);
    }
    newer.run("verify", &[]).succeeds();
}

#[test]
#[ignore = "needs an older release"]
fn a_dataset_of_an_older_release_keeps_whole_rows() {
    let [older, newer] = releases();
    publish(&older, 1, &[]).succeeds();
    publish(&newer, 2, &[]).succeeds();
    assert_eq!(newer.delta_formats(), [1]);
}

#[test]
#[ignore = "needs an older release"]
fn a_dataset_of_an_older_release_keeps_plain_snapshots() {
    let [older, newer] = releases();
    publish(&older, 1, &[]).succeeds();
    publish(&newer, 2, &["--snapshot-every=1"]).succeeds();
    newer.run("set", &["A00001", "name=Renamed"]).succeeds();
    newer.run("snapshot", &[]).succeeds();
    newer.run("rollback", &["1"]).succeeds();
    newer.file("airports.csv", airports(ROWS, 5));
    produce(&newer, "produce").logs("published version 5");
    newer.run("snapshot", &[]).succeeds();
    assert_eq!(newer.snapshot_formats(), [1; 5]);
}

#[test]
#[ignore = "needs an older release"]
fn since_packed_snapshots_the_older_release_reads_and_continues_a_new_dataset() {
    let [older, newer] = releases();
    let created = publish(&newer, 1, &[]).succeeds();
    assert!(!created.stderr.contains("warning"), "{created:?}");
    let reader = Reader::start(&older, "older", "host");
    reader.serves(1);
    publish(&older, 2, &["--snapshot-every=1"]).succeeds();
    reader.serves(2);
    assert_eq!(newer.snapshot_formats(), [3, 3]);
    for release in [&older, &newer] {
        let new_host = tempfile::tempdir().unwrap();
        release.exports(&airports(ROWS, 2), &["--state-dir", new_host.path().to_str().unwrap()]);
        release.run("verify", &[]).succeeds();
    }
}

#[test]
#[ignore = "needs an older release"]
fn patches_continue_the_versions_of_an_older_release() {
    let [older, newer] = releases();
    for turn in 1..=2 {
        publish(&older, turn, &[]).succeeds();
    }
    let before = Reader::start(&older, "before", "host");
    before.serves(2);
    publish(&newer, 3, &["--deltas", "fields"]).succeeds();
    let after = Reader::start(&newer, "after", "host");
    after.serves(3);
    older.run("pin", &["1"]).succeeds();
    for reader in [&before, &after] {
        reader.serves(1);
    }
    newer.run("unpin", &[]).succeeds();
    after.serves(3);
    newer.run("verify", &[]).succeeds();
}

#[test]
#[ignore = "needs an older release"]
fn since_rollouts_a_canary_vouches_to_a_controller_of_the_other_release() {
    for [first, second] in both_ways() {
        publish(&first, 1, &[]).succeeds();
        publish(&first, 2, &["--plan", "canary:1s,100%"]).succeeds();
        let mut serve = first.command("serve");
        let _canary =
            Service::spawn(&first, "canary", serve.args(["--listen", "127.0.0.1:0", "--ring", "canary"]));
        second.run("rollout run", &["--until-done"]).succeeds();
        second.exports(&airports(ROWS, 2), &[]);
    }
}

#[test]
#[ignore = "needs an older release"]
fn since_rollouts_each_release_continues_the_rollout_of_the_other() {
    for [first, second] in both_ways() {
        publish(&first, 1, &[]).succeeds();
        let readers = [Reader::start(&first, "a", "host-a"), Reader::start(&second, "b", "host-b")];
        let all_serve = |turn| readers.iter().for_each(|reader| reader.serves(turn));
        first.run("rollout policy", PLAN).succeeds();
        publish(&second, 2, &[]).succeeds();
        all_serve(1);
        first.run("rollout promote", &[]).succeeds();
        second.run("rollout promote", &[]).succeeds();
        all_serve(2);
        publish(&first, 3, &[]).succeeds();
        second.run("rollout back", &[]).succeeds();
        for release in [&first, &second] {
            let status = release.run("rollout status", &["--json"]).succeeds().json();
            assert_eq!(status["rollout"]["state"], "taken back", "{status}");
            release.run("verify", &[]).succeeds();
        }
    }
}

#[test]
#[ignore = "needs an older release"]
fn before_rollouts_an_older_consumer_follows_everyone_although_its_share_is_pinned() {
    let [older, newer] = releases();
    publish(&newer, 1, &[]).succeeds();
    newer.run("pin", &["1", "--ring", "99%"]).succeeds();
    publish(&older, 2, &[]).succeeds();
    Reader::start(&newer, "newer", "host-a").serves(1);
    Reader::start(&older, "older", "host-b").serves(2);
}

#[test]
#[ignore = "needs an older release"]
fn before_rollouts_an_older_consumer_keeps_serving_during_rollouts_and_follows_again_afterwards() {
    let [older, newer] = releases();
    publish(&older, 1, &[]).succeeds();
    let reader = Reader::start(&older, "running", "host");
    reader.serves(1);
    newer.run("rollout policy", PLAN).succeeds();
    publish(&newer, 2, &[]).succeeds();
    let restarted = Reader::start(&older, "restarted", "host");
    for reader in [&reader, &restarted] {
        reader.0.logs(REFUSAL);
        reader.serves(1);
    }
    older.run("watch", &["--heap"]).fails(3, &[REFUSAL]);

    newer.run("unpin", &["--now"]).succeeds();
    newer.run("rollout policy", &["--off"]).succeeds();
    publish(&older, 3, &[]).fails(3, &[REFUSAL]);
    newer.run("pin", &["2"]).succeeds();
    newer.run("unpin", &[]).succeeds();
    publish(&older, 3, &[]).succeeds();
    reader.serves(3);
    restarted.serves(3);
    older.run("verify", &[]).fails(3, &[REFUSAL]);
    newer.run("verify", &[]).succeeds();
}

#[test]
#[ignore = "needs an older release"]
fn before_rollouts_older_writers_change_nothing_during_rollouts() {
    let [older, newer] = releases();
    older.file("airports.csv", airports(ROWS, 1));
    let active = produce(&older, "active");
    active.logs("published version 1");
    let standby = produce(&older, "standby");
    standby.logs("standing by");
    newer.run("rollout policy", PLAN).succeeds();
    let log = || newer.run("log", &["--json"]).json();
    let before = log();

    older.file("airports.csv", airports(ROWS, 2));
    active.logs(REFUSAL);
    standby.logs(REFUSAL);
    publish(&older, 2, &["--take-over"]).fails(3, &[REFUSAL]);
    for (verb, rest) in
        [("pin", &["1"][..]), ("unpin", &[]), ("rollback", &["1"]), ("snapshot", &[]), ("retain", &[])]
    {
        older.run(verb, rest).fails(3, &[REFUSAL]);
    }
    assert_eq!(log(), before);
    newer.run("verify", &[]).succeeds();
}

#[test]
#[ignore = "needs an older release"]
fn an_older_consumer_follows_a_signed_dataset_and_an_older_writer_needs_a_repair() {
    let [older, newer] = releases();
    let key = newer.file("owner.pem", hollowcast::internal::signing::key_pair([1; 32]).0);
    publish(&older, 1, &[]).succeeds();
    let reader = Reader::start(&older, "a", "host-a");
    let key = ["--signing-key", key.to_str().unwrap()];
    let trust =
        newer.file("trust.toml", newer.run("sign", &[&key[..], &["--adopt"]].concat()).succeeds().stdout);
    let keys = [key[0], key[1], "--trust", trust.to_str().unwrap()];
    publish(&newer, 2, &keys).succeeds();
    reader.serves(2);
    older.run("verify", &[]).succeeds();

    publish(&older, 3, &[]).succeeds();
    reader.serves(3);
    publish(&newer, 4, &keys).fails(7, &["log entry 7 is not signed", "hollowcast sign URL --from"]);
    newer.run("sign", &[&keys[..], &["--from", "5", "--yes"]].concat()).succeeds();
    reader.serves(2);
    publish(&newer, 4, &keys).succeeds();
    reader.serves(4);
    newer.run("verify", &keys[2..]).succeeds();
}

#[test]
#[ignore = "needs an older release"]
fn an_older_release_keeps_stored_rules_and_its_versions_are_marked() {
    let [older, newer] = releases();
    publish(&newer, 1, &[]).succeeds();
    newer.run("rules", &["--require", "name!=Bad"]).succeeds();
    publish(&newer, 2, &[]).succeeds();
    let reader = Reader::start(&older, "older", "host-a");
    reader.serves(2);
    older.run("verify", &[]).succeeds();
    publish(&older, 3, &[]).succeeds();
    older.run("rollback", &["2"]).succeeds();
    assert_eq!(crate::stored_rules::unchecked(&newer), [4, 3]);
    older.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    newer.run("set", &["A00002", "name=Bad"]).fails(3, &["stored rule"]);
    publish(&newer, 5, &[]).succeeds();
    reader.serves(5);
}

#[test]
#[ignore = "needs an older release"]
fn an_older_consumer_follows_an_erasure_beside_a_host_that_purges() {
    for deltas in ["rows", "fields"] {
        let [older, newer] = releases();
        publish(&older, 1, &[]).succeeds();
        let [sharing, behind] = ["state", "host"].map(|host| Reader::start(&older, host, host));
        sharing.serves(1);
        behind.serves(1);
        drop(behind);
        newer.run("delete", &["A00007", "--deltas", deltas]).succeeds();
        newer.run("snapshot", &[]).succeeds();
        newer.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
        let readers = [sharing, Reader::start(&older, "behind", "host")];
        for reader in &readers {
            reader.0.answers("/api/airports/Airport/A00007", "404 Not Found");
        }
        older.run("verify", &[]).succeeds();
        older.run("history", &["A00001"]).succeeds();
        publish(&newer, 2, &["--deltas", "rows"]).succeeds();
        for reader in &readers {
            reader.serves(2);
        }
    }
}

#[test]
#[ignore = "needs an older release"]
fn an_omission_outlasts_the_versions_of_an_older_release() {
    let [older, newer] = releases();
    let file = |price: usize| format!("id,price,cost\n1,{price},3\n");
    let options =
        [&["--type=Item", "--key=id", "--omit=cost"], readable_deltas(&newer), readable_snapshots(&newer)]
            .concat();
    newer.publish("1.csv", &file(1), &options).succeeds();
    for price in 2..5 {
        older.publish("1.csv", &file(price), &[]).succeeds();
    }
    older.run("snapshot", &[]).succeeds();
    older.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    assert_eq!(newer.versions(), [4]);
    newer.run("set", &["1", "price=5"]).succeeds();
    assert_eq!(newer.run("get", &["1"]).json()["cost"], 3);

    newer
        .publish("1.csv", &file(6), &[])
        .fails(0, &["warning: a writer older than 0.2.2", "omits Item.cost"]);
    assert!(older.run("get", &["1"]).succeeds().json()["cost"].is_null());
    assert!(!newer.publish("1.csv", &file(7), &[]).succeeds().stderr.contains("warning"));
    older.run("verify", &[]).succeeds();

    newer.publish("1.csv", &file(8), &["--include=cost"]).succeeds();
    older.publish("1.csv", &file(9), &[]).succeeds();
    assert_eq!(newer.publish("1.csv", &file(10), &[]).succeeds().stderr, "");
    assert_eq!(newer.run("get", &["1"]).json()["cost"], 3);
}

/// The message of an older program for a packed snapshot.
const PACKED_REFUSAL: &str = "unknown format version 3";

#[test]
#[ignore = "needs an older release"]
fn older_programs_refuse_packed_snapshots_by_name_until_these_are_gone() {
    let [older, newer] = releases();
    let on_new_host = |verb: &str, rest: &[&str]| -> RunResult {
        let host = tempfile::tempdir().unwrap();
        older.command(verb).args(rest).env("HOLLOWCAST_STATE_DIR", host.path()).run_to_end().into()
    };
    let mirror = newer.folder().join("mirror/airports").display().to_string();
    let retain = || newer.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    publish(&older, 1, &[]).succeeds();
    on_new_host("mirror", &[&mirror]).succeeds();
    let [old, new] = [Reader::start(&older, "older", "host-a"), Reader::start(&newer, "newer", "host-b")];
    until(|| {
        let reports = newer.run("fleet", &["--json"]).stdout;
        if reports.matches("jobs-2").count() >= 2 { Ok(()) } else { Err(reports) }
    });
    let warning = publish(&newer, 2, &["--packed"]).succeeds().stderr;
    assert!(warning.contains("these consumers are older: serve on jobs-2"), "{warning}");

    // A running consumer follows the deltas, and so does a new one while the plain snapshot is kept.
    old.serves(2);
    new.serves(2);
    on_new_host("get", &["A00002"]).succeeds();
    on_new_host("mirror", &[&mirror]).fails(3, &[PACKED_REFUSAL]);
    retain();
    on_new_host("watch", &["--until", "2"]).fails(3, &[PACKED_REFUSAL]);
    on_new_host("set", &["A00001", "name=Renamed"]).fails(3, &[PACKED_REFUSAL]);
    on_new_host("verify", &[]).fails(3, &[PACKED_REFUSAL]);
    assert_eq!(newer.versions(), [2]);

    // Consumers and writers continue from the next plain snapshot. A mirror copies all snapshots, so it needs retention.
    publish(&newer, 3, &["--packed=false"]).succeeds();
    on_new_host("watch", &["--until", "3"]).succeeds();
    on_new_host("set", &["A00001", "name=Renamed"]).succeeds();
    on_new_host("mirror", &[&mirror]).fails(3, &[PACKED_REFUSAL]);
    retain();
    on_new_host("mirror", &[&mirror]).succeeds();
    for reader in [&old, &new] {
        reader.0.answers("/api/airports/Airport/A00001", "Renamed");
    }
}

#[test]
#[ignore = "needs an older release"]
fn since_packed_snapshots_both_releases_share_a_state_directory_and_restart_without_the_store() {
    for [first, second] in both_ways() {
        // Packed rows need a disk.
        fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let folders = [(); 2].map(|()| tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
        let [shared, own] = folders.each_ref().map(|folder| folder.path().to_str().unwrap());
        publish(&first, 1, &["--packed"]).succeeds();
        let readers = [(&first, "a", shared), (&second, "b", shared), (&first, "c", own)]
            .map(|(release, name, host)| Reader::start(release, name, host));
        for reader in &readers {
            reader.serves(1);
        }
        // The new records lead to a new base.
        for turn in 2..=12 {
            second.publish("more.csv", &airports(ROWS + 10 * turn, turn), &[]).succeeds();
            for reader in &readers {
                reader.serves(turn);
            }
        }
        for host in [shared, own] {
            has_sealed_packed_shards(host, 2);
        }
        for reader in readers {
            reader.0.terminate();
        }
        fs::remove_dir_all(first.dataset()).unwrap();
        for (release, name, host) in [(&second, "d", own), (&first, "e", shared), (&second, "f", shared)] {
            let restarted = Reader::start(release, name, host);
            restarted.serves(12);
            restarted.0.answers("/metrics", "hollowcast_dataset_packed{dataset=\"airports\"} 1");
            restarted.0.answers("/api/airports/Airport?q=turn+12&limit=700", "Airport 12 of turn 12");
        }
    }
}

/// The older release has left a note for the sound type, with which it would resume the check of the other type too.
#[test]
#[ignore = "needs an older release"]
fn since_packed_snapshots_neither_release_seals_swapped_rows_in_a_shared_state_directory() {
    const WRONG_SLOT: &str = "has a record that belongs to another slot";
    let [older, newer] = releases();
    fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let on_disk = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let host = on_disk.path().to_str().unwrap();
    let files = [("Airport", 1), ("Heliport", 2)].map(|(name, turn)| {
        format!("{name}={}", newer.file(&format!("{name}.csv"), airports(ROWS, turn)).display())
    });
    newer.run("publish", &[&files[0], &files[1], "--key=Airport=icao", "--key=Heliport=icao"]).succeeds();
    let sound = Reader::start(&older, "sound", host);
    sound.serves(1);
    has_sealed_packed_shards(host, 2);
    sound.0.terminate();
    fs::remove_dir_all(on_disk.path().join("current")).unwrap();

    // This job ends before any of its tasks has run.
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let dataset = Dataset::open(newer.dataset()).unwrap();
        spoil_newest_snapshot(&dataset, Flaw::Swap).await.unwrap();
        let builder = Consumer::builder(&dataset).memory(Memory::Mapped(Some(host.into()))).unpacks_lookups();
        assert!(builder.wait(Wait::Never).start().await.unwrap().is_unpacking());
    });
    for (release, name) in [(&older, "a"), (&newer, "b"), (&older, "c"), (&newer, "d")] {
        let reader = Reader::start(release, name, host);
        reader.0.logs(WRONG_SLOT);
        drop(reader);
        assert_eq!(sealed_packed_shards(host), 2, "after reader {name}");
    }
    for release in [&older, &newer] {
        let watch = release.run("watch", &["--until", "1", "--state-dir", host]);
        assert!(watch.code != 0 && watch.stderr.contains(WRONG_SLOT), "{watch:?}");
    }
    assert_eq!(sealed_packed_shards(host), 2);
}

/// Waits until the state directory `host` has at least `count` sealed packed shards.
#[track_caller]
fn has_sealed_packed_shards(host: &str, count: usize) {
    until(|| {
        (sealed_packed_shards(host) >= count).then_some(()).ok_or(format!("{host} has too few sealed shards"))
    });
}

fn sealed_packed_shards(host: &str) -> usize {
    // After the frame come the root pointer and the format; see docs/internals/packed-rows.md.
    let is_packed = |bytes: Vec<u8>| bytes.get(8..20) == Some(&[0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0]);
    let paths = fs::read_dir(format!("{host}/segments")).unwrap().map(|file| file.unwrap().path());
    paths.filter(|path| path.with_extension("seal").exists() && fs::read(path).is_ok_and(is_packed)).count()
}
