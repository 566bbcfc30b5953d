//! `mirror` and `serve` with URLs that end in `/*`, while datasets come and go.

#![cfg(feature = "services")]

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use hollowcast::internal::log::TailObject;
use serde_json::Value;

use crate::support::service::Service;
use crate::support::waiting::{PATIENCE, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const RETIRED: &str = "hollowcast_dataset_retired_timestamp_seconds{dataset=\"old\"}";

fn command(sandbox: &Sandbox, line: &str) -> Command {
    let mut command = sandbox.program();
    command.current_dir(sandbox.folder()).args(line.split(' '));
    command
}

fn run(sandbox: &Sandbox, line: &str) -> RunResult {
    command(sandbox, line).run_to_end().into()
}

fn publish(sandbox: &Sandbox, url: &str, price: u32) {
    sandbox.file("prices.csv", format!("sku,price\nT-1,{price}\n"));
    run(sandbox, &format!("publish {url} prices.csv --type=Price --key=sku")).succeeds();
}

fn price(sandbox: &Sandbox, url: &str) -> Value {
    run(sandbox, &format!("get {url} T-1")).succeeds().json()["price"].take()
}

fn rename(sandbox: &Sandbox, from: &str, to: &str) {
    fs::rename(sandbox.folder().join(from), sandbox.folder().join(to)).unwrap();
}

fn two_datasets() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, "data/old", 1);
    publish(&sandbox, "data/prices", 2);
    sandbox
}

#[test]
fn a_dataset_that_has_lost_its_log_is_not_passed_over() {
    let sandbox = two_datasets();
    rename(&sandbox, "data/old/log", "lost");
    fs::create_dir_all(sandbox.folder().join("data/notes/fleet")).unwrap();
    run(&sandbox, "mirror data/* backup/*")
        .fails(7, &["has versions but no log", "1 of 2 datasets failed: old"]);
    assert_eq!(price(&sandbox, "backup/prices"), 2);
    let status = run(&sandbox, "status data/*");
    assert!(status.code == 11 && status.stdout.contains("has versions but no log"), "{status:?}");
}

fn serve(sandbox: &Sandbox, arguments: &str) -> Service {
    serve_retiring_after("400ms", sandbox, arguments)
}

fn serve_retiring_after(time: &str, sandbox: &Sandbox, arguments: &str) -> Service {
    let mut command = command(sandbox, &format!("serve {arguments} --listen=127.0.0.1:0 --poll=100ms"));
    command.envs([("HOLLOWCAST_REFRESH_RETIRE_AFTER", time), ("HOLLOWCAST_REFRESH_POLL_LOG", "100ms")]);
    command.env("HOLLOWCAST_READY_MAX_UNCONFIRMED", "1h");
    let service = Service::spawn(sandbox, "serve", &mut command);
    service.answers("/readyz", "200 OK");
    service
}

#[track_caller]
fn retires_old(service: &Service) {
    service.logs("old is retired");
    let metrics = service.get("/metrics");
    assert!(metrics.contains(RETIRED) && metrics.matches("\"old\"").count() == 1, "{metrics}");
    service.answers("/readyz", "200 OK");
}

/// A named reader would write reports into a deleted dataset, and blame its version when it is killed.
const UNNAMED: &str = "data/* --name=";

/// Returns two datasets that the host has served.
fn served_before() -> Sandbox {
    let sandbox = two_datasets();
    let service = serve(&sandbox, UNNAMED);
    service.measures("hollowcast_listing_failing 0");
    assert_eq!(service.terminate(), Some(0));
    sandbox
}

/// Makes listings fail, because a link to itself cannot be listed.
fn break_store(sandbox: &Sandbox) {
    rename(sandbox, "data", "lost");
    std::os::unix::fs::symlink("data", sandbox.folder().join("data")).unwrap();
}

