//! Retention (semantics 14, rules R6 and R7).

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use object_store::ObjectStoreExt;

use hollowcast::consumer::RefreshRoute;
use hollowcast::internal::loader::Chain;
use hollowcast::operator::LogEntry;
use hollowcast::retention::RetentionReport;
use hollowcast::tools::Refusal;
use hollowcast::{ErrorKind, Producer, RetentionPolicy, Version};

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, cities, city_map, schema, upsert};
use crate::support::published;
use crate::support::releases::release_newest;

const FOLDERS: [&str; 5] = ["manifests", "snapshots", "deltas", "reverse", "log"];

/// Publishes `versions` versions with a snapshot every four: 1, 5, 9 …
pub(super) async fn chain(fixture: &Fixture, versions: u32) -> Producer {
    let mut producer = fixture.producer_builder(schema()).snapshot_every(4).start().await.unwrap();
    // Enough records that a snapshot is due only after four versions.
    let first = producer.cycle(|writer| {
        (10_000..10_200).try_for_each(|id| add(writer, &[(id, &format!("City number {id}"))]))
    });
    published(first.await);
    grow(&mut producer, versions - 1).await;
    producer
}

/// The version in the name of an object.
fn version_of(object: &str) -> u64 {
    let (folder, name) = object.rsplit_once('/').unwrap();
    let parts: Vec<&str> = name.split('-').collect();
    parts[usize::from(folder.ends_with("deltas"))].parse().unwrap()
}

/// The versions that have an object in `folder`.
async fn versions_in(fixture: &Fixture, folder: &str) -> BTreeSet<u64> {
    fixture.objects(folder).await.iter().map(|object| version_of(object)).collect()
}

async fn everything(fixture: &Fixture) -> Vec<String> {
    let mut all = Vec::new();
    for folder in FOLDERS {
        all.extend(fixture.objects(folder).await);
    }
    all
}

fn floors(retained: &RetentionReport) -> (u64, u64) {
    (retained.before.0, retained.floor.0)
}

#[tokio::test]
async fn the_log_names_the_floor_before_anything_is_deleted_semantics_14_r6() {
    let fixture = Fixture::new();
    let producer = chain(&fixture, 11).await;
    fixture.store.requests();
    let retained = fixture.retention(3).run(&()).await.unwrap();
    assert_eq!(floors(&retained), (0, 9), "the last snapshot at or before version 9");
    let requests = fixture.store.requests();
    let at = |part: &str| requests.iter().position(|request| request.contains(part)).unwrap();
    let (append, delete) = (at("CREATE places/log/"), at("DELETE"));
    assert!(requests[append..delete].iter().any(|request| request.starts_with("LIST places/log")));
    assert_eq!(versions_in(&fixture, "manifests").await, BTreeSet::from([9, 10, 11]));
    // The delta to the floor has patches, which can reveal the version before.
    for folder in ["deltas", "reverse"] {
        assert_eq!(versions_in(&fixture, folder).await, BTreeSet::from([10, 11]), "{folder}");
    }
    assert_eq!(versions_in(&fixture, "snapshots").await, BTreeSet::from([9]));
    let deleted = requests.iter().filter_map(|request| request.strip_prefix("DELETE "));
    assert_eq!(deleted.count(), retained.objects.len());
    assert_eq!(fixture.objects("log").await.len(), 4, "of versions 9, 10, 11 and of the floor");

    assert_eq!(fixture.verify().await.unwrap().versions, 3);
    assert_eq!(cities(&fixture.consumer().await.read()), cities(producer.state()));
    let gone = fixture.operator().pin("", Version(8), "").await.unwrap_err();
    assert_eq!(gone.kind(), ErrorKind::NotFound);
    assert!(gone.to_string().contains("those from 9 to 11 are kept"), "{gone}");
}

