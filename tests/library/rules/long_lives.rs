//! Datasets that outgrow the snapshots of a log entry, or that nobody cleans.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::identifiers::Attempt;
use hollowcast::internal::loader::{Chain, VersionPages};
use hollowcast::internal::log::{Log, Pin};
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::{Backlog, ShortHistory};
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::{CycleOptions, Producer};
use hollowcast::{ErrorKind, RetentionPolicy, Version};
use tokio::time::sleep;

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, breaking_schema, schema};
use crate::support::{newest_entry, published};

const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Publishes these versions as breaks, each of which takes one of the 64 snapshots for good.
async fn break_at(fixture: &Fixture, versions: std::ops::RangeInclusive<u32>) {
    for version in versions {
        let schema = if version % 2 == 0 { breaking_schema() } else { schema() };
        let mut producer = fixture.producer_builder(schema).start().await.unwrap();
        let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
        published(producer.cycle_with(options, |writer| add(writer, &[(version, "Rome")])).await);
        producer.stop().await;
    }
}

/// Returns each listed version, and whether it is said to be loadable.
async fn listed(fixture: &Fixture, limit: usize) -> Vec<(u64, bool)> {
    let mut pages = VersionPages::new(Chain::open(&fixture.dataset()).await.unwrap(), limit);
    let mut all = Vec::new();
    while let Some(page) = pages.next_page().await.unwrap() {
        all.extend(page.iter().map(|version| (version.manifest.version.0, version.is_loadable)));
    }
    pages.finish().await.unwrap();
    all
}

async fn short_history(fixture: &Fixture, max_age: Duration) -> Option<ShortHistory> {
    let dataset = fixture.dataset();
    ShortHistory::find(&dataset, &newest_entry(&dataset).await, max_age).await.unwrap()
}

async fn backlog(fixture: &Fixture) -> Option<Backlog> {
    let dataset = fixture.dataset();
    Backlog::find(&dataset, &newest_entry(&dataset).await).await.unwrap()
}

/// Publishes a version in each run of a job, with a snapshot in every eighth.
async fn run_jobs(fixture: &Fixture, count: u32, pause: Duration) {
    for _ in 0..count {
        let mut producer = fixture.producer_builder(schema()).snapshot_every(8).start().await.unwrap();
        grow(&mut producer, 1).await;
        producer.stop().await;
        sleep(pause).await;
    }
}

