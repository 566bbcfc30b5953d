//! Consumers: semantics 15 to 26, and rule R9.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{Memory, RefreshRoute, TransferOptions, Wait};
use hollowcast::operator::HoldReason;
use hollowcast::{Consumer, ErrorKind, Version};
use object_store::ObjectStoreExt;
use object_store::path::Path;

use super::fixture::{Events, Fixture, hourly_polls};
use super::store::Answer;
use crate::support::cities::{add, cities, city_map, delete, schema, upsert};
use crate::support::published;
use crate::support::waiting::until;

const FIRST: [(u32, &str); 3] = [(1, "Rome"), (2, "Oslo"), (3, "Lima")];

#[tokio::test]
async fn a_state_never_changes_semantics_15() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    for memory in [Memory::Heap, fixture.mapped()] {
        let consumer = fixture.consumer_builder().memory(memory).start().await.unwrap();
        let kept = consumer.state();
        let expected = cities(&kept);
        for turn in 0..40 {
            let changed = producer.incremental(|writer| {
                upsert(writer, &[(1, &format!("Rome {turn} {}", expected.len()))])?;
                delete(writer, 2 + turn % 2)?;
                upsert(writer, &[(3 - turn % 2, "Back")])
            });
            published(changed.await);
            consumer.refresh().await.unwrap();
        }
        drop(consumer);
        assert_eq!(cities(&kept), expected);
        assert!(kept.version() < producer.version());
    }
}

/// The last version in the name, and the length, of each object in `folder`.
async fn sizes(fixture: &Fixture, folder: &str) -> Vec<(u64, u64)> {
    let mut sizes = Vec::new();
    for object in fixture.objects(folder).await {
        let numbers = object.rsplit('/').next().unwrap().split('-').collect::<Vec<_>>();
        let version = numbers[numbers.len() - 2].parse().unwrap();
        sizes.push((version, fixture.store.inner().head(&Path::from(object)).await.unwrap().size));
    }
    sizes
}

#[tokio::test]
async fn the_route_with_the_fewest_bytes_is_taken_semantics_16() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(8).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let mut consumers = Vec::new();
    for turn in 0..30 {
        consumers.push(fixture.quiet_consumer().start().await.unwrap());
        let name = format!("Rome {}", "x".repeat(turn * 7 % 40));
        published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
    }
    let (deltas, snapshots) = (sizes(&fixture, "deltas").await, sizes(&fixture, "snapshots").await);
    let after =
        |from: u64| deltas.iter().filter(move |(to, _)| *to > from).map(|(_, bytes)| bytes).sum::<u64>();
    let by_snapshot = snapshots.iter().map(|(version, bytes)| bytes + after(*version)).min().unwrap();
    let mut taken = HashSet::new();
    for consumer in &consumers {
        let refresh = consumer.refresh().await.unwrap();
        let expected =
            if after(refresh.from.0) <= by_snapshot { RefreshRoute::Delta } else { RefreshRoute::Snapshot };
        assert_eq!((refresh.route, refresh.to.0), (Some(expected), 31), "{refresh:?}");
        assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
        taken.insert(expected);
    }
    assert_eq!(taken.len(), 2, "some consumers take either route");
}

/// Fetches run in parallel, up to the limit of requests, because each answer of a distant store takes time.
#[tokio::test(start_paused = true)]
async fn the_blobs_of_a_route_are_fetched_in_parallel_semantics_16() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(200).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let mut behind = Vec::new();
    for requests in [3, 20] {
        let transfer = TransferOptions { requests, ..TransferOptions::default() };
        let builder = fixture.quiet_consumer().transfer(transfer);
        behind.push((requests, builder.start().await.unwrap()));
    }
    for number in 2..=9 {
        let name = format!("Rome {number}");
        published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
    }
    for (requests, consumer) in behind {
        fixture.store.answer("GET places/deltas", Answer::Block);
        fixture.store.requests();
        let refreshing = tokio::spawn(async move {
            consumer.refresh().await.unwrap();
            cities(&consumer.read())
        });
        tokio::time::sleep(Duration::from_secs(1)).await;
        let asked = fixture.store.requests();
        let deltas = asked.iter().filter(|request| request.starts_with("GET places/deltas")).count();
        assert_eq!(deltas, requests.min(8), "{asked:?}");
        fixture.store.unblock();
        assert_eq!(refreshing.await.unwrap()[&1], "Rome 9");
    }
}

