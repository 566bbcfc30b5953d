//! Compactions of loaded states, for consumers and standby producers.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::VersionLoader;
use crate::error::Result;
use crate::state::{Compaction, CompactionError, CompactionThresholds, State};
use crate::tasks;
use crate::workers;

/// The delay before a failed compaction is retried. Each try writes all data again, and a full disk rarely has space a moment later.
pub(crate) const COMPACTION_RETRY: Duration = Duration::from_secs(300);

impl VersionLoader {
    /// Compacts the tables of `state` that have reached a threshold, on a background thread. Stops soon after the future is dropped.
    pub(crate) async fn compact(
        &self,
        state: Arc<State>,
        thresholds: CompactionThresholds,
    ) -> Result<Compaction, CompactionError> {
        let stop = CancellationToken::new();
        let _stop_when_dropped = stop.clone().drop_guard();
        let segments = self.segments.clone();
        workers::run_in_background(move || {
            Compaction::of(&state, &thresholds, &segments, || stop.is_cancelled())
        })
        .await
    }
}

/// Converts a panic of a compaction into an error, because the state can be used without it.
pub(crate) async fn catch_panic<T>(compaction: impl Future<Output = Result<T>>) -> Result<T> {
    let caught = tasks::catch("compaction", compaction).await;
    caught.unwrap_or_else(|panic| Err(CompactionError::Panicked { what: panic.message }.into()))
}
