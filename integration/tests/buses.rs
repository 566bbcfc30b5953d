//! Buses on real servers.

mod nats;

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::Context;
use hollowcast::Store;
use hollowcast::announce::Bus;
use hollowcast::announce::conformance::{Timing, announcement, conforms};
use hollowcast_integration::{KafkaCluster, KafkaServer, NatsCluster, NatsServer, Polling, with_servers};
use hollowcast_kafka::KafkaBus;
use hollowcast_nats::NatsBus;
use tokio::time::{sleep, timeout};

#[test]
fn nats_conforms() {
    with_servers(async {
        let server = NatsServer::start().await?;
        let bus = NatsBus::open(&server.url())?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}

#[test]
fn a_nats_cluster_conforms_also_after_its_leader_was_killed() {
    with_servers(async {
        let mut cluster = NatsCluster::start().await?;
        let bus = NatsBus::open(&cluster.url())?;
        // A cluster that has just started can take longer to create the bucket than an announcement waits.
        let probe = announcement(&Store::memory().dataset("probe")?, 1);
        Polling::every_ms(100).until(async || bus.announce(&probe).await).await?;
        conforms(&bus, &Timing::default()).await;

        let leader = cluster.leader_of("KV_hollowcast").await?;
        leader.process.kill();
        let killed = leader.address();
        // Until the election, the others have no leader or name the killed one.
        let elected = Polling::every_ms(100).until(async || {
            let leader = cluster.leader_of("KV_hollowcast").await?.address();
            anyhow::ensure!(leader != killed, "the killed server is still the leader");
            Ok(())
        });
        elected.await?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}

#[test]
fn kafka_conforms_also_after_a_crash() {
    with_servers(async {
        let mut server = KafkaServer::start().await?;
        let bus = KafkaBus::open(&format!("kafka://{}", server.address()))?;
        // A broker that has just started can take longer for its first answer than an announcement waits.
        let probe = announcement(&Store::memory().dataset("probe")?, 1);
        Polling::every_ms(100).until(async || bus.announce(&probe).await).await?;
        conforms(&bus, &Timing::default()).await;
        server.process.kill();
        server.process.restart().await?;
        Polling::every_ms(100).until(async || bus.announce(&probe).await).await?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}

/// Only the bus carries the versions here, so no poll of a store hides a stalled client.
///
/// Each step has its own deadline. Many restarts take longer than `with_servers` allows.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_version_arrives_during_a_rolling_restart_of_kafka() -> anyhow::Result<()> {
    const DEADLINE: Duration = Duration::from_secs(10);
    // The first one also creates the topic.
    const FIRST_DEADLINE: Duration = Duration::from_secs(60);
    let restarts = std::env::var("HOLLOWCAST_KAFKA_RESTARTS").map_or(3, |count| count.parse().unwrap());
    let mut cluster = KafkaCluster::start().await?;
    let (movies, producer) = (Store::memory().dataset("movies")?, KafkaBus::open(&cluster.url())?);
    let mut watchers = Vec::new();
    for _ in 0..4 {
        watchers.push(KafkaBus::open(&cluster.url())?.watcher(&movies));
    }
    let mut publish = async |sequence| {
        let (sent, begun) = (announcement(&movies, sequence), Instant::now());
        // One that fails is sent when the brokers are back.
        _ = producer.announce(&sent).await;
        for watcher in &mut watchers {
            while watcher.next().await.as_ref() != Some(&sent) {}
        }
        begun.elapsed()
    };
    timeout(FIRST_DEADLINE, publish(1)).await.context("the first version does not arrive")?;

    let done = Cell::new(0);
    let restarting = async {
        for turn in 0..restarts {
            cluster.restart(turn).await?;
            // The broker catches up, and leads again.
            sleep(Duration::from_secs(2)).await;
            done.set(turn + 1);
        }
        anyhow::Ok(())
    };
    let publishing = async {
        let (mut sequence, mut slowest) = (1, Duration::ZERO);
        while done.get() < restarts {
            sequence += 1;
            let late = || format!("version {sequence} does not arrive, after {} restarts", done.get());
            slowest = slowest.max(timeout(DEADLINE, publish(sequence)).await.with_context(late)?);
            sleep(Duration::from_millis(100)).await;
        }
        println!("{sequence} versions in {restarts} restarts; the slowest took {slowest:.1?}");
        anyhow::Ok(())
    };
    tokio::try_join!(restarting, publishing).map(drop)
}
