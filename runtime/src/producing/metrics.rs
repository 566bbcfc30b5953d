//! The metrics of a service that publishes.

use std::time::{SystemTime, UNIX_EPOCH};

use hollowcast::internal::log::liveness::heartbeat_failures;
use hollowcast::producer::{
    CycleEvent, CycleListener, CycleOutcome, CycleStage, CycleStep, Producer, PublishedBytes,
};
use hollowcast::retention::RetentionReport;
use hollowcast::{Dataset, Error, Result, State};
use prometheus::{GaugeVec, HistogramVec, IntCounterVec};
use tokio::sync::Notify;

use crate::metrics::{Metrics, SpaceMetric};

/// The metrics of a service that publishes, which all have the dataset as a label.
pub struct ProducerMetrics {
    dataset: String,
    active: GaugeVec,
    version: GaugeVec,
    records: GaugeVec,
    published: GaugeVec,
    checked: GaugeVec,
    cycles: IntCounterVec,
    failing: GaugeVec,
    stages: HistogramVec,
    bytes: IntCounterVec,
    deleted: IntCounterVec,
    retention_failing: GaugeVec,
    space: SpaceMetric,
    loadable: GaugeVec,
    /// Notified of each new version.
    pub(super) publication: Notify,
}

impl ProducerMetrics {
    /// Registers the metrics.
    #[must_use]
    pub fn new(metrics: &Metrics, dataset: &Dataset) -> Self {
        let gauge = |name, help| metrics.gauge(name, &["dataset"], help);
        let created = Self {
            dataset: dataset.name().to_owned(),
            active: gauge(
                "hollowcast_producer_active",
                "1 if this instance publishes, 0 if it stands by. The sum over all instances should be 1.",
            ),
            version: gauge("hollowcast_producer_version", "The newest version, as this instance knows it."),
            records: metrics.gauge(
                "hollowcast_producer_records",
                &["dataset", "type"],
                "Records in the newest version.",
            ),
            published: gauge(
                "hollowcast_producer_published_timestamp_seconds",
                "When this instance last published a new version.",
            ),
            checked: gauge(
                "hollowcast_producer_checked_timestamp_seconds",
                "When the newest version last had the content of the source. If this is long ago, the data is stale.",
            ),
            cycles: metrics.counter(
                "hollowcast_cycles_total",
                &["dataset", "outcome"],
                "Publications by outcome: `published`, `unchanged`, `refused` (wrong content), `failed` (source or store).",
            ),
            failing: metrics.gauge(
                "hollowcast_cycle_failing",
                &["dataset", "reason"],
                "1 while the last publication was `refused` or `failed`. The log has the reason.",
            ),
            stages: metrics.histogram(
                "hollowcast_cycle_stage_duration_seconds",
                &["dataset", "stage"],
                "Durations of the stages of a publication.",
            ),
            bytes: metrics.counter(
                "hollowcast_cycle_published_bytes_total",
                &["dataset", "blob"],
                "Uploaded bytes: `snapshot`, `delta`, `reverse_delta`.",
            ),
            deleted: metrics.counter(
                "hollowcast_retention_deleted_bytes_total",
                &["dataset"],
                "Bytes of deleted old versions.",
            ),
            retention_failing: gauge(
                "hollowcast_retention_failing",
                "1 while old versions cannot be deleted. The store grows then.",
            ),
            space: SpaceMetric::new(metrics),
            loadable: gauge(
                "hollowcast_producer_version_loadable",
                "1 if a new host could load the served version of each ring, 0 if not. The log has the reason. Checked every 30 minutes, and absent until the first check.",
            ),
            publication: Notify::new(),
        };
        count_heartbeat_failures(metrics, dataset.clone());
        created.begin();
        created
    }

    /// Shows metrics from the start, so that an alert can count their changes.
    fn begin(&self) {
        for outcome in ["published", "unchanged", "refused", "failed"] {
            self.cycles.with_label_values(&[self.dataset.as_str(), outcome]);
        }
        self.set_failing(None);
        self.set(&self.retention_failing, 0.0);
        self.space.show(&self.dataset, None);
    }

    /// This instance stands by.
    pub fn stands_by(&self) {
        self.set(&self.active, 0.0);
        self.set_failing(None);
    }

    /// The newest version has the content of the source.
    pub fn checked(&self) {
        self.set(&self.checked, now());
    }

    /// This instance is the producer.
    pub fn begins_turn(&self, producer: &Producer) {
        self.set(&self.active, 1.0);
        self.space.show(&self.dataset, None);
        self.show(producer.state());
    }

    /// A cycle has ended with `state` as the newest version.
    pub fn succeeded(&self, outcome: &CycleOutcome, state: &State) {
        self.checked();
        self.space.show(&self.dataset, None);
        if matches!(outcome, CycleOutcome::Unchanged(_)) {
            return self.count("unchanged");
        }
        self.count("published");
        self.publication.notify_one();
        self.set(&self.published, now());
        self.show(state);
    }

    /// The content of the source is wrong.
    pub fn refused(&self) {
        self.count("refused");
    }

    /// The source or the store has failed.
    pub fn failed(&self) {
        self.count("failed");
    }

