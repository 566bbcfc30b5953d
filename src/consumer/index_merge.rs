//! Merges the runs of sorted indexes in the background, if they are too large for a refresh to merge.

use std::sync::Arc;

use super::Shared;
use crate::error::Result;
use crate::state::internals::StateInternals;
use crate::workers;

impl Shared {
    /// The caller has the turn.
    pub(super) async fn merge_runs(&self) -> Result<()> {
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
