//! Breaks (semantics 25): versions without a delta, because the schema changed or because the newest version cannot be read.

use std::time::Duration;

use hollowcast::consumer::RefreshRoute;
use hollowcast::producer::{CycleOptions, CycleOutcome, TakeoverPolicy};
use hollowcast::{ErrorKind, Producer, RetentionPolicy, Version};

use super::fixture::Fixture;
use crate::support::cities::{add, breaking_schema, cities, city_map, delete, schema, text_record, upsert};
use crate::support::published;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];
const SECOND: [(u32, &str); 2] = [(1, "Rome"), (3, "Lima")];

fn accepted() -> CycleOptions {
    CycleOptions { accept_break: true, ..CycleOptions::default() }
}

/// A producer whose schema is a break after the two versions that exist.
async fn after_breaking_change(fixture: &Fixture) -> Producer {
    let mut before = fixture.producer_with(&FIRST).await;
    published(before.incremental(|writer| upsert(writer, &[(2, "Bergen")])).await);
    fixture.producer_builder(breaking_schema()).start().await.unwrap()
}

#[tokio::test]
async fn a_break_is_refused_with_all_reasons_until_it_is_accepted_semantics_25() {
    let fixture = Fixture::new();
    let mut producer = after_breaking_change(&fixture).await;
    fixture.store.writes();
    let refused = producer.cycle(|writer| add(writer, &SECOND)).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    let message = refused.to_string();
    assert!(message.contains("City.id") && message.contains("--accept-break"), "{message}");
    let refused = producer.incremental_with(accepted(), |writer| delete(writer, 1)).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert!(refused.to_string().contains("full cycle"), "{refused}");
    assert_eq!((fixture.store.writes(), producer.version().0), (Vec::new(), 2));
}

#[tokio::test]
async fn consumers_load_a_snapshot_across_a_break_semantics_16_25() {
    let fixture = Fixture::new();
    let mut producer = after_breaking_change(&fixture).await;
    let consumer = fixture.consumer_builder().kept_states(0).start().await.unwrap();
    let broken = published(producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await);
    assert_eq!((broken.version.0, broken.bytes.delta, broken.bytes.reverse), (3, None, None));
    assert!(broken.bytes.snapshot.is_some());
    published(producer.cycle(|writer| add(writer, &[(1, "Rome"), (3, "Lima"), (4, "Bonn")])).await);

    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.route, refresh.to.0), (Some(RefreshRoute::Snapshot), 4));
    assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (3, "Lima"), (4, "Bonn")]));
    assert_eq!(**consumer.read().schema(), breaking_schema());
    fixture.operator().pin("", Version(2), "").await.unwrap();
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.route, refresh.to.0), (Some(RefreshRoute::Snapshot), 2));
    assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (2, "Bergen")]));
    assert_eq!(fixture.verify().await.unwrap().versions, 4);
    let restored = fixture.producer_builder(breaking_schema()).start().await.unwrap();
    assert_eq!(restored.state().fingerprint(), producer.state().fingerprint());
}

#[tokio::test]
async fn accepting_a_break_changes_nothing_when_there_is_none_semantics_25() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let second = published(producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await);
    assert!(second.bytes.delta.is_some());
    let same = producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await.unwrap();
    assert!(matches!(same, CycleOutcome::Unchanged(Version(2))));
}

/// A break carries no records over, so a type without records in the new version loses all that it had.
#[tokio::test]
async fn a_break_may_empty_a_type_only_if_allowed_semantics_2_25() {
    let fixture = Fixture::new();
    let mut before = fixture.producer().await;
    let first = before.cycle(|writer| {
        writer.add_words(writer.type_index("River")?, &text_record(Some("Rhine")))?;
        add(writer, &FIRST)
    });
    published(first.await);
    let mut producer = fixture.producer_builder(breaking_schema()).start().await.unwrap();
    let refused = producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await.unwrap_err();
    assert!(refused.to_string().contains("River had 1 records"), "{refused}");
    let meant = CycleOptions { allow_empty: true, ..accepted() };
    published(producer.cycle_with(meant.clone(), |writer| add(writer, &SECOND)).await);
    assert!(producer.state().table("River").unwrap().is_empty());
    published(producer.cycle_with(meant, |_| Ok(())).await);
    assert!(producer.state().is_empty());
}

#[tokio::test]
async fn a_rollback_over_a_break_is_a_break_itself_semantics_21_25() {
    let fixture = Fixture::new();
    let mut producer = after_breaking_change(&fixture).await;
    published(producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await);
    let refused = producer.rollback(Version(2)).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid, "{refused}");
    let back = published(producer.rollback_with(Version(2), accepted()).await);
    assert_eq!((back.version.0, back.bytes.delta), (4, None));
    let consumer = fixture.consumer().await;
    assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (2, "Bergen")]));
    assert_eq!(**consumer.read().schema(), schema());
    fixture.operator().pin("", Version(2), "compare").await.unwrap();
    let restored = consumer.state().fingerprint();
    consumer.refresh().await.unwrap();
    assert_eq!(consumer.read().fingerprint(), restored);
    assert_eq!(fixture.verify().await.unwrap().versions, 4);
}

