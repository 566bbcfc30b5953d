//! Pins and rollbacks (semantics 21, rule R8).

use std::time::Duration;

use hollowcast::announce::InProcessBus;
use hollowcast::consumer::RefreshRoute;
use hollowcast::producer::{CycleOptions, CycleOutcome};
use hollowcast::rollout::Staging;
use hollowcast::{ErrorKind, Producer, Version};

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{
    add, cities, city_map, delete, later_city, later_schema, schema, text_record, upsert,
};
use crate::support::published;
use crate::support::releases::release_newest;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];

#[tokio::test]
async fn a_pin_holds_all_consumers_while_versions_are_published_semantics_21_r8() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer_builder().kept_states(0).start().await.unwrap();
    let first = consumer.state().fingerprint();
    grow(&mut producer, 3).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 4);

    let decided = fixture.operator().pin("", Version(1), "bad prices").await.unwrap();
    assert!(decided.is_new);
    let target = decided.entry.target("");
    let hold = target.hold.as_ref().unwrap();
    assert_eq!((hold.by.as_str(), hold.why.as_str()), ("ops", "bad prices"));
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.route, refresh.to.0), (Some(RefreshRoute::ReverseDelta), 1));
    assert_eq!((consumer.read().fingerprint(), cities(&consumer.read())), (first, city_map(&FIRST)));

    grow(&mut producer, 2).await;
    assert_eq!((producer.version().0, consumer.refresh().await.unwrap().to.0), (6, 1));
    assert_eq!(fixture.consumer().await.read().version().0, 1, "new consumers start there too");
    assert!(!fixture.operator().pin("", Version(1), "bad prices").await.unwrap().is_new);
    assert!(fixture.operator().pin("", Version(3), "better").await.unwrap().is_new);
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3);

    assert!(release_newest(&mut fixture.operator()).await.is_new);
    assert_eq!(consumer.refresh().await.unwrap().to.0, 6);
    assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
    assert!(!fixture.operator().unpin("").await.unwrap().is_new);
    grow(&mut producer, 1).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 7);
}

#[tokio::test]
async fn a_producer_continues_from_the_newest_version_despite_a_pin_semantics_21_r8() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    grow(&mut producer, 2).await;
    fixture.operator().pin("", Version(1), "").await.unwrap();
    let mut next = fixture.producer().await;
    assert_eq!((next.version().0, next.state().fingerprint()), (3, producer.state().fingerprint()));
    grow(&mut next, 1).await;
    assert_eq!(next.version().0, 4);
}

#[tokio::test]
async fn a_ring_is_pinned_on_its_own_semantics_21_r8() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let canary = fixture.consumer_builder().ring("canary").start().await.unwrap();
    let everyone = fixture.consumer().await;
    grow(&mut producer, 2).await;
    fixture.operator().pin("canary", Version(2), "try it").await.unwrap();
    assert_eq!(canary.refresh().await.unwrap().to.0, 2);
    assert_eq!(everyone.refresh().await.unwrap().to.0, 3);
    fixture.operator().pin("", Version(1), "hold").await.unwrap();
    assert_eq!((canary.refresh().await.unwrap().to.0, everyone.refresh().await.unwrap().to.0), (2, 1));
    assert_eq!(fixture.operator().unpin("canary").await.unwrap_err().kind(), ErrorKind::Conflict);
    fixture.operator().unpin_at("canary", Version(3), Staging::ByPolicy).await.unwrap();
    assert_eq!((canary.refresh().await.unwrap().to.0, everyone.refresh().await.unwrap().to.0), (3, 1));
}

/// Consumers do not see the version until an operator releases it, new consumers included.
#[tokio::test]
async fn a_version_that_is_held_back_waits_for_its_release_semantics_21_r8() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer().await;
    let held = CycleOptions { hold_back: Some("look first".to_owned()), ..CycleOptions::default() };
    let cycle = producer.incremental_with(held, |writer| upsert(writer, &[(3, "Lima")]));
    assert_eq!(published(cycle.await).version.0, 2);
    grow(&mut producer, 1).await;
    assert_eq!((producer.version().0, consumer.refresh().await.unwrap().to.0), (3, 1));
    assert_eq!(fixture.consumer().await.read().version().0, 1, "new consumers start there too");

    let released = release_newest(&mut fixture.operator()).await;
    assert!(released.is_new);
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3);
    grow(&mut producer, 1).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 4, "nothing holds consumers any more");
}

