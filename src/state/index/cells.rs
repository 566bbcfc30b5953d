//! Builds a run of [cells](crate::format::sections::cells) in bounded memory.
//!
//! A few threads deal batches of cells into partitions, by their hashes. Each partition is then collected from
//! all batches, and ordered within the processor's cache.

use std::ops::Range;

use rayon::prelude::*;

use super::counting::{find_starts, next_position};
use super::error::Problem;
use super::pieces::Pieces;
use super::shelf::{ByteList, Shelf, Shelved};
use super::sort::RunBuilder;
use crate::cache::{SectionWriter, SegmentStore};
use crate::format::sections::cells::CellLayout;
use crate::format::sections::index::{HEADER_BYTES, KeyOrder, bucket_of, header};

/// The average number of rows in a bucket.
const BUCKET_ROWS: u32 = 4;
/// The fewest rows that are worth another partition.
const PARTITION_ROWS: u32 = 1 << 12;
const MOST_PARTITIONS: u32 = 1 << 8;

/// Collects the cells of a batch. Each row has at most one key, and rows ascend.
pub(super) struct Batch {
    order: KeyOrder,
    layout: CellLayout,
    /// Each has the upper half of a hash, above its cell.
    entries: Vec<u64>,
}

impl Batch {
    #[inline(always)]
    pub(super) fn push(&mut self, key: &[u8], row: u32) {
        let hash = self.order.rank(key);
        self.entries.push(hash >> 32 << 32 | u64::from(self.layout.cell(hash, row)));
    }

    /// Writes words to `list`: the position of each partition and of the end, and then the partitions.
    fn deal_into(&self, list: &mut ByteList, partitions: u32) {
        let first = partitions as usize + 1;
        let bytes = 8 * (first + self.entries.len());
        list.reset(bytes);
        let words: &mut [u64] = bytemuck::cast_slice_mut(list.grow(bytes));
        let (positions, dealt) = words.split_at_mut(first);
        let partition = |entry: &u64| bucket_of(*entry, partitions) as usize;
        let mut starts = vec![0_u32; first];
        find_starts(self.entries.iter().map(partition), &mut starts);
        for (position, start) in positions.iter_mut().zip(&starts) {
            *position = first as u64 + u64::from(*start);
        }
        for entry in &self.entries {
            dealt[next_position(&mut starts, partition(entry))] = *entry;
        }
    }
}

impl RunBuilder<'_> {
    /// Writes the section for `rows` rows. `read` pushes the keys of a range of them, row by row.
    pub(super) fn of_cells(
        &self,
        layout: CellLayout,
        rows: u32,
        read: impl Fn(Range<u32>, &mut Batch) -> Result<(), Problem> + Sync,
    ) -> Result<SectionWriter, Problem> {
        let partitions = (rows / PARTITION_ROWS).next_power_of_two().min(MOST_PARTITIONS);
        let (shelf, batch_rows) = (Shelf::new(self.segments, self.budget.resident_bytes), self.budget.keys);
        let shares = self.budget.shares(rows).into_par_iter().map(|share| {
            let entries = Vec::with_capacity(share.len().min(batch_rows));
            let mut batch = Batch { order: self.order, layout, entries };
            let (mut list, mut shelved) = (ByteList::default(), Vec::new());
            for first in share.clone().step_by(batch_rows) {
                batch.entries.clear();
                read(first..share.end.min(first + batch_rows as u32), &mut batch)?;
                batch.deal_into(&mut list, partitions);
                shelved.push(shelf.put(&mut list, 0)?);
            }
            Ok(shelved)
        });
        let shelved: Vec<Vec<Shelved>> = shares.collect::<Result<_, Problem>>()?;
        let (has_spilled, spilled) = (shelf.is_full(), shelf.close()?);
        let batches =
            shelved.iter().flatten().map(|batch| bytemuck::cast_slice::<u8, u64>(batch.bytes(&spilled)));
        let partition_buckets = rows.div_ceil(BUCKET_ROWS * partitions).max(1);
        let dealt = Dealt { batches: batches.collect(), partitions, partition_buckets };
        let target = if self.is_shared || has_spilled { self.segments } else { &SegmentStore::heap() };
        dealt.write(target)
    }
}

/// The batches of a run, in the order of their rows.
struct Dealt<'b> {
    batches: Vec<&'b [u64]>,
    partitions: u32,
    /// All partitions have the same number of buckets, so no bucket lies in two of them.
    partition_buckets: u32,
}

impl Dealt<'_> {
    fn write(&self, target: &SegmentStore) -> Result<SectionWriter, Problem> {
        let cells: usize = self.batches.iter().map(|batch| batch.len() - 1 - self.partitions as usize).sum();
        let buckets = (self.partitions * self.partition_buckets) as usize;
        let header = header(4 * cells, buckets).map_err(|_| Problem::TooLarge)?;
        let words = cells.div_ceil(2) + (buckets + 1).div_ceil(2);
        let mut section = Pieces::new(target, HEADER_BYTES + 8 * words)?;

        let (mut starts, mut ordered) = (vec![0_u32; self.partition_buckets as usize], Vec::<u32>::new());
        for partition in 0..self.partitions {
            let count = find_starts(self.cells(partition).map(|(bucket, _)| bucket), &mut starts);
            ordered.resize(count as usize, 0);
            self.cells(partition)
                .for_each(|(bucket, cell)| ordered[next_position(&mut starts, bucket)] = cell);
            section.append(bytemuck::cast_slice(&ordered));
            section.check()?;
        }
        section.pad();

        // Counting again costs less than keeping the starts of all buckets.
        let mut earlier = 0_u32;
        for partition in 0..self.partitions {
            let count = find_starts(self.cells(partition).map(|(bucket, _)| bucket), &mut starts);
            for start in &mut starts {
                *start = 4 * (earlier + *start);
            }
            section.append(bytemuck::cast_slice(&starts));
            earlier += count;
        }
        section.append(&(4 * earlier).to_le_bytes());
        section.finish(header).map_err(Problem::Cache)
    }

    /// Iterates over the cells of a partition, each after its bucket there.
    #[inline(always)]
    fn cells(&self, partition: u32) -> impl Iterator<Item = (usize, u32)> {
        let (buckets, first) = (self.partitions * self.partition_buckets, partition * self.partition_buckets);
        let at = partition as usize;
        let entries =
            self.batches.iter().flat_map(move |batch| &batch[batch[at] as usize..batch[at + 1] as usize]);
        entries.map(move |entry| ((bucket_of(*entry, buckets) - first) as usize, *entry as u32))
    }
}
