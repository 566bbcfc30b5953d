//! What the commands say about a dataset with a long history.

use std::fs::{self, File};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use hollowcast::environment::{Environment, PausableClock};
use hollowcast::internal::prelude::*;
use hollowcast::producer::Memory;
use hollowcast::{Dataset, Producer, Schema, Version};
use serde_json::Value;

use crate::support::Sandbox;
#[cfg(feature = "services")]
use crate::support::service::Service;

/// Publishes these versions as breaks, each of which takes one of the 64 snapshots for good.
fn break_at(sandbox: &Sandbox, versions: std::ops::RangeInclusive<u32>) {
    for version in versions {
        let column = if version % 2 == 0 { "--column=n=Text" } else { "--column=n=Int64" };
        let message = format!("--message={}", "a long explanation ".repeat(8));
        let options = ["--type=Item", "--key=id", "--accept-break", column, &message];
        sandbox.publish("items.csv", &format!("id,n\n1,{version}\n"), &options).succeeds();
    }
}

fn column(rows: &Value, name: &str) -> Vec<Value> {
    rows.as_array().unwrap().iter().map(|row| row[name].clone()).collect()
}

/// Runs a command with a pseudo-terminal as its output, and returns the rows of its table.
#[cfg(target_os = "linux")]
fn on_a_terminal(sandbox: &Sandbox, verb: &str) -> Vec<String> {
    use crate::support::RunResult;
    use crate::support::waiting::WithDeadline;

    let program = sandbox.program().get_program().to_str().unwrap().to_owned();
    let line = format!("'{program}' {verb} '{}'", sandbox.dataset().display());
    let output = std::process::Command::new("script").args(["-qec", &line, "/dev/null"]).run_to_end();
    let text = RunResult::from(output).succeeds().stdout;
    assert!(text.lines().all(|line| line.chars().count() <= 100), "{text}");
    assert!(text.contains("these are the newest 30; pass --limit"), "{text}");
    let numbers = text.lines().filter_map(|line| line.split_whitespace().next());
    numbers.filter(|word| word.parse::<u64>().is_ok()).map(str::to_owned).collect()
}

#[cfg(feature = "services")]
fn serve(sandbox: &Sandbox) -> Service {
    Service::spawn(sandbox, "serve", sandbox.command("serve").args(["--listen=127.0.0.1:0", "--poll=50ms"]))
}

/// Deletes the object at `place` in a folder of the dataset, and returns its name.
fn delete_by_hand(sandbox: &Sandbox, folder: &str, place: usize) -> String {
    let files = fs::read_dir(sandbox.dataset().join(folder)).unwrap();
    let mut names: Vec<_> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    let name = format!("{folder}/{}", names[place]);
    fs::remove_file(sandbox.dataset().join(&name)).unwrap();
    name
}

