//! The file of a segment, and its pages in the page cache.

use std::fs::File;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use memmap2::{Advice, Mmap};

/// The number of mapped files in this process.
static COUNT: AtomicU64 = AtomicU64::new(0);

/// A mapped file. All its methods are hints to the system: they change no byte, and cannot fail.
pub(crate) struct MappedFile {
    pub(super) map: Mmap,
    /// Stays open because closing it would release its shared lock.
    pub(super) file: File,
    is_flushed: AtomicBool,
    /// Whether a fault reads only its own page.
    is_random: AtomicBool,
    /// Whether a reader in another process needs the file, although no state has it.
    pub(crate) is_lent: AtomicBool,
}

impl MappedFile {
    pub(super) fn new(map: Mmap, file: File) -> Self {
        let (is_flushed, is_random, is_lent) = Default::default();
        COUNT.fetch_add(1, Relaxed);
        Self { map, file, is_flushed, is_random, is_lent }
    }

    /// Returns the number of mapped files in this process.
    pub(crate) fn count() -> u64 {
        COUNT.load(Relaxed)
    }

    /// Removes the pages from memory, except those that another mapping uses. The first call waits for the disk.
    ///
    /// Afterwards a stray read brings back one page, and not its neighbours too.
    pub(crate) fn release(&self) {
        self.is_random.store(true, Relaxed);
        let _ = self.map.advise(Advice::Random);
        super::system::unmap_pages(&self.map);
        release_file(&self.file, self.is_flushed.swap(true, Relaxed));
    }

    /// Lets faults read ahead until the next release. A scan would otherwise wait for each page.
    #[inline]
    pub(crate) fn read_ahead(&self) {
        if self.is_random.load(Relaxed) {
            self.is_random.store(false, Relaxed);
            let _ = self.map.advise(Advice::Normal);
        }
    }
}

impl Drop for MappedFile {
    fn drop(&mut self) {
        COUNT.fetch_sub(1, Relaxed);
    }
}

/// Removes the pages of `file` that no process has mapped from the page cache. Pages that are not on the disk yet would stay.
pub(crate) fn release_file(file: &File, is_flushed: bool) {
    if !is_flushed {
        let _ = file.sync_data();
    }
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}
