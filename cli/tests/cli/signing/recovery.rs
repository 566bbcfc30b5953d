//! Repairs after retention, restores and thefts. The tests run the commands that the program advises.

use super::*;

impl Site {
    fn publish(&self, name: &str, rest: &[&str]) {
        self.sandbox.file("next.csv", format!("icao,name\nEDDF,{name}\n"));
        self.run(&OWNER, "publish", &[&["next.csv"], rest].concat()).succeeds();
    }

    fn last_entry(&self) -> String {
        self.tail()["entry"].to_string()
    }

    /// Runs a command from a message, with the settings of the writers.
    fn follow(&self, advised: &str) -> RunResult {
        let (variables, command) = match advised.strip_prefix("env -u HOLLOWCAST_TRUST ") {
            Some(command) => (&OWNER[1..], command),
            None => (&OWNER[..], advised),
        };
        let command = command.replace("FILE", "next.csv");
        let ["hollowcast", verb, _url, rest @ ..] = &command.split(' ').collect::<Vec<_>>()[..] else {
            panic!("{advised} is no command")
        };
        let yes = if rest.contains(&"--from") { &["--yes"][..] } else { &[] };
        self.run(variables, verb, &[rest, yes].concat()).succeeds()
    }

    fn ends_well(&self, name: &str) {
        let host = tempfile::tempdir().unwrap();
        let found = self.run(&READER, "get", &["EDDF", "--state-dir", host.path().to_str().unwrap()]);
        assert!(found.succeeds().stdout.contains(name));
        self.run(&READER, "verify", &[]).succeeds();
        self.run(&READER, "versions", &[]).succeeds();
        self.run(&READER, "history", &["EDDF"]).succeeds();
    }

    fn retain(&self) {
        self.run(&OWNER, "retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    }
}

/// Returns the commands in a message.
fn commands(message: &str) -> Vec<&str> {
    message.split('`').skip(1).step_by(2).filter(|quoted| quoted.contains("hollowcast ")).collect()
}

#[test]
fn versions_that_retention_has_deleted_stay_deleted() {
    let site = Site::new();
    site.publish("Third", &[]);
    site.publish("Fourth", &["--snapshot-every", "1"]);
    site.publish("Fifth", &[]);
    let good = site.last_entry();
    // An erasure would also replace the snapshot that this entry needs.
    site.run(&OWNER, "retain", &["--keep", "2", "--max-age", "0s"]).succeeds();
    site.publish("Bad", &[]);
    site.run(&OWNER, "sign", &["--from", &good, "--yes"]).succeeds();
    assert_eq!(site.sandbox.versions().last(), Some(&4));
    site.ends_well("Fifth");
}

#[test]
fn a_backup_from_before_the_adoption_is_adopted_again() {
    let site = Site::new();
    site.publish("Third", &[]);
    let seen = site.last_entry();
    for entry in 3..=seen.parse().unwrap() {
        fs::remove_file(site.sandbox.dataset().join(format!("log/{entry:020}"))).unwrap();
    }
    site.run(&OWNER, "sign", &["--adopt"]).fails(7, &["before the adoption"]);
    let refused = site.run(&OWNER, "sign", &["--from", "2", "--above", &seen, "--yes"]);
    let [adopt, repair] = commands(&refused.stderr)[..] else { panic!("{}", refused.stderr) };
    site.follow(adopt);
    site.follow(repair);
    assert_eq!(site.tail()["entry"], seen.parse::<u64>().unwrap() + 1);
    site.ends_well("Frankfurt");
}

#[test]
fn verify_notes_a_version_of_a_removed_key_until_the_repair() {
    let (site, (private, new_key)) = (Site::new(), key_pair([2; 32]));
    let (good, trust) =
        (site.last_entry(), fs::read_to_string(site.sandbox.folder().join("trust.toml")).unwrap());
    let noted = || site.run(&READER, "verify", &["--json"]).succeeds().json()["unlisted_publishers"].take();
    site.publish("Stolen", &[]);
    assert_eq!(noted(), serde_json::json!([]));
    site.sandbox.file("owner.pem", private);
    let both = trust.replace(&site.key, &format!("{}\", second = \"{new_key}", site.key));
    site.sandbox.file("both.toml", both);
    site.run(&OWNER, "sign", &["--trust", "both.toml"]).succeeds();
    site.sandbox.file("trust.toml", trust.replace(&site.key, &new_key));

    let verified = site.run(&READER, "verify", &[]).succeeds().stdout;
    assert!(verified.contains("version 3 was published with") && verified.contains(&site.key), "{verified}");
    assert_eq!(noted()[0]["version"], 3);
    site.run(&OWNER, "sign", &["--from", &good, "--yes"]).fails(7, &["copy of the trust file"]);
    site.run(&OWNER, "sign", &["--from", &good, "--trust", "both.toml", "--yes"]).succeeds();
    assert_eq!(noted(), serde_json::json!([]));
    site.ends_well("Frankfurt");
}

mod busy {
    use super::*;

    #[test]
    fn both_ways_around_a_deleted_version_work() {
        for way in 0..2 {
            let site = Site::new();
            site.publish("Third", &["--snapshot-every", "1"]);
            site.run(&OWNER, "pin", &["2"]).succeeds();
            let pinned = site.last_entry();
            site.run(&OWNER, "unpin", &["latest"]).succeeds();
            site.retain();
            let before = site.tail();
            let refused = site.run(&OWNER, "sign", &["--from", &pinned, "--above", "30", "--yes"]);
            assert!(refused.stderr.contains("needs version 2"), "{}", refused.stderr);
            assert_eq!(site.tail(), before);
            let repaired = site.follow(commands(&refused.stderr)[way]);
            assert!(repaired.stdout.contains("entry 31 "), "{}", repaired.stdout);
            site.sandbox.file("next.csv", "icao,name\nEDDF,Again\n");
            for command in repaired.stderr.lines().filter(|line| line.contains("is gone")).flat_map(commands)
            {
                site.follow(command);
            }
            site.ends_well(["Third", "Again"][way]);
        }
    }
}