#[tokio::test(start_paused = true)]
async fn a_refresh_that_cannot_move_fails_and_changes_nothing_semantics_17() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let events = Arc::new(Events::default());
    let consumer = fixture.quiet_consumer().listener(Arc::clone(&events) as _).start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    fixture.store.script(|request| match request {
        request if request.contains("GET places/deltas") => Answer::Fail,
        request if request.contains("GET places/snapshots") => Answer::Fail,
        _ => Answer::Normal,
    });
    let failed = consumer.refresh().await.unwrap_err();
    assert_eq!(failed.kind(), ErrorKind::Unavailable);
    assert!(failed.to_string().contains("places/"), "{failed}");
    assert_eq!((consumer.read().version().0, cities(&consumer.read())), (1, city_map(&FIRST)));
    assert_eq!(
        (consumer.newest().0, consumer.target().0),
        (2, 2),
        "the log shows that the consumer is stuck"
    );
    assert_eq!(events.failures(), [failed.to_string()]);
    fixture.store.recover();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
    assert_eq!(events.refreshes().last().unwrap().to.0, 2);
}

#[tokio::test]
async fn a_corrupt_blob_is_named_and_another_route_is_taken_semantics_19() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let [delta] = &fixture.objects("deltas").await[..] else { panic!("one delta") };
    fixture.damage(delta).await;

    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.route, refresh.to.0), (Some(RefreshRoute::Snapshot), 2));
    let [refused] = &refresh.refused[..] else { panic!("{refresh:?}") };
    assert_eq!((refused.route, refused.kind), ("delta", ErrorKind::Corrupt));
    assert!(refused.reason.contains("deltas/0"), "{}", refused.reason);
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
}

#[tokio::test(start_paused = true)]
async fn a_corrupt_blob_is_fetched_again_only_after_a_pause_semantics_19() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    for blob in [fixture.objects("deltas").await, fixture.objects("snapshots").await].concat() {
        fixture.damage(&blob).await;
    }
    assert_eq!(consumer.refresh().await.unwrap_err().kind(), ErrorKind::Corrupt);
    fixture.store.requests();
    assert_eq!(consumer.refresh().await.unwrap_err().kind(), ErrorKind::Corrupt);
    let fetched = |requests: Vec<String>| {
        requests.iter().filter(|request| request.contains("deltas") || request.contains("snapshots")).count()
    };
    assert_eq!(fetched(fixture.store.requests()), 0);
    tokio::time::sleep(Duration::from_secs(3600)).await;
    fixture.store.requests();
    assert_eq!(consumer.refresh().await.unwrap_err().kind(), ErrorKind::Corrupt);
    assert!(fetched(fixture.store.requests()) > 0);
    assert_eq!(cities(&consumer.read()), city_map(&FIRST));
}

#[tokio::test(start_paused = true)]
async fn transient_errors_are_retried_within_the_refresh_semantics_20() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let mut tries = BTreeMap::new();
    fixture.store.script(move |request| {
        let tries: &mut u32 = tries.entry(request.to_owned()).or_default();
        *tries += 1;
        if *tries == 4 || request.starts_with("SHOW") { Answer::Normal } else { Answer::Fail }
    });
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.route, refresh.to.0), (Some(RefreshRoute::Delta), 2));
}

#[tokio::test]
async fn a_refresh_can_be_cancelled_at_any_request_semantics_20() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    for place in ["LIST places/log", "GET places/log", "GET places/manifests", "GET places/deltas"] {
        fixture.store.answer(place, Answer::Hang);
        let waited = tokio::time::timeout(Duration::from_millis(30), consumer.refresh()).await;
        assert!(waited.is_err(), "{place}");
        assert_eq!(cities(&consumer.read()), city_map(&FIRST), "{place}");
    }
    fixture.store.recover();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
}

