//! Rules that are stored with a dataset.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;

use hollowcast::internal::rules::{self, Rule, UnverifiedRevision};
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::producer::{CycleOptions, Memory, ProducerBuilder};
use hollowcast::{Dataset, ErrorKind, Producer, Schema};
use hollowcast_records::ingest::Source;
use hollowcast_records::publication::{Edit, Input, InputOptions, Publisher, Typed, obey_stored_rules};
use serde_json::{Value, json};

use crate::support::Sandbox;
use crate::support::waiting::WithDeadline;

const ITEMS: &str = "id,sku,price\n1,A,5\n2,B,6\n3,C,7\n4,D,8\n";
const PRICED: [&str; 2] = ["--require", "price>0"];
const BROKEN: &str = "stored rule require price>0: type Item: 1 record fails `price>0`";

/// A dataset with one version, and then these rules.
fn with_rules(rules: &[&str]) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("items.csv", ITEMS, &["--type", "Item", "--key", "id"]).succeeds();
    sandbox.run("rules", rules).succeeds();
    sandbox
}

pub(crate) fn revision(sandbox: &Sandbox, number: u64) -> PathBuf {
    sandbox.dataset().join(format!("rules/{number:020}"))
}

/// The lines of `rules` after its heading.
fn shown(sandbox: &Sandbox) -> Vec<String> {
    sandbox.run("rules", &[]).succeeds().stdout.lines().skip(1).map(|line| line.trim().to_owned()).collect()
}

/// The versions that the rules have not checked, newest first.
pub(crate) fn unchecked(sandbox: &Sandbox) -> Vec<u64> {
    let versions = sandbox.run("versions", &["--json"]).succeeds().json();
    let marked = versions.as_array().unwrap().iter().filter(|version| version["unchecked"] == true);
    marked.map(|version| version["version"].as_u64().unwrap()).collect()
}

#[test]
fn each_command_obeys_the_rules_and_no_flag_loosens_them() {
    let sandbox = with_rules(&["--require", "price>0", "--max-shrink", "1"]);
    let free = ITEMS.replace(",5", ",0");
    sandbox.publish("a.csv", &free, &[]).fails(3, &[BROKEN]);
    sandbox.publish("a.csv", &free, &["--require", "price>=0", "--accept-break"]).fails(3, &[BROKEN]);
    sandbox.change("--upsert", "a.csv", "id,sku,price\n9,Z,0\n", &[]).fails(3, &[BROKEN]);
    sandbox.change("--merge", "a.csv", "id,price\n1,-1\n", &[]).fails(3, &[BROKEN]);
    sandbox.run("set", &["1", "price=0"]).fails(3, &[BROKEN]);
    let shrinks = ["stored rule max-shrink 1", "2 fewer"];
    sandbox.run("delete", &["1", "2", "--max-shrink", "100%", "--allow-shrink"]).fails(3, &shrinks);
    sandbox.change("--delete", "keys.txt", "1\n2\n", &[]).fails(3, &shrinks);
    sandbox.publish("a.csv", "id,sku,price\n", &["--allow-empty"]).fails(3, &shrinks[..1]);
    sandbox
        .publish("a.csv", &ITEMS.replace("price", "cost"), &["--drop-type", "Item"])
        .fails(3, &["does not fit"]);
    let dry_run = sandbox.publish("a.csv", &free, &["--dry-run"]);
    assert!(dry_run.code == 3 && dry_run.stdout.contains(BROKEN), "{dry_run:?}");
    sandbox.run("set", &["1", "price=99", "--require", "price<10"]).fails(3, &["price<10"]);

    sandbox.publish("a.csv", ITEMS, &[]).succeeds();
    assert_eq!(sandbox.versions(), [1], "new rules make no version");
    sandbox.run("delete", &["1"]).succeeds();
    assert_eq!((sandbox.versions(), unchecked(&sandbox)), (vec![2, 1], vec![]));
}

