//! The numbers of tasks and of sections.

use std::collections::BTreeSet;

use hollowcast::ErrorKind;
use hollowcast::identifiers::{ContentHash, TypeId};
use hollowcast::internal::format::{BlobHeader, BlobReference, SectionEntry, SectionKind, head_length};
use hollowcast::producer::distributed::{Driver, Estimate};
use hollowcast::producer::{CycleOptions, Deltas};
use object_store::ObjectStoreExt;

use super::engine::{Input, build, build_counting, shuffle};
use super::{driver, fails, named, on_one_thread};
use crate::rules::fixture::Fixture;
use crate::support::cities::{cities, city, schema};

/// The sections of the cities in the newest blob of a folder.
async fn sections(fixture: &Fixture, folder: &str) -> Vec<SectionEntry> {
    let name = fixture.objects(folder).await.pop().unwrap();
    let bytes = fixture.store.inner().get(&name.as_str().into()).await.unwrap().bytes().await.unwrap();
    let hash = ContentHash::of(&bytes[..head_length(&bytes, &name).unwrap() as usize]);
    let header =
        BlobHeader::parse(&bytes, &BlobReference { name, length: bytes.len() as u64, hash }).unwrap();
    header.sections_of(TypeId::of("City")).copied().collect()
}

#[tokio::test(start_paused = true)]
async fn a_task_gets_four_million_records_or_a_gibibyte() {
    let fixture = Fixture::new();
    let mut driver = driver(&fixture).await;
    let mut tasks =
        async |estimate| driver.plan(CycleOptions::default(), &[estimate]).await.map(|plan| plan.tasks());
    // The first version has a snapshot, so each of the two other types has a task too.
    for (records, bytes, expected) in
        [(0, 0, 1), (10_000_000, 0, 4), (1_000_000_000, 0, 256), (1000, 5 << 30, 8)]
    {
        assert_eq!(tasks(Estimate::new("City", records, bytes)).await.unwrap(), expected + 2);
    }
    assert_eq!(tasks(Estimate::new("City", 0, 0).tasks(5)).await.unwrap(), 8 + 2);
    fails(tasks(Estimate::new("City", 0, 0).tasks(0)).await, ErrorKind::Invalid, "choose 1 to 4096");
    fails(tasks(Estimate::new("City", 3_000_000_000, 0)).await, ErrorKind::Invalid, "may have 2000000000");
    fails(tasks(Estimate::new("Town", 0, 0)).await, ErrorKind::Invalid, "no type Town");
}

#[test]
fn shards_keep_their_size_whatever_the_estimate() {
    // 3000 cities of 32 bytes are 12 shards of this size, or 16.
    on_one_thread(8000, async || {
        for (tasks, bytes) in [(1, 0), (2, 96_000), (2, 1), (4, 1 << 30)] {
            let fixture = Fixture::new();
            let [input] = named(0..3000, "fifteen letters");
            let input = Input { estimate: Estimate::new("City", 0, bytes).tasks(tasks), ..input };
            build(&mut driver(&fixture).await, &fixture.dataset(), &[input]).await.unwrap();
            assert_eq!(sections(&fixture, "snapshots").await.len(), 2 * 16, "{tasks} tasks, {bytes} bytes");
            fixture.verify().await.unwrap();
        }
    });
}

#[test]
fn tasks_that_cut_their_ranges_differently_are_repeated_once() {
    on_one_thread(2000, async || {
        for (deltas, kind) in [(Deltas::Rows, SectionKind::Changes), (Deltas::Fields, SectionKind::Patches)] {
            let (fixture, options) = (Fixture::new(), CycleOptions::default);
            let mut driver = Driver::start(fixture.producer_builder(schema()).deltas(deltas)).await.unwrap();
            let mut inputs = named(0..100, "small");
            assert_eq!(
                build_counting(&mut driver, &fixture.dataset(), options(), &inputs).await.unwrap().1,
                0
            );

            inputs[0].records[7] = city(7, &"large".repeat(3000));
            let with_snapshot = CycleOptions { snapshot: true, ..options() };
            assert_eq!(
                build_counting(&mut driver, &fixture.dataset(), with_snapshot, &inputs).await.unwrap().1,
                1
            );
            let cuts =
                sections(&fixture, "deltas").await.into_iter().map(|entry| (entry.id.kind, entry.id.parts));
            assert_eq!(cuts.collect::<BTreeSet<_>>(), [(kind, 4 * 8)].into());
            assert_eq!(fixture.verify().await.unwrap().versions, 2);
        }
    });
}

#[tokio::test(start_paused = true)]
async fn a_range_without_records_loses_its_old_ones() {
    let fixture = Fixture::new();
    let mut driver = driver(&fixture).await;
    build(&mut driver, &fixture.dataset(), &named(0..100, "old")).await.unwrap();
    let inputs = named(5..6, "old");
    let plan = super::engine::plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap();
    assert_eq!(shuffle(&plan, &inputs).iter().filter(|records| records.is_empty()).count(), 3);
    build(&mut driver, &fixture.dataset(), &inputs).await.unwrap();
    assert_eq!(cities(&fixture.consumer().await.read()), [(5, "old".to_owned())].into());
}
