//! The datasets in `tests/released`, which earlier releases have written from the files in its `inputs`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use hollowcast::internal::signing::key_pair;
use serde_json::Value;

use crate::support::service::Service;
use crate::support::{RunResult, Sandbox};

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/released");
const TYPES: [&str; 2] = ["Product", "Sale"];

/// Copies of the datasets with this name, of all releases that have one.
fn copies(name: &str) -> Vec<Sandbox> {
    let datasets = fs::read_dir(RELEASED).unwrap().map(|release| release.unwrap().path().join(name));
    let copies: Vec<_> = datasets.filter(|dataset| dataset.exists()).map(copy).collect();
    assert!(!copies.is_empty(), "no release has a dataset {name}");
    copies
}

fn copy(dataset: PathBuf) -> Sandbox {
    let sandbox = Sandbox::new();
    println!("{} is a copy of {}", sandbox.dataset().display(), dataset.display());
    fs::create_dir(sandbox.dataset().parent().unwrap()).unwrap();
    assert!(Command::new("cp").arg("-R").args([dataset, sandbox.dataset()]).status().unwrap().success());
    sandbox
}

fn input(type_name: &str, version: u64) -> PathBuf {
    Path::new(RELEASED).join(format!("inputs/{type_name}-{version}.jsonl"))
}

fn sorted(json_lines: &str) -> Vec<Value> {
    let mut records: Vec<Value> =
        json_lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    records.sort_by_key(|record| ["id", "shop", "day"].map(|key| record[key].to_string()));
    records
}

/// Checks that the dataset has exactly the versions up to `newest`, each with the records of its input.
fn is_whole(sandbox: &Sandbox, newest: u64) {
    sandbox.run("verify", &[]).succeeds();
    assert_eq!(sandbox.versions(), (1..=newest).rev().collect::<Vec<_>>());
    for (version, type_name) in (1..=newest).flat_map(|version| TYPES.map(|name| (version, name))) {
        let options = ["--version", &version.to_string(), "--type", type_name, "--format", "jsonl"];
        let found = sandbox.run("export", &options).succeeds().stdout;
        let expected = fs::read_to_string(input(type_name, version)).unwrap();
        assert_eq!(sorted(&found), sorted(&expected), "{type_name} in version {version}");
    }
    // Unlike an export, a lookup needs the stored hashes of the keys.
    let product = sandbox.run("get", &["1099511627776", "--type", "Product", "--version", "1"]).succeeds();
    assert!(sorted(&fs::read_to_string(input("Product", 1)).unwrap()).contains(&product.json()));
}

fn publish(sandbox: &Sandbox, version: u64) {
    publish_with(sandbox, version, &[]).succeeds();
}

fn publish_with(sandbox: &Sandbox, version: u64, options: &[&str]) -> RunResult {
    let [products, sales] = TYPES.map(|name| format!("{name}={}", input(name, version).display()));
    sandbox.run("publish", &[&[products.as_str(), sales.as_str()], options].concat())
}

/// Checks that consumers of three parts together hold as many products as the input of the newest version.
fn has_parts(sandbox: &Sandbox, newest: u64, options: &[&str]) {
    let until = newest.to_string();
    let held = ["0/4", "1/4", "1/2"].map(|part| {
        let own = ["--type", "Product", "--part", part, "--until", &until, "--json"];
        sandbox.run("watch", &[&own[..], options].concat()).succeeds().json()["records"].as_u64().unwrap()
    });
    let products = fs::read_to_string(input("Product", newest)).unwrap().lines().count();
    assert_eq!(held.iter().sum::<u64>(), products as u64);
}

fn consumer(sandbox: &Sandbox, name: &str, options: &[&str]) -> Service {
    let mut command = sandbox.command("watch");
    Service::spawn(sandbox, name, command.args(["--json", "--heap", "--poll", "50ms"]).args(options))
}

#[track_caller]
fn reaches(consumer: &Service, version: u64) {
    consumer.logs(&format!("\"version\":{version}"));
}

/// `tests/golden/patches` has the four inputs, published with `--deltas fields`. Never change it.
#[test]
fn stored_patches_open_whole_and_are_continued() {
    let sandbox = copy(Path::new(RELEASED).join("../golden/patches"));
    is_whole(&sandbox, 4);
    publish(&sandbox, 5);
    is_whole(&sandbox, 5);
    assert_eq!(sandbox.delta_formats(), [2; 4]);
}

