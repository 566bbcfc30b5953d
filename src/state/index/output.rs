//! Writes the section of a run from front to back, without holding it in memory.

use std::io::{self, Write};

use super::error::Problem;
use super::order::GroupSink;
use super::shelf::{ByteList, Shelf, Shelved};
use crate::cache::{CacheError, SectionWriter, SegmentStore};
use crate::format::sections::index::{HEADER_BYTES, KeyOrder, bucket_of, header};
use crate::segment::WordBuffer;

/// The size of a mark: the upper half of a group's rank, and its offset. Buckets can be assigned only when the number of all groups is known.
pub(super) const MARK_BYTES: usize = 8;
/// Linux can map a file with huge pages if it was written in pieces of this size.
const PIECE_BYTES: usize = 2 << 20;

/// Takes the groups of a run, and adds its buckets and its header.
pub(super) struct Output {
    section: Pieces,
    /// Those of the current round.
    marks: ByteList,
    earlier_marks: Vec<Shelved>,
    shelf: Shelf,
}

impl Output {
    /// Starts a section in `target`, for batches with so many bytes and groups. The marks go to `shelf`.
    pub(super) fn new(
        target: &SegmentStore,
        shelf: Shelf,
        bytes: usize,
        groups: usize,
    ) -> Result<Self, CacheError> {
        // A group that is joined to another one saves more than the longer count can take.
        let most_bytes = HEADER_BYTES + bytes.next_multiple_of(8) + (4 * groups + 4).next_multiple_of(8) + 8;
        let (writer, piece) =
            (target.create(most_bytes as u64)?, WordBuffer::allocated(most_bytes.min(PIECE_BYTES) / 8));
        let section = Pieces { writer, piece, filled: HEADER_BYTES, written: 0, failure: None };
        Ok(Self { section, marks: ByteList::default(), earlier_marks: Vec::new(), shelf })
    }

    /// Shelves the marks, and fails if the groups so far could not be written.
    pub(super) fn end_round(&mut self) -> Result<(), Problem> {
        self.section.check()?;
        u32::try_from(self.section.len() - HEADER_BYTES).map_err(|_| Problem::TooLarge)?;
        if self.marks.len() > 0 {
            self.earlier_marks.push(self.shelf.put(&mut self.marks, 0)?);
            self.marks.reset(0);
        }
        Ok(())
    }

    /// Completes the section after the last round.
    pub(super) fn finish(self, order: KeyOrder) -> Result<SectionWriter, Problem> {
        let (mut section, spilled) = (self.section, self.shelf.close()?);
        let marks = self.earlier_marks.iter().map(|marks| marks.bytes(&spilled).as_chunks::<MARK_BYTES>().0);
        let (end, buckets) =
            (section.len() - HEADER_BYTES, order.buckets(marks.clone().map(<[_]>::len).sum()));
        let header = header(end, buckets).map_err(|_| Problem::TooLarge)?;
        section.pad();
        let mut started = 0;
        for mark in marks.flatten().map(|mark| u64::from_le_bytes(*mark)) {
            let bucket = match order {
                KeyOrder::Hashed(_) => bucket_of(mark, buckets as u32) as usize,
                KeyOrder::Sorted => started,
            };
            (started..=bucket).for_each(|_| section.append(&(mark as u32).to_le_bytes()));
            started = bucket + 1;
        }
        (started..=buckets).for_each(|_| section.append(&(end as u32).to_le_bytes()));
        section.pad();
        section.flush();
        section.check()?;
        section.writer.overwrite_start(bytemuck::cast_slice(&header)).map_err(CacheError::of_section)?;
        Ok(section.writer)
    }
}

impl GroupSink for Output {
    #[inline(always)]
    fn begin(&mut self, rank: u64) {
        let offset = (self.section.len() - HEADER_BYTES) as u32;
        self.marks.append(&(rank >> 32 << 32 | u64::from(offset)).to_le_bytes());
    }

    #[inline(always)]
    fn append(&mut self, bytes: &[u8]) {
        self.section.append(bytes);
    }
}

/// Collects bytes to whole pieces. An error is kept for later, so that appending costs no more than copying.
struct Pieces {
    writer: SectionWriter,
    piece: WordBuffer,
    filled: usize,
    written: usize,
    failure: Option<io::Error>,
}

impl Pieces {
    #[inline(always)]
    fn len(&self) -> usize {
        self.written + self.filled
    }

    #[inline(always)]
    fn append(&mut self, bytes: &[u8]) {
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
    fn pad(&mut self) {
        self.append(&[0; 8][..self.len().next_multiple_of(8) - self.len()]);
    }

    fn flush(&mut self) {
        if self.failure.is_none() {
            self.failure = self.writer.write_all(&bytemuck::cast_slice(&self.piece)[..self.filled]).err();
        }
        self.written += std::mem::take(&mut self.filled);
    }

    fn check(&mut self) -> Result<(), CacheError> {
        self.failure.take().map(CacheError::of_section).map_or(Ok(()), Err)
    }
}
