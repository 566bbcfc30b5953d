//! The metrics of a mirror.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

use hollowcast::Result;
use hollowcast::internal::mirror::{MirrorReport, is_refusal};
use hollowcast_runtime::discovery::Listing;
use prometheus::{GaugeVec, IntCounterVec};

use crate::metrics::Metrics;

/// The metrics of a mirror, which all have the dataset as a label.
pub struct MirrorMetrics {
    version: GaugeVec,
    entry: GaugeVec,
    failing: GaugeVec,
    refusing: GaugeVec,
    copied: IntCounterVec,
    retired: GaugeVec,
    listing_failing: GaugeVec,
    status: Arc<Mutex<Status>>,
}

#[derive(Default)]
struct Status {
    /// When each mirror was last known to be current, and why it may not be now.
    mirrors: BTreeMap<String, (SystemTime, Option<String>)>,
    /// The datasets that have vanished below a `/*`.
    missing: Vec<String>,
    /// Why the last search below a `/*` has found nothing.
    search_problem: Option<String>,
}

impl MirrorMetrics {
    /// Registers the metrics for the dataset with this name.
    #[must_use]
    pub fn new(metrics: &Metrics, dataset: &str) -> Arc<Self> {
        let registered = Self::without_datasets(metrics);
        registered.add(dataset);
        registered
    }

    /// Registers the metrics for datasets that are added later.
    #[must_use]
    pub fn without_datasets(metrics: &Metrics) -> Arc<Self> {
        let gauge = |name, help| metrics.gauge(name, &["dataset"], help);
        let lag = gauge(
            "hollowcast_mirror_lag_seconds",
            "Time since the mirror last had all that its source had, or since the start. About 10 s are normal.",
        );
        let status = Arc::<Mutex<Status>>::default();
        let shown = Arc::clone(&status);
        metrics.before_reading(move || {
            for (name, (current_at, _)) in &lock(&shown).mirrors {
                lag.with_label_values(&[name]).set(current_at.elapsed().unwrap_or_default().as_secs_f64());
            }
        });
        Arc::new(Self {
            version: gauge("hollowcast_mirror_version", "The newest version in the mirror."),
            entry: gauge("hollowcast_mirror_entry", "The number of the last log entry in the mirror."),
            failing: gauge("hollowcast_mirror_failing", "1 while the last try to copy has failed."),
            refusing: gauge(
                "hollowcast_mirror_refusing",
                "1 while the source is empty, damaged, replaced or not trusted.",
            ),
            copied: metrics.counter(
                "hollowcast_mirror_copied_bytes_total",
                &["dataset"],
                "Bytes of the copied manifests and blobs.",
            ),
            retired: metrics.retired_datasets(),
            listing_failing: metrics.listing_failing(),
            status,
        })
    }

    /// Starts to show a dataset.
    pub fn add(&self, dataset: &str) {
        lock(&self.status).mirrors.insert(dataset.to_owned(), (SystemTime::now(), None));
        // Fails unless the dataset was retired.
        let _ = self.retired.remove_label_values(&[dataset]);
    }

    /// Shows the result of a search below a `/*`.
    pub fn listed(&self, listing: Option<&Listing>, problem: Option<String>) {
        let mut status = lock(&self.status);
        status.search_problem = problem;
        self.listing_failing.with_label_values::<&str>(&[]).set(listing.is_none().into());
        let Some(listing) = listing else { return };
        status.missing.clone_from(&listing.missing);
        for name in &listing.retired {
            status.mirrors.remove(name);
            self.retired
                .with_label_values(&[name])
                .set(UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64());
        }
    }

    /// Shows the result of a copy, for a mirror of one dataset.
    pub fn copied(&self, result: &Result<MirrorReport>) {
        let dataset = lock(&self.status).mirrors.keys().next().cloned();
        self.copied_dataset(&dataset.unwrap_or_default(), result);
    }

    /// Shows the result of a copy of the dataset with this name.
    pub fn copied_dataset(&self, dataset: &str, result: &Result<MirrorReport>) {
        let (labels, mut all) = ([dataset], lock(&self.status));
        let Some(status) = all.mirrors.get_mut(dataset) else { return };
        status.1 = result.as_ref().err().map(ToString::to_string);
        self.failing.with_label_values(&labels).set(result.is_err().into());
        self.refusing.with_label_values(&labels).set(result.as_ref().is_err_and(is_refusal).into());
        let Ok(report) = result else { return };
        if report.is_complete {
            status.0 = report.confirmed_at;
        }
        self.version.with_label_values(&labels).set(report.entry.latest_version().0 as f64);
        self.entry.with_label_values(&labels).set(report.entry.sequence.0 as f64);
        self.copied.with_label_values(&labels).inc_by(report.bytes);
    }

    /// Returns the reasons why the mirror is not ready.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        let status = lock(&self.status);
        let present = status.mirrors.iter().filter(|(name, _)| !status.missing.contains(name));
        present.filter_map(|(_, (_, problem))| problem.clone()).chain(status.search_problem.clone()).collect()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::assert_documented;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        let _ = MirrorMetrics::new(&metrics, "items");
        assert_documented("Mirror", &metrics);
    }
}
