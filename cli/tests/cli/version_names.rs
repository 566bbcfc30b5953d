//! Versions that are named as `latest` or by a time.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::future::BoxFuture;
use hollowcast::environment::{Clock, Environment};
use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::internal::producer::Remembered;
use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::{Dataset, Producer, Schema, Store, Version};
use hollowcast_records::ingest::Source;
use hollowcast_records::publication::{Input, InputOptions, Publisher, Typed};

use crate::support::Sandbox;

/// 2020-01-01T00:00:00Z, in milliseconds.
const START: u64 = 1_577_836_800_000;
const HOUR: u64 = 3_600_000;
/// The hour that a clock shows which is centuries ahead.
const AHEAD: u64 = 5_000_000;
/// A time between the hours 2 and 3.
const AFTER_TWO: &str = "2020-01-01T04:30+02:00";

/// A clock that stands half a second after an hour.
struct Hours(AtomicU64, Arc<dyn Clock>);

impl Clock for Hours {
    fn now(&self) -> SystemTime {
        UNIX_EPOCH + Duration::from_millis(START + self.0.load(Ordering::Relaxed) * HOUR + 500)
    }

    fn monotonic(&self) -> Duration {
        self.1.monotonic()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.1.sleep(duration)
    }
}

/// Publishes a version at each of these hours. Its one record has the number of the version.
async fn publish_at(dataset: Dataset, hours: impl IntoIterator<Item = u64>) {
    let clock = Arc::new(Hours(AtomicU64::new(0), Environment::system().clock));
    let dataset =
        dataset.with_environment(Environment { clock: Arc::clone(&clock) as _, ..Environment::system() });
    let keys = vec![Typed { type_name: None, value: vec!["id".to_owned()] }];
    let publisher =
        Publisher::new(InputOptions { type_name: Some("Item".into()), keys, ..InputOptions::default() });
    let builder = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
    let mut producer = Box::pin(publisher.stand_by(builder).unwrap().start()).await.unwrap();
    for (version, hour) in (1..).zip(hours) {
        clock.0.store(hour, Ordering::Relaxed);
        let value =
            Source::spooled("items.csv", &mut format!("id,n\na,{version}\n").as_bytes(), None).unwrap();
        let input = Input { sources: vec![Typed { type_name: None, value }], deletes: Vec::new() };
        let records = publisher.prepare_next(input, None, &Remembered::default()).unwrap();
        Box::pin(records.publish(&mut producer, CycleOptions::default(), &())).await.unwrap();
    }
    producer.stop().await;
}

fn four_hours() -> Sandbox {
    let sandbox = Sandbox::new();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(publish_at(Dataset::open(sandbox.dataset()).unwrap(), 1..=4));
    sandbox
}

#[test]
fn a_time_names_the_newest_version_that_was_published_by_then() {
    let sandbox = four_hours();
    let get = |name| sandbox.run("get", &["a", "--version", name]);
    for (name, version) in [
        ("newest", 4),
        (AFTER_TWO, 2),
        ("2019-12-31T22:30:00-0500", 3),
        ("2020-01-01 01:59:59", 1),
        ("2020-01-01T02:00:00Z", 2),
        ("2020-01-01T02:00:00.499Z", 1),
        ("2020-01-01T02:00:00.500Z", 2),
        ("2020-01-02", 4),
    ] {
        assert_eq!(get(name).succeeds().json()["n"], version, "{name}");
    }
    get("2020").fails(4, &["no version 2020"]);
    get("2020-02-30").fails(2, &["or a time such as"]);
    get("1969-01-01").fails(4, &["by 1969-01-01T00:00:00Z: the oldest is version 1"]);

    sandbox.run("snapshot", &[]).succeeds();
    sandbox.run("retain", &["--keep=1", "--max-age=0s"]).succeeds();
    get(AFTER_TWO)
        .fails(4, &["by 2020-01-01T02:30:00Z: the oldest is version 4, of 2020-01-01T04:00:00.500Z"]);
}

