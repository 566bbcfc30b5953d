//! The metrics of a controller.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::internal::log::HoldReason;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::{Decision, RolloutState, Step, Verdict, ring_label};
use hollowcast::{Dataset, Result};
use prometheus::{GaugeVec, IntCounterVec};

use crate::metrics::Metrics;

const DECISIONS: [(Decision, &str); 3] =
    [(Decision::Advance, "advance"), (Decision::Halt, "halt"), (Decision::Back, "back")];
const STATES: [(HoldReason, &str); 3] = [
    (HoldReason::RollingOut, "running"),
    (HoldReason::Halted, "halted"),
    (HoldReason::TakenBack, "taken_back"),
];

/// The metrics of a controller, which all have the dataset as a label.
pub struct RolloutMetrics {
    dataset: String,
    /// Has the keys with which the controller signs.
    written: Dataset,
    state: GaugeVec,
    ring_version: GaugeVec,
    held_versions: GaugeVec,
    overdue: GaugeVec,
    check_waiting: GaugeVec,
    decisions: IntCounterVec,
    failing: GaugeVec,
    last_error: Mutex<Option<String>>,
}

impl RolloutMetrics {
    /// Registers the metrics.
    #[must_use]
    pub fn new(metrics: &Metrics, dataset: &Dataset) -> Arc<Self> {
        let gauge = |name, help| metrics.gauge(name, &["dataset"], help);
        Arc::new(Self {
            dataset: dataset.name().to_owned(),
            written: dataset.clone(),
            state: metrics.gauge(
                "hollowcast_rollout_state",
                &["dataset", "state"],
                "1 while consumers are held by a rollout that is `running`, `halted` or `taken_back`.",
            ),
            ring_version: metrics.gauge(
                "hollowcast_rollout_ring_version",
                &["dataset", "ring"],
                "The version that each ring should have. The ring `100%` is all other consumers.",
            ),
            held_versions: gauge(
                "hollowcast_rollout_held_versions",
                "Versions that cannot be deleted because a ring still serves an older version.",
            ),
            overdue: gauge(
                "hollowcast_rollout_overdue_seconds",
                "How much longer than planned the running rollout has stayed in its ring.",
            ),
            check_waiting: metrics.gauge(
                "hollowcast_rollout_check_waiting",
                &["dataset", "check"],
                "1 while a rollout gate says to wait. `hollowcast rollout status` has the reason.",
            ),
            decisions: metrics.counter(
                "hollowcast_rollout_decisions_total",
                &["dataset", "decision"],
                "Decisions of this controller: `advance`, `halt`, `back`.",
            ),
            failing: gauge(
                "hollowcast_rollout_controller_failing",
                "1 while this controller cannot read or write the log.",
            ),
            last_error: Mutex::new(Some(format!("the log of {dataset} has not been read yet"))),
        })
    }

    /// Shows the result of a step.
    pub fn stepped(&self, result: &Result<Step>) {
        *self.last_error() = result.as_ref().err().map(ToString::to_string);
        self.failing.with_label_values(&[&self.dataset]).set(result.is_err().into());
        let Ok(step) = result else { return };
        for (decision, name) in DECISIONS {
            self.decisions
                .with_label_values(&[self.dataset.as_str(), name])
                .inc_by((step.decision == Some(decision)).into());
        }
        self.show_rings(step);
        self.show_waiting(step);
    }

    /// Returns the reasons why the controller is not ready.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        // A missing key would otherwise show only at the next decision.
        let keys = self.written.ensure_keys_suffice().err().map(|error| error.to_string());
        Vec::from_iter(keys.or_else(|| self.last_error().clone()))
    }

    fn last_error(&self) -> MutexGuard<'_, Option<String>> {
        self.last_error.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn show_rings(&self, Step { entry, .. }: &Step) {
        let held_for = entry.target("").hold.as_ref().map(|hold| hold.reason);
        for (reason, name) in STATES {
            self.state
                .with_label_values(&[self.dataset.as_str(), name])
                .set((held_for == Some(reason)).into());
        }
        self.ring_version.reset();
        for target in &entry.targets {
            self.ring_version
                .with_label_values(&[self.dataset.as_str(), ring_label(&target.ring)])
                .set(target.version().0 as f64);
        }
        self.held_versions.with_label_values(&[&self.dataset]).set(entry.held_versions() as f64);
    }

    fn show_waiting(&self, step: &Step) {
        let running = step.entry.rollout.as_ref().filter(|rollout| rollout.state == RolloutState::Running);
        let undecided = running.zip(step.undecided());
        let overdue =
            undecided.map(|(rollout, assessment)| assessment.watched.saturating_sub(rollout.stage().wait));
        self.overdue.with_label_values(&[&self.dataset]).set(overdue.unwrap_or_default().as_secs_f64());
        self.check_waiting.reset();
        for (check, verdict) in undecided.iter().flat_map(|(_, assessment)| &assessment.verdicts) {
            self.check_waiting
                .with_label_values(&[&self.dataset, check])
                .set(matches!(verdict, Verdict::Wait(_)).into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::assert_documented;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        let _ = RolloutMetrics::new(&metrics, &Dataset::open("./data/airports").unwrap());
        assert_documented("Controller", &metrics);
    }
}
