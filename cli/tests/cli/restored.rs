//! `serve` meets other content under numbers that it has served.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Command;

use crate::support::Sandbox;
use crate::support::service::Service;
use crate::support::waiting::{PATIENCE, WithDeadline};

const RECORD: &str = "/api/airports/Airport/EDDF";

fn publish(sandbox: &Sandbox, names: &[&str]) {
    for name in names {
        let declared = ["--type", "Airport", "--key", "icao", "--message", name];
        sandbox.publish("in.csv", &format!("icao,name\nEDDF,{name}\n"), &declared).succeeds();
    }
}

fn serve(sandbox: &Sandbox) -> Service {
    let mut command = sandbox.command("serve");
    command.args([
        "--listen",
        "127.0.0.1:0",
        "--exec",
        "echo ran $HOLLOWCAST_PREVIOUS_VERSION $HOLLOWCAST_VERSION",
    ]);
    Service::spawn(sandbox, "serve", command.env_remove("HOLLOWCAST_BUS"))
}

/// Sends a request, and returns the lines of the answer.
fn ask(service: &Service, path: &str, header: &str) -> impl Iterator<Item = String> + use<> {
    let log = service.log();
    let address = log.split("http://").nth(1).unwrap().split_whitespace().next().unwrap();
    let mut connection = TcpStream::connect(address).unwrap();
    connection.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(connection, "GET {path} HTTP/1.0\r\n{header}\r\n\r\n").unwrap();
    // Streams of events are kept alive, so the number of lines is their deadline.
    BufReader::new(connection).lines().map(Result::unwrap).take(20)
}

#[test]
fn a_service_starts_with_the_record_of_a_deleted_dataset_semantics_35() {
    let sandbox = Sandbox::new();
    publish(&sandbox, &["lost"]);
    sandbox.run("watch", &["--until", "1"]).succeeds();
    fs::remove_dir_all(sandbox.dataset()).unwrap();
    // Another state directory, so that the record stays the last one of this address.
    let file = sandbox.file("in.csv", "icao,name\nEDDF,new\n");
    let mut again = sandbox.command("publish");
    again
        .arg(file)
        .args(["--type", "Airport", "--key", "icao", "--state-dir"])
        .arg(sandbox.folder().join("other"));
    assert!(again.run_to_end().status.success());
    let service = serve(&sandbox);
    service.answers(RECORD, "\"new\"");
    assert!(service.get(RECORD).contains("etag: \"1-"));
    service.logs("deleted and created again");
}

fn etag(service: &Service, path: &str) -> String {
    service.get(path).lines().find_map(|line| line.strip_prefix("etag: ")).unwrap().to_owned()
}

#[test]
fn services_that_share_nothing_have_the_same_etag_only_for_the_same_content_semantics_35() {
    let [old, twin, new] = ["old", "old", "new"].map(|name| {
        let sandbox = Sandbox::new();
        publish(&sandbox, &[name]);
        let service = serve(&sandbox);
        service.answers(RECORD, "200 OK");
        etag(&service, RECORD)
    });
    assert_eq!(old, twin);
    assert_ne!(old, new);
}

mod busy {
    use super::*;

    #[test]
    fn a_running_service_tells_everybody_of_a_restore_semantics_35() {
        let (sandbox, restored) = (Sandbox::new(), Sandbox::new());
        publish(&sandbox, &["first"]);
        fs::create_dir(restored.folder().join("data")).unwrap();
        assert!(
            Command::new("cp")
                .arg("-R")
                .args([sandbox.dataset(), restored.dataset()])
                .run_to_end()
                .status
                .success()
        );
        publish(&sandbox, &["lost-2", "lost-3"]);
        publish(&restored, &["new-2", "new-3"]);
        let service = serve(&sandbox);
        service.answers(RECORD, "lost-3");
        let (lost, first) = (etag(&service, RECORD), etag(&service, &format!("{RECORD}?version=1")));
        service.answers(&format!("{RECORD}?version=2"), "lost-2");
        service.answers("/api/airports", "lost-2");
        service.logs("ran 0 3");
        let mut events = ask(&service, "/api/airports/events", "accept: text/event-stream");
        assert!(events.next().unwrap().contains("200"));

        fs::rename(sandbox.dataset(), sandbox.folder().join("lost")).unwrap();
        fs::rename(restored.dataset(), sandbox.dataset()).unwrap();
        assert!(events.any(|line| line.starts_with("id: 3-")));
        service.logs("ran 3 3");
        service.logs("restored from a backup");
        service.measures("hollowcast_dataset_replaced_total{dataset=\"airports\"} 1");
        let answer = ask(&service, RECORD, &format!("if-none-match: {lost}")).collect::<Vec<_>>().join("\n");
        for part in ["new-3", "etag: \"3-", "hollowcast-version: 3\n"] {
            assert!(answer.contains(part), "{part} is missing in {answer}");
        }
        let tag = answer.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
        assert!(ask(&service, RECORD, &format!("if-none-match: {tag}")).next().unwrap().contains("304"));
        assert!(
            ask(&service, "/api/airports/events", &format!("last-event-id: {}", lost.trim_matches('"')))
                .any(|line| line.starts_with("id: 3-"))
        );
        assert!(service.get(&format!("{RECORD}?version=2")).contains("new-2"));
        assert_eq!(etag(&service, &format!("{RECORD}?version=1")), first);
        for path in ["/api/airports", "/api/airports/diff/2/3"] {
            let answer = service.get(path);
            assert!(answer.contains("new-2") && !answer.contains("lost-"), "{answer}");
        }
    }
}
