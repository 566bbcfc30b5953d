//! Tells users early why nothing happens.

use std::sync::Mutex;
use std::time::Duration;

use super::Dataset;
use super::answer::Cause;
use crate::store::dataset::DatasetInternals;

/// A request that has not succeeded for this time is worth a message.
const PATIENCE: Duration = Duration::from_secs(1);
/// Failures in shorter intervals belong to one outage, which is reported once.
const QUIET: Duration = Duration::from_secs(60);

/// The outages of a store. All requests share it.
#[derive(Debug, Default)]
pub(super) struct Outage(Mutex<Failures>);

#[derive(Debug, Default)]
struct Failures {
    /// The time of the last one, by the clock of the environment.
    last: Option<Duration>,
    /// Whether an outage was reported, and no request has succeeded since.
    is_reported: bool,
    /// Whether a request has ever succeeded.
    has_served: bool,
    /// Whether the store is a folder that hung when it was opened, and this is not reported yet.
    is_hung_mount: bool,
}

impl Outage {
    /// An outage that the first request will report. Services open their stores before they set up their log.
    pub(super) fn of_hung_mount() -> Self {
        Self(Mutex::new(Failures { is_hung_mount: true, is_reported: true, ..Failures::default() }))
    }

    /// Notes a failure at `now`. Returns whether it is the first one of an outage.
    fn begins(&self, now: Duration) -> bool {
        let mut failures = self.0.lock().expect("not poisoned");
        let previous = failures.last.replace(now);
        let is_first = previous.is_none_or(|previous| now.saturating_sub(previous) > QUIET);
        failures.is_reported |= is_first;
        is_first
    }

    /// Notes a success. Returns whether it ends a reported outage.
    fn ends(&self) -> bool {
        let mut failures = self.0.lock().expect("not poisoned");
        failures.has_served = true;
        std::mem::take(&mut failures.is_reported)
    }

    /// Whether the store has ever served a request.
    pub(super) fn has_served(&self) -> bool {
        self.0.lock().expect("not poisoned").has_served
    }
}

impl Dataset {
    /// Warns once if the store's folder hung when it was opened. Its requests will then hang without any error.
    pub(super) fn report_hung_mount(&self) {
        if std::mem::take(&mut self.store().outage.0.lock().expect("not poisoned").is_hung_mount) {
            tracing::warn!(
                "the file system of {} does not answer; check its mount. Meanwhile, cached data is found only if this \
                 path has no symbolic links",
                self.store().describe(&self.store().prefix)
            );
        }
    }

    /// Notes that a request succeeded. Reports the end of an outage if there was one.
    pub(super) fn report_success(&self) {
        if self.store().outage.ends() {
            tracing::warn!("requests to {} succeed again", self.store().describe(&self.store().prefix));
        }
    }

    /// Warns if the request that was first sent at `begun` takes long because of transient errors, of which `error` is the last.
    pub(crate) fn report_failure(&self, begun: Duration, error: &object_store::Error) {
        self.traffic.note_failure(error);
        let now = self.environment().clock.monotonic();
        if now.saturating_sub(begun) >= PATIENCE && self.store().outage.begins(now) {
            let store = self.store().describe(&self.store().prefix);
            tracing::warn!("requests to {store} fail: {}; trying again", Cause::describe(error));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;

    use super::*;
    use crate::store::ObjectName;
    use crate::store::faulty::{Faults, FaultyStore, dataset, environment};
    use crate::store::objects::DatasetObjects;

    /// The request that failed has given up by then.
    #[tokio::test(start_paused = true)]
    async fn the_first_success_after_an_outage_ends_it() {
        let store = Arc::new(FaultyStore::new(1, Faults { request_fails: 100, ..Faults::none() }));
        let dataset = dataset(&store, "movies", environment(1));
        dataset.put(&ObjectName::HeartbeatHint, Bytes::new()).await.expect_err("never answers");
        store.set(Faults::none());
        dataset.put(&ObjectName::HeartbeatHint, Bytes::new()).await.expect("answers");
        assert!(!dataset.store().outage.ends(), "its end was reported");
    }

    #[test]
    fn an_outage_is_reported_once() {
        let outage = Outage::default();
        let reported: Vec<u64> = [5, 5, 30, 80, 141, 150]
            .into_iter()
            .filter(|at| outage.begins(Duration::from_secs(*at)))
            .collect();
        assert_eq!(reported, [5, 141]);
        assert_eq!([outage.ends(), outage.ends()], [true, false]);
        assert!(
            !outage.begins(Duration::from_secs(151)) && !outage.ends(),
            "a short outage soon after is silent"
        );
    }
}
