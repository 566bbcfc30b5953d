//! Snapshots that are published with their version, or added later (semantics 11).

use std::time::Duration;

use object_store::ObjectStoreExt;

use hollowcast::dynamic::RecordBuilder;
use hollowcast::internal::loader::VersionLoader;
use hollowcast::operator::EntryKind;
use hollowcast::producer::{Compression, Deltas, SnapshotBuilder, SnapshotOutcome, Writer};
use hollowcast::tools::TypeStats;
use hollowcast::{Consumer, ErrorKind, Producer, Version};

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, add_many, cities, city, city_map, schema, upsert, wide_schema};
use crate::support::{newest_entry, published};

/// The versions of the snapshots in the newest log entry.
async fn named_snapshots(fixture: &Fixture) -> Vec<u64> {
    let entry = newest_entry(&fixture.dataset()).await;
    entry.snapshots.iter().map(|snapshot| snapshot.version.0).collect()
}

/// A producer with deltas so small that snapshots are due only after `every` versions.
async fn producer(fixture: &Fixture, every: u64, in_background: bool) -> Producer {
    let builder =
        fixture.producer_builder(schema()).snapshot_every(every).background_snapshots(in_background);
    let mut producer = builder.start().await.unwrap();
    let names: Vec<(u32, String)> = (0..5_000).map(|id| (1_000 + id, format!("city {id} of many"))).collect();
    let pairs: Vec<(u32, &str)> = names.iter().map(|(id, name)| (*id, name.as_str())).collect();
    published(producer.cycle(|writer| add(writer, &pairs)).await);
    producer
}

/// Publishes `versions` versions, each of which renames one city. Returns all versions that have a snapshot.
async fn snapshots_of(producer: &mut Producer, fixture: &Fixture, versions: u32) -> Vec<u64> {
    for turn in 0..versions {
        published(producer.incremental(|writer| upsert(writer, &[(1, &format!("Rome {turn}"))])).await);
    }
    let number = |name: &String| name.rsplit('/').next().unwrap().split('-').next().unwrap().parse().unwrap();
    fixture.objects("snapshots").await.iter().map(number).collect()
}

#[tokio::test]
async fn the_first_version_and_every_nth_have_a_snapshot_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(4).start().await.unwrap();
    published(producer.cycle(|writer| add_many(writer, 2000)).await);
    assert_eq!(snapshots_of(&mut producer, &fixture, 9).await, [1, 5, 9]);
}

#[tokio::test]
async fn a_snapshot_is_due_when_deltas_outweigh_a_quarter_of_it_semantics_11() {
    let fixture = Fixture::new();
    let mut producer =
        fixture.producer_builder(schema()).deltas(Deltas::Rows).snapshot_every(200).start().await.unwrap();
    // Each turn renames another twentieth of the cities.
    let state = |turn: u32| {
        move |writer: &Writer| {
            let index = writer.type_index("City")?;
            let name = |id: u32| format!("City {}", id * 7919 + u32::from(id < 250 * turn) * 104_729);
            (0..5000).try_for_each(|id| writer.add_words(index, &city(id, &name(id))))
        }
    };
    let mut snapshot = published(producer.cycle(state(0)).await).bytes.snapshot.unwrap();
    let (mut deltas, mut snapshots) = (0, 0);
    for turn in 1..=8 {
        let bytes = published(producer.cycle(state(turn)).await).bytes;
        deltas += bytes.delta.unwrap();
        assert_eq!(bytes.snapshot.is_some(), 4 * deltas > snapshot, "{deltas} of {snapshot} bytes");
        if let Some(bytes) = bytes.snapshot {
            (snapshot, deltas, snapshots) = (bytes, 0, snapshots + 1);
        }
    }
    assert!((1..=4).contains(&snapshots), "{snapshots} snapshots");
}

/// The headers alone make each delta of this dataset large.
#[tokio::test]
async fn the_deltas_of_a_tiny_dataset_may_grow_to_half_of_its_snapshot_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).deltas(Deltas::Rows).start().await.unwrap();
    let first = published(producer.cycle(|writer| add(writer, &[(1, "Rome"), (2, "Oslo")])).await);
    let (snapshot, mut deltas) = (first.bytes.snapshot.unwrap(), 0);
    assert!(snapshot <= 8192, "{snapshot}");
    while 2 * deltas <= snapshot {
        let name = format!("Rome {deltas}");
        let bytes = published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await).bytes;
        deltas += bytes.delta.unwrap();
        assert_eq!(bytes.snapshot.is_some(), 2 * deltas > snapshot, "{deltas} of {snapshot} bytes");
    }
}

