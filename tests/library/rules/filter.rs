//! Consumers that load some types of a dataset (semantics 22).

use std::collections::BTreeSet;

use futures::TryStreamExt;
use hollowcast::consumer::{Memory, RefreshRoute, Wait};
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::schema::DeclaredType;
use hollowcast::{Consumer, ErrorKind, Operator, Producer, Result, State, Version};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use super::fixture::Fixture;
use super::store::Answer;
use crate::support::cities::{city, later_city, later_schema, schema, text_record};
use crate::support::declarations::{self, fields};
use crate::support::published;

/// A text that hardly compresses.
fn noise(seed: u64, letters: usize) -> String {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15).wrapping_add(1);
    let mut letter = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        char::from(b'!' + (state % 90) as u8)
    };
    (0..letters).map(|_| letter()).collect()
}

/// Adds cities and rivers.
fn state(writer: &Writer, cities: u32, rivers: u64) -> Result<()> {
    let (city_type, river_type) = (writer.type_index("City")?, writer.type_index("River")?);
    (0..cities).try_for_each(|id| writer.add_words(city_type, &city(id, &noise(id.into(), 100))))?;
    (0..rivers).try_for_each(|id| writer.add_words(river_type, &text_record(Some(&noise(id, 60)))))
}

fn change(writer: &ChangeWriter, cities: u32, rivers: u64) -> Result<()> {
    let (city_type, river_type) = (writer.type_index("City")?, writer.type_index("River")?);
    let changed = (0..cities).map(|id| city(id, &noise(u64::from(id) + 1_000_000, 100)));
    changed.into_iter().try_for_each(|words| writer.upsert_words(city_type, &words))?;
    (0..rivers).try_for_each(|id| {
        writer.delete_bytes(river_type, &[&60_u32.to_le_bytes(), noise(id, 60).as_bytes()].concat())?;
        writer.upsert_words(river_type, &text_record(Some(&noise(id + 1_000_000, 60))))
    })
}

/// Bytes of all blobs in a folder of the dataset.
async fn stored(fixture: &Fixture, folder: &str) -> u64 {
    let prefix = Path::from(format!("places/{folder}"));
    let listed: Vec<_> = fixture.store.inner().list(Some(&prefix)).try_collect().await.unwrap();
    listed.iter().map(|object| object.size).sum()
}

/// The measure is a dataset that has only the small type.
#[tokio::test]
async fn a_filter_fetches_little_more_than_its_types_semantics_22() {
    let (fixture, alone) = (Fixture::new(), Fixture::new());
    for (fixture, cities) in [(&fixture, 30_000), (&alone, 0)] {
        let mut producer = fixture.producer().await;
        published(producer.cycle(|writer| state(writer, cities, 8_000)).await);
    }
    fixture.store.fetched_bytes();
    let consumer = fixture.quiet_consumer().types(["River"]).kept_states(0).start().await.unwrap();
    let mut fetched = vec![("snapshots", fixture.store.fetched_bytes())];
    for (fixture, cities) in [(&fixture, 4_000), (&alone, 0)] {
        let mut producer = fixture.producer().await;
        published(producer.incremental(|writer| change(writer, cities, 2_000)).await);
    }
    fixture.store.fetched_bytes();
    assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
    fetched.push(("deltas", fixture.store.fetched_bytes()));
    assert_eq!(consumer.pin(Version(1)).await.unwrap().route, Some(RefreshRoute::ReverseDelta));
    fetched.push(("reverse", fixture.store.fetched_bytes()));
    for (folder, fetched) in fetched {
        let (all, small) = (stored(&fixture, folder).await, stored(&alone, folder).await);
        assert!(all > 3 * small && small > 100_000, "{folder}: {small} of {all} bytes");
        assert!(fetched < small * 12 / 10, "{folder}: fetched {fetched} bytes for {small}, of {all}");
    }
}

