//! The internal methods of [`Consumer`].

use std::sync::Arc;

use super::{Consumer, Refresh};
use crate::announce::BusStatus;
use crate::error::Result;
use crate::workers;

/// Methods of [`Consumer`] that only Hollowcast's own crates use.
pub trait ConsumerInternals {
    /// Whether announcements reach this consumer. `None` without a bus.
    #[must_use]
    fn bus_status(&self) -> Option<BusStatus>;

    /// As [`Consumer::refresh`], but the refresh continues in the background if the future is dropped.
    async fn refresh_without_cancelling(&self) -> Result<Refresh>;

    /// Waits until a running refresh has ended.
    async fn settled(&self);

    /// [Leaves](Consumer::leave) the fleet, and waits until the check of a snapshot has stopped. Drop the consumer next.
    async fn close(&self);
}

impl ConsumerInternals for Consumer {
    fn bus_status(&self) -> Option<BusStatus> {
        self.bus_status.load().as_deref().cloned()
    }

    async fn refresh_without_cancelling(&self) -> Result<Refresh> {
        self.requested.run(&self.shared).await
    }

    async fn settled(&self) {
        drop(self.shared.follower.lock().await);
    }

    async fn close(&self) {
        self.shared.closing.cancel();
        self.leave().await;
        let running = Arc::clone(&self.shared.running_check);
        if running.try_lock().is_err() {
            workers::run_blocking(move || drop(running.lock())).await;
        }
    }
}
