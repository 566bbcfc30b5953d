//! The metric that shows a failing bus.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::Dataset;
use hollowcast::announce::Bus;
use hollowcast::internal::announce::FLUSH_TIMEOUT;
use hollowcast::internal::tasks;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::metrics::Metrics;

/// The time between two checks for undelivered announcements.
const PAUSE: Duration = Duration::from_secs(1);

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
    let failing = metrics.consumer_gauge("hollowcast_bus_failing").with_label_values(&[dataset.name()]);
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
