//! Servers that are away. Tests on real servers are in `integration`.

use std::net::{SocketAddr, TcpListener};
use std::time::{Duration, Instant};

use hollowcast::Store;
use hollowcast::announce::Bus;
use hollowcast::announce::conformance::announcement;
use hollowcast_nats::NatsBus;

const PATIENCE: Duration = Duration::from_secs(60);

/// Announces a version, and returns the error. With a `limit` of zero, the bus must not wait for anything.
async fn announce(bus: &NatsBus, limit: Duration) -> String {
    let dataset = Store::memory().dataset("movies").expect("a name");
    let announced = tokio::time::timeout(limit, bus.announce(&announcement(&dataset, 1))).await;
    announced.expect("the bus gives up").expect_err("there is no server").to_string()
}

fn open(address: SocketAddr) -> NatsBus {
    NatsBus::open(&format!("nats://ann:secret@{address}")).expect("opens without a server")
}

#[tokio::test]
async fn a_refused_connection_fails_announcements_at_once() {
    let free =
        TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).expect("a free port");
    let error = announce(&open(free), PATIENCE).await;
    assert!(!error.contains("no answer"), "the bus waited for an answer: {error}");
    assert!(
        error.contains(&free.to_string()) && error.contains("refused") && !error.contains("secret"),
        "{error}"
    );
    assert!(error.contains("consumers find the version"), "{error}");
}

#[tokio::test]
async fn a_flush_does_not_wait_for_servers_that_refuse_connections() {
    let free =
        TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).expect("a free port");
    let bus = open(free);
    bus.flush().await.expect("nothing is queued");
    announce(&bus, PATIENCE).await;
    let flushed = tokio::time::timeout(Duration::ZERO, bus.flush()).await;
    flushed.expect("the bus gives up").expect_err("the announcement is still queued");
}

#[tokio::test]
async fn a_silent_server_delays_only_the_first_announcement() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("binds");
    let bus = open(listener.local_addr().expect("an address"));
    let begun = Instant::now();
    let error = announce(&bus, PATIENCE).await;
    assert!(error.contains("no answer within 2 s"), "{error}");
    assert!(begun.elapsed() >= Duration::from_secs(2), "the bus gave up early");
    announce(&bus, Duration::ZERO).await;
}
