//! The services with `trust` and `signing_key` in their configuration files.

use super::*;
use crate::support::service::Service;

const KEYS: &str = "trust = 'trust.toml'\nsigning_key = 'owner.pem'\n";
const LISTEN: &str = "[http]\nlisten = '127.0.0.1:0'\n";

impl Site {
    /// The command `verb` with a configuration file.
    fn configured(&self, verb: &str, configuration: &str) -> Command {
        let mut command = self.program(&[]);
        command
            .args(verb.split(' '))
            .arg("--config")
            .arg(self.sandbox.file(&format!("{verb}.toml"), configuration));
        command
    }

    fn start(&self, verb: &str, configuration: &str) -> Service {
        Service::spawn(&self.sandbox, verb, &mut self.configured(verb, configuration))
    }
}

fn producer(keys: &str) -> String {
    format!("dataset = 'data/airports'\n{keys}{LISTEN}[source]\nfiles = ['2.csv']\n")
}

fn controller(keys: &str) -> String {
    format!("dataset = 'data/airports'\n{keys}[rollout]\nplan = 'canary:1h,100%'\n")
}

#[test]
fn producer_and_controller_sign() {
    let site = Site::new();
    site.sandbox.file("2.csv", "icao,name\nEDDF,Rhein-Main\n");
    site.start("produce", &producer(KEYS)).logs("published version 3");
    assert!(site.run(&READER, "get", &["EDDF"]).succeeds().stdout.contains("Rhein-Main"));
    let _controller = site.start("rollout run", &controller(KEYS));
    let signer = crate::support::waiting::until(|| {
        let tail = site.tail();
        if tail["kind"] == "policy" { Ok(tail["signature"]["name"].clone()) } else { Err(tail.to_string()) }
    });
    assert_eq!(signer, "owner");
}

/// The options of the store are then for the bucket alone, but the keys among them belong to the dataset.
#[cfg(feature = "s3")]
#[test]
fn a_producer_signs_a_local_dataset_whose_files_are_in_a_bucket() {
    let bucket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("endpoint = 'http://{}'", bucket.local_addr().unwrap());
    let store = format!("[store]\n{endpoint}\naccess_key_id = 'a'\nsecret_access_key = 'b'\n");
    let (site, configuration) = (Site::new(), producer(KEYS).replace("2.csv", "s3://bucket/2.csv") + &store);
    let checked = RunResult::from(site.configured("produce --check", &configuration).run_to_end()).succeeds();
    assert!(checked.stdout.contains("signs with owner.pem"), "{checked:?}");
}

#[test]
fn wrong_files_fail_the_start_of_each_service() {
    let site = Site::new();
    site.sandbox.file("broken.toml", "[airports");
    site.sandbox.file("other.toml", "[other]\nunsigned = true\n");
    site.sandbox.file("stranger.pem", key_pair([2; 32]).0);
    let reader = |url: &str, file: &str| format!("datasets = ['{url}']\ntrust = '{file}'\n{LISTEN}");
    let mut cases = vec![
        ("serve", reader("data/airports", "other.toml"), "other.toml"),
        ("serve", reader("data/airports", "absent.toml"), "absent.toml"),
        ("serve", reader("data/*", "broken.toml"), "broken.toml"),
    ];
    for (keys, named) in [
        (KEYS.replace("trust.toml", "broken.toml"), "broken.toml"),
        (KEYS.replace("owner.pem", "stranger.pem"), "this writer's key"),
        (KEYS.replace("owner.pem", ""), "needs a private key"),
    ] {
        cases.extend([("produce", producer(&keys), named), ("rollout run", controller(&keys), named)]);
    }
    for (verb, configuration, named) in cases {
        for check in [None, Some("--check")] {
            let result = RunResult::from(site.configured(verb, &configuration).args(check).run_to_end());
            assert!(result.code != 0 && result.stderr.contains(named), "{configuration}: {result:?}");
        }
    }
    let mut flagged = site.configured("serve", &reader("data/*", "broken.toml"));
    RunResult::from(flagged.args(["--check", "--trust", "trust.toml"]).run_to_end()).succeeds();
}

#[test]
fn a_reader_serves_only_listed_datasets_and_shows_what_it_trusts() {
    let site = Site::new();
    let mut planted = site.program(&[]);
    planted.args(["publish", "data/planted", "1.csv", "--type=Airport", "--key=icao"]);
    RunResult::from(planted.run_to_end()).succeeds();
    let valid = site.forge();
    let configuration = format!(
        "datasets = ['data/*']\ntrust = 'trust.toml'\nexec = 'echo hook has $(basename $HOLLOWCAST_TRUST)'\n{LISTEN}"
    );
    let checked = RunResult::from(site.configured("serve --check", &configuration).run_to_end()).succeeds();
    assert!(checked.stdout.contains("checks signatures against "), "{checked:?}");
    let reader = site.start("serve", &configuration);
    reader.answers("/api/airports/Airport/EDDF", "Frankfurt");
    reader.logs("a dataset is left out");
    reader.logs("hook has trust.toml");
    assert!(reader.get("/api/planted/Airport/EDDF").starts_with("HTTP/1.1 404"));
    reader.answers("/metrics", "hollowcast_refresh_failures_total{dataset=\"airports\",kind=\"untrusted\"}");
    reader.measures(&format!("hollowcast_trust_entry{{dataset=\"airports\",key=\"owner\"}} {valid}"));
    reader.answers("/metrics", "hollowcast_trust_signed_timestamp_seconds{dataset=\"airports\"} 1");
    reader.answers("/airports", "<dt>Signed by</dt><dd><bdi>owner</bdi>");
    reader.answers("/airports", ", signed by <bdi>owner</bdi>");
}

#[test]
fn a_reader_without_a_trust_file_does_not_claim_to_check() {
    let site = Site::new();
    let reader = site.start("serve", &format!("datasets = ['data/airports']\n{LISTEN}"));
    reader.answers("/airports", "<dt>Signature</dt><dd>Not checked</dd>");
    assert!(!reader.get("/metrics").contains("hollowcast_trust_entry{"));
}