/// Deletions run in parallel, oldest first.
#[tokio::test(start_paused = true)]
async fn log_entries_are_deleted_last_r6() {
    let fixture = Fixture::new();
    let _producer = chain(&fixture, 11).await;
    let planned = fixture.retention(3).plan().await.unwrap().objects;
    let is_entry = |name: &str| name.contains("log/");
    let names: Vec<String> = planned.iter().map(|object| object.name.to_string()).collect();
    let slow = names.iter().rfind(|name| !is_entry(name)).unwrap().clone();
    fixture.store.requests();
    fixture.store.script(move |request| {
        if request == format!("DELETE places/{slow}") { Answer::Block } else { Answer::Normal }
    });
    let mut retention = fixture.retention(3);
    let running = tokio::spawn(async move { retention.run(&()).await.unwrap() });
    tokio::time::sleep(Duration::from_secs(1)).await;
    let mut deleted = deleted_names(&fixture);
    assert!(deleted.len() > 16 && !deleted.iter().any(|name| is_entry(name)), "{deleted:?}");
    fixture.store.unblock();
    running.await.unwrap();
    let entries = deleted_names(&fixture);
    assert!(entries.len() > 4 && entries.iter().all(|name| is_entry(name)), "{entries:?}");
    assert!(entries.is_sorted(), "{entries:?}");
    assert!(deleted.is_sorted_by_key(|name| version_of(name)), "{deleted:?}");
    deleted.extend(entries);
    assert_eq!(deleted, names, "the planned objects, in the planned order");
}

#[tokio::test]
async fn damaged_log_entries_are_kept_and_do_not_stop_retention() {
    let fixture = Fixture::new();
    let _producer = chain(&fixture, 11).await;
    let log = fixture.objects("log").await;
    for (entry, length) in log.iter().zip([8, LogEntry::LIMIT as usize + 8]) {
        fixture.store.inner().put(&entry.as_str().into(), vec![7; length].into()).await.unwrap();
    }
    fixture.retention(3).run(&()).await.unwrap();
    let kept = fixture.objects("log").await;
    assert!(kept[..2] == log[..2] && !kept.contains(&log[2]), "{kept:?}");
}

/// The objects deleted since the last call, in order.
fn deleted_names(fixture: &Fixture) -> Vec<String> {
    let requests = fixture.store.requests().into_iter();
    requests.filter_map(|request| request.strip_prefix("DELETE places/").map(str::to_owned)).collect()
}

#[tokio::test]
async fn a_target_and_some_versions_before_it_are_kept_semantics_14_r6() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 18).await;
    fixture.operator().pin("canary", Version(11), "").await.unwrap();
    let retained = fixture.retention(3).run(&()).await.unwrap();
    assert_eq!(floors(&retained), (0, 9), "versions 9 to 11 for the pinned ring");
    let canary = fixture.consumer_builder().ring("canary").start().await.unwrap();
    assert_eq!(canary.read().version().0, 11);
    fixture.operator().pin("canary", Version(9), "").await.unwrap();
    assert_eq!(canary.refresh().await.unwrap().to.0, 9);
    fixture.operator().unpin("canary").await.unwrap();
    grow(&mut producer, 1).await;
    assert_eq!(floors(&fixture.retention(3).run(&()).await.unwrap()), (9, 17));
    assert_eq!(fixture.verify().await.unwrap().versions, 3);
}

#[tokio::test]
async fn a_plan_lists_what_a_run_deletes_and_changes_nothing_semantics_14() {
    let fixture = Fixture::new();
    let _producer = chain(&fixture, 11).await;
    let before = everything(&fixture).await;
    fixture.store.writes();
    let planned = fixture.retention(3).plan().await.unwrap();
    assert_eq!((fixture.store.writes(), everything(&fixture).await), (Vec::new(), before.clone()));
    let retained = fixture.retention(3).run(&()).await.unwrap();
    assert_eq!(planned, retained);
    let after = everything(&fixture).await;
    let gone = before.iter().filter(|object| !after.contains(object)).cloned();
    let named = retained.objects.iter().map(|object| format!("places/{}", object.name));
    assert_eq!(gone.collect::<BTreeSet<_>>(), named.collect());
    assert!(retained.bytes() > 1000);
    let nothing = fixture.retention(3).run(&()).await.unwrap();
    assert_eq!((floors(&nothing), nothing.objects), ((9, 9), Vec::new()));
}

