//! Copies of a dataset, which share its id and repeat its numbers.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::{ConsumerBuilder, Memory, Wait};
use hollowcast::fleet::{Fleet, Stuck};
use hollowcast::internal::loader::Chain;
use hollowcast::internal::mirror::{Mirror, promote};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::rollout::{Controller, Decision};
use hollowcast::{Consumer, Dataset, Producer, Store};
use tokio::time::sleep;

use super::fixture::{DATASET, Fixture, hourly_polls};
use super::store::{Answer, ScriptedStore};
use super::web::Cache;
use crate::support::cities::{add, cities, schema};
use crate::support::published;

async fn publish(dataset: &Dataset, name: &str) {
    let mut producer = Producer::builder(dataset, schema()).memory(Memory::Heap).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(1, name)])).await);
    producer.stop().await;
}

async fn mirror_of(original: &Dataset) -> Dataset {
    let mirror = Store::new("memory://copy", Arc::new(ScriptedStore::new())).dataset(DATASET).unwrap();
    let mirror = mirror.with_environment(original.environment().clone());
    Mirror::new(original, &mirror).unwrap().copy().await.unwrap();
    mirror
}

async fn promoted(mirror: Dataset) -> Dataset {
    promote(&mirror, "ops", None, &(Arc::new(InProcessBus::new()) as Arc<dyn Bus>)).await.unwrap();
    mirror
}

/// Returns a dataset and its copy. Their versions 2 are `original` and `copy`.
async fn forked(plan: Option<&str>) -> (Fixture, Dataset) {
    let fixture = Fixture::new();
    publish(&fixture.dataset(), "shared").await;
    if let Some(plan) = plan {
        fixture.operator().set_policy(Some(plan.parse().unwrap())).await.unwrap();
    }
    let copy = promoted(mirror_of(&fixture.dataset()).await).await;
    publish(&fixture.dataset(), "original").await;
    publish(&copy, "copy").await;
    (fixture, copy)
}

fn on_host(fixture: &Fixture, dataset: &Dataset) -> ConsumerBuilder {
    Consumer::builder(dataset).memory(fixture.mapped()).wait(Wait::Never).poll(hourly_polls())
}

fn served(consumer: &Consumer) -> String {
    cities(&consumer.read())[&1].clone()
}

async fn started(builder: ConsumerBuilder) -> String {
    served(&builder.start().await.unwrap())
}

