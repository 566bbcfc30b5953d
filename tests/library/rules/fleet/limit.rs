//! The hard limit of the state directory.

use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use hollowcast::consumer::StateDirectoryOptions;
use hollowcast::internal::cache::CacheError;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::{Controller, Decision};
use hollowcast::{Error, ErrorKind};

use super::*;
use crate::support::cities::{add, cities, upsert};

const LIMIT: u64 = 2_000_000;

/// The blocks of a folder and all below it, in bytes.
fn disk_usage(path: &Path) -> u64 {
    let below = std::fs::read_dir(path).into_iter().flatten().map(|entry| disk_usage(&entry.unwrap().path()));
    path.metadata().unwrap().blocks() * 512 + below.sum::<u64>()
}

/// Replaces all cities by `count` with names of 10 kB, which do not compress well.
async fn publish(world: &World, count: u32) {
    let builder = Producer::builder(&world.dataset, schema()).memory(Memory::Heap).allow_shrink();
    let mut producer = builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap();
    let mut random = producer.version().0;
    let mut letter = || {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        char::from(b'0' + (random >> 58) as u8)
    };
    let names: Vec<String> = (0..count).map(|_| (0..10_000).map(|_| letter()).collect()).collect();
    let cities: Vec<_> = (0..).zip(names.iter().map(String::as_str)).collect();
    producer.cycle(|writer| add(writer, &cities)).await.unwrap();
}

fn limited(world: &World) -> ConsumerBuilder {
    world.resident().state_limit(LIMIT)
}

#[tokio::test(start_paused = true)]
async fn a_version_beyond_the_limit_is_refused_once_and_a_later_one_is_reached_semantics_24() {
    let world = World::new().await;
    let consumer = start(limited(&world)).await;
    publish(&world, 300).await;
    let error = consumer.refresh().await.unwrap_err();
    let Some(CacheError::TooSmall { needed_bytes, .. }) = error.downcast_ref() else { panic!("{error}") };
    assert!(*needed_bytes > 3_000_000 && error.to_string().contains("limit of 2000000 bytes"), "{error}");
    assert_eq!((version(&consumer), world.troubles().await), (1, vec![(TroubleKind::Refused, 2)]));
    world.fetches();
    assert_eq!(consumer.refresh().await.unwrap_err().to_string(), error.to_string());
    assert_eq!(world.fetches(), 0);
    drop(consumer);

    let consumer = start(limited(&world)).await;
    assert_eq!((version(&consumer), world.troubles().await), (1, vec![(TroubleKind::Refused, 2)]));
    publish(&world, 20).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 3);
    assert_eq!(world.troubles().await, []);
    assert!(disk_usage(world.folder.path()) <= LIMIT);
}

#[tokio::test(start_paused = true)]
async fn other_files_count_and_their_room_is_used_when_they_are_gone_semantics_24() {
    let world = World::new().await;
    let consumer = start(limited(&world)).await;
    let other = world.folder.path().join("signed");
    std::fs::create_dir(&other).unwrap();
    // Each takes a whole block.
    (0..300).for_each(|name| std::fs::write(other.join(name.to_string()), "x").unwrap());
    publish(&world, 100).await;
    assert!(consumer.refresh().await.is_err());
    assert!(disk_usage(world.folder.path()) <= LIMIT);
    std::fs::remove_dir_all(other).unwrap();
    assert_eq!((consumer.refresh().await.unwrap().to.0, world.troubles().await), (2, vec![]));
}

#[tokio::test(start_paused = true)]
async fn a_restart_with_a_higher_limit_withdraws_the_objection_semantics_24() {
    let world = World::new().await;
    let consumer = start(limited(&world)).await;
    publish(&world, 300).await;
    assert!(consumer.refresh().await.is_err());
    assert_eq!(world.troubles().await, [(TroubleKind::Refused, 2)]);
    drop(consumer);

    let consumer = start(world.resident().state_limit(10 * LIMIT)).await;
    consumer.refresh().await.unwrap();
    // The end of the probation, after a minute, would withdraw it too.
    pass(5).await;
    assert_eq!((version(&consumer), world.troubles().await), (2, vec![]));
}

