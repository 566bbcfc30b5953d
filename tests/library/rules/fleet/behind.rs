//! Which consumers a survey calls behind, however busy the log is.

use hollowcast::fleet::Stuck;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectKind;
use hollowcast::{Retention, RetentionPolicy, Version};

use super::*;
use crate::support::releases::release_newest;

impl World {
    /// Lists the hosts of the consumers that are behind. No other consumer may be stuck.
    async fn behind(&self) -> Vec<String> {
        let chain = Chain::open(&self.dataset).await.unwrap();
        let survey = Fleet::open(&self.dataset).unwrap().survey(chain.entry()).await.unwrap();
        let stuck = survey.consumers.iter().filter(|consumer| consumer.stuck.is_some());
        assert!(stuck.clone().all(|consumer| consumer.stuck == Some(Stuck::Behind)), "{survey:?}");
        stuck.map(|consumer| consumer.report.host.clone()).collect()
    }

    /// Publishes a version every 20 s, which only `healthy` follows.
    async fn keep_busy(&self, seconds: u64, healthy: &Consumer) {
        for _ in 0..seconds / 20 {
            self.publish().await;
            healthy.refresh().await.unwrap();
            pass(20).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_busy_log_does_not_hide_a_consumer_that_is_behind() {
    let world = World::new().await;
    let (healthy, _deaf) = (start(world.consumer()).await, start(world.consumer().host("deaf")).await);
    world.keep_busy(280, &healthy).await;
    assert_eq!(world.behind().await, [""; 0], "no interval has passed");
    for _ in 0..2 {
        world.keep_busy(400, &healthy).await;
        assert_eq!(world.behind().await, ["deaf"]);
    }
}

#[tokio::test(start_paused = true)]
async fn retention_does_not_hide_a_consumer_that_is_behind() {
    let world = World::new().await;
    let (healthy, _deaf) = (start(world.consumer()).await, start(world.consumer().host("deaf")).await);
    world.keep_busy(700, &healthy).await;
    let policy = RetentionPolicy { versions: 1, max_age: Duration::ZERO };
    Retention::new(&world.dataset, "keeper", policy).run(&()).await.unwrap();
    assert!(world.dataset.list(ObjectKind::Log, None).await.unwrap().len() < 20);
    assert_eq!(world.behind().await, ["deaf"]);
}

#[tokio::test(start_paused = true)]
async fn a_consumer_of_an_earlier_dataset_is_behind_after_its_interval() {
    let world = World::new().await;
    let _deaf = start(world.consumer().host("deaf")).await;
    pass(1).await;
    for kind in [ObjectKind::Log, ObjectKind::Hints] {
        for object in world.dataset.list(kind, None).await.unwrap() {
            world.dataset.delete(&object.name).await.unwrap();
        }
    }
    world.publish().await;
    assert_eq!(world.behind().await, [""; 0]);
    pass(700).await;
    assert_eq!(world.behind().await, ["deaf"]);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_version_that_was_pinned_lately_is_not_behind() {
        let world = World::new().await;
        let (healthy, _deaf) = (start(world.consumer()).await, start(world.consumer().host("deaf")).await);
        world.keep_busy(700, &healthy).await;
        world.operator().pin("", Version(1), "bad").await.unwrap();
        release_newest(&mut world.operator()).await;
        world.keep_busy(280, &healthy).await;
        assert_eq!(world.behind().await, [""; 0]);
        world.keep_busy(400, &healthy).await;
        assert_eq!(world.behind().await, ["deaf"]);
    }
}
