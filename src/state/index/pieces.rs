//! Writes the section of a run in large pieces.

use std::io::{self, Write};

use crate::cache::{CacheError, SectionWriter, SegmentStore};
use crate::format::sections::index::HEADER_BYTES;
use crate::segment::WordBuffer;

/// Linux can map a file with huge pages if it was written in pieces of this size.
const PIECE_BYTES: usize = 2 << 20;

/// Collects bytes to whole pieces. An error is kept for later, so that appending costs no more than copying.
pub(super) struct Pieces {
    writer: SectionWriter,
    piece: WordBuffer,
    filled: usize,
    written: usize,
    failure: Option<io::Error>,
}

impl Pieces {
    /// Starts a section of at most `most_bytes` in `target`, and leaves room for its header.
    pub(super) fn new(target: &SegmentStore, most_bytes: usize) -> Result<Self, CacheError> {
        let writer = target.create(most_bytes as u64)?;
        let piece = WordBuffer::allocated(most_bytes.min(PIECE_BYTES) / 8);
        Ok(Self { writer, piece, filled: HEADER_BYTES, written: 0, failure: None })
    }

    /// Writes the last piece and the header.
    pub(super) fn finish(mut self, header: [u64; HEADER_BYTES / 8]) -> Result<SectionWriter, CacheError> {
        self.pad();
        self.flush();
        self.check()?;
        self.writer.overwrite_start(bytemuck::cast_slice(&header)).map_err(CacheError::of_section)?;
        Ok(self.writer)
    }

    #[inline(always)]
    pub(super) fn len(&self) -> usize {
        self.written + self.filled
    }

    #[inline(always)]
    pub(super) fn append(&mut self, bytes: &[u8]) {
        let room = &mut bytemuck::cast_slice_mut::<u64, u8>(&mut self.piece)[self.filled..];
        let Some(room) = room.get_mut(..bytes.len()) else { return self.append_across(bytes) };
        room.copy_from_slice(bytes);
        self.filled += bytes.len();
    }

    #[cold]
    fn append_across(&mut self, mut bytes: &[u8]) {
        while let Some(fitting) = bytes.split_off(..8 * self.piece.len() - self.filled) {
            self.append(fitting);
            self.flush();
        }
        self.append(bytes);
    }

    /// Fills the last word with zeros.
    pub(super) fn pad(&mut self) {
        self.append(&[0; 8][..self.len().next_multiple_of(8) - self.len()]);
    }

    fn flush(&mut self) {
        if self.failure.is_none() {
            self.failure = self.writer.write_all(&bytemuck::cast_slice(&self.piece)[..self.filled]).err();
        }
        self.written += std::mem::take(&mut self.filled);
    }

    pub(super) fn check(&mut self) -> Result<(), CacheError> {
        self.failure.take().map(CacheError::of_section).map_or(Ok(()), Err)
    }
}
