//! Judges rollouts by the reports of consumers, and by a check with random verdicts.

use async_trait::async_trait;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::{Check, Controller, Trial, Verdict};

use crate::process::Process;

/// The name of [`RandomCheck`] in plans.
pub(super) const RANDOM_CHECK: &str = "random";

struct RandomCheck;

#[async_trait]
impl Check for RandomCheck {
    async fn judge(&self, trial: &Trial<'_>) -> Verdict {
        match trial.dataset.environment().random.next_u64() % 60 {
            0 => Verdict::Back("at random".to_owned()),
            1 => Verdict::Halt("at random".to_owned()),
            2..8 => Verdict::Wait("at random".to_owned()),
            _ => Verdict::Proceed,
        }
    }
}

pub(super) async fn play(process: &Process) {
    let Process { world, dataset, name, .. } = process;
    let mut controller = Controller::new(dataset, name).bus(&world.bus).check(RANDOM_CHECK, RandomCheck);
    loop {
        let position = process.judge().position();
        match controller.step().await.map(|step| step.decision) {
            Ok(Some(decision)) => process.judge().decided(name, position, decision),
            Ok(None) => (),
            Err(error) => process.judge().failed(name, &error),
        }
        controller.pause().await;
    }
}
