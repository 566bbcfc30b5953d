//! Keeps the intermediate results of a sort: the first ones in memory, and all others in a temporary file of the state directory.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::cache::{CacheError, MappedSpool, SegmentStore, Spool, SpoolOffset};
use crate::segment::Words;

/// A growing list of bytes, whose memory returns to the system.
#[derive(Default)]
pub(super) struct ByteList {
    words: Words,
    length: usize,
}

impl ByteList {
    /// Removes all bytes, and makes room for `bytes` bytes.
    pub(super) fn reset(&mut self, bytes: usize) {
        self.words.reset(bytes.div_ceil(8));
        self.length = 0;
    }

    #[inline(always)]
    pub(super) fn append(&mut self, bytes: &[u8]) {
        self.grow(bytes.len()).copy_from_slice(bytes);
    }

    /// Appends so many zeros, and returns them.
    #[inline(always)]
    pub(super) fn grow(&mut self, bytes: usize) -> &mut [u8] {
        let (start, end) = (self.length, self.length + bytes);
        self.words.extend_zeros(end.div_ceil(8) - self.words.len());
        self.length = end;
        &mut bytemuck::cast_slice_mut::<u64, u8>(&mut self.words)[start..end]
    }

    #[inline(always)]
    pub(super) fn len(&self) -> usize {
        self.length
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &bytemuck::cast_slice(&self.words)[..self.length]
    }
}

/// Takes lists of bytes from many threads.
pub(super) struct Shelf {
    /// `None` without a state directory. All lists stay in memory then.
    spool: Option<Spool>,
    resident_bytes: usize,
    used_bytes: AtomicUsize,
}

/// A list on a [`Shelf`].
pub(super) enum Shelved {
    Resident(ByteList),
    Spilled { offset: SpoolOffset, length: usize },
}

impl Shelf {
    pub(super) fn new(segments: &SegmentStore, resident_bytes: usize) -> Self {
        let spool = segments.state_directory().map(Spool::within);
        Self { spool, resident_bytes, used_bytes: AtomicUsize::new(0) }
    }

    /// Takes or copies `list`. If it stays in memory, it will cause `further_bytes` there.
    pub(super) fn put(&self, list: &mut ByteList, further_bytes: usize) -> Result<Shelved, CacheError> {
        self.used_bytes.fetch_add(list.length + further_bytes, Ordering::Relaxed);
        Ok(match self.spool.as_ref().filter(|_| self.is_full()) {
            Some(spool) => {
                Shelved::Spilled { offset: spool.append(&[&list.words[..]])?, length: list.length }
            }
            None => Shelved::Resident(std::mem::take(list)),
        })
    }

    /// Tells whether a list has been spilled.
    pub(super) fn is_full(&self) -> bool {
        self.spool.is_some() && self.used_bytes.load(Ordering::Relaxed) > self.resident_bytes
    }

    /// Ends writing, and returns the spilled lists. They belong to the page cache.
    pub(super) fn close(self) -> Result<MappedSpool, CacheError> {
        self.spool.map_or_else(|| Ok(MappedSpool::default()), Spool::map)
    }
}

impl Shelved {
    pub(super) fn bytes<'a>(&'a self, spilled: &'a MappedSpool) -> &'a [u8] {
        match self {
            Self::Resident(list) => list.bytes(),
            Self::Spilled { offset, length } => {
                &bytemuck::cast_slice(spilled.get(*offset, length.div_ceil(8)))[..*length]
            }
        }
    }
}
