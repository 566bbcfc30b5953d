//! The metrics of a consumer (docs/metrics.md).

mod definitions;
mod family;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

pub use definitions::{BUCKETS, METRICS};
pub use family::{Family, Sample};

use super::{Consumer, Packing, Refresh, RefreshListener, Replacement, Signed};
use crate::announce::BusStatus;
use crate::cache::CacheError;
use crate::consumer::internals::ConsumerInternals;
use crate::environment::milliseconds;
use crate::error::{Error, redact};
use crate::state::State;
use crate::store::trust::DatasetTrust;

/// The state directory is listed at most this often, because it can have thousands of files.
const LISTING_PAUSE: Duration = Duration::from_secs(5);
/// The resident bytes are counted again after so many times the duration of the last count, which grows with the data.
const COUNTING_PAUSE: u32 = 100;

/// Gives the metrics of a dataset. Add it to its consumer as a listener.
#[derive(Default)]
pub struct Meter {
    label: Option<String>,
    logs_failures: bool,
    /// Only a program that reads its metrics pays for the manifest after a restart.
    is_read: AtomicBool,
    counts: Mutex<Counts>,
    /// The monotonic time of the last listing, and the size that it has found.
    listed: Mutex<Option<(Duration, u64)>>,
    /// The monotonic time of the next count of resident bytes, and the progress and the bytes at the last one.
    resident: Mutex<Option<(Duration, Packing, u64)>>,
}

#[derive(Default)]
struct Counts {
    routes: BTreeMap<&'static str, u64>,
    failures: BTreeMap<String, u64>,
    last_error: Option<String>,
    /// The refreshes that took at most the time of each bucket.
    buckets: [u64; BUCKETS.len()],
    seconds: f64,
    fetched_bytes: u64,
    replacements: u64,
    needed_bytes: u64,
}

/// Collects the samples of one dataset.
struct Samples<'a> {
    dataset: &'a str,
    all: Vec<Sample>,
}