#[tokio::test]
async fn a_snapshot_can_be_added_to_a_published_version_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, 256, false).await;
    assert_eq!(grow(&mut producer, 5).await, Vec::<u64>::new());
    let built = fixture.snapshot_builder().build(Some(Version(4))).await.unwrap();
    assert!(matches!(built, SnapshotOutcome::Added(snapshot) if snapshot.version.0 == 4), "{built:?}");
    let built = fixture.snapshot_builder().build(None).await.unwrap();
    assert!(matches!(built, SnapshotOutcome::Added(snapshot) if snapshot.version.0 == 6), "{built:?}");
    let again = fixture.snapshot_builder().build(Some(Version(4))).await.unwrap();
    assert!(matches!(again, SnapshotOutcome::Known(snapshot) if snapshot.version.0 == 4), "{again:?}");
    assert_eq!(named_snapshots(&fixture).await, [1, 4, 6]);

    fixture.store.requests();
    let consumer = fixture.consumer().await;
    assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
    let fetched = fixture.store.requests();
    assert!(fetched.iter().any(|request| request.contains("snapshots/00000000000000000006")), "{fetched:?}");
    assert!(!fetched.iter().any(|request| request.contains("deltas/")), "{fetched:?}");
    assert_eq!(fixture.verify().await.unwrap().versions, 6);
    assert_eq!(grow(&mut producer, 1).await, Vec::<u64>::new(), "the producer continues without one");
    assert_eq!(named_snapshots(&fixture).await, [1, 4, 6]);
}

/// As after a lifecycle rule of the bucket. Only the state directory still has the records.
#[tokio::test]
async fn a_deleted_snapshot_is_replaced_from_a_state_directory() {
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Rome")]).await.stop().await;
    drop(fixture.consumer_builder().memory(fixture.mapped()).start().await.unwrap());
    let deleted = fixture.objects("snapshots").await.remove(0);
    fixture.store.inner().delete(&deleted.as_str().into()).await.unwrap();
    let error = fixture.snapshot_builder().build(None).await.unwrap_err();
    assert!(error.to_string().contains(deleted.strip_prefix("places/").unwrap()), "{error}");

    let loader = VersionLoader::open(&fixture.dataset(), &fixture.mapped()).unwrap();
    let built = SnapshotBuilder::new(loader, "builder", Compression::default()).build(None).await.unwrap();
    assert!(matches!(built, SnapshotOutcome::Added(snapshot) if snapshot.begins), "{built:?}");
    assert_eq!(cities(&fixture.consumer().await.read()), city_map(&[(1, "Rome")]));
    fixture.verify().await.unwrap();
}

#[tokio::test]
async fn a_missing_version_gets_no_snapshot_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, 2, false).await;
    grow(&mut producer, 4).await;
    fixture.retention(1).run(&()).await.unwrap();
    fixture.store.writes();
    for version in [0, 2, 6] {
        let error = fixture.snapshot_builder().build(Some(Version(version))).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
    }
    assert_eq!(fixture.store.writes(), Vec::<String>::new());
}

/// The next run of retention deletes the snapshot.
#[tokio::test(start_paused = true)]
async fn a_snapshot_of_a_version_deleted_meanwhile_is_refused_semantics_11_r6() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, 2, false).await;
    grow(&mut producer, 1).await;
    fixture.store.answer("PUT places/snapshots/00000000000000000002", Answer::Block);
    let mut builder = fixture.snapshot_builder();
    let building = tokio::spawn(async move { builder.build(Some(Version(2))).await });
    tokio::time::sleep(Duration::from_secs(1)).await;
    fixture.retention(1).run(&()).await.unwrap();
    grow(&mut producer, 4).await;
    fixture.retention(1).run(&()).await.unwrap();
    fixture.store.unblock();
    let error = building.await.unwrap().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
    assert!(error.to_string().contains("are kept"), "{error}");
    let left = |names: Vec<String>| names.iter().any(|name| name.contains("snapshots/00000000000000000002"));
    assert!(left(fixture.objects("snapshots").await));
    fixture.retention(1).run(&()).await.unwrap();
    assert!(!left(fixture.objects("snapshots").await));
}

/// There is never more than one background snapshot under construction.
#[tokio::test]
async fn background_snapshots_delay_no_cycle_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, 2, true).await;
    fixture.store.answer("PUT places/snapshots", Answer::Block);
    assert_eq!(grow(&mut producer, 9).await, Vec::<u64>::new());
    assert_eq!(named_snapshots(&fixture).await, [1]);
    fixture.store.unblock();
    producer.stop().await;
    assert_eq!(named_snapshots(&fixture).await, [1, 3], "version 3 was the first one due");
    assert_eq!(newest_entry(&fixture.dataset()).await.kind, EntryKind::Snapshot);
    assert_eq!(fixture.verify().await.unwrap().versions, 10);
}

