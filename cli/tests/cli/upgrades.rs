//! The last release beside this one, on the same store and state directory. These tests prove `docs/upgrading.md`.
//!
//! `integration/last-release/upgrade.sh` builds the command line of that release, and names it in `HOLLOWCAST_OLDER`.

use std::fs;

use crate::support::airports::airports;
use crate::support::service::Service;
use crate::support::waiting::until;
use crate::support::{RunResult, Sandbox};

const ROWS: usize = 500;
const PLAN: &[&str] = &["--plan", "canary:1h,10%:1h,100%"];

/// The older and the newer release in one folder.
fn releases() -> [Sandbox; 2] {
    let older = std::env::var_os("HOLLOWCAST_OLDER").expect("upgrade.sh sets HOLLOWCAST_OLDER");
    let newer = Sandbox::new();
    [newer.with_program(older.into()), newer]
}

/// An upgrade, and the way back.
fn both_ways() -> [[Sandbox; 2]; 2] {
    let [older, newer] = releases();
    [releases(), [newer, older]]
}

fn publish(release: &Sandbox, turn: usize, options: &[&str]) -> RunResult {
    release.publish(
        "by-hand.csv",
        &airports(ROWS, turn),
        &[&["--type", "Airport", "--key", "icao"], options].concat(),
    )
}

/// Starts a producer service for the file `airports.csv`.
fn produce(release: &Sandbox, name: &str) -> Service {
    let mut command = release.program();
    command
        .arg("produce")
        .env("HOLLOWCAST_DATASET", release.dataset())
        .env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0");
    command.env("HOLLOWCAST_SOURCE_FILES", release.folder().join("airports.csv"));
    command.envs([("HOLLOWCAST_SOURCE_TYPE", "Airport"), ("HOLLOWCAST_SOURCE_KEY", "icao")]);
    Service::spawn(release, name, &mut command)
}

/// A read service with an index.
struct Reader(Service);

impl Reader {
    /// Starts the service with the state directory of `host`.
    fn start(release: &Sandbox, name: &str, host: &str) -> Self {
        let mut command = release.command("serve");
        command
            .args(["--listen=127.0.0.1:0", "--poll=100ms", "--state-dir"])
            .arg(release.folder().join(host));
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
#[ignore = "needs the last release"]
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
        first.run("unpin", &["4"]).succeeds();
        let wider = "icao,name,elevation,country\nEDDF,Frankfurt,364,DE\n";
        first.publish("wider.csv", wider, &["--allow-shrink", "--hold-back"]).succeeds();
        second.run("unpin", &["5"]).succeeds();
        second.run("snapshot", &[]).succeeds();
        first.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
        assert_eq!(second.versions(), [5]);
        both_read(wider);
    }
}

/// A rollback of the older release stores no hold, so the changelog says to repeat it.
#[test]
#[ignore = "needs the last release"]
fn the_older_release_obeys_the_hold_of_a_rollback() {
    let [older, newer] = releases();
    for turn in 1..=2 {
        publish(&older, turn, &[]).succeeds();
    }
    older.run("rollback", &["1"]).succeeds();
    assert_eq!(newer.run("rollback", &["latest"]).succeeds().stdout, "unchanged, version 3\n");
    older.run("set", &["A00002", "name=Renamed"]).fails(13, &[]);
    publish(&older, 2, &[]).fails(13, &[]);
    older.run("unpin", &[]).fails(5, &[]);
    older.exports(&airports(ROWS, 1), &[]);
    older.run("unpin", &["5"]).succeeds();
    newer.exports(&airports(ROWS, 2), &[]);
}

#[test]
#[ignore = "needs the last release"]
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
        second.run("unpin", &["latest"]).succeeds();

        let returned = produce(&first, "returned");
        returned.logs("standing by");
        drop(standby);
        change(3);
        all_serve(3);
        assert_eq!(second.versions(), [3, 2, 1]);
    }
}

#[test]
#[ignore = "needs the last release"]
fn a_consumer_starts_without_the_store_from_the_state_directory_of_the_other_release() {
    for [first, second] in both_ways() {
        for turn in 1..=2 {
            publish(&first, turn, &[]).succeeds();
        }
        let before = Reader::start(&first, "before", "host");
        before.serves(2);
        has_sealed_packed_shards(first.folder().join("host").to_str().unwrap(), 1);
        fs::remove_dir_all(first.dataset()).unwrap();
        Reader::start(&second, "after", "host").serves(2);
        before.serves(2);
    }
}

#[test]
#[ignore = "needs the last release"]
fn the_older_release_reads_and_continues_a_new_dataset() {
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
#[ignore = "needs the last release"]
fn a_canary_vouches_to_a_controller_of_the_other_release() {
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
#[ignore = "needs the last release"]
fn each_release_continues_the_rollout_of_the_other() {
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
#[ignore = "needs the last release"]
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
#[ignore = "needs the last release"]
fn both_releases_share_a_state_directory_and_the_newer_one_restarts_without_the_store() {
    for ([first, second], is_upgrade) in both_ways().into_iter().zip([true, false]) {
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
        // After a downgrade, a host may need the store for its first start; see docs/upgrading.md.
        let newer = if is_upgrade { &second } else { &first };
        for (name, host) in [("d", own), ("e", shared)] {
            let restarted = Reader::start(newer, name, host);
            restarted.serves(12);
            restarted.0.answers("/metrics", "hollowcast_dataset_packed{dataset=\"airports\"} 1");
            restarted.0.answers("/api/airports/Airport?q=turn+12&limit=700", "Airport 12 of turn 12");
        }
    }
}

#[test]
#[ignore = "needs the last release"]
fn both_releases_write_a_signed_dataset_with_stored_rules_and_an_omitted_column() {
    for [first, second] in both_ways() {
        let key =
            first.file("owner.pem", hollowcast::internal::signing::key_pair([1; 32]).0).display().to_string();
        let trust = first.run("sign", &["--adopt", "--signing-key", &key]).succeeds().stdout;
        let trust = first.file("trust.toml", trust).display().to_string();
        let keys = ["--trust", &trust, "--signing-key", &key];
        let publish = |release: &Sandbox, price: u32, options: &[&str]| {
            release.publish("items.csv", &format!("id,price,cost\n1,{price},3\n"), &[&keys, options].concat())
        };
        publish(&first, 1, &["--type=Item", "--key=id", "--omit=cost"]).succeeds();
        first.run("rules", &[&keys[..], &["--require", "price>0"]].concat()).succeeds();

        for (price, writer) in (2..).zip([&second, &first, &second, &first]) {
            publish(writer, 0, &[]).fails(3, &["stored rule", "price>0"]);
            writer
                .publish("unsigned.csv", "id,price,cost\n1,9,3\n", &[])
                .fails(3, &["the dataset is signed"]);
            publish(writer, price, &[]).succeeds();
            // The next writer must find the rules and the omission although the versions that began them are gone.
            writer.run("snapshot", &keys).succeeds();
            writer.run("retain", &[&keys[..], &["--keep", "1", "--max-age", "0s"]].concat()).succeeds();
            for reader in [&first, &second] {
                let new_host = tempfile::tempdir().unwrap();
                let options = ["--trust", &trust, "--state-dir", new_host.path().to_str().unwrap()];
                reader.exports(&format!("id,price\n1,{price}\n"), &options);
                reader.run("verify", &keys[..2]).succeeds();
                assert_eq!(reader.versions(), [u64::from(price)]);
                assert!(crate::stored_rules::unchecked(reader).is_empty());
            }
        }
    }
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