/// `tests/golden/parts` has the first two inputs, published with `--parts 4`. Never change it.
#[test]
fn stored_sums_of_parts_open_whole_and_are_continued() {
    let sandbox = copy(Path::new(RELEASED).join("../golden/parts"));
    is_whole(&sandbox, 2);
    publish(&sandbox, 3);
    is_whole(&sandbox, 3);
    has_parts(&sandbox, 3, &[]);
}

/// A copy of a signed dataset, with the paths of its settings.
struct Signed {
    sandbox: Sandbox,
    /// The trust file of the release.
    trust: String,
    /// A new private key, because the release has kept none.
    new_key: String,
    /// A trust file with both keys.
    wider_trust: String,
}

impl Signed {
    fn of_all_releases() -> Vec<Self> {
        let releases = fs::read_dir(RELEASED).unwrap().map(|release| release.unwrap().path());
        let all: Vec<_> = releases.filter(|release| release.join("signed").exists()).map(Self::of).collect();
        assert!(!all.is_empty());
        all
    }

    fn of(release: PathBuf) -> Self {
        let (sandbox, (private, public)) = (copy(release.join("signed")), key_pair([1; 32]));
        // A table has the name of the folder of its dataset.
        let trust = fs::read_to_string(release.join("trust.toml")).unwrap().replace("[signed]", "[airports]");
        let wider = trust.replace("publish = {", &format!("publish = {{ new = \"{public}\","));
        let [trust, new_key, wider_trust] =
            [("trust.toml", trust), ("new.pem", private), ("wider.toml", wider)]
                .map(|(name, content)| sandbox.file(name, content).display().to_string());
        Self { sandbox, trust, new_key, wider_trust }
    }

    fn as_reader(&self) -> [&str; 2] {
        ["--trust", &self.trust]
    }

    fn as_new_writer(&self) -> [&str; 4] {
        ["--trust", &self.wider_trust, "--signing-key", &self.new_key]
    }
}

#[test]
fn consumers_follow_signed_datasets_through_their_patches() {
    for signed in Signed::of_all_releases() {
        let (sandbox, keys) = (&signed.sandbox, signed.as_new_writer());
        assert_eq!(sandbox.delta_formats(), [2; 3]);
        let pin = |version: u64| {
            sandbox.run("pin", &[&[version.to_string().as_str()][..], &keys].concat()).succeeds();
        };
        pin(1);
        let whole = consumer(sandbox, "whole", &keys[..2]);
        let part = consumer(sandbox, "part", &[&keys[..2], &["--type", "Product", "--part", "1/2"]].concat());
        reaches(&whole, 1);
        reaches(&part, 1);
        // From here on, only the patches lead to later versions.
        fs::remove_dir_all(sandbox.dataset().join("snapshots")).unwrap();
        for version in 2..=4 {
            pin(version);
            reaches(&whole, version);
            reaches(&part, version);
        }
        for consumer in [whole, part] {
            assert_eq!(consumer.log().matches("\"route\":\"delta\"").count(), 3, "{}", consumer.log());
        }
    }
}

fn networks(version: u64) -> String {
    fs::read_to_string(Path::new(RELEASED).join(format!("inputs/Network-{version}.csv"))).unwrap()
}

fn has_networks(sandbox: &Sandbox) {
    sandbox.run("verify", &[]).succeeds();
    for version in [1, 2] {
        sandbox.exports(&networks(version), &["--version", &version.to_string()]);
    }
    for (address, site) in [("net=192.0.2.200", "Graz"), ("net=2001:DB8::7", "Kyoto")] {
        assert_eq!(sandbox.run("find", &["--containing", address]).succeeds().json()["site"], site);
    }
}

fn obeys_its_rules(sandbox: &Sandbox) {
    sandbox.run("set", &["192.0.2.0/25", "weight=0"]).fails(3, &["stored rule", "weight>0"]);
    sandbox.run("set", &["192.0.2.0/25", "site=Lima"]).fails(3, &["stored rule", "unique"]);
    sandbox.run("set", &["192.0.2.0/25", "site=Bergen"]).succeeds();
    sandbox.exports(&networks(2).replace("Oslo", "Bergen"), &[]);
}

#[test]
fn addresses_and_stored_rules_keep_their_meaning() {
    for sandbox in copies("networks") {
        has_networks(&sandbox);
        obeys_its_rules(&sandbox);
    }
}

