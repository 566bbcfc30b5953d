//! Small disks without a mount: writes below a folder fail once its files have a given size.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The folder and the size of each disk. A later entry overrides an earlier one.
static DISKS: Mutex<Vec<(PathBuf, u64)>> = Mutex::new(Vec::new());

/// Makes `folder` a disk of `bytes` bytes.
pub(crate) fn limit(folder: &Path, bytes: u64) {
    DISKS.lock().unwrap().push((folder.to_owned(), bytes));
}

/// Returns the size of the disk of `path`, if it is a small one.
pub(in crate::cache) fn size(path: &Path) -> Option<u64> {
    disk_of(path).map(|(_, bytes)| bytes)
}

/// Returns the free bytes on the disk of `path`, if it is a small one.
pub(in crate::cache) fn free(path: &Path) -> Option<u64> {
    disk_of(path).map(|(folder, size)| size.saturating_sub(used(&folder)))
}

/// Fails if the disk of `path` has no room for `bytes` more.
pub(in crate::cache) fn admit(path: &Path, bytes: usize) -> io::Result<()> {
    match disk_of(path) {
        Some((folder, size)) if used(&folder) + bytes as u64 > size => Err(rustix::io::Errno::NOSPC.into()),
        _ => Ok(()),
    }
}

/// Returns the size of all files below `folder`.
pub(super) fn used(folder: &Path) -> u64 {
    let bytes = |entry: fs::DirEntry| match entry.path().is_dir() {
        true => used(&entry.path()),
        false => entry.metadata().map_or(0, |file| file.len()),
    };
    fs::read_dir(folder).into_iter().flatten().flatten().map(bytes).sum()
}

fn disk_of(path: &Path) -> Option<(PathBuf, u64)> {
    DISKS.lock().unwrap().iter().rfind(|(folder, _)| path.starts_with(folder)).cloned()
}
