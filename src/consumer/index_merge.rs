//! Merges the runs of sorted indexes in the background, if they are too large for a refresh to merge.

use std::sync::Arc;
use std::time::Duration;

use super::Shared;
use crate::error::Result;
use crate::loader::{COMPACTION_RETRY, catch_panic};
use crate::workers;

/// The time until runs are merged. Each merge writes a file, so versions in quick succession share one.
const MERGE_DELAY: Duration = Duration::from_secs(2);

impl Shared {
    pub(super) async fn keep_runs_merged(&self) {
        while !self.compactor.indexer.is_empty() {
            let refreshed = self.refreshed.notified();
            if !self.state.load().has_runs_to_merge() {
                refreshed.await;
                continue;
            }
            self.environment.clock.sleep(MERGE_DELAY).await;
            if let Err(error) = catch_panic(Box::pin(self.merge_runs())).await {
                tracing::warn!(%error, "cannot merge the runs of an index; its lookups stay slower until the next try");
                self.environment.clock.sleep(COMPACTION_RETRY).await;
            }
        }
    }

    async fn merge_runs(&self) -> Result<()> {
        let _turn = self.compactor.turn.lock().await;
        let (state, indexer) = (self.state.load_full(), self.compactor.indexer.clone());
        // The next version replaces a damaged state.
        if !state.has_runs_to_merge() || !state.is_intact() {
            return Ok(());
        }
        let merged = workers::run_in_background(move || indexer.merge_runs(&state)).await?;
        let mut follower = self.follower.lock().await;
        let current = follower.loaded().map(|loaded| Arc::clone(&loaded.state));
        let Some(current) = current.filter(|state| state.is_intact() && merged.is_intact()) else {
            return Ok(());
        };
        // Refreshes may have happened meanwhile.
        let indexer = self.compactor.indexer.clone();
        let state = workers::run(move || indexer.index(&current, &[Arc::clone(&current), merged])).await?;
        follower.replace_compacted(state);
        self.show(&follower);
        follower.offer_compacted().await;
        Ok(())
    }
}
