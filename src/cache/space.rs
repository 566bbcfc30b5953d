//! The space of the file system, which can end before the budget does.

use std::error::Error;
use std::io;
use std::path::Path;

use rustix::io::Errno;

use super::eviction::{Unused, sections};
use super::temporary::is_unlocked;
use super::{CacheError, Charge, StateDirectory};
use crate::identifiers::Version;

/// Tells whether a full disk, an exhausted quota or the limit is the cause of `error`.
pub(crate) fn is_shortage(error: &(dyn Error + 'static)) -> bool {
    shortage_in(error).is_some()
}

/// Returns the shortage that is the cause of `error`.
fn shortage_in<'e>(error: &'e (dyn Error + 'static)) -> Option<&'e io::Error> {
    let causes = std::iter::successors(Some(error), |error| (*error).source());
    let mut causes = causes.filter_map(|cause| cause.downcast_ref::<io::Error>());
    causes.find(|cause| matches!(cause.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded))
}

impl StateDirectory {
    /// Returns the error that `version` does not fit, if a full disk is the cause of `error`.
    pub(crate) fn too_small(
        &self,
        error: &(dyn Error + 'static),
        version: Version,
        needed_bytes: u64,
    ) -> Option<CacheError> {
        let cause = shortage_in(error)?;
        let source = match self.limit() {
            _ if cause.kind() == io::ErrorKind::StorageFull => Errno::NOSPC.into(),
            Some(limit) if cause.raw_os_error().is_none() => limit.reached(),
            _ => Errno::DQUOT.into(),
        };
        Some(CacheError::TooSmall { version, path: self.path().to_owned(), needed_bytes, source })
    }

    /// Fails unless `bytes` more fit within the limit. It evicts sections only if that can help.
    pub(crate) fn expect_room(&self, bytes: u64) -> Result<(), CacheError> {
        let Some(limit) = self.limit() else { return Ok(()) };
        self.ensure_exists()?;
        let fits = match bytes > limit.for_large_files() {
            true => Err(limit.reached()),
            false => with_room(Some(self), || Charge::to(Some(limit)).add(0, bytes)),
        };
        fits.map_err(|source| CacheError::io("store sections in", self.root(), source))
    }

    /// Fails unless the disk and the limit leave `bytes`, if necessary after evicting unused sections.
    pub(crate) fn expect_free(&self, bytes: u64) -> Result<(), CacheError> {
        let check = || match self.free_bytes() >= bytes || file_system_bytes(self.path()).is_none() {
            true => Ok(()),
            false => Err(io::Error::new(io::ErrorKind::StorageFull, format!("{bytes} bytes must be free"))),
        };
        with_room(Some(self), check)
            .map_err(|source| CacheError::io("store sections in", self.root(), source))
    }

    /// Evicts what nobody needs, such as the rest of a failed load. Returns the bytes that a load could have after evicting all unused sections.
    pub(crate) fn room(&self) -> u64 {
        self.evict_unneeded();
        let unused = sections(self)
            .unwrap_or_default()
            .into_iter()
            .filter(|name| is_unlocked(&self.segment_path(*name)));
        unused.map(|name| name.length).fold(self.free_bytes(), u64::saturating_add)
    }

    /// Returns the bytes that the file system and the limit leave.
    fn free_bytes(&self) -> u64 {
        #[cfg(test)]
        if let Some(bytes) = super::tests::small_disk::free(self.path()) {
            return bytes;
        }
        let found = rustix::fs::statvfs(self.path());
        let on_disk = found.map_or(u64::MAX, |found| found.f_bavail.saturating_mul(found.f_frsize));
        self.limit().map_or(on_disk, |limit| limit.free_bytes().min(on_disk))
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

/// Returns the free bytes on the disk of `folder`. `None` if they are unknown, or if its files would take memory, as on tmpfs.
#[must_use]
pub fn free_disk_bytes(folder: &Path) -> Option<u64> {
    let found = rustix::fs::statvfs(folder).ok().filter(|_| !is_in_memory(folder))?;
    Some(found.f_bavail.saturating_mul(found.f_frsize))
}

#[cfg(target_os = "linux")]
pub(super) fn is_in_memory(folder: &Path) -> bool {
    const TMPFS: u32 = 0x0102_1994;
    const RAMFS: u32 = 0x8584_58F6;
    rustix::fs::statfs(folder).is_ok_and(|found| matches!(found.f_type as u32, TMPFS | RAMFS))
}

#[cfg(not(target_os = "linux"))]
pub(super) fn is_in_memory(_folder: &Path) -> bool {
    false
}