/// The objects of a failed attempt may still be committed until another attempt has published that version.
#[tokio::test(start_paused = true)]
async fn objects_of_a_failed_attempt_are_deleted_after_the_next_version_r7() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 2).await;
    fixture.store.answer("CREATE places/log", Answer::Fail);
    producer.incremental(|writer| upsert(writer, &[(7, "Never")])).await.unwrap_err();
    fixture.store.recover();
    let left = everything(&fixture).await;
    assert_eq!(fixture.retention(100).run(&()).await.unwrap().objects, []);
    assert_eq!(everything(&fixture).await, left);

    grow(&mut producer, 1).await;
    let retained = fixture.retention(100).run(&()).await.unwrap();
    let folders: Vec<&str> = retained.objects.iter().map(|object| object.name.kind().folder()).collect();
    assert_eq!(folders, ["manifests", "deltas", "reverse"], "of the failed attempt at version 3");
    let is_old = |object: &hollowcast::internal::store::ListedObject| {
        left.contains(&format!("places/{}", object.name))
    };
    assert!(retained.objects.iter().all(is_old));
    assert_eq!(fixture.verify().await.unwrap().versions, 3);
}

/// A snapshot that no log entry names yet is kept until its version is the oldest one.
#[tokio::test(start_paused = true)]
async fn a_snapshot_that_may_still_be_named_is_kept_r7() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 4).await;
    fixture.store.answer("CREATE places/log", Answer::Fail);
    producer.incremental(|writer| upsert(writer, &[(7, "Never")])).await.unwrap_err();
    fixture.store.recover();
    grow(&mut producer, 5).await;
    assert_eq!(
        fixture.objects("snapshots").await.len(),
        4,
        "of version 1, of both attempts at version 5, of version 9"
    );
    fixture.retention(6).run(&()).await.unwrap();
    assert_eq!(fixture.objects("snapshots").await.len(), 4);
    fixture.retention(4).run(&()).await.unwrap();
    assert_eq!(fixture.objects("snapshots").await.len(), 2);
    fixture.verify().await.unwrap();
    fixture.retention(1).run(&()).await.unwrap();
    assert_eq!(fixture.objects("snapshots").await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn interrupted_retention_is_completed_by_the_next_run_semantics_14() {
    for until in [0, 1, 5, 12, 25] {
        let fixture = Fixture::new();
        let producer = chain(&fixture, 11).await;
        let mut deleted = 0;
        fixture.store.script(move |request| {
            deleted += u32::from(request.starts_with("DELETE"));
            if request.starts_with("DELETE") && deleted > until { Answer::Fail } else { Answer::Normal }
        });
        let failed = fixture.retention(3).run(&()).await.unwrap_err();
        assert_eq!(failed.kind(), ErrorKind::Unavailable, "{failed}");
        fixture.store.recover();
        assert_eq!(fixture.verify().await.unwrap().versions, 3, "after {until} deletions");
        assert_eq!(cities(&fixture.consumer().await.read()), cities(producer.state()));
        assert_eq!(floors(&fixture.retention(3).run(&()).await.unwrap()), (9, 9));
        assert_eq!(versions_in(&fixture, "manifests").await, BTreeSet::from([9, 10, 11]));
        for folder in ["deltas", "reverse"] {
            assert_eq!(versions_in(&fixture, folder).await, BTreeSet::from([10, 11]), "{folder}");
        }
        assert_eq!(fixture.objects("log").await.len(), 4);
    }
}

/// The snapshot of a later version is left.
#[tokio::test]
async fn a_consumer_whose_version_was_deleted_still_arrives_semantics_14_r9() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 2).await;
    let consumer = fixture.quiet_consumer().start().await.unwrap();
    grow(&mut producer, 12).await;
    fixture.retention(1).run(&()).await.unwrap();
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!((refresh.from.0, refresh.to.0, refresh.route), (2, 14, Some(RefreshRoute::Snapshot)));
    grow(&mut producer, 1).await;
    fixture.retention(1).run(&()).await.unwrap();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 15);
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
}

