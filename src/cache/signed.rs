//! The folder `signed/`: a state directory of its own for processes with keys.
//!
//! Sections are shared by name. A process without keys could store a section whose hash is that of a signed one, so the names in this folder are
//! digests. It also has the position of the host in the log of each dataset.

use std::fs;
use std::path::{Path, PathBuf};

use super::{CacheError, Memory, SectionName, SegmentStore, StateDirectory, StateDirectoryOptions};
use crate::error::Result;
use crate::identifiers::ContentHash;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

pub(super) const SIGNED: &str = "signed";
const GENERATION: &str = "generation";

impl Memory {
    /// As [`Memory::open_for`], with this hard `limit` instead of the dataset's.
    pub(crate) fn open_with_limit(
        &self,
        dataset: &Dataset,
        options: StateDirectoryOptions,
        limit: Option<u64>,
    ) -> Result<SegmentStore> {
        let is_signed = dataset.checks_signatures()?;
        let segments = self.open_within(options, dataset.environment(), limit)?;
        match segments.state_directory().filter(|_| is_signed) {
            Some(directory) => Ok(SegmentStore::mapped(directory.open_signed()?)),
            None => Ok(segments),
        }
    }
}

/// Methods of [`Memory`] that only Hollowcast's own crates use.
pub trait OpenMemory {
    /// Opens the store for the sections of `dataset`, which depends on whether its signatures are checked.
    ///
    /// # Errors
    /// As [`Memory::open`] and [`Dataset::checks_signatures`].
    fn open_for(&self, dataset: &Dataset, options: StateDirectoryOptions) -> Result<SegmentStore>;
}

impl OpenMemory for Memory {
    fn open_for(&self, dataset: &Dataset, options: StateDirectoryOptions) -> Result<SegmentStore> {
        self.open_with_limit(dataset, options, dataset.store().state_sources().limit(None)?)
    }
}

impl StateDirectory {
    /// Returns the path that the user has configured.
    pub(crate) fn root(&self) -> &Path {
        self.path().parent().filter(|_| self.is_signed()).unwrap_or(self.path())
    }

    /// Returns the directory at [`StateDirectory::root`].
    pub(crate) fn whole(&self) -> Self {
        if self.is_signed() { self.twin() } else { self.clone() }
    }

    /// Returns what a path in this directory needs before it to be one in [`StateDirectory::root`].
    pub(crate) fn within_root(&self) -> &'static str {
        if self.is_signed() { "signed/" } else { "" }
    }

    /// Returns the size of the sections in `signed/` below this directory.
    pub(super) fn signed_bytes(&self) -> u64 {
        let files = fs::read_dir(self.path().join(SIGNED).join("segments")).into_iter().flatten().flatten();
        let names = files.filter_map(|file| SectionName::of_segment_file(file.file_name().to_str()?));
        names.map(|name| name.length).sum()
    }

    /// Forgets which sections were computed from others. Recipes contain fingerprints, for which a stolen key could have signed other records.
    pub(crate) fn forget_derived(&self) {
        for note in fs::read_dir(self.path().join("derived")).into_iter().flatten().flatten() {
            let _ = fs::remove_file(note.path());
        }
    }

    /// Returns the recorded position in the log of `dataset`.
    pub(crate) fn read_position(&self, dataset: &Dataset) -> Option<Vec<u8>> {
        fs::read(self.position_path(dataset)).ok()
    }

    /// Replaces the position if `replaces` holds for the recorded one.
    pub(crate) fn write_position(
        &self,
        dataset: &Dataset,
        position: &[u8],
        replaces: impl FnOnce(&[u8]) -> bool,
    ) -> Result<(), CacheError> {
        if self.read_position(dataset).is_some_and(|recorded| !replaces(&recorded)) {
            return Ok(());
        }
        self.write_in_positions(&self.position_path(dataset), position)
    }

    /// Returns the recorded generation of the mirror at `dataset`.
    pub(crate) fn read_generation(&self, dataset: &Dataset) -> Option<u64> {
        fs::read_to_string(self.position_path(dataset).with_extension(GENERATION)).ok()?.parse().ok()
    }

    /// Records the generation of the mirror at `dataset`, also in a directory without keys.
    pub(crate) fn write_generation(&self, dataset: &Dataset, generation: u64) -> Result<(), CacheError> {
        if self.read_generation(dataset) == Some(generation) {
            return Ok(());
        }
        let path = self.position_path(dataset).with_extension(GENERATION);
        self.write_in_positions(&path, generation.to_string().as_bytes())
    }

    fn write_in_positions(&self, path: &Path, bytes: &[u8]) -> Result<(), CacheError> {
        let folder = self.path().join("positions");
        if !folder.is_dir() {
            self.ensure_exists()?;
            self.create_folder(&folder)?;
        }
        self.write_file(path, bytes)
    }

    fn position_path(&self, dataset: &Dataset) -> PathBuf {
        self.path().join("positions").join(ContentHash::of(dataset.identity().as_bytes()).to_string())
    }
}