#[test]
fn a_version_without_a_readable_date_is_not_skipped() {
    let sandbox = four_hours();
    let manifests = fs::read_dir(sandbox.dataset().join("manifests")).unwrap();
    let mut manifests: Vec<_> = manifests.map(|file| file.unwrap().path()).collect();
    manifests.sort();
    fs::remove_file(&manifests[2]).unwrap();
    sandbox.run("pin", &["2020-01-01T03:30Z"]).fails(7, &["manifests/"]);
    sandbox.exports("id,n\na,1\n", &["--version=2020-01-01T01:30Z"]);
}

#[cfg(feature = "services")]
#[test]
fn every_route_takes_latest_and_a_time() {
    let sandbox = four_hours();
    sandbox.run("pin", &["3"]).succeeds();
    let mut command = sandbox.command("serve");
    let service =
        crate::support::service::Service::spawn(&sandbox, "serve", command.arg("--listen=127.0.0.1:0"));
    service.answers("/api/airports/Item/a", r#""n":3"#);
    let has = |path: &str, text: &str| {
        let answer = service.get(path);
        assert!(answer.contains(text), "{path} lacks {text}: {answer}");
    };
    for (name, number) in [("latest", 4), (AFTER_TWO, 2), ("2020-01-01+04:30%2B02", 2)] {
        for path in ["Item/a", "Item", "schema"] {
            for front in ["/api", ""] {
                has(
                    &format!("{front}/airports/{path}?version={name}"),
                    &format!("hollowcast-version: {number}"),
                );
            }
        }
        service.answers(
            &format!("/api/airports?before={name}"),
            &format!(r#""versions":[{{"version":{}"#, number - 1),
        );
        has(&format!("/airports/diff?from=1&to={name}"), &format!("/airports/diff/1/{number}"));
    }
    has(&format!("/api/airports/diff/{AFTER_TWO}/latest"), r#""from":2,"to":4"#);
    has(&format!("/airports/diff/{AFTER_TWO}/latest"), r#"name="from" value="2""#);
    for path in ["/api/airports/Item/a", "/airports/Item/a"] {
        has(&format!("{path}?version=2019-01-01"), "404 Not Found");
        has(&format!("{path}?version=yesterday"), "400 Bad Request");
    }
    has("/api/airports/Item/a?version=2999-01-01", r#""n":4"#);
    sandbox.publish("5.csv", "id,n\na,5\n", &[]).succeeds();
    has("/api/airports/Item/a?version=2999-01-01", r#""n":5"#);
}

mod busy {
    use super::*;

    #[test]
    fn every_command_takes_latest_and_a_time() {
        let sandbox = four_hours();
        let out = format!("--out={}", sandbox.folder().join("code").display());
        for (name, number) in [("latest", "4"), (AFTER_TWO, "2")] {
            for verb in ["export", "find", "schema", "stats", "verify"] {
                let print = |version| sandbox.run(verb, &["--version", version]).succeeds().stdout;
                assert_eq!(print(name), print(number), "{verb} {name}");
            }
            let diff = |version| sandbox.run("diff", &["1", version]).succeeds().stdout;
            assert_eq!(diff(name), diff(number));
            sandbox.run("generate go", &["--package=items", &out, "--version", name]).succeeds();
            for (verb, rest) in
                [("snapshot", &["--version", name][..]), ("pin", &[name]), ("watch", &["--until", name])]
            {
                let printed = sandbox.run(verb, rest).succeeds().stdout;
                assert!(printed.contains(&format!("version {number}")), "{verb} {name}: {printed}");
            }
        }
        sandbox.exports("id,n\na,4\n", &["--version=latest"]);
        sandbox.run("rollback", &[AFTER_TWO]).succeeds();
        sandbox.exports("id,n\na,2\n", &["--version=5"]);
    }

    #[tokio::test]
    async fn a_clock_that_was_ahead_hides_no_later_version() {
        let dataset = Store::memory().dataset("items").unwrap();
        let hour_of = |version| {
            if (10..20).contains(&version) || (100..200).contains(&version) { AHEAD } else { version }
        };
        Box::pin(publish_at(dataset.clone(), (1..=270).map(hour_of))).await;
        let chain = Chain::open(&dataset).await.unwrap();
        for (hour, version) in [(15, 9), (150, 99), (268, 268), (AHEAD, 270)] {
            let time = VersionName::At((START + hour * HOUR + 500).try_into().unwrap());
            assert_eq!(chain.resolve(time).await.unwrap(), Version(version), "hour {hour}");
        }
    }
}
