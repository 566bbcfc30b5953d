//! The record of the last served state on the host, for the next start (keeps semantics 24).

use super::Follower;
use crate::cache::ServedState;
use crate::error::{Error, Result};
use crate::loader::{Loaded, VersionLoader};
use crate::log::Tail;
use crate::log::position::LogPosition;
use crate::workers;

impl Follower {
    /// Loads the state that the host served last, if the state directory has all of its chosen types.
    pub(in crate::consumer) async fn warm_start(&mut self) -> Result<()> {
        let (loader, ring) = (self.loader.clone(), self.ring.clone());
        let Some((current, loaded)) = workers::run(move || last_served(&loader, &ring)).await? else {
            return Ok(());
        };
        self.loaded = Some(Loaded { state: self.indexed(loaded.state).await?, ..loaded });
        self.position = LogPosition::at(current.sequence);
        self.confirmed_at = current.confirmed_at;
        self.tail = Tail::resume(self.loader.dataset().clone(), current.sequence);
        Ok(())
    }

    /// Records the current state, so that the next start needs no network.
    ///
    /// A consumer's own pin ends with its process, so a state that it led to is not recorded. A failure only costs the next start its shortcut.
    pub(in crate::consumer) async fn record(&self) {
        let follows_log = self.pinned.is_none() && !self.position.is_pinned();
        if let Some(loaded) = self.loaded.as_ref().filter(|_| follows_log)
            && let Err(error) =
                self.loader.record(loaded, &self.ring, self.position.followed(), self.confirmed_at).await
        {
            tracing::warn!(%error, "the current state cannot be recorded in the state directory; the next start will fetch it");
        }
    }
}

/// Loads the newest usable record of a state that the host served to `ring`.
fn last_served(loader: &VersionLoader, ring: &str) -> Result<Option<(ServedState, Loaded)>> {
    let Some(directory) = loader.segments().state_directory() else { return Ok(None) };
    let Some(dataset) = directory.dataset_at(&loader.dataset().identity())? else { return Ok(None) };
    let currents = directory.served_states(dataset)?.into_iter();
    for current in currents.filter(|current| current.as_ref().map_or(true, |current| current.ring == ring)) {
        let reopened = current.map_err(Error::from).and_then(|current| {
            let loaded = loader.reopen(&current, true)?;
            Ok((current, loaded))
        });
        match reopened {
            Ok(served) => return Ok(Some(served)),
            Err(error) => tracing::info!(%error, "a recorded state cannot be used here"),
        }
    }
    Ok(None)
}
