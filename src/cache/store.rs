//! Storage of sections: a state directory or the heap.

use std::io::Write;
use std::path::PathBuf;

use super::options::limit_of_process;
use super::{
    CacheError, PendingSeal, SectionName, SectionWriter, StateDirectory, StateDirectoryOptions,
    UnsealedSection,
};
use crate::environment::Environment;
use crate::identifiers::ContentHash;
use crate::segment::Segment;

/// Patches of at most this length arrive with the header of their blob, so a file would cost time and save no request.
const SMALL_PATCHES_BYTES: u64 = 32 << 10;

/// The kind of memory for a dataset.
#[derive(Clone, Debug)]
pub enum Memory {
    /// Files of the state directory at this path, mapped and shared by all processes of the host. `None` is the default path.
    Mapped(Option<PathBuf>),
    /// The heap of the process. A restart fetches all sections again.
    Heap,
}

impl Default for Memory {
    fn default() -> Self {
        Self::Mapped(None)
    }
}

impl Memory {
    /// Opens a store for sections. `options` apply to a state directory.
    ///
    /// # Errors
    /// [`CacheError`] if the state directory cannot be used.
    pub fn open(
        &self,
        options: StateDirectoryOptions,
        environment: &Environment,
    ) -> Result<SegmentStore, CacheError> {
        self.open_within(options, environment, limit_of_process())
    }

    pub(super) fn open_within(
        &self,
        options: StateDirectoryOptions,
        environment: &Environment,
        limit: Option<u64>,
    ) -> Result<SegmentStore, CacheError> {
        let Self::Mapped(path) = self else { return Ok(SegmentStore::heap()) };
        // Without a home folder, the variable also applies to producers and tools.
        let of_host = |error| crate::identity::variable("HOLLOWCAST_STATE_DIR").map(Into::into).ok_or(error);
        let path = path.clone().map_or_else(StateDirectory::default_path, Ok).or_else(of_host)?;
        Ok(SegmentStore::mapped(StateDirectory::open_within(path, options, environment.clone(), limit)?))
    }
}

/// Stores sections in a state directory or on the heap. Cheap to clone.
#[derive(Clone, Debug)]
pub struct SegmentStore {
    directory: Option<StateDirectory>,
    finds_sections: bool,
}

impl SegmentStore {
    /// Stores sections as mapped files of `directory`.
    #[must_use]
    pub fn mapped(directory: StateDirectory) -> Self {
        Self { directory: Some(directory), finds_sections: true }
    }

    /// Never finds a section that is stored already, so that every section is fetched and verified.
    #[must_use]
    pub fn without_reuse(self) -> Self {
        Self { finds_sections: false, ..self }
    }

    /// Stores sections on the heap. They are never found again.
    #[must_use]
    pub fn heap() -> Self {
        Self { directory: None, finds_sections: false }
    }

    /// Returns the state directory, if there is one.
    #[must_use]
    pub fn state_directory(&self) -> Option<&StateDirectory> {
        self.directory.as_ref()
    }

    /// Returns a verified section; see [`StateDirectory::find`].
    ///
    /// # Errors
    /// As [`StateDirectory::find`].
    pub fn find(&self, name: &SectionName) -> Result<Option<Segment>, CacheError> {
        self.reusable().map_or(Ok(None), |directory| directory.find(name))
    }

    /// Returns a section that has to be verified; see [`StateDirectory::find_unsealed`].
    ///
    /// # Errors
    /// As [`StateDirectory::find`].
    pub fn find_unsealed(&self, name: &SectionName) -> Result<Option<UnsealedSection>, CacheError> {
        self.reusable().map_or(Ok(None), |directory| directory.find_unsealed(name))
    }

    /// Returns a section whose hash is right, with a seal if it has not been verified yet.
    pub(crate) fn find_sealed_or_not(
        &self,
        name: &SectionName,
    ) -> Result<Option<(Segment, Option<PendingSeal>)>, CacheError> {
        if let Some(sealed) = self.find(name)? {
            return Ok(Some((sealed, None)));
        }
        let unsealed = self.find_unsealed(name)?.map(UnsealedSection::split);
        Ok(unsealed.map(|(segment, seal)| (segment, Some(seal))))
    }

    /// Returns the store for a patches section of `length` bytes, which is needed only until it is expanded.
    pub(crate) fn for_patches(&self, length: u64) -> Self {
        if length <= SMALL_PATCHES_BYTES { Self::heap() } else { self.clone() }
    }

    /// Returns the state directory, if sections are looked for in it.
    pub(crate) fn reusable(&self) -> Option<&StateDirectory> {
        self.directory.as_ref().filter(|_| self.finds_sections)
    }

    /// Stores a section that this process has built, unless it is there already. Such a section needs no verification, so it is sealed at once.
    pub(crate) fn store(&self, bytes: &[u8]) -> Result<(SectionName, Segment), CacheError> {
        let name = self
            .directory
            .as_ref()
            .map_or_else(|| SectionName::of(bytes), |directory| directory.name_of(bytes));
        self.store_as(name, bytes)
    }

    /// As [`SegmentStore::store`], for bytes whose hash is known.
    pub(crate) fn store_hashed(
        &self,
        bytes: &[u8],
        hash: ContentHash,
    ) -> Result<(SectionName, Segment), CacheError> {
        match self.directory.as_ref().is_some_and(StateDirectory::is_signed) {
            true => self.store(bytes),
            false => self.store_as(SectionName { hash, length: bytes.len() as u64 }, bytes),
        }
    }

    fn store_as(&self, name: SectionName, bytes: &[u8]) -> Result<(SectionName, Segment), CacheError> {
        if let Some(segment) = self.find(&name)? {
            return Ok((name, segment));
        }
        let mut writer = self.create(name.length)?;
        writer.write_all(bytes).map_err(CacheError::of_section)?;
        let (segment, seal) = writer.finish(Some(name))?.split();
        seal.seal_if_possible();
        Ok((name, segment))
    }

    /// Starts a section of at most `expected_length` bytes.
    ///
    /// # Errors
    /// As [`StateDirectory::create`]; [`CacheError::Memory`] on the heap.
    pub fn create(&self, expected_length: u64) -> Result<SectionWriter, CacheError> {
        match &self.directory {
            Some(directory) => directory.create(expected_length),
            None => SectionWriter::to_heap(expected_length),
        }
    }
}
