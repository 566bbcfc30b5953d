//! A bus that refuses each login, or answers late.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::mpsc;
use std::time::Duration;

use rustix::process::Signal;

use crate::support::Sandbox;
use crate::support::airports::two_versions;
use crate::support::service::Service;
use crate::support::waiting::PATIENCE;

/// Starts a server that answers like NATS, and returns its URL.
fn refusing_bus() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("nats://ann:hunter2@{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            _ = client.write_all(b"INFO {\"auth_required\":true,\"max_payload\":65536}\r\n");
            _ = BufReader::new(&client).lines().map_while(Result::ok).find(|line| line == "PING");
            _ = client.write_all(b"-ERR 'Authorization Violation'\r\n");
        }
    });
    url
}

#[test]
fn a_refused_login_fails_the_check_of_a_consumer() {
    let checked = two_versions().run("check", &["--read-only", "--bus", &refusing_bus()]);
    checked.fails(3, &[]);
    assert!(
        checked.stdout.contains("refuses the credentials") && !format!("{checked:?}").contains("hunter2"),
        "{checked:?}"
    );
}

#[test]
fn a_refused_login_shows_in_the_metrics_of_readers_and_writers() {
    let (sandbox, bus) = (two_versions(), refusing_bus());
    let name = sandbox.dataset().file_name().unwrap().to_str().unwrap().to_owned();
    let copy = sandbox.folder().join("copy").join(&name);
    for (verb, rest) in [("serve", &[][..]), ("mirror", &[copy.to_str().unwrap(), "--follow"])] {
        let mut command = sandbox.command(verb);
        command.args(rest).args(["--listen", "127.0.0.1:0", "--log", "info", "--bus", &bus]);
        let service = Service::spawn(&sandbox, verb, &mut command);
        service.answers("/metrics", &format!("hollowcast_bus_failing{{dataset=\"{name}\"}} 1"));
    }
}

#[test]
fn a_producer_that_shuts_down_sends_its_queued_announcement() {
    let (sandbox, listener) = (Sandbox::new(), TcpListener::bind("127.0.0.1:0").unwrap());
    let mut command = sandbox.program();
    command
        .args(["produce", "--log", "info", "--bus", &format!("nats://{}", listener.local_addr().unwrap())])
        .env("HOLLOWCAST_DATASET", sandbox.dataset())
        .env("HOLLOWCAST_SOURCE_FILES", sandbox.file("items.csv", "id,price\n1,2\n"))
        .env("HOLLOWCAST_SOURCE_TYPE", "Item")
        .envs([("HOLLOWCAST_SOURCE_KEY", "id"), ("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0")]);
    let service = Service::spawn(&sandbox, "produce", &mut command);
    service.logs("could not be announced");
    service.signal(Signal::TERM);
    service.logs("shutting down");
    let (announced, announcements) = mpsc::channel();
    std::thread::spawn(move || {
        // By then, a process that does not wait for the bus has exited.
        std::thread::sleep(Duration::from_secs(1));
        for client in listener.incoming().flatten() {
            _ = (&client).write_all(b"INFO {\"max_payload\":65536}\r\n");
            for line in BufReader::new(&client).split(b'\n').map_while(Result::ok) {
                if line.starts_with(b"PING") {
                    _ = (&client).write_all(b"PONG\r\n");
                } else if line.starts_with(b"PUB $KV.hollowcast.") {
                    _ = announced.send(());
                }
            }
        }
    });
    assert!(announcements.recv_timeout(PATIENCE).is_ok(), "{}", service.log());
}
