//! States that a consumer keeps and states that it leaves behind (semantics 15, 21).

use std::sync::Arc;
use std::time::Duration;

use futures::TryStreamExt;
use hollowcast::consumer::{RefreshRoute, RetiredStates};
use hollowcast::environment::SeededRandom;
use hollowcast::{Consumer, Producer, Version};
use object_store::{ObjectStore, ObjectStoreExt};

use super::fixture::Fixture;
use crate::support::cities::{add, cities, city_map, schema, upsert};
use crate::support::published;
use crate::support::releases::release_newest;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];

/// Publishes versions up to `last`, each of which renames Rome, and refreshes the consumers after each.
async fn grow(producer: &mut Producer, last: u64, consumers: &[&Consumer]) {
    while producer.version().0 < last {
        let name = format!("Rome {}", producer.version().next());
        published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
        for consumer in consumers {
            consumer.refresh().await.unwrap();
        }
    }
}

/// Pins the fleet to `version`, and checks what the consumer reads there. Returns its route.
async fn goes(fixture: &Fixture, consumer: &Consumer, version: u64) -> RefreshRoute {
    fixture.operator().pin("", Version(version), "").await.unwrap();
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!(refresh.to.0, version);
    let name = if version == 1 { "Rome".to_owned() } else { format!("Rome {version}") };
    assert_eq!(cities(&consumer.read()), city_map(&[(1, &name), (2, "Oslo")]));
    refresh.route.expect("it moved")
}

/// Only the log is read.
#[tokio::test]
async fn going_back_to_a_kept_state_fetches_nothing_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer().await;
    let fingerprint = consumer.read().fingerprint();
    grow(&mut producer, 4, &[&consumer]).await;
    let first = consumer.state();
    for version in [3, 1, 2, 4, 1] {
        fixture.operator().pin("", Version(version), "").await.unwrap();
        fixture.store.requests();
        let refresh = consumer.refresh().await.unwrap();
        assert_eq!((refresh.to.0, refresh.route), (version, Some(RefreshRoute::Kept)));
        assert_eq!((refresh.fetched_bytes, refresh.blobs), (0, 0));
        let requests = fixture.store.requests();
        let is_look =
            |request: &String| request == "LIST places/log" || request.starts_with("GET places/log/");
        assert!(requests.iter().all(is_look), "{requests:?}");
    }
    assert_eq!(consumer.read().fingerprint(), fingerprint);
    assert_eq!(goes(&fixture, &consumer, 4).await, RefreshRoute::Kept);
    assert!(Arc::ptr_eq(&first, &consumer.state()), "the same state in memory");
    release_newest(&mut fixture.operator()).await;
    assert_eq!(consumer.refresh().await.unwrap().route, None);
    grow(&mut producer, 5, &[]).await;
    assert_eq!(
        consumer.refresh().await.unwrap().route,
        Some(RefreshRoute::Delta),
        "deltas apply to a kept state"
    );
    assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
}

/// The current state does not count among the kept ones.
#[tokio::test]
async fn the_state_used_longest_ago_is_dropped_first_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer_builder().kept_states(2).start().await.unwrap();
    grow(&mut producer, 3, &[&consumer]).await;
    assert_eq!(goes(&fixture, &consumer, 1).await, RefreshRoute::Kept);
    assert_eq!(goes(&fixture, &consumer, 2).await, RefreshRoute::Kept);
    release_newest(&mut fixture.operator()).await;
    consumer.refresh().await.unwrap();
    // Versions 1 and 2 are kept, and 2 was used last. Version 4 makes 3 a kept state, and 1 is dropped.
    grow(&mut producer, 4, &[&consumer]).await;
    assert_eq!(goes(&fixture, &consumer, 2).await, RefreshRoute::Kept);
    assert_eq!(goes(&fixture, &consumer, 3).await, RefreshRoute::Kept);
    assert_eq!(goes(&fixture, &consumer, 1).await, RefreshRoute::ReverseDelta);
}

