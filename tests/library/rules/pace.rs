//! The shortest time between two new versions.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{ConsumerBuilder, Memory, PollOptions};
use hollowcast::fleet::Fleet;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::producer::CycleOptions;
use hollowcast::rollout::{Controller, Decision, Plan};
use hollowcast::{Consumer, Dataset, Operator, Producer, Version};
use tokio::time::sleep;

use super::fixture::{Events, grow};
use crate::support::cities::{schema, upsert};
use crate::support::newest_entry;
use crate::support::releases::release_newest;

const HOUR: u64 = 3600;

/// A dataset with version 1.
struct World {
    /// The client of the consumers.
    store: Arc<FaultyStore>,
    dataset: Dataset,
    producer: Producer,
    operator: Operator,
}

impl World {
    async fn new() -> Self {
        let store = Arc::new(FaultyStore::new(1, Faults::none()));
        let others = Arc::new(store.another_client(2, Faults::none()));
        let dataset = faulty::dataset(&others, "places", faulty::environment(1));
        let mut producer = Producer::builder(&dataset, schema()).memory(Memory::Heap).start().await.unwrap();
        grow(&mut producer, 1).await;
        Self { store, operator: Operator::new(&dataset, "ops"), dataset, producer }
    }

    fn consumer(&self, pace: u64) -> ConsumerBuilder {
        let dataset = faulty::dataset(&self.store, "places", self.dataset.environment().clone());
        let poll = PollOptions { interval: Duration::from_millis(500), ..PollOptions::default() };
        Consumer::builder(&dataset).memory(Memory::Heap).poll(poll).pace(Duration::from_secs(pace))
    }
}

async fn version_after(seconds: u64, consumer: &Consumer) -> u64 {
    sleep(Duration::from_secs(seconds)).await;
    consumer.read().version().0
}

