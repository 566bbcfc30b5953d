//! The file of a segment, and its pages in the page cache.

use std::fs::{File, Metadata};
use std::io;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use memmap2::{Advice, Mmap};

use super::block_sums::BlockSums;
use crate::identifiers::ContentHash;

/// The number of mapped files in this process.
static COUNT: AtomicU64 = AtomicU64::new(0);

/// A mapped file, and what the process knows about it. None of its methods changes a byte.
pub(crate) struct MappedFile {
    pub(super) map: Mmap,
    /// Stays open because closing it would release its shared lock.
    pub(super) file: File,
    is_flushed: AtomicBool,
    /// Whether a fault reads only its own page.
    is_random: AtomicBool,
    /// Whether a reader in another process needs the file, although no state has it.
    pub(crate) is_lent: AtomicBool,
    /// The hash that the file had when it was last hashed, and that time on the monotonic clock. A lock might be held
    /// during a fork.
    last_hashed: ArcSwapOption<(ContentHash, Duration)>,
    is_damaged: AtomicBool,
    /// Only a producer needs them. `None` if the file could not be read.
    block_sums: OnceLock<Option<BlockSums>>,
    /// How many reads were accepted without reliable sums, so that only a later hash can prove them.
    accepted_reads: AtomicU64,
    /// How many of those a hash has proven.
    proven_reads: AtomicU64,
}

impl MappedFile {
    pub(super) fn new(map: Mmap, file: File) -> Self {
        let (is_flushed, is_random, is_lent, last_hashed, is_damaged) = Default::default();
        let (block_sums, accepted_reads, proven_reads) = Default::default();
        COUNT.fetch_add(1, Relaxed);
        Self {
            map,
            file,
            is_flushed,
            is_random,
            is_lent,
            last_hashed,
            is_damaged,
            block_sums,
            accepted_reads,
            proven_reads,
        }
    }

    /// Returns the number of mapped files in this process.
    pub(crate) fn count() -> u64 {
        COUNT.load(Relaxed)
    }

    pub(crate) fn metadata(&self) -> io::Result<Metadata> {
        self.file.metadata()
    }

    pub(crate) fn last_hashed(&self) -> Option<(ContentHash, Duration)> {
        self.last_hashed.load().as_deref().copied()
    }

    pub(crate) fn note_hashed(&self, hash: ContentHash, now: Duration) {
        self.last_hashed.store(Some((hash, now).into()));
    }

    /// Takes the block sums of a file that was written just now.
    pub(crate) fn keep_block_sums(&self) {
        self.block_sums.get_or_init(|| Some(BlockSums::of(&self.map)));
    }

    /// Tells whether the blocks around `part`, a slice of the mapping, still have their sums.
    ///
    /// A file that was found in the state directory has no sums, and a command that publishes once would gain nothing
    /// from them. So only the second cycle that reads the file takes them. Up to that cycle, the answer holds only if
    /// the file passes its [next hash](MappedFile::has_unproven_reads).
    pub(super) fn is_part_intact<T>(&self, part: &[T]) -> bool {
        if self.block_sums.get().is_none() && self.proven_reads.load(Relaxed) == 0 {
            self.accepted_reads.fetch_add(1, Release);
            return true;
        }
        let sums = self.block_sums.get_or_init(|| {
            let sums = self.read_once(BlockSums::of);
            self.accepted_reads.fetch_add(1, Release);
            sums
        });
        let start = part.as_ptr().addr() - self.map.as_ptr().addr();
        sums.as_ref().is_some_and(|sums| sums.hold_for(&self.map, start..start + size_of_val(part)))
    }

    pub(crate) fn has_unproven_reads(&self) -> bool {
        self.accepted_reads.load(Relaxed) > self.proven_reads.load(Relaxed)
    }

    /// Runs `has_hash`. If the file passes, that proves the earlier reads, but none that happens meanwhile.
    pub(crate) fn prove_reads(&self, has_hash: impl FnOnce() -> bool) -> bool {
        let reads = self.accepted_reads.load(Acquire);
        let has_passed = has_hash();
        if has_passed {
            self.proven_reads.fetch_max(reads, Relaxed);
        }
        has_passed
    }

    /// Tells whether the file was found to have lost its hash.
    pub(crate) fn is_damaged(&self) -> bool {
        self.is_damaged.load(Relaxed)
    }

    pub(crate) fn mark_as_damaged(&self) {
        self.is_damaged.store(true, Relaxed);
    }

    /// Passes all bytes to `read`. If the file was released, it is released again afterwards.
    ///
    /// Returns `None` if the file has another length now. Reading a file that was truncated would end the process.
    pub(crate) fn read_once<R>(&self, read: impl FnOnce(&[u8]) -> R) -> Option<R> {
        self.metadata().ok().filter(|found| found.len() == self.map.len() as u64)?;
        let was_released = self.is_random.load(Relaxed);
        self.read_ahead();
        // Unlike a page fault, this reports a sector that the disk cannot read.
        if super::system::populate(&self.map).is_err_and(|error| is_unreadable(&error)) {
            return None;
        }
        let result = read(&self.map);
        if was_released {
            self.release();
        }
        Some(result)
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

/// Tells whether populating a mapping has failed where a page fault would have raised `SIGBUS`.
fn is_unreadable(error: &io::Error) -> bool {
    rustix::io::Errno::from_io_error(error) == Some(rustix::io::Errno::FAULT)
}

/// Removes the pages of `file` that no process has mapped from the page cache. Pages that are not on the disk yet would stay.
pub(crate) fn release_file(file: &File, is_flushed: bool) {
    if !is_flushed {
        let _ = file.sync_data();
    }
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}
