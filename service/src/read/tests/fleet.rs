//! Rollouts and the fleet.

use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::Memory;
use hollowcast::rollout::Staging;
use hollowcast::{Consumer, Operator, Version};

use super::answers::{EventKind, HoldReason, RolloutState};
use super::*;

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_rollout_is_told_step_by_step_with_the_consumer_that_complained() {
        let folder = tempfile::tempdir().unwrap();
        let dataset = airports().copy(folder.path());
        let bus: Arc<dyn Bus> = Arc::new(InProcessBus::new());
        let mut operator = Operator::new(&dataset, "ada").bus(&bus);
        operator.pin("", Version(3), "").await.unwrap();
        operator.unpin_at("", Version(4), Staging::Plan("canary:1h,100%".parse().unwrap())).await.unwrap();
        let builder = Consumer::builder(&dataset).memory(Memory::Heap).name("web").ring("canary");
        let canary = builder.start().await.unwrap();
        canary.report_problem("slow");
        canary.leave().await;
        let options = Options {
            sources: vec![Source::Dataset(dataset)],
            state_directory: Some(folder.path().join("state")),
            ring: "canary".to_owned(),
            bus: Some(bus),
            ..Options::default()
        };
        let datasets = Datasets::start(options).unwrap();
        let followed = datasets.get("airports").unwrap();
        let hold = || followed.status().hold.map(|hold| (hold.reason, hold.version));
        until(|| hold() == Some((HoldReason::RollingOut, 4))).await;
        let fleet = followed.readers(10).await.unwrap();
        assert_eq!((fleet.total, fleet.stuck, fleet.versions), (1, 1, [(4, 1)].into()));
        assert_eq!(fleet.consumers[0].last_error.as_deref(), Some("complained about version 4: slow"));
        operator.take_back("slow").await.unwrap();
        until(|| hold() == Some((HoldReason::TakenBack, 3))).await;
        let steps = || {
            let steps = datasets.events(20).into_iter().filter_map(|(_, event)| match event.what {
                EventKind::Rollout(rollout) => Some(Ok(rollout.state)),
                EventKind::Held { hold, .. } => Some(Err(hold.reason)),
                _ => None,
            });
            steps.collect::<Vec<_>>()
        };
        until(|| steps().len() >= 3).await;
        assert_eq!(
            steps(),
            [Ok(RolloutState::TakenBack), Ok(RolloutState::Running), Err(HoldReason::Pinned)]
        );
    }
}