#[tokio::test]
async fn the_number_of_kept_states_can_be_set_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let none = fixture.consumer_builder().kept_states(0).start().await.unwrap();
    let usual = fixture.consumer().await;
    let many = fixture.consumer_builder().kept_states(5).start().await.unwrap();
    grow(&mut producer, 6, &[&none, &usual, &many]).await;
    assert_eq!(goes(&fixture, &many, 1).await, RefreshRoute::Kept);
    assert_eq!(goes(&fixture, &usual, 3).await, RefreshRoute::Kept);
    assert_eq!(goes(&fixture, &usual, 2).await, RefreshRoute::ReverseDelta);
    assert_eq!(goes(&fixture, &none, 5).await, RefreshRoute::ReverseDelta);
    assert_eq!(goes(&fixture, &none, 6).await, RefreshRoute::Delta);
}

/// Another dataset takes the place of the first one. Its versions have the same numbers and other records.
#[tokio::test(start_paused = true)]
async fn kept_states_do_not_serve_another_dataset_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let (consumer, pinned) = (fixture.consumer().await, fixture.consumer().await);
    let watched = Arc::downgrade(&consumer.state());
    grow(&mut producer, 3, &[&consumer, &pinned]).await;
    pinned.pin(Version(1)).await.unwrap();
    drop(producer);
    let mut other = Fixture::new();
    other.environment.random = Arc::new(SeededRandom::new(8));
    let mut producer = other.producer_with(&[(7, "Lima")]).await;
    for number in 2..9 {
        published(producer.incremental(|writer| upsert(writer, &[(number, "New")])).await);
    }
    for object in fixture.store.inner().list(None).try_collect::<Vec<_>>().await.unwrap() {
        fixture.store.inner().delete(&object.location).await.unwrap();
    }
    for object in other.store.inner().list(None).try_collect::<Vec<_>>().await.unwrap() {
        let bytes = other.store.inner().get(&object.location).await.unwrap().bytes().await.unwrap();
        fixture.store.inner().put(&object.location, bytes.into()).await.unwrap();
    }
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.from, refresh.route), (Version::NONE, Some(RefreshRoute::Snapshot)));
    fixture.operator().pin("", Version(2), "").await.unwrap();
    assert_ne!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Kept));
    assert_eq!(cities(&consumer.read()), city_map(&[(2, "New"), (7, "Lima")]));
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert!(
        watched.upgrade().is_none() && consumer.retired().count == 0,
        "the states of the first dataset are freed"
    );

    // A pinned consumer keeps its state. Its next pin moves it to the other dataset.
    let stayed = pinned.refresh().await.unwrap();
    assert_eq!((stayed.to.0, stayed.route, cities(&pinned.read())), (1, None, city_map(&FIRST)));
    assert_eq!(pinned.pin(Version(2)).await.unwrap().route, Some(RefreshRoute::Snapshot));
    assert_eq!(cities(&pinned.read()), city_map(&[(2, "New"), (7, "Lima")]));
}

/// The consumer frees the state on a thread of its own.
#[tokio::test(start_paused = true)]
async fn a_state_is_freed_after_its_last_reader_semantics_15() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let consumer = fixture.consumer_builder().kept_states(1).start().await.unwrap();
    let (kept, read) = (consumer.state(), consumer.read());
    let watched = Arc::downgrade(&kept);
    grow(&mut producer, 2, &[&consumer]).await;
    assert_eq!(consumer.retired(), RetiredStates { count: 0, oldest: None }, "a kept state is not retired");
    grow(&mut producer, 3, &[&consumer]).await;
    tokio::time::sleep(Duration::from_secs(50)).await;
    let held = consumer.retired();
    assert_eq!((held.count, held.oldest.map(|age| age.as_secs())), (1, Some(50)));
    drop(kept);
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(cities(&read), city_map(&FIRST), "a guard still holds the state");
    assert_eq!(consumer.retired().count, 1);
    drop(read);
    assert!(watched.upgrade().is_some(), "the last reader did not free the state");
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert!(watched.upgrade().is_none());
    assert_eq!(consumer.retired(), RetiredStates { count: 0, oldest: None });
    let last = consumer.state();
    drop(consumer);
    assert_eq!(last.version().0, 3, "the state outlives the consumer");
}