#[tokio::test(start_paused = true)]
async fn without_a_version_a_consumer_waits_or_fails_semantics_23() {
    let fixture = Fixture::new();
    let none = fixture.consumer_builder().start().await.err().unwrap();
    assert_eq!(none.kind(), ErrorKind::NotFound);
    assert!(none.to_string().contains("has no version yet"), "{none}");
    let begun = tokio::time::Instant::now();
    let waited = fixture.consumer_builder().wait(Wait::AtMost(Duration::from_secs(20))).start().await;
    assert_eq!(waited.err().unwrap().kind(), ErrorKind::NotFound);
    assert_eq!(begun.elapsed().as_secs(), 20);

    // A claim is a log entry without a version, so there is still nothing to read.
    let mut producer = fixture.producer().await;
    assert_eq!(fixture.consumer_builder().start().await.err().unwrap().kind(), ErrorKind::NotFound);
    let patient = tokio::spawn(fixture.consumer_builder().wait(Wait::Forever).start());
    tokio::time::sleep(Duration::from_secs(300)).await;
    assert!(!patient.is_finished());
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    assert_eq!(cities(&patient.await.unwrap().unwrap().read()), city_map(&FIRST));
}

/// The log was rolled back to version 1 while a slow process was on its way to version 2. The newer log entry decides what the host records,
/// not the process that records last.
#[tokio::test(start_paused = true)]
async fn a_slow_process_does_not_overwrite_the_record_of_its_host_semantics_24() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().memory(fixture.mapped()).start().await.unwrap();
    let client = fixture.store.another_client();
    let slow = Consumer::builder(&fixture.dataset_through(&client)).memory(fixture.mapped());
    let slow = slow.poll(hourly_polls()).start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    client.answer("GET places/deltas", Answer::Block);
    let arriving = tokio::spawn(async move { slow.refresh().await.unwrap().to });
    tokio::time::sleep(Duration::from_secs(1)).await;

    consumer.refresh().await.unwrap();
    fixture.operator().pin("", Version(1), "bad prices").await.unwrap();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 1);
    drop(consumer);
    client.unblock();
    assert_eq!(arriving.await.unwrap().0, 2);
    fixture.store.answer("", Answer::Fail);
    let restarted = fixture.consumer_builder().memory(fixture.mapped()).start().await.unwrap();
    assert_eq!(cities(&restarted.read()), city_map(&FIRST));
}

#[tokio::test(start_paused = true)]
async fn a_restart_without_a_network_knows_its_age_semantics_24() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer_builder().memory(fixture.mapped()).start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    consumer.refresh().await.unwrap();
    let (confirmed, expected) = (consumer.confirmed_at(), cities(&consumer.read()));
    drop(consumer);
    tokio::time::sleep(Duration::from_secs(7200)).await;
    published(producer.incremental(|writer| upsert(writer, &[(5, "Bonn")])).await);

    fixture.store.answer("", Answer::Fail);
    fixture.store.requests();
    let restarted = fixture.consumer_builder().memory(fixture.mapped()).start().await.unwrap();
    assert_eq!((restarted.read().version().0, cities(&restarted.read())), (2, expected));
    assert_eq!(restarted.confirmed_at(), confirmed, "the restart confirmed nothing");
    assert_eq!((restarted.newest().0, restarted.target().0), (2, 2), "it knows no other version");
    fixture.store.recover();
    restarted.refresh().await.unwrap();
    assert_eq!(restarted.read().version().0, 3);
    assert!(restarted.confirmed_at() > confirmed);
}

/// The store refuses connections, or is silent for an hour.
#[tokio::test(start_paused = true)]
async fn a_restart_while_the_store_is_down_serves_at_once_semantics_24() {
    for answer in [Answer::Fail, Answer::Delay(Duration::from_secs(3600))] {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_with(&FIRST).await;
        drop(fixture.consumer_builder().memory(fixture.mapped()).start().await.unwrap());
        published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);

        fixture.store.answer("", answer);
        let (begun, events) = (tokio::time::Instant::now(), Arc::new(Events::default()));
        let builder = fixture.consumer_builder().memory(fixture.mapped()).listener(Arc::clone(&events) as _);
        let restarted = builder.start().await.unwrap();
        assert_eq!((restarted.read().version().0, begun.elapsed().as_secs()), (1, 1), "{answer:?}");
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(events.failures().is_empty(), answer != Answer::Fail, "the listener hears the cause");
        fixture.store.recover();
        tokio::time::sleep(Duration::from_hours(2)).await;
        assert_eq!(restarted.read().version().0, 2, "the refresh went on: {answer:?}");
    }
}