    /// This instance could not take over. Its disk may be too small for the newest version.
    pub fn cannot_take_over(&self, error: &Error) {
        self.space.show(&self.dataset, Some(error));
    }

    fn count(&self, outcome: &str) {
        self.cycles.with_label_values(&[self.dataset.as_str(), outcome]).inc();
        self.set_failing(Some(outcome));
    }

    /// An attempt to delete old versions has ended.
    pub(super) fn retained(&self, result: &Result<RetentionReport>) {
        self.set(&self.retention_failing, f64::from(u8::from(result.is_err())));
        let bytes = result.as_ref().map_or(0, RetentionReport::bytes);
        self.deleted.with_label_values(&[&self.dataset]).inc_by(bytes);
    }

    /// A check has found whether a new host could load the served versions.
    pub(super) fn show_loadable(&self, is_loadable: bool) {
        self.set(&self.loadable, is_loadable.into());
    }

    fn show(&self, state: &State) {
        self.set(&self.version, state.version().0 as f64);
        // A type may have been dropped.
        self.records.reset();
        for table in state.tables() {
            self.records.with_label_values(&[self.dataset.as_str(), table.name()]).set(table.len() as f64);
        }
    }

    fn set_failing(&self, outcome: Option<&str>) {
        for reason in ["refused", "failed"] {
            let value = f64::from(u8::from(outcome == Some(reason)));
            self.failing.with_label_values(&[self.dataset.as_str(), reason]).set(value);
        }
    }

    fn set(&self, gauge: &GaugeVec, value: f64) {
        gauge.with_label_values(&[&self.dataset]).set(value);
    }

    fn add_bytes(&self, bytes: PublishedBytes) {
        for (blob, bytes) in
            [("snapshot", bytes.snapshot), ("delta", bytes.delta), ("reverse_delta", bytes.reverse)]
        {
            self.bytes.with_label_values(&[self.dataset.as_str(), blob]).inc_by(bytes.unwrap_or(0));
        }
    }
}

/// Measures the stages of each cycle.
impl CycleListener for ProducerMetrics {
    fn reached(&self, event: &CycleEvent<'_>) {
        let stage = match event.step {
            CycleStep::Restored { .. } => CycleStage::Restore,
            CycleStep::Populated => CycleStage::Populate,
            CycleStep::Prepared { .. } => CycleStage::Prepare,
            CycleStep::Validated { .. } => CycleStage::Validate,
            CycleStep::Uploaded { .. } => CycleStage::Upload,
            CycleStep::Committed { .. } => CycleStage::Commit,
            CycleStep::Published(publication) => {
                self.add_bytes(publication.bytes);
                CycleStage::Announce
            }
            CycleStep::Failed { error, .. } => return self.space.show(&self.dataset, Some(error)),
            _ => return,
        };
        let labels = [self.dataset.as_str(), &stage.to_string()];
        self.stages.with_label_values(&labels).observe(event.took.as_secs_f64());
    }
}

fn count_heartbeat_failures(metrics: &Metrics, dataset: Dataset) {
    let help = "Heartbeats that could not be written. Without them, a standby takes over from a live producer. The log has the reason.";
    let counters = metrics.counter("hollowcast_producer_heartbeat_failures_total", &["dataset"], help);
    let counter = counters.with_label_values(&[dataset.name()]);
    metrics.before_reading(move || counter.inc_by(heartbeat_failures(&dataset) - counter.get()));
}

fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use hollowcast::internal::cache::CacheError;
    use hollowcast::producer::{Memory, ProducerError};
    use hollowcast::{Schema, Store, Version};

    use super::*;
    use crate::metrics::assert_documented;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        let _ = ProducerMetrics::new(&metrics, &Dataset::open("./data/airports").unwrap());
        assert_documented("Producer service", &metrics);
    }

    #[test]
    fn a_version_that_does_not_fit_is_shown_until_the_next_result() {
        let metrics = Metrics::default();
        let reported = ProducerMetrics::new(&metrics, &Store::memory().dataset("airports").unwrap());
        let too_small = |needed_bytes| CacheError::TooSmall {
            version: Version(2),
            path: "state".into(),
            needed_bytes,
            source: std::io::ErrorKind::StorageFull.into(),
        };
        for (error, shown) in [
            (too_small(7).into(), 7),
            (ProducerError::Cache(too_small(8)).into(), 8),
            (CacheError::NoDefaultPath.into(), 0),
        ] {
            reported.cannot_take_over(&error);
            assert!(metrics.text().contains(&format!("needed_bytes{{dataset=\"airports\"}} {shown}\n")));
        }
    }

    #[tokio::test]
    async fn a_type_that_the_version_lacks_is_not_reported() {
        let (metrics, dataset) = (Metrics::default(), Store::memory().dataset("airports").unwrap());
        let reported = ProducerMetrics::new(&metrics, &dataset);
        reported.records.with_label_values(&["airports", "Runway"]).set(7.0);
        assert!(metrics.text().contains("Runway"));
        let producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
        reported.begins_turn(&producer.start().await.unwrap());
        assert!(!metrics.text().contains("Runway"));
    }
}