#[test]
fn unfilled_fields_and_rules_for_periods_keep_their_meaning() {
    let inputs = Path::new(RELEASED).join("inputs");
    for sandbox in copies("periods") {
        sandbox.run("verify", &[]).succeeds();
        let first = sandbox.run("export", &["--version", "1", "--format", "jsonl"]).succeeds().stdout;
        assert_eq!(sorted(&first), sorted(&fs::read_to_string(input("Period", 1)).unwrap()));
        let fields =
            sandbox.run("schema", &["--readers", "--json"]).succeeds().json()["types"][0]["fields"].clone();
        let unfilled = fields.as_array().unwrap().iter().filter(|field| field["filled"] != true);
        assert_eq!(unfilled.map(|field| &field["name"]).collect::<Vec<_>>(), ["Period.quota"]);

        // The loss was accepted, so it needs no option.
        let lines = inputs.join("Period-2.txt").display().to_string();
        let periods = fs::read_to_string(input("Period", 2)).unwrap();
        let ending_at = |end: &str| {
            sandbox.publish("next.jsonl", &periods.replace(r#""to":10"#, end), &["--declare", &lines])
        };
        ending_at(r#""to":11"#).fails(3, &["stored rule", "overlap"]);
        ending_at(r#""to":9"#).succeeds();
        sandbox.run("set", &["1", "to=10"]).succeeds();
    }
}

#[test]
fn mirrors_open_whole_and_refuse_writers_until_they_are_promoted() {
    for sandbox in copies("mirror") {
        has_networks(&sandbox);
        assert!(sandbox.run("pin", &["1"]).stderr.contains("is a mirror"));
        sandbox.run("mirror", &["--promote"]).succeeds();
        obeys_its_rules(&sandbox);
    }
}

/// The products of an input, without the column that the dataset `packed` omits.
fn products_without_price(version: u64) -> Vec<Value> {
    let mut products = sorted(&fs::read_to_string(input("Product", version)).unwrap());
    for product in &mut products {
        product.as_object_mut().unwrap().remove("price").unwrap();
    }
    products
}

#[test]
fn packed_snapshots_omissions_and_limits_on_removals_keep_their_meaning() {
    for sandbox in copies("packed") {
        assert_eq!(sandbox.snapshot_formats()[0], 3);
        let third = fs::read_to_string(input("Product", 3)).unwrap();
        sandbox.publish("next.jsonl", &third, &["--include=note"]).succeeds();
        sandbox.run("verify", &[]).succeeds();
        for version in 1..=3 {
            let found = sandbox.run("export", &["--version", &version.to_string(), "--format", "jsonl"]);
            assert_eq!(sorted(&found.succeeds().stdout), products_without_price(version));
        }
        let without = |removed| third.split_inclusive('\n').skip(removed).collect::<String>();
        sandbox.publish("next.jsonl", &without(6), &[]).fails(3, &["stored rule", "remove"]);
        sandbox.publish("next.jsonl", &without(5), &[]).succeeds();
    }
}

#[test]
fn a_failed_publish_keeps_the_time_of_the_stored_success() {
    let sandbox = copy(Path::new(RELEASED).join("4829b6dd/periods"));
    sandbox.run("publish", &["absent.csv"]).fails(3, &["absent.csv"]);
    let outcome = fs::read_to_string(sandbox.dataset().join("hints/publish")).unwrap();
    assert!(outcome.contains("\nsucceeded 1799035054991\nfailed "), "{outcome}");
}

#[test]
fn reports_refusals_and_failed_runs_keep_their_meaning() {
    for sandbox in copies("operated") {
        let json = |verb| sandbox.run(verb, &["--json"]).json();
        let report = &json("fleet")[0];
        assert_eq!([&report["name"], &report["host"], &report["ring"]], ["serve", "release", "canary"]);
        assert_eq!(report["version"], 2);

        let has_finding = |kind: &str, part: &str| {
            let status = json("status");
            let finding = status["findings"].as_array().unwrap().iter().find(|it| it["kind"] == kind);
            assert!(finding.is_some_and(|it| it["message"].as_str().unwrap().contains(part)), "{status}");
        };
        has_finding("refused", "24 records fail `id<0`");
        // A refusal hides the outcome of the same run.
        fs::remove_dir_all(sandbox.dataset().join("refusals")).unwrap();
        has_finding("publish_failed", "tests@release");
    }
}

#[test]
fn holds_retention_periods_and_checked_references_keep_their_meaning() {
    for sandbox in copies("held") {
        sandbox.run("verify", &[]).succeeds();
        let price = || sandbox.run("get", &["1", "--type", "Offer"]).succeeds().json()["price"].clone();
        assert_eq!(price(), 20);
        let status = sandbox.run("status", &["--json"]).json();
        assert_eq!(status["retention"]["max_age_seconds"], 36_500_u64 * 24 * 3600);
        sandbox.run("unpin", &[]).fails(5, &["nobody has declared version 4 good"]);
        sandbox.run("unpin", &["4"]).succeeds();
        assert_eq!(price(), 2);

        assert!(!sandbox.run("versions", &[]).succeeds().stdout.contains("no_dangling"));
        sandbox.run("set", &["1", "brand=none", "--type", "Offer", "--no-dangling"]).fails(3, &["1 to none"]);
        sandbox.run("set", &["1", "brand=bolt", "--type", "Offer", "--no-dangling"]).succeeds();
    }
}

mod busy {
    use super::*;

    #[test]
    fn pinned_datasets_open_whole_and_take_a_further_version() {
        for sandbox in copies("pinned") {
            is_whole(&sandbox, 4);
            let consumer = consumer(&sandbox, "consumer", &[]);
            reaches(&consumer, 3);
            publish(&sandbox, 5);
            for version in [2, 1, 4] {
                sandbox.run("pin", &[&version.to_string()]).succeeds();
                reaches(&consumer, version);
            }
            sandbox.run("unpin", &["latest"]).succeeds();
            reaches(&consumer, 5);
            is_whole(&sandbox, 5);
        }
    }

    /// `tests/golden/packed-snapshots` has the four inputs, published with `--packed --parts 4`. Never change it.
    #[test]
    fn stored_packed_snapshots_open_whole_and_are_continued() {
        let sandbox = copy(Path::new(RELEASED).join("../golden/packed-snapshots"));
        is_whole(&sandbox, 4);
        publish(&sandbox, 5);
        is_whole(&sandbox, 5);
        has_parts(&sandbox, 5, &[]);
        let formats = sandbox.snapshot_formats();
        assert!(!formats.is_empty() && formats.iter().all(|&format| format == 3), "{formats:?}");
    }

    #[test]
    fn datasets_in_a_rollout_open_whole_and_roll_out_a_further_version() {
        for sandbox in copies("rollout") {
            is_whole(&sandbox, 4);
            let canary = consumer(&sandbox, "canary", &["--ring", "canary"]);
            reaches(&canary, 4);
            let status = sandbox.run("rollout status", &["--json"]).succeeds().json();
            let versions: Vec<_> =
                status["rings"].as_array().unwrap().iter().map(|ring| &ring["version"]).collect();
            assert_eq!(versions, [3, 3, 4], "everyone, 10%, canary");
            let other = consumer(&sandbox, "other", &[]);
            reaches(&other, 3);
            for _ in 0..2 {
                sandbox.run("rollout promote", &[]).succeeds();
            }
            reaches(&other, 4);
            publish(&sandbox, 5);
            reaches(&canary, 5);
            is_whole(&sandbox, 5);
        }
    }

    #[test]
    fn signed_datasets_open_whole_and_in_parts_with_their_trust_file() {
        for signed in Signed::of_all_releases() {
            let sandbox = &signed.sandbox;
            is_whole(sandbox, 4);
            let verified = sandbox.run("verify", &signed.as_reader()).succeeds().stdout;
            assert!(verified.contains("signatures checked: release signed"), "{verified}");
            has_parts(sandbox, 4, &signed.as_reader());

            let trust = fs::read_to_string(&signed.trust).unwrap();
            let (table, _) = trust.split_once("publish = ").unwrap();
            fs::write(&signed.trust, format!("{table}publish = {{ other = \"{}\" }}", key_pair([2; 32]).1))
                .unwrap();
            sandbox.run("verify", &signed.as_reader()).fails(7, &["does not list"]);
        }
    }

    #[test]
    fn signed_datasets_take_a_further_version_only_from_a_trusted_key() {
        for signed in Signed::of_all_releases() {
            let (sandbox, keys) = (&signed.sandbox, signed.as_new_writer());
            publish_with(sandbox, 5, &[]).fails(3, &["the dataset is signed"]);
            publish_with(sandbox, 5, &[&signed.as_reader()[..], &keys[2..]].concat())
                .fails(3, &["does not list"]);
            publish_with(sandbox, 5, &keys).succeeds();
            is_whole(sandbox, 5);
            sandbox.run("verify", &keys[..2]).succeeds();
            assert_eq!(sandbox.delta_formats(), [2; 4]);
            has_parts(sandbox, 5, &keys[..2]);
        }
    }
}
