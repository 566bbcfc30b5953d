//! `mirror`, and the steps of docs/mirrors.md while consumers run.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use hollowcast::consumer::{Memory, Wait};
use hollowcast::dynamic::DynamicValue;
use hollowcast::internal::log::TailObject;
use hollowcast::internal::mirror::MirrorStatus;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::WebServer;
use hollowcast::{Consumer, Dataset, Store};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, ObjectStore};
use tokio::runtime::Runtime;

use crate::guide::{follow_in, page};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

/// Serves the files of a folder.
#[derive(Debug)]
struct Files(LocalFileSystem);

#[async_trait]
impl WebServer for Files {
    async fn get(&self, path: &Path, options: GetOptions) -> object_store::Result<GetResult> {
        self.0.get_opts(path, options).await
    }
}

/// A refresh may fail, but the lookup must not.
fn look_up(runtime: &Runtime, consumer: &Consumer, prices: &mut Vec<i64>) {
    let _ = runtime.block_on(consumer.refresh());
    let state = consumer.state();
    let record = state.records("Price").unwrap().get("T-1").unwrap().unwrap();
    let Ok(Some(DynamicValue::Struct(price))) = record.get("price") else { panic!("there is no price") };
    let Ok(Some(DynamicValue::Int(price))) = price.get("value") else { panic!("the price is null") };
    prices.push(price);
    prices.dedup();
}

#[test]
fn the_page_moves_the_producer_and_all_consumers_without_a_failed_lookup() {
    let (sandbox, runtime) = (Sandbox::new(), Runtime::new().unwrap());
    let (_inside, folder) = (runtime.enter(), sandbox.folder());
    let start = |dataset: &Dataset, host: &str| {
        let builder =
            Consumer::builder(dataset).memory(Memory::Mapped(Some(folder.join(host)))).wait(Wait::Never);
        runtime.block_on(builder.start()).unwrap()
    };
    let open = |region: &str| Dataset::open(folder.join(region).join("prices")).unwrap();
    let server = Arc::new(Files(LocalFileSystem::new_with_prefix(folder).unwrap()));
    let web = Store::web("https://cdn.example.com", server).dataset("www/prices").unwrap();
    let (mut direct, mut over_http, mut is_moved, mut prices) = (None, None, false, [Vec::new(), Vec::new()]);
    follow_in(&sandbox, &page("docs/mirrors.md"), || {
        if !is_moved && folder.join("west/prices/log/00000000000002000001").exists() {
            // The new process starts before the old one ends, with the same state directory.
            (direct, is_moved) = (Some(start(&open("west"), "host")), true);
        }
        if folder.join("www/prices").exists() {
            look_up(&runtime, direct.get_or_insert_with(|| start(&open("east"), "host")), &mut prices[0]);
            look_up(&runtime, over_http.get_or_insert_with(|| start(&web, "edge")), &mut prices[1]);
        }
    });
    // The mirror in the west has never had the price 20.
    assert_eq!(prices, [[19, 20, 19, 21], [19, 20, 19, 21]]);
}

fn mirror(sandbox: &Sandbox, arguments: &[&str]) -> RunResult {
    sandbox.program().current_dir(sandbox.folder()).arg("mirror").args(arguments).run_to_end().into()
}

fn publish(sandbox: &Sandbox, name: &str) {
    let content = format!("icao,name\nEDDF,{name}\n");
    sandbox.publish("1.csv", &content, &["--type", "Airport", "--key", "icao"]).succeeds();
}

