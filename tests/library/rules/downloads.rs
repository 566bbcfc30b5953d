//! The limits that the downloads of all datasets share.

use std::time::Duration;

use hollowcast::consumer::Memory;
use hollowcast::producer::Compression;
use hollowcast::{Consumer, Dataset, Producer};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::fixture::{Fixture, hourly_polls};
use super::store::Answer;
use crate::support::cities::{add, add_many, cities, schema, upsert};
use crate::support::published;

/// The clock is paused, so this passes only when all tasks wait.
const IDLE: Duration = Duration::from_secs(1);

/// Publishes a snapshot with 100 records.
async fn large(fixture: &Fixture, megabytes: usize) -> Producer {
    let builder = fixture.producer_builder(schema()).compression(Compression::Plain).packed_snapshots(false);
    let (mut producer, name) = (builder.start().await.unwrap(), "x".repeat(megabytes * 10_000));
    published(
        producer
            .cycle(|writer| (0..100).try_for_each(|id| add(writer, &[(id, &format!("{id}{name}"))])))
            .await,
    );
    producer
}

async fn start(dataset: Dataset) -> Consumer {
    Consumer::builder(&dataset).memory(Memory::Heap).poll(hourly_polls()).start().await.unwrap()
}

/// Starts 24 consumers, which get the header of the snapshot and nothing more. Returns them, and the bytes that they have requested.
async fn stall(fixture: &Fixture, dataset: impl Fn() -> Dataset) -> (JoinSet<()>, u64) {
    let (before, store) = (fixture.store.transfers().ranges.len(), fixture.store.clone());
    let is_header = move || store.transfers().ranges.last().is_some_and(|range| range.start == 0);
    fixture.store.script(move |request| match request.starts_with("GET places/snapshots") {
        true if is_header() => Answer::Delay(IDLE / 2),
        true => Answer::Block,
        false => Answer::Normal,
    });
    let starts = (0..24).map(|_| Box::pin(start(dataset())));
    let starts = starts.map(|start| async { assert_eq!(cities(&start.await.read()).len(), 100) }).collect();
    sleep(IDLE).await;
    // Requests for manifests and headers begin at 0.
    let ranges = fixture.store.transfers().ranges.split_off(before);
    (starts, ranges.iter().filter(|range| range.start > 0).map(|range| range.end - range.start).sum())
}

#[tokio::test(start_paused = true)]
async fn the_downloads_of_many_stores_share_one_budget_and_return_it() {
    let fixture = Fixture::new();
    large(&fixture, 10).await;
    for is_cancelled in [true, false] {
        let (mut starts, bytes) = stall(&fixture, || fixture.dataset()).await;
        assert!((64 << 20..128 << 20).contains(&bytes), "{bytes}");
        if is_cancelled {
            starts.shutdown().await;
        }
        fixture.store.unblock();
        timeout(IDLE, starts.join_all()).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn stalled_snapshots_hold_up_neither_a_small_refresh_nor_another_store() {
    let fixture = Fixture::new();
    let (mut producer, dataset) = (large(&fixture, 10).await, fixture.dataset());
    let consumer = start(dataset.clone()).await;
    let (_starts, bytes) = stall(&fixture, || dataset.clone()).await;
    assert!((64 << 20..128 << 20).contains(&bytes), "{bytes}");
    let name = "y".repeat(3_000_000);
    published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
    timeout(IDLE / 4, consumer.refresh()).await.unwrap().unwrap();
    assert!(cities(&consumer.read())[&1] == name);
    let elsewhere = fixture.dataset_through(&fixture.store.another_client());
    timeout(IDLE / 4, Box::pin(start(elsewhere))).await.unwrap();
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_new_host_requests_a_whole_snapshot_only_if_it_fits_the_budget() {
        let fixture = Fixture::new();
        large(&fixture, 55).await;
        let dataset = fixture.dataset();
        let (_starts, bytes) = stall(&fixture, || dataset.clone()).await;
        // One store may use five sixths of 112 MiB, which is room for one of these snapshots, but not for two.
        assert!((54_000_000..98_000_000).contains(&bytes), "{bytes}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_that_throttles_gets_fewer_requests_at_once() {
        for (status, at_once) in [(429, 1), (503, 1), (500, 20)] {
            let fixture = Fixture::new();
            let mut producer = fixture.producer().await;
            published(producer.cycle(|writer| add_many(writer, 9000)).await);
            let consumer = fixture.quiet_consumer().start().await.unwrap();
            for id in 0..20 {
                published(producer.incremental(|writer| upsert(writer, &[(id, "Renamed")])).await);
            }
            let mut first = Some(Answer::Status(status));
            fixture.store.script(move |request| match request.starts_with("GET places/deltas") {
                true => first.take().unwrap_or(Answer::Block),
                false => Answer::Normal,
            });
            fixture.store.requests();
            let sent =
                || fixture.store.requests().iter().filter(|request| request.contains("deltas")).count();
            let refresh = tokio::spawn(async move { consumer.refresh().await.unwrap().to.0 });
            sleep(IDLE).await;
            assert_eq!(sent(), 1 + at_once, "{status}");
            sleep(20 * IDLE).await;
            assert_eq!(sent(), 20 - at_once, "the limit ends");
            fixture.store.unblock();
            assert_eq!(refresh.await.unwrap(), 21);
        }
    }
}
