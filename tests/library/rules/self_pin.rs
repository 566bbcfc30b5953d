//! Consumers that pin themselves (semantics 21, rule R9).

use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{RefreshRoute, Wait};
use hollowcast::{ErrorKind, Version};

use super::fixture::{Events, Fixture, grow};
use super::store::Answer;
use crate::support::cities::{cities, city_map};
use crate::support::published;
use crate::support::releases::release_newest;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];

#[tokio::test(start_paused = true)]
async fn a_pinned_consumer_ignores_the_target_of_the_log_semantics_21_r9() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let events = Arc::new(Events::default());
    let consumer =
        fixture.quiet_consumer().kept_states(0).listener(Arc::clone(&events) as _).start().await.unwrap();
    let other = fixture.quiet_consumer().start().await.unwrap();
    let first = consumer.read().fingerprint();
    grow(&mut producer, 3).await;
    consumer.refresh().await.unwrap();
    assert_eq!(consumer.pinned(), None);

    let pinned = consumer.pin(Version(1)).await.unwrap();
    assert_eq!((pinned.from.0, pinned.to.0, pinned.pinned), (4, 1, Some(Version(1))));
    assert_eq!(pinned.route, Some(RefreshRoute::ReverseDelta));
    assert_eq!((consumer.pinned(), consumer.read().fingerprint()), (Some(Version(1)), first));
    assert_eq!(events.refreshes().last().unwrap().pinned, Some(Version(1)));

    grow(&mut producer, 2).await;
    fixture.operator().pin("", Version(2), "").await.unwrap();
    let confirmed = consumer.confirmed_at();
    tokio::time::sleep(Duration::from_secs(60)).await;
    let stayed = consumer.refresh().await.unwrap();
    assert_eq!((stayed.to.0, stayed.route, stayed.pinned), (1, None, Some(Version(1))));
    assert!(consumer.confirmed_at() > confirmed, "a pinned consumer still reads the log");
    assert!(stayed.sequence > pinned.sequence);
    assert_eq!(other.refresh().await.unwrap().to.0, 2, "other consumers follow the log");
    assert_eq!(consumer.pin(Version(3)).await.unwrap().to.0, 3, "a pin can be moved");

    // There is no new log entry since the last refresh. The known one is enough to follow again.
    let released = consumer.unpin().await.unwrap();
    assert_eq!((released.from.0, released.to.0, released.pinned), (3, 2, None));
    assert_eq!((consumer.pinned(), consumer.unpin().await.unwrap().route), (None, None));
    release_newest(&mut fixture.operator()).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 6);
    assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
}

/// Not even a manifest.
#[tokio::test]
async fn a_pin_to_a_kept_state_fetches_nothing_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer().await;
    grow(&mut producer, 1).await;
    consumer.refresh().await.unwrap();
    fixture.store.requests();
    for _ in 0..3 {
        let back = consumer.pin(Version(1)).await.unwrap();
        let forth = consumer.unpin().await.unwrap();
        assert_eq!((back.to.0, back.route), (1, Some(RefreshRoute::Kept)));
        assert_eq!((forth.to.0, forth.route), (2, Some(RefreshRoute::Kept)));
    }
    let requests = fixture.store.requests();
    assert!(requests.iter().all(|request| request == "LIST places/log"), "{requests:?}");
}

#[tokio::test(start_paused = true)]
async fn an_impossible_pin_changes_nothing_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let events = Arc::new(Events::default());
    let consumer =
        fixture.quiet_consumer().kept_states(9).listener(Arc::clone(&events) as _).start().await.unwrap();
    grow(&mut producer, 11).await;
    consumer.refresh().await.unwrap();
    assert_eq!(consumer.pin(Version(11)).await.unwrap().to.0, 11);
    for version in [0, 13, u64::MAX] {
        let error = consumer.pin(Version(version)).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
        assert!(error.to_string().contains("those from 1 to 12 are kept"), "{error}");
        assert_eq!((consumer.pinned(), consumer.read().version().0), (Some(Version(11)), 11));
    }
    // The version is below the floor, although its state is kept.
    published(producer.rollback(Version(11)).await);
    release_newest(&mut fixture.operator()).await;
    let floor = fixture.retention(1).run(&()).await.unwrap().floor;
    assert!(floor > Version(1));
    let gone = consumer.pin(Version(1)).await.unwrap_err();
    assert!(gone.to_string().contains(&format!("those from {floor} to 13 are kept")), "{gone}");
    assert_eq!((consumer.pinned(), consumer.read().version().0), (Some(Version(11)), 11));

    // The store fails: the consumer stays unpinned and keeps its version.
    consumer.unpin().await.unwrap();
    grow(&mut producer, 1).await;
    let fresh = fixture.quiet_consumer().start().await.unwrap();
    fixture.store.answer("GET places/", Answer::Fail);
    let lost = fresh.pin(floor).await.unwrap_err();
    assert_eq!(lost.kind(), ErrorKind::Unavailable, "{lost}");
    assert_eq!((fresh.pinned(), fresh.read().version().0), (None, 14));
    assert_eq!(
        events.failures(),
        Vec::<String>::new(),
        "a failed pin is returned and not reported to listeners"
    );
}

