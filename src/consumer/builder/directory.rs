//! Opens the state directory of a consumer whose program has not chosen one.
//!
//! Up to release 0.2.3, such a consumer ignored `HOLLOWCAST_STATE_DIR` and used the user's cache. A service may
//! therefore run with a variable that was meant for other programs, or have its only state in that *former* directory.

use std::path::{Path, PathBuf};

use super::ConsumerBuilder;
use super::settings::Storage;
use crate::cache::{Memory, Provenance, Records, SegmentStore, StateDirectory};
use crate::consumer::follower::is_key_of_ring;
use crate::error::Result;

impl ConsumerBuilder {
    /// Opens the store for sections, and falls back on the former directory if the service depends on it.
    pub(super) fn open_segments(&self, storage: &Storage) -> Result<SegmentStore> {
        let Storage { memory, former, options, limit } = storage;
        let open = |memory: &Memory| memory.open_with_limit(&self.dataset, options.clone(), *limit);
        let (Memory::Mapped(Some(named)), Some(former)) = (memory, former) else { return open(memory) };
        let opened = open(memory);
        let has_state = |path: &PathBuf| self.has_state_in(path, storage);
        if opened.is_ok() && (has_state(named) || !has_state(former)) {
            return opened;
        }
        let Ok(segments) = open(&Memory::Mapped(Some(former.clone()))) else { return opened };
        let (named, former) = (named.display(), former.display());
        if let Err(error) = opened {
            tracing::warn!(
                %error,
                "using the state directory {former}, because HOLLOWCAST_STATE_DIR names {named}, which cannot be written"
            );
        } else {
            tracing::warn!(
                "using the state directory {former}, because it has a state of {} and {named} has none; to use \
                 HOLLOWCAST_STATE_DIR, delete {former} and restart while the store is available",
                self.dataset.name()
            );
        }
        Ok(segments)
    }

    /// Tells whether the directory at `path` has a record that this consumer could start from. It creates nothing.
    fn has_state_in(&self, path: &Path, storage: &Storage) -> bool {
        let search = || -> Result<bool> {
            let directory = StateDirectory::for_reading(path, &self.dataset, storage.options.clone())?;
            let url = self.dataset.identity();
            let Some(dataset) = directory.dataset_at(&url)? else { return Ok(false) };
            let records = Records { directory: &directory, url: &url, dataset };
            let states = [records.states(Provenance::Own)?, records.states(Provenance::Unknown)?];
            Ok(states.iter().flatten().any(|state| is_key_of_ring(&state.ring, &self.identity.ring)))
        };
        search().unwrap_or(false)
    }
}