#[tokio::test(start_paused = true)]
async fn a_host_starts_only_with_the_state_of_its_url_semantics_35() {
    let (fixture, copy) = forked(None).await;
    started(on_host(&fixture, &fixture.dataset())).await;
    for ring in ["", "canary"] {
        assert_eq!(started(on_host(&fixture, &copy).ring(ring)).await, "copy");
    }
    fixture.store.answer("", Answer::Fail);
    assert_eq!(started(on_host(&fixture, &fixture.dataset())).await, "original");
    assert!(on_host(&fixture, &fixture.dataset()).ring("canary").start().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_version_that_came_from_a_mirror_is_not_fetched_again() {
    let (fixture, _) = forked(None).await;
    started(on_host(&fixture, &mirror_of(&fixture.dataset()).await)).await;
    fixture.store.answer("snapshots/", Answer::Fail);
    assert_eq!(started(on_host(&fixture, &fixture.dataset())).await, "original");
}

#[tokio::test(start_paused = true)]
async fn an_address_that_served_a_copy_returns_to_the_original_semantics_35() {
    let (fixture, copy) = forked(None).await;
    let (cache, web) = Cache::before(&copy);
    cache.show(&copy, 6).await;
    let consumer = on_host(&fixture, &web).start().await.unwrap();
    for expected in ["copy", "original"] {
        sleep(Duration::from_secs(40)).await;
        cache.show(&fixture.dataset(), 5).await;
        consumer.refresh().await.unwrap();
        assert_eq!(served(&consumer), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_generation_ends_the_lost_records_of_other_rings_semantics_35() {
    let (fixture, copy) = forked(None).await;
    let (cache, web) = Cache::before(&copy);
    cache.show(&copy, 5).await;
    started(on_host(&fixture, &web)).await;
    cache.show(&fixture.dataset(), 6).await;
    for ring in ["canary", ""] {
        assert_eq!(started(on_host(&fixture, &web).ring(ring)).await, "original");
    }
}

#[tokio::test(start_paused = true)]
async fn a_report_counts_only_for_its_own_version_unless_it_names_no_attempt_semantics_35() {
    for (complains, by_number) in [(false, Decision::Advance), (true, Decision::Back)] {
        let (fixture, copy) = forked(Some("canary:0s,100%")).await;
        let home = fixture.dataset();
        let canary = fixture.quiet_consumer().name("shop").ring("canary").start().await.unwrap();
        if complains {
            canary.report_problem("slow");
        }
        sleep(Duration::from_secs(1)).await;
        drop(canary);
        let fleet = || Fleet::open(&home).unwrap();
        let step = Controller::new(&copy, "ops").fleet(fleet()).step().await.unwrap();
        assert_eq!(step.decision, None);
        assert!(format!("{:?}", step.assessment).contains("serves another version 2"), "{step:?}");
        assert_eq!(fleet().survey(&step.entry).await.unwrap().consumers[0].stuck, Some(Stuck::Behind));

        // The attempts follow the header, the root pointer and four words of older fields.
        let name = home.list(ObjectKind::Fleet, None).await.unwrap()[0].name;
        let mut bytes = home.find(&name, 1 << 20).await.unwrap().unwrap().to_vec();
        bytes[48..64].fill(0);
        home.put(&name, bytes).await.unwrap();
        assert_eq!(
            Controller::new(&copy, "ops").fleet(fleet()).step().await.unwrap().decision,
            Some(by_number)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_consumer_knows_whether_its_reports_can_reach_a_controller_semantics_34() {
    let (fixture, _) = forked(None).await;
    let mirror = mirror_of(&fixture.dataset()).await;
    let (cache, web) = Cache::before(&mirror);
    cache.show(&mirror, 5).await;
    fixture.store.answer("fleet/", Answer::Fail);
    let mut consumers = Vec::new();
    for (dataset, name) in [(&fixture.dataset(), "shop"), (&mirror, "shop"), (&web, "shop"), (&mirror, "")] {
        consumers.push(on_host(&fixture, dataset).name(name).start().await.unwrap());
    }
    let failing = || consumers.iter().map(Consumer::is_report_failing).collect::<Vec<_>>();
    sleep(Duration::from_secs(10)).await;
    assert_eq!(failing(), [true, true, true, false]);
    fixture.store.recover();
    promoted(mirror).await;
    sleep(Duration::from_secs(61)).await;
    assert_eq!(failing(), [false, false, true, false]);
}

#[tokio::test(start_paused = true)]
async fn a_consumer_ahead_of_the_log_has_another_history_unless_the_log_catches_up() {
    let fixture = Fixture::new();
    let home = fixture.dataset();
    publish(&home, "first").await;
    let before = Chain::open(&home).await.unwrap();
    publish(&home, "second").await;
    let _consumer = fixture.quiet_consumer().name("shop").start().await.unwrap();
    sleep(Duration::from_secs(1)).await;
    let standing =
        async || Fleet::open(&home).unwrap().survey(before.entry()).await.unwrap().consumers.remove(0);
    assert_eq!(standing().await.stuck, None, "version 2 was published during the survey");

    // As after the restore of a backup that has only version 1.
    let mut entries = home.list(ObjectKind::Log, None).await.unwrap();
    entries.retain(|entry| matches!(entry.name, ObjectName::LogEntry(at) if at > before.entry().sequence));
    for object in entries.into_iter().chain(home.list(ObjectKind::Hints, None).await.unwrap()) {
        home.delete(&object.name).await.unwrap();
    }
    let lost = standing().await;
    assert_eq!(lost.stuck, Some(Stuck::Behind));
    assert!(lost.report.last_error.unwrap().contains("its version 2 is from a lost history"));
}