/// The ring keeps its pin and the reason for it.
#[tokio::test]
async fn holding_a_version_back_keeps_existing_pins_semantics_21_r8() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    fixture.operator().pin("", Version(1), "bad prices").await.unwrap();
    let held = CycleOptions { hold_back: Some("look first".to_owned()), ..CycleOptions::default() };
    published(producer.incremental_with(held, |writer| upsert(writer, &[(3, "Lima")])).await);
    let again = fixture.operator().pin("", Version(1), "").await.unwrap();
    assert!(!again.is_new);
    assert_eq!(again.entry.target("").hold.as_ref().unwrap().why, "bad prices");
}

#[tokio::test]
async fn the_first_version_can_be_held_back_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let held = CycleOptions { hold_back: Some(String::new()), ..CycleOptions::default() };
    published(producer.cycle_with(held, |writer| add(writer, &FIRST)).await);
    let Err(waiting) = fixture.consumer_builder().start().await else { panic!("the version is held back") };
    assert_eq!(waiting.kind(), ErrorKind::NotFound, "{waiting}");
    fixture.operator().unpin("").await.unwrap();
    assert_eq!(cities(&fixture.consumer().await.read()), city_map(&FIRST));
}

#[tokio::test]
async fn an_impossible_pin_writes_nothing_semantics_21() {
    let fixture = Fixture::new();
    let none = fixture.operator().pin("", Version(1), "").await.unwrap_err();
    assert_eq!(none.kind(), ErrorKind::NotFound, "{none}");
    assert!(none.to_string().contains("no dataset at memory://rules/places"), "{none}");
    let empty = fixture.producer().await;
    let nothing = fixture.operator().pin("", Version(1), "").await.unwrap_err();
    assert!(nothing.to_string().contains("no version yet"), "{nothing}");
    drop(empty);
    let mut producer = fixture.producer_with(&FIRST).await;
    grow(&mut producer, 1).await;
    fixture.store.writes();
    for version in [0, 3, u64::MAX] {
        let error = fixture.operator().pin("", Version(version), "").await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
        assert!(error.to_string().contains("those from 1 to 2 are kept"), "{error}");
    }
    let unknown = fixture.operator().unpin("canary").await.unwrap_err();
    assert_eq!(unknown.kind(), ErrorKind::NotFound);
    assert!(unknown.to_string().contains("\"canary\""), "{unknown}");
    assert_eq!(fixture.store.writes(), Vec::<String>::new());
}

/// A pin is announced like a version, so no consumer waits for its next poll.
#[tokio::test(start_paused = true)]
async fn a_pin_reaches_consumers_at_once_semantics_21() {
    let fixture = Fixture::new();
    let bus = InProcessBus::new();
    let mut producer = fixture.producer_builder(schema()).bus(&bus).start().await.unwrap();
    grow(&mut producer, 2).await;
    let consumer = fixture.consumer_builder().bus(&bus).start().await.unwrap();
    let mut operator = fixture.operator().bus(&bus);
    operator.pin("", Version(1), "").await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(consumer.read().version().0, 1);
}

/// Publishes three versions. The first has a tag and a river.
async fn three_versions(fixture: &Fixture) -> Producer {
    let mut producer = fixture.producer().await;
    let tagged =
        CycleOptions { tags: [("month".to_owned(), "May".to_owned())].into(), ..CycleOptions::default() };
    let first = producer.cycle_with(tagged, |writer| {
        writer.add_words(writer.type_index("River")?, &text_record(Some("Rhine")))?;
        add(writer, &FIRST)
    });
    published(first.await);
    published(producer.incremental(|writer| upsert(writer, &[(1, "Paris"), (3, "Lima")])).await);
    published(producer.incremental(|writer| delete(writer, 2)).await);
    producer
}

