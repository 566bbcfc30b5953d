//! Temporary files and locks.
//!
//! A temporary file has a shared lock from its creation on. The operating system releases the lock when the process ends, even in another
//! container. A temporary file without a lock therefore belongs to a dead process and can be removed. A mapped section has a shared lock too, so
//! that it is not evicted.

use std::fs::{self, File, Metadata, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;

use tempfile::{NamedTempFile, TempPath};

use super::CacheError;

/// Creates an empty file in `folder`. It is removed when it is dropped.
pub(super) fn create(folder: &Path) -> Result<NamedTempFile, CacheError> {
    let mut lacks_locks = false;
    make(folder, "", &mut lacks_locks).map_err(|source| match lacks_locks {
        true => CacheError::NoLocks { path: folder.to_owned(), source },
        false => CacheError::io("create a file in", folder, source),
    })
}

/// As [`create`], for a file that others recognise by its `extension`.
pub(super) fn create_with_extension(folder: &Path, extension: &str) -> io::Result<NamedTempFile> {
    make(folder, &format!(".{extension}"), &mut false)
}

fn make(folder: &Path, suffix: &str, lacks_locks: &mut bool) -> io::Result<NamedTempFile> {
    let create = |path: &Path| {
        let file = OpenOptions::new().read(true).write(true).create_new(true).mode(0o600).open(path)?;
        match lock_shared(&file) {
            Ok(true) => Ok(file),
            // A process that opens the directory can remove the file before it is locked. Another name is tried then.
            Ok(false) => Err(io::ErrorKind::AlreadyExists.into()),
            Err(error) => {
                *lacks_locks = true;
                let _ = fs::remove_file(path);
                Err(error)
            }
        }
    };
    tempfile::Builder::new().suffix(suffix).make_in(folder, create)
}

/// Tries the lock of [`remove_unlocked`] on a new `file` of `directory`. NFS refuses it, because the file is not open for writing.
pub(super) fn test_locks(file: &NamedTempFile, directory: &Path) -> Result<(), CacheError> {
    let reader = File::open(file.path()).map_err(|source| CacheError::io("open", file.path(), source))?;
    match reader.try_lock() {
        Ok(()) | Err(TryLockError::WouldBlock) => Ok(()),
        Err(TryLockError::Error(source)) => Err(CacheError::NoLocks { path: directory.to_owned(), source }),
    }
}

/// Moves a complete file to `target`. Readers of `target` get the old file or the new one.
pub(super) fn replace(file: TempPath, target: &Path) -> Result<(), CacheError> {
    // ext4 writes a file to disk before it replaces another one by a rename, which can take 200 ms. Exchanging both files avoids that; the old one is
    // removed with `file`.
    if exchange(&file, target).is_ok() {
        return Ok(());
    }
    file.persist(target).map_err(|error| CacheError::io("move a file to", target, error.error))
}

#[cfg(any(target_os = "linux", target_vendor = "apple"))]
fn exchange(one: &Path, other: &Path) -> io::Result<()> {
    use rustix::fs::{CWD, RenameFlags, renameat_with};
    Ok(renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE)?)
}

#[cfg(not(any(target_os = "linux", target_vendor = "apple")))]
fn exchange(_one: &Path, _other: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Locks an open file. Returns `false` if another process has removed the file, or is removing it.
pub(super) fn lock_shared(file: &File) -> io::Result<bool> {
    match file.try_lock_shared() {
        Ok(()) => Ok(file.metadata()?.nlink() > 0),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Removes the file at `path` unless a process has locked it. Returns whether it was removed.
///
/// A process that opened the file before, but locks it later, finds by [`lock_shared`] that it was removed.
pub(super) fn remove_unlocked(path: &Path) -> io::Result<bool> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(error),
    };
    match file.try_lock() {
        Ok(()) => remove_same(path, &file.metadata()?),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Tells whether [`remove_unlocked`] would remove the file.
pub(super) fn is_unlocked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| file.try_lock().is_ok())
}

/// Removes `path` if it still names `file` and not a new file of another process. Returns whether it was removed.
pub(super) fn remove_same(path: &Path, file: &Metadata) -> io::Result<bool> {
    let removed = fs::symlink_metadata(path).and_then(|found| {
        let is_same = (found.dev(), found.ino()) == (file.dev(), file.ino());
        if is_same { fs::remove_file(path).map(|()| true) } else { Ok(false) }
    });
    match removed {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        removed => removed,
    }
}

/// Removes the temporary files of dead processes.
pub(super) fn remove_stale(folder: &Path) -> Result<(), CacheError> {
    let failed = |source| CacheError::io("list", folder, source);
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        match remove_unlocked(&path) {
            Ok(true) => tracing::info!(path = %path.display(), "removed a temporary file of a dead process"),
            Ok(false) => {}
            Err(error) => tracing::warn!(path = %path.display(), %error, "cannot remove a stale file"),
        }
    }
    Ok(())
}
