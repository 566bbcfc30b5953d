//! The metrics that a streaming source of the producer service has beside those of a producer.

use std::time::Duration;

use hollowcast::Dataset;
use prometheus::{Gauge, IntCounter};

use crate::metrics::Metrics;

pub(super) struct FeedMetrics {
    lag_writes: Gauge,
    lag_seconds: Gauge,
    held_up: Gauge,
    pub(super) copies: IntCounter,
    pub(super) differences: IntCounter,
}

impl FeedMetrics {
    pub(super) fn new(metrics: &Metrics, dataset: &Dataset) -> Self {
        let gauge = |name, help| metrics.gauge(name, &["dataset"], help).with_label_values(&[dataset.name()]);
        let counter =
            |name, help| metrics.counter(name, &["dataset"], help).with_label_values(&[dataset.name()]);
        Self {
            lag_writes: gauge("hollowcast_feed_lag_writes", "Known writes that are not published yet."),
            lag_seconds: gauge(
                "hollowcast_feed_lag_seconds",
                "The time since all known writes were published. It also grows during failures and refusals.",
            ),
            held_up: gauge(
                "hollowcast_feed_held_up",
                "1 while changes are held up for longer than `source.max_lag` allows. `/readyz` fails then.",
            ),
            copies: counter("hollowcast_feed_copies_total", "Attempts to copy the whole source."),
            differences: counter(
                "hollowcast_feed_copy_differences_total",
                "Records that the copies of `copy_every` changed. With PostgreSQL, the stream has missed each of them. With Kafka, the writes of a moment count too.",
            ),
        }
    }

    pub(super) fn show_lag(&self, (writes, time): (u64, Duration), is_held_up: bool) {
        self.held_up.set(f64::from(u8::from(is_held_up)));
        self.lag_writes.set(writes as f64);
        self.lag_seconds.set(time.as_secs_f64());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        FeedMetrics::new(&metrics, &Dataset::open("./data/shop").unwrap());
        crate::metrics::assert_documented("Streaming sources", &metrics);
    }
}
