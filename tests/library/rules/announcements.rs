//! Announcements and polls: when consumers look for new versions (semantics 18, rule R10).

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::FutureExt;
use hollowcast::announce::{
    AnnounceError, Announcement, AnnouncementWatcher, Bus, InProcessBus, StoreWatcher,
};
use hollowcast::consumer::{PollOptions, Wait};
use hollowcast::identifiers::{Attempt, Sequence};
use hollowcast::{Consumer, Dataset, Version};
use object_store::ObjectStoreExt;
use object_store::path::Path;

use super::fixture::{Events, Fixture};
use super::store::Answer;
use crate::support::cities::{add, schema, upsert};
use crate::support::published;

const FIRST: [(u32, &str); 3] = [(1, "Rome"), (2, "Oslo"), (3, "Lima")];

/// The panic is reported, and the consumer still looks at the log.
#[tokio::test(start_paused = true)]
async fn a_panicking_watcher_does_not_stop_a_consumer_semantics_18() {
    struct Panicking;
    #[async_trait::async_trait]
    impl Bus for Panicking {
        async fn announce(&self, _: &Announcement) -> Result<(), AnnounceError> {
            Ok(())
        }

        fn watcher(&self, _: &Dataset) -> Box<dyn AnnouncementWatcher> {
            Box::new(Self)
        }
    }
    #[async_trait::async_trait]
    impl AnnouncementWatcher for Panicking {
        async fn next(&mut self) -> Option<Announcement> {
            panic!("the bus is broken");
        }
    }
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let events = Arc::new(Events::default());
    let builder = fixture.quiet_consumer().bus(&Panicking).listener(Arc::clone(&events) as _);
    let consumer = builder.start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(consumer.read().version().0, 2);
    let failures = events.failures();
    assert!(failures[0].contains("the bus is broken"), "{failures:?}");
    assert!(failures.len() < 100, "{} looks in a minute", failures.len());
}

#[tokio::test(start_paused = true)]
async fn polling_goes_on_after_a_panic_semantics_18() {
    let fixture = Fixture::new();
    let mut watcher = StoreWatcher::new(fixture.dataset(), PollOptions::default());
    watcher.next().await;
    fixture.store.answer("hints/announced", Answer::Panic);
    AssertUnwindSafe(watcher.next()).catch_unwind().await.unwrap_err();
    fixture.store.recover();
    drop(fixture.producer_with(&FIRST).await);
    tokio::time::timeout(Duration::from_secs(13), watcher.next()).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn the_longest_durations_mean_never_semantics_18_24() {
    let fixture = Fixture::new();
    let never = PollOptions { interval: Duration::MAX, unprompted: Duration::MAX };
    let builder = fixture.consumer_builder().poll(never).wait(Wait::AtMost(Duration::MAX));
    tokio::time::sleep(Duration::from_secs(60)).await;
    let waiting = tokio::spawn(builder.start());
    tokio::time::sleep(Duration::from_secs(60)).await;
    drop(fixture.producer_with(&FIRST).await);
    assert_eq!(waiting.await.unwrap().unwrap().read().version().0, 1);
}

/// Whatever version a hint names, consumers only take it as a reason to look at the log.
#[tokio::test]
async fn announcements_are_only_hints_semantics_18_r10() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer().await;
    let hint = Path::from("places/hints/announced");
    let genuine = fixture.store.inner().get(&hint).await.unwrap().bytes().await.unwrap();
    let forged = Announcement {
        dataset: fixture.dataset().url(),
        sequence: Sequence(99),
        entry_hash: None,
        target: Version(99),
        attempt: Attempt(99),
        has_delta: true,
        at: SystemTime::UNIX_EPOCH,
    };
    for content in [forged.encode().unwrap(), b"nonsense".to_vec(), Vec::new()] {
        fixture.store.inner().put(&hint, content.into()).await.unwrap();
        assert_eq!(consumer.refresh().await.unwrap().to.0, 1);
        assert_eq!(fixture.consumer().await.read().version().0, 1);
    }
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    fixture.store.inner().put(&hint, genuine.into()).await.unwrap();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2, "despite the old hint");
}

