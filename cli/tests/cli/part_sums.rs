//! `--parts` lets consumers hold a part, and all commands that publish keep the choice.

use serde_json::Value;

use crate::support::Sandbox;
use crate::support::airports::airports;
use crate::support::service::Service;

const FIRST: [&str; 4] = ["--type", "Airport", "--key", "icao"];

/// The number of parts of each version, oldest first.
fn parts(sandbox: &Sandbox) -> Vec<Value> {
    let versions = sandbox.run("versions", &["--json"]).json();
    versions.as_array().unwrap().iter().rev().map(|version| version["parts"].clone()).collect()
}

#[test]
fn all_commands_keep_the_number_of_parts() {
    let sandbox = Sandbox::new();
    sandbox.publish("airports.csv", &airports(500, 1), &FIRST).succeeds();
    sandbox.publish("airports.csv", &airports(500, 1), &["--parts", "8"]).succeeds();
    sandbox.publish("airports.csv", &airports(510, 2), &[]).succeeds();
    sandbox.run("set", &["A00002", "name=Renamed"]).succeeds();
    sandbox.run("snapshot", &[]).succeeds();
    sandbox.run("delete", &["A00505"]).succeeds();
    sandbox.run("rollback", &["1"]).succeeds();
    sandbox.run("unpin", &["latest"]).succeeds();
    assert!(sandbox.run("versions", &[]).stdout.contains("target, packed, 8 partitions"));
    let held = ["0/2", "1/2"].map(|part| {
        let options = ["--type", "Airport", "--part", part, "--until", "6", "--json"];
        sandbox.run("watch", &options).succeeds().json()["records"].as_u64().unwrap()
    });
    assert!(held[0] + held[1] == 500 && !held.contains(&0), "{held:?}");
    let key = sandbox.file("owner.pem", hollowcast::internal::signing::key_pair([1; 32]).0);
    sandbox.run("sign", &["--adopt", "--signing-key", key.to_str().unwrap()]).succeeds();
    assert_eq!(parts(&sandbox), [1, 8, 8, 8, 8, 8, 8]);
    sandbox.run("verify", &[]).succeeds();
    sandbox.publish("a.csv", "id\n1\n", &["--parts", "12"]).fails(2, &["32 or 64, found 12"]);
}

#[test]
fn a_version_or_a_pin_that_consumers_of_parts_cannot_follow_gets_a_warning() {
    let sandbox = Sandbox::new();
    let publish =
        |options: &[&str]| sandbox.publish("airports.csv", &airports(50, 1), options).succeeds().stderr;
    let pin = |version| sandbox.run("pin", &[version]).succeeds().stderr;
    publish(&FIRST);
    assert!(!publish(&["--parts", "8"]).contains("parts"));
    for options in [&["--parts", "2", "--dry-run"][..], &["--parts", "2"]] {
        let warning = publish(options);
        assert_eq!(
            warning.matches("version 3 allows only 2 partitions instead of 8").count(),
            1,
            "{warning}"
        );
    }
    let warning = pin("1");
    assert!(warning.contains("version 1 allows no partitions instead of 2"), "{warning}");
    assert!(warning.contains("`hollowcast rollback URL 1`"), "{warning}");
    assert!(!pin("2").contains("parts"));
}

mod busy {
    use super::*;

    #[test]
    fn the_service_opts_in_by_its_key_or_its_flag_without_a_change() {
        for (flags, count) in [(&[][..], 4), (&["--parts", "16"], 16)] {
            let sandbox = Sandbox::new();
            sandbox.publish("airports.csv", &airports(50, 1), &FIRST).succeeds();
            let mut command = sandbox.program();
            command.arg("produce").args(flags).env("HOLLOWCAST_DATASET", sandbox.dataset());
            command.env("HOLLOWCAST_SOURCE_FILES", sandbox.folder().join("airports.csv"));
            command.envs([("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0"), ("HOLLOWCAST_PARTS", "4")]);
            Service::spawn(&sandbox, "producer", &mut command).logs("published version 2");
            assert_eq!(parts(&sandbox), [1, count]);
        }
    }
}
