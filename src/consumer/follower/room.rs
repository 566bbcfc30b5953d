//! Gives up kept states when space is short, and refuses versions that do not fit even then (keeps semantics 24).

use std::sync::Arc;
use std::time::Duration;

use super::Follower;
use crate::cache::{CacheError, StateDirectory, is_shortage};
use crate::consumer::RefreshListener;
use crate::error::{Error, Result};
use crate::fleet::{Trouble, TroubleKind};
use crate::format::ManifestReference;
use crate::log::{LogEntry, SnapshotReference};
use crate::state::{IndexError, State};
use crate::workers;

/// The number of versions that are remembered as too large: a target, and the version before its rollout.
const MISFITS: usize = 2;
/// A version that did not fit is tried again after this time at the latest, because nothing shows that a quota was raised.
const RETRY: Duration = Duration::from_secs(3600);

/// A version that did not fit. It is fetched again only if something has changed.
pub(super) struct Misfit {
    target: ManifestReference,
    /// The error, and the size that it names.
    cause: CacheError,
    needed_bytes: u64,
    /// The free bytes with which another try may succeed.
    awaited_bytes: u64,
    /// Another snapshot may be a smaller route.
    snapshots: Vec<SnapshotReference>,
    retry_at: Duration,
}

impl Follower {
    /// Fails without a request if `target` did not fit, and there is neither more room nor another route.
    pub(super) async fn check_room(&self, entry: &LogEntry, target: &ManifestReference) -> Result<()> {
        let misfit = self.misfits.iter().find(|misfit| misfit.target == *target);
        let Some((misfit, directory)) = misfit.zip(self.loader.segments().state_directory()) else {
            return Ok(());
        };
        let is_new = |snapshot: &SnapshotReference| {
            snapshot.version <= target.version && !misfit.snapshots.contains(snapshot)
        };
        if self.now() >= misfit.retry_at
            || entry.snapshots.iter().any(is_new)
            || free_bytes(directory).await >= misfit.awaited_bytes
            || self.ask_to_release().await && free_bytes(directory).await >= misfit.awaited_bytes
        {
            return Ok(());
        }
        let Some(error) = directory.too_small(&misfit.cause, target.version, misfit.needed_bytes) else {
            return Ok(());
        };
        self.object(entry, target, &error);
        Err(error.into())
    }

    /// If `error` is a lack of space, remembers and reports that `target` does not fit. Returns the error for the caller.
    pub(super) async fn note_misfit(
        &mut self,
        entry: &LogEntry,
        target: &ManifestReference,
        error: Error,
    ) -> Error {
        let Some(directory) = self.loader.segments().state_directory() else { return error };
        let needed_bytes = match error.downcast_ref() {
            Some(CacheError::TooSmall { needed_bytes, .. }) => *needed_bytes,
            _ => self.loaded.as_ref().map_or(0, |loaded| loaded.state.disk_bytes()),
        };
        let too_small = || directory.too_small(&error, target.version, needed_bytes);
        let Some((cause, error)) = too_small().zip(too_small()) else { return error };
        let free = free_bytes(directory).await;
        // The size is an estimate. If it was too low, the ups and downs of a shared disk must not cause a download each.
        // A garbage collector may have unmapped files only just now, which is worth one more try.
        let is_collected =
            self.remote.is_some() || self.listeners.any(|listener| listener.release().is_some());
        let is_late = is_collected && self.misfits.iter().all(|misfit| misfit.target != *target);
        let awaited_bytes = if free < needed_bytes || is_late {
            needed_bytes
        } else {
            free.saturating_add(needed_bytes / 4 + 1)
        };
        self.object(entry, target, &cause);
        let (snapshots, retry_at) = (entry.snapshots.clone(), self.now() + RETRY);
        self.misfits.retain(|misfit| misfit.target != *target);
        self.misfits
            .insert(0, Misfit { target: *target, cause, needed_bytes, awaited_bytes, snapshots, retry_at });
        self.misfits.truncate(MISFITS);
        error.into()
    }

    /// Withdraws the objection to a version that fits after all. An earlier process with a lower limit may have left it in the journal.
    pub(super) fn note_fit(&mut self, target: &ManifestReference) {
        self.misfits.retain(|misfit| misfit.target != *target);
        self.membership.iter().for_each(|membership| membership.withdraw_refusal(target.version));
    }

    fn object(&self, entry: &LogEntry, target: &ManifestReference, error: &CacheError) {
        self.meet(entry.dataset, target);
        if let Some(membership) = &self.membership {
            let (version, message) = (target.version, error.to_string());
            membership.note(entry.dataset, Trouble { version, kind: TroubleKind::Refused, message });
        }
    }

    /// Frees the kept states if `error` is that of a full disk, so that their sections can be evicted. Returns whether another try may succeed.
    ///
    /// `freed` is the count of the reaper from before the failed try, because its task may have made room since.
    /// A program with a garbage collector is asked to free its states too, unless the caller `has_asked` it after an earlier try.
    pub(in crate::consumer) async fn make_room(
        &mut self,
        error: &Error,
        freed: usize,
        has_asked: &mut bool,
    ) -> bool {
        let of_index = error.downcast_ref().and_then(IndexError::of_cache);
        if !is_shortage(error) && !of_index.is_some_and(|error| is_shortage(error)) {
            return false;
        }
        let kept = self.kept.clear();
        let has_kept = !kept.is_empty();
        if has_kept {
            tracing::info!(
                states = kept.len(),
                "dropping the kept states, because the disk of the state directory is full"
            );
        }
        // The task of the reaper would free them too late for the next try.
        let held = workers::run(move || {
            let held = kept
                .into_iter()
                .filter_map(|kept| (Arc::strong_count(&kept.state) > 1).then_some(kept.state));
            held.collect::<Vec<_>>()
        });
        held.await.into_iter().for_each(|state| self.reaper.retire(state));
        self.reaper.free().await;
        let has_freed = self.reaper.freed() != freed || has_kept;
        !std::mem::replace(has_asked, true) && self.ask_to_release().await || has_freed
    }

    async fn ask_to_release(&self) -> bool {
        if let Some(collection) = self.listeners.find_map(<dyn RefreshListener>::release) {
            collection.await;
            self.reaper.free().await;
            return true;
        }
        let Some(remote) = &self.remote else { return false };
        remote.release().await
    }

    /// Replaces the `error` of indexing `state` on a full disk by one with a size. Indexes are rarely larger than their records.
    pub(super) fn with_needed_bytes(&self, error: IndexError, state: &State) -> Error {
        let place = self.loader.segments().state_directory().zip(error.of_cache());
        let too_small = place.and_then(|(directory, cause)| {
            directory.too_small(cause, state.version(), 2 * state.memory_bytes())
        });
        too_small.map_or_else(|| error.into(), Error::from)
    }

    /// Tells whether [`Follower::keep_only_last`] would drop a state.
    pub(in crate::consumer) fn keeps_several(&self) -> bool {
        self.kept.len() > 1
    }

    /// Drops the kept states, except for the one to which a rollback would lead.
    pub(in crate::consumer) fn keep_only_last(&mut self) {
        self.kept.take_older().into_iter().for_each(|older| self.reaper.retire(older.state));
    }
}

async fn free_bytes(directory: &StateDirectory) -> u64 {
    let directory = directory.clone();
    workers::run(move || directory.room()).await
}
