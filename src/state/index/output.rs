//! Writes the section of a run from front to back, without holding it in memory.

use super::error::Problem;
use super::order::GroupSink;
use super::pieces::Pieces;
use super::shelf::{ByteList, Shelf, Shelved};
use crate::cache::{CacheError, SectionWriter, SegmentStore};
use crate::format::sections::guide::{NODE, NODE_BYTES, Sampler, guide_bytes};
use crate::format::sections::index::{HEADER_BYTES, KeyOrder, bucket_of, guide_offset, header};

/// The size of a mark: the upper half of a group's rank, and its offset. Buckets can be assigned only when the number of all groups is known.
/// In a sorted run, a mark is only the offset, which leaves room for the notes of the samples.
pub(super) const MARK_BYTES: usize = 8;

/// Takes the groups of a run, and adds its buckets, its guide and its header.
pub(super) struct Output {
    section: Pieces,
    order: KeyOrder,
    groups: usize,
    /// The marks of the current round, and the notes of its samples.
    round: [ByteList; 2],
    earlier_rounds: Vec<[Shelved; 2]>,
    sampler: Sampler,
    shelf: Shelf,
}

impl Output {
    /// Starts a section in `target`, for batches with so many bytes and groups. The marks go to `shelf`.
    pub(super) fn new(
        target: &SegmentStore,
        order: KeyOrder,
        shelf: Shelf,
        bytes: usize,
        groups: usize,
    ) -> Result<Self, CacheError> {
        // A group that is joined to another one saves more than the longer count can take.
        let bytes = with_guide(order, bytes.next_multiple_of(8) + 8, groups);
        let most_bytes = HEADER_BYTES + bytes + (4 * groups + 4).next_multiple_of(8);
        let section = Pieces::new(target, most_bytes)?;
        let (round, earlier_rounds, sampler) = Default::default();
        Ok(Self { section, order, groups: 0, round, earlier_rounds, sampler, shelf })
    }

    /// Shelves the marks, and fails if the groups so far could not be written.
    pub(super) fn end_round(&mut self) -> Result<(), Problem> {
        self.section.check()?;
        u32::try_from(self.section.len() - HEADER_BYTES).map_err(|_| Problem::TooLarge)?;
        let [marks, notes] = &mut self.round;
        if marks.len() > 0 {
            let notes_put = match notes.len() {
                0 => Shelved::Resident(ByteList::default()),
                _ => self.shelf.put(notes, 0)?,
            };
            self.earlier_rounds.push([self.shelf.put(marks, 0)?, notes_put]);
            marks.reset(0);
            notes.reset(0);
        }
        Ok(())
    }

    /// Completes the section after the last round.
    pub(super) fn finish(self) -> Result<SectionWriter, Problem> {
        let (mut section, spilled) = (self.section, self.shelf.close()?);
        let marks = self.earlier_rounds.iter().map(|[marks, _]| marks.bytes(&spilled));
        let (end, buckets) = (section.len() - HEADER_BYTES, self.order.buckets(self.groups));
        let guide_end = with_guide(self.order, end, buckets);
        let header = header(guide_end, buckets).map_err(|_| Problem::TooLarge)?;
        if guide_end > end {
            section.append(&[0; NODE_BYTES][..guide_offset(end) - end]);
            let notes = self.earlier_rounds.iter().flat_map(|[_, notes]| notes.bytes(&spilled).as_chunks().0);
            self.sampler.write(buckets, notes, |bytes| section.append(bytes));
        }
        section.pad();
        let mut started = 0;
        for marks in marks {
            if self.order == KeyOrder::Sorted {
                section.append(marks);
                started += marks.len() / 4;
                continue;
            }
            for mark in marks.as_chunks::<MARK_BYTES>().0.iter().map(|mark| u64::from_le_bytes(*mark)) {
                let bucket = bucket_of(mark, buckets as u32) as usize;
                (started..=bucket).for_each(|_| section.append(&(mark as u32).to_le_bytes()));
                started = bucket + 1;
            }
        }
        (started..=buckets).for_each(|_| section.append(&(end as u32).to_le_bytes()));
        section.finish(header).map_err(Problem::Cache)
    }
}

/// Returns the size of groups together with their guide, if they get one.
fn with_guide(order: KeyOrder, bytes: usize, groups: usize) -> usize {
    match (order, guide_bytes(groups)) {
        (KeyOrder::Sorted, guide @ 1..) => guide_offset(bytes) + guide,
        _ => bytes,
    }
}

impl GroupSink for Output {
    #[inline(always)]
    fn begin(&mut self, rank: u64, key: &[u8]) {
        let ([marks, notes], offset) = (&mut self.round, (self.section.len() - HEADER_BYTES) as u32);
        self.groups += 1;
        if self.order != KeyOrder::Sorted {
            return marks.append(&(rank >> 32 << 32 | u64::from(offset)).to_le_bytes());
        }
        marks.append(&offset.to_le_bytes());
        if self.groups.is_multiple_of(NODE) {
            notes.append(&self.sampler.note(key));
        }
    }

    #[inline(always)]
    fn append(&mut self, bytes: &[u8]) {
        self.section.append(bytes);
    }
}
