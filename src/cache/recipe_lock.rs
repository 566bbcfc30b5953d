//! Keeps the processes of a host from computing the same large section at the same time.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use super::StateDirectory;
use crate::identifiers::ContentHash;

/// A locked file in `tmp/`. It only saves work: two processes that compute a section get the same file.
pub(crate) struct RecipeLock(Option<(File, PathBuf)>);

impl StateDirectory {
    /// Returns `None` if another process is computing `recipe`. A lock that cannot be used stops nobody.
    pub(crate) fn try_lock_recipe(&self, recipe: ContentHash) -> Option<RecipeLock> {
        let path = self.temporary_folder().join(format!("{recipe}.lock"));
        let mode = self.options().file_mode;
        let created = OpenOptions::new().write(true).create_new(true).mode(mode).open(&path);
        let Ok(file) = created.or_else(|_| File::open(&path)) else { return Some(RecipeLock(None)) };
        match file.try_lock() {
            Ok(()) => Some(RecipeLock(Some((file, path)))),
            Err(TryLockError::WouldBlock) => None,
            Err(TryLockError::Error(_)) => Some(RecipeLock(None)),
        }
    }
}

impl Drop for RecipeLock {
    fn drop(&mut self) {
        if let Some((file, path)) = &self.0 {
            let _ = fs::remove_file(path);
            // The child of a fork shares the lock, so closing the file may not release it.
            let _ = file.unlock();
        }
    }
}
