//! Deltas with only the changed fields lead to the same versions as those with whole rows.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use object_store::ObjectStoreExt;

use hollowcast::identifiers::ContentHash;
use hollowcast::internal::cache::{CacheError, SectionName};
use hollowcast::internal::format::Manifest;
use hollowcast::internal::loader::{Chain, Loaded, Moved, VersionLoader};
use hollowcast::producer::{CycleOutcome, Deltas, Publication};
use hollowcast::{Producer, Version};

use super::fixture::Fixture;
use super::store::Answer;
use crate::support::cities::{
    add, add_many, cities, delete, later_city, later_schema, schema, text_record, upsert,
};
use crate::support::{newest_entry, published};

/// A name of which a turn changes only the end. The rest compresses only to a half.
fn name(id: u32, turn: u32) -> String {
    format!("{0}{1} {turn}", ContentHash::of(&id.to_le_bytes()), ContentHash::of(&id.to_be_bytes()))
}

/// A producer that has published 2,000 cities.
async fn producer(fixture: &Fixture, deltas: Deltas) -> Producer {
    let mut producer = fixture.producer_builder(schema()).deltas(deltas).start().await.unwrap();
    published(producer.cycle(|writer| (0..2000).try_for_each(|id| add(writer, &[(id, &name(id, 0))]))).await);
    producer
}

/// Renames the first `count` cities, adds one and removes one.
async fn change(producer: &mut Producer, count: u32) -> Publication {
    let turn = producer.version().0 as u32;
    let outcome = producer.incremental(|writer| {
        (0..count).chain([5000 + turn]).try_for_each(|id| upsert(writer, &[(id, &name(id, turn))]))?;
        delete(writer, 2000 - turn)
    });
    published(outcome.await)
}

/// The cities after `turns` calls of [`change`].
fn expected(count: u32, turns: u32) -> BTreeMap<u32, String> {
    let old = (0..2000 - turns).map(|id| (id, name(id, if id < count { turns } else { 0 })));
    old.chain((1..=turns).map(|turn| (5000 + turn, name(5000 + turn, turn)))).collect()
}

/// The format version of each blob in `folder`.
async fn formats(fixture: &Fixture, folder: &str) -> Vec<u8> {
    let mut formats = Vec::new();
    for object in fixture.objects(folder).await {
        formats.push(fixture.store.inner().get(&object.into()).await.unwrap().bytes().await.unwrap()[8]);
    }
    formats
}

async fn newest_manifest(fixture: &Fixture) -> Manifest {
    let entry = newest_entry(&fixture.dataset()).await;
    fixture.loader().manifest(entry.dataset, &entry.latest.unwrap()).await.unwrap()
}

async fn load(fixture: &Fixture, loader: &VersionLoader, version: u64) -> Loaded {
    let chain = Chain::open(&fixture.dataset()).await.unwrap();
    loader.load(&chain, Some(Version(version)), None).await.unwrap()
}

async fn to_newest(fixture: &Fixture, loader: &VersionLoader, from: &Loaded) -> Moved {
    let entry = newest_entry(&fixture.dataset()).await;
    loader.move_to(Some(from), &entry, &entry.latest.unwrap()).await.unwrap()
}

#[tokio::test]
async fn patches_are_smaller_and_make_snapshots_due_like_rows_semantics_11() {
    let mut runs = Vec::new();
    for deltas in [Deltas::Rows, Deltas::Fields] {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, deltas).await;
        let consumer = fixture.quiet_consumer().start().await.unwrap();
        let (mut bytes, mut versions) = (0, Vec::new());
        for turn in 1..=7 {
            let publication = change(&mut producer, 330).await;
            consumer.refresh().await.unwrap();
            assert_eq!(cities(&consumer.read()), expected(330, turn));
            bytes += publication.bytes.delta.unwrap();
            versions.push((publication.bytes.snapshot.is_some(), consumer.read().fingerprint()));
        }
        fixture.verify().await.unwrap();
        assert_eq!(formats(&fixture, "reverse").await, [1; 7]);
        runs.push((bytes, versions));
    }
    assert!(runs[0].1.iter().any(|(has_snapshot, _)| *has_snapshot));
    assert_eq!(runs[0].1, runs[1].1);
    assert!(runs[1].0 * 10 < runs[0].0, "{} bytes of patches, {} of rows", runs[1].0, runs[0].0);
}

#[tokio::test]
async fn a_route_counts_patches_as_whole_rows_semantics_16() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, Deltas::Fields).await;
    let loader = fixture.loader();
    let first = load(&fixture, &loader, 1).await;
    let mut stored = change(&mut producer, 1200).await.bytes.delta.unwrap();
    assert_eq!(to_newest(&fixture, &loader, &first).await.route.name(), "delta");
    let last = change(&mut producer, 1200).await.bytes;
    stored += last.delta.unwrap();
    assert!(stored * 10 < last.snapshot.unwrap());
    assert_eq!(to_newest(&fixture, &loader, &first).await.route.name(), "snapshot");
}