#[tokio::test(start_paused = true)]
async fn a_failed_background_snapshot_is_due_again_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, 2, true).await;
    fixture.store.answer("PUT places/snapshots", Answer::Fail);
    grow(&mut producer, 2).await;
    tokio::time::sleep(Duration::from_secs(600)).await;
    fixture.store.recover();
    grow(&mut producer, 1).await;
    producer.stop().await;
    assert_eq!(named_snapshots(&fixture).await, [1, 4]);
}

#[tokio::test(start_paused = true)]
async fn background_snapshots_are_compressed_more_unless_the_program_chooses_a_level() {
    for is_chosen in [false, true] {
        let fixture = Fixture::new();
        let builder = fixture.producer_builder(schema()).snapshot_every(1).background_snapshots(true);
        // Packed rows leave little for a compression to save.
        let builder = builder.packed_snapshots(false);
        let builder = if is_chosen { builder.compression(Compression::default()) } else { builder };
        let mut producer = builder.start().await.unwrap();
        let first = published(producer.cycle(|writer| add_many(writer, 9000)).await).bytes.snapshot.unwrap();
        published(producer.incremental(|writer| upsert(writer, &[(1, "Rome")])).await);
        producer.stop().await;
        let second = fixture.snapshot_builder().build(None).await.unwrap().snapshot().bytes;
        assert_eq!(second < first / 20 * 19, !is_chosen, "{first} and {second} bytes");
        assert_eq!(fixture.consumer().await.read().version().0, 2);
    }
}

mod busy {
    use super::*;

    /// A row always takes the full width of its type. 2,100 rows of 16 KiB are more than one section of 32 MiB holds.
    #[tokio::test]
    async fn sections_are_split_by_stored_size() {
        let record = |id: u32, value: u64| {
            let mut record = RecordBuilder::new();
            let root = record.root(2, 0).unwrap();
            record.set_bits_at(root, 0, 32, id.into());
            record.set_bits_at(root, 1, 64, value);
            record.words().to_vec()
        };
        let state = |writer: &Writer, value: u64| {
            let index = writer.type_index("City")?;
            (0..2_100).try_for_each(|id| writer.add_words(index, &record(id, value)))
        };
        let sections = |consumer: &Consumer| {
            let figures = &TypeStats::of_state(&consumer.read()).unwrap()[0];
            (figures.shards, figures.overlay_sections)
        };
        let fixture = Fixture::new();
        let mut producer =
            fixture.producer_builder(wide_schema(2048)).deltas(Deltas::Rows).start().await.unwrap();
        published(producer.cycle(|writer| state(writer, 1)).await);
        let consumer = fixture.quiet_consumer().start().await.unwrap();
        assert_eq!(sections(&consumer), (2, 0));

        published(producer.cycle(|writer| state(writer, 2)).await);
        consumer.refresh().await.unwrap();
        assert_eq!(sections(&consumer), (2, 2), "by delta");
        consumer.pin(Version(1)).await.unwrap();
        assert_eq!(sections(&consumer), (2, 0), "a kept state");
        let back = fixture.quiet_consumer().kept_states(0).start().await.unwrap();
        back.pin(Version(1)).await.unwrap();
        assert_eq!(sections(&back), (2, 2), "by reverse delta");

        fixture.snapshot_builder().build(Some(Version(2))).await.unwrap();
        assert_eq!(
            sections(&fixture.quiet_consumer().start().await.unwrap()),
            (2, 0),
            "by the added snapshot"
        );
    }

    /// A manifest links 256 versions, so a snapshot must not be further away.
    #[tokio::test]
    async fn the_256th_version_without_a_snapshot_waits_for_one_semantics_11() {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, 2, true).await;
        let mut first = true;
        fixture.store.script(move |request| match request.contains("PUT places/snapshots") {
            true if std::mem::take(&mut first) => Answer::Hang,
            _ => Answer::Normal,
        });
        assert_eq!(grow(&mut producer, 257).await, [257]);
        assert_eq!(cities(&fixture.consumer().await.read()).len(), 5_000 + 257);
    }

    /// The producer's own state does not grow with every cycle.
    #[tokio::test(start_paused = true)]
    async fn a_producer_continues_on_its_background_snapshot_semantics_11() {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture, 4, true).await;
        for _ in 0..40 {
            grow(&mut producer, 1).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
            let stats = TypeStats::of_state(producer.state()).unwrap();
            assert!(stats[0].overlay_sections <= 5, "{} sections over the base", stats[0].overlay_sections);
        }
        let mut expected: Vec<u32> = (1_000..6_000).chain(102..=141).collect();
        expected.sort_unstable();
        assert_eq!(cities(producer.state()).into_keys().collect::<Vec<_>>(), expected);
        assert_eq!(named_snapshots(&fixture).await, [1, 5, 9, 13, 17, 21, 25, 29, 33, 37, 41]);
        assert_eq!(fixture.verify().await.unwrap().versions, 41);
    }
}