/// Two versions. The second cannot be read, because the newest object in each of `folders` is damaged.
async fn unreadable(folders: &[&str]) -> Fixture {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    published(producer.incremental(|writer| upsert(writer, &[(2, "Bergen")])).await);
    producer.stop().await;
    for folder in folders {
        let newest = fixture.objects(folder).await.pop().unwrap();
        fixture.damage(&newest).await;
    }
    fixture
}

#[tokio::test]
async fn an_unreadable_newest_version_is_reported_with_advice_semantics_9_25() {
    let fixture = unreadable(&["deltas"]).await;
    let Err(failed) = fixture.producer_builder(schema()).start().await else {
        panic!("the newest version is damaged")
    };
    assert_eq!(failed.kind(), ErrorKind::Corrupt);
    let message = failed.to_string();
    for part in ["newest version, 2", "deltas/", "--accept-break"] {
        assert!(message.contains(part), "{message} lacks {part}");
    }
}

/// The failed producer also leaves no heartbeat behind that would keep others waiting.
#[tokio::test(start_paused = true)]
async fn a_producer_that_cannot_read_the_newest_version_releases_the_dataset_semantics_9_10() {
    let fixture = unreadable(&["deltas"]).await;
    let patient = || fixture.producer_builder(schema()).takeover(TakeoverPolicy::Refuse);
    assert!(patient().start().await.is_err());
    assert!(patient().break_if_unreadable(true).start().await.is_ok());
}

#[tokio::test]
async fn a_break_replaces_an_unreadable_version_semantics_9_25() {
    for folders in [&["deltas"][..], &["deltas", "manifests"]] {
        let fixture = unreadable(folders).await;
        let builder = || fixture.producer_builder(schema()).break_if_unreadable(true);
        let mut producer = builder().start().await.unwrap();
        assert_eq!((producer.version().0, producer.state().len()), (2, 0));
        let refused = producer.cycle(|writer| add(writer, &SECOND)).await.unwrap_err();
        assert!(refused.to_string().contains("cannot be read"), "{refused}");
        let refused = producer.incremental_with(accepted(), |writer| delete(writer, 1)).await.unwrap_err();
        assert!(refused.to_string().contains("full cycle"), "{refused}");
        let refused = producer.cycle_with(accepted(), |_| Ok(())).await.unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::Invalid, "nothing stated: {refused}");

        let broken = published(producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await);
        assert_eq!((broken.version.0, broken.bytes.delta), (3, None));
        published(producer.incremental(|writer| upsert(writer, &[(4, "Bonn")])).await);
        let consumer = fixture.consumer().await;
        assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (3, "Lima"), (4, "Bonn")]));
        let mut next = builder().start().await.unwrap();
        published(next.incremental(|writer| delete(writer, 4)).await);
        assert_eq!(consumer.refresh().await.unwrap().to.0, 5);
        assert_eq!(cities(&consumer.read()), city_map(&SECOND));
    }
}

/// Versions before a lost manifest are out of reach. Retention deletes them when they are old enough.
#[tokio::test]
async fn a_lost_manifest_does_not_stop_retention_semantics_14_25() {
    let fixture = unreadable(&["deltas", "manifests"]).await;
    let mut producer = fixture.producer_builder(schema()).break_if_unreadable(true).start().await.unwrap();
    published(producer.cycle_with(accepted(), |writer| add(writer, &SECOND)).await);
    for id in 4..8 {
        published(producer.incremental(|writer| upsert(writer, &[(id, "Bonn")])).await);
    }
    let week = RetentionPolicy { versions: 2, max_age: Duration::from_hours(7 * 24) };
    let young = fixture.retention_by(week).run(&()).await.unwrap();
    assert!(young.oldest <= Version(3), "a version of this week is deleted: {young:?}");
    let retained = fixture.retention(2).run(&()).await.unwrap();
    assert_eq!((retained.oldest, retained.latest), (Version(3), Version(7)), "only the break has a snapshot");
    assert_eq!(fixture.verify().await.unwrap().versions, 5);
}

#[tokio::test]
async fn a_rollback_replaces_an_unreadable_version_semantics_21_25() {
    let fixture = unreadable(&["deltas"]).await;
    let mut producer = fixture.producer_builder(schema()).break_if_unreadable(true).start().await.unwrap();
    published(producer.rollback_with(Version(1), accepted()).await);
    assert_eq!(cities(&fixture.consumer().await.read()), city_map(&FIRST));
}