#[test]
fn mistakes_are_explained_and_json_has_these_members() {
    let (sandbox, both) = (Sandbox::new(), ["data/airports", "copy/airports"]);
    mirror(&sandbox, &both).fails(4, &["data/airports"]);
    assert!(!sandbox.folder().join("copy").exists());
    publish(&sandbox, "Frankfurt");
    mirror(&sandbox, &["data/airports"]).fails(2, &["TO"]);
    mirror(&sandbox, &[both[0], both[1], "--promote"]).fails(2, &["--promote"]);
    mirror(&sandbox, &["data/airports", "copy/other"]).fails(3, &["end with /airports"]);
    mirror(&sandbox, &["data/airports", "./data/airports/"]).fails(3, &["itself"]);
    mirror(&sandbox, &["data/airports", "--promote"]).fails(3, &["is no mirror"]);
    let copied = mirror(&sandbox, &[both[0], both[1], "--json", "--store-option=region=x"]).succeeds().json();
    let members: Vec<_> = copied.as_object().unwrap().keys().collect();
    assert_eq!(
        members,
        [
            "bytes",
            "changed",
            "dataset",
            "deleted",
            "entry",
            "generation",
            "newest",
            "objects",
            "replaced",
            "version"
        ]
    );
    assert_eq!((&copied["objects"], &copied["entry"]), (&2.into(), &2.into()));
    mirror(&sandbox, &[both[1], both[0], "--follow"]).fails(3, &["check the order"]);
    let promoted = mirror(&sandbox, &[both[1], "--promote", "--json"]).succeeds().json();
    assert_eq!(
        promoted,
        serde_json::json!({ "changed": true, "entry": 2_000_001, "newest": 1, "last_copied": 2 })
    );
    mirror(&sandbox, &[both[0], both[1], "--accept-replaced"]).fails(5, &["was promoted"]);
}

/// Runs `check` and `verify` on the mirror.
fn diagnoses(sandbox: &Sandbox, rest: &[&str]) -> [RunResult; 2] {
    let copy = sandbox.folder().join("copy/airports");
    ["check", "verify"].map(|verb| sandbox.program().arg(verb).arg(&copy).args(rest).run_to_end().into())
}

#[track_caller]
fn both_say(sandbox: &Sandbox, code: i32, parts: &[&str]) {
    for result in diagnoses(sandbox, &[]) {
        let has = |part: &&str| result.stdout.contains(part) || result.stderr.contains(part);
        assert!(result.code == code && parts.iter().all(has), "{result:?}");
    }
}

#[test]
fn check_and_verify_tell_the_role_and_the_age_of_a_mirror() {
    let (sandbox, both) = (Sandbox::new(), ["data/airports", "copy/airports"]);
    publish(&sandbox, "Frankfurt");
    mirror(&sandbox, &both).succeeds();
    assert!(sandbox.run("check", &["--json"]).succeeds().json()["mirror"].is_null());
    both_say(&sandbox, 0, &["is a mirror at entry 2, version 1", "a new host can start"]);

    let path = sandbox.folder().join("copy/airports/mirror/tail");
    let mut tail = TailObject::decode(&fs::read(&path).unwrap().into()).unwrap();
    tail.confirmed_at -= Duration::from_secs(7200);
    fs::write(&path, tail.encode()).unwrap();
    both_say(&sandbox, 0, &[", 2h ", "warning: the mirror is stale"]);
    for result in diagnoses(&sandbox, &["--json"]) {
        let status = &result.json()["mirror"];
        assert!(status["age_seconds"].as_u64() >= Some(7200) && status["can_start"] == true, "{status}");
    }
    fs::write(&path, "").unwrap();
    both_say(&sandbox, 7, &["mirror/tail is missing or damaged", "cannot start from it over HTTP"]);
    mirror(&sandbox, &both).succeeds();
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    mirror(&sandbox, &both).fails(4, &["has no log"]);
    both_say(&sandbox, 0, &["refuses its source"]);
    mirror(&sandbox, &[both[1], "--promote"]).succeeds();
    both_say(&sandbox, 0, &["is promoted"]);
}

