//! Counts and logs the heartbeats that could not be written. Without them, a live producer looks dead.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, StoreError};

/// The shortest time between two warnings.
const WARNING_INTERVAL: Duration = Duration::from_secs(300);

/// Returns the number of heartbeats that the producers of `dataset` and of its clones could not write.
#[must_use]
pub fn heartbeat_failures(dataset: &Dataset) -> u64 {
    dataset.heartbeat_failures.load(Ordering::Relaxed)
}

/// The failed heartbeats of one producer.
#[derive(Default)]
pub(super) struct HeartbeatFailures {
    warned_at: Option<Duration>,
    /// Whether no heartbeat was written since the last warning.
    is_reported: bool,
}

impl HeartbeatFailures {
    pub(super) fn add(&mut self, dataset: &Dataset, error: &StoreError) {
        dataset.heartbeat_failures.fetch_add(1, Ordering::Relaxed);
        let now = dataset.environment().clock.monotonic();
        let has_warned = self.warned_at.is_some_and(|at| now.saturating_sub(at) < WARNING_INTERVAL);
        // The end of the runtime aborts requests, which is no failure of the store.
        if has_warned || matches!(error, StoreError::Lost { .. }) {
            return;
        }
        (self.warned_at, self.is_reported) = (Some(now), true);
        tracing::warn!(
            %error,
            "the heartbeat of {dataset} cannot be written, so another producer may take over; check that the \
             store lets this producer read and overwrite hints/heartbeat, and does not limit its versions"
        );
    }

    pub(super) fn end(&mut self, dataset: &Dataset) {
        if std::mem::take(&mut self.is_reported) {
            tracing::info!("the heartbeat of {dataset} is written again");
        }
    }
}
