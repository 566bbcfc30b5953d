//! A producer that continues the dataset of another one, and the one that it replaces (semantics 9 and 10).

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use hollowcast::consumer::RefreshRoute;
use hollowcast::environment::PausableClock;
use hollowcast::internal::loader::Chain;
use hollowcast::producer::{CycleOptions, CycleOutcome, Memory, TransferOptions};
use hollowcast::{ErrorKind, Producer};

use super::fixture::Fixture;
use super::producer::FIRST;
use super::store::Answer;
use crate::support::cities::{
    add, cities, city_map, delete, later_city, later_schema, schema, text_record, upsert,
};
use crate::support::published;

#[tokio::test(start_paused = true)]
async fn a_dataset_that_is_created_again_during_a_long_upload_is_left_alone() {
    let fixture = Fixture::new();
    let client = fixture.store.another_client();
    let transfer = TransferOptions { range_length: 100, ..TransferOptions::default() };
    let builder = Producer::builder(&fixture.dataset_through(&client), schema()).transfer(transfer);
    let mut producer = builder.memory(Memory::Heap).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    client.answer("PUT places/manifests", Answer::Block);
    let cycle = tokio::spawn(async move {
        producer.incremental(|writer| upsert(writer, &[(5, "Kiel")])).await.unwrap_err()
    });
    tokio::time::sleep(Duration::from_millis(10)).await;
    fixture.remove().await;
    let _other = fixture.producer_with(&FIRST).await;
    let log = fixture.objects("log").await;
    client.unblock();
    assert_eq!(cycle.await.unwrap().kind(), ErrorKind::Fenced);
    assert_eq!(fixture.objects("log").await, log);
}

#[tokio::test]
async fn a_restored_producer_continues_from_the_newest_version_semantics_9() {
    let fixture = Fixture::new();
    let mut first = fixture.producer_with(&FIRST).await;
    published(first.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let consumer = fixture.consumer().await;
    let mut second = fixture.producer().await;
    assert_eq!(second.version().0, 2);
    assert_eq!(second.state().fingerprint(), first.state().fingerprint());
    assert_eq!(cities(second.state()), cities(first.state()));
    let next = published(second.incremental(|writer| delete(writer, 1)).await);
    assert_eq!(next.version.0, 3);
    assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
    assert_eq!(cities(&consumer.read()), city_map(&[(2, "Oslo"), (3, "Lima"), (4, "Cairo")]));
}

/// A producer that knows fewer fields writes their defaults, and does so in all records if they cannot be null.
#[tokio::test]
async fn a_producer_may_know_fewer_fields_than_the_dataset_semantics_9() {
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Rome")]).await;
    let mut later = fixture.producer_builder(later_schema()).start().await.unwrap();
    let grown = later.incremental(|writer| {
        let index = writer.type_index("City")?;
        writer.upsert_words(index, &later_city(2, "Oslo", 700))?;
        writer.upsert_words(index, &later_city(3, "Lima", 10_000))
    });
    published(grown.await);
    let consumer = fixture.consumer().await;

    let refused = fixture.producer().await.incremental(|writer| upsert(writer, &[(2, "Kristiania")])).await;
    assert!(refused.unwrap_err().to_string().contains("the changes lack them: people;"));
    let mut older = fixture.producer_builder(schema()).allow_missing("people").start().await.unwrap();
    let refused = older.incremental(|writer| upsert(writer, &[(2, "Kristiania")])).await;
    assert!(refused.unwrap_err().to_string().contains("the changes lack them: people;"));
    published(older.cycle(|writer| add(writer, &[(1, "Rome"), (2, "Kristiania"), (3, "Lima")])).await);
    assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
    let state = consumer.read();
    let people = |id: u32| {
        let row = state.table("City").unwrap().get_bytes(&id.to_le_bytes()).unwrap();
        row.reader().u32(1)
    };
    assert_eq!([people(1), people(2), people(3)], [0, 0, 0]);
}

/// An older release of a program takes over, whose schema has no rivers yet.
#[tokio::test]
async fn a_full_cycle_leaves_types_that_the_producer_does_not_know_semantics_9() {
    let fixture = Fixture::new();
    let mut newer = fixture.producer_with(&FIRST).await;
    let rhine = text_record(Some("Rhine"));
    published(newer.incremental(|writer| writer.upsert_words(writer.type_index("River")?, &rhine)).await);
    let mut declaration = schema().to_declaration();
    declaration.types.retain(|declared| declared.name == "City");
    let own = hollowcast::Schema::from_declaration(&declaration).unwrap();
    let mut older = fixture.producer_builder(own).start().await.unwrap();
    let has =
        |state: &hollowcast::State, river| state.records("River").unwrap().get(river).unwrap().is_some();
    for (allow_empty, name) in [(false, "Bonn"), (true, "Kiel")] {
        let options = CycleOptions { allow_empty, ..CycleOptions::default() };
        published(older.cycle_with(options, |writer| add(writer, &[(9, name)])).await);
        let state = fixture.consumer().await.state();
        assert_eq!((cities(&state), has(&state, "Rhine")), (city_map(&[(9, name)]), true));
    }
    let stated = older.cycle(|writer| {
        writer.add_words(writer.type_index("River")?, &text_record(Some("Nile")))?;
        add(writer, &FIRST)
    });
    published(stated.await);
    assert_eq!(
        ["Rhine", "Nile"].map(|river| has(older.state(), river)),
        [false, true],
        "a stated type is complete"
    );
    published(older.rollback(hollowcast::Version(1)).await);
    assert!(!has(older.state(), "Nile"), "a rollback restores all types");
}

/// The producer that claimed last owns the dataset.
#[tokio::test]
async fn a_fenced_producer_cannot_publish_semantics_10_r3() {
    let fixture = Fixture::new();
    let mut early = fixture.producer_with(&FIRST).await;
    let mut late = fixture.producer().await;
    let fenced = early.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await.unwrap_err();
    assert_eq!(fenced.kind(), ErrorKind::Fenced, "{fenced}");
    published(late.incremental(|writer| upsert(writer, &[(5, "Bonn")])).await);
    let still = early.incremental(|writer| upsert(writer, &[(6, "Kyiv")])).await.unwrap_err();
    assert_eq!(
        still.kind(),
        ErrorKind::Fenced,
        "a fenced producer does not claim the dataset again: {still}"
    );
    let consumer = fixture.consumer().await;
    assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (2, "Oslo"), (3, "Lima"), (5, "Bonn")]));
    assert_eq!(consumer.read().version().0, 2);
}

