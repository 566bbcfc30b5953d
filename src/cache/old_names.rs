//! Deletes the files of consumer names that are no longer used.
//!
//! Each name has a journal, and a recorded state to fall back on. Names that contain a build or a job would
//! fill the directory with them, and each such state would protect its sections from eviction.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::{ServedState, StateDirectory, temporary};

/// The files of a name are deleted after this time without a consumer of that name.
const NAME_LIFETIME: Duration = Duration::from_hours(30 * 24);

impl StateDirectory {
    /// Deletes the journals and fallbacks that nobody has written or renewed for a long time.
    ///
    /// A file that cannot be deleted stays. It may belong to another user, whose processes delete it.
    pub(crate) fn delete_old_names(&self) {
        for journal in old_files(&self.journals_folder()) {
            let _ = temporary::remove_unlocked(&journal);
        }
        for record in old_files(&self.path().join("current")) {
            let state = fs::read(&record).ok().and_then(|bytes| ServedState::decode(&bytes).ok());
            if state.is_some_and(|state| state.is_fallback()) {
                let _ = fs::remove_file(record);
            }
        }
    }
}

/// Marks a file as used. Only its owner can do that.
pub(super) fn renew(file: &File) {
    let _ = file.set_modified(SystemTime::now());
}

/// The times of files come from the system's clock, whichever clock the consumer has.
pub(super) fn old_files(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let age = |file: &fs::DirEntry| file.metadata().ok()?.modified().ok()?.elapsed().ok();
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter(move |file| age(file).is_some_and(|age| age > NAME_LIFETIME)).map(|file| file.path())
}
