//! Metrics in the text format of Prometheus.
//!
//! A metric is defined where a service registers it, unless consumers have it too. `docs/metrics.md` is generated from the definitions.

use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hollowcast::Error;
use hollowcast::internal::cache::CacheError;
use hollowcast::internal::consumer::{BUCKETS, Family, METRICS, Meter, Sample};
use hollowcast::internal::tasks;
use hollowcast::producer::ProducerError;
use prometheus::core::Collector;
use prometheus::proto::{LabelPair, Metric, MetricFamily};
use prometheus::{GaugeVec, HistogramOpts, HistogramVec, IntCounterVec, Opts, Registry, TextEncoder};

use crate::log_queue;

/// Further buckets for requests, because a lookup takes some tens of microseconds.
const LOOKUP_BUCKETS: [f64; 6] = [1e-5, 2.5e-5, 5e-5, 1e-4, 2.5e-4, 5e-4];

const RETIRED: &str = "hollowcast_dataset_retired_timestamp_seconds";

/// The metrics of a service. Clones share them.
#[derive(Clone, Default)]
pub struct Metrics {
    registry: Registry,
    parts: Arc<Mutex<Parts>>,
}

#[derive(Default)]
struct Parts {
    definitions: Vec<Definition>,
    /// Update gauges before the metrics are read.
    updates: Vec<Box<dyn Fn() + Send>>,
    /// Return the samples of consumers.
    meters: Vec<Box<dyn Fn() -> Vec<Sample> + Send>>,
}

/// A metric as users know it.
struct Definition {
    name: &'static str,
    kind: &'static str,
    labels: &'static [&'static str],
    help: &'static str,
}

impl Metrics {
    /// Creates the metrics that all services have: the release, and the memory, time and files of the process.
    #[must_use]
    pub fn new() -> Self {
        let metrics = Self::default();
        let build = metrics.consumer_gauge("hollowcast_build_info");
        build.with_label_values(&[env!("CARGO_PKG_VERSION")]).set(1.0);
        let help = "Panics of background tasks. Each is a bug, and the log names the task.";
        metrics.counter_from("hollowcast_task_panics_total", help, tasks::panics);
        let help = "Lines that are missing in the log, because it was closed, full or not read.";
        metrics.counter_from("hollowcast_log_dropped_total", help, log_queue::dropped);
        #[cfg(target_os = "linux")]
        let process = prometheus::process_collector::ProcessCollector::for_self();
        #[cfg(target_os = "linux")]
        metrics.registry.register(Box::new(process)).expect("no other metrics exist yet");
        metrics
    }