impl Samples<'_> {
    fn add(&mut self, name: &str, labels: &[(&'static str, &str)], value: f64) {
        let labels = std::iter::once(("dataset", self.dataset)).chain(labels.iter().copied());
        let labels = labels.map(|(label, text)| (label, text.to_owned())).collect();
        self.all.push(Sample { name: format!("hollowcast_{name}"), labels, value });
    }
}

impl Meter {
    /// Creates a meter. Without `dataset_label`, the label `dataset` is the name of the dataset.
    #[must_use]
    pub fn new(dataset_label: Option<&str>) -> Arc<Self> {
        Arc::new(Self { label: dataset_label.map(str::to_owned), is_read: true.into(), ..Self::default() })
    }

    /// Creates the meter that each consumer has. It `logs_failures` if the program has no listener that would.
    pub(super) fn built_in(label: Option<String>, logs_failures: bool) -> Arc<Self> {
        Arc::new(Self { label, logs_failures, ..Self::default() })
    }

    pub(super) fn last_error(&self) -> Option<String> {
        locked(&self.counts).last_error.clone()
    }

    /// Returns the metrics that have samples. It waits neither for the store nor for a refresh, and needs no runtime.
    #[must_use]
    pub fn families(&self, consumer: &Consumer) -> Vec<Family> {
        self.is_read.store(true, Ordering::Relaxed);
        let dataset = self.label.as_deref().unwrap_or(consumer.shared.compactor.loader.dataset().name());
        let labels = vec![("version", env!("CARGO_PKG_VERSION").to_owned())];
        let mut all = vec![Sample { name: "hollowcast_build_info".to_owned(), labels, value: 1.0 }];
        all.extend(self.directory_bytes(consumer).map(|bytes| Sample {
            name: "hollowcast_state_directory_bytes".to_owned(),
            labels: Vec::new(),
            value: bytes as f64,
        }));
        all.extend(self.samples(dataset, Some(consumer), Some(&consumer.read())));
        Family::group(all)
    }

    /// Returns the samples that have the label `dataset`. Until a consumer has started, there are only those of its attempts.
    ///
    /// `served` is the state that the program answers from.
    #[must_use]
    pub fn samples(&self, dataset: &str, consumer: Option<&Consumer>, served: Option<&State>) -> Vec<Sample> {
        let mut samples = Samples { dataset, all: Vec::new() };
        locked(&self.counts).add_to(&mut samples);
        let Some(consumer) = consumer else { return samples.all };
        add_gauges(consumer, &mut samples);
        let Some(state) = served else { return samples.all };
        add_version(consumer, state, &mut samples);
        if let Some(packing) = consumer.packing() {
            samples.add("dataset_packed", &[], (packing == Packing::Finished).into());
            samples.add("dataset_resident_bytes", &[], self.resident_bytes(consumer, packing) as f64);
        }
        samples.all
    }

    /// Returns the text format of Prometheus. Families of the same name are merged, and only the first sample of a series counts.
    #[must_use]
    pub fn text(families: impl IntoIterator<Item = Family>) -> String {
        family::text(families)
    }

    fn resident_bytes(&self, consumer: &Consumer, packing: Packing) -> u64 {
        let clock = &consumer.shared.environment.clock;
        let (begun, mut resident) = (clock.monotonic(), locked(&self.resident));
        if let Some((_, _, bytes)) = resident.filter(|(next, then, _)| begun < *next && *then == packing) {
            return bytes;
        }
        let bytes = consumer.state().resident_bytes();
        *resident = Some((begun + clock.monotonic().saturating_sub(begun) * COUNTING_PAUSE, packing, bytes));
        bytes
    }

    fn directory_bytes(&self, consumer: &Consumer) -> Option<u64> {
        let directory = consumer.shared.compactor.loader.segments().state_directory()?;
        let (now, mut listed) = (consumer.shared.environment.clock.monotonic(), locked(&self.listed));
        if listed.is_none_or(|(at, _)| now >= at + LISTING_PAUSE) {
            *listed = directory.whole().used_bytes().ok().map(|bytes| (now, bytes));
        }
        listed.map(|(_, bytes)| bytes)
    }
}

fn add_version(consumer: &Consumer, state: &State, samples: &mut Samples<'_>) {
    samples.add("dataset_version", &[], state.version().0 as f64);
    if let Some(manifest) = &*consumer.shared.manifest.load() {
        samples.add("dataset_created_timestamp_seconds", &[], manifest.created_at_ms as f64 / 1000.0);
    }
    if let Some(part) = state.filter().part() {
        samples.add("dataset_part_info", &[("part", &part.to_string())], 1.0);
    }
    for table in state.tables() {
        samples.add("dataset_records", &[("type", table.name())], table.len() as f64);
    }
    samples.add("dataset_memory_bytes", &[], state.memory_bytes() as f64);
}

fn add_gauges(consumer: &Consumer, samples: &mut Samples<'_>) {
    let seconds = |at: SystemTime| milliseconds(at) as f64 / 1000.0;
    samples.add("dataset_newest_version", &[], consumer.newest().0 as f64);
    samples.add("dataset_target_version", &[], consumer.target().0 as f64);
    samples.add("dataset_confirmed_timestamp_seconds", &[], seconds(consumer.confirmed_at()));
    if let Some(hold) = consumer.hold() {
        let reason = hold.reason.name().replace('-', "_");
        samples.add("dataset_hold_info", &[("reason", &reason), ("by", &hold.by)], 1.0);
    }
    samples.add("dataset_retired_states", &[], consumer.retired().count as f64);
    samples.add("dataset_unfilled_fields", &[], consumer.shared.field_watch.unfilled().1.len() as f64);
    if let Some(status) = consumer.bus_status() {
        samples.add("bus_failing", &[], (status != BusStatus::Working).into());
    }
    samples.add("fleet_report_failing", &[], consumer.is_report_failing().into());
    if let Some(Signed { entry, at, key, key_name }) = consumer.signed() {
        samples.add("trust_entry", &[("key", &key_name.unwrap_or(key))], entry.0 as f64);
        samples.add("trust_signed_timestamp_seconds", &[], seconds(at));
    }
    samples.add(
        "trust_unchecked",
        &[],
        consumer.shared.compactor.loader.dataset().ignores_signatures().into(),
    );
}

impl Counts {
    fn add_to(&self, samples: &mut Samples<'_>) {
        for (route, count) in &self.routes {
            samples.add("refreshes_total", &[("route", &route.replace(' ', "_"))], *count as f64);
        }
        for (kind, count) in &self.failures {
            samples.add("refresh_failures_total", &[("kind", kind)], *count as f64);
        }
        samples.add("refresh_failing", &[], self.last_error.is_some().into());
        let moves = self.routes.values().sum::<u64>() as f64;
        for (limit, count) in BUCKETS.iter().zip(self.buckets) {
            samples.add("refresh_duration_seconds_bucket", &[("le", &limit.to_string())], count as f64);
        }
        samples.add("refresh_duration_seconds_bucket", &[("le", "+Inf")], moves);
        samples.add("refresh_duration_seconds_sum", &[], self.seconds);
        samples.add("refresh_duration_seconds_count", &[], moves);
        samples.add("refresh_fetched_bytes_total", &[], self.fetched_bytes as f64);
        samples.add("dataset_replaced_total", &[], self.replacements as f64);
        samples.add("state_directory_needed_bytes", &[], self.needed_bytes as f64);
    }
}

impl RefreshListener for Meter {
    fn refreshed(&self, refresh: &Refresh) {
        let mut counts = locked(&self.counts);
        (counts.last_error, counts.needed_bytes) = (None, 0);
        counts.fetched_bytes += refresh.fetched_bytes;
        if let Some(route) = refresh.route {
            let seconds = refresh.elapsed.as_secs_f64();
            *counts.routes.entry(route.name()).or_default() += 1;
            counts.seconds += seconds;
            for (count, limit) in counts.buckets.iter_mut().zip(BUCKETS) {
                *count += u64::from(seconds <= limit);
            }
        }
    }

    fn replaced(&self, _: &Replacement) {
        locked(&self.counts).replacements += 1;
    }

    fn failed(&self, error: &Error) {
        if self.logs_failures {
            tracing::warn!(%error, "the refresh failed");
        }
        let mut counts = locked(&self.counts);
        counts.last_error = Some(redact(&error.to_string()));
        *counts.failures.entry(format!("{:?}", error.kind()).to_lowercase()).or_default() += 1;
        counts.needed_bytes = match error.downcast_ref() {
            Some(CacheError::TooSmall { needed_bytes, .. }) => *needed_bytes,
            _ => 0,
        };
    }

    fn needs_manifest(&self) -> bool {
        self.is_read.load(Ordering::Relaxed)
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
