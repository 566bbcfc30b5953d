//! Creates and repairs the folders of a state directory, and sets the permissions of what is new in it.

use std::fs::{self, DirBuilder, File, Permissions};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, fchown};
use std::path::Path;

use rustix::fs::{Access, access};

use super::{CacheError, StateDirectory, with_room};

/// The bit of a mode that gives new files the group of their directory.
const SETGID: u32 = 0o2000;
const FOLDERS: [&str; 5] = ["segments", "current", "derived", "origins", "tmp"];

impl StateDirectory {
    /// Creates the directory and its folders, also after a cleaner of caches has deleted some, and repairs those that cannot be used.
    pub(crate) fn ensure_exists(&self) -> Result<(), CacheError> {
        for folder in FOLDERS.map(|name| self.path().join(name)).iter().filter(|folder| !is_usable(folder)) {
            if let Some(parent) = self.path().parent() {
                fs::create_dir_all(parent).map_err(|source| CacheError::io("create", parent, source))?;
            }
            self.create_folder(self.path())?;
            // A directory that somebody has made read-only as a whole stays so.
            if is_usable(self.path()) {
                self.repair(folder);
            }
            self.create_folder(folder)?;
        }
        // The claims of `signed/` are in the directory around it.
        if self.is_signed() && self.limit().is_some() && !is_usable(&self.root().join("tmp")) {
            self.twin().ensure_exists()?;
        }
        Ok(())
    }

    /// Makes `folder` usable, or clears its place. If neither is possible, files are not kept in it, which costs a fetch.
    fn repair(&self, folder: &Path) {
        let Ok(found) = fs::symlink_metadata(folder) else { return };
        let repaired = match found.is_dir() {
            // Another thread or process was first.
            _ if is_usable(folder) => return,
            false => fs::remove_file(folder),
            true => {
                let mode = self.options().directory_mode | (found.permissions().mode() & SETGID);
                fs::set_permissions(folder, Permissions::from_mode(mode)).or_else(|_| fs::remove_dir(folder))
            }
        };
        // Nothing can be fetched without this folder, and its files belong to another user.
        if repaired.is_err() && folder == self.temporary_folder() {
            let aside = folder.with_extension(format!("{:x}", self.environment().random.next_u64()));
            if fs::rename(folder, &aside).is_ok() {
                tracing::warn!(path = %aside.display(), "moved a folder of another user aside; delete it");
            }
        }
    }

    pub(super) fn create_folder(&self, folder: &Path) -> Result<(), CacheError> {
        let mode = self.options().directory_mode;
        let created = with_room(Some(self), || DirBuilder::new().mode(mode).create(folder));
        match created.map(|()| File::open(folder)) {
            Ok(Ok(opened)) => self.set_access(&opened, folder, mode),
            Err(_) if folder.is_dir() => Ok(()),
            Ok(Err(source)) | Err(source) => Err(CacheError::io("create", folder, source)),
        }
    }

    /// Sets mode and group of a new file or directory. Only the default modes follow the umask. An inherited setgid bit stays.
    pub(super) fn set_access(&self, file: &File, path: &Path, mode: u32) -> Result<(), CacheError> {
        if let Some(group) = self.options().group {
            fchown(file, None, Some(group))
                .map_err(|source| CacheError::io("change the group of", path, source))?;
        }
        let changed = file.metadata().and_then(|metadata| {
            let found = metadata.permissions().mode() & 0o7777;
            let mode = mode | (found & SETGID);
            // Any change by a process outside of the group clears the setgid bit.
            if mode == found { Ok(()) } else { file.set_permissions(Permissions::from_mode(mode)) }
        });
        changed.map_err(|source| CacheError::io("change the permissions of", path, source))
    }
}

fn is_usable(folder: &Path) -> bool {
    // The dot makes this one call fail for a file too.
    access(folder.join("."), Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK).is_ok()
}
