//! Decides which recorded states belong to a URL (keeps semantics 35).
//!
//! A copy of a dataset has the same id, but its own history, so the name of a record ends with the hash of its URL.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::ServedState;
use super::file::read;
use crate::cache::{CacheError, Purpose, Reservations, SectionName, StateDirectory, old_names, temporary};
use crate::identifiers::{ContentHash, DatasetId};
use crate::schema::TypeFilter;

/// The recorded states of the dataset at one URL.
pub(crate) struct Records<'a> {
    pub(crate) directory: &'a StateDirectory,
    pub(crate) url: &'a str,
    pub(crate) dataset: DatasetId,
}

impl Records<'_> {
    /// Returns the readable states, the latest log entry first.
    pub(crate) fn states(&self) -> Result<Vec<ServedState>, CacheError> {
        let mut states: Vec<_> = self.paths()?.iter().filter_map(|path| self.read(path)).collect();
        states.sort_by_key(|state| Reverse(state.sequence));
        Ok(states)
    }

    /// Whether a consumer that loads exactly the types of `filter` has recorded a state for `ring`.
    pub(crate) fn has(&self, ring: &str, filter: &TypeFilter) -> bool {
        self.path(ring, filter).exists()
    }

    /// Records the state of a consumer that loads the types of `filter`, unless that of a later entry is recorded.
    ///
    /// The version that was recorded before stays reserved, so that a rollback finds its sections.
    pub(crate) fn write(&self, state: &ServedState, filter: &TypeFilter) -> Result<(), CacheError> {
        let Self { directory, url, dataset } = *self;
        let is_new_url = directory.dataset_at(url)? != Some(dataset);
        let replaced = directory.write_unless_older(&self.path(&state.ring, filter), state)?;
        if let Some(previous) = replaced.filter(|old| old.manifest != state.manifest && !old.is_fallback()) {
            let purpose = Purpose::Previous { ring: state.ring.clone() };
            Reservations::of(directory, url, filter).write(&purpose, previous.sections());
        }
        // The note of the dataset comes last, because a start that finds it expects a record.
        if is_new_url { directory.note_dataset_at(url, dataset) } else { Ok(()) }
    }

    /// Marks the record of `ring` as used, if there is one.
    pub(crate) fn renew(&self, ring: &str, filter: &TypeFilter) {
        fs::File::open(self.path(ring, filter)).iter().for_each(old_names::renew);
    }

    /// Deletes the records of this URL for which `is_lost` holds, whatever their ring and types.
    pub(crate) fn forget(&self, is_lost: impl Fn(&ServedState) -> bool) -> Result<(), CacheError> {
        for path in self.paths()? {
            if self.read(&path).is_some_and(|state| is_lost(&state)) {
                delete(&path)?;
            }
        }
        Ok(())
    }

    /// Deletes the records of any URL for which `is_obsolete` holds, unless all their sections are in use. Returns whether there were any.
    ///
    /// `is_obsolete` also learns whether the record is of this URL.
    pub(crate) fn forget_unused(
        &self,
        is_obsolete: impl Fn(&ServedState, bool) -> bool,
    ) -> Result<bool, CacheError> {
        let mut has_deleted = false;
        for path in self.directory.served_state_paths_of(self.dataset)? {
            if let Some(state) = self.read(&path)
                && is_obsolete(&state, self.is_own(&path))
                && state.sections().any(|name| self.is_unused(name))
            {
                delete(&path)?;
                has_deleted = true;
            }
        }
        Ok(has_deleted)
    }

    /// Tells whether `condition` holds for a record of any URL. Its second argument says whether the record is of this one.
    pub(crate) fn any(&self, condition: impl Fn(&ServedState, bool) -> bool) -> Result<bool, CacheError> {
        let paths = self.directory.served_state_paths_of(self.dataset)?;
        Ok(paths.iter().any(|path| self.read(path).is_some_and(|state| condition(&state, self.is_own(path)))))
    }

    /// Tells whether no process maps a section. A record names packed rows even if its process maps their plain form.
    fn is_unused(&self, name: SectionName) -> bool {
        let path = |name| self.directory.segment_path(name);
        let other_form = || self.directory.other_form(name).map(path).filter(|other| other.exists());
        temporary::is_unlocked(&path(name)) && other_form().is_none_or(|other| temporary::is_unlocked(&other))
    }

    fn path(&self, ring: &str, filter: &TypeFilter) -> PathBuf {
        with_url(&self.directory.served_state_path(self.dataset, ring, filter), self.url)
    }

    fn paths(&self) -> Result<Vec<PathBuf>, CacheError> {
        let mut paths = self.directory.served_state_paths_of(self.dataset)?;
        paths.retain(|path| self.is_own(path));
        Ok(paths)
    }

    fn is_own(&self, path: &Path) -> bool {
        path == with_url(path, self.url)
    }

    fn read(&self, path: &Path) -> Option<ServedState> {
        let found =
            read(path).inspect_err(|error| tracing::info!(%error, "a recorded state cannot be used here"));
        found.ok()?.filter(|state| state.dataset == self.dataset)
    }
}

fn delete(path: &Path) -> Result<(), CacheError> {
    match fs::remove_file(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(CacheError::io("delete", path, source))
        }
        _ => Ok(()),
    }
}

fn with_url(path: &Path, url: &str) -> PathBuf {
    path.with_extension(ContentHash::of(url.as_bytes()).to_string())
}
