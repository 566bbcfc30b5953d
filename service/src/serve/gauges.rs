//! Gauges of the followed datasets.

use std::time::UNIX_EPOCH;

use hollowcast::consumer::Packing;
use hollowcast::signing::Signed;
use hollowcast_runtime::bus_metric;
use prometheus::GaugeVec;

use crate::metrics::Metrics;
use crate::read::Datasets;
use crate::read::answers::{DatasetStatus, Time};

/// Gauges that are read from the state of the datasets.
pub(super) struct Gauges {
    version: GaugeVec,
    newest: GaugeVec,
    target: GaugeVec,
    created: GaugeVec,
    confirmed: GaugeVec,
    hold: GaugeVec,
    part: GaugeVec,
    records: GaugeVec,
    memory: GaugeVec,
    packed: GaugeVec,
    resident: GaugeVec,
    retired: GaugeVec,
    unfilled: GaugeVec,
    report_failing: GaugeVec,
    directory: GaugeVec,
    trusted: GaugeVec,
    signed: GaugeVec,
    unchecked: GaugeVec,
    bus: GaugeVec,
    retired_at: GaugeVec,
    listing_failing: GaugeVec,
}

impl Gauges {
    pub(super) fn new(metrics: &Metrics) -> Self {
        let gauge = |name, help| metrics.gauge(name, &["dataset"], help);
        Self {
            version: gauge("hollowcast_dataset_version", "The version that requests are answered from."),
            newest: gauge("hollowcast_dataset_newest_version", "The newest published version."),
            target: gauge(
                "hollowcast_dataset_target_version",
                "The version that this service should have. If it stays at another version, it is stuck: see `hollowcast_refresh_failing` and the log.",
            ),
            created: gauge(
                "hollowcast_dataset_created_timestamp_seconds",
                "When the served version was created. `time()` minus this is the age of the data.",
            ),
            confirmed: gauge(
                "hollowcast_dataset_confirmed_timestamp_seconds",
                "When the store last confirmed the served version. If this is long ago, newer data can exist.",
            ),
            hold: metrics.gauge(
                "hollowcast_dataset_hold_info",
                &["dataset", "reason", "by"],
                "1 while a hold decides the version of this service: `pinned`, `held_back`, `rolling_out`, `halted` or `taken_back`.",
            ),
            part: metrics.gauge(
                "hollowcast_dataset_part_info",
                &["dataset", "part"],
                "1 while this service serves a single partition, such as `3/16`. Absent if all types are whole.",
            ),
            records: metrics.gauge(
                "hollowcast_dataset_records",
                &["dataset", "type"],
                "Records in the served version.",
            ),
            memory: gauge(
                "hollowcast_dataset_memory_bytes",
                "Memory of the served version, mapped or on the heap.",
            ),
            packed: gauge("hollowcast_dataset_packed", "1 when the rows are packed, 0 while packing runs or after it has failed. Absent without packed rows."),
            resident: gauge("hollowcast_dataset_resident_bytes", "Bytes of the served version that are in memory now, with the columns that filters have built and any plain rows that were read. Absent without packed rows."),
            retired: gauge(
                "hollowcast_dataset_retired_states",
                "Old versions that requests still read. If it grows, memory does too.",
            ),
            unfilled: gauge(
                "hollowcast_dataset_unfilled_fields",
                "Fields that this program names, for example in an index, and that the served version no longer populates. They read as null or 0. The log has their names.",
            ),
            report_failing: gauge(
                "hollowcast_fleet_report_failing",
                "1 while rollouts cannot see this named consumer, because its reports cannot be written or go to the wrong place. The log has the reason.",
            ),
            directory: metrics.gauge(
                "hollowcast_state_directory_bytes",
                &[],
                "Files in the state directory, which all processes of the host share. Unused files are removed when it grows too large.",
            ),
            trusted: metrics.gauge(
                "hollowcast_trust_entry",
                &["dataset", "key"],
                "The last log entry whose signature was accepted, and the name of its key. Absent if signatures are not checked.",
            ),
            signed: gauge(
                "hollowcast_trust_signed_timestamp_seconds",
                "When that entry was signed. If this is long ago, newer entries may be withheld.",
            ),
            unchecked: gauge(
                "hollowcast_trust_unchecked",
                "1 while the dataset is signed, and this service does not check its signatures.",
            ),
            bus: bus_metric::gauge(metrics),
            retired_at: metrics.retired_datasets(),
            listing_failing: metrics.listing_failing(),
        }
    }

