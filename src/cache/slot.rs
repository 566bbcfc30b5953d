//! The files in `consumers/`, each of which belongs to one process at a time.
//!
//! A process takes the first file of its key that no other one has locked. A restart thus finds the file of a process that has ended, however many
//! others of its kind run on the host.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::{CacheError, StateDirectory, old_names};
use crate::identifiers::ContentHash;

/// A small file that this process owns until it drops it or ends.
#[derive(Debug)]
pub(crate) struct Slot {
    file: File,
    path: PathBuf,
}

impl StateDirectory {
    /// Takes the first free slot of `key`, and returns it with the content that its last owner left.
    pub(crate) fn claim_slot(&self, key: &str) -> Result<(Slot, Vec<u8>), CacheError> {
        let folder = self.journals_folder();
        self.create_folder(&folder)?;
        let mut number = 0;
        loop {
            let path = folder.join(format!("{}-{number}", ContentHash::of(key.as_bytes())));
            if let Some((file, content)) =
                claim(&path).map_err(|source| CacheError::io("open", &path, source))?
            {
                return Ok((Slot { file, path }, content));
            }
            number += 1;
        }
    }

    pub(super) fn journals_folder(&self) -> PathBuf {
        self.path().join("consumers")
    }
}

/// Locks and reads a file. Returns `None` if it belongs to another process or user.
fn claim(path: &Path) -> io::Result<Option<(File, Vec<u8>)>> {
    let mut file =
        match OpenOptions::new().read(true).write(true).create(true).truncate(false).mode(0o600).open(path) {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied && path.exists() => {
                return Ok(None);
            }
            opened => opened?,
        };
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => return Ok(None),
        locked => locked?,
    }
    // Another process has deleted it as the file of an old name.
    if file.metadata()?.nlink() == 0 {
        return Ok(None);
    }
    let mut content = Vec::new();
    file.read_to_end(&mut content)?;
    Ok(Some((file, content)))
}

impl Slot {
    /// Marks the file as used, so that it is still there after a restart.
    pub(crate) fn renew(&self) {
        old_names::renew(&self.file);
    }

    /// Replaces the content in place, since the lock belongs to this file. It does not wait for the disk.
    pub(crate) fn write(&self, content: &[u8]) -> Result<(), CacheError> {
        let written =
            self.file.write_all_at(content, 0).and_then(|()| self.file.set_len(content.len() as u64));
        written.map_err(|source| CacheError::io("write", &self.path, source))
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        // A child process that is being started shares the lock, so closing the file may not release it.
        let _ = self.file.unlock();
    }
}
