//! The limits of a process on open files and on mappings. Each mapped section takes one of each.
//!
//! As the process nears a limit, its states merge their changes sooner. Sections never take the last part of
//! a limit: connections need files, and an allocator that gets no mapping aborts the process.

use std::error::Error;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, Once, Weak};

use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::CacheError;
use crate::segment::MappedFile;
use crate::workers::{self, OfProcess};

/// Highest limit that is requested. Child processes inherit the limit, and some of them iterate over all possible files. macOS allows no more than
/// 10,240.
const MAX_FILES: u64 = if cfg!(target_vendor = "apple") { 10_240 } else { 1 << 20 };
/// Sections leave one in this many open files to the rest of the process.
const FILES_RESERVE_SHARE: u64 = 16;
/// Sections leave one in this many mappings to the rest of the process.
const MAPPINGS_RESERVE_SHARE: u64 = 8;
/// One compaction may run for this many files or mappings of the limit.
const FILES_PER_COMPACTION: u64 = 128;

/// `vm.max_map_count`. Only Linux has that limit.
static MAX_MAPPINGS: LazyLock<u64> = LazyLock::new(|| {
    let text = std::fs::read_to_string("/proc/sys/vm/max_map_count").unwrap_or_default();
    text.trim().parse().unwrap_or(u64::MAX)
});
/// The descriptor of the last section. The system hands out the lowest free one, so at least this many files
/// were open, connections included.
static LAST_DESCRIPTOR: AtomicU64 = AtomicU64::new(0);
/// The sum of all [`ExpectedFiles`].
static EXPECTED: AtomicU64 = AtomicU64::new(0);

/// Raises the soft limit of open files to the hard limit, once for each process. The usual soft limit of 1024 only exists for programs that use
/// `select`.
pub(super) fn raise_limit() {
    static RAISED: Once = Once::new();
    RAISED.call_once(|| {
        let limits = getrlimit(Resource::Nofile);
        let highest = limits.maximum.unwrap_or(MAX_FILES).min(MAX_FILES);
        if limits.current.is_none_or(|current| current >= highest) {
            return;
        }
        match setrlimit(Resource::Nofile, Rlimit { current: Some(highest), ..limits }) {
            Ok(()) => tracing::debug!(files = highest, "raised the limit of open files"),
            Err(error) => tracing::warn!(%error, files = highest, "cannot raise the limit of open files"),
        }
    });
}

/// Returns the limit of open files of this process.
pub(super) fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// Fails if `file` may not become a mapped section, because the process is too close to a limit.
pub(super) fn admit(file: &File, path: &Path) -> Result<(), CacheError> {
    let descriptor = u64::from(file.as_raw_fd().unsigned_abs());
    LAST_DESCRIPTOR.store(descriptor, Ordering::Relaxed);
    Usage { descriptor, ..Usage::of_process() }.admit(path, workers::is_in_background())
}

/// Tells whether a limit of the process on files, mappings or address space is the cause of `error`.
pub(crate) fn is_at_process_limit(error: &(dyn Error + 'static)) -> bool {
    let causes = std::iter::successors(Some(error), |error| (*error).source());
    let mut causes = causes.filter_map(|cause| cause.downcast_ref::<io::Error>());
    causes.any(|cause| matches!(Errno::from_io_error(cause), Some(Errno::MFILE | Errno::NOMEM)))
}

/// How close the process is to its limit of open files or of mappings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FilePressure {
    Low,
    /// Half of a limit is in use.
    Raised,
    /// Three quarters of a limit are in use.
    High,
}

impl FilePressure {
    pub(crate) fn of_process() -> Self {
        Usage::of_process().pressure()
    }
}

/// Waits until one more compaction may run in this process.
///
/// The stages of all compactions queue for the same thread. Without a limit, hundreds of datasets would open their new
/// files before the first one closes its old ones.
pub(crate) async fn place_for_compaction() -> OwnedSemaphorePermit {
    static PLACES: OfProcess<Semaphore> = OfProcess::new();
    let places = {
        let mut list = PLACES.list();
        list.iter().find_map(Weak::upgrade).unwrap_or_else(|| {
            let count = limit().min(*MAX_MAPPINGS).min(MAX_FILES) / FILES_PER_COMPACTION;
            let places = Arc::new(Semaphore::new(workers::count().max(count as usize)));
            list.push(Arc::downgrade(&places));
            places
        })
    };
    places.acquire_owned().await.expect("nothing closes the semaphore")
}