/// Checks the history and the web page of a dataset with 66 versions, whose log has dropped the snapshots of 2 and 3.
fn readers_reach_all_versions(sandbox: &Sandbox) {
    let lines = Value::from(sandbox.run("history", &["1", "--json"]).succeeds().lines());
    assert_eq!(column(&lines, "version"), (1..=66).rev().collect::<Vec<u64>>());
    assert_eq!(sandbox.run("get", &["1", "--version=3"]).succeeds().json()["n"], 3);
    #[cfg(feature = "services")]
    {
        let service = serve(sandbox);
        service.answers("/api/airports/Item/1?version=3", r#""n":3"#);
        service.answers("/api/airports/Item/1/history", r#""oldest":1,"is_complete":true"#);
    }
}

#[test]
fn a_pin_warns_if_each_route_lacks_an_object() {
    let sandbox = Sandbox::new();
    // With so many records, a small delta does not make a snapshot due.
    let rows: Vec<_> = (0..3000_u64).map(|id| format!("{id},{}", id.pow(3))).collect();
    sandbox
        .publish("items.csv", &format!("id,n\n{}\n", rows.join("\n")), &["--type=Item", "--key=id"])
        .succeeds();
    for version in 2..=5 {
        sandbox.run("set", &["1", &format!("n={version}")]).succeeds();
    }
    sandbox.run("snapshot", &["--version=3"]).succeeds();
    assert_eq!(sandbox.snapshot_formats().len(), 2);
    let warns = |version: &str, object: &str| {
        let problem = format!("a new host cannot load version {version}, because {object} is missing");
        let said = sandbox.run("pin", &[version]).succeeds().stderr;
        assert!(said.contains(&problem), "{said}");
    };

    delete_by_hand(&sandbox, "snapshots", 1);
    assert!(!sandbox.run("pin", &["3", "--ring=detour"]).succeeds().stderr.contains("is missing"));
    warns("4", &delete_by_hand(&sandbox, "manifests", 3));
    warns("2", &delete_by_hand(&sandbox, "deltas", 0));
    warns("1", &delete_by_hand(&sandbox, "snapshots", 0));
}

#[cfg(feature = "services")]
async fn old_versions_are_forgotten(last: u64, polled_page: &str) {
    let sandbox = Sandbox::new();
    for number in 1..=3 {
        let options = ["--type=Item", "--key=id", &format!("--message=release {number}")];
        sandbox.publish("items.csv", &format!("id,n\n1,{number}\n"), &options).succeeds();
    }
    sandbox.run("pin", &["3"]).succeeds();
    let service = serve(&sandbox);
    service.answers("/api/airports", "release 1");
    let builder = Producer::builder(&Dataset::open(sandbox.dataset()).unwrap(), Schema::default());
    let mut producer = builder.memory(Memory::Heap).start().await.unwrap();
    for version in 4..=last {
        // A rollback to the pinned version would move the consumers.
        producer.rollback(Version(if version == 5 { 1 } else { version - 2 })).await.unwrap();
        // A service that falls far behind reads everything again.
        if version % 30 == 0 {
            service.answers(polled_page, &format!(r#""version":{version},"#));
        }
    }
    producer.stop().await;

    service.answers("/api/airports?limit=1", "release 3");
    delete_by_hand(&sandbox, "manifests", 1);
    service.answers("/api/airports?before=3", "release 1");
    assert!(!service.get("/api/airports?before=3").contains("release 2"));
}

#[test]
fn a_mirror_deletes_the_reports_of_consumers_that_are_gone_semantics_14() {
    let sandbox = Sandbox::new();
    break_at(&sandbox, 1..=1);
    let mirror = sandbox.folder().join("copy/airports");
    let copy = || sandbox.run("mirror", &[mirror.to_str().unwrap()]).succeeds();
    copy();
    fs::create_dir(mirror.join("fleet")).unwrap();
    let reports = [23, 25].map(|hours: u64| {
        let path = mirror.join(format!("fleet/{hours:016x}"));
        File::create(&path)
            .unwrap()
            .set_modified(SystemTime::now() - Duration::from_secs(hours * 3600))
            .unwrap();
        path
    });
    copy();
    assert_eq!(reports.map(|path| path.exists()), [true, false]);
}

mod busy {
    use super::*;

    #[test]
    fn a_forgotten_pin_is_explained_and_a_full_log_loses_no_version_semantics_14() {
        let sandbox = Sandbox::new();
        break_at(&sandbox, 1..=1);
        sandbox.run("pin", &["1", "--ring=legacy"]).succeeds();
        break_at(&sandbox, 2..=66);

        let table = sandbox.run("versions", &[]).succeeds().stdout;
        assert_eq!(table.lines().count(), 67);
        let entries = column(&sandbox.run("log", &["--json"]).json(), "entry");
        let newest = column(&sandbox.run("log", &["--limit=2", "--json"]).json(), "entry");
        assert_eq!(newest, entries[entries.len() - 2..]);
        assert_eq!(column(&sandbox.run("versions", &["--limit=2", "--json"]).json(), "version"), [66, 65]);
        let status = sandbox.run("status", &["--json"]).json();
        assert_eq!(column(&status["notes"], "kind"), ["pin_blocks_retention"]);
        assert!(
            status["notes"][0]["message"].as_str().unwrap().contains("ring legacy is pinned at version 1")
        );
        #[cfg(target_os = "linux")]
        {
            let (versions, log) = (on_a_terminal(&sandbox, "versions"), on_a_terminal(&sandbox, "log"));
            assert_eq!((versions.len(), versions[0].as_str()), (30, "66"));
            assert_eq!((log.len(), log[29].clone()), (30, entries.len().to_string()));
        }

        readers_reach_all_versions(&sandbox);
        sandbox.run("pin", &["2", "--ring=legacy"]).succeeds();
        sandbox.run("rollback", &["3", "--accept-break"]).succeeds();
        sandbox.run("verify", &[]).succeeds();
    }

    #[cfg(feature = "services")]
    #[tokio::test]
    async fn a_service_keeps_an_old_history_until_a_period_is_stated_semantics_14() {
        use hollowcast::producer::CycleOptions;

        let sandbox = Sandbox::new();
        let dataset = Dataset::open(sandbox.dataset()).unwrap();
        let clock =
            Arc::new(PausableClock::starting_at(SystemTime::now() - Duration::from_secs(30 * 24 * 3600)));
        let environment = Environment { clock, ..dataset.environment().clone() };
        let builder = Producer::builder(&dataset.with_environment(environment), Schema::default());
        let mut producer = builder.memory(Memory::Heap).start().await.unwrap();
        for version in 1..=100 {
            let tags = [("number".to_owned(), version.to_string())].into();
            let options =
                CycleOptions { tags, publish_tags: true, snapshot: true, ..CycleOptions::default() };
            producer.cycle_with(options, |_| Ok(())).await.unwrap();
        }
        producer.stop().await;
        sandbox.publish("items.csv", "id,n\n1,1\n", &["--type=Item", "--key=id", "--new-type"]).succeeds();
        assert_eq!(sandbox.versions()[0], 101);
        let configuration =
            "dataset = 'data/airports'\nsource.files = ['items.csv']\nhttp.listen = '127.0.0.1:0'";
        sandbox.file("produce.toml", configuration);
        let mut command = sandbox.program();
        command.current_dir(sandbox.folder()).args(["produce", "--config=produce.toml"]);
        let service = Service::spawn(&sandbox, "produce", &mut command);
        service.logs("no retention period is stated");
        let is_unset = || sandbox.run("status", &["--json"]).stdout.contains("retention_unset");
        assert!(is_unset());
        sandbox.run("retain", &["--max-age=90d"]).succeeds();
        assert!(!is_unset());
        assert!(sandbox.run("retain", &[]).succeeds().stderr.contains("current within 90d"));
        assert_eq!(sandbox.versions().last(), Some(&1));
    }

    #[cfg(feature = "services")]
    #[tokio::test]
    async fn serve_forgets_old_versions_and_reads_them_again_for_a_page() {
        old_versions_are_forgotten(270, "/api/airports?limit=1").await;
    }

    #[tokio::test]
    async fn a_team_without_retention_is_told() {
        let sandbox = Sandbox::new();
        let publish = |number: u32| {
            sandbox
                .publish("items.csv", &format!("id,n\n1,{number}\n"), &["--type=Item", "--key=id"])
                .succeeds()
                .stderr
        };
        assert_eq!([publish(1), publish(2)].iter().find(|notes| notes.contains("retain")), None);
        // A rollback is the shortest way to publish a version, and can do so a month ago.
        let dataset = Dataset::open(sandbox.dataset()).unwrap();
        let clock =
            Arc::new(PausableClock::starting_at(SystemTime::now() - Duration::from_secs(30 * 24 * 3600)));
        let environment = Environment { clock, ..dataset.environment().clone() };
        let builder = Producer::builder(&dataset.with_environment(environment), Schema::default());
        let mut producer = builder.memory(Memory::Heap).start().await.unwrap();
        for version in 3..=110 {
            producer.rollback(Version(2 - version % 2)).await.unwrap();
        }
        producer.stop().await;

        sandbox.run("unpin", &["latest"]).succeeds();
        let note = sandbox.run("set", &["1", "n=3"]).succeeds().stderr;
        assert!(note.contains("of the 111 stored versions; schedule `hollowcast retain`"), "{note}");
        let status = sandbox.run("status", &["--json"]).succeeds().json();
        assert_eq!(column(&status["notes"], "kind"), ["retention_due"]);
        // The first two versions are of today, and their age would keep all later ones.
        sandbox.run("retain", &["--max-age=0s"]).succeeds();
        assert!(!publish(4).contains("retain"));
    }
}

mod slow {
    use super::*;

    #[cfg(feature = "services")]
    #[tokio::test]
    async fn serve_forgets_old_versions_while_a_dashboard_polls_a_later_page() {
        old_versions_are_forgotten(330, "/api/airports?limit=1&before=1000").await;
    }
}
