//! Gives up kept states when space is short (keeps semantics 24).

use std::sync::Arc;

use super::Follower;
use crate::cache::is_shortage;
use crate::error::Error;
use crate::state::{IndexError, State};
use crate::workers;

impl Follower {
    /// Frees the kept states if `error` is that of a full disk, so that their sections can be evicted. Returns whether another try may succeed.
    pub(in crate::consumer) async fn make_room(&mut self, error: &Error) -> bool {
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
        self.reaper.free().await || has_kept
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
