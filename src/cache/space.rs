//! The space of the file system, which can end before the budget does.

use std::error::Error;
use std::io;
use std::path::Path;

use rustix::io::Errno;

use super::eviction::Unused;
use super::{CacheError, StateDirectory};
use crate::identifiers::Version;

/// Tells whether a full disk or an exhausted quota is the cause of `error`.
pub(crate) fn is_shortage(error: &(dyn Error + 'static)) -> bool {
    shortage_in(error).is_some()
}

/// Returns the shortage that is the cause of `error`, as the operating system reports it.
fn shortage_in(error: &(dyn Error + 'static)) -> Option<Errno> {
    let causes = std::iter::successors(Some(error), |error| (*error).source());
    let mut kinds = causes.filter_map(|cause| cause.downcast_ref::<io::Error>()).map(io::Error::kind);
    kinds.find_map(|kind| match kind {
        io::ErrorKind::StorageFull => Some(Errno::NOSPC),
        io::ErrorKind::QuotaExceeded => Some(Errno::DQUOT),
        _ => None,
    })
}

impl StateDirectory {
    /// Returns the error that `version` does not fit, if a full disk is the cause of `error`.
    pub(crate) fn too_small(
        &self,
        error: &(dyn Error + 'static),
        version: Version,
        needed_bytes: u64,
    ) -> Option<CacheError> {
        let source = shortage_in(error)?.into();
        Some(CacheError::TooSmall { version, path: self.path().to_owned(), needed_bytes, source })
    }

    /// Evicts the unused sections that no restart needs.
    pub(crate) fn evict_unneeded(&self) {
        self.budget().evict_unused(self, Unused::NotNeeded);
    }

    /// Evicts all unused sections, because the disk is full.
    pub(crate) fn evict_unused(&self) {
        self.budget().evict_unused(self, Unused::All);
    }
}

/// Runs `write`. If the disk is full, evicts the unused sections of `directory` and runs it again; those that a restart needs go last.
pub(crate) fn with_room<T, E: Error + 'static>(
    directory: Option<&StateDirectory>,
    mut write: impl FnMut() -> Result<T, E>,
) -> Result<T, E> {
    let Some(directory) = directory else { return write() };
    for unused in [Unused::NotNeeded, Unused::All] {
        match write() {
            // Even if nothing is left to evict, another thread may just have made room.
            Err(error) if is_shortage(&error) => directory.budget().evict_unused(directory, unused),
            written => return written,
        }
    }
    write()
}

/// Returns the size of the file system of `path`, or of its nearest parent that exists. `None` if it reports no size.
pub(super) fn file_system_bytes(path: &Path) -> Option<u64> {
    let path = std::path::absolute(path).ok()?;
    #[cfg(test)]
    if let Some(bytes) = super::tests::small_disk::size(&path) {
        return Some(bytes);
    }
    let found = path.ancestors().find_map(|folder| rustix::fs::statvfs(folder).ok())?;
    Some(found.f_blocks.saturating_mul(found.f_frsize)).filter(|bytes| *bytes > 0)
}
