//! The end of the service.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hollowcast_runtime::log_queue;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// The share of the time for a shutdown in which a cycle may end. The rest is for giving it up and for releasing the dataset.
const SHARE_OF_CYCLE: f64 = 0.6;

/// The moments of a shutdown. Clones share them.
#[derive(Clone)]
pub(super) struct Shutdown {
    requested: CancellationToken,
    urgent: CancellationToken,
    /// Set together with `urgent`, for threads that read files.
    stops_reading: Arc<AtomicBool>,
    over: CancellationToken,
    limit: Duration,
}

impl Shutdown {
    /// Returns the moments of the shutdown that begins with `requested` and takes at most `limit`.
    pub(super) fn begin(requested: CancellationToken, limit: Duration) -> Self {
        let shutdown = Self {
            requested,
            urgent: CancellationToken::new(),
            stops_reading: Arc::default(),
            over: CancellationToken::new(),
            limit,
        };
        let moments = shutdown.clone();
        tokio::spawn(async move {
            moments.requested.cancelled().await;
            let time_of_cycle = limit.mul_f64(SHARE_OF_CYCLE);
            sleep(time_of_cycle).await;
            moments.stops_reading.store(true, Ordering::Relaxed);
            moments.urgent.cancel();
            sleep(limit - time_of_cycle).await;
            moments.over.cancel();
        });
        shutdown
    }

    pub(super) fn is_requested(&self) -> bool {
        self.requested.is_cancelled()
    }

    /// Waits until the service is told to end. Nothing new begins from now on.
    pub(super) async fn requested(&self) {
        self.requested.cancelled().await;
    }

    /// Waits until the current cycle has to be given up.
    pub(super) async fn urgent(&self) {
        self.urgent.cancelled().await;
    }

    /// Whether the current cycle has to be given up.
    pub(super) fn is_urgent(&self) -> bool {
        self.urgent.is_cancelled()
    }

    /// Ends the process when the time for the shutdown is over.
    pub(super) async fn exit_when_over(&self) -> Infallible {
        self.over.cancelled().await;
        tracing::error!(
            "the producer did not end within {:?}; another one takes over after 15 s",
            self.limit
        );
        // The runtime would wait for a blocked thread.
        log_queue::flush_and_exit(1);
    }

    /// Returns the flag that stops the reading of files.
    pub(super) fn stops_reading(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.stops_reading)
    }
}
