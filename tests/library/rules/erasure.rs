//! Deleted versions leave store and hosts, in the stated time and at a bounded cost (semantics 14).

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{CompactionThresholds, ConsumerBuilder, RefreshRoute, Wait};
use hollowcast::internal::format::sections::packed::{PackedRows, UnpackedRow, Wanted};
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::segment::Segment;
use hollowcast::producer::{CycleOptions, Deltas};
use hollowcast::rollout::{Controller, Staging};
use hollowcast::tools::Refusal;
use hollowcast::{Producer, Version};
use object_store::ObjectStoreExt;
use tokio::time::sleep;

use super::fixture::{Events, Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, add_many, cities, delete, schema, upsert};
use crate::support::releases::release_newest;
use crate::support::{newest_entry, published};

const MARK: &str = "Zqxjkvw";
const MARKED: u32 = 9999;
/// The time that `docs/defaults.md` states.
const STATED: Duration = Duration::from_mins(15);

fn has_mark(bytes: &[u8]) -> bool {
    bytes.windows(MARK.len()).any(|window| window == MARK.as_bytes())
}

fn is_in_packed_rows(bytes: &[u8]) -> bool {
    let words: Vec<u64> = bytes.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word)).collect();
    let Ok(segment) = Segment::heap(words, bytes.len() as u64) else { return false };
    let Ok(packed) = PackedRows::open(Arc::new(segment)) else { return false };
    let mut row = UnpackedRow::default();
    (0..packed.len()).any(|slot| {
        packed.unpack(slot, &Wanted::ALL, &mut row).unwrap();
        has_mark(&row.words().iter().flat_map(|word| word.to_le_bytes()).collect::<Vec<_>>())
    })
}

fn is_on_host(fixture: &Fixture) -> bool {
    let files = fs::read_dir(fixture.folder.path().join("segments")).unwrap();
    let mut contents = files.map(|file| fs::read(file.unwrap().path()).unwrap_or_default());
    contents.any(|bytes| has_mark(&bytes) || is_in_packed_rows(&bytes))
}

async fn with_marked_city(mut producer: Producer) -> Producer {
    published(producer.cycle(|writer| add_many(writer, 1000).and(add(writer, &[(MARKED, MARK)]))).await);
    producer
}

async fn delete_marked_city(producer: &mut Producer) {
    published(producer.incremental(|writer| delete(writer, MARKED)).await);
}

async fn delete_history(fixture: &Fixture) {
    fixture.snapshot_builder().build(None).await.unwrap();
    fixture.retention(1).run(&()).await.unwrap();
}

fn on_host(fixture: &Fixture) -> ConsumerBuilder {
    fixture.consumer_builder().memory(fixture.mapped()).name("shop")
}

fn with_canary() -> CycleOptions {
    CycleOptions { staging: Staging::Plan("canary:9h,100%".parse().unwrap()), ..CycleOptions::default() }
}

