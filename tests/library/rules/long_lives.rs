//! Datasets that outgrow the snapshots of a log entry, or that nobody cleans.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::identifiers::Attempt;
use hollowcast::internal::loader::{Chain, VersionPages};
use hollowcast::internal::mirror::Mirror;
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::{Backlog, RetentionChoice, StoredPolicy};
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::{CycleOptions, Producer};
use hollowcast::{ErrorKind, Retention, RetentionPolicy, Store, Version};
use object_store::ObjectStoreExt;
use tokio::time::sleep;

use super::fixture::{Fixture, grow};
use super::store::Answer;
use crate::support::cities::{add, breaking_schema, schema};
use crate::support::releases::release_newest;
use crate::support::{newest_entry, published};

const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_hours(24);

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

/// Returns the listed versions.
async fn listed(fixture: &Fixture, limit: usize) -> Vec<u64> {
    let mut pages = VersionPages::new(Chain::open(&fixture.dataset()).await.unwrap(), limit);
    let mut all = Vec::new();
    while let Some(page) = pages.next_page().await.unwrap() {
        all.extend(page.iter().map(|version| version.manifest.version.0));
    }
    pages.finish().await.unwrap();
    all
}

/// Runs retention as a service without a period does, and returns the oldest kept version.
async fn run_service(fixture: &Fixture, choice: RetentionChoice) -> hollowcast::Result<u64> {
    let choice = RetentionChoice { is_unattended: true, ..choice };
    Ok(Retention::with_choice(&fixture.dataset(), "service", choice).run(&()).await?.oldest.0)
}