#[tokio::test]
async fn verification_during_retention_finds_no_errors_semantics_14() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 10).await;
    let mut gone = 0;
    for _ in 0..12 {
        let change = async {
            grow(&mut producer, 4).await;
            fixture.retention(1).run(&()).await.unwrap()
        };
        let (verified, retained) = tokio::join!(fixture.verify(), change);
        verified.unwrap();
        gone += retained.objects.len();
    }
    assert!(gone > 100, "{gone} objects");
    let manifest = fixture.objects("manifests").await.pop().unwrap();
    fixture.store.inner().delete(&manifest.as_str().into()).await.unwrap();
    assert_eq!(fixture.verify().await.unwrap_err().kind(), ErrorKind::NotFound);
}

#[tokio::test]
async fn versions_are_listed_correctly_during_retention_semantics_14() {
    let fixture = Fixture::new();
    let mut producer = chain(&fixture, 10).await;
    let store = fixture.dataset();
    for _ in 0..4 {
        grow(&mut producer, 4).await;
        let lists = std::cell::Cell::new(0);
        let (lists_made, fixture) = (&lists, &fixture);
        // Versions are deleted just before the first list is made.
        let listed = Chain::despite_retention(&store, |chain| async move {
            lists_made.set(lists_made.get() + 1);
            if lists_made.get() == 1 {
                fixture.retention(1).run(&()).await?;
            }
            Ok((chain.manifests().await?, chain.entry().oldest_version()))
        });
        let (manifests, oldest) = listed.await.unwrap();
        let listed: Vec<u64> = manifests.iter().map(|(_, manifest)| manifest.version.0).collect();
        assert_eq!(listed, (oldest.0..=producer.version().0).rev().collect::<Vec<_>>());
        assert_eq!((lists.get(), oldest), (2, fixture.retention(1).plan().await.unwrap().oldest));
    }
    let tries = std::cell::Cell::new(0);
    let counted = &tries;
    let failed = Chain::despite_retention(&store, |chain| async move {
        counted.set(counted.get() + 1);
        chain.find(Some(Version(1))).await
    });
    assert_eq!(failed.await.unwrap_err().kind(), ErrorKind::NotFound);
    assert_eq!(tries.get(), 1, "without retention there is no second try");
}

#[tokio::test]
async fn retention_without_a_dataset_or_a_version_semantics_14() {
    let fixture = Fixture::new();
    for error in
        [fixture.retention(1).plan().await.unwrap_err(), fixture.retention(1).run(&()).await.unwrap_err()]
    {
        assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
    }
    let _claimed = fixture.producer().await;
    assert_eq!(floors(&fixture.retention(1).run(&()).await.unwrap()), (0, 0));
    assert_eq!(fixture.objects("log").await.len(), 1);
}

