//! A bus that refuses each login.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use crate::support::airports::two_versions;
use crate::support::service::Service;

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
    assert!(checked.stdout.contains("login") && !format!("{checked:?}").contains("hunter2"), "{checked:?}");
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
