//! The end of the read service, as clients with kept connections see it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use rustix::process::Signal;

use super::{LOOKUP, Port, prices, serve};
use crate::support::Sandbox;
use crate::support::service::Service;
use crate::support::waiting::until;

/// Starts a service that fails its test if it waits for its time limit.
fn start(sandbox: &Sandbox) -> (Service, Port) {
    let mut command = serve(sandbox, &["data/prices"]);
    let service = Service::spawn(sandbox, "serve", command.env("HOLLOWCAST_SHUTDOWN_TIMEOUT", "1h"));
    let port = Port::of(&service, "listening on http://");
    port.awaits("/readyz", "", 200);
    (service, port)
}

/// A client that keeps its connection, and never retries.
struct Client(BufReader<TcpStream>);

impl Client {
    fn of(port: &Port) -> Self {
        Self(BufReader::new(port.connect()))
    }

    /// Returns the head of the answer in lower case, which must have the status 200.
    fn get(&mut self, path: &str, version: &str) -> String {
        let request =
            format!("GET {path} HTTP/{version}\r\nhost: localhost\r\nconnection: keep-alive\r\n\r\n");
        self.0.get_mut().write_all(request.as_bytes()).unwrap();
        let lines = self.0.by_ref().lines().map(|line| line.unwrap().to_lowercase() + "\n");
        let head: String = lines.take_while(|line| line != "\n").collect();
        assert_eq!(head.get(9..12), Some("200"), "{head}");
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        self.0.read_exact(&mut vec![0; length.map_or(0, |length| length.parse().unwrap())]).unwrap();
        head
    }

    /// Returns what arrives until the service closes the connection.
    fn rest(mut self) -> String {
        let mut rest = String::new();
        self.0.read_to_string(&mut rest).unwrap();
        rest
    }
}

#[test]
fn a_kept_connection_is_closed_only_by_an_answer_that_says_so() {
    let sandbox = prices();
    let (service, port) = start(&sandbox);
    // The first is answered on the fast path.
    let requests = [(LOOKUP, "1.1"), ("/api/prices", "1.1"), (LOOKUP, "1.0"), ("/healthz", "1.1")];
    let mut clients = requests.map(|_| Client::of(&port));
    for (client, (path, version)) in clients.iter_mut().zip(requests) {
        assert!(!client.get(path, version).contains("connection: close"));
    }
    service.signal(Signal::TERM);
    assert!(port.awaits("/readyz", "", 503).body.contains("shutting down"));
    assert!(Client::of(&port).get(LOOKUP, "1.1").contains("connection: close\n"));
    for (mut client, (path, version)) in clients.into_iter().zip(requests) {
        let head = client.get(path, version);
        assert!(head.contains("connection: close\n") && !head.contains("keep-alive"), "{head}");
        assert_eq!(client.rest(), "");
    }
    assert_eq!(service.ends(), Some(0));
}

#[test]
fn a_stream_of_events_ends_first_and_a_second_signal_ends_the_wait_for_other_clients() {
    let sandbox = prices();
    let (service, port) = start(&sandbox);
    let (mut idle, mut events) = (Client::of(&port), Client::of(&port));
    idle.get(LOOKUP, "1.1");
    events.get("/api/prices/events", "1.1");
    service.signal(Signal::TERM);
    assert!(events.rest().ends_with("0\r\n\r\n"));
    service.signal(Signal::INT);
    assert_eq!(service.ends(), Some(1));
}

mod busy {
    use super::*;

    #[test]
    fn a_request_that_has_begun_is_answered_after_the_listener_has_gone() {
        let sandbox = prices();
        let (service, port) = start(&sandbox);
        let mut slow = Client::of(&port);
        slow.get(LOOKUP, "1.1");
        let head = "POST /api/prices/Item HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 9\r\n\r\n";
        slow.0.get_mut().write_all(head.as_bytes()).unwrap();
        service.signal(Signal::TERM);
        until(|| TcpStream::connect(&port.0).err().ok_or_else(|| "the service listens".to_owned()));
        slow.0.get_mut().write_all(br#"["apple"]"#).unwrap();
        let answer = slow.rest();
        assert!(answer.contains("connection: close\r\n") && answer.contains("Fresh"), "{answer}");
        assert_eq!(service.ends(), Some(0));
    }
}