    /// Registers a gauge.
    ///
    /// `help` answers a question of an operator, here and below. Panics if the metric exists already, here and below.
    #[must_use]
    pub fn gauge(&self, name: &'static str, labels: &'static [&'static str], help: &'static str) -> GaugeVec {
        self.define(Definition { name, kind: "gauge", labels, help });
        self.register(GaugeVec::new(Opts::new(name, help), labels).expect("valid names"))
    }

    /// Registers a gauge that consumers have too, with their labels and help.
    #[must_use]
    pub fn consumer_gauge(&self, name: &str) -> GaugeVec {
        let (name, _, labels, help) =
            METRICS.into_iter().find(|metric| metric.0 == name).expect("consumers have the metric");
        self.gauge(name, labels, help)
    }

    /// Registers all metrics that a [`Meter`] has for a dataset. `samples` returns their values, and must not register metrics.
    pub fn include_meters(&self, samples: impl Fn() -> Vec<Sample> + Send + 'static) {
        for (name, kind, labels, help) in METRICS.into_iter().filter(|metric| metric.2.contains(&"dataset")) {
            self.define(Definition { name, kind, labels, help });
        }
        self.parts().meters.push(Box::new(samples));
    }

    /// Registers a counter, whose name ends with `_total`.
    #[must_use]
    pub fn counter(
        &self,
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> IntCounterVec {
        self.define(Definition { name, kind: "counter", labels, help });
        self.register(IntCounterVec::new(Opts::new(name, help), labels).expect("valid names"))
    }

    /// Registers a histogram of durations in seconds.
    #[must_use]
    pub fn histogram(
        &self,
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> HistogramVec {
        self.histogram_with(name, labels, help, BUCKETS.to_vec())
    }

    /// Registers a histogram that also resolves durations below a millisecond.
    #[must_use]
    pub fn lookup_histogram(
        &self,
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> HistogramVec {
        self.histogram_with(name, labels, help, LOOKUP_BUCKETS.into_iter().chain(BUCKETS).collect())
    }

    fn histogram_with(
        &self,
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
        buckets: Vec<f64>,
    ) -> HistogramVec {
        self.define(Definition { name, kind: "histogram", labels, help });
        let options = HistogramOpts::new(name, help).buckets(buckets);
        self.register(HistogramVec::new(options, labels).expect("valid names"))
    }

    /// Registers the gauge of retired datasets. While it has a dataset, all other samples of that dataset are left out, so that its alerts end.
    #[must_use]
    pub fn retired_datasets(&self) -> GaugeVec {
        let help =
            "When a deleted dataset below a `/*` was retired. It has no other metrics until it returns.";
        self.gauge(RETIRED, &["dataset"], help)
    }

    /// Registers the gauge of failing searches below a `/*`.
    #[must_use]
    pub fn listing_failing(&self) -> GaugeVec {
        let help = "1 while a `/*` cannot be listed, so that new and deleted datasets go unnoticed. The log has the reason. Absent without a `/*`.";
        self.gauge("hollowcast_listing_failing", &[], help)
    }

    /// Calls `update` each time before the metrics are read, for gauges that show a state. It must not register metrics.
    pub fn before_reading(&self, update: impl Fn() + Send + 'static) {
        self.parts().updates.push(Box::new(update));
    }

    /// Returns all metrics in the text format.
    #[must_use]
    pub fn text(&self) -> String {
        // The lock keeps another reader from a half-updated gauge.
        let parts = self.parts();
        parts.updates.iter().for_each(|update| update());
        let registered = TextEncoder::new().encode_to_string(&without_retired(self.registry.gather()));
        let samples = parts.meters.iter().flat_map(|samples| samples()).collect();
        Meter::text(Family::group(samples)) + &registered.expect("registered metrics are valid")
    }

    /// Returns the definitions as a table in Markdown, for the documentation.
    #[must_use]
    pub fn table(&self) -> String {
        let mut table = "| metric | kind | labels | meaning |\n|---|---|---|---|\n".to_owned();
        for Definition { name, kind, labels, help } in &self.parts().definitions {
            let labels: Vec<String> = labels.iter().map(|label| format!("`{label}`")).collect();
            let _ = writeln!(table, "| `{name}` | {kind} | {} | {help} |", labels.join(", "));
        }
        table
    }

    /// Registers a counter whose value is kept elsewhere.
    fn counter_from(&self, name: &'static str, help: &'static str, total: fn() -> u64) {
        let counter = self.counter(name, &[], help).with_label_values::<&str>(&[]);
        self.before_reading(move || counter.inc_by(total() - counter.get()));
    }

    fn define(&self, definition: Definition) {
        self.parts().definitions.push(definition);
    }

    fn register<C: Collector + Clone + 'static>(&self, metric: C) -> C {
        self.registry.register(Box::new(metric.clone())).expect("each metric is registered once");
        metric
    }

    fn parts(&self) -> MutexGuard<'_, Parts> {
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn without_retired(mut families: Vec<MetricFamily>) -> Vec<MetricFamily> {
    let samples =
        families.iter().filter(|family| family.name() == RETIRED).flat_map(MetricFamily::get_metric);
    let retired: Vec<LabelPair> = samples.flat_map(Metric::get_label).cloned().collect();
    for family in families.iter_mut().filter(|family| family.name() != RETIRED) {
        family.mut_metric().retain(|sample| !sample.get_label().iter().any(|label| retired.contains(label)));
    }
    families.retain(|family| !family.get_metric().is_empty());
    families
}

/// Shows that a version does not fit on the disk of the state directory.
#[derive(Clone)]
pub struct SpaceMetric(GaugeVec);

impl SpaceMetric {
    /// Registers the metric.
    #[must_use]
    pub fn new(metrics: &Metrics) -> Self {
        Self(metrics.consumer_gauge("hollowcast_state_directory_needed_bytes"))
    }

    /// Shows the result of the last attempt to load or publish a version.
    pub fn show(&self, dataset: &str, error: Option<&Error>) {
        let cause = error.and_then(|error| match error.downcast_ref() {
            Some(ProducerError::Cache(cause)) => Some(cause),
            _ => error.downcast_ref(),
        });
        let bytes =
            if let Some(CacheError::TooSmall { needed_bytes, .. }) = cause { *needed_bytes } else { 0 };
        self.0.with_label_values(&[dataset]).set(bytes as f64);
    }
}

/// Fails unless the table below `heading` in `docs/metrics.md` has the definitions of `metrics`. Updates it instead if `UPDATE_DOCS` is set.
pub fn assert_documented(heading: &str, metrics: &Metrics) {
    // The tests of several services change the page.
    static PAGE: Mutex<()> = Mutex::new(());
    let _page = PAGE.lock().unwrap_or_else(PoisonError::into_inner);
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/metrics.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once(&format!("## {heading}\n\n")).expect("the page has the heading");
    let old: String = rest.split_inclusive('\n').take_while(|line| line.starts_with('|')).collect();
    let new = metrics.table();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        let page = format!("{before}## {heading}\n\n{new}{}", &rest[old.len()..]);
        std::fs::write(path, page).unwrap();
    } else {
        assert_eq!(old, new, "docs/metrics.md is out of date: run this test with UPDATE_DOCS=1");
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn metrics_of_both_services_are_documented() {
        assert_documented("Both services", &Metrics::new());
    }

    #[test]
    fn gauges_are_updated_before_they_are_read() {
        let metrics = Metrics::default();
        let gauge = metrics.gauge("answer", &["of"], "Help.");
        metrics.before_reading(move || gauge.with_label_values(&["a\"b"]).inc());
        let _ = metrics.text();
        assert_eq!(metrics.text(), "# HELP answer Help.\n# TYPE answer gauge\nanswer{of=\"a\\\"b\"} 2\n");
    }
}