#[tokio::test]
async fn several_deltas_of_both_forms_are_applied_in_one_move() {
    for deltas in [Deltas::Rows, Deltas::Fields] {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, deltas).await;
        let consumer = fixture.quiet_consumer().kept_states(0).start().await.unwrap();
        for _ in 0..3 {
            assert_eq!(change(&mut producer, 100).await.bytes.snapshot, None);
        }
        consumer.refresh().await.unwrap();
        assert_eq!(cities(&consumer.read()), expected(100, 3));
        assert_eq!(cities(&fixture.consumer().await.read()), expected(100, 3));
        consumer.pin(Version(1)).await.unwrap();
        assert_eq!(cities(&consumer.read()), expected(100, 0));
    }
}

#[tokio::test]
async fn a_new_dataset_has_patches() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).start().await.unwrap();
    published(producer.cycle(|writer| add_many(writer, 2000)).await);
    assert_eq!(newest_manifest(&fixture).await.patching.deltas, Deltas::Fields);
    change(&mut producer, 1).await;
    assert_eq!(formats(&fixture, "deltas").await, [2]);
}

#[tokio::test]
async fn the_manifest_keeps_the_choice_until_a_producer_makes_another() {
    let fixture = Fixture::new();
    let start = async |deltas: Option<Deltas>| {
        let builder = fixture.producer_builder(schema());
        deltas.into_iter().fold(builder, hollowcast::producer::ProducerBuilder::deltas).start().await.unwrap()
    };
    published(start(Some(Deltas::Rows)).await.cycle(|writer| add_many(writer, 2000)).await);
    change(&mut start(None).await, 1).await;
    assert_eq!(newest_manifest(&fixture).await.patching.deltas, Deltas::Rows);

    let mut producer = start(Some(Deltas::Fields)).await;
    assert_eq!(published(producer.incremental(|_| Ok(())).await).bytes.snapshot, None);
    assert!(matches!(producer.incremental(|_| Ok(())).await, Ok(CycleOutcome::Unchanged(_))));
    let mut producer = start(None).await;
    change(&mut producer, 1).await;
    published(producer.rollback(Version(2)).await);
    change(&mut producer, 1).await;

    assert!(change(&mut start(Some(Deltas::Rows)).await, 1).await.bytes.snapshot.is_none());
    assert!(change(&mut start(None).await, 1).await.bytes.snapshot.is_none());
    assert_eq!(formats(&fixture, "deltas").await, [1, 1, 2, 2, 2, 1, 1]);
    fixture.verify().await.unwrap();
}

#[tokio::test]
async fn pins_filters_and_a_new_field_work_with_patches_semantics_21_22() {
    let fixture = Fixture::new();
    change(&mut producer(&fixture, Deltas::Fields).await, 10).await;
    let consumer = fixture.quiet_consumer().kept_states(0).start().await.unwrap();
    let rivers = fixture.quiet_consumer().types(["River"]).start().await.unwrap();
    let mut later = fixture.producer_builder(later_schema()).start().await.unwrap();
    let outcome = later.incremental(|writer| {
        writer.upsert_words(writer.type_index("City")?, &later_city(3, &name(3, 1), 9000))?;
        writer.upsert_words(writer.type_index("River")?, &text_record(Some("Rhein")))?;
        writer.upsert_words(writer.type_index("Motto")?, &text_record(Some("Et kütt wie et kütt")))
    });
    published(outcome.await);
    assert_eq!(formats(&fixture, "deltas").await, [2, 2]);
    for (version, turns, people) in [(3, 1, 9000), (1, 0, 0), (3, 1, 9000), (2, 1, 0)] {
        consumer.pin(Version(version)).await.unwrap();
        let state = consumer.read();
        assert_eq!(cities(&state), expected(10, turns));
        assert_eq!(
            state.table("City").unwrap().get_bytes(&3_u32.to_le_bytes()).unwrap().reader().u32(1),
            people
        );
    }
    rivers.refresh().await.unwrap();
    assert_eq!((rivers.read().version(), rivers.read().len()), (Version(3), 1));
}

/// The notes of the state directory, each with the file of its section.
fn expansions(fixture: &Fixture) -> Vec<(PathBuf, PathBuf)> {
    let notes = fs::read_dir(fixture.folder.path().join("derived")).unwrap().map(|note| note.unwrap().path());
    let section = |note: &PathBuf| {
        let text = fs::read_to_string(note).unwrap();
        fixture.folder.path().join(format!("segments/{}.seg", text.split_whitespace().nth(1).unwrap()))
    };
    notes.map(|note| (note.clone(), section(&note))).collect()
}

