//! Drops the rows of deleted versions from the state directory, while refreshes and readers continue (keeps semantics 14).

use super::{RefreshListener, Shared};
use crate::loader::{Cutoff, DueTables, Purger};

impl Shared {
    /// Tells whether retention has deleted a version, of which the state directory may have rows.
    pub(super) fn has_deleted_versions(&self) -> bool {
        self.compactor.loader.segments().state_directory().is_some()
            && self.entry.load().as_ref().is_some_and(|entry| !entry.floor.is_none())
    }

    pub(super) async fn purge(&self, purger: &mut Purger) {
        let turn = self.compactor.turn.lock().await;
        let Some(cutoff) = self.follower.lock().await.drop_deleted_states() else { return };
        if cutoff.needs_compaction
            && let Err(error) = self.compact_with_room(DueTables::WithRowsBelow(cutoff.floor)).await
        {
            Purger::warn(&error);
        }
        drop(turn);
        self.free_retired_states(cutoff).await;
        match purger.sweep(&self.compactor.loader, cutoff).await {
            // Another process may have written the deleted record in place of that of this one.
            Ok(true) => self.follower.lock().await.record().await,
            Ok(false) => (),
            Err(error) => return Purger::warn(&error),
        }
        if !self.reaper.holds(|state| cutoff.drops(state)) {
            self.compactor.loader.note_purge(cutoff).await;
        }
    }

    /// Purges if the floor has risen since the host last did so. A short job ends before the scheduler would.
    pub(super) async fn purge_at_start(&self) {
        let Ok(mut purger) = Purger::new(&self.compactor.loader) else { return };
        // The states from before a compaction stay until the purge after it.
        for _ in 0..2 {
            if self.entry.load_full().is_some_and(|entry| self.compactor.loader.is_purge_pending(&entry)) {
                self.purge(&mut purger).await;
            }
        }
    }

    /// A program with a garbage collector may hold old states without using them.
    async fn free_retired_states(&self, cutoff: Cutoff) {
        self.reaper.free().await;
        if self.reaper.holds(|state| cutoff.drops(state))
            && let Some(collection) = self.listeners.find_map(<dyn RefreshListener>::release)
        {
            collection.await;
            self.reaper.free().await;
        }
    }
}
