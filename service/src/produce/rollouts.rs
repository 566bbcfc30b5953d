//! Controls rollouts, in the active instance and in those that stand by.

use std::sync::Arc;

use hollowcast::announce::Bus;
use hollowcast::internal::tasks;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::rollout::{Controller, Rollout, RolloutState};
use hollowcast::{Dataset, ErrorKind, Operator};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::{Outage, wording, writer};
use crate::configuration::ConfigurationError;
use crate::rollout::{RolloutConfiguration, RolloutMetrics};

/// Returns the controller with the configured checks.
pub(super) fn controller(
    configuration: &RolloutConfiguration,
    dataset: &Dataset,
    bus: Option<&Arc<dyn Bus>>,
) -> Result<Controller, ConfigurationError> {
    configuration.add_to(bus.into_iter().fold(Controller::new(dataset, writer()), Controller::bus))
}

/// Returns the operator that sets the policy.
pub(super) fn operator(dataset: &Dataset, bus: Option<&Arc<dyn Bus>>) -> Operator {
    bus.into_iter().fold(Operator::new(dataset, writer()), Operator::bus)
}

/// Runs a controller until the returned handle is dropped.
pub(super) fn begin(
    dataset: &Dataset,
    controller: Controller,
    metrics: Arc<RolloutMetrics>,
) -> AbortOnDropHandle<()> {
    let outage = Outage::new("controlling rollouts", dataset);
    tasks::spawn("rollout controller", (controller, metrics, outage), |(controller, metrics, outage)| {
        Box::pin(async move {
            let mut known = None;
            loop {
                let step = controller.step().await;
                metrics.stepped(&step);
                if let Ok(step) = &step
                    && step.entry.rollout != known
                {
                    known = step.entry.rollout.clone();
                    known.iter().for_each(report);
                }
                match step {
                    // The first claim creates the dataset.
                    Err(error) if error.kind() != ErrorKind::NotFound => {
                        sleep(outage.fails(&error.worded(wording::settings))).await;
                    }
                    _ => {
                        outage.ends();
                        controller.pause().await;
                    }
                }
            }
        })
    })
}

fn report(rollout: &Rollout) {
    with_version(rollout.version.version.0, || match rollout.state {
        RolloutState::Halted | RolloutState::TakenBack => {
            tracing::warn!(by = rollout.by, why = rollout.why, "{rollout}");
        }
        _ => tracing::info!("{rollout}"),
    });
}
