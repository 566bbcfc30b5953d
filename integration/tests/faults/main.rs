//! Faults of the bus, the network, the store and the machine. After each there is one undamaged chain of versions, and every consumer has the newest one.
//!
//! `make test-all SUITES=faults` also runs the long tests and prints how long each recovery took.

#![cfg(target_os = "linux")]

mod processes;
mod site;

use std::sync::Arc;
use std::time::{Duration, Instant};

use hollowcast::ErrorKind;
use hollowcast::producer::{Compression, CycleEvent, CycleListener, CycleOutcome, CycleStep};
use hollowcast_integration::{NatsCluster, NatsServer, Proxy, Toxic, with_servers};
use tokio::runtime::Handle;
use tokio::time::sleep;

use site::Site;

#[test]
fn the_bus_is_killed_and_comes_back() {
    with_servers(async {
        let mut nats = NatsServer::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        nats.process.kill();
        site.release().await?;
        // Consumers look at the store when they lose the bus, so only the next version shows that they poll.
        site.recovers("the bus was just killed").await?;
        site.release().await?;
        site.recovers("the bus is down").await?;
        nats.process.restart().await?;
        site.release().await?;
        site.recovers("the bus was just started again").await
    });
}

#[test]
fn the_bus_was_never_there() {
    with_servers(async {
        // Nobody listens on this port.
        let mut site = Site::start("nats://127.0.0.1:1").await?;
        site.release().await?;
        site.recovers("there is no bus").await
    });
}

#[test]
fn a_third_of_the_connections_is_reset() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        let network = Arc::clone(&site.network);
        let resets = async {
            // Each time, other connections are hit.
            loop {
                network.heal().await?;
                network.add(Toxic::reset(Duration::ZERO).share(0.3)).await?;
                sleep(Duration::from_millis(50)).await;
            }
        };
        let releases = async {
            for _ in 0..40 {
                site.release().await?;
            }
            site.recovers("30 % of the connections are reset").await?;
            site.join().await?;
            site.recovers("a new consumer started meanwhile").await
        };
        tokio::select! {
            ended = resets => ended,
            ended = releases => ended,
        }
    });
}

#[test]
fn answers_are_lost_after_the_request_landed() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start_with(&nats.url(), |producer, network| {
            producer.listener(Arc::new(AnswersToCommits(Arc::clone(network))))
        })
        .await?;
        for _ in 0..5 {
            let begun = Instant::now();
            site.release().await?;
            assert!(begun.elapsed() >= LOST, "an answer arrived after {:?}", begun.elapsed());
        }
        site.recovers("the answers to all commits were lost").await
    });
}

/// For how long answers are lost.
const LOST: Duration = Duration::from_millis(500);

/// Loses the answers of the store from the moment in which a producer creates the log entry of a version.
struct AnswersToCommits(Arc<Proxy>);

impl CycleListener for AnswersToCommits {
    fn reached(&self, event: &CycleEvent<'_>) {
        if let CycleStep::Uploaded { .. } = event.step {
            let network = Arc::clone(&self.0);
            let lose = network.add(Toxic::silence(Duration::ZERO));
            tokio::task::block_in_place(|| Handle::current().block_on(lose)).expect("the proxy answers");
            tokio::spawn(async move {
                sleep(LOST).await;
                network.heal().await.expect("the proxy answers");
            });
        }
    }
}

#[test]
#[ignore = "takes 20 s"]
fn the_leader_of_three_nats_nodes_is_killed() {
    with_servers(async {
        let mut nats = NatsCluster::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        let leader = nats.leader_of("KV_hollowcast").await?;
        leader.process.kill();
        site.release().await?;
        site.recovers("the leader of the bus was just killed").await?;
        // Longer than an election takes.
        sleep(Duration::from_secs(12)).await;
        site.release().await?;
        site.recovers("the others have elected a leader").await?;
        leader.process.restart().await?;
        site.release().await?;
        site.recovers("the node is back").await
    });
}

#[test]
#[ignore = "takes 65 s"]
fn the_store_is_down_for_a_minute() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        site.s3.process.kill();
        let down = Instant::now();
        // A consumer with a state does not wait for the store.
        site.restart_consumer().await?;
        let error = site.release().await.expect_err("the store is down");
        assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
        sleep(Duration::from_secs(60).saturating_sub(down.elapsed())).await;
        site.s3.process.restart().await?;
        site.release().await?;
        site.recovers("the store is back after a minute").await
    });
}

#[test]
#[ignore = "takes 50 s"]
fn a_producer_with_200_kilobytes_a_second_and_connection_publishes_20_megabytes() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start_with(&nats.url(), |producer, _| {
            producer.compression(Compression::Plain).packed_snapshots(false)
        })
        .await?;
        site.network.add(Toxic::bandwidth(200).of_requests()).await?;
        let outcome = site.release_all(140_000).await?;
        let CycleOutcome::Published(published) = outcome else { panic!("nothing changed") };
        let bytes = published.bytes.snapshot.unwrap_or_default();
        assert!(bytes > 20_000_000, "{bytes} bytes");
        site.recovers(&format!("a snapshot of {:.1} MB went through a slow network", bytes as f64 / 1e6))
            .await
    });
}

#[test]
#[ignore = "takes 35 s"]
fn a_producer_is_paused_in_mid_commit_until_another_has_taken_over() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        // Before the log entry of the version is created, and after.
        for (phase, expected) in [("commit", "Fenced"), ("created", "version 4")] {
            let mut paused = site.spawn_producer(phase)?;
            paused.pauses().await?;
            let error = site.release().await.expect_err("the other producer owns the dataset");
            assert_eq!(error.kind(), ErrorKind::Fenced, "{error}");
            site = Box::pin(site.take_over()).await?;
            site.release().await?;
            site.recovers(&format!("a producer was paused in the phase {phase}")).await?;
            paused.wake()?;
            paused.tells(expected).await?;
            site.release().await?;
            site.recovers("the paused producer woke").await?;
        }
        Ok(())
    });
}

#[test]
#[ignore = "takes 10 s"]
fn the_disk_of_a_consumer_is_full() {
    with_servers(async {
        let nats = NatsServer::start().await?;
        let mut site = Site::start(&nats.url()).await?;
        let mut consumer = site.spawn_consumer()?;
        consumer.tells("version 1").await?;
        consumer.limit_files(Some(0))?;
        site.release().await?;
        site.recovers("the disk of another consumer is full").await?;
        let error = consumer.tells("failed: ").await?;
        assert!(error.contains("File too large") && error.contains("free some space"), "{error}");
        consumer.limit_files(None)?;
        let freed = Instant::now();
        consumer.tells("version 2").await?;
        println!("a consumer whose disk was full follows {:.2} s later", freed.elapsed().as_secs_f64());
        Ok(())
    });
}
