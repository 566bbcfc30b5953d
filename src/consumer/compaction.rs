//! Compacts the state of a consumer in the background, while refreshes and readers continue (keeps semantics 24, 26).

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Mutex;

use super::follower::with_room;
use super::listener::{Compacted, RefreshListener};
use super::packing::{Packer, Release};
use super::{Consumer, Shared};
use crate::cache::{FilePressure, SegmentStore, is_at_process_limit};
use crate::error::Result;
use crate::listeners::Listeners;
use crate::loader::{COMPACTION_RETRY, DueTables, Purger, VersionLoader, catch_panic};
use crate::state::{Compaction, CompactionThresholds, Indexer, State};
use crate::workers;

/// Compacts the states of one consumer.
pub(super) struct Compactor {
    pub(super) thresholds: CompactionThresholds,
    pub(super) loader: VersionLoader,
    pub(super) indexer: Indexer,
    /// `None` for a consumer that has started with plain rows.
    pub(super) packer: Option<Arc<Packer>>,
    pub(super) listeners: Arc<Listeners<dyn RefreshListener>>,
    /// Locked during a compaction, and while rows are packed. If the last compaction failed, it has the bytes of the steps at that time.
    pub(super) turn: Mutex<u64>,
    pub(super) purger: Mutex<Purger>,
}

impl Compactor {
    /// Returns `None` for plain rows.
    pub(super) fn packer(&self) -> Option<&Packer> {
        self.packer.as_deref().filter(|packer| !packer.is_retired())
    }

    fn thresholds_for(&self, state: &State) -> CompactionThresholds {
        self.thresholds.on_disk(state, self.loader.segments())
    }
}

impl Consumer {
    /// Tells whether a compaction or a merge of index runs is due or running. Benchmarks wait for its end.
    #[doc(hidden)]
    #[must_use]
    pub fn is_compacting(&self) -> bool {
        let (compactor, state) = (&self.shared.compactor, self.read());
        state.is_compaction_due(&compactor.thresholds_for(&state))
            || state.has_runs_to_merge()
            || compactor.turn.try_lock().is_err()
    }
}

impl Shared {
    /// Keeps the tables and the indexes of the current state compact, and free of the rows of deleted versions.
    /// Also deletes the files of old consumer names.
    pub(super) async fn keep_compacted(&self) {
        let names = self.keep_names_current().boxed();
        futures::future::join4(
            self.keep_tables_compacted(),
            self.keep_runs_merged(),
            self.keep_purged(),
            names,
        )
        .await;
    }

    /// Compacts the current state whenever it reaches a threshold, and keeps the kept states within the budget.
    async fn keep_tables_compacted(&self) {
        loop {
            while !self.compact_while_due(&mut *self.compactor.turn.lock().await).await {
                self.environment.clock.sleep(self.environment.jitter(COMPACTION_RETRY)).await;
            }
            self.keep_within_budget().await;
            self.shown.notified().await;
        }
    }

    /// Compacts before a refresh if the steps take too much of the disk, or if the process is short of files.
    /// Refreshes could otherwise leave no room for the compaction, nor for themselves.
    ///
    /// After a failure, the steps must grow as much again, because each try writes all data.
    pub(super) async fn compact_if_crowded(&self) {
        let Compactor { loader, thresholds, turn, .. } = &self.compactor;
        let Some(directory) = loader.segments().state_directory() else { return };
        let is_crowded = |failed_at: u64| {
            let state = self.state.load();
            let lacks_files = failed_at == 0 && FilePressure::of_process() == FilePressure::High;
            directory.is_crowded_by(state.step_bytes(thresholds).saturating_sub(failed_at))
                || lacks_files && state.is_compaction_due(&self.compactor.thresholds_for(&state))
        };
        if is_crowded(0) {
            let mut failed_at = turn.lock().await;
            if is_crowded(*failed_at) {
                self.compact_while_due(&mut failed_at).await;
            }
        }
    }

    /// Returns whether all compactions succeeded. `failed_at` is the locked [`Compactor::turn`].
    fn compact_while_due<'a>(&'a self, failed_at: &'a mut u64) -> BoxFuture<'a, bool> {
        let compactor = &self.compactor;
        let is_due = move |state: &State| state.is_compaction_due(&compactor.thresholds_for(state));
        async move {
            // The next version replaces a damaged state.
            while is_due(&self.state.load()) && self.state.load().is_intact() {
                let due = DueTables::Reaching(compactor.thresholds_for(&self.state.load()));
                if let Err(error) = self.compact_with_room(due).await {
                    tracing::warn!(%error, "the compaction failed; the state stays in use as it is");
                    // Another dataset may close files at any time.
                    *failed_at = match is_at_process_limit(&error) {
                        true => 0,
                        false => self.state.load().step_bytes(&compactor.thresholds),
                    };
                    return false;
                }
            }
            *failed_at = 0;
            true
        }
        .boxed()
    }

    /// Compacts once, and tells the listeners. If the disk is full, the kept states make room. The caller has the turn.
    pub(super) async fn compact_with_room(&self, due: DueTables) -> Result<()> {
        self.finish_check().await?;
        let compactor = &self.compactor;
        let compact = || catch_panic(self.compact(compactor, due).boxed());
        match with_room(&self.follower, &self.reaper, compact).await {
            Ok(Some(compacted)) => {
                self.release_idle_files(Release::NewFiles).await;
                compactor.listeners.tell(|listener| listener.compacted(&compacted));
                Ok(())
            }
            Ok(None) => Ok(()),
            Err(error) => {
                compactor.listeners.tell(|listener| listener.compaction_failed(&error));
                Err(error)
            }
        }
    }

    /// Drops all kept states but the last one if the mapped sections exceed the budget, or if the process is short of files.
    /// That also makes room for other datasets and processes.
    async fn keep_within_budget(&self) {
        let Some(directory) = self.compactor.loader.segments().state_directory().cloned() else { return };
        let keeps_several = self.follower.lock().await.keeps_several();
        let is_short = move || FilePressure::of_process() == FilePressure::High || directory.exceeds_budget();
        if keeps_several && workers::run(is_short).await {
            self.follower.lock().await.keep_only_last();
        }
    }

    /// Compacts once. Returns `None` if no table was written, or if the consumer moved to an unrelated state meanwhile.
    async fn compact(&self, compactor: &Compactor, due: DueTables) -> Result<Option<Compacted>> {
        let started = self.environment.clock.monotonic();
        let Compactor { loader, indexer, .. } = compactor;
        let state = self.state.load_full();
        let compaction = loader.compact(Arc::clone(&state), due).await?;
        // Packing comes first, so that the indexes are built without the plain rows.
        if let Some(packer) = compactor.packer().filter(|_| compaction.types().next().is_some())
            && let Some(compacted) = compaction.finish(&state)
        {
            packer.prepare_compacted(Arc::new(compacted), &state).await;
        }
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
        follower.offer_compacted().await;
        if types.is_empty() {
            return Ok(None);
        }
        let elapsed = self.environment.clock.monotonic().saturating_sub(started);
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