#[tokio::test(start_paused = true)]
async fn a_release_counts_even_if_the_refresh_fails_semantics_21_r9() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().kept_states(0).start().await.unwrap();
    grow(&mut producer, 2).await;
    consumer.refresh().await.unwrap();
    consumer.pin(Version(1)).await.unwrap();
    fixture.store.answer("GET places/", Answer::Fail);
    assert_eq!(consumer.unpin().await.unwrap_err().kind(), ErrorKind::Unavailable);
    assert_eq!((consumer.pinned(), consumer.read().version().0), (None, 1));
    fixture.store.recover();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3, "by the log entry that was known before");
}

/// Retention goes only by the targets of the log.
#[tokio::test]
async fn a_pinned_consumer_keeps_a_deleted_version_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().kept_states(0).start().await.unwrap();
    let expected = cities(&consumer.read());
    consumer.pin(Version(1)).await.unwrap();
    grow(&mut producer, 5).await;
    published(producer.rollback(Version(2)).await);
    release_newest(&mut fixture.operator()).await;
    grow(&mut producer, 2).await;
    assert!(fixture.retention(1).run(&()).await.unwrap().floor > Version(1));
    let stayed = consumer.refresh().await.unwrap();
    assert_eq!((stayed.to.0, stayed.route, cities(&consumer.read())), (1, None, expected));
    assert_eq!(consumer.unpin().await.unwrap().to.0, 9);
    assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
}

/// With the store and without it.
#[tokio::test(start_paused = true)]
async fn a_pin_ends_with_the_process_semantics_21_24() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let start = || fixture.quiet_consumer().memory(fixture.mapped()).start();
    let consumer = start().await.unwrap();
    grow(&mut producer, 2).await;
    consumer.refresh().await.unwrap();
    consumer.pin(Version(1)).await.unwrap();
    consumer.refresh().await.unwrap();
    drop(consumer);
    fixture.store.answer("", Answer::Fail);
    let offline = start().await.unwrap();
    assert_eq!((offline.pinned(), offline.read().version().0), (None, 3));
    fixture.store.recover();
    assert_eq!(start().await.unwrap().read().version().0, 3);
}

#[tokio::test(start_paused = true)]
async fn a_consumer_starts_pinned_or_fails_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    grow(&mut producer, 2).await;
    let pinned = |version| {
        fixture.quiet_consumer().memory(fixture.mapped()).wait(Wait::Forever).pinned(Version(version))
    };
    let consumer = pinned(2).start().await.unwrap();
    assert_eq!((consumer.pinned(), consumer.read().version().0), (Some(Version(2)), 2));
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
    assert_eq!(consumer.unpin().await.unwrap().to.0, 3);
    let none = pinned(4).start().await.err().unwrap();
    assert!(
        none.to_string().contains("those from 1 to 3 are kept"),
        "a missing version is not waited for: {none}"
    );

    // Without the store, a consumer starts only if a recorded state is the pinned version.
    fixture.store.answer("", Answer::Fail);
    assert_eq!(pinned(2).start().await.unwrap().read().version().0, 2);
    assert_eq!(pinned(3).start().await.unwrap().read().version().0, 3);
    assert!(pinned(1).wait(Wait::Never).start().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_consumer_that_has_only_run_pinned_restarts_without_its_store_semantics_24() {
    let fixture = Fixture::new();
    grow(&mut fixture.producer_with(&FIRST).await, 2).await;
    let builder = || fixture.quiet_consumer().memory(fixture.mapped());
    drop(builder().pinned(Version(1)).start().await.unwrap());
    fixture.store.answer("", Answer::Fail);
    assert_eq!(cities(&builder().pinned(Version(1)).start().await.unwrap().read()), city_map(&FIRST));
    assert!(builder().start().await.is_err(), "the pin must not reach a consumer that follows the log");
}

/// Another dataset took the place of the first one while no consumer ran.
#[tokio::test(start_paused = true)]
async fn a_pinned_start_ignores_the_state_of_a_deleted_dataset_semantics_21_24() {
    let fixture = Fixture::new();
    drop(fixture.producer_with(&FIRST).await);
    let pinned = || fixture.quiet_consumer().memory(fixture.mapped()).pinned(Version(1)).start();
    let follows = fixture.quiet_consumer().memory(fixture.mapped()).start().await.unwrap();
    drop(follows);
    fixture.remove().await;
    drop(fixture.producer_with(&[(7, "Baku")]).await);
    assert_eq!(cities(&pinned().await.unwrap().read()), city_map(&[(7, "Baku")]));
}

/// The LIST after the release shows an older log entry.
#[tokio::test]
async fn a_released_consumer_never_goes_back_in_the_log_r9() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    grow(&mut producer, 1).await;
    let start = || fixture.quiet_consumer().memory(fixture.mapped()).start();
    let consumer = start().await.unwrap();
    grow(&mut producer, 1).await;
    consumer.refresh().await.unwrap();
    consumer.pin(Version(1)).await.unwrap();
    let newest = fixture.objects("log").await.pop().unwrap();
    fixture.store.script(
        move |request| {
            if request.ends_with(newest.as_str()) { Answer::NotFound } else { Answer::Normal }
        },
    );
    let released = consumer.unpin().await;
    assert!(
        released.is_err() || released.unwrap().to.0 != 2,
        "version 2 is the target of an older log entry"
    );
    let restarted = start().await;
    assert!(restarted.is_err() || restarted.unwrap().read().version().0 == 3);
    fixture.store.recover();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3);
}
