//! Compactions of loaded states, for consumers and standby producers.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::VersionLoader;
use crate::error::Result;
use crate::identifiers::Version;
use crate::state::{Compaction, CompactionError, CompactionThresholds, State};
use crate::tasks;
use crate::workers;

/// The delay before a failed compaction is retried. Each try writes all data again, and a full disk rarely has space a moment later.
pub(crate) const COMPACTION_RETRY: Duration = Duration::from_secs(300);

/// Chooses the tables to compact.
#[derive(Clone, Copy)]
pub(crate) enum DueTables {
    /// Those that have reached a threshold.
    Reaching(CompactionThresholds),
    /// The same, as far as a start can wait for them.
    AtStart(CompactionThresholds),
    /// Those with dead rows of versions below this floor.
    WithRowsBelow(Version),
}

impl VersionLoader {
    /// Compacts the `due` tables of `state` on a background thread. Stops soon after the future is dropped.
    pub(crate) async fn compact(
        &self,
        state: Arc<State>,
        due: DueTables,
    ) -> Result<Compaction, CompactionError> {
        let stop = CancellationToken::new();
        let _stop_when_dropped = stop.clone().drop_guard();
        let segments = self.segments.clone();
        workers::run_in_background(move || match due {
            DueTables::Reaching(thresholds) => {
                Compaction::of(&state, &thresholds, &segments, || stop.is_cancelled())
            }
            DueTables::AtStart(thresholds) => {
                Compaction::at_start(&state, &thresholds, &segments, || stop.is_cancelled())
            }
            DueTables::WithRowsBelow(floor) => {
                Compaction::purging(&state, floor, &segments, || stop.is_cancelled())
            }
        })
        .await
    }

    /// Replaces a state without indexes by its compacted form.
    pub(crate) async fn compact_in_place(&self, state: &mut Arc<State>, due: DueTables) -> Result<()> {
        let compacted =
            catch_panic(async { Ok(self.compact(Arc::clone(state), due).await?.finish(state)) }).await?;
        if let Some(compacted) = compacted {
            *state = Arc::new(compacted);
        }
        Ok(())
    }
}

/// Converts a panic of a compaction into an error, because the state can be used without it.
pub(crate) async fn catch_panic<T>(compaction: impl Future<Output = Result<T>>) -> Result<T> {
    let caught = tasks::catch("compaction", compaction).await;
    caught.unwrap_or_else(|panic| Err(CompactionError::Panicked { what: panic.message }.into()))
}