/// The files that a running load will open. They count as open, so that loads that begin together see each other.
pub(crate) struct ExpectedFiles(u64);

impl ExpectedFiles {
    pub(crate) fn add(count: usize) -> Self {
        EXPECTED.fetch_add(count as u64, Ordering::Relaxed);
        Self(count as u64)
    }
}

impl Drop for ExpectedFiles {
    fn drop(&mut self) {
        EXPECTED.fetch_sub(self.0, Ordering::Relaxed);
    }
}

/// What a process uses, and its limits.
#[derive(Clone, Copy)]
struct Usage {
    sections: u64,
    expected: u64,
    descriptor: u64,
    max_files: u64,
    max_mappings: u64,
}

impl Usage {
    fn of_process() -> Self {
        Self {
            sections: MappedFile::count(),
            expected: EXPECTED.load(Ordering::Relaxed),
            descriptor: LAST_DESCRIPTOR.load(Ordering::Relaxed),
            max_files: limit(),
            max_mappings: *MAX_MAPPINGS,
        }
    }

    fn pressure(self) -> FilePressure {
        let of = |used: u64, limit: u64| match used + self.expected {
            used if used >= limit - limit / 4 => FilePressure::High,
            used if used >= limit / 2 => FilePressure::Raised,
            _ => FilePressure::Low,
        };
        of(self.sections.max(self.descriptor), self.max_files).max(of(self.sections, self.max_mappings))
    }

    /// A compaction may take half of the reserves, because it needs new files before it can close the old ones.
    fn admit(self, path: &Path, is_compaction: bool) -> Result<(), CacheError> {
        let most = |limit: u64, share: u64| limit - limit / share / if is_compaction { 2 } else { 1 };
        if self.descriptor >= most(self.max_files, FILES_RESERVE_SHARE) {
            let (path, limit, source) = (path.to_owned(), self.max_files, Errno::MFILE.into());
            return Err(CacheError::TooManyFiles { action: "map", path, limit, source });
        }
        if self.sections >= most(self.max_mappings, MAPPINGS_RESERVE_SHARE) {
            let (path, limit, source) = (path.to_owned(), self.max_mappings, Errno::NOMEM.into());
            return Err(CacheError::TooManyMappings { path, limit, source });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use FilePressure::{High, Low, Raised};

    use super::*;

    const IDLE: Usage =
        Usage { sections: 0, expected: 0, descriptor: 0, max_files: 1024, max_mappings: 65_530 };
    const MANY_FILES: Usage = Usage { max_files: 1 << 20, ..IDLE };

    #[test]
    fn pressure_follows_the_nearer_limit() {
        let with_sections = |usage: Usage, sections| Usage { sections, ..usage }.pressure();
        assert_eq!([511, 512, 767, 768].map(|count| with_sections(IDLE, count)), [Low, Raised, Raised, High]);
        assert_eq!(
            [32_000, 33_000, 50_000].map(|count| with_sections(MANY_FILES, count)),
            [Low, Raised, High]
        );
    }

    #[test]
    fn connections_and_running_loads_count_too() {
        assert_eq!(Usage { sections: 10, descriptor: 800, ..IDLE }.pressure(), High);
        assert_eq!(Usage { sections: 300, expected: 300, ..IDLE }.pressure(), Raised);
    }

    #[test]
    fn only_compactions_take_a_part_of_the_last_files() {
        let admits = |descriptor| {
            [false, true].map(|is_compaction| {
                Usage { descriptor, ..IDLE }.admit(Path::new("a"), is_compaction).is_ok()
            })
        };
        assert_eq!([959, 960, 992].map(admits), [[true, true], [false, true], [false, false]]);
    }

    #[test]
    fn the_limit_of_mappings_is_named_before_it_is_reached() {
        let admit = |sections| Usage { sections, ..MANY_FILES }.admit(Path::new("a"), false);
        assert!(admit(57_000).is_ok());
        let error = admit(58_000).unwrap_err();
        assert!(is_at_process_limit(&error));
        let message = error.to_string();
        assert!(message.contains("65530") && message.contains("vm.max_map_count"), "{message}");
    }
}