#[tokio::test]
async fn a_rollback_publishes_the_content_of_an_older_version_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = three_versions(&fixture).await;
    let consumer = fixture.consumer().await;
    let back = published(producer.rollback(Version(1)).await);
    assert_eq!((back.version.0, back.bytes.snapshot.is_some(), back.bytes.delta.is_some()), (4, true, true));
    assert_eq!(consumer.refresh().await.unwrap().to.0, 4);
    assert_eq!(cities(&consumer.read()), city_map(&FIRST));
    assert_eq!(consumer.read().tags().get("month").map(String::as_str), Some("May"));

    fixture.operator().pin("", Version(1), "compare").await.unwrap();
    let restored = consumer.state().fingerprint();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 1);
    assert_eq!(consumer.read().fingerprint(), restored, "the fingerprints of both versions");
    let unchanged = producer.rollback(Version(1)).await.unwrap();
    assert!(matches!(unchanged, CycleOutcome::Unchanged(Version(4))));
    published(producer.rollback(Version(3)).await);
    published(producer.rollback(Version(2)).await);
    assert_eq!(cities(producer.state()), city_map(&[(1, "Paris"), (2, "Oslo"), (3, "Lima")]));
    assert_eq!(fixture.verify().await.unwrap().versions, 6);
}

#[tokio::test]
async fn later_versions_wait_after_a_rollback_even_if_it_publishes_nothing_semantics_21() {
    for (version, restored) in [(1, 4), (3, 3)] {
        let fixture = Fixture::new();
        let mut producer = three_versions(&fixture).await;
        let consumer = fixture.consumer().await;
        assert_eq!(producer.rollback(Version(version)).await.unwrap().version().0, restored);
        grow(&mut producer, 1).await;
        let options = CycleOptions { allow_empty: true, ..CycleOptions::default() };
        published(producer.cycle_with(options, |writer| add(writer, &[(1, "Bad")])).await);
        assert_eq!(consumer.refresh().await.unwrap().to.0, restored);

        let mut operator = fixture.operator();
        assert_eq!(operator.unpin("").await.unwrap_err().kind(), ErrorKind::Conflict);
        let too_old = operator.unpin_at("", Version(restored), Staging::Now).await;
        assert_eq!(too_old.unwrap_err().kind(), ErrorKind::Conflict);
        operator.unpin_at("", Version(restored + 2), Staging::Now).await.unwrap();
        assert_eq!(consumer.refresh().await.unwrap().to.0, restored + 2);
    }
}

/// Fields and types that were added since stay, with their defaults.
#[tokio::test]
async fn a_rollback_keeps_the_newer_schema_semantics_21() {
    let fixture = Fixture::new();
    let first = fixture.producer_with(&FIRST).await.state().fingerprint();
    let mut producer = fixture.producer_builder(later_schema()).start().await.unwrap();
    let populated = producer.incremental(|writer| {
        writer.upsert_words(writer.type_index("City")?, &later_city(1, "Rome", 3_000_000))
    });
    published(populated.await);
    published(producer.rollback(Version(1)).await);
    assert_eq!((producer.state().fingerprint(), cities(producer.state())), (first, city_map(&FIRST)));
    published(producer.rollback(Version(2)).await);
    let city = producer.state().table("City").unwrap().get_bytes(&1u32.to_le_bytes()).unwrap();
    assert_eq!(city.reader().u32(1), 3_000_000);
}

#[tokio::test]
async fn a_rollback_to_a_missing_version_changes_nothing_semantics_21() {
    let fixture = Fixture::new();
    let mut producer = three_versions(&fixture).await;
    fixture.store.writes();
    for version in [0, 4] {
        let error = producer.rollback(Version(version)).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
    }
    assert_eq!(fixture.store.writes(), Vec::<String>::new());
    assert_eq!(producer.version().0, 3);
}

/// By the same producer or by another one.
#[tokio::test(start_paused = true)]
async fn an_interrupted_rollback_can_be_repeated_semantics_21() {
    for place in ["PUT places/reverse", "PUT places/snapshots", "PUT places/manifests", "CREATE places/log"] {
        for by_another in [false, true] {
            let fixture = Fixture::new();
            let mut producer = three_versions(&fixture).await;
            fixture.store.answer(place, Answer::Fail);
            let failed = producer.rollback(Version(1)).await.unwrap_err();
            assert_eq!(failed.kind(), ErrorKind::Unavailable, "{place}: {failed}");
            fixture.store.recover();
            if by_another {
                producer = fixture.producer().await;
            }
            assert_eq!(published(producer.rollback(Version(1)).await).version.0, 4, "{place}");
            assert_eq!(cities(&fixture.consumer().await.read()), city_map(&FIRST));
            assert_eq!(fixture.verify().await.unwrap().versions, 4);
        }
    }
}
