//! Stored rules of a signed dataset, against somebody who can only write to the store.

use std::fs;

use hollowcast::internal::signing::key_pair;
use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::{Dataset, ErrorKind, Producer, Schema};
use hollowcast_records::publication::obey_stored_rules;

use super::{OWNER, READER, Site};
use crate::stored_rules::{revision, sample, unchecked};
use crate::support::{RunResult, Sandbox};

const RULE: [&str; 2] = ["--require", "name!=Bad"];
const BROKEN: &str = "stored rule require name!=Bad";

fn break_rule(site: &Site) -> RunResult {
    site.run(&OWNER, "set", &["EDDF", "name=Bad"])
}

/// Returns a revision from an unsigned dataset, which is valid but for its signature.
fn forged(number: u64) -> Vec<u8> {
    let other = Sandbox::new();
    other.publish("a.csv", "id\n1\n", &["--type", "Item", "--key", "id"]).succeeds();
    for count in 1..=number {
        other.run("rules", &["--max-change", &format!("{count}00")]).succeeds();
    }
    fs::read(revision(&other, number)).unwrap()
}

#[test]
fn rules_that_the_same_key_has_signed_for_another_dataset_are_refused() {
    let site = Site::new();
    fs::create_dir(site.sandbox.dataset().join("rules")).unwrap();
    fs::copy(sample().join("items/rules/00000000000000000001"), revision(&site.sandbox, 1)).unwrap();
    break_rule(&site).fails(7, &["another dataset"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_live_producer_notices_rules_that_were_deleted_before_it_saw_them() {
    let site = Site::new();
    let folder = site.sandbox.folder();
    let dataset = Dataset::open(site.sandbox.dataset()).unwrap();
    let dataset = dataset.with_trust(folder.join("trust.toml")).with_signing_key(folder.join("owner.pem"));
    let producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
    let mut producer = obey_stored_rules(producer).start().await.unwrap();
    site.run(&OWNER, "rules", &RULE).succeeds();
    fs::remove_file(revision(&site.sandbox, 1)).unwrap();
    for expected in [ErrorKind::Conflict, ErrorKind::Corrupt] {
        let options = CycleOptions {
            tags: [("a".into(), "b".into())].into(),
            publish_tags: true,
            ..CycleOptions::default()
        };
        assert_eq!(producer.incremental_with(options, |_| Ok(())).await.unwrap_err().kind(), expected);
    }
}

#[test]
fn rules_outlast_adoption_a_new_key_and_a_repair() {
    let (sandbox, (private, key)) = (Sandbox::new(), key_pair([1; 32]));
    sandbox.file("owner.pem", private);
    sandbox
        .publish("1.csv", "icao,name\nEDDF,Frankfurt\n", &["--type", "Airport", "--key", "icao"])
        .succeeds();
    sandbox.run("rules", &RULE).succeeds();
    sandbox.run("set", &["EDDF", "name=Main"]).succeeds();
    let site = Site { sandbox, key };
    let trust = site.run(&[], "sign", &["--adopt", "--signing-key", "owner.pem"]).succeeds().stdout;
    site.sandbox.file("trust.toml", &trust);
    break_rule(&site).fails(3, &[BROKEN]);

    let (private, new_key) = key_pair([2; 32]);
    site.sandbox.file("owner.pem", private);
    site.sandbox
        .file("trust.toml", trust.replace(&site.key, &format!("{}\", second = \"{new_key}", site.key)));
    site.run(&OWNER, "sign", &[]).succeeds();
    site.sandbox.file("trust.toml", trust.replace(&site.key, &new_key));
    break_rule(&site).fails(3, &[BROKEN]);

    assert_eq!(unchecked(&site.sandbox), [0; 0]);
    let last = site.forge().to_string();
    site.run(&OWNER, "sign", &["--from", &last, "--yes"]).succeeds();
    break_rule(&site).fails(3, &[BROKEN]);
}

#[test]
fn the_rules_of_a_revoked_key_do_not_count_after_the_repair() {
    let site = Site::new();
    site.run(&OWNER, "rules", &RULE).succeeds();
    let before_theft = site.tail()["entry"].to_string();
    site.run(&OWNER, "rules", &["--clear"]).succeeds();
    let (trust, (private, new_key)) =
        (fs::read_to_string(site.sandbox.folder().join("trust.toml")).unwrap(), key_pair([2; 32]));
    site.sandbox.file("owner.pem", private);
    site.sandbox
        .file("trust.toml", trust.replace(&site.key, &format!("{}\", second = \"{new_key}", site.key)));
    site.run(&OWNER, "sign", &["--from", &before_theft, "--yes"]).succeeds();
    site.sandbox.file("trust.toml", trust.replace(&site.key, &new_key));
    site.run(&READER, "verify", &[]).succeeds();
    break_rule(&site).fails(3, &[BROKEN]);
}

mod busy {
    use super::*;

    #[test]
    fn rules_cannot_be_forged_swapped_replayed_or_deleted_even_before_a_version_names_them() {
        let site = Site::new();
        let file = |number| revision(&site.sandbox, number);
        site.run(&[], "rules", &RULE).fails(3, &["signed"]);
        site.run(&READER, "rules", &RULE).fails(3, &["key"]);
        assert!(!file(1).exists());
        site.run(&OWNER, "rules", &["--min-count", "1"]).succeeds();
        site.run(&OWNER, "rules", &RULE).succeeds();
        // Other entries pass the seal on.
        site.run(&OWNER, "sign", &[]).succeeds();
        let (older, newer) = (fs::read(file(1)).unwrap(), fs::read(file(2)).unwrap());

        fs::remove_file(file(2)).unwrap();
        break_rule(&site).fails(7, &["are missing"]);
        for other in [older.clone(), forged(2)] {
            fs::write(file(2), other).unwrap();
            break_rule(&site).fails(7, &["name"]);
        }
        fs::write(file(2), &newer).unwrap();
        let signature = String::from_utf8(newer).unwrap().lines().last().unwrap().to_owned() + "\n";
        for (later, reason) in [
            (older, "another name"),
            (forged(3), "not signed"),
            ([forged(3), signature.into()].concat(), "altered"),
        ] {
            fs::write(file(3), later).unwrap();
            break_rule(&site).fails(7, &[reason]);
        }
        site.run(&OWNER, "rules", &["--min-count", "1"]).fails(7, &["--clear"]);
        site.run(&OWNER, "rules", &[&["--clear"], &RULE[..]].concat()).succeeds();
        break_rule(&site).fails(3, &[BROKEN]);
    }
}