/// The job may have followed the deletion before the history was deleted, and then has the record in a dead row.
#[tokio::test(start_paused = true)]
async fn a_short_job_purges_during_its_start_semantics_14() {
    for follows_deletion in [false, true] {
        let fixture = Fixture::new();
        let job = async || on_host(&fixture).wait(Wait::Forever).start().await.unwrap().leave().await;
        let mut producer = with_marked_city(fixture.producer().await).await;
        job().await;
        delete_marked_city(&mut producer).await;
        if follows_deletion {
            job().await;
        }
        delete_history(&fixture).await;
        assert!(is_on_host(&fixture));
        job().await;
        assert!(!is_on_host(&fixture), "{follows_deletion}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_command_purges_once_for_each_floor_semantics_14() {
    let fixture = Fixture::new();
    let load = async |version| {
        let loader = VersionLoader::open(&fixture.dataset(), &fixture.mapped()).unwrap();
        let entry = newest_entry(&fixture.dataset()).await;
        loader.load(&Chain::at(&fixture.dataset(), entry), version, None).await.unwrap();
    };
    let mut producer = with_marked_city(fixture.producer().await).await;
    load(None).await;
    delete_marked_city(&mut producer).await;
    delete_history(&fixture).await;
    assert!(is_on_host(&fixture));
    load(None).await;
    assert!(!is_on_host(&fixture));

    // No record names the files of an older version, so another purge would evict them.
    published(producer.incremental(|writer| upsert(writer, &[(MARKED, MARK)])).await);
    delete_marked_city(&mut producer).await;
    load(Some(Version(3))).await;
    load(Some(Version(2))).await;
    assert!(is_on_host(&fixture));
}

/// No process maps the files of the stopped consumer, and its version is the oldest one that is kept.
#[tokio::test(start_paused = true)]
async fn a_purge_spares_what_a_stopped_consumer_needs_semantics_14_24() {
    let fixture = Fixture::new();
    let mut producer = with_marked_city(fixture.producer().await).await;
    drop(on_host(&fixture).ring("erased").start().await.unwrap());
    delete_marked_city(&mut producer).await;
    delete_history(&fixture).await;
    assert!(is_on_host(&fixture));
    let oldest_kept = cities(&on_host(&fixture).ring("stopped").start().await.unwrap().read());
    grow(&mut producer, 1).await;
    fixture.snapshot_builder().build(None).await.unwrap();

    let events = Arc::new(Events::default());
    let running = on_host(&fixture).listener(events.clone()).start().await.unwrap();
    assert_eq!(events.refreshes()[0].blobs, 1, "it has a snapshot of its own");
    sleep(STATED).await;
    assert!(!is_on_host(&fixture));
    drop(running);
    fixture.store.script(|_| Answer::Fail);
    let offline = on_host(&fixture).ring("stopped").start().await.unwrap();
    assert_eq!((offline.read().version(), cities(&offline.read())), (Version(2), oldest_kept));
}

#[tokio::test(start_paused = true)]
async fn a_state_in_use_stays_until_it_is_released_semantics_14() {
    let fixture = Fixture::new();
    let mut producer = with_marked_city(fixture.producer().await).await;
    let consumer = on_host(&fixture).start().await.unwrap();
    consumer.pin(Version(1)).await.unwrap();
    delete_marked_city(&mut producer).await;
    delete_history(&fixture).await;
    sleep(STATED).await;
    let held = consumer.state();
    assert_eq!(fs::read_dir(fixture.folder.path().join("current")).unwrap().count(), 1);
    consumer.unpin().await.unwrap();
    sleep(STATED).await;
    assert!(is_on_host(&fixture) && cities(&held)[&MARKED] == MARK);
    drop(held);
    sleep(STATED).await;
    assert!(!is_on_host(&fixture));
}

#[tokio::test(start_paused = true)]
async fn the_way_back_of_a_rollout_outlasts_a_purge_semantics_14_31() {
    let fixture = Fixture::new();
    let mut producer = with_marked_city(fixture.producer().await).await;
    let events = Arc::new(Events::default());
    let canary = on_host(&fixture).ring("canary").listener(events.clone()).start().await.unwrap();
    delete_marked_city(&mut producer).await;
    canary.refresh().await.unwrap();
    delete_history(&fixture).await;
    published(producer.incremental_with(with_canary(), |writer| upsert(writer, &[(1, "Bad")])).await);
    canary.refresh().await.unwrap();
    sleep(STATED).await;
    fixture.operator().take_back("bad").await.unwrap();
    sleep(STATED).await;
    assert_eq!(events.refreshes().iter().rev().find_map(|refresh| refresh.route), Some(RefreshRoute::Kept));
    assert!(!is_on_host(&fixture));
}

#[tokio::test(start_paused = true)]
async fn an_idle_producer_and_its_standby_purge_their_directory_semantics_14() {
    let fixture = Fixture::new();
    let builder = || fixture.producer_builder(schema()).memory(fixture.mapped());
    let mut producer = with_marked_city(builder().start().await.unwrap()).await;
    let standby = tokio::spawn(builder().stand_by().unwrap().take_over());
    sleep(Duration::from_secs(60)).await;
    delete_marked_city(&mut producer).await;
    delete_history(&fixture).await;
    assert!(is_on_host(&fixture));
    for _ in 0..15 {
        sleep(STATED / 15).await;
        producer.restore().await.unwrap();
    }
    assert!(!is_on_host(&fixture) && !standby.is_finished());
    grow(&mut producer, 1).await;
    assert_eq!(fixture.verify().await.unwrap().versions, 2);
}

#[tokio::test]
async fn only_a_delta_of_whole_rows_leads_to_the_oldest_version_semantics_14() {
    for (deltas, kept) in [(Deltas::Rows, 1), (Deltas::Fields, 0)] {
        let fixture = Fixture::new();
        let producer = fixture.producer_builder(schema()).deltas(deltas).start().await.unwrap();
        let mut producer = with_marked_city(producer).await;
        let behind = fixture.quiet_consumer().start().await.unwrap();
        published(
            producer.incremental(|writer| delete(writer, MARKED).and(upsert(writer, &[(1, "New")]))).await,
        );
        delete_history(&fixture).await;
        assert_eq!(fixture.objects("deltas").await.len(), kept);
        grow(&mut producer, 1).await;
        let refresh = behind.refresh().await.unwrap();
        assert_eq!(refresh.route == Some(RefreshRoute::Snapshot), kept == 0);
        assert!(refresh.refused.is_empty(), "{:?}", refresh.refused);
    }
}

#[tokio::test(start_paused = true)]
async fn objections_and_refusals_are_deleted_with_their_versions_semantics_14() {
    let fixture = Fixture::new();
    let quoting = async || {
        let mut folders = Vec::new();
        for folder in ["fleet", "hints", "log", "refusals"] {
            for object in fixture.objects(folder).await {
                let bytes = fixture.store.inner().get(&object.into()).await.unwrap().bytes().await.unwrap();
                folders.extend(has_mark(&bytes).then_some(folder));
            }
        }
        folders.dedup();
        folders
    };
    let mut producer = with_marked_city(fixture.producer().await).await;
    published(producer.incremental_with(with_canary(), |writer| upsert(writer, &[(1, "Bad")])).await);
    let canary = fixture.consumer_builder().name("shop").ring("canary").start().await.unwrap();
    let mut controller = Controller::new(&fixture.dataset(), "controller");
    controller.step().await.unwrap();
    canary.report_problem(MARK);
    sleep(Duration::from_secs(60)).await;
    drop(canary);
    controller.step().await.unwrap();
    producer.record_refusal(String::new(), vec![MARK.to_owned()]).await;
    assert!(quoting().await.ends_with(&["log", "refusals"]) && quoting().await.contains(&"fleet"));
    let has_assessment =
        async || fixture.objects("hints").await.iter().any(|name| name.ends_with("controller"));
    assert!(has_assessment().await);

    let now = CycleOptions { staging: Staging::Now, ..CycleOptions::default() };
    published(producer.incremental_with(now, |writer| delete(writer, MARKED)).await);
    release_newest(&mut fixture.operator()).await;
    producer.record_refusal("later".to_owned(), Vec::new()).await;
    delete_history(&fixture).await;
    assert_eq!(Refusal::newest(&fixture.dataset(), 9).await.unwrap()[0].message, "later");
    assert!(newest_entry(&fixture.dataset()).await.rollout.is_none_or(|rollout| rollout.why.is_empty()));
    assert!(!has_assessment().await);
    assert_eq!(quoting().await, ["log"], "the entries of a kept version never change");
    grow(&mut producer, 1).await;
    delete_history(&fixture).await;
    assert!(quoting().await.is_empty());
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn consumers_that_share_a_directory_purge_it_and_still_restart_offline_semantics_14() {
        for is_in_base in [true, false] {
            let fixture = Fixture::new();
            let mut producer = fixture.producer().await;
            if is_in_base {
                producer = with_marked_city(producer).await;
            } else {
                published(producer.cycle(|writer| add_many(writer, 1000)).await);
                published(
                    producer.incremental(|writer| upsert(writer, &[(MARKED, MARK), (9000, "Oslo")])).await,
                );
            }
            drop(on_host(&fixture).ring("stopped").start().await.unwrap());
            let running = on_host(&fixture).start().await.unwrap();
            delete_marked_city(&mut producer).await;
            drop(on_host(&fixture).ring("restarted").start().await.unwrap());
            sleep(STATED).await;
            assert!(is_on_host(&fixture), "a kept version has it");

            delete_history(&fixture).await;
            fixture.store.requests();
            let restarted = on_host(&fixture).ring("restarted").start().await.unwrap();
            sleep(STATED).await;
            assert!(!is_on_host(&fixture), "in the base: {is_in_base}");
            assert!(!fixture.store.requests().iter().any(|request| request.contains("snapshots")));
            drop((running, restarted));
            fixture.store.script(|_| Answer::Fail);
            for ring in ["", "restarted"] {
                let offline = on_host(&fixture).ring(ring).start().await.unwrap();
                assert_eq!(cities(&offline.read()), cities(producer.state()));
            }
        }
    }
}

mod slow {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn routine_retention_rewrites_a_base_once_in_its_window_semantics_14() {
        // The floor passes the bases of versions 1, 9 and 17. Additions leave no dead rows.
        for (first_id, expected) in [(0, &[9, 17, 25][..]), (5000, &[])] {
            let (fixture, events) = (Fixture::new(), Arc::new(Events::default()));
            let producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
            let mut producer = with_marked_city(producer).await;
            let only_purges = CompactionThresholds { files: usize::MAX, ..CompactionThresholds::default() };
            let consumer =
                on_host(&fixture).compaction(only_purges).listener(events.clone()).start().await.unwrap();
            for version in 2..=26 {
                published(
                    producer.incremental(|writer| upsert(writer, &[(first_id + version, "New")])).await,
                );
                assert_eq!(consumer.refresh().await.unwrap().to.0, u64::from(version));
                fixture.retention(8).run(&()).await.unwrap();
                sleep(STATED).await;
            }
            let rewritten: Vec<_> =
                events.compactions().iter().map(|compacted| compacted.version.0).collect();
            assert_eq!(rewritten, expected);
            assert!(
                events.refreshes()[1..].iter().all(|refresh| refresh.route != Some(RefreshRoute::Snapshot))
            );
        }
    }
}