#[tokio::test(start_paused = true)]
async fn a_paced_consumer_skips_versions_and_takes_the_last_one_when_it_is_due() {
    let (mut world, events) = (World::new().await, Arc::new(Events::default()));
    let consumer = world.consumer(20).listener(events.clone()).start().await.unwrap();
    sleep(Duration::from_millis(300)).await;
    for _ in 0..45 {
        grow(&mut world.producer, 1).await;
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(version_after(14, &consumer).await, 41);
    assert_eq!((consumer.newest(), consumer.target()), (Version(46), Version(41)));
    assert_eq!(version_after(1, &consumer).await, 46, "nothing is announced at that time");
    let moves = events.refreshes().into_iter().filter(|refresh| refresh.route.is_some());
    assert_eq!(moves.map(|refresh| refresh.to.0).collect::<Vec<_>>(), [1, 21, 41, 46]);
    let manifests = world.store.requests().iter().filter(|request| request.contains("manifests/")).count();
    // Each later version with a snapshot might be a rollback.
    let snapshots = newest_entry(&world.dataset).await.snapshots.len() - 1;
    assert_eq!((manifests, events.failures()), (4 + snapshots, Vec::new()));

    // After a quiet time, a version comes at once.
    sleep(Duration::from_secs(30)).await;
    grow(&mut world.producer, 1).await;
    assert_eq!(version_after(1, &consumer).await, 47);
}

#[tokio::test(start_paused = true)]
async fn pins_and_refreshes_are_not_paced() {
    let mut world = World::new().await;
    let consumer = world.consumer(HOUR).start().await.unwrap();
    grow(&mut world.producer, 4).await;
    assert_eq!(version_after(5, &consumer).await, 1);
    for version in [3, 2] {
        world.operator.pin("", Version(version), "test").await.unwrap();
        assert_eq!(version_after(1, &consumer).await, version);
    }
    release_newest(&mut world.operator).await;
    assert_eq!((version_after(5, &consumer).await, consumer.hold()), (2, None));
    assert_eq!(consumer.pin(Version(4)).await.unwrap().to, Version(4));
    assert_eq!(consumer.unpin().await.unwrap().to, Version(5));
    grow(&mut world.producer, 1).await;
    assert_eq!(consumer.refresh().await.unwrap().to, Version(6));
}

#[tokio::test(start_paused = true)]
async fn a_take_back_is_not_paced_even_if_the_next_rollout_hides_it() {
    for (later_versions, expected) in [(0, 1), (1, 3)] {
        let mut world = World::new().await;
        world.operator.set_policy(Some("canary:1h,100%".parse().unwrap())).await.unwrap();
        grow(&mut world.producer, 1).await;
        let consumer = world.consumer(HOUR).ring("canary").start().await.unwrap();
        assert_eq!(version_after(1, &consumer).await, 2);
        world.operator.take_back("bad").await.unwrap();
        grow(&mut world.producer, later_versions).await;
        if later_versions > 0 {
            world.operator.start_rollout(None).await.unwrap();
        }
        assert_eq!(version_after(1, &consumer).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wait_for_a_position_is_not_paced() {
    let mut world = World::new().await;
    let consumer = world.consumer(HOUR).start().await.unwrap();
    for (version, position) in [(2, "0/10"), (3, "0/20"), (4, "0/30")] {
        let tags = [("postgres.position".to_owned(), format!("7:1:{position}"))].into();
        let options = CycleOptions { tags, ..CycleOptions::default() };
        world.producer.incremental_with(options, |writer| upsert(writer, &[(1, position)])).await.unwrap();
        assert_eq!(version_after(5, &consumer).await, version - 1);
        let state = consumer.wait_for_position_within(position, Duration::from_secs(1)).await.unwrap();
        assert_eq!(state.version().0, version);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollback_is_not_paced_even_if_later_versions_hide_it() {
    for later_versions in [0, 2] {
        let mut world = World::new().await;
        grow(&mut world.producer, 1).await;
        let consumer = world.consumer(HOUR).start().await.unwrap();
        let options = CycleOptions { snapshot: true, ..CycleOptions::default() };
        world.producer.incremental_with(options, |writer| upsert(writer, &[(1, "other")])).await.unwrap();
        assert_eq!(version_after(300, &consumer).await, 2, "a snapshot alone is not urgent");
        assert_eq!(world.store.requests().iter().filter(|request| request.contains("manifests/")).count(), 2);
        world.producer.rollback(Version(1)).await.unwrap();
        release_newest(&mut world.operator).await;
        grow(&mut world.producer, later_versions).await;
        let newest = newest_entry(&world.dataset).await.latest_version().0;
        assert_eq!(version_after(1, &consumer).await, newest);
        grow(&mut world.producer, 1).await;
        assert_eq!(version_after(5, &consumer).await, newest);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rollback_that_publishes_nothing_is_not_paced() {
    let mut world = World::new().await;
    let consumer = world.consumer(HOUR).start().await.unwrap();
    grow(&mut world.producer, 1).await;
    assert_eq!(version_after(300, &consumer).await, 1);
    world.producer.rollback(Version(2)).await.unwrap();
    assert_eq!(version_after(5, &consumer).await, 2);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_paced_consumer_is_neither_stuck_nor_unconfirmed_and_passes_a_rollout() {
        let mut world = World::new().await;
        let consumer = world.consumer(HOUR).name("shop").ring("canary").start().await.unwrap();
        let plan = "canary:1m,100%".parse::<Plan>().unwrap().with_checks(["reports"]).unwrap();
        world.operator.set_policy(Some(plan)).await.unwrap();
        grow(&mut world.producer, 1).await;
        let mut controller = Controller::new(&world.dataset, "controller");
        let (mut fleet, clock) = (Fleet::open(&world.dataset).unwrap(), &world.dataset.environment().clock);
        for _ in 0..59 {
            assert_eq!(version_after(60, &consumer).await, 1);
            assert_eq!(controller.step().await.unwrap().decision, None);
            let survey = fleet.survey(&newest_entry(&world.dataset).await).await.unwrap();
            assert_eq!((survey.consumers.len(), survey.stuck()), (1, 0), "{survey:?}");
            assert!(clock.now().duration_since(consumer.confirmed_at()).unwrap() < Duration::from_secs(90));
        }
        let mut decision = None;
        for _ in 0..30 {
            sleep(Duration::from_secs(10)).await;
            decision = decision.or(controller.step().await.unwrap().decision);
        }
        assert_eq!(decision, Some(Decision::Advance));
    }
}
