//! The latencies of a node, and the metrics of its storage engine.

use std::sync::Arc;

use hollowcast_kv_node::{EngineStatistics, Statistics, Timed, Timer};
use hollowcast_runtime::metrics::Metrics;

use super::metrics::Definition;

const COUNTERS: [Definition<fn(&EngineStatistics) -> u64>; 2] = [
    (
        "hollowcast_kv_flushes_total",
        "Memtables that were written as tables. The database is `log` or `records`.",
        |engine| engine.flushes,
    ),
    (
        "hollowcast_kv_compactions_total",
        "Runs of the compaction, also those that found nothing to merge.",
        |engine| engine.compactions,
    ),
];

const GAUGES: [Definition<fn(&EngineStatistics) -> u64>; 4] = [
    ("hollowcast_kv_tables", "Sorted tables on disk.", |engine| engine.tables),
    ("hollowcast_kv_table_bytes", "The size of these tables.", |engine| engine.table_bytes),
    ("hollowcast_kv_memtable_bytes", "Writes in the current memtables.", |engine| engine.memtable_bytes),
    ("hollowcast_kv_cache_bytes", "The used part of the block cache.", |engine| engine.cache_bytes),
];

/// Registers the histograms of a node, and returns the function that fills them.
pub(crate) fn timer(metrics: &Metrics) -> Timer {
    let help = "Time to answer or refuse a `get`, a `linearizable_get` or a `write`, or to begin a `scan`.";
    let requests = metrics.lookup_histogram("hollowcast_kv_request_duration_seconds", &["operation"], help);
    let [get, linearizable_get, write, scan] = ["get", "linearizable_get", "write", "scan"]
        .map(|operation| requests.with_label_values(&[operation]));
    let help = "Time to write and sync new entries of the Raft logs, without `sync_delay`.";
    let sync = metrics
        .lookup_histogram("hollowcast_kv_sync_duration_seconds", &[], help)
        .with_label_values::<&str>(&[]);
    Arc::new(move |work, duration| {
        let histogram = match work {
            Timed::Get => &get,
            Timed::LinearizableGet => &linearizable_get,
            Timed::Write => &write,
            Timed::Scan => &scan,
            Timed::Sync => &sync,
        };
        histogram.observe(duration.as_secs_f64());
    })
}

/// Registers the metrics of the storage engine and of the hash tables.
pub(crate) fn of_storage(metrics: &Metrics, statistics: impl Fn() -> Statistics + Send + 'static) {
    let counters = COUNTERS.map(|(name, help, read)| (metrics.counter(name, &["database"], help), read));
    let gauges = GAUGES.map(|(name, help, read)| (metrics.gauge(name, &["database"], help), read));
    let hash_tables =
        metrics.gauge("hollowcast_kv_hash_table_bytes", &[], "The used part of `hash_table_bytes`.");
    metrics.before_reading(move || {
        let statistics = statistics();
        hash_tables.with_label_values::<&str>(&[]).set(statistics.hash_table_bytes as f64);
        for (database, engine) in [("log", statistics.log), ("records", statistics.records)] {
            for (counter, read) in &counters {
                let counter = counter.with_label_values(&[database]);
                counter.inc_by(read(&engine).saturating_sub(counter.get()));
            }
            for (gauge, read) in &gauges {
                gauge.with_label_values(&[database]).set(read(&engine) as f64);
            }
        }
    });
}