    /// Shows the current state of all datasets.
    pub(super) fn update(&self, datasets: &Datasets) {
        // Types, holds, keys and datasets can disappear.
        for gauge in [
            &self.hold,
            &self.part,
            &self.records,
            &self.trusted,
            &self.unchecked,
            &self.unfilled,
            &self.report_failing,
            &self.bus,
            &self.version,
            &self.created,
            &self.confirmed,
            &self.signed,
            &self.retired_at,
        ] {
            gauge.reset();
        }
        for (name, at) in datasets.retired() {
            self.retired_at.with_label_values(&[name]).set(seconds(at.into()));
        }
        if let Some(is_failing) = datasets.is_listing_failing() {
            self.listing_failing.with_label_values::<&str>(&[]).set(is_failing.into());
        }
        if let Some(bytes) = datasets.state_directory_bytes() {
            self.directory.with_label_values::<&str>(&[]).set(bytes as f64);
        }
        for dataset in datasets.names().iter().filter_map(|name| datasets.get(name)) {
            let status = dataset.status();
            self.show(&status);
            if let Some(held) = dataset.part().filter(|_| status.current.is_some()) {
                self.part.with_label_values(&[&held.dataset, &held.part]).set(1.0);
            }
            if let Some((packing, state)) = dataset.packing().zip(dataset.state()) {
                self.packed.with_label_values(&[dataset.name()]).set((packing == Packing::Finished).into());
                self.resident.with_label_values(&[dataset.name()]).set(state.resident_bytes() as f64);
            }
            self.unfilled.with_label_values(&[dataset.name()]).set(dataset.unfilled_fields().len() as f64);
            self.report_failing.with_label_values(&[dataset.name()]).set(dataset.is_report_failing().into());
            self.unchecked.with_label_values(&[dataset.name()]).set(dataset.ignores_signatures().into());
            if let Some(is_failing) = dataset.is_bus_failing() {
                self.bus.with_label_values(&[dataset.name()]).set(is_failing.into());
            }
            if let Some(Signed { entry, at, key, key_name, .. }) = dataset.signed() {
                let key = key_name.unwrap_or(key);
                self.trusted.with_label_values(&[dataset.name(), &key]).set(entry.0 as f64);
                self.signed.with_label_values(&[dataset.name()]).set(seconds(at.into()));
            }
        }
    }

    fn show(&self, status: &DatasetStatus) {
        let name = status.name.as_str();
        let set = |gauge: &GaugeVec, value| gauge.with_label_values(&[name]).set(value);
        set(&self.newest, status.newest as f64);
        set(&self.target, status.target as f64);
        set(&self.memory, status.memory_bytes as f64);
        set(&self.retired, status.retired_states as f64);
        if let Some(at) = status.confirmed_at {
            set(&self.confirmed, seconds(at));
        }
        if let Some(hold) = &status.hold {
            self.hold.with_label_values(&[name, hold.reason.name(), &hold.by]).set(1.0);
        }
        let Some(current) = &status.current else { return };
        set(&self.version, current.version as f64);
        if let Some(at) = current.created_at {
            set(&self.created, seconds(at));
        }
        for each in &current.types {
            self.records.with_label_values(&[name, &each.name]).set(each.records as f64);
        }
    }
}

fn seconds(at: Time) -> f64 {
    at.0.duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64())
}