/// Publishes 201 versions, of which 100 are a month old, and the others a day.
async fn old_and_young(fixture: &Fixture) {
    let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
    grow(&mut producer, 100).await;
    producer.stop().await;
    sleep(29 * DAY).await;
    let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
    grow(&mut producer, 101).await;
    producer.stop().await;
    sleep(DAY).await;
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
    async fn versions_whose_snapshots_the_log_has_dropped_are_kept_semantics_14_r6() {
        let fixture = Fixture::new();
        break_at(&fixture, 1..=2).await;
        grow(&mut fixture.producer_builder(breaking_schema()).start().await.unwrap(), 2).await;
        break_at(&fixture, 5..=70).await;
        let chain = Chain::open(&fixture.dataset()).await.unwrap();
        assert_eq!(chain.entry().snapshots[1].version, Version(8), "the tail leads to none of 2 to 7");
        assert_eq!(listed(&fixture, usize::MAX).await.len(), 70);
        assert_eq!(fixture.verify().await.unwrap().versions, 70);

        let mut operator = fixture.operator();
        for version in (1..=9).map(Version) {
            let chain = Chain::open(&fixture.dataset()).await.unwrap();
            let loaded = fixture.loader().load(&chain, Some(version), None).await.unwrap();
            assert_eq!(loaded.state.version(), version);
            // A consumer needs no other entry than the tail.
            operator.pin("trial", version, "").await.unwrap();
            let tail = newest_entry(&fixture.dataset()).await.name().to_string();
            fixture.store.script(move |request| {
                match request.starts_with("GET") && request.contains("/log/") {
                    true if !request.contains(&tail) => Answer::Fail,
                    _ => Answer::Normal,
                }
            });
            let consumer = fixture.consumer_builder().ring("trial").start().await.unwrap();
            assert_eq!(consumer.read().version(), version);
            fixture.store.script(|_| Answer::Normal);
        }
        let accepted = CycleOptions { accept_break: true, ..CycleOptions::default() };
        published(fixture.producer().await.rollback_with(Version(5), accepted).await);
    }

    #[tokio::test(start_paused = true)]
    async fn the_floor_rises_to_a_dropped_snapshot_and_verify_misses_a_lost_one_semantics_14_r6() {
        let fixture = Fixture::new();
        break_at(&fixture, 1..=80).await;
        assert_eq!(fixture.retention(76).plan().await.unwrap().floor, Version(5));
        assert_eq!(fixture.retention(76).run(&()).await.unwrap().floor, Version(5));
        assert_eq!(newest_entry(&fixture.dataset()).await.snapshots[0].version, Version(5));
        assert_eq!(fixture.verify().await.unwrap().snapshots, 76);

        let seventh = fixture.objects("snapshots").await.swap_remove(2);
        fixture.store.inner().delete(&seventh.into()).await.unwrap();
        let error = fixture.verify().await.unwrap_err().to_string();
        assert!(error.contains("leads to version 7"), "{error}");
        let error = fixture.operator().pin("", Version(7), "").await.unwrap_err().to_string();
        assert!(error.contains("no route leads to version 7"), "{error}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_stated_period_is_remembered_and_mirrored_but_an_erasure_is_not_semantics_14() {
        let fixture = Fixture::new();
        Box::pin(old_and_young(&fixture)).await;
        let long = RetentionPolicy { max_age: 90 * DAY, ..RetentionPolicy::default() };
        assert_eq!(fixture.retention_by(long).run(&()).await.unwrap().oldest, Version(1));
        assert_eq!(run_service(&fixture, RetentionChoice::default()).await.unwrap(), 1);
        assert_eq!(
            fixture.retention_by(RetentionPolicy::default()).run(&()).await.unwrap().oldest,
            Version(1)
        );
        assert_eq!(backlog(&fixture).await, None);
        let limited = RetentionChoice { default_limit: 70, ..RetentionChoice::default() };
        assert_eq!(run_service(&fixture, limited).await.unwrap(), 1, "a stated period has no limit");

        let copy = Store::memory().dataset("places").unwrap().with_environment(fixture.environment.clone());
        Mirror::new(&fixture.dataset(), &copy).unwrap().copy().await.unwrap();
        let in_copy = Retention::new(&copy, "keeper", RetentionPolicy::default());
        assert_eq!(in_copy.policy().await.unwrap().max_age, 90 * DAY);

        fixture.retention(1).run(&()).await.unwrap();
        assert_eq!(
            fixture.retention_by(RetentionPolicy::default()).policy().await.unwrap().max_age,
            90 * DAY
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_service_deletes_much_only_with_a_period_and_its_default_has_a_limit_semantics_14() {
        let fixture = Fixture::new();
        Box::pin(old_and_young(&fixture)).await;
        let waits = async || {
            let id = newest_entry(&fixture.dataset()).await.dataset;
            StoredPolicy::read(&fixture.dataset(), id).await.unwrap().unwrap().awaits_period
        };
        for _ in 0..2 {
            let error = run_service(&fixture, RetentionChoice::default()).await.unwrap_err();
            assert!(
                error.kind() == ErrorKind::Invalid && error.to_string().contains("retention.max_age"),
                "{error}"
            );
            assert!(waits().await);
            assert_eq!(fixture.objects("manifests").await.len(), 201);
        }
        let stated =
            RetentionChoice { max_age: Some(HOUR), versions: Some(150), ..RetentionChoice::default() };
        assert!((40..=52).contains(&run_service(&fixture, stated).await.unwrap()));
        assert!(!waits().await);

        // What is stored cannot go below the default, which keeps version 100 because it was the newest two days ago.
        let few = RetentionChoice { versions: Some(10), ..RetentionChoice::default() };
        assert!((90..=100).contains(&run_service(&fixture, few).await.unwrap()));
        let limited = RetentionChoice { default_limit: 50, ..few };
        assert!((140..=152).contains(&run_service(&fixture, limited).await.unwrap()));
    }

    #[tokio::test(start_paused = true)]
    async fn the_period_of_a_pinned_version_begins_when_consumers_leave_it_semantics_14() {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_builder(schema()).snapshot_every(1).start().await.unwrap();
        grow(&mut producer, 4).await;
        fixture.operator().pin("", Version(3), "").await.unwrap();
        grow(&mut producer, 6).await;
        producer.stop().await;
        sleep(30 * DAY).await;
        release_newest(&mut fixture.operator()).await;
        for (pause, oldest) in [(HOUR, 3), (6 * DAY, 3), (DAY, 10)] {
            sleep(pause).await;
            let policy = RetentionPolicy { versions: 1, max_age: 7 * DAY };
            assert_eq!(fixture.retention_by(policy).run(&()).await.unwrap().oldest, Version(oldest));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_damaged_policy_stops_retention_until_a_period_is_stated() {
        let fixture = Fixture::new();
        fixture.producer_with(&[(1, "Rome")]).await;
        fixture.store.inner().put(&"places/retention/policy".into(), "{".into()).await.unwrap();
        let error = run_service(&fixture, RetentionChoice::default()).await.unwrap_err();
        assert!(error.to_string().contains("retention/policy is damaged"), "{error}");
        run_service(&fixture, RetentionChoice { max_age: Some(DAY), ..RetentionChoice::default() })
            .await
            .unwrap();
        run_service(&fixture, RetentionChoice::default()).await.unwrap();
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
        assert_eq!((found.stored, *requests.lock().unwrap()), (141, 2), "an entry and the stored policy");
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
        assert_eq!(listed(&fixture, usize::MAX).await, (1..=600).rev().collect::<Vec<_>>());
        assert_eq!(listed(&fixture, 257).await, (344..=600).rev().collect::<Vec<_>>());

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
