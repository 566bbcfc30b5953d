//! The metrics of a consumer, in all languages and in the read service. `docs/metrics.md` is generated from them.

/// Upper limits of the buckets of durations, in seconds: from a search in memory to the first load of a large dataset.
pub const BUCKETS: [f64; 15] =
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 60.0, 300.0];

/// Name, kind, labels and help.
#[rustfmt::skip]
pub const METRICS: [(&str, &str, &[&str], &str); 27] = [
    ("hollowcast_build_info", "gauge", &["version"], "Always 1; the label is the release that runs."),
    ("hollowcast_dataset_version", "gauge", &["dataset"], "The version that requests are answered from."),
    ("hollowcast_dataset_newest_version", "gauge", &["dataset"], "The newest published version."),
    ("hollowcast_dataset_target_version", "gauge", &["dataset"], "The version that this service should have. If it stays at another version, it is stuck: see `hollowcast_refresh_failing` and the log."),
    ("hollowcast_dataset_created_timestamp_seconds", "gauge", &["dataset"], "When the served version was created. `time()` minus this is the age of the data."),
    ("hollowcast_dataset_confirmed_timestamp_seconds", "gauge", &["dataset"], "When the store last confirmed the served version. If this is long ago, newer data can exist."),
    ("hollowcast_dataset_hold_info", "gauge", &["dataset", "reason", "by"], "1 while a hold decides the version of this service: `pinned`, `held_back`, `rolling_out`, `halted` or `taken_back`."),
    ("hollowcast_dataset_part_info", "gauge", &["dataset", "part"], "1 while this service serves a single partition, such as `3/16`. Absent if all types are whole."),
    ("hollowcast_dataset_records", "gauge", &["dataset", "type"], "Records in the served version."),
    ("hollowcast_dataset_memory_bytes", "gauge", &["dataset"], "Memory of the served version, mapped or on the heap."),
    ("hollowcast_dataset_packed", "gauge", &["dataset"], "1 when the rows are packed, 0 while packing runs or after it has failed. Absent without packed rows."),
    ("hollowcast_dataset_resident_bytes", "gauge", &["dataset"], "Bytes of the served version that are in memory now, with the columns that filters have built and any plain rows that were read. Absent without packed rows."),
    ("hollowcast_dataset_retired_states", "gauge", &["dataset"], "Old versions that requests still read. If it grows, memory does too."),
    ("hollowcast_dataset_unfilled_fields", "gauge", &["dataset"], "Fields that this program names, for example in an index, and that the served version no longer populates. They read as null or 0. The log has their names."),
    ("hollowcast_fleet_report_failing", "gauge", &["dataset"], "1 while rollouts cannot see this named consumer, because its reports cannot be written or go to the wrong place. The log has the reason."),
    ("hollowcast_state_directory_bytes", "gauge", &[], "Files in the state directory, which all processes of the host share. Unused files are removed when it grows too large."),
    ("hollowcast_trust_entry", "gauge", &["dataset", "key"], "The last log entry whose signature was accepted, and the name of its key. Absent if signatures are not checked."),
    ("hollowcast_trust_signed_timestamp_seconds", "gauge", &["dataset"], "When that entry was signed. If this is long ago, newer entries may be withheld."),
    ("hollowcast_trust_unchecked", "gauge", &["dataset"], "1 while the dataset is signed, and this service does not check its signatures."),
    ("hollowcast_bus_failing", "gauge", &["dataset"], "1 while announcements do not get through the bus, so that versions arrive only by polling. The log has the reason. Absent without a bus."),
    ("hollowcast_refreshes_total", "counter", &["dataset", "route"], "Refreshes that led to another version, by route. Many by `snapshot` mean that this service is often far behind."),
    ("hollowcast_refresh_failures_total", "counter", &["dataset", "kind"], "Failed refreshes by kind of error. The old version stays in use."),
    ("hollowcast_refresh_failing", "gauge", &["dataset"], "1 while the last refresh failed. The log has the reason."),
    ("hollowcast_refresh_duration_seconds", "histogram", &["dataset"], "Time from the request of the log until requests were answered from the new version."),
    ("hollowcast_refresh_fetched_bytes_total", "counter", &["dataset"], "Bytes fetched from the store."),
    ("hollowcast_dataset_replaced_total", "counter", &["dataset"], "How often the dataset was found restored from a backup, or deleted and created again."),
    ("hollowcast_state_directory_needed_bytes", "gauge", &["dataset"], "Space that the next version needs in addition to the versions in use, while the disk lacks it. Otherwise 0."),
];
