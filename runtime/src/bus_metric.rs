//! The metric that shows a failing bus.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::Dataset;
use hollowcast::announce::Bus;
use hollowcast::internal::announce::FLUSH_TIMEOUT;
use hollowcast::internal::tasks;
use prometheus::GaugeVec;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::metrics::Metrics;

/// The time between two checks for undelivered announcements.
const PAUSE: Duration = Duration::from_secs(1);

/// Registers the gauge.
#[must_use]
pub fn gauge(metrics: &Metrics) -> GaugeVec {
    metrics.gauge("hollowcast_bus_failing", &["dataset"], "1 while announcements do not get through the bus, so that versions arrive only by polling. The log has the reason. Absent without a bus.")
}

/// Shows whether the announcements of a writer are delivered, until the result is dropped.
///
/// The result of [`Bus::announce`] would not tell, because a queued announcement may arrive after it has given up.
#[must_use]
pub fn watch(
    metrics: &Metrics,
    dataset: &Dataset,
    bus: Option<&Arc<dyn Bus>>,
) -> Option<AbortOnDropHandle<()>> {
    let bus = Arc::clone(bus?);
    let failing = gauge(metrics).with_label_values(&[dataset.name()]);
    Some(tasks::spawn("bus metric", (bus, failing), |(bus, failing)| {
        Box::pin(async move {
            loop {
                let is_delivered = matches!(timeout(FLUSH_TIMEOUT, bus.flush()).await, Ok(Ok(())));
                failing.set((!is_delivered).into());
                sleep(PAUSE).await;
            }
        })
    }))
}