#[tokio::test(start_paused = true)]
async fn a_consumer_follows_by_itself_with_and_without_a_bus_semantics_18() {
    let fixture = Fixture::new();
    let bus = InProcessBus::new();
    fixture.producer_with(&FIRST).await.stop().await;
    let builder = fixture.producer_builder(schema()).bus(&bus);
    let mut producer = builder.start().await.unwrap();
    let heard = fixture.quiet_consumer().bus(&bus).start().await.unwrap();
    let polling = fixture.consumer_builder().start().await.unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(heard.read().version().0, 2, "woken by the bus");
    tokio::time::sleep(Duration::from_secs(13)).await;
    assert_eq!(polling.read().version().0, 2, "polls are at most 12 s apart");
}

/// Consumers that a bus wakes at the same time look at the log at different times, once for several announcements.
#[tokio::test(start_paused = true)]
async fn consumers_on_a_bus_spread_their_requests_semantics_18() {
    let fixture = Fixture::new();
    let bus = InProcessBus::new();
    let mut producer = fixture.producer_builder(schema()).bus(&bus).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let mut consumers = Vec::new();
    for _ in 0..40 {
        let builder = fixture.quiet_consumer().bus(&bus);
        consumers.push(builder.spread(Duration::from_secs(10)).start().await.unwrap());
    }
    tokio::time::sleep(Duration::from_secs(60)).await;
    let at_two = |consumers: &[Consumer]| consumers.iter().filter(|one| one.read().version().0 == 2).count();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert!((8..=32).contains(&at_two(&consumers)), "{} of 40 after half the time", at_two(&consumers));
    tokio::time::sleep(Duration::from_secs(6)).await;
    assert_eq!(at_two(&consumers), 40);
}

/// A consumer cannot tell an idle bus from one that loses announcements.
#[tokio::test(start_paused = true)]
async fn the_store_is_polled_as_often_beside_a_bus_semantics_18() {
    let fixture = Fixture::new();
    drop(fixture.producer_with(&FIRST).await);
    let bus = InProcessBus::new();
    let mut hints = Vec::new();
    for is_beside_a_bus in [false, true] {
        let builder = fixture.consumer_builder();
        let builder = if is_beside_a_bus { builder.bus(&bus) } else { builder };
        let _consumer = builder.start().await.unwrap();
        fixture.store.requests();
        tokio::time::sleep(Duration::from_secs(3600)).await;
        let requests = fixture.store.requests();
        hints.push(requests.iter().filter(|request| request.contains("hints/announced")).count());
    }
    assert!((280..=460).contains(&hints[0]), "every 10 s, give or take a fifth: {hints:?}");
    assert!((280..=460).contains(&hints[1]), "also with a bus: {hints:?}");
}

/// The version that the hint in the store names.
async fn hinted(fixture: &Fixture) -> u64 {
    let hint = fixture.store.inner().get(&Path::from("places/hints/announced")).await.unwrap();
    Announcement::decode(&hint.bytes().await.unwrap()).unwrap().target.0
}

#[tokio::test(start_paused = true)]
async fn cycles_go_on_while_a_hint_is_under_way_and_only_the_newest_follows_semantics_18() {
    for stands_by in [false, true] {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_with(&FIRST).await;
        assert_eq!(hinted(&fixture).await, 1);
        fixture.store.answer("PUT places/hints/announced", Answer::Block);
        fixture.store.requests();
        for id in 4..9 {
            published(producer.incremental(move |writer| upsert(writer, &[(id, "Cairo")])).await);
        }
        assert_eq!(hinted(&fixture).await, 1);
        fixture.store.unblock();
        fixture.store.answer("PUT places/hints/announced", Answer::Delay(Duration::from_secs(1)));
        if stands_by {
            drop(producer.stand_by().await);
        } else {
            producer.stop().await;
        }
        assert_eq!(hinted(&fixture).await, 6);
        let hints = fixture.store.requests().into_iter().filter(|each| each == "PUT places/hints/announced");
        assert_eq!(hints.count(), 2, "those of versions 2 and 6");
    }
}