/// Compares the tables of `types` with the producer's. The consumer has no others.
#[track_caller]
fn agrees(consumer: &Consumer, state: &State, types: &[&str]) {
    let own = consumer.read();
    assert_eq!(own.version(), state.version());
    let names: Vec<&str> = own.tables().iter().map(|table| table.name()).collect();
    let expected: Vec<&str> =
        state.tables().iter().map(|table| table.name()).filter(|name| types.contains(name)).collect();
    assert_eq!(names, expected);
    for name in names {
        let (found, expected) = (own.table(name).unwrap(), state.table(name).unwrap());
        assert_eq!((found.fingerprint(), found.len()), (expected.fingerprint(), expected.len()), "{name}");
        assert_eq!(contents(found), contents(expected), "{name}");
    }
}

/// The records of a table as numbers and text.
fn contents(table: &hollowcast::state::Table) -> BTreeSet<(u32, u32, Option<String>)> {
    let rows = table.rows().map(|row| {
        let record = row.reader();
        (record.u32(0), record.u32(1), record.text(0).unwrap().map(str::to_owned))
    });
    rows.collect()
}

/// Covers snapshots, deltas in both directions, and a schema that grows.
#[tokio::test]
async fn a_filtered_state_matches_every_version_semantics_22() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(3).start().await.unwrap();
    published(producer.cycle(|writer| state(writer, 20, 20)).await);
    let choices: [&[&str]; 4] = [&["River"], &["City", "Motto"], &["Motto"], &["City", "Motto", "River"]];
    let mut consumers = Vec::new();
    for (number, types) in choices.into_iter().enumerate() {
        let memory = if number % 2 == 0 { Memory::Heap } else { fixture.mapped() };
        let builder = fixture.quiet_consumer().types(types).memory(memory).kept_states(number % 3);
        consumers.push((builder.start().await.unwrap(), types));
    }
    let mut states = vec![std::sync::Arc::new(producer.state().clone())];
    for turn in 0..9_u32 {
        if turn == 4 {
            drop(producer);
            producer = fixture.producer_builder(later_schema()).snapshot_every(3).start().await.unwrap();
        }
        let changed = producer.incremental(|writer| match turn % 3 {
            0 if turn > 4 => writer.upsert_words(writer.type_index("City")?, &later_city(turn, "Bonn", turn)),
            0 => writer.upsert_words(writer.type_index("City")?, &city(turn, "Rome")),
            1 => writer.upsert_words(writer.type_index("River")?, &text_record(Some(&noise(turn.into(), 9)))),
            _ => change(writer, turn, turn.into()),
        });
        published(changed.await);
        states.push(std::sync::Arc::new(producer.state().clone()));
        for (consumer, types) in &consumers {
            consumer.refresh().await.unwrap();
            agrees(consumer, producer.state(), types);
        }
    }
    for version in [9, 7, 2, 6, 1, 10] {
        for (consumer, types) in &consumers {
            assert_eq!(consumer.pin(Version(version)).await.unwrap().refused.len(), 0);
            agrees(consumer, &states[version as usize - 1], types);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_consumer_refuses_to_start_with_an_unknown_type_semantics_22() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| state(writer, 2, 2)).await);
    let wrong =
        fixture.quiet_consumer().types(["River", "Rivers"]).wait(Wait::Forever).start().await.err().unwrap();
    assert_eq!(wrong.kind(), ErrorKind::Invalid);
    let message = wrong.to_string();
    assert!(message.contains("no type Rivers;") && message.contains("City, Motto, River"), "{message}");
    let empty: [&str; 0] = [];
    assert_eq!(fixture.quiet_consumer().types(empty).start().await.unwrap().read().tables().len(), 0);
}

#[tokio::test]
async fn only_loaded_types_are_verified_semantics_22() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| state(writer, 5_000, 200)).await);
    let [snapshot] = &fixture.objects("snapshots").await[..] else { panic!("one snapshot") };
    // Nearly all records are cities, so the middle of the blob holds cities.
    fixture.damage(snapshot).await;
    let rivers = fixture.quiet_consumer().types(["River"]).start().await.unwrap();
    agrees(&rivers, producer.state(), &["River"]);
    let cities = fixture.quiet_consumer().types(["City"]).start().await.err().unwrap();
    assert_eq!(cities.kind(), ErrorKind::Corrupt, "{cities}");
}

async fn publish(fixture: &Fixture) -> Producer {
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| state(writer, 5_000, 100)).await);
    producer
}