#[tokio::test]
async fn a_host_expands_patches_once_and_again_if_the_expansion_is_gone_or_wrong_semantics_19() {
    use std::os::unix::fs::MetadataExt;
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, Deltas::Fields).await;
    let loader = VersionLoader::open(&fixture.dataset(), &fixture.mapped()).unwrap();
    let first = load(&fixture, &loader, 1).await;
    let of_the_snapshot = expansions(&fixture);
    change(&mut producer, 10).await;
    change(&mut producer, 10).await;
    let moves = async || {
        let moved = to_newest(&fixture, &loader, &first).await;
        assert!(moved.refused.is_empty(), "{:?}", moved.refused);
        assert_eq!(cities(&moved.loaded.state), expected(10, 2));
    };
    moves().await;
    let mut found = expansions(&fixture);
    found.retain(|note| !of_the_snapshot.contains(note));
    let [(note, section), (other_note, other)] = &found[..] else { panic!("{found:?}") };
    // A note is written anew after each expansion.
    let inodes = || [note, other_note].map(|note| fs::metadata(note).unwrap().ino());
    let before = inodes();
    moves().await;
    assert_eq!(inodes(), before);

    fs::remove_file(section).unwrap();
    moves().await;
    assert!(section.exists() && inodes()[0] != before[0] && inodes()[1] == before[1]);

    let right = fs::read_to_string(note).unwrap();
    let wrong =
        format!("{} {}\n", right.split(' ').next().unwrap(), SectionName::of(&fs::read(other).unwrap()));
    fs::remove_file(note).unwrap();
    fs::write(note, wrong).unwrap();
    moves().await;
    assert_eq!(fs::read_to_string(note).unwrap(), right);
}

#[tokio::test(start_paused = true)]
async fn a_restart_needs_neither_the_store_nor_the_patches_semantics_24() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, Deltas::Fields).await;
    change(&mut producer, 10).await;
    let builder = || fixture.quiet_consumer().memory(fixture.mapped());
    drop(builder().start().await.unwrap());
    expansions(&fixture).into_iter().for_each(|(note, _)| fs::remove_file(note).unwrap());
    fixture.store.answer("", Answer::Fail);
    let restarted = builder().start().await.unwrap();
    assert_eq!(cities(&restarted.read()), expected(10, 1));
    fixture.store.recover();
    change(&mut producer, 10).await;
    restarted.refresh().await.unwrap();
    assert_eq!(cities(&restarted.read()), expected(10, 2));
}

#[tokio::test]
async fn the_room_that_a_delta_needs_includes_its_expanded_rows() {
    let fixture = Fixture::new();
    // With so many cities, the change makes no snapshot due.
    let mut producer = fixture.producer_builder(schema()).deltas(Deltas::Fields).start().await.unwrap();
    published(producer.cycle(|writer| (0..5000).try_for_each(|id| add(writer, &[(id, &name(id, 0))]))).await);
    let consumer =
        fixture.quiet_consumer().memory(fixture.mapped()).state_limit(4 << 20).start().await.unwrap();
    assert_eq!(change(&mut producer, 800).await.bytes.snapshot, None);
    assert_eq!(formats(&fixture, "deltas").await, [2]);
    fs::write(fixture.folder.path().join("other"), vec![1; 4 << 20]).unwrap();
    let error = consumer.refresh().await.unwrap_err();
    let Some(CacheError::TooSmall { needed_bytes, .. }) = error.downcast_ref() else { panic!("{error}") };
    let changed_bytes = 800 * name(0, 1).len() as u64;
    assert!((changed_bytes..2 * changed_bytes).contains(needed_bytes), "{error}");
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn large_patches_are_cut_by_key_hash() {
        let fixture = Fixture::new();
        let text = |id: u32, turn: u32| format!("{}{id} {turn}", "x".repeat(1 << 20));
        let mut producer = fixture.producer_builder(schema()).deltas(Deltas::Fields).start().await.unwrap();
        for turn in 0..2 {
            published(
                producer
                    .cycle(|writer| (0..33).try_for_each(|id| add(writer, &[(id, &text(id, turn))])))
                    .await,
            );
        }
        let delta = newest_manifest(&fixture).await.delta.unwrap();
        let object = fixture.objects("deltas").await.remove(0);
        let bytes = fixture.store.inner().get(&object.into()).await.unwrap().bytes().await.unwrap();
        let header = hollowcast::internal::format::BlobHeader::parse(&bytes, &delta).unwrap();
        let parts: Vec<_> =
            header.sections().iter().map(|entry| (entry.id.kind as u16, entry.id.part)).collect();
        assert_eq!(parts, [(4, 0), (4, 1)]);
        assert!(delta.length < 2000, "{} bytes", delta.length);
        assert_eq!(fixture.verify().await.unwrap().deltas, 2);
    }
}