#[test]
fn mirror_copies_and_promotes_the_other_datasets_if_one_fails() {
    let sandbox = two_datasets();
    publish(&sandbox, "copy/old", 9);
    for line in ["mirror data/* copy/* --json", "mirror data/* copy --json", "mirror copy/* --promote --json"]
    {
        let result = run(&sandbox, line);
        assert!(result.code == 3 && result.stderr.contains("1 of 2 datasets failed: old"), "{result:?}");
        let of = |name: &str| result.lines().into_iter().find(|line| line["dataset"] == name).unwrap();
        assert!(of("old")["error"].as_str().unwrap().contains("no mirror"));
        assert_eq!(of("prices")["newest"], 1);
    }
    assert_eq!([price(&sandbox, "copy/old"), price(&sandbox, "copy/prices")], [9, 2]);
    publish(&sandbox, "copy/prices", 3);

    run(&sandbox, "mirror nothing/* copy/*").fails(4, &["has no datasets"]);
    run(&sandbox, "mirror data/* ./data/*").fails(3, &["itself"]);
    run(&sandbox, "mirror copy/* data/* --follow").fails(3, &["check the order"]);
    run(&sandbox, "mirror data/* copy/* --follow --accept-replaced").fails(2, &["without --follow"]);
    run(&sandbox, "mirror copy/* --promote --above=7").fails(2, &["one dataset"]);
}

/// Makes it look as if the source had last confirmed a mirror in 2001.
fn backdate(sandbox: &Sandbox, mirror: &str) {
    let path = format!("{mirror}/mirror/tail");
    let mut tail = TailObject::decode(&fs::read(sandbox.folder().join(&path)).unwrap().into()).unwrap();
    tail.confirmed_at = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    sandbox.file("tail", tail.encode());
    rename(sandbox, "tail", &path);
}

#[test]
fn only_its_own_source_counts_as_deleted_for_a_mirror() {
    let sandbox = two_datasets();
    publish(&sandbox, "north/rates", 3);
    let is_noted =
        || !fs::read_to_string(sandbox.folder().join("copy/old/mirror/source")).unwrap().ends_with(" 0\n");
    run(&sandbox, "mirror data/* copy/*").succeeds();
    run(&sandbox, "mirror north/* copy/*").succeeds();
    run(&sandbox, "mirror north/old copy/old").fails(4, &[]);
    assert!(!is_noted());
    for (from, to, expected) in [("data/old", "deleted", true), ("deleted", "data/old", false)] {
        rename(&sandbox, from, to);
        run(&sandbox, "mirror data/* copy/*").succeeds();
        assert_eq!(is_noted(), expected);
    }
}

#[tokio::test]
async fn the_sample_of_a_source_note_is_read() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/golden/mirror-1/prices");
    let note =
        hollowcast::internal::mirror::SourceNote::read(&hollowcast::Dataset::open(folder).unwrap()).await;
    assert_eq!(note.unwrap().unwrap().missing_at, Some(UNIX_EPOCH + Duration::from_secs(1_798_632_000)));
}

mod busy {
    use super::*;

    #[test]
    fn serve_retires_a_half_deleted_dataset_and_takes_another_one_with_its_name() {
        let sandbox = two_datasets();
        let service = serve(&sandbox, "data/* --name=shop");
        service.answers("/api/old/Price/T-1", "\"price\":1");
        let log = service.log();
        let address = log.split_once("listening on http://").unwrap().1.split_whitespace().next().unwrap();
        let mut events = TcpStream::connect(address).unwrap();
        events.set_read_timeout(Some(PATIENCE)).unwrap();
        events.write_all(b"GET /api/old/events HTTP/1.0\r\n\r\n").unwrap();
        let (mut events, mut answer) = (BufReader::new(events), String::new());
        events.read_line(&mut answer).unwrap();
        assert!(answer.contains("200 OK"), "{answer}");

        rename(&sandbox, "data/old/log", "deleted");
        retires_old(&service);
        assert!(service.get("/api/old/Price/T-1").contains("404 Not Found"));
        // A stream that stayed open would keep the dataset in memory, and send comments for ever.
        while events.read_line(&mut answer).unwrap() > 0 {
            assert!(answer.matches("\n:\n").count() < 4, "the stream does not end");
        }

        publish(&sandbox, "new/old", 3);
        rename(&sandbox, "new/old/log", "data/old/log");
        // The new dataset cannot be loaded yet, and the state directory still has the deleted one.
        service.answers("/metrics", "hollowcast_dataset_confirmed_timestamp_seconds{dataset=\"old\"}");
        assert!(service.get("/api/old/Price/T-1").contains("503 Service"));
        for folder in ["manifests", "snapshots"] {
            rename(&sandbox, &format!("data/old/{folder}"), folder);
            rename(&sandbox, &format!("new/old/{folder}"), &format!("data/old/{folder}"));
        }
        service.answers("/api/old/Price/T-1", "\"price\":3");
        service.measures("hollowcast_dataset_version{dataset=\"old\"} 1");
    }