#[test]
fn each_check_can_be_stored() {
    for (rule, value, file) in [
        ("--min-count", "Item=4", ITEMS.replace("4,D,8\n", "")),
        ("--max-change", "20%", format!("{ITEMS}5,E,9\n")),
        ("--max-removed", "20%", ITEMS.replace("4,D", "5,D")),
        ("--max-field-change", "sku=0", ITEMS.replace('A', "Z")),
        ("--unique", "sku", ITEMS.replace('A', "B")),
    ] {
        let sandbox = with_rules(&[rule, value]);
        sandbox.publish("a.csv", &file, &[]).fails(3, &[&format!("stored rule {} {value}:", &rule[2..])]);
        sandbox.publish("a.csv", &ITEMS.replace('8', "9"), &[]).succeeds();
    }
}

#[test]
fn a_limit_on_removed_keys_is_stored() {
    let sandbox = with_rules(&[]);
    sandbox.run("rules", &["--max-removed=Lake=1"]).fails(2, &["no type Lake"]);
    assert_eq!(sandbox.run("rules", &["--max-removed=50%"]).succeeds().stderr, "");
    sandbox.run("rules", &["--max-removed=25%"]).succeeds();
    assert_eq!(shown(&sandbox), ["--max-removed 25%"]);
    sandbox.run("delete", &["1", "2", "--max-removed=100%"]).fails(3, &["stored rule max-removed 25%"]);
    sandbox.run("delete", &["1"]).succeeds();
}

