//! What a consumer does when its disk is full (keeps semantics 24: the old version stays in use).
//!
//! Refreshes, compactions and packing all run in [`with_room`], which gives up old states for them. A version that
//! does not fit even then is refused, until [`OversizedVersions`](super::OversizedVersions) allows another try.
//! Unused files are evicted one layer below, by the state directory.
//!
//! Old states also hold open files and mappings, so a lack of those frees them too.

use std::borrow::BorrowMut;
use std::sync::Arc;

use tokio::sync::Mutex;

use super::Follower;
use super::oversized::FailedLoad;
use crate::cache::{CacheError, StateDirectory, is_at_process_limit, is_shortage};
use crate::consumer::RefreshListener;
use crate::consumer::reaper::Reaper;
use crate::error::{Error, Result};
use crate::fleet::{Trouble, TroubleKind};
use crate::format::ManifestReference;
use crate::log::LogEntry;
use crate::state::{IndexError, State};
use crate::workers;

/// Runs `work`. If it fails for lack of space or of files, frees old states and runs it again, for as long as that frees any.
///
/// The follower is locked only between two tries, so `work` may lock it too.
pub(in crate::consumer) async fn with_room<T, Try: Future<Output = Result<T>>>(
    follower: &Mutex<impl BorrowMut<Follower>>,
    reaper: &Reaper<State>,
    mut work: impl FnMut() -> Try,
) -> Result<T> {
    let mut is_first_try = true;
    loop {
        // The task of the reaper may make room while the work runs.
        let freed_before = reaper.freed();
        let error = match work().await {
            Err(error) if is_lack_of_room(&error) => error,
            done => return done,
        };
        let mut locked = follower.lock().await;
        let follower: &mut Follower = (*locked).borrow_mut();
        let had_kept_states = follower.free_old_states().await;
        let has_freed = had_kept_states || reaper.freed() != freed_before;
        // Nothing shows whether a garbage collection has freed a state, so the program is asked only once.
        let has_collected = is_first_try && follower.ask_to_release().await;
        if !has_freed && !has_collected {
            return Err(error);
        }
        is_first_try = false;
    }
}

fn is_lack_of_room(error: &Error) -> bool {
    let of_index = error.downcast_ref().and_then(IndexError::of_cache);
    let is_lack =
        |error: &(dyn std::error::Error + 'static)| is_shortage(error) || is_at_process_limit(error);
    is_lack(error) || of_index.is_some_and(|error| is_lack(error))
}

impl Follower {
    /// Fails without a request if `target` did not fit, and there is neither more room nor another route.
    pub(super) async fn check_room(&mut self, entry: &LogEntry, target: &ManifestReference) -> Result<()> {
        let waiting = self.oversized.waiting_for_room(target, &entry.snapshots, self.now());
        let Some((version, directory)) = waiting.zip(self.loader.segments().state_directory()) else {
            return Ok(());
        };
        if version.may_fit(free_bytes(directory).await) {
            return Ok(());
        }
        if self.ask_to_release().await && version.may_fit(free_bytes(directory).await) {
            return Ok(());
        }
        let FailedLoad { cause, needed_bytes, .. } = &version.load;
        let Some(error) = directory.too_small(cause, target.version, *needed_bytes) else { return Ok(()) };
        self.report_no_room(entry, target, &error);
        Err(error.into())
    }

    /// If `error` is a lack of space, remembers and reports that `target` does not fit. Returns the error for the caller.
    pub(super) async fn note_oversized(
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
        let free_bytes = free_bytes(directory).await;
        let has_garbage_collector =
            self.remote.is_some() || self.listeners.any(|listener| listener.release().is_some());
        self.report_no_room(entry, target, &cause);
        let (snapshots, at) = (entry.snapshots.clone(), self.now());
        let load = FailedLoad { target: *target, cause, needed_bytes, free_bytes, snapshots, at };
        self.oversized.remember(load, has_garbage_collector);
        error.into()
    }

    /// Withdraws the objection to a version that fits after all. An earlier process with a lower limit may have left it in the journal.
    pub(super) fn note_fit(&mut self, target: &ManifestReference) {
        self.oversized.forget(target);
        self.membership.iter().for_each(|membership| membership.withdraw_refusal(target.version));
    }

    fn report_no_room(&self, entry: &LogEntry, target: &ManifestReference, error: &CacheError) {
        self.note_attempt(entry.dataset, target);
        if let Some(membership) = &self.membership {
            let (version, message) = (target.version, error.to_string());
            membership.note(entry.dataset, Trouble { version, kind: TroubleKind::Refused, message });
        }
    }

    /// Frees the kept and the retired states, so that their sections can be evicted. Returns whether any were kept.
    pub(super) async fn free_old_states(&mut self) -> bool {
        let kept = self.kept.clear();
        let has_kept = !kept.is_empty();
        if has_kept {
            tracing::info!(
                states = kept.len(),
                "dropping the kept states, because disk space or open files are short"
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
        has_kept
    }

    /// Asks a program with a garbage collector to free the states that it no longer uses. Returns whether it has tried.
    pub(super) async fn ask_to_release(&self) -> bool {
        if let Some(collection) = self.listeners.find_map(<dyn RefreshListener>::release) {
            collection.await;
            self.reaper.free().await;
            return true;
        }
        let Some(remote) = &self.remote else { return false };
        remote.release().await;
        true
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