/// A consumer with fewer types starts from the record of one with more. A consumer with more types first fetches the missing ones.
#[tokio::test(start_paused = true)]
async fn a_warm_start_needs_a_record_of_all_its_types_semantics_22_24() {
    let fixture = Fixture::new();
    let mut producer = publish(&fixture).await;
    let start = |types: &'static [&str]| {
        let builder = fixture.quiet_consumer().memory(fixture.mapped());
        if types.is_empty() { builder.start() } else { builder.types(types).start() }
    };
    drop(start(&["City", "River"]).await.unwrap());
    fixture.store.answer("", Answer::Fail);
    agrees(&start(&["River"]).await.unwrap(), producer.state(), &["River"]);
    for wider in [&[][..], &["River", "Motto"], &["Motto"]] {
        assert!(start(wider).await.is_err(), "{wider:?}");
    }
    fixture.store.recover();
    fixture.store.fetched_bytes();
    let all = start(&[]).await.unwrap();
    agrees(&all, producer.state(), &["City", "River", "Motto"]);
    let [snapshot] = &fixture.objects("snapshots").await[..] else { panic!("one snapshot") };
    let size = fixture.store.inner().head(&Path::from(snapshot.as_str())).await.unwrap().size;
    assert!(size > 2 * (64 << 10), "{size}");
    assert!(fixture.store.fetched_bytes() < size, "cities and rivers are in the state directory");

    // The newest record counts, whichever consumer wrote it.
    published(producer.incremental(|writer| change(writer, 3, 3)).await);
    all.refresh().await.unwrap();
    drop(all);
    fixture.store.answer("", Answer::Fail);
    agrees(&start(&["River"]).await.unwrap(), producer.state(), &["River"]);
}

#[tokio::test(start_paused = true)]
async fn a_warm_start_accepts_a_type_of_a_later_version_but_no_misspelt_one_semantics_22_24() {
    let fixture = Fixture::new();
    publish(&fixture).await.stop().await;
    Operator::new(&fixture.dataset(), "ada").pin("", Version(1), "").await.unwrap();
    let lakes = declarations::schema(vec![("Lake", &["name"], fields(&[("name", DeclaredType::Text)]))]);
    let mut producer =
        fixture.producer_builder(lakes).keep_type("City").keep_type("River").start().await.unwrap();
    let lake = text_record(Some("Chad"));
    published(producer.incremental(|writer| writer.upsert_words(writer.type_index("Lake")?, &lake)).await);
    let start = |types: [&str; 2]| fixture.quiet_consumer().memory(fixture.mapped()).types(types).start();
    drop(start(["River", "Lake"]).await.unwrap());
    assert_eq!(start(["River", "Lakes"]).await.err().unwrap().kind(), ErrorKind::Invalid);
    fixture.store.answer("", Answer::Fail);
    assert_eq!(start(["River", "Lake"]).await.unwrap().read().version(), Version(1));
}

#[tokio::test(start_paused = true)]
async fn each_filter_has_its_own_record_on_a_host_semantics_22_24() {
    let fixture = Fixture::new();
    let mut producer = publish(&fixture).await;
    let choices: [&[&str]; 3] = [&["City"], &["River"], &["Motto", "River"]];
    let start =
        |types: &'static [&str]| fixture.quiet_consumer().memory(fixture.mapped()).types(types).start();
    for types in choices {
        drop(start(types).await.unwrap());
    }
    drop(fixture.quiet_consumer().memory(fixture.mapped()).start().await.unwrap());
    published(producer.incremental(|writer| change(writer, 3, 3)).await);
    drop(start(choices[1]).await.unwrap());
    fixture.store.answer("", Answer::Fail);
    let versions = |consumer: Consumer| consumer.read().version().0;
    assert_eq!(versions(start(choices[0]).await.unwrap()), 1);
    assert_eq!(versions(start(choices[1]).await.unwrap()), 2);
    assert_eq!(versions(start(choices[2]).await.unwrap()), 1);
    assert_eq!(versions(fixture.quiet_consumer().memory(fixture.mapped()).start().await.unwrap()), 1);
}
