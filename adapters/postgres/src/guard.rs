//! Keeps the slot from filling the disk of the database.
//!
//! The guard is a task with its own connection, because it is needed most while the feed is stuck: when the store is down, or versions are refused.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast::internal::tasks;
use hollowcast_runtime::feed::Health;
use hollowcast_runtime::metrics::Metrics;
use prometheus::{Gauge, IntCounter};
use tokio::time::{sleep, timeout};

use crate::backlog::Backlog;
use crate::database::{Database, Purpose};
use crate::marked::Marked;
use crate::slot::{Slot, mebibytes};

/// The time between two measurements.
const EVERY: Duration = Duration::from_secs(1);
/// The longest time for one of them.
const PATIENCE: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(crate) struct SlotMetrics {
    pub(crate) retained_bytes: Gauge,
    dropped: IntCounter,
}

impl SlotMetrics {
    pub(crate) fn new(metrics: &Metrics, dataset: &str) -> Self {
        let retained = metrics.gauge(
            "hollowcast_postgres_retained_wal_bytes",
            &["dataset"],
            "The WAL that the database keeps on its disk for the slot of the dataset.",
        );
        let dropped = metrics.counter(
            "hollowcast_postgres_dropped_slots_total",
            &["dataset"],
            "How often the slot was dropped because it retained more than `max_retained_wal`.",
        );
        Self {
            retained_bytes: retained.with_label_values(&[dataset]),
            dropped: dropped.with_label_values(&[dataset]),
        }
    }
}

pub(crate) struct Guard {
    pub(crate) database: Database,
    pub(crate) slot: String,
    pub(crate) limit_bytes: Option<u64>,
    pub(crate) metrics: SlotMetrics,
    pub(crate) health: Arc<Health>,
    /// None while the producer stands by.
    pub(crate) backlog: Option<Backlog>,
}

impl Guard {
    pub(crate) fn run(self) -> impl Future<Output = ()> {
        tasks::supervise("slot guard", self, |guard| Box::pin(guard.keep_measuring()))
    }

    async fn keep_measuring(&mut self) {
        let mut connection = None;
        loop {
            let measured = timeout(PATIENCE, self.measure(connection.take())).await;
            let measured = measured.with_context(|| format!("{} does not answer", self.database)).flatten();
            self.health.probed(measured.as_ref().err().map(ToString::to_string));
            connection = measured.ok();
            sleep(EVERY).await;
        }
    }

    /// Returns the connection for the next time.
    async fn measure(&mut self, connection: Option<Marked>) -> Result<Marked> {
        // A takeover ends only the sessions with the mark of the slot.
        let mark = if self.backlog.is_some() { self.slot.as_str() } else { "" };
        let connection = match connection {
            Some(connection) => connection,
            None => Marked::open(&self.database, Purpose::Queries, mark).await?,
        };
        let mut slots = Slot::all(&connection).await?;
        slots.retain(|slot| slot.name == self.slot || slot.name == Slot::temporary(&self.slot));
        self.metrics
            .retained_bytes
            .set(slots.iter().map(|slot| slot.retained_bytes).max().unwrap_or(0) as f64);
        slots.retain(|slot| self.limit_bytes.is_some_and(|limit| slot.retained_bytes > limit));
        for Slot { name, retained_bytes, .. } in slots {
            Slot::free(&connection, &name).await?;
            Slot::remove(&connection, &name).await?;
            self.metrics.dropped.inc();
            tracing::warn!(
                "dropped the slot {name}, which retained {} of WAL, more than postgres.max_retained_wal; the next version needs a copy",
                mebibytes(retained_bytes)
            );
        }
        if let Some(backlog) = &mut self.backlog {
            self.health.has_unread(backlog.measure(&connection).await?);
        }
        Ok(connection)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        SlotMetrics::new(&metrics, "shop");
        hollowcast_runtime::metrics::assert_documented("PostgreSQL", &metrics);
    }
}
