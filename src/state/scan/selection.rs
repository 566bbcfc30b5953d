//! The rows of a part that may still match a filter.

use super::{ColumnTest, FieldColumns, ScanPart};
use crate::state::Row;
use crate::state::row::PrefetchRow;

/// Rows are prefetched if at most one in so many slots is selected. The processor finds denser ones by itself.
const SPARSE: u64 = 16;

/// Some live rows of a [`ScanPart`], in two bits for each slot.
#[derive(Clone)]
pub struct Selection<'s> {
    part: ScanPart<'s>,
    blocks: Vec<Block>,
}

/// The bits of 64 slots.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Block {
    /// The rows that have failed no test.
    pub(in crate::state) possible: u64,
    /// Those among them for which columns have decided all tests.
    pub(in crate::state) certain: u64,
}

impl<'s> Selection<'s> {
    pub(super) fn new(part: ScanPart<'s>) -> Self {
        let blocks = part.clone().live_blocks().map(|live| Block { possible: live, certain: live }).collect();
        Self { part, blocks }
    }

    /// Returns the number of rows.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.blocks.iter().map(|block| u64::from(block.possible.count_ones())).sum()
    }

    /// Returns the number of rows that are known to pass all tests so far.
    #[must_use]
    pub fn count_certain(&self) -> u64 {
        self.blocks.iter().map(|block| u64::from(block.certain.count_ones())).sum()
    }

    /// Removes the rows that fail `test` by their column. Without a column, all stay, and none is certain any more.
    pub fn narrow(&mut self, columns: &FieldColumns, test: ColumnTest) {
        if self.blocks.iter().all(|block| block.possible == 0) {
            return;
        }
        match columns.of(&self.part) {
            Some(column) => column.narrow(self.part.blocks.start as usize, &mut self.blocks, test),
            None => self.blocks.iter_mut().for_each(|block| block.certain = 0),
        }
    }

    /// Removes the rows that are known to pass all tests, and returns their number.
    pub fn take_certain(&mut self) -> u64 {
        self.take_certain_but(std::iter::repeat(0))
    }

    /// As [`Selection::take_certain`], but leaves the rows that may pass a further test.
    pub fn take_certain_unless(&mut self, columns: &FieldColumns, test: ColumnTest) -> u64 {
        let mut left = self.clone();
        left.narrow(columns, test);
        self.take_certain_but(left.blocks.iter().map(|block| block.possible))
    }

    fn take_certain_but(&mut self, left: impl Iterator<Item = u64>) -> u64 {
        let taken = self.blocks.iter_mut().zip(left).map(|(block, left)| {
            let taken = block.certain & !left;
            *block = Block { possible: block.possible & !taken, certain: block.certain & left };
            u64::from(taken.count_ones())
        });
        taken.sum()
    }

    /// Iterates over the rows, in the order of their slots.
    #[inline]
    pub fn rows(self) -> impl Iterator<Item = Row<'s>> {
        if self.part.shard.is_some() && self.count() * SPARSE <= 64 * self.blocks.len() as u64 {
            self.part.rows(self.blocks.iter().map(|block| block.possible)).for_each(|row| row.prefetch());
        }
        self.part.rows(self.blocks.into_iter().map(|block| block.possible))
    }
}
