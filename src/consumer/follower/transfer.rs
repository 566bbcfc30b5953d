//! Moving to another version (keeps semantics 21).

use std::sync::Arc;

use futures::FutureExt;
use tokio::sync::Mutex;

use super::super::error::ConsumerError;
use super::super::listener::RefreshRoute;
use super::{Follower, with_room};
use crate::error::Result;
use crate::format::ManifestReference;
use crate::loader::{Loaded, Moved, RouteFailure};
use crate::log::LogEntry;
use crate::state::internals::StateInternals;
use crate::state::{IndexError, State};
use crate::workers;

/// How a state was brought to a version. The default means that it was there already.
#[derive(Default)]
pub(super) struct Transfer {
    pub(super) route: Option<RefreshRoute>,
    pub(super) blobs: usize,
    pub(super) fetched_bytes: u64,
    pub(super) refused: Vec<RouteFailure>,
}

impl Transfer {
    fn kept() -> Self {
        Self { route: Some(RefreshRoute::Kept), ..Self::default() }
    }

    fn of(moved: &Moved) -> Self {
        Self {
            route: Some(RefreshRoute::from(&moved.route)),
            blobs: moved.route.blobs().count(),
            fetched_bytes: moved.fetched_bytes,
            refused: moved.refused.clone(),
        }
    }
}

impl Follower {
    /// Moves to `target`. If the disk is full, the kept states make room for it.
    pub(super) async fn go(&mut self, entry: &LogEntry, target: &ManifestReference) -> Result<Transfer> {
        self.check_room(entry, target).await?;
        let (stays, reaper) = (self.serves(target), Arc::clone(&self.reaper));
        // The tries and the freeing of states take turns with the follower.
        let follower = Mutex::new(&mut *self);
        let try_to_go = || async { follower.lock().await.try_to_go(entry, target).await };
        let moved = with_room(&follower, &reaper, try_to_go).await;
        match moved {
            Ok(transfer) if stays => Ok(transfer),
            Ok(transfer) => {
                self.note_fit(target);
                Ok(transfer)
            }
            Err(error) => Err(self.note_oversized(entry, target, error).await),
        }
    }

    /// Moves to `target`, with a kept state if there is one, otherwise with blobs from the store.
    async fn try_to_go(&mut self, entry: &LogEntry, target: &ManifestReference) -> Result<Transfer> {
        if self.serves(target) {
            return Ok(Transfer::default());
        }
        self.check_past(entry, target).await?;
        if let Some(kept) = self.kept.take(target).filter(|kept| kept.state.is_intact()) {
            let _loading = self.begin_load(target);
            self.tail.recorded().await;
            let readmitted = self.readmit(kept.clone()).await;
            if readmitted.as_ref().is_err_and(ConsumerError::is_refusal) {
                // Its place is free, so no other state is evicted.
                let _ = self.kept.keep(kept);
            }
            self.replace(readmitted?);
            return Ok(Transfer::kept());
        }
        let _loading = self.begin_load(target);
        // Reading a file that was truncated would end the process.
        let is_intact = self.loaded.as_ref().is_none_or(|loaded| loaded.state.is_intact());
        if !is_intact && !self.has_wrong_snapshot() {
            tracing::warn!(
                "files in use were changed in the state directory; loading the next version without them"
            );
        }
        let (mut new, mut transfer) = self.load(entry, target, is_intact).await?;
        // From here on, the program can see the version (keeps semantics 36).
        self.tail.recorded().await;
        if self.own().is_none() {
            self.check_types(entry, self.loader.filter().unknown_to(new.state.schema())).await?;
        }
        let has_choice = self.loaded.is_some() || self.substitute(entry, target).is_some();
        let mut indexed = self.indexed(Arc::clone(&new.state), is_intact).await;
        // A snapshot that is not checked yet may repeat a record, for which a unique index is not to blame.
        if indexed.as_ref().is_err_and(|error| !error.is_of_host())
            && self.loader.refuses_snapshot_of(Arc::clone(&new.state)).await
        {
            (new, transfer) = Box::pin(self.load(entry, target, false)).await?;
            indexed = self.indexed(Arc::clone(&new.state), false).await;
        }
        new.state = match indexed {
            Err(error) if has_choice && !error.is_of_host() => {
                self.record_fallback(&new).await;
                return Err(self.refuse_as_incompatible(&new, &error));
            }
            indexed => indexed.map_err(|error| self.with_needed_bytes(error, &new.state))?,
        };
        self.check_handles(&new)?;
        self.pack(&new).await;
        self.test(&new).await?;
        let new = self.derive(new).await?;
        self.replace(new);
        Ok(transfer)
    }