/// Another producer may have published other content since.
#[tokio::test]
async fn a_fenced_producer_does_not_report_unchanged_content_semantics_6_10() {
    let fixture = Fixture::new();
    let mut fenced = fixture.producer_with(&FIRST).await;
    assert!(matches!(fenced.cycle(|writer| add(writer, &FIRST)).await, Ok(CycleOutcome::Unchanged(_))));
    let mut next = fixture.producer().await;
    published(next.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let error = fenced.cycle(|writer| add(writer, &FIRST)).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Fenced, "{error}");
}

/// Another dataset took the place of the producer's own.
#[tokio::test]
async fn a_producer_leaves_another_dataset_alone_semantics_10_r5() {
    let fixture = Fixture::new();
    let mut first = fixture.producer_with(&FIRST).await;
    for id in 4..10 {
        published(first.incremental(|writer| upsert(writer, &[(id, "Cairo")])).await);
    }
    fixture.remove().await;
    let gone = first.incremental(|writer| upsert(writer, &[(1, "Roma")])).await.unwrap_err();
    assert!(matches!(gone.kind(), ErrorKind::NotFound | ErrorKind::Conflict), "{:?}: {gone}", gone.kind());
    let anew = fixture.producer_with(&[(7, "Baku")]).await;
    let refused = first.incremental(|writer| upsert(writer, &[(1, "Roma")])).await.unwrap_err();
    assert!(
        matches!(refused.kind(), ErrorKind::Fenced | ErrorKind::Conflict),
        "{:?}: {refused}",
        refused.kind()
    );
    assert_eq!(anew.version().0, 1);
    assert_eq!(cities(&fixture.consumer().await.read()), city_map(&[(7, "Baku")]));
    fixture.verify().await.unwrap();
}

/// The times of versions are in order, although the clock of one producer is days behind.
#[tokio::test(start_paused = true)]
async fn a_version_is_never_older_than_the_one_before_semantics_14() {
    let mut fixture = Fixture::new();
    drop(fixture.producer_with(&FIRST).await);
    let clock =
        Arc::new(PausableClock::starting_at(SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000)));
    fixture.environment.clock = clock;
    let mut producer = fixture.producer().await;
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let chain = Chain::open(&fixture.dataset()).await.unwrap();
    let times: Vec<u64> =
        chain.manifests().await.unwrap().iter().map(|(_, manifest)| manifest.created_at_ms).collect();
    assert_eq!(times.len(), 2);
    assert!(times[0] >= times[1], "newest first: {times:?}");
}