    #[test]
    fn a_named_dataset_stays_and_a_retired_one_does_not_return_from_the_state_directory() {
        let sandbox = two_datasets();
        publish(&sandbox, "data/named", 3);
        let service = serve(&sandbox, "data/named data/*");
        service.logs("old: version 1");
        service.logs("prices: version 1");
        rename(&sandbox, "data/named", "named");
        rename(&sandbox, "data/old", "old");
        retires_old(&service);
        assert!(service.get("/api/named/Price/T-1").contains("\"price\":3"));
        assert_eq!(service.terminate(), Some(0));

        break_store(&sandbox);
        let service = serve(&sandbox, "data/named data/*");
        service.answers("/api/prices/Price/T-1", "\"price\":2");
        service.answers("/api/named/Price/T-1", "\"price\":3");
        assert!(service.get("/api/old/Price/T-1").contains("404 Not Found"));
    }

    #[test]
    fn a_missing_dataset_is_served_after_each_restart_until_it_is_retired_semantics_24() {
        let sandbox = served_before();
        rename(&sandbox, "data/old", "old");
        for _ in 0..2 {
            let service = serve_retiring_after("1h", &sandbox, UNNAMED);
            assert!(!service.get("/api/old/Price/T-1").contains("404 Not Found"));
            service.answers("/api/old/Price/T-1", "\"price\":1");
            service.logs("old is missing from the store");
            assert!(service.get("/api/other/Price/T-1").contains("404 Not Found"));
        }
        // A store without datasets retires nothing.
        rename(&sandbox, "data/prices", "prices");
        serve(&sandbox, UNNAMED).answers("/api/prices/Price/T-1", "\"price\":2");
        rename(&sandbox, "prices", "data/prices");
        retires_old(&serve(&sandbox, UNNAMED));
        let service = serve_retiring_after("1h", &sandbox, UNNAMED);
        assert!(service.get("/api/old/Price/T-1").contains("404 Not Found"));
    }

    #[test]
    fn a_retired_dataset_returns_only_from_the_store_also_after_restarts_semantics_24() {
        let sandbox = served_before();
        rename(&sandbox, "data/old", "deleted");
        retires_old(&serve(&sandbox, UNNAMED));
        // Another dataset takes the name, and cannot be loaded yet.
        publish(&sandbox, "new/old", 3);
        rename(&sandbox, "new/old/manifests", "manifests");
        rename(&sandbox, "new/old", "data/old");
        for _ in 0..2 {
            let service = serve(&sandbox, UNNAMED);
            service.answers("/metrics", "hollowcast_dataset_confirmed_timestamp_seconds{dataset=\"old\"}");
            assert!(service.get("/api/old/Price/T-1").contains("503 Service"));
        }
        rename(&sandbox, "manifests", "data/old/manifests");
        let service = serve(&sandbox, UNNAMED);
        service.answers("/api/old/Price/T-1", "\"price\":3");
        until(|| {
            let mut files = fs::read_dir(sandbox.state_directory().join("origins")).unwrap();
            let is_retired = files.any(|file| file.unwrap().path().extension().is_some());
            if is_retired { Err("the dataset still counts as retired".to_owned()) } else { Ok(()) }
        });
        drop(service);
        break_store(&sandbox);
        serve(&sandbox, UNNAMED).answers("/api/old/Price/T-1", "\"price\":3");
    }

