//! Compacts the state of a consumer in the background, while refreshes and readers continue (keeps semantics 24, 26).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Mutex;

use super::follower::with_room;
use super::listener::Compacted;
use super::packing::{Packer, Release};
use super::{Consumer, Shared};
use crate::cache::{FilePressure, SegmentStore, is_at_process_limit, place_for_compaction};
use crate::error::Result;
use crate::loader::{DueTables, VersionLoader, catch_panic};
use crate::state::internals::StateInternals;
use crate::state::{Compaction, CompactionThresholds, Indexer, State};
use crate::workers;

pub(super) const FAILED: &str = "the compaction failed; the state stays in use as it is";

/// Compacts the states of one consumer.
pub(super) struct Compactor {
    pub(super) thresholds: CompactionThresholds,
    pub(super) loader: VersionLoader,
    pub(super) indexer: Indexer,
    pub(super) packer: Arc<Packer>,
    /// Held by the job or the refresh that replaces or releases files.
    pub(super) turn: Mutex<()>,
    /// The bytes of the steps when the last compaction failed, and otherwise 0.
    pub(super) failed_at: AtomicU64,
}

impl Compactor {
    pub(super) fn thresholds_for(&self, state: &State) -> CompactionThresholds {
        self.thresholds.on_disk(state, self.loader.segments())
    }
}

/// Methods of [`Consumer`] that only Hollowcast's own crates use.
pub trait ConsumerCompaction {
    /// Tells whether a compaction or a merge of index runs is due or running. Benchmarks wait for its end.
    #[must_use]
    fn is_compacting(&self) -> bool;
}

impl ConsumerCompaction for Consumer {
    fn is_compacting(&self) -> bool {
        let (compactor, state) = (&self.shared.compactor, self.read());
        state.is_compaction_due(&compactor.thresholds_for(&state))
            || state.has_runs_to_merge()
            || compactor.turn.try_lock().is_err()
    }
}

impl Shared {
    /// Tells whether a compaction is due, or has failed and waits for its next try.
    pub(super) fn needs_compaction(&self) -> bool {
        self.can_compact() || self.compactor.failed_at.load(Ordering::Relaxed) != 0
    }

    fn can_compact(&self) -> bool {
        let state = self.state.load();
        // The next version replaces a damaged state.
        state.is_compaction_due(&self.compactor.thresholds_for(&state)) && state.is_intact()
    }

    /// Compacts before a refresh if the steps take too much of the disk, or if the process is short of files.
    /// Refreshes could otherwise leave no room for the compaction, nor for themselves.
    ///
    /// After a failure, the steps must grow as much again, because each try writes all data.
    pub(super) async fn compact_if_crowded(&self) {
        if self.is_crowded(0) {
            let _turn = self.compactor.turn.lock().await;
            let must_compact = self.is_crowded(self.compactor.failed_at.load(Ordering::Relaxed));
            while must_compact && self.needs_compaction() {
                if let Err(error) = self.compact_if_due().await {
                    return tracing::warn!(%error, "{FAILED}");
                }
            }
        }
    }

    /// `failed_at` is the size of the steps at the last failure, or 0.
    pub(super) fn is_crowded(&self, failed_at: u64) -> bool {
        let Compactor { loader, thresholds, .. } = &self.compactor;
        let Some(directory) = loader.segments().state_directory() else { return false };
        let state = self.state.load();
        let lacks_files = failed_at == 0 && FilePressure::of_process() == FilePressure::High;
        directory.is_crowded_by(state.step_bytes(thresholds).saturating_sub(failed_at))
            || lacks_files && state.is_compaction_due(&self.compactor.thresholds_for(&state))
    }

    /// The caller has the turn.
    pub(super) fn compact_if_due(&self) -> BoxFuture<'_, Result<()>> {
        async move {
            let due = DueTables::Reaching(self.compactor.thresholds_for(&self.state.load()));
            let compacted = if self.can_compact() { self.compact_with_room(due).await } else { Ok(()) };
            let failed_at = match &compacted {
                // Another dataset may close files at any time.
                Err(error) if !is_at_process_limit(error) => {
                    self.state.load().step_bytes(&self.compactor.thresholds)
                }
                _ => 0,
            };
            self.compactor.failed_at.store(failed_at, Ordering::Relaxed);
            compacted
        }
        .boxed()
    }

    /// Compacts once, and tells the listeners. If the disk is full, the kept states make room. The caller has the turn.
    pub(super) async fn compact_with_room(&self, due: DueTables) -> Result<()> {
        self.finish_check().await?;
        let compact = || catch_panic(self.compact(due).boxed());
        match with_room(&self.follower, &self.reaper, compact).await {
            Ok(Some(compacted)) => {
                // A program that keeps the current state reads the old files until it is told, and would wait for the disk.
                self.listeners.tell(|listener| listener.compacted(&compacted));
                self.release_idle_files(Release::NewFiles).await;
                Ok(())
            }
            Ok(None) => Ok(()),
            Err(error) => {
                self.listeners.tell(|listener| listener.compaction_failed(&error));
                Err(error)
            }
        }
    }

    /// Drops all kept states but the last one if the mapped sections exceed the budget, or if the process is short of files.
    /// That also makes room for other datasets and processes.
    pub(super) async fn keep_within_budget(&self) {
        let Some(directory) = self.compactor.loader.segments().state_directory().cloned() else { return };
        let keeps_several = self.follower.lock().await.keeps_several();
        let is_short = move || FilePressure::of_process() == FilePressure::High || directory.exceeds_budget();
        if keeps_several && workers::run(is_short).await {
            self.follower.lock().await.keep_only_last();
        }
    }

    /// Compacts once. Returns `None` if no table was written, or if the consumer moved to an unrelated state meanwhile.
    async fn compact(&self, due: DueTables) -> Result<Option<Compacted>> {
        let place = place_for_compaction().await;
        let started = self.environment.clock.monotonic();
        let Compactor { loader, indexer, packer, .. } = &self.compactor;
        let state = self.state.load_full();
        let compaction = loader.compact(Arc::clone(&state), due).await?;
        // Packing comes first, so that the indexes are built without the plain rows.
        if packer.progress().is_some()
            && compaction.types().next().is_some()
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
        // A refresh may hold the follower while its store hangs, which must not stop other datasets.
        drop(place);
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
