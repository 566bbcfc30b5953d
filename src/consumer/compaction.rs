//! Compacts the state of a consumer in the background, while refreshes and readers continue (keeps semantics 24, 26).

use std::sync::Arc;

use super::Shared;
use super::listener::{Compacted, RefreshListener};
use crate::cache::SegmentStore;
use crate::environment::Environment;
use crate::error::Result;
use crate::listeners::Listeners;
use crate::loader::{COMPACTION_RETRY, VersionLoader, catch_panic};
use crate::state::{Compaction, CompactionThresholds, Indexer, State};
use crate::workers;

/// Compacts the states of one consumer.
pub(super) struct Compactor {
    pub(super) thresholds: CompactionThresholds,
    pub(super) loader: VersionLoader,
    pub(super) indexer: Indexer,
    pub(super) listeners: Arc<Listeners<dyn RefreshListener>>,
    pub(super) environment: Environment,
}

impl Shared {
    /// Compacts the current state whenever it reaches a threshold.
    pub(super) async fn keep_compacted(self: Arc<Self>, compactor: Compactor) {
        loop {
            while self.state.load().is_compaction_due(&compactor.thresholds) {
                match catch_panic(self.compact(&compactor)).await {
                    Ok(Some(compacted)) => {
                        compactor.listeners.tell(|listener| listener.compacted(&compacted));
                    }
                    Ok(None) => (),
                    Err(error) => {
                        tracing::warn!(%error, "the compaction failed; the state stays in use as it is");
                        compactor.listeners.tell(|listener| listener.compaction_failed(&error));
                        let pause = compactor.environment.jitter(COMPACTION_RETRY);
                        compactor.environment.clock.sleep(pause).await;
                    }
                }
            }
            self.shown.notified().await;
        }
    }

    /// Compacts once. Returns `None` if no table was written, or if the consumer moved to an unrelated state meanwhile.
    async fn compact(&self, compactor: &Compactor) -> Result<Option<Compacted>> {
        let started = compactor.environment.clock.monotonic();
        let Compactor { loader, thresholds, indexer, .. } = compactor;
        let state = self.state.load_full();
        let compaction = loader.compact(Arc::clone(&state), *thresholds).await?;
        let (indexer, segments) = (indexer.clone(), loader.segments().clone());
        let draft = Draft { compaction, state: None, indexer, segments };
        let draft = workers::run_in_background(move || draft.caught_up(state)).await?;
        // Refreshes that happened meanwhile are applied in two steps, so that new refreshes wait only for the second, short one.
        let state = self.state.load_full();
        let draft = workers::run_in_background(move || draft.caught_up(state)).await?;
        let mut follower = self.follower.lock().await;
        let Some(state) = follower.loaded().map(|loaded| Arc::clone(&loaded.state)) else { return Ok(None) };
        let finished = workers::run(move || draft.caught_up(state).map(Draft::finish));
        let Some((state, types)) = finished.await? else { return Ok(None) };
        let version = state.version();
        follower.replace_compacted(state);
        self.show(&follower);
        follower.record().await;
        if types.is_empty() {
            return Ok(None);
        }
        let elapsed = compactor.environment.clock.monotonic().saturating_sub(started);
        Ok(Some(Compacted { version, types, elapsed }))
    }
}

/// A compaction that readers do not see yet.
struct Draft {
    compaction: Compaction,
    /// The compacted state with its indexes; `None` if no compacted table is left.
    state: Option<Arc<State>>,
    indexer: Indexer,
    segments: SegmentStore,
}

impl Draft {
    /// Applies the changes up to `current`, and indexes the result.
    fn caught_up(mut self, current: Arc<State>) -> Result<Self> {
        self.compaction = self.compaction.caught_up(&current, &self.segments)?;
        let compacted = self.compaction.finish(&current);
        let earlier: Vec<_> = self.state.into_iter().chain([current]).collect();
        self.state = compacted.map(|state| self.indexer.index(&state, &earlier)).transpose()?;
        Ok(self)
    }

    /// Returns the compacted state, and the types for which sections were written.
    fn finish(self) -> Option<(Arc<State>, Vec<String>)> {
        Some((self.state?, self.compaction.types().map(str::to_owned).collect()))
    }
}
