//! The threads of the bus are restarted after a panic.

#[path = "../../../src/tasks/faults.rs"]
mod faults;

use std::time::Duration;

use faults::{Faults, have_restarted, panic_in};
use hollowcast::Store;
use hollowcast::announce::Bus;
use hollowcast::announce::conformance::announcement;
use hollowcast_kafka::KafkaBus;
use rdkafka::mocking::MockCluster;
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread")]
async fn an_announcement_arrives_although_both_threads_have_panicked() {
    let (_faults, threads) = (Faults::begin().await, ["kafka-follows", "kafka-announces"]);
    panic_in(&threads, 1);
    // The mock is the first to use OpenSSL here. See "Beside other Kafka clients" in the crate's documentation.
    #[cfg(feature = "tls")]
    openssl_sys::init();
    let broker = MockCluster::new(1).unwrap();
    broker.create_topic("announced", 1, 1).unwrap();
    let bus = KafkaBus::open(&format!("kafka://{}/announced", broker.bootstrap_servers())).unwrap();
    let movies = Store::memory().dataset("movies").unwrap();
    let (mut watcher, sent) = (bus.watcher(&movies), announcement(&movies, 1));
    let arrived = async {
        while !watcher.is_connected() {
            watcher.next().await;
        }
        // It stays queued if the restart takes longer than this call waits.
        let _ = bus.announce(&sent).await;
        while watcher.next().await.as_ref() != Some(&sent) {}
    };
    timeout(Duration::from_secs(60), arrived).await.unwrap();
    have_restarted(&threads).unwrap();
}
