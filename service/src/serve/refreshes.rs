//! Counts the refreshes of datasets.

use std::sync::Arc;

use hollowcast::consumer::{Refresh, RefreshListener, Replacement};
use hollowcast::{Dataset, Error};
use prometheus::{GaugeVec, HistogramVec, IntCounterVec};

use crate::metrics::{Metrics, SpaceMetric};
use crate::read::ListenerOf;

/// The metrics of refreshes.
#[derive(Clone)]
struct Refreshes {
    succeeded: IntCounterVec,
    failed: IntCounterVec,
    failing: GaugeVec,
    durations: HistogramVec,
    bytes: IntCounterVec,
    replacements: IntCounterVec,
    space: SpaceMetric,
}

/// Returns the listeners that count the refreshes of all datasets.
pub(super) fn listeners(metrics: &Metrics) -> ListenerOf {
    let refreshes = Refreshes {
        succeeded: metrics.counter(
            "hollowcast_refreshes_total",
            &["dataset", "route"],
            "Refreshes that led to another version, by route. Many by `snapshot` mean that this service is often far behind.",
        ),
        failed: metrics.counter(
            "hollowcast_refresh_failures_total",
            &["dataset", "kind"],
            "Failed refreshes by kind of error. The old version stays in use.",
        ),
        failing: metrics.gauge(
            "hollowcast_refresh_failing",
            &["dataset"],
            "1 while the last refresh failed. The log has the reason.",
        ),
        durations: metrics.histogram(
            "hollowcast_refresh_duration_seconds",
            &["dataset"],
            "Time from the request of the log until requests were answered from the new version.",
        ),
        bytes: metrics.counter(
            "hollowcast_refresh_fetched_bytes_total",
            &["dataset"],
            "Bytes fetched from the store.",
        ),
        replacements: metrics.counter(
            "hollowcast_dataset_replaced_total",
            &["dataset"],
            "How often the dataset was found restored from a backup, or deleted and created again.",
        ),
        space: SpaceMetric::new(metrics),
    };
    Arc::new(move |dataset: &Dataset| {
        let dataset = dataset.name().to_owned();
        refreshes.replacements.with_label_values(&[&dataset]).inc_by(0);
        Arc::new(Listener { refreshes: refreshes.clone(), dataset }) as Arc<dyn RefreshListener>
    })
}

struct Listener {
    refreshes: Refreshes,
    dataset: String,
}

impl Listener {
    fn set_failing(&self, error: Option<&Error>) {
        self.refreshes.space.show(&self.dataset, error);
        self.refreshes.failing.with_label_values(&[&self.dataset]).set(f64::from(u8::from(error.is_some())));
    }
}

impl RefreshListener for Listener {
    fn refreshed(&self, refresh: &Refresh) {
        self.set_failing(None);
        let Self { refreshes, dataset } = self;
        refreshes.bytes.with_label_values(&[dataset]).inc_by(refresh.fetched_bytes);
        if let Some(route) = refresh.route {
            refreshes.succeeded.with_label_values(&[dataset.as_str(), &route.name().replace(' ', "_")]).inc();
            refreshes.durations.with_label_values(&[dataset]).observe(refresh.elapsed.as_secs_f64());
        }
    }

    fn replaced(&self, _: &Replacement) {
        self.refreshes.replacements.with_label_values(&[&self.dataset]).inc();
    }

    fn failed(&self, error: &Error) {
        self.set_failing(Some(error));
        let kind = format!("{:?}", error.kind()).to_lowercase();
        self.refreshes.failed.with_label_values(&[self.dataset.as_str(), &kind]).inc();
    }
}
