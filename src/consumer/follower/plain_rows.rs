//! Gives up the plain rows that searches have added to packed ones, when the disk is full (keeps semantics 24).

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Follower;
use crate::consumer::Compacted;
use crate::error::Error;
use crate::state::State;
use crate::workers;

/// Running searches get this time to let go of the plain rows.
const READER_TIMEOUT: Duration = Duration::from_secs(3);
/// Readers do not announce that they have dropped a state.
const READER_POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Follower {
    /// Replaces the current state by one without optional plain rows. Returns whether it has done so.
    pub(super) fn drop_plain_rows(&mut self) -> BoxFuture<'_, bool> {
        async move {
            let loaded = self.loaded.as_ref().filter(|_| self.loader.plain_rows_are_optional());
            let Some(old) = loaded.map(|loaded| Arc::clone(&loaded.state)) else { return false };
            old.pause_unpacking();
            let types = old.types_with_optional_plain_rows();
            // A running check holds the base anyway, and reading a truncated file would end the process.
            if types.is_empty() || old.unchecked_snapshot().is_some() || !old.is_intact() {
                return false;
            }
            let (started, indexer, replaced) = (self.now(), self.indexer.clone(), Arc::downgrade(&old));
            let reopen = move || Ok::<_, Error>(indexer.index(&old.without_optional_plain_rows()?, &[old])?);
            let state = match workers::run(reopen).await {
                Ok(state) => state,
                Err(error) => {
                    tracing::warn!(%error, "cannot drop the plain rows to make room");
                    return false;
                }
            };
            tracing::warn!(
                ?types,
                "dropping plain rows, because disk space or open files are short; searches will be slower"
            );
            let version = state.version();
            self.replace_compacted(Arc::clone(&state));
            if let Some(shared) = self.shared.upgrade() {
                shared.state.store(state);
            }
            // Programs that keep the current state fetch it again after a compaction.
            let compacted = Compacted { version, types, elapsed: self.now().saturating_sub(started) };
            self.listeners.tell(|listener| listener.compacted(&compacted));
            self.free_old_states().await;
            self.ask_to_release().await;
            self.wait_until_freed(&replaced).await;
            self.oversized.expect_room_soon(self.now());
            true
        }
        .boxed()
    }

    async fn wait_until_freed(&self, state: &Weak<State>) {
        let deadline = self.now() + READER_TIMEOUT;
        // One reference is that of the reaper.
        while state.strong_count() > 1 && self.now() < deadline {
            self.loader.dataset().environment().clock.sleep(READER_POLL_INTERVAL).await;
        }
        self.reaper.free().await;
    }
}