#[test]
fn rules_are_added_replaced_and_removed() {
    let sandbox = with_rules(&[]);
    assert_eq!(sandbox.run("rules", &[]).stdout, "no rules\n");
    let odd = "sku!=\"it's 100% ä\"";
    sandbox.run("rules", &["--require", odd, "--max-shrink", "10%", "--max-shrink", "Item=1"]).succeeds();
    let added = sandbox.run("rules", &["--unique", "sku", "--max-shrink", "20%", "--message", "two\nlines"]);
    added.fails(0, &["warning: Spark cannot check --unique sku"]);
    let quoted = r#"--require 'sku!="it'\''s 100% ä"'"#;
    assert_eq!(shown(&sandbox), ["--max-shrink Item=1", quoted, "--max-shrink 20%", "--unique sku"]);
    let json = sandbox.run("rules", &["--unique", "sku", "--json"]).succeeds().json();
    assert_eq!((&json["revision"], &json["message"]), (&json!(2), &json!("two\nlines")));
    assert_eq!(json["rules"][1], json!({"check": "require", "value": odd}));

    sandbox.run("rules", &["--remove", "--unique", "price"]).fails(4, &["no rule --unique price"]);
    sandbox.run("rules", &["--remove", "--require", odd, "--unique", "sku"]).succeeds();
    assert_eq!(shown(&sandbox), ["--max-shrink Item=1", "--max-shrink 20%"]);
    sandbox.run("rules", &["--clear"]).succeeds();
    sandbox.run("delete", &["1", "2", "3"]).succeeds();
    assert!(sandbox.run("log", &[]).stdout.contains("rules revision 4"));
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_rule_is_tried_on_the_newest_version() {
    Sandbox::new().run("rules", &PRICED).fails(4, &[]);
    let sandbox = with_rules(&[]);
    for wrong in [
        &["--require", "cost>0"][..],
        &["--min-count", "Shop=1"],
        &["--no-dangling"],
        &["--allow-shrink"],
        &["--remove"],
    ] {
        sandbox.run("rules", wrong).fails(2, &[]);
    }
    let tried = sandbox.run("rules", &["--require", "price>5", "--min-count", "9", "--dry-run"]);
    assert!(
        tried.code == 3 && tried.stdout.contains("1 record fails") && tried.stdout.contains("too few"),
        "{tried:?}"
    );
    sandbox.run("rules", &["--require", "price>4", "--dry-run"]).succeeds();
    assert!(!sandbox.dataset().join("rules").exists());
    sandbox.run("rules", &["--require", "price>5"]).fails(0, &["the newest version violates the rules"]);
    sandbox.publish("a.csv", ITEMS, &[]).fails(3, &["price>5"]);
    sandbox.run("set", &["1", "price=6"]).succeeds();
}

#[test]
fn people_who_set_rules_at_once_lose_none() {
    let sandbox = with_rules(&[]);
    let rules: Vec<_> = (10..16).map(|price| format!("price!={price}")).collect();
    let started: Vec<_> = rules
        .iter()
        .map(|rule| sandbox.command("rules").args(["--require", rule]).stdout(Stdio::null()).start())
        .collect();
    for mut process in started {
        assert!(process.status().success());
    }
    let mut found = shown(&sandbox);
    found.sort();
    assert_eq!(found, rules.iter().map(|rule| format!("--require '{rule}'")).collect::<Vec<_>>());
}

#[test]
fn a_skip_and_a_rollback_are_marked_and_the_rules_outlast_retention() {
    let sandbox = with_rules(&PRICED);
    sandbox.run("set", &["1", "price=0", "--skip-rules"]).fails(2, &["--message"]);
    sandbox.run("set", &["1", "price=0", "--skip-rules", "--message", "a gift"]).succeeds();
    assert!(sandbox.run("log", &[]).stdout.contains("rules skipped: a gift"));
    sandbox.run("set", &["1", "price=1", "--tag", "hollowcast.rules=9 x checked"]).succeeds();
    sandbox.run("pin", &["2"]).succeeds();
    sandbox.run("unpin", &["latest"]).succeeds();
    sandbox.run("rollback", &["2"]).succeeds();
    assert_eq!(unchecked(&sandbox), [4, 2]);
    assert_eq!(sandbox.run("versions", &[]).stdout.matches("not checked by the rules").count(), 2);
    sandbox.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    sandbox.run("set", &["2", "price=0"]).fails(3, &[BROKEN]);
}

async fn store(dataset: &Dataset, rule: &str) {
    rules::change(dataset, "ada", "", &|_| Ok(vec![Rule::from(rule)])).await.unwrap();
}

#[tokio::test]
async fn a_rule_of_a_later_release_refuses_and_is_kept() {
    let sandbox = with_rules(&[]);
    for rule in ["max-age 3d", "no-dangling Item", "max-shrink half"] {
        store(&Dataset::open(sandbox.dataset()).unwrap(), rule).await;
        sandbox.run("set", &["1", "price=9"]).fails(3, &[&format!("cannot check the stored rule {rule}")]);
        sandbox.run("rules", &PRICED).fails(0, &[&format!("do not know --{rule}")]);
        assert_eq!(shown(&sandbox).len(), 2);
    }
}

fn builder(dataset: &Dataset) -> ProducerBuilder {
    Producer::builder(dataset, Schema::default()).memory(Memory::Heap)
}

async fn set_price(producer: &mut Producer, price: u32) -> hollowcast::Result<()> {
    let state = Arc::clone(producer.state());
    let records =
        Edit::new(state.schema(), &state.tables()[0])?.set("1", &[("price".into(), price.to_string())])?;
    Box::pin(records.publish(producer, CycleOptions::default(), &())).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_producer_of_the_library_obeys_on_request_and_is_marked_otherwise() {
    let sandbox = with_rules(&PRICED);
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let mut producer = obey_stored_rules(builder(&dataset)).start().await.unwrap();
    assert_eq!(set_price(&mut producer, 0).await.unwrap_err().kind(), ErrorKind::Invalid);
    set_price(&mut producer, 1).await.unwrap();
    assert!(producer.state().tags().is_empty(), "consumers see only the tags of the writer");
    producer.stop().await;
    let mut producer = builder(&dataset).skip_stored_rules("a gift").start().await.unwrap();
    set_price(&mut producer, 0).await.unwrap();
    producer.stop().await;
    assert_eq!(unchecked(&sandbox), [3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_version_costs_one_request_and_a_change_outlasts_lost_answers() {
    let objects = Arc::new(FaultyStore::new(1, Faults::none()));
    let dataset = faulty::dataset(&objects, "items", hollowcast::environment::Environment::system());
    let requests = || {
        let requests = objects.requests().into_iter().filter(|request| request.contains("items/rules"));
        let count = requests.count();
        objects.forget_requests();
        count
    };
    let keys = vec!["id".parse().unwrap()];
    let options = InputOptions { type_name: Some("Item".to_owned()), keys, ..InputOptions::default() };
    let value = Source::spooled("items.csv", &mut ITEMS.as_bytes(), None).unwrap();
    let input = Input { sources: vec![Typed { type_name: None, value }], deletes: Vec::new() };
    let draft = Publisher::new(options).draft(builder(&dataset), |_| Ok(input)).await.unwrap();
    Box::pin(draft.publish(CycleOptions::default())).await.unwrap();
    assert_eq!(requests(), 1);

    objects.set(Faults { create_fails_after: 100, ..Faults::none() });
    store(&dataset, "require price>0").await;
    objects.set(Faults::none());
    assert_eq!(rules::history(&dataset).await.unwrap().len(), 1);
    let mut producer = obey_stored_rules(builder(&dataset)).start().await.unwrap();
    set_price(&mut producer, 1).await.unwrap();
    requests();
    set_price(&mut producer, 2).await.unwrap();
    assert_eq!(requests(), 1);
}

pub(crate) fn sample() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/golden/rules-1")
}

#[test]
fn the_committed_sample_is_read_and_no_changed_byte_of_its_rules_passes() {
    let (sandbox, sample) = (Sandbox::new(), sample());
    let run = |verb| {
        let mut command = sandbox.program();
        command.args([verb, "items", "--json", "--trust", "trust.toml"]).current_dir(&sample);
        serde_json::from_slice::<Value>(&command.run_to_end().stdout).unwrap()
    };
    let rules = json!([{"check": "max-shrink", "value": "10%"}, {"check": "require", "value": "price>0"}]);
    assert_eq!(run("rules")["rules"], rules);
    assert_eq!(run("verify")["clean"], true);
    assert_eq!(
        run("versions").as_array().unwrap().iter().map(|row| row["unchecked"] == true).collect::<Vec<_>>(),
        [true, false]
    );

    let bytes = fs::read(sample.join("items/rules/00000000000000000001")).unwrap();
    let signature = String::from_utf8_lossy(&bytes).find("\nsignature ").unwrap();
    for at in 0..=signature {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert!(UnverifiedRevision::decode(&damaged).is_err(), "byte {at}");
        assert!(UnverifiedRevision::decode(&bytes[..at]).is_err(), "{at} bytes");
    }
}

#[cfg(feature = "services")]
mod services {
    use super::*;
    use crate::support::service::Service;

    fn produce(sandbox: &Sandbox, source: &str) -> Service {
        let configuration =
            format!("dataset = 'data/airports'\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{source}\n");
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        Service::spawn(sandbox, "producer", command.current_dir(sandbox.folder()))
    }

    #[test]
    fn a_live_producer_of_a_command_obeys_new_rules() {
        let sandbox = with_rules(&[]);
        let service = produce(&sandbox, "command = 'cat items.csv'\nevery = '200ms'");
        service.logs("unchanged, version 1");
        sandbox.run("rules", &PRICED).succeeds();
        fs::rename(sandbox.file("new.csv", ITEMS.replace(",5", ",0")), sandbox.folder().join("items.csv"))
            .unwrap();
        service.logs(BROKEN);
        assert_eq!(sandbox.versions(), [1]);
    }

    mod busy {
        use super::*;

        #[test]
        fn the_page_shows_the_rules_and_marks_versions() {
            let sandbox = with_rules(&PRICED);
            let service =
                Service::spawn(&sandbox, "serve", sandbox.command("serve").args(["--listen", "127.0.0.1:0"]));
            service.answers("/airports", "require price&gt;0");
            assert!(!service.get("/airports").contains("Not checked by"));
            sandbox.run("rules", &["--unique", "sku"]).succeeds();
            sandbox.run("set", &["1", "price=0", "--skip-rules", "--message", "a gift"]).succeeds();
            service.answers("/airports", "unique sku");
            service.answers("/airports", "Not checked by the rules");
        }
    }

    mod slow {
        use super::*;

        #[test]
        fn a_refused_file_is_published_once_its_rule_is_removed() {
            let sandbox = with_rules(&[]);
            let service = produce(&sandbox, "files = ['items.csv']");
            service.logs("unchanged, version 1");
            sandbox.run("rules", &PRICED).succeeds();
            sandbox.file("items.csv", ITEMS.replace(",5", ",0"));
            service.logs(BROKEN);
            assert_eq!(sandbox.versions(), [1]);
            sandbox.run("rules", &["--clear"]).succeeds();
            service.logs("published version 2");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_producer_that_cannot_check_the_rules_must_skip_them() {
    let sandbox = with_rules(&PRICED);
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let mut producer = builder(&dataset).start().await.unwrap();
    let refusal = set_price(&mut producer, 7).await.unwrap_err().to_string();
    assert!(refusal.contains("obey_stored_rules") && refusal.contains("skip_stored_rules"), "{refusal}");
    assert!(sandbox.run("status", &[]).stdout.contains("this producer cannot check"));
    producer.stop().await;
    let mut producer = builder(&dataset).skip_stored_rules("a repair").start().await.unwrap();
    set_price(&mut producer, 7).await.unwrap();
    producer.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_publisher_keeps_the_choice_of_its_producer_to_skip_the_rules() {
    let sandbox = with_rules(&PRICED);
    let producer = builder(&Dataset::open(sandbox.dataset()).unwrap()).skip_stored_rules("a gift");
    let standby = Publisher::new(InputOptions::default()).stand_by(producer).unwrap();
    let mut producer = Box::pin(standby.start()).await.unwrap();
    set_price(&mut producer, 0).await.unwrap();
    producer.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_producer_notices_rules_that_it_cannot_check() {
    let sandbox = with_rules(&PRICED);
    sandbox.run("rules", &["--clear"]).succeeds();
    let mut producer = builder(&Dataset::open(sandbox.dataset()).unwrap()).start().await.unwrap();
    set_price(&mut producer, 7).await.unwrap();
    sandbox.run("rules", &PRICED).succeeds();
    for _ in 0..2 {
        let refusal = set_price(&mut producer, 0).await.unwrap_err().to_string();
        assert!(refusal.contains("the dataset has stored rules"), "{refusal}");
    }
    sandbox.run("rules", &["--clear"]).succeeds();
    set_price(&mut producer, 8).await.unwrap();
    producer.stop().await;
}

mod busy {
    use super::*;

    #[test]
    fn damaged_and_missing_rules_stop_writers_but_no_rollback() {
        let damages: [fn(&Path); 4] = [
            |file| fs::write(file, fs::read_to_string(file).unwrap().replace(">0", ">1")).unwrap(),
            |file| fs::write(file, fs::read_to_string(file).unwrap().replace("rules 1", "rules 2")).unwrap(),
            |file| fs::write(file, vec![b'x'; 300_000]).unwrap(),
            |file| fs::remove_dir_all(file.parent().unwrap()).unwrap(),
        ];
        for damage in damages {
            let sandbox = with_rules(&PRICED);
            sandbox.run("set", &["1", "price=9"]).succeeds();
            damage(&revision(&sandbox, 1));
            sandbox.run("rollback", &["1"]).succeeds();
            sandbox.run("unpin", &["latest"]).succeeds();
            for (verb, rest) in [
                ("set", &["1", "price=2"][..]),
                ("verify", &[]),
                ("rules", &[]),
                ("rules", &["--min-count", "1"]),
            ] {
                sandbox.run(verb, rest).fails(7, &["rules/00000000000000000001"]);
            }
            assert_eq!(unchecked(&sandbox), [3]);
            sandbox.run("set", &["1", "price=3", "--skip-rules", "--message", "urgent"]).succeeds();
            sandbox.run("rules", &["--clear", "--require", "price>0"]).succeeds();
            sandbox.run("set", &["1", "price=0"]).fails(3, &[BROKEN]);
        }
    }
}
