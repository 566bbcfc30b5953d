//! `publish --from`, and `diff` of two datasets.

use hollowcast::internal::signing::key_pair;
use serde_json::{Value, json};

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const FIRST: &str = "id,price\na,1\nb,2\nc,3\n";
const SECOND: &str = "id,price\na,1\nb,20\nd,4\n";

/// Two datasets with the same name, which both begin with the records [`FIRST`].
struct Stages {
    staging: Sandbox,
    production: Sandbox,
    source: String,
}

impl Stages {
    fn new() -> Self {
        let (staging, production) = (Sandbox::new(), Sandbox::new());
        staging.publish("1.csv", FIRST, &["--type=Item", "--key=id"]).succeeds();
        let stages = Self { source: staging.dataset().display().to_string(), staging, production };
        stages.promote(&[]).succeeds();
        stages
    }

    fn promote(&self, rest: &[&str]) -> RunResult {
        self.production.run("publish", &[&["--from", self.source.as_str()], rest].concat())
    }

    fn diff(&self, rest: &[&str]) -> RunResult {
        self.production.run("diff", &[&[self.source.as_str()], rest].concat())
    }

    fn newest(&self) -> Value {
        self.production.run("versions", &["--json"]).json()[0].take()
    }
}

#[test]
fn a_version_arrives_as_a_delta_with_its_origin_and_without_positions() {
    let stages = Stages::new();
    let tags = ["--tag=postgres.position=0/16B3748", "--tag=hollowcast.fed_by=postgres"];
    stages.staging.publish("2.csv", SECOND, &tags).succeeds();
    let counts = json!({"Item": {"added": 1, "removed": 1, "changed": 1, "fields": {"price": 1}}});
    assert_eq!(stages.diff(&["--summary", "--json"]).json(), counts);
    assert_eq!(
        stages.diff(&["--json"]).lines()[0]["fields"],
        json!([{"field": "price", "from": 2, "to": 20}])
    );
    assert_eq!(stages.diff(&["--other-version=1"]).succeeds().stdout, "");
    let changes = json!({"Item": {"added": 1, "removed": 1, "changed": 1}});
    assert_eq!(stages.promote(&["--dry-run", "--json"]).json()["changes"], changes);
    assert_eq!(stages.production.versions(), [1]);

    assert!(stages.promote(&["--tag=ticket=7", "--json"]).succeeds().json()["bytes"]["delta"].is_u64());
    stages.production.exports(SECOND, &[]);
    let source = stages.staging.dataset().canonicalize().unwrap();
    assert_eq!(
        stages.newest()["tags"],
        json!({"hollowcast.from": source, "hollowcast.from_version": "2", "ticket": "7"})
    );
    assert_eq!(stages.diff(&["--version=1", "--summary", "--json"]).json(), counts);
    assert_eq!(stages.promote(&[]).stdout, "unchanged, version 2\n");
}

#[tokio::test]
async fn a_new_target_has_its_own_identity() {
    let Stages { staging, production, .. } = Stages::new();
    let mut ids = Vec::new();
    for sandbox in [staging, production] {
        let dataset = hollowcast::Dataset::open(sandbox.dataset()).unwrap();
        ids.push(hollowcast::internal::loader::Chain::open(&dataset).await.unwrap().entry().dataset);
    }
    assert_ne!(ids[0], ids[1]);
}

#[test]
fn a_held_source_needs_a_version_and_the_safeguards_of_the_target_apply() {
    let stages = Stages::new();
    stages.staging.publish("2.csv", SECOND, &["--hold-back=untested"]).succeeds();
    stages.promote(&[]).fails(2, &["untested", "--from-version"]);
    assert_eq!(stages.promote(&["--from-version=1"]).stdout, "unchanged, version 1\n");
    stages.production.run("rules", &["--require=price<10"]).succeeds();
    stages.promote(&["--from-version=latest"]).fails(3, &["price<10"]);
    let forced = ["--from-version=2", "--skip-rules", "--message=sale", "--plan=canary:1h,100%", "--json"];
    assert!(stages.promote(&forced).succeeds().json()["rollout"].is_object());
}

#[test]
fn new_types_and_fields_arrive_and_missing_ones_are_refused() {
    let stages = Stages::new();
    let Stages { staging, production, .. } = &stages;
    let (wider, sales) = ("id,price,stock\na,1,5\nb,2,6\n", "item,day\na,1\nb,1\n");
    staging.publish("2.csv", wider, &[]).succeeds();
    staging
        .publish("sales.csv", sales, &["--type=Sale", "--no-key", "--new-type", "--reference=Sale.item=Item"])
        .succeeds();
    assert!(stages.diff(&[]).succeeds().stderr.contains("the schemas differ"));
    stages.promote(&["--no-dangling"]).succeeds();
    production.exports(wider, &["--type=Item"]);
    production.exports(sales, &["--type=Sale"]);
    assert!(!stages.diff(&[]).succeeds().stderr.contains("the schemas differ"));

    stages.promote(&["--from-version=1"]).fails(3, &["lacks the type Sale", "--drop-type Sale"]);
    stages
        .promote(&["--from-version=1", "--drop-type=Sale"])
        .fails(3, &["fields: stock;", "--allow-missing=stock"]);
    stages.promote(&["--from-version=1", "--drop-type=Sale", "--allow-missing"]).succeeds();
    production.exports("id,price,stock\na,1,\nb,2,\nc,3,\n", &[]);
    stages.promote(&["--from-version=1", "--drop-type=Item"]).succeeds();
    production.exports(FIRST, &[]);
}