/// Publishes versions up to 600, with a ring that stays at version 20.
async fn long_pin(fixture: &Fixture) -> Producer {
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    grow(&mut producer, 19).await;
    fixture.operator().pin("legacy", Version(20), "").await.unwrap();
    grow(&mut producer, 580).await;
    producer
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_the_versions_just_above_an_old_pin_cannot_be_loaded_or_pinned_semantics_14_r6() {
        let fixture = Fixture::new();
        break_at(&fixture, 1..=1).await;
        let mut operator = fixture.operator();
        operator.pin("legacy", Version(1), "").await.unwrap();
        break_at(&fixture, 2..=2).await;
        grow(&mut fixture.producer_builder(breaking_schema()).start().await.unwrap(), 2).await;
        break_at(&fixture, 5..=70).await;

        // The log has the snapshot of the pin, and those of the newest 63 versions.
        let chain = Chain::open(&fixture.dataset()).await.unwrap();
        for (version, is_loadable) in listed(&fixture, usize::MAX).await {
            assert_eq!(is_loadable, !(2..=7).contains(&version), "version {version}");
            let loaded = fixture.loader().load(&chain, Some(Version(version)), None).await;
            assert_eq!(loaded.is_ok(), is_loadable, "version {version}");
            let pinned = operator.pin("trial", Version(version), "").await;
            assert_eq!(pinned.is_ok(), is_loadable, "version {version}");
        }
        let error = fixture.producer().await.rollback(Version(4)).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound);
        assert!(error.to_string().contains("the next loadable version is 8"), "{error}");
        fixture.verify().await.unwrap();
        assert_eq!(short_history(&fixture, DAY).await.map(|history| history.versions), Some(63));
    }

    #[tokio::test(start_paused = true)]
    async fn verify_finds_a_pin_in_a_gap() {
        let fixture = Fixture::new();
        break_at(&fixture, 1..=1).await;
        fixture.operator().pin("legacy", Version(1), "").await.unwrap();
        break_at(&fixture, 2..=66).await;
        let chain = Chain::open(&fixture.dataset()).await.unwrap();
        // A stored log may have such a pin, which was appended without a look for gaps.
        let pin = Pin {
            dataset: chain.entry().dataset,
            ring: "trial".to_owned(),
            manifest: chain.find(Some(Version(3))).await.unwrap(),
            by: String::new(),
            why: String::new(),
            yields: false,
        };
        Log::new(fixture.dataset(), "ops").append(&pin).await.unwrap();
        let error = fixture.verify().await.unwrap_err().to_string();
        assert!(error.contains("ring trial") && error.contains("version 3 is not loadable"), "{error}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_history_is_short_only_if_the_log_has_cut_off_young_versions_semantics_14() {
        let fixture = Fixture::new();
        break_at(&fixture, 1..=64).await;
        assert_eq!(short_history(&fixture, DAY).await, None, "version 1 is still kept");
        break_at(&fixture, 65..=70).await;
        sleep(2 * HOUR).await;
        let history = short_history(&fixture, DAY).await.unwrap();
        assert_eq!((history.versions, history.age.as_secs() / 3600), (64, 2));
        assert_eq!(short_history(&fixture, HOUR).await, None);

        assert_eq!(backlog(&fixture).await, None);
        break_at(&fixture, 71..=130).await;
        assert_eq!(backlog(&fixture).await, Some(Backlog { deletable: 66, stored: 130 }));
        fixture.retention_by(RetentionPolicy::default()).run(&()).await.unwrap();
        assert_eq!(backlog(&fixture).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_backlog_is_found_with_few_requests_unless_retention_runs() {
        let fixture = Fixture::new();
        fixture.producer_with(&[(1, "Rome")]).await.stop().await;
        run_jobs(&fixture, 140, HOUR).await;
        assert_eq!(backlog(&fixture).await, None, "all versions are younger than a week");
        sleep(8 * DAY).await;
        let (dataset, requests) = (fixture.dataset(), Arc::new(Mutex::new(0)));
        let (tail, counter) = (newest_entry(&dataset).await, Arc::clone(&requests));
        fixture.store.script(move |_| {
            *counter.lock().unwrap() += 1;
            Answer::Normal
        });
        let found = Backlog::find(&dataset, &tail).await.unwrap().unwrap();
        assert_eq!((found.stored, *requests.lock().unwrap()), (141, 1));
        let plan = fixture.retention_by(RetentionPolicy::default()).plan().await.unwrap();
        assert!((35..plan.floor.0).contains(&found.deletable), "{found:?}");

        fixture.retention(120).run(&()).await.unwrap();
        assert_eq!(backlog(&fixture).await, None, "the team keeps more versions on purpose");
        run_jobs(&fixture, 140, HOUR).await;
        assert!(backlog(&fixture).await.is_some(), "its job has stopped");
    }

    #[tokio::test(start_paused = true)]
    async fn repeated_retention_does_not_read_what_a_pin_keeps_semantics_14_r7() {
        let fixture = Fixture::new();
        let mut producer = long_pin(&fixture).await;
        let versions =
            |listed: Vec<(u64, bool)>| listed.into_iter().map(|(version, _)| version).collect::<Vec<_>>();
        assert_eq!(versions(listed(&fixture, usize::MAX).await), (1..=600).rev().collect::<Vec<_>>());
        assert_eq!(versions(listed(&fixture, 257).await), (344..=600).rev().collect::<Vec<_>>());

        let mut retention = fixture.retention(1);
        retention.run(&()).await.unwrap();
        grow(&mut producer, 5).await;
        let failed = ObjectName::Manifest { version: Version(603), attempt: Attempt(1) };
        fixture.dataset().put(&failed, vec![0_u8]).await.unwrap();
        let manifests = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&manifests);
        fixture.store.script(move |request| {
            let version =
                request.split_once("/manifests/").and_then(|(_, file)| file.get(..20)?.parse::<u64>().ok());
            seen.lock().unwrap().extend(version);
            Answer::Normal
        });
        let deleted = retention.run(&()).await.unwrap().objects;
        assert_eq!(deleted.iter().map(|object| object.name).collect::<Vec<_>>(), [failed]);
        assert_eq!(manifests.lock().unwrap().iter().find(|version| (21..344).contains(*version)), None);

        fixture.operator().pin("legacy", Version(200), "").await.unwrap();
        let floor = retention.run(&()).await.unwrap().floor;
        assert!(floor > Version(100));
        assert_eq!(fixture.objects("manifests").await.len() as u64, 606 - floor.0);
        assert_eq!(fixture.retention(1).plan().await.unwrap().objects, [], "a complete run finds no more");
    }
}