#[tokio::test(start_paused = true)]
async fn old_versions_make_room_within_the_limit_semantics_24() {
    let world = World::new().await;
    let consumer = start(limited(&world)).await;
    for expected in 2..8 {
        // Two such versions fit, but not three.
        publish(&world, 70).await;
        assert_eq!(consumer.refresh().await.unwrap().to.0, expected);
        assert!(disk_usage(world.folder.path()) <= LIMIT);
    }
}

/// Publishes a version for each letter, which changes 200 kB. They compress so well that the producer adds no snapshot.
async fn publish_repetitive(world: &World, letters: &str) -> BTreeMap<u32, String> {
    let builder = Producer::builder(&world.dataset, schema()).memory(Memory::Heap).allow_shrink();
    let mut producer = builder.takeover(TakeoverPolicy::TakeOver).start().await.unwrap();
    let mut names = BTreeMap::new();
    for letter in letters.chars() {
        names.extend((100..110).map(|id| (id, format!("{letter}{id}").repeat(5000))));
        let changes: Vec<_> = names.iter().map(|(id, name)| (*id, name.as_str())).collect();
        producer.incremental(|writer| upsert(writer, &changes)).await.unwrap();
    }
    names
}

/// Deltas that just fitted left no room for a compaction or a snapshot, so the consumer never moved again.
#[tokio::test(start_paused = true)]
async fn skipped_deltas_leave_room_for_later_versions_semantics_24() {
    let world = World::new().await;
    publish(&world, 15).await;
    let consumer = start(limited(&world)).await;
    for (letters, expected) in [("abcdefg", 9), ("h", 10), ("i", 11)] {
        publish_repetitive(&world, letters).await;
        assert_eq!(consumer.refresh().await.unwrap().to.0, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn skipped_deltas_need_not_fit_together_semantics_24() {
    let world = World::new().await;
    publish(&world, 15).await;
    let consumer = start(limited(&world)).await;
    let mut expected = cities(&consumer.read());
    expected.extend(publish_repetitive(&world, "abcdefghijkl").await);
    assert_eq!(consumer.refresh().await.unwrap().blobs, 12);
    assert!(cities(&consumer.read()) == expected && disk_usage(world.folder.path()) <= LIMIT);
    drop(consumer);
    world.fetches();
    let restarted = start(limited(&world)).await;
    assert_eq!((version(&restarted), world.fetches()), (14, 0));

    let folder = tempfile::tempdir().unwrap();
    let new = start(limited(&world).memory(Memory::Mapped(Some(folder.path().to_owned())))).await;
    assert!(cities(&new.read()) == expected && disk_usage(folder.path()) <= LIMIT);
}

#[tokio::test(start_paused = true)]
async fn a_new_canary_without_room_serves_the_version_before_and_stops_the_rollout_semantics_24() {
    let world = World::new().await;
    world.operator().set_policy(Some("canary:10m,100%".parse().unwrap())).await.unwrap();
    publish(&world, 300).await;
    let canary = start(limited(&world).ring("canary")).await;
    assert_eq!((version(&canary), world.troubles().await), (1, vec![(TroubleKind::Refused, 2)]));
    let step = Controller::new(&world.dataset, "controller").step().await.unwrap();
    assert_eq!(step.decision, Some(Decision::Back));
}

#[tokio::test]
async fn the_files_without_a_name_of_a_producer_count_for_other_processes_semantics_24() {
    let (folder, store) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let memory = Memory::Mapped(Some(folder.path().to_owned()));
    let open = |limit| {
        Dataset::open_with(store.path().join("places"), &[("hollowcast.state.limit", limit)]).unwrap()
    };
    let mut producer =
        Producer::builder(&open("200MB"), schema()).memory(memory.clone()).start().await.unwrap();
    // With another limit, it has a claim of its own, like another process.
    let other = memory.open_for(&open("20MB"), StateDirectoryOptions::default()).unwrap();
    let name = "x".repeat(1 << 20);
    let fits = || other.create(1 << 20).unwrap().write_all(name.as_bytes()).is_ok();
    assert!(fits());
    let cycle = producer.cycle(|writer| {
        add(writer, &(0..70).map(|id| (id, name.as_str())).collect::<Vec<_>>())?;
        assert!(disk_usage(folder.path()) < 1 << 20 && !fits());
        Err(Error::new(ErrorKind::Cancelled, "enough"))
    });
    assert_eq!(cycle.await.unwrap_err().kind(), ErrorKind::Cancelled);
}