#[test]
fn check_and_verify_fail_if_a_new_host_of_any_ring_cannot_start() {
    let (sandbox, runtime) = (Sandbox::new(), Runtime::new().unwrap());
    publish(&sandbox, "Frankfurt");
    publish(&sandbox, "Rhein-Main");
    sandbox.run("snapshot", &[]).succeeds();
    sandbox.run("pin", &["1", "--ring=late"]).succeeds();
    mirror(&sandbox, &["data/airports", "copy/airports"]).succeeds();
    let copy = sandbox.folder().join("copy/airports");
    let mut snapshots: Vec<_> =
        fs::read_dir(copy.join("snapshots")).unwrap().map(|file| file.unwrap().path()).collect();
    snapshots.sort();
    // The first snapshot and a delta still lead to version 2.
    let aside = sandbox.folder().join("aside");
    fs::rename(&snapshots[1], &aside).unwrap();
    assert_eq!(diagnoses(&sandbox, &[]).map(|result| result.code), [0, 7]);
    fs::rename(&aside, &snapshots[1]).unwrap();

    let sample = || runtime.block_on(MirrorStatus::read(&Dataset::open(&copy).unwrap(), 0)).unwrap().unwrap();
    assert!(sample().is_sampled && sample().obstacle.is_none());
    let mut bytes = fs::read(&snapshots[0]).unwrap();
    bytes.iter_mut().rev().take(64).for_each(|byte| *byte ^= 1);
    for damaged in [&bytes[..], &bytes[..bytes.len() - 1]] {
        fs::write(&snapshots[0], damaged).unwrap();
        both_say(&sandbox, 7, &["is a mirror", "a new host cannot start", "snapshots/"]);
    }
    assert!(sample().obstacle.is_some());
}

mod busy {
    use super::*;

    #[cfg(feature = "services")]
    #[test]
    fn a_follower_copies_a_pin_while_it_lacks_a_snapshot() {
        let (sandbox, both) = (Sandbox::new(), ["data/airports", "copy/airports"]);
        publish(&sandbox, "Frankfurt");
        publish(&sandbox, "Rhein-Main");
        sandbox.run("snapshot", &[]).succeeds();
        // The copy of a snapshot that is cut short never ends well.
        let snapshots = fs::read_dir(sandbox.dataset().join("snapshots")).unwrap();
        fs::write(snapshots.map(|file| file.unwrap().path()).max().unwrap(), "cut").unwrap();
        let mut command = sandbox.program();
        command.current_dir(sandbox.folder()).arg("mirror").args(both).args(["--follow", "--poll=50ms"]);
        let follower = Service::spawn(&sandbox, "mirror", &mut command);
        follower.logs("a snapshot is still being copied");
        follower.logs("cannot be copied; trying again");

        sandbox.run("pin", &["1"]).succeeds();
        follower.logs("no version to copy; a snapshot is still being copied");
        let found =
            sandbox.program().current_dir(sandbox.folder()).args(["get", both[1], "EDDF"]).run_to_end();
        let found = RunResult::from(found).succeeds().stdout;
        assert!(found.contains("Frankfurt"), "{found}");
    }

    #[cfg(feature = "services")]
    #[test]
    fn a_follower_alerts_until_a_person_accepts_the_source_and_ends_with_the_promotion() {
        let (sandbox, both) = (Sandbox::new(), ["data/airports", "copy/airports"]);
        let mut command = sandbox.program();
        command.current_dir(sandbox.folder()).arg("mirror").args(both);
        let follower = Service::spawn(
            &sandbox,
            "mirror",
            command.args(["--follow", "--poll=50ms", "--listen=127.0.0.1:0", "--log=info"]),
        );
        follower.logs("trying again");
        publish(&sandbox, "Frankfurt");
        follower.logs("entry 2, version 1");
        publish(&sandbox, "Frankfurt am Main");
        follower.answers("/metrics", "hollowcast_mirror_version{dataset=\"airports\"} 2");
        follower.measures("hollowcast_mirror_refusing{dataset=\"airports\"} 0");
        assert!(follower.get("/metrics").contains("hollowcast_mirror_lag_seconds{dataset=\"airports\"} "));

        fs::rename(sandbox.dataset(), sandbox.folder().join("data/old")).unwrap();
        publish(&sandbox, "Rhein-Main");
        follower.answers("/readyz", "--accept-replaced");
        follower.measures("hollowcast_mirror_refusing{dataset=\"airports\"} 1");
        mirror(&sandbox, &both).fails(5, &["is dataset", "keeps its data"]);
        mirror(&sandbox, &[both[0], both[1], "--accept-replaced"]).succeeds();
        follower.answers("/metrics", "hollowcast_mirror_refusing{dataset=\"airports\"} 0");
        until(|| follower.get("/readyz").contains("200 OK").then_some(()).ok_or_else(|| follower.log()));

        mirror(&sandbox, &[both[1], "--promote"]).succeeds();
        publish(&sandbox, "Too late");
        assert_eq!(follower.ends(), Some(5));
    }
}
