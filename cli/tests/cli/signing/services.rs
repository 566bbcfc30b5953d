//! The services with `trust` and `signing_key` in their configuration files.

use super::*;
use crate::support::service::Service;

const KEYS: &str = "trust = 'trust.toml'\nsigning_key = 'owner.pem'\n";
const UNCHECKED: &str = "is signed, but this program does not check its signatures";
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
fn the_fleet_shows_who_checks_signatures() {
    let site = Site::new();
    let listed = |count: usize| {
        crate::support::waiting::until(|| {
            let listed = site.run(&READER, "fleet", &["--json"]).json();
            if listed.as_array().unwrap().len() == count { Ok(listed) } else { Err(listed.to_string()) }
        })
    };
    let watch = |name| Service::spawn(&site.sandbox, name, site.command(&[], "watch").args(["--name", name]));
    let older = watch("a-older");
    listed(1);
    drop(older);
    // A report that does not tell has two empty bytes after the place.
    let report = fs::read_dir(site.sandbox.dataset().join("fleet"))
        .unwrap()
        .map(|file| file.unwrap().path())
        .min()
        .unwrap();
    let mut bytes = fs::read(&report).unwrap();
    assert_eq!(bytes.splice(18..20, [0, 0]).collect::<Vec<_>>(), [2, 0]);
    fs::write(report, bytes).unwrap();
    let careless = watch("b-careless");
    let reader =
        site.start("serve", &format!("datasets = ['data/airports']\ntrust = 'trust.toml'\n{LISTEN}"));
    let checks = |listed: &Value| [0_usize, 1, 2].map(|at| listed[at]["checks_signatures"].as_bool());
    assert_eq!(checks(&listed(3)), [None, Some(false), Some(true)]);

    let table = site.run(&[], "fleet", &[]).succeeds();
    let words: Vec<_> =
        table.stdout.lines().skip(1).filter_map(|row| row.split_whitespace().last()).collect();
    assert_eq!(words, ["unknown", "unchecked", "checked"], "{table:?}");
    assert!(table.stderr.contains("1 consumer does not check signatures"), "{table:?}");
    reader.answers("/readyz", "200 OK");
    let answer: Value =
        serde_json::from_str(reader.get("/api/airports/fleet").split_once("\r\n\r\n").unwrap().1).unwrap();
    assert_eq!(
        (checks(&answer["consumers"]), answer["is_signed"].as_bool()),
        ([None, Some(false), Some(true)], Some(true))
    );
    for words in ["Unknown whether it checks", "Does not check signatures", "Checks signatures"] {
        reader.answers("/airports/fleet", words);
    }
    reader.measures("hollowcast_trust_unchecked{dataset=\"airports\"} 0");
    assert!(careless.log().contains(UNCHECKED) && !reader.log().contains(UNCHECKED));
}

mod busy {
    use super::*;

    #[test]
    fn producer_and_controller_sign() {
        let site = Site::new();
        site.sandbox.file("2.csv", "icao,name\nEDDF,Rhein-Main\n");
        site.start("produce", &producer(KEYS)).logs("published version 3");
        assert!(site.run(&READER, "get", &["EDDF"]).succeeds().stdout.contains("Rhein-Main"));
        let _controller = site.start("rollout run", &controller(KEYS));
        let signer = crate::support::waiting::until(|| {
            let tail = site.tail();
            if tail["kind"] == "policy" {
                Ok(tail["signature"]["name"].clone())
            } else {
                Err(tail.to_string())
            }
        });
        assert_eq!(signer, "owner");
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
    fn a_reader_without_a_trust_file_does_not_claim_to_check() {
        let site = Site::new();
        let reader = site.start("serve", &format!("datasets = ['data/airports']\n{LISTEN}"));
        reader.answers("/airports", "<dt>Signature</dt><dd>Not checked</dd>");
        assert!(!reader.get("/metrics").contains("hollowcast_trust_entry{"));
        reader.measures("hollowcast_trust_unchecked{dataset=\"airports\"} 1");
        site.sandbox.file("2.csv", "icao,name\nEDDF,Rhein-Main\n");
        site.run(&OWNER, "publish", &["2.csv"]).succeeds();
        reader.answers("/api/airports/Airport/EDDF", "Rhein-Main");
        assert_eq!(reader.log().matches(UNCHECKED).count(), 1, "{}", reader.log());

        site.run(&OWNER, "sign", &["--off"]).succeeds();
        reader.answers("/metrics", "hollowcast_trust_unchecked{dataset=\"airports\"} 0");
    }

    #[test]
    fn a_reader_warns_as_soon_as_its_dataset_is_signed_also_if_its_trust_file_says_unsigned() {
        let site = Site::new();
        site.run(&OWNER, "sign", &["--off"]).succeeds();
        site.sandbox.file("old.toml", "[airports]\nunsigned = true\n");
        let reader =
            site.start("serve", &format!("datasets = ['data/airports']\ntrust = 'old.toml'\n{LISTEN}"));
        reader.answers("/readyz", "200 OK");
        reader.measures("hollowcast_trust_unchecked{dataset=\"airports\"} 0");
        assert!(!reader.log().contains(UNCHECKED));
        site.run(&[], "sign", &["--adopt", "--signing-key", "owner.pem"]).succeeds();
        reader.logs(UNCHECKED);
        reader.measures("hollowcast_trust_unchecked{dataset=\"airports\"} 1");
    }
}