#[tokio::test]
async fn reading_does_not_wait_for_a_refresh_semantics_26() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = Arc::new(fixture.quiet_consumer().start().await.unwrap());
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    fixture.store.answer("GET places/deltas", Answer::Hang);
    let refreshing = tokio::spawn({
        let consumer = Arc::clone(&consumer);
        async move { consumer.refresh().await.map(drop) }
    });
    until(|| fixture.store.requests().iter().any(|request| request.contains("GET places/deltas"))).await;
    assert_eq!(cities(&consumer.read()), city_map(&FIRST));
    assert_eq!(cities(&consumer.state()), city_map(&FIRST));
    refreshing.abort();
}

/// A LIST may be older than the one before, and a dataset may be restored from a backup.
#[tokio::test]
async fn a_consumer_never_goes_back_in_the_log_r9() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let consumer = fixture.consumer().await;
    let log = fixture.objects("log").await;
    let newest = log.last().unwrap().clone();
    fixture.store.script(
        move |request| {
            if request.ends_with(newest.as_str()) { Answer::NotFound } else { Answer::Normal }
        },
    );
    let behind = fixture.consumer().await;
    assert_eq!(behind.read().version().0, 1, "the newest log entry is hidden");
    let error = consumer.refresh().await.unwrap_err().to_string();
    assert!(error.contains("ends at entry 2, but this consumer has followed entry 3"), "{error}");
    assert_eq!(consumer.read().version().0, 2);
    fixture.store.recover();
    assert_eq!(behind.refresh().await.unwrap().to.0, 2);
}

/// A replicated bucket may show a log entry before the blobs that it needs.
#[tokio::test(start_paused = true)]
async fn a_blob_that_is_not_there_yet_is_waited_for_r9() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    fixture.store.script(|request| {
        let late = ["GET places/deltas", "GET places/snapshots", "HEAD places/deltas"];
        if late.iter().any(|late| request.starts_with(late)) { Answer::NotFound } else { Answer::Normal }
    });
    let failed = consumer.refresh().await.unwrap_err();
    assert!([ErrorKind::NotFound, ErrorKind::Unavailable].contains(&failed.kind()), "{failed}");
    assert_eq!(cities(&consumer.read()), city_map(&FIRST));
    fixture.store.recover();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2, "a missing blob is not treated as corrupt");
}

#[tokio::test]
async fn a_consumer_reports_its_hold_and_its_pin_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let events = Arc::new(Events::default());
    let canary = fixture.quiet_consumer().ring("canary").listener(Arc::clone(&events) as _);
    let (canary, other) = (canary.start().await.unwrap(), fixture.consumer().await);
    assert!(canary.hold().is_none() && events.refreshes()[0].hold.is_none());
    let mut operator = fixture.operator();
    operator.pin("canary", Version(1), "a look").await.unwrap();
    canary.refresh().await.unwrap();
    other.refresh().await.unwrap();
    let hold = canary.hold().unwrap();
    assert_eq!((hold.by.as_str(), hold.why.as_str(), hold.reason), ("ops", "a look", HoldReason::Pinned));
    assert_eq!(events.refreshes().pop().unwrap().hold.as_ref(), Some(&*hold));
    assert_eq!((canary.read().version().0, other.read().version().0, other.hold()), (1, 2, None));
    assert_eq!((canary.newest().0, canary.target().0, other.target().0), (2, 1, 2));

    canary.pin(Version(2)).await.unwrap();
    assert_eq!((canary.pinned(), canary.hold()), (Some(Version(2)), Some(hold)), "a pin and a hold at once");
    assert_eq!(canary.target().0, 2, "its own pin prevails");
    canary.unpin().await.unwrap();
    operator.unpin("canary").await.unwrap();
    canary.refresh().await.unwrap();
    assert_eq!((canary.pinned(), canary.hold()), (None, None));
}

/// With the store and without it.
#[tokio::test(start_paused = true)]
async fn each_ring_of_a_host_restarts_at_its_own_version_semantics_21_24() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    fixture.operator().pin("canary", Version(1), "a look").await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let start = async |ring: &str| {
        let builder = fixture.quiet_consumer().memory(fixture.mapped());
        builder.ring(ring).start().await.map(|consumer| consumer.read().version().0)
    };
    assert_eq!((start("").await.unwrap(), start("canary").await.unwrap()), (2, 1));
    assert_eq!((start("").await.unwrap(), start("canary").await.unwrap()), (2, 1), "again");
    fixture.store.answer("", Answer::Fail);
    assert_eq!((start("").await.unwrap(), start("canary").await.unwrap()), (2, 1), "without the store");
    assert_eq!(start("another").await.unwrap_err().kind(), ErrorKind::Unavailable);
}
