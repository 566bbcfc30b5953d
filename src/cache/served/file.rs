//! The files in `current/`.
//!
//! The hash in the name of a file covers a zero byte, the ring and a line feed, unless the ring is "". Then it covers
//! each chosen type and a line feed, in ascending order. Then, if there is a part, it covers for each partial type a zero
//! byte, the type, a space, the part and a line feed. Fingerprints in a file are 16 bytes, little-endian.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::ServedState;
use crate::cache::error::if_usable;
use crate::cache::{CacheError, SectionName, StateDirectory};
use crate::identifiers::{ContentHash, DatasetId, Sequence};
use crate::schema::TypeFilter;

impl StateDirectory {
    /// Returns the last served states of `dataset`, one for each URL, ring and choice of types, the latest log entry first. Their sections may have been
    /// evicted.
    ///
    /// Damaged files follow as [`CacheError::ServedState`], and unreadable ones with their errors.
    ///
    /// # Errors
    /// [`CacheError`] if this process cannot open another file.
    pub fn served_states(
        &self,
        dataset: DatasetId,
    ) -> Result<Vec<Result<ServedState, CacheError>>, CacheError> {
        let mut states = Vec::new();
        for path in self.served_state_paths_of(dataset)? {
            match read(&path) {
                Err(error) => states.push(Err(error)),
                // Another dataset can only be found if a file was renamed by hand.
                Ok(found) => states.extend(found.filter(|state| state.dataset == dataset).map(Ok)),
            }
        }
        states.sort_by_key(|state| Reverse(state.as_ref().map_or(Sequence(0), |state| state.sequence)));
        Ok(states)
    }

    /// Records `state`, the state of a consumer that loads the types of `filter`. Readers get the old or the new state.
    ///
    /// A lagging process does not overwrite the state of a newer log entry.
    ///
    /// # Errors
    /// [`CacheError`] if the file cannot be written. The old state is kept then.
    pub fn write_served_state(&self, state: &ServedState, filter: &TypeFilter) -> Result<(), CacheError> {
        self.write_unless_older(&self.served_state_path(state.dataset, &state.ring, filter), state).map(drop)
    }

    /// Returns the state that was replaced.
    pub(super) fn write_unless_older(
        &self,
        path: &Path,
        state: &ServedState,
    ) -> Result<Option<ServedState>, CacheError> {
        let known = read(path).ok().flatten().filter(|known| known.dataset == state.dataset);
        if known.as_ref().is_some_and(|known| known.sequence > state.sequence) {
            return Ok(None);
        }
        self.ensure_exists()?;
        self.write_file(path, &state.encode())?;
        Ok(known)
    }

    /// Returns the sections that the readable records name. Fails if this process cannot open another file.
    ///
    /// No consumer starts from the record of a dataset that was deleted and created again, so that record is left out.
    pub(in crate::cache) fn recorded_sections(&self) -> Result<HashSet<SectionName>, CacheError> {
        let mut sections = HashSet::new();
        for path in self.served_state_paths()? {
            let bytes = if_usable("read", &path, fs::read(&path))?.unwrap_or_default();
            if let Ok(state) = ServedState::decode(&bytes)
                && !path.extension().is_some_and(|url_hash| self.is_replaced_at(url_hash, state.dataset))
            {
                sections.extend(state.sections());
            }
        }
        Ok(sections)
    }

    /// Returns the sections that a restart needs, of all datasets.
    pub(in crate::cache) fn needed_sections(&self) -> HashSet<SectionName> {
        let mut sections = HashSet::new();
        for path in self.served_state_paths().unwrap_or_default() {
            if let Ok(Some(state)) = read(&path) {
                sections.extend(state.sections());
                let shards = state.types.iter().flat_map(|recorded| &recorded.base);
                sections.extend(shards.filter_map(|shard| self.other_form(shard.rows)));
            }
        }
        sections
    }

    pub(super) fn served_state_paths_of(&self, dataset: DatasetId) -> Result<Vec<PathBuf>, CacheError> {
        let (prefix, mut paths) = (dataset.to_string(), self.served_state_paths()?);
        paths.retain(|path| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix)));
        Ok(paths)
    }

    fn served_state_paths(&self) -> Result<Vec<PathBuf>, CacheError> {
        let folder = self.path().join("current");
        let entries =
            fs::read_dir(&folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        Ok(if_usable("list", &folder, entries)?.unwrap_or_default())
    }

    /// Returns the path of a record that names no URL.
    pub(super) fn served_state_path(&self, dataset: DatasetId, ring: &str, filter: &TypeFilter) -> PathBuf {
        let name = match (ring, filter.is_everything()) {
            ("", true) => dataset.to_string(),
            _ => format!("{dataset}-{}", ContentHash::of(choice_of(ring, filter).as_bytes())),
        };
        self.path().join("current").join(name)
    }
}

/// Returns a text that differs for each ring and each choice of types.
pub(in crate::cache) fn choice_of(ring: &str, filter: &TypeFilter) -> String {
    let mut choice = String::new();
    if !ring.is_empty() {
        choice.extend(["\0", ring, "\n"]);
    }
    for name in filter.chosen().into_iter().flatten() {
        choice.extend([name.as_str(), "\n"]);
    }
    if let Some(part) = filter.part() {
        choice.extend(filter.partial_types().map(|name| format!("\0{name} {part}\n")));
    }
    choice
}

pub(super) fn read(path: &Path) -> Result<Option<ServedState>, CacheError> {
    match fs::read(path) {
        Ok(bytes) => {
            let path = path.to_owned();
            ServedState::decode(&bytes).map(Some).map_err(|source| CacheError::ServedState { path, source })
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(CacheError::io("read", path, source)),
    }
}
