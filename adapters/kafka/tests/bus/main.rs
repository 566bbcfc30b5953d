//! Tests the bus on the broker that librdkafka has for tests.

mod connections;
mod relay;

use std::time::Duration;

use hollowcast::Store;
use hollowcast::announce::conformance::{Timing, announcement, conforms};
use hollowcast::announce::{AnnouncementWatcher, Bus};
use hollowcast_kafka::KafkaBus;
use rdkafka::mocking::MockCluster;
use rdkafka::producer::DefaultProducerContext;
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use tokio::time::timeout;

const PATIENCE: Duration = Duration::from_secs(60);

fn broker_and_bus(partitions: i32) -> (MockCluster<'static, DefaultProducerContext>, KafkaBus) {
    // The mock is the first to use OpenSSL here. See "Beside other Kafka clients" in the crate's documentation.
    #[cfg(feature = "tls")]
    openssl_sys::init();
    let broker = MockCluster::new(1).expect("a broker");
    broker.create_topic("announced", partitions, 1).expect("a topic");
    let bus = KafkaBus::open(&format!("kafka://{}/announced", broker.bootstrap_servers()));
    (broker, bus.expect("a valid URL"))
}

async fn wait_until_connected(watcher: &mut dyn AnnouncementWatcher, is_connected: bool) {
    let changed = async {
        while watcher.is_connected() != is_connected {
            watcher.next().await;
        }
    };
    timeout(PATIENCE, changed).await.expect("a watcher wakes when the connection changes");
}

#[tokio::test(flavor = "multi_thread")]
async fn it_conforms() {
    for partitions in [1, 3] {
        let (_broker, bus) = broker_and_bus(partitions);
        conforms(&bus, &Timing::default()).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn announcements_made_while_the_broker_is_away_arrive_when_it_is_back() {
    let (broker, bus) = broker_and_bus(1);
    let movies = Store::memory().dataset("movies").expect("a valid name");
    let mut watcher = bus.watcher(&movies);
    wait_until_connected(watcher.as_mut(), true).await;
    bus.announce(&announcement(&movies, 1)).await.expect("announces");

    broker.broker_down(1).expect("the broker stops");
    wait_until_connected(watcher.as_mut(), false).await;
    bus.announce(&announcement(&movies, 2)).await.expect_err("the broker is away");
    let at_once = timeout(Duration::ZERO, bus.announce(&announcement(&movies, 3))).await;
    at_once.expect("only the first failure delays a version").expect_err("the broker is away");
    assert!(watcher.problem().expect("a cause").contains("cannot be reached"));
    timeout(PATIENCE, bus.flush())
        .await
        .expect("nobody waits for a dead broker")
        .expect_err("the broker is away");

    broker.broker_up(1).expect("the broker starts");
    let newest = announcement(&movies, 3);
    let arrived = async { while watcher.next().await.as_ref() != Some(&newest) {} };
    timeout(PATIENCE, arrived).await.expect("the announcement arrives");
    wait_until_connected(watcher.as_mut(), true).await;
    assert_eq!(watcher.problem(), None);
    bus.announce(&announcement(&movies, 4)).await.expect("announces again");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_watcher_sees_the_newest_announcement() {
    let (broker, bus) = broker_and_bus(1);
    let movies = Store::memory().dataset("movies").expect("a valid name");
    bus.announce(&announcement(&movies, 1)).await.expect("announces");
    let other = KafkaBus::open(&format!("kafka://{}/announced", broker.bootstrap_servers()));
    let mut watcher = other.expect("a valid URL").watcher(&movies);
    let arrived = async { while watcher.next().await != Some(announcement(&movies, 1)) {} };
    timeout(PATIENCE, arrived).await.expect("the announcement arrives");
}

/// Waits until a new watcher receives the first announcement of `dataset`.
async fn receive(bus: &KafkaBus, dataset: &hollowcast::Dataset) {
    let mut watcher = bus.watcher(dataset);
    let arrived = async { while watcher.next().await != Some(announcement(dataset, 1)) {} };
    timeout(PATIENCE, arrived).await.expect("the announcement arrives");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flush_waits_for_a_distant_broker_beside_a_frozen_one() {
    let (broker, reader) = broker_and_bus(1);
    let frozen = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!(
        "kafka://{},{}/announced",
        frozen.local_addr().expect("an address"),
        broker.bootstrap_servers()
    );
    let bus = KafkaBus::open(&url).expect("a valid URL");
    let movies = Store::memory().dataset("movies").expect("a valid name");
    broker.broker_round_trip_time(1, Duration::from_millis(800)).expect("a delay");
    bus.announce(&announcement(&movies, 1)).await.expect_err("three round trips take too long");
    timeout(PATIENCE, bus.flush()).await.expect("the flush ends").expect("the broker confirms");
    drop(bus);
    broker.broker_round_trip_time(1, Duration::ZERO).expect("no delay");
    receive(&reader, &movies).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_announcement_fails_a_flush_and_is_sent_again() {
    let (broker, bus) = broker_and_bus(1);
    let movies = Store::memory().dataset("movies").expect("a valid name");
    broker.request_errors(
        RDKafkaApiKey::Produce,
        &[RDKafkaRespErr::RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED; 100],
    );
    bus.announce(&announcement(&movies, 1)).await.expect_err("the right is missing");
    let error =
        timeout(PATIENCE, bus.flush()).await.expect("the flush ends").expect_err("the right is missing");
    assert!(format!("{error:?}").contains("Refused"), "{error:?}");
    broker.clear_request_errors(RDKafkaApiKey::Produce);
    receive(&bus, &movies).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn too_few_replicas_are_not_reported_as_an_unreachable_broker() {
    let (broker, bus) = broker_and_bus(1);
    let first = announcement(&Store::memory().dataset("movies").expect("a valid name"), 1);
    broker.request_errors(
        RDKafkaApiKey::Produce,
        &[RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS; 1000],
    );
    let reported = async {
        while !format!("{:?}", bus.announce(&first).await).contains("Unconfirmed") {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(PATIENCE, reported).await.expect("the cause is reported");
}