    /// Prepares the switch to a kept state, which has passed the tests before.
    async fn readmit(&mut self, kept: Loaded) -> Result<Loaded> {
        self.check_handles(&kept)?;
        self.pack(&kept).await;
        self.expose(&kept).await;
        self.offer(&kept, true).await?;
        self.derive(kept).await
    }

    /// Loads `target`. After a restart during a rollout, no state is kept for the way back, but the host may have recorded one.
    async fn load(
        &self,
        entry: &LogEntry,
        target: &ManifestReference,
        is_intact: bool,
    ) -> Result<(Loaded, Transfer)> {
        if let Some(refusal) = self.refusal_of_plain_snapshots()
            && !self.loader.manifest(entry.dataset, target).boxed().await?.has_packed_snapshots()
        {
            return Err(refusal);
        }
        if entry.rollout.as_ref().is_some_and(|rollout| rollout.before == *target)
            && let Some(recorded) = self.loader.recorded(entry.dataset, target).await
        {
            return Ok((recorded.for_reading(), Transfer::kept()));
        }
        if self.own().is_none() && self.loader.filter().part().is_some() {
            Box::pin(self.check_partial_types(entry, target)).await?;
        }
        let moved = self.loader.move_to(self.own().filter(|_| is_intact), entry, target).await?;
        let transfer = Transfer::of(&moved);
        let loaded = Loaded { state: moved.loaded.state.with_derived_values(&[]), ..moved.loaded };
        Ok((loaded.for_reading(), transfer))
    }

    /// Adds the indexes to a state that follows the current one, whose runs are used if it `is_intact`.
    pub(super) async fn indexed(&self, state: Arc<State>, is_intact: bool) -> Result<Arc<State>, IndexError> {
        if self.indexer.is_empty() {
            return Ok(state);
        }
        let (indexer, current) =
            (self.indexer.clone(), self.loaded.clone().filter(|_| is_intact).map(|loaded| loaded.state));
        // A reader that has outlived its agent is running already.
        let is_start =
            self.loaded.is_none() && !self.remote.as_ref().is_some_and(|remote| remote.has_outlived());
        workers::run(move || {
            let state = indexer.index(&state, current.as_slice())?;
            if is_start {
                indexer.check_start(&state)?;
            }
            Ok(state)
        })
        .await
    }

    /// Gives a state that follows the current one its packed rows.
    pub(super) async fn pack(&self, new: &Loaded) {
        if self.packs(new) {
            Box::pin(self.packer.prepare(&new.state, self.loaded.as_ref().map(|loaded| &*loaded.state)))
                .await;
        }
    }

    /// Refuses a misspelt partial type before the load, which would fetch all of the real one.
    async fn check_partial_types(&self, entry: &LogEntry, target: &ManifestReference) -> Result<()> {
        let types = self.loader.manifest(entry.dataset, target).await?.types;
        let names = self.loader.filter().partial_types().map(str::to_owned);
        let missing: Vec<_> =
            names.filter(|name| !types.iter().any(|summary| summary.name == *name)).collect();
        self.check_types(entry, missing.iter().collect()).await
    }

    /// Refuses a chosen type that is `missing` in the target, unless the newest version has it.
    async fn check_types(&self, entry: &LogEntry, missing: Vec<&String>) -> Result<()> {
        let (Some(latest), false) = (&entry.latest, missing.is_empty()) else { return Ok(()) };
        let newest = self.loader.manifest(entry.dataset, latest).await?;
        let known: Vec<String> = newest.types.into_iter().map(|summary| summary.name).collect();
        match missing.into_iter().find(|name| !known.contains(name)) {
            Some(name) => {
                Err(ConsumerError::NoSuchType { name: name.clone(), known: known.join(", ") }.into())
            }
            None => Ok(()),
        }
    }

    /// Makes `loaded` the current state, and keeps the previous one unless it belongs to a history that was replaced.
    fn replace(&mut self, loaded: Loaded) {
        self.warn_if_rows_stay_plain(&loaded);
        self.field_watch.serve(&loaded.state);
        self.keys.learn(&loaded.state);
        let was_own = self.own().is_some();
        let Some(left) = self.loaded.replace(loaded) else { return };
        let gone = if was_own {
            let left = self.retire_derived_values(left);
            self.kept.keep(left)
        } else {
            self.join_history();
            Some(left)
        };
        gone.into_iter().for_each(|gone| self.reaper.retire(gone.state));
    }
}
