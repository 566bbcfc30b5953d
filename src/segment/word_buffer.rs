//! Memory that returns to the operating system when it is dropped.

use std::io;
use std::ops::{Deref, DerefMut};

use memmap2::MmapMut;

use super::WORD_BYTES;

/// Minimum size of mapped memory. An allocator keeps freed memory for each thread; a consumer that follows a dataset all day would hold several
/// times the memory that it uses.
pub(super) const MAPPED_BYTES: usize = 128 * 1024;
/// Minimum size of memory with huge pages. They save misses of the address cache, which cost as much as misses of the data cache.
const HUGE_PAGE_BYTES: usize = 2 * 1024 * 1024;
/// Filling this many bytes of small pages takes longer than getting a whole huge page.
const WORTH_A_HUGE_PAGE_BYTES: usize = 512 * 1024;

/// Returns the size to ask for, for `bytes` that are filled at once and dropped soon. Only whole huge pages spare the faults of small ones.
pub(crate) fn short_lived_bytes(bytes: usize) -> usize {
    bytes
        .checked_next_multiple_of(HUGE_PAGE_BYTES)
        .filter(|_| bytes > WORTH_A_HUGE_PAGE_BYTES)
        .unwrap_or(bytes)
}

/// Maps zeros, in huge pages if there is room for one.
pub(crate) fn map_zeros(bytes: usize) -> io::Result<MmapMut> {
    let map = MmapMut::map_anon(bytes)?;
    #[cfg(target_os = "linux")]
    if bytes >= HUGE_PAGE_BYTES {
        // Small pages work, too.
        let _ = map.advise(memmap2::Advice::HugePage);
    }
    Ok(map)
}

/// A fixed number of words. Large buffers take no memory for words that are never written.
pub struct WordBuffer(Storage);

enum Storage {
    Allocated(Vec<u64>),
    Mapped(MmapMut),
}

impl WordBuffer {
    /// Creates a buffer of zeros.
    ///
    /// # Errors
    /// An error of the operating system if it has no memory or no addresses left.
    pub fn zeroed(words: usize) -> io::Result<Self> {
        let bytes = words.checked_mul(WORD_BYTES).ok_or(io::ErrorKind::OutOfMemory)?;
        if bytes < MAPPED_BYTES {
            return Ok(vec![0; words].into());
        }
        Ok(Self(Storage::Mapped(map_zeros(bytes)?)))
    }

    /// Creates a buffer of zeros. Without memory, the process aborts as for a `Vec`.
    #[must_use]
    pub fn allocated(words: usize) -> Self {
        Self::zeroed(words).unwrap_or_else(|_| vec![0; words].into())
    }

    #[cfg(test)]
    pub(super) fn is_mapped(&self) -> bool {
        matches!(self.0, Storage::Mapped(_))
    }
}

impl From<Vec<u64>> for WordBuffer {
    fn from(words: Vec<u64>) -> Self {
        Self(Storage::Allocated(words))
    }
}

impl Deref for WordBuffer {
    type Target = [u64];

    #[inline]
    fn deref(&self) -> &[u64] {
        match &self.0 {
            Storage::Allocated(words) => words,
            Storage::Mapped(map) => bytemuck::cast_slice(map),
        }
    }
}

impl DerefMut for WordBuffer {
    #[inline]
    fn deref_mut(&mut self) -> &mut [u64] {
        match &mut self.0 {
            Storage::Allocated(words) => words,
            Storage::Mapped(map) => bytemuck::cast_slice_mut(map),
        }
    }
}

impl std::fmt::Debug for WordBuffer {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "WordBuffer({} words)", self.len())
    }
}
