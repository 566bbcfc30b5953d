//! Finds damage in the files of sections (keeps semantics 24).
//!
//! A failing disk changes neither the size of a file nor its time of modification, so only the hash tells. Each file
//! is hashed when it is opened. A process hashes a mapped file again before it derives lasting data from it, and
//! before it blames the store for a wrong result.
//!
//! A damaged file is removed from the directory, and its mapping is marked. All states that share the mapping then
//! know that they must be loaded anew.

use std::fs::Metadata;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use rayon::prelude::*;

use super::error::if_usable;
use super::{CacheError, SectionName, SegmentStore, StateDirectory, temporary};
use crate::error::{Error, ErrorKind};
use crate::segment::{MappedFile, Segment};

/// The cause of the [`CacheError::Io`] for a damaged file.
#[derive(Debug, thiserror::Error)]
#[error("this file of the state directory was damaged, and has been removed")]
struct DamagedFile;

/// Tells whether a damaged file of this host is the cause of `error`.
pub(crate) fn is_damage(error: &Error) -> bool {
    let Some(CacheError::Io { source, .. }) = error.downcast_ref() else { return false };
    source.get_ref().is_some_and(<dyn std::error::Error + Send + Sync>::is::<DamagedFile>)
}

/// Mapped files that are due to be hashed again.
pub(crate) struct DueFiles {
    directory: StateDirectory,
    files: Vec<(SectionName, Arc<MappedFile>)>,
    /// When they were selected, on the monotonic clock.
    now: Duration,
}

impl DueFiles {
    /// Hashes the files side by side, so it must run on the threads of the workers.
    ///
    /// It fails if any file is damaged, but only after it has found all of them.
    pub(crate) fn recheck(self) -> Result<(), CacheError> {
        let Self { directory, files, now } = self;
        let damaged = files.into_par_iter().filter(|(name, file)| !directory.recheck(*name, file, now));
        damaged.map(|(name, _)| name).min().map_or(Ok(()), |name| {
            let source = io::Error::new(io::ErrorKind::InvalidData, DamagedFile);
            Err(CacheError::Io { action: "use", path: directory.segment_path(name), source })
        })
    }
}

impl SegmentStore {
    /// Selects the files of `segments` that are known to be damaged, that a cycle has read without reliable sums,
    /// or whose last hash is about `max_age` old. Returns `None` if there are none. This reads no file.
    pub(crate) fn due_files<'s>(
        &self,
        segments: impl Iterator<Item = &'s Segment>,
        max_age: Duration,
    ) -> Option<DueFiles> {
        let directory = self.state_directory()?;
        let now = directory.environment().clock.monotonic();
        let due = segments.filter_map(|segment| {
            let file = segment.file()?;
            let (hash, hashed_at) = file.last_hashed()?;
            // Files that were opened together become due at different times, so that no caller waits for all of them.
            let max_age = max_age * (256 + u32::from(hash.0[0])) / 512;
            let name = SectionName { hash, length: segment.section_bytes().len() as u64 };
            let is_due =
                file.is_damaged() || file.has_unproven_reads() || now.saturating_sub(hashed_at) >= max_age;
            is_due.then(|| (name, Arc::clone(file)))
        });
        let mut files: Vec<_> = due.collect();
        // The shards of other parts, and those without records, share their sections.
        files.sort_unstable_by_key(|(name, file)| (*name, Arc::as_ptr(file)));
        files.dedup_by_key(|(_, file)| Arc::as_ptr(file));
        (!files.is_empty()).then(|| DueFiles { directory: directory.clone(), files, now })
    }

    /// Runs [`DueFiles::recheck`] for the [due files](SegmentStore::due_files).
    pub(crate) fn recheck<'s>(
        &self,
        segments: impl Iterator<Item = &'s Segment>,
        max_age: Duration,
    ) -> Result<(), CacheError> {
        self.due_files(segments, max_age).map_or(Ok(()), DueFiles::recheck)
    }

    /// Hashes one section again, and tells whether it is still `name`.
    pub(crate) fn verify_hash(&self, name: SectionName, segment: &Segment) -> bool {
        let Some((directory, file)) = self.state_directory().zip(segment.file()) else { return true };
        directory.recheck(name, file, directory.environment().clock.monotonic())
    }

    /// If a start cannot reach its dataset, adds to its `error` that a damaged file kept it from the cached version.
    pub(crate) fn explain_failed_start(&self, error: Error) -> Error {
        let Some(path) = self.state_directory().and_then(StateDirectory::first_damaged_file) else {
            return error;
        };
        if !matches!(error.kind(), ErrorKind::Unavailable | ErrorKind::NotFound) {
            return error;
        }
        let path = path.display();
        let reason = format!(
            "; this start needs the store, because the cached file {path} was damaged; check the disk"
        );
        let message = error.message() + reason;
        error.with_message(message)
    }
}

impl StateDirectory {
    /// Tells whether `file` has the hash of `name`.
    pub(super) fn has_hash(&self, name: SectionName, file: &MappedFile) -> bool {
        tracing::trace!(section = %name, "hashing a section");
        file.read_once(|bytes| self.name_of(bytes)) == Some(name)
    }

    /// Removes the damaged `file` of a section, but not a good file that another process has put in its place.
    pub(super) fn remove_damaged(&self, name: SectionName, file: &Metadata) -> Result<(), CacheError> {
        let path = self.segment_path(name);
        tracing::warn!(path = %path.display(), "removing a damaged section from the state directory; check the disk");
        self.note_damaged_file(&path);
        if_usable("remove", &path, temporary::remove_same(&path, file)).map(drop)
    }

    /// Returns false if `file` is damaged.
    fn recheck(&self, name: SectionName, file: &MappedFile, now: Duration) -> bool {
        if file.is_damaged() {
            return false;
        }
        if file.prove_reads(|| self.has_hash(name, file)) {
            file.note_hashed(name.hash, now);
            return true;
        }
        file.mark_as_damaged();
        // If the file stays, the next process that opens it finds the damage too.
        let _ = file.metadata().map(|metadata| self.remove_damaged(name, &metadata));
        false
    }
}
