//! Takes the files that a consumer of packed rows does not read out of the page cache.
//!
//! These are plain rows, but also old bases and patches. The system would keep them until memory is short, and monitoring would count them.

use std::collections::HashSet;
use std::fs::File;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use super::space::is_in_memory;
use super::{SectionName, StateDirectory};
use crate::segment::{MappedFile, Segment, release_file};

/// The files that were mapped through one [`StateDirectory`] and its clones, if it [tracks](StateDirectory::track_files) them.
#[derive(Debug, Default)]
pub(super) struct Mappings(Mutex<Option<Vec<Mapping>>>);

type Mapping = (SectionName, Weak<MappedFile>);

impl Mappings {
    pub(super) fn add(&self, name: SectionName, segment: &Segment) {
        if let Some((all, file)) = self.lock().as_mut().zip(segment.file()) {
            all.push((name, Arc::downgrade(file)));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Vec<Mapping>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A file whose pages are not needed. It may still be mapped.
pub(crate) struct IdleFile(PathBuf, Weak<MappedFile>);

impl IdleFile {
    /// Removes the pages from memory. This may wait for the disk.
    pub(crate) fn release(&self) {
        match self.1.upgrade() {
            Some(mapped) => mapped.release(),
            None => File::open(&self.0).iter().for_each(|file| release_file(file, false)),
        }
    }
}

impl StateDirectory {
    /// Remembers the files that are mapped from now on, for [`StateDirectory::idle_files`].
    pub(crate) fn track_files(&self) {
        self.mappings().lock().get_or_insert_default();
    }

    /// Reverses [`StateDirectory::track_files`].
    pub(crate) fn stop_tracking_files(&self) {
        *self.mappings().lock() = None;
    }

    /// Tells whether the directory is on tmpfs, whose pages cannot leave memory.
    pub(crate) fn is_in_memory(&self) -> bool {
        is_in_memory(self.path())
    }

    /// Returns the tracked files except the `needed` ones. A file that is no longer mapped is returned once.
    pub(crate) fn idle_files<'s>(&self, needed: impl Iterator<Item = &'s Segment>) -> Vec<IdleFile> {
        let needed: HashSet<_> = needed.filter_map(Segment::file).map(Arc::as_ptr).collect();
        let is_needed = |file: &Weak<MappedFile>| {
            needed.contains(&file.as_ptr())
                || file.upgrade().is_some_and(|file| file.is_lent.load(Ordering::Relaxed))
        };
        let mut all = self.mappings().lock();
        let Some(all) = all.as_mut() else { return Vec::new() };
        // A file can have several mappings.
        let needed: HashSet<_> =
            all.iter().filter(|(_, file)| is_needed(file)).map(|(name, _)| *name).collect();
        let mut idle = Vec::new();
        all.retain(|(name, file)| {
            if !needed.contains(name) {
                idle.push(IdleFile(self.segment_path(*name), Weak::clone(file)));
            }
            file.strong_count() > 0
        });
        idle
    }
}