#[test]
fn a_field_of_another_type_needs_a_break() {
    let (stages, staged) = (Stages::new(), "id,price,stock,weight\na,1,5,low\n");
    stages.staging.publish("2.csv", staged, &[]).succeeds();
    stages.production.publish("2.csv", "id,price,weight,stock\na,1,9,5\n", &[]).succeeds();
    stages.promote(&[]).fails(3, &["Item.weight", "--accept-break"]);
    stages.promote(&["--accept-break"]).succeeds();
    stages.production.exports(staged, &[]);
}

#[test]
fn each_dataset_is_checked_against_its_own_trust_file() {
    let stages = Stages::new();
    stages.staging.publish("2.csv", SECOND, &[]).succeeds();
    let adopt = |sandbox: &Sandbox, seed| {
        let key = format!("--signing-key={}", sandbox.file("key.pem", key_pair([seed; 32]).0).display());
        let trust = sandbox.run("sign", &["--adopt", &key]).succeeds().stdout;
        (key, sandbox.file("trust.toml", trust).display().to_string())
    };
    let ((_, theirs), (key, ours)) = (adopt(&stages.staging, 1), adopt(&stages.production, 2));
    stages.promote(&[&key, "--trust", &ours]).fails(7, &["--from-trust"]);
    stages.promote(&[&key, "--trust", &ours, "--from-trust", &theirs]).succeeds();
    stages.production.exports(SECOND, &["--trust", &ours]);
    assert_eq!(stages.diff(&["--trust", &ours, "--other-trust", &theirs]).succeeds().stdout, "");
}

#[test]
fn a_mirror_is_a_source_and_many_nested_records_stay_equal() {
    let (staging, mirror, production) = (Sandbox::new(), Sandbox::new(), Sandbox::new());
    for step in [7, 11] {
        let line = |id: u32| format!("{{\"id\":{id},\"tags\":[{{\"on\":{}}}]}}\n", id.is_multiple_of(step));
        let lines: String = (step..1000 + step).map(line).collect();
        staging
            .publish("1.jsonl", &lines, &["--type=Item", "--key=id", "--parts=4", "--deltas=fields"])
            .succeeds();
        RunResult::from(staging.command("mirror").arg(mirror.dataset()).run_to_end()).succeeds();
        RunResult::from(production.command("publish").arg("--from").arg(mirror.dataset()).run_to_end())
            .succeeds();
        assert_eq!(production.run("export", &["--sorted"]).succeeds().stdout, lines);
    }
}

#[test]
fn options_that_do_not_apply_are_refused() {
    let stages = Stages::new();
    for option in ["1.csv", "--type=Item", "--upsert=1.csv", "--decimal-comma", "--widen"] {
        stages.promote(&[option]).fails(2, &["cannot be used with"]);
    }
    stages.production.publish("1.csv", FIRST, &["--from-version=1"]).fails(2, &["--from-version"]);
    stages.promote(&["--from-version=9"]).fails(4, &[&stages.source, "no version 9"]);
    stages.diff(&["1"]).fails(2, &["--other-version"]);
    stages.production.run("diff", &["--version=1"]).fails(2, &["second dataset"]);
}

#[test]
fn diff_warns_if_it_matches_records_by_different_keys() {
    let (sandbox, other, records) = (Sandbox::new(), Sandbox::new(), "x,y,v\n1,2,a\n2,1,b\n");
    sandbox.publish("1.csv", records, &["--type=Item", "--key=x,y"]).succeeds();
    other.publish("1.csv", records, &["--type=Item", "--key=y,x"]).succeeds();
    let other = other.dataset().display().to_string();
    let warns = |rest: &[&str]| sandbox.run("diff", rest).succeeds().stderr.contains("from (x, y) to (y, x)");
    assert!(warns(&[&other]));
    sandbox.run("publish", &["--from", &other, "--accept-break"]).succeeds();
    assert!(warns(&["1", "2"]));
    assert!(!sandbox.run("diff", &[&other]).succeeds().stderr.contains("warning"));
}

#[cfg(feature = "s3")]
#[test]
fn a_source_with_its_own_access_key_does_not_get_the_session_token_of_the_target() {
    use std::io::{BufRead, BufReader, Write};

    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = server.local_addr().unwrap();
    let (sender, requests) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for mut client in server.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok);
            let _ = sender.send(lines.take_while(|line| !line.is_empty()).collect::<String>());
            let _ = client.write_all(b"HTTP/1.0 403 Forbidden\r\n\r\n");
        }
    });
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", FIRST, &["--type=Item", "--key=id"]).succeeds();
    let common = format!(
        "endpoint=http://{endpoint} allow_http=true region=us-east-1 access_key_id=target secret_access_key=dummy \
         session_token=target"
    );
    for (verb, source, flag) in
        [("publish", "--from=s3://data/x", "--from-option"), ("diff", "s3://data/x", "--other-option")]
    {
        let mut rest = vec![source, flag, "access_key_id=source"];
        rest.extend(common.split(' ').flat_map(|option| ["--store-option", option]));
        sandbox.run(verb, &rest).fails(3, &["403"]);
        let sent: String = requests.try_iter().collect();
        assert!(sent.contains("Credential=source/") && !sent.contains("target"), "{sent}");
    }
}
