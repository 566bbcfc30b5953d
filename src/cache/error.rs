//! Errors of the state directory and of spools.

use std::io;
use std::path::{Path, PathBuf};

use rustix::io::Errno;

use super::open_files;
use crate::error::{Classify, ErrorKind};
use crate::identifiers::Version;
use crate::segment::SegmentError;

/// An error of the state directory or of a spool.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CacheError {
    /// There is no default path for the state directory.
    #[error(
        "no default state directory: neither XDG_CACHE_HOME nor HOME is an absolute path; set HOLLOWCAST_STATE_DIR to a writable folder"
    )]
    NoDefaultPath,
    /// A file is where a directory is needed.
    #[error("{path} is not a directory; remove it or configure another state directory")]
    NotADirectory {
        /// Path of the file.
        path: PathBuf,
    },
    /// The permissions are not sufficient, or the file system is read-only.
    #[error(
        "no permission to {action} {path}: {source}; \
         give the state directory to the user or group of this process, or configure another one"
    )]
    Denied {
        /// The failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The disk, a quota or the maximum file size is exhausted.
    #[error("no space to {action} {path}: {source}; free some space, or use a larger disk")]
    NoSpace {
        /// The failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The disk or the limit is too small for a version, even without unused sections and kept states.
    #[error(
        "no space for version {version} in the state directory {path}: {source}; it needs about {needed_bytes} bytes \
         beside the versions in use: free some space, or configure a state directory on a larger disk or with a higher limit"
    )]
    TooSmall {
        /// The version.
        version: Version,
        /// Path of the directory.
        path: PathBuf,
        /// The size of the files that lead to the version.
        needed_bytes: u64,
        /// Tells whether the disk is full or a quota is exhausted.
        source: io::Error,
    },
    /// The file system lacks the locks that protect sections from eviction.
    #[error(
        "cannot lock files in {path}: {source}; configure a state directory on a local file system, not on NFS"
    )]
    NoLocks {
        /// Path of the directory.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The process has reached its limit of open files.
    #[error(
        "cannot {action} {path}: {source}; this process may have {limit} open files, one for each section in use: \
         raise its limit (`ulimit -n`, `LimitNOFILE=` in a systemd unit) or load fewer types or datasets"
    )]
    TooManyFiles {
        /// The failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Maximum number of open files.
        limit: u64,
        /// Error of the operating system.
        source: io::Error,
    },
    /// Another error of the operating system.
    #[error("cannot {action} {path}: {source}; check the disk")]
    Io {
        /// The failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// There is no memory for a section on the heap.
    #[error("cannot allocate {bytes} bytes for a section: {source}; free some memory or load fewer types")]
    Memory {
        /// Length of the section, in bytes.
        bytes: u64,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The bytes are not a section, or cannot be mapped.
    #[error(transparent)]
    Segment(#[from] SegmentError),
    /// The description of a served state is damaged, or was written by another release.
    #[error("{path} cannot be used: {source}; the next refresh replaces it")]
    ServedState {
        /// Path of the file.
        path: PathBuf,
        /// The invalid part.
        source: capnp::Error,
    },
    /// The process has reached its limit of memory or of address space.
    #[error(
        "cannot {action} {path}: {source}; this process has too little memory or address space: \
         raise its limit (`ulimit -v`, `LimitAS=` in a systemd unit) or free some memory"
    )]
    AddressSpace {
        /// The failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The process is close to its limit of memory mappings.
    #[error(
        "cannot map {path}: this process may have {limit} mappings, one for each section in use: \
         raise the limit (`sysctl vm.max_map_count`) and restart, or load fewer datasets"
    )]
    TooManyMappings {
        /// Path of the file.
        path: PathBuf,
        /// Maximum number of mappings.
        limit: u64,
        /// The error that the operating system gives at the limit.
        source: io::Error,
    },
}

impl CacheError {
    /// Classifies an error of the operating system.
    pub(super) fn io(action: &'static str, path: &Path, source: io::Error) -> Self {
        let path = path.to_owned();
        if Errno::from_io_error(&source) == Some(Errno::MFILE) {
            return Self::TooManyFiles { action, path, limit: open_files::limit(), source };
        }
        match source.kind() {
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
                Self::Denied { action, path, source }
            }
            io::ErrorKind::NotADirectory | io::ErrorKind::AlreadyExists => Self::NotADirectory { path },
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge => {
                Self::NoSpace { action, path, source }
            }
            io::ErrorKind::OutOfMemory => Self::AddressSpace { action, path, source },
            _ => Self::Io { action, path, source },
        }
    }

    /// Classifies an error of a [`SectionWriter`](super::SectionWriter).
    pub(crate) fn of_section(source: io::Error) -> Self {
        Self::io("write", Path::new("a section"), source)
    }
}

/// Returns `None` if the file at `path` is missing or cannot be used, because a cache can do without any file.
///
/// Fails only at the limit of open files, which a fetch would reach too.
pub(super) fn if_usable<T>(
    action: &'static str,
    path: &Path,
    result: io::Result<T>,
) -> Result<Option<T>, CacheError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(source) if source.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => match CacheError::io(action, path, source) {
            error @ CacheError::TooManyFiles { .. } => Err(error),
            error => {
                tracing::info!(%error, "ignoring a file of the state directory");
                Ok(None)
            }
        },
    }
}

impl Classify for CacheError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NoDefaultPath
            | Self::NotADirectory { .. }
            | Self::Denied { .. }
            | Self::NoLocks { .. }
            | Self::TooManyFiles { .. }
            | Self::TooManyMappings { .. } => ErrorKind::Invalid,
            Self::NoSpace { .. } | Self::TooSmall { .. } => ErrorKind::Unavailable,
            Self::ServedState { .. } => ErrorKind::Corrupt,
            Self::Segment(source) => source.kind(),
            Self::Memory { .. } | Self::AddressSpace { .. } | Self::Io { .. } => ErrorKind::Internal,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lack_of_address_space_is_not_blamed_on_the_disk() {
        let message = CacheError::io("map", Path::new("a file"), Errno::NOMEM.into()).to_string();
        assert!(message.contains("ulimit -v") && !message.contains("disk"), "{message}");
    }
}
