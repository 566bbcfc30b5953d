//! The lag and the readiness of a feed.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hollowcast::Dataset;
use parking_lot::Mutex;

use crate::metrics::Metrics;
use crate::producing::{ProducerMetrics, StoreRights};

/// The state of a feed, for `/metrics` and `/readyz`.
pub struct Health {
    pub(super) producer: Arc<ProducerMetrics>,
    pub(super) rights: StoreRights,
    lag: Mutex<Lag>,
}

#[derive(Default)]
struct Lag {
    writes: u64,
    since: Option<Instant>,
    /// The reason why nothing can be published.
    failure: Option<String>,
    /// The reason why the source does not answer.
    silence: Option<String>,
}

impl Health {
    /// Registers the metrics of a producer. The source registers those of the [lag](Self::lag) under its own names.
    #[must_use]
    pub fn new(metrics: &Metrics, dataset: &Dataset) -> Self {
        Self {
            producer: Arc::new(ProducerMetrics::new(metrics, dataset)),
            rights: StoreRights::default(),
            lag: Mutex::default(),
        }
    }

    /// Returns the number of known writes that are not published yet, and the time since there were none and nothing failed.
    pub fn lag(&self) -> (u64, Duration) {
        let lag = self.lag.lock();
        (lag.writes, lag.since.map_or(Duration::ZERO, |since| since.elapsed()))
    }

    /// Returns the reasons why the feed is not ready. A standby is ready once it has tried its rights.
    pub fn obstacles(&self) -> Vec<String> {
        let lag = self.lag.lock();
        lag.failure.iter().chain(&lag.silence).cloned().chain(self.rights.obstacle()).collect()
    }

    /// Writes are waiting to be published.
    pub(super) fn lags(&self, writes: u64) {
        let mut lag = self.lag.lock();
        lag.writes = writes;
        lag.since.get_or_insert_with(Instant::now);
    }

    /// The feed has published all that it has received. The source has `behind` further writes.
    pub(super) fn works(&self, behind: u64) {
        let mut lag = self.lag.lock();
        (lag.writes, lag.failure) = (behind, None);
        if behind == 0 && lag.silence.is_none() {
            lag.since = None;
        }
    }

    pub(super) fn fails(&self, reason: &impl ToString) {
        let mut lag = self.lag.lock();
        lag.failure = Some(reason.to_string());
        lag.since.get_or_insert_with(Instant::now);
        self.producer.failed();
    }

    /// Records the error of a request that tests the source, or its success.
    pub fn probed(&self, silence: Option<String>) {
        let mut lag = self.lag.lock();
        if silence.is_some() {
            lag.since.get_or_insert_with(Instant::now);
        } else if lag.silence.is_some() && lag.writes == 0 && lag.failure.is_none() {
            lag.since = None;
        }
        lag.silence = silence;
    }
}
