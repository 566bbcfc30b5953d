//! A new host requests the bytes of a snapshot together with its header.

use std::time::Duration;

use hollowcast::consumer::ConsumerBuilder;
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::{Consumer, ErrorKind, Producer};
use tokio::time::sleep;

use super::fixture::Fixture;
use super::store::Answer;
use crate::support::cities::{add, schema, upsert};
use crate::support::published;

/// Publishes a snapshot of a little more than `megabytes` after compression.
async fn snapshot_of(fixture: &Fixture, megabytes: u32) -> Producer {
    // The name is longer than the window of zstd, which therefore finds no repetition among the records.
    let random = |seed: u64| xxhash_rust::xxh3::xxh3_64(&seed.to_le_bytes());
    let bytes = (0..170_000).flat_map(|seed| random(seed).to_le_bytes());
    let name: String = bytes.map(|byte| char::from(b'0' + byte % 64)).collect();
    let mut producer = fixture.producer_builder(schema()).start().await.unwrap();
    let outcome = producer.cycle(|writer| {
        add(writer, &[(u32::MAX, "Rome")])?;
        (0..megabytes).try_for_each(|id| add(writer, &[(id, &format!("{id}{name}"))]))
    });
    let bytes = published(outcome.await).bytes.snapshot.unwrap();
    assert!(bytes > u64::from(megabytes) * 1_000_000, "{bytes}");
    producer
}

/// Starts a consumer, and counts how often it can do nothing but wait for the store, which then answers all requests.
async fn round_trips(fixture: &Fixture, builder: ConsumerBuilder) -> (Consumer, u32) {
    let start = tokio::spawn(Box::pin(builder.start()));
    for round_trips in 0..20 {
        fixture
            .store
            .script(|request| if request.starts_with("SHOW") { Answer::Normal } else { Answer::Block });
        // The clock is paused, so this ends only when all tasks wait.
        sleep(Duration::from_millis(1)).await;
        fixture.store.unblock();
        if start.is_finished() {
            return (start.await.unwrap().unwrap(), round_trips);
        }
    }
    panic!("the consumer does not start");
}

#[tokio::test(start_paused = true)]
async fn each_byte_is_requested_once_and_not_by_a_host_that_has_it() {
    let fixture = Fixture::new();
    let mut producer = snapshot_of(&fixture, 5).await;
    let start = async || {
        let loader = VersionLoader::open(&fixture.dataset(), &fixture.mapped()).unwrap();
        fixture.store.fetched_bytes();
        loader.load(&Chain::open(&fixture.dataset()).await.unwrap(), None, None).await.unwrap();
        fixture.store.fetched_bytes()
    };
    let chain = Chain::open(&fixture.dataset()).await.unwrap();
    assert_eq!(start().await, chain.entry().snapshots[0].bytes);
    published(producer.incremental(|writer| upsert(writer, &[(1000, "Oslo")])).await);
    assert!(start().await < 100_000);
}

#[tokio::test(start_paused = true)]
async fn a_request_that_fails_is_repeated_and_never_reported_as_damage_semantics_20() {
    let fixture = Fixture::new();
    let producer = snapshot_of(&fixture, 5).await;
    let chain = Chain::open(&fixture.dataset()).await.unwrap();
    for answer in [Answer::Fail, Answer::BreakOff, Answer::Delay(Duration::from_secs(1))] {
        for request in 0..4 {
            fixture.store.answer_some("GET places/snapshots", request..request + 1, answer);
            let loaded = fixture.loader().load(&chain, None, None).await.unwrap();
            assert_eq!(loaded.state.fingerprint(), producer.state().fingerprint(), "{answer:?} {request}");
        }
    }
    let store = fixture.store.clone();
    let is_in_the_middle = move || store.transfers().ranges.last().unwrap().contains(&3_000_000);
    fixture.store.script(move |request| match request.starts_with("GET places/snapshots") {
        true if is_in_the_middle() => Answer::Fail,
        _ => Answer::Normal,
    });
    let error = fixture.loader().load(&chain, None, None).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_start_takes_three_round_trips() {
        // The last size is that of a million movies.
        for (megabytes, deltas) in [(0, 0), (3, 2), (84, 16)] {
            let fixture = Fixture::new();
            let mut producer = snapshot_of(&fixture, megabytes).await;
            for id in 0..deltas {
                published(producer.incremental(|writer| upsert(writer, &[(1000 + id, "Oslo")])).await);
            }
            let builder = fixture.quiet_consumer().memory(fixture.mapped());
            let (consumer, round_trips) = round_trips(&fixture, builder).await;
            assert_eq!(round_trips, 3, "{megabytes} MB");
            assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
        }
    }
}