#[tokio::test]
async fn the_newest_refusals_are_kept_semantics_14() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    for _ in 0..Refusal::KEPT + 3 {
        producer.cycle(|_| Ok(())).await.unwrap_err();
    }
    let before = fixture.objects("refusals").await;
    assert_eq!(before.len(), 23);
    fixture.retention(1).run(&()).await.unwrap();
    assert_eq!(fixture.objects("refusals").await, before[3..]);
    fixture.verify().await.unwrap();
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_version_is_kept_by_number_or_by_age_semantics_14() {
        const HOUR: Duration = Duration::from_secs(3600);
        let fixture = Fixture::new();
        let mut producer = chain(&fixture, 1).await;
        for _ in 0..20 {
            tokio::time::sleep(HOUR).await;
            grow(&mut producer, 1).await;
        }
        // Version n was published after n - 1 hours, and 20 hours have passed. Versions 1, 5, 9, 13, 17 and 21 have snapshots.
        let policy = |versions, hours: f64| RetentionPolicy { versions, max_age: HOUR.mul_f64(hours) };
        for (versions, hours, expected) in [
            (1, 2.5, 17),  // version 18 was the newest 2.5 hours ago
            (1, 5.5, 13),  // version 15
            (10, 2.5, 9),  // versions 12 to 21
            (10, 12.5, 5), // version 8
            (1, 100.0, 0), // all are younger
            (100, 1.0, 0),
            (1, 0.0, 21),
            (0, 0.0, 21), // one version is always kept
        ] {
            let retained = fixture.retention_by(policy(versions, hours)).plan().await.unwrap();
            assert_eq!(retained.floor.0, expected, "{versions} versions, {hours} hours");
        }
    }

    /// Across more versions than one manifest links, with few requests.
    #[tokio::test(start_paused = true)]
    async fn the_newest_version_at_a_time_is_found_semantics_14() {
        let fixture = Fixture::new();
        let mut producer = chain(&fixture, 1).await;
        for _ in 0..600 {
            tokio::time::sleep(Duration::from_secs(60)).await;
            grow(&mut producer, 1).await;
        }
        // Version n was published after n - 1 minutes, and 600 minutes have passed.
        let now = fixture.environment.clock.now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
        let versions = Chain::open(&fixture.dataset()).await.unwrap();
        for (minutes_ago, expected) in
            [(0, 600), (10, 590), (300, 300), (500, 100), (590, 10), (599, 1), (700, 1)]
        {
            let time = now - Duration::from_secs(60 * minutes_ago + 30);
            fixture.store.requests();
            let found = versions.newest_at(time.as_millis() as u64).await.unwrap();
            assert_eq!(found.0, expected, "{minutes_ago}.5 minutes ago");
            let fetched = fixture.store.requests().len();
            assert!(fetched < 20, "{minutes_ago} minutes ago: {fetched} requests");
        }
    }

    /// Each request lists up to 256 versions.
    #[tokio::test]
    async fn all_versions_are_listed_across_manifests() {
        let fixture = Fixture::new();
        let _producer = chain(&fixture, 515).await;
        let chain = Chain::open(&fixture.dataset()).await.unwrap();
        fixture.store.requests();
        let links = chain.links().await.unwrap();
        assert_eq!(fixture.store.requests().len(), 3);
        let versions: Vec<u64> = links.iter().map(|link| link.version.0).collect();
        assert_eq!(versions, (1..=515).rev().collect::<Vec<_>>());
        let broken: Vec<u64> =
            links.iter().filter(|link| link.is_break()).map(|link| link.version.0).collect();
        assert_eq!(broken, [1]);
    }

    /// The log names at most 64 snapshots. Every version can still be reached, by pins and by rollbacks.
    #[tokio::test]
    async fn every_kept_version_stays_within_reach_semantics_11_21_r6() {
        const VERSIONS: u32 = 150;
        let fixture = Fixture::new();
        let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
        published(producer.cycle(|writer| add(writer, &[(1, "Rome")])).await);
        for id in 2..=VERSIONS {
            published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
        }
        assert_eq!(producer.entry().snapshots.len(), LogEntry::SNAPSHOTS);
        assert_eq!(fixture.verify().await.unwrap().versions, u64::from(VERSIONS));
        let mut operator = fixture.operator();
        for version in [1, 2, 3, 75, VERSIONS - 1] {
            operator.pin("", Version(version.into()), "a look").await.unwrap();
            let consumer = fixture.consumer().await;
            assert_eq!(
                (consumer.read().version().0, cities(&consumer.read()).len()),
                (version.into(), version as usize)
            );
        }
        release_newest(&mut operator).await;
        let rolled_back = published(producer.rollback(Version(2)).await);
        assert_eq!(rolled_back.version, Version(u64::from(VERSIONS) + 1));
        assert_eq!(cities(&fixture.consumer().await.read()), city_map(&[(1, "Rome"), (2, "New")]));
    }
}