    #[test]
    fn a_failing_listing_shows_in_a_metric_and_makes_no_dataset_absent() {
        let sandbox = served_before();
        publish(&sandbox, "data/later", 4);
        let line = "mirror data/* copy/* --follow --retire-after=400ms --listen=127.0.0.1:0 --log=info";
        let mirror = Service::spawn(&sandbox, "mirror", &mut command(&sandbox, line));
        mirror.answers("/metrics", "hollowcast_listing_failing 0");
        break_store(&sandbox);
        let service = serve(&sandbox, UNNAMED);
        service.measures("hollowcast_listing_failing 1");
        assert!(service.get("/api/later/Price/T-1").contains("503 Service"));
        mirror.answers("/metrics", "hollowcast_listing_failing 1");

        fs::remove_file(sandbox.folder().join("data")).unwrap();
        rename(&sandbox, "lost", "data");
        service.answers("/api/later/Price/T-1", "\"price\":4");
        service.answers("/metrics", "hollowcast_listing_failing 0");
        assert!(service.get("/api/other/Price/T-1").contains("404 Not Found"));
    }

    #[test]
    fn a_mirror_follows_new_datasets_keeps_retired_ones_and_ends_with_the_last_promotion() {
        let sandbox = two_datasets();
        let line =
            "mirror data/* copy/* --follow --poll=50ms --retire-after=400ms --listen=127.0.0.1:0 --log=info";
        let mirror = Service::spawn(&sandbox, "mirror", &mut command(&sandbox, line));
        mirror.logs("old: the mirror is at entry 2");
        rename(&sandbox, "data/old", "deleted");
        retires_old(&mirror);

        publish(&sandbox, "new/old", 3);
        rename(&sandbox, "new/old", "data/old");
        mirror.answers("/readyz", "--accept-replaced");
        mirror.measures("hollowcast_mirror_refusing{dataset=\"old\"} 1");
        assert_eq!(price(&sandbox, "copy/old"), 1);
        run(&sandbox, "mirror copy/old --promote").succeeds();
        mirror.logs("was promoted");

        publish(&sandbox, "data/later", 4);
        publish(&sandbox, "data/prices", 5);
        mirror.answers("/metrics", "hollowcast_mirror_version{dataset=\"later\"} 1");
        mirror.answers("/metrics", "hollowcast_mirror_version{dataset=\"prices\"} 2");
        assert_eq!([price(&sandbox, "copy/later"), price(&sandbox, "copy/prices")], [4, 5]);
        run(&sandbox, "mirror copy/* --promote").succeeds();
        publish(&sandbox, "data/later", 6);
        publish(&sandbox, "data/prices", 6);
        assert_eq!(mirror.ends(), Some(5));
    }

    #[test]
    fn a_deleted_source_leaves_readers_of_the_mirror_ready_while_a_mirror_process_runs() {
        let sandbox = two_datasets();
        run(&sandbox, "mirror data/* copy/*").succeeds();
        let service = serve(&sandbox, "copy/*");
        rename(&sandbox, "data/old", "deleted");
        backdate(&sandbox, "copy/old");
        let note = sandbox.folder().join("copy/old/mirror/source");
        let expired = fs::read_to_string(&note).unwrap().replace("missing 0", "missing 1000000001000");
        for line in ["data/* copy/*", "data/* copy/* --follow", "data/old copy/old --follow"] {
            fs::write(&note, &expired).unwrap();
            service.logs("old is missing from the source");
            service.answers("/readyz", "old was confirmed");
            let _mirror =
                Service::spawn(&sandbox, "mirror", &mut command(&sandbox, &format!("mirror {line}")));
            service.answers("/readyz", "200 OK");
        }
        service.measures("hollowcast_dataset_confirmed_timestamp_seconds{dataset=\"old\"} 1000000000");
        service.answers("/api/old/Price/T-1", "\"price\":1");

        // A mirror of the mirror passes the note on.
        run(&sandbox, "mirror copy/* third/*").succeeds();
        drop(service);
        let service = serve(&sandbox, "third/*");
        service.measures("hollowcast_dataset_version{dataset=\"old\"} 1");
        service.logs("old is missing from the source");

        // The loss of all datasets is an outage.
        rename(&sandbox, "copy/prices", "lost");
        run(&sandbox, "mirror copy/prices third/prices").fails(4, &[]);
        backdate(&sandbox, "third/prices");
        service.answers("/readyz", "old was confirmed");
    }
}
