//! Counts the records with a key or in a range of keys, without visiting each of them again.

use std::ops::{Bound, Range};
use std::sync::OnceLock;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use super::key::Pattern;
use super::run::Run;
use super::{Index, IndexError, IndexValue};

/// The number of buckets whose live rows are counted together.
const BLOCK: u32 = 128;
const UNKNOWN: u32 = u32::MAX;

/// The live rows in each block of each run. Other rows are dead in each state, so a block is counted by the first search that needs it, and not
/// by a refresh.
#[derive(Debug, Default)]
pub(super) struct Counts(OnceLock<Vec<Vec<AtomicU32>>>);

impl Index {
    /// Counts the rows of this index's own table that have a whole key.
    pub(super) fn count_key(&self, key: &[u8]) -> u64 {
        let hash = self.plan.order.rank(key);
        let count = |run: &Run| match run.candidates_in(self.plan.order, hash, key) {
            [] => 0,
            cells if run.cells.is_some() => {
                cells.iter().filter_map(|cell| run.confirm(self, *cell, hash, key)).count()
            }
            rows if run.span.may_have_dead_rows(&self.table) => run.span.count_live(&self.table, rows),
            rows => rows.len(),
        };
        self.runs.iter().map(count).sum::<usize>() as u64
    }

    /// Counts them between two bounds, once for each of their keys there.
    pub(super) fn count_between(&self, from: Bound<&Pattern>, to: Bound<&Pattern>) -> u64 {
        let unknown = |run: &Run| (0..run.buckets.len() / BLOCK).map(|_| AtomicU32::new(UNKNOWN)).collect();
        let runs =
            self.runs.iter().zip(self.counts.0.get_or_init(|| self.runs.iter().map(unknown).collect()));
        runs.map(|(run, known)| self.count_in(run, run.between(from, to), known)).sum()
    }

    fn count_in(&self, run: &Run, buckets: Range<u32>, known: &[AtomicU32]) -> u64 {
        // A run has at most 4 GiB, and so fewer than 2³⁰ rows.
        let visit = |buckets| {
            run.buckets
                .groups(buckets)
                .map(|group| run.span.count_live(&self.table, group.rows) as u32)
                .sum::<u32>()
        };
        let blocks = buckets.start.div_ceil(BLOCK)..buckets.end / BLOCK;
        if blocks.is_empty() {
            return visit(buckets).into();
        }
        let edges = visit(buckets.start..blocks.start * BLOCK) + visit(blocks.end * BLOCK..buckets.end);
        let whole = blocks.map(|block| {
            let count = &known[block as usize];
            if count.load(Relaxed) == UNKNOWN {
                count.store(visit(block * BLOCK..(block + 1) * BLOCK), Relaxed);
            }
            count.load(Relaxed)
        });
        (edges + whole.sum::<u32>()).into()
    }
}

/// Methods of [`Index`] that only Hollowcast's own crates use.
pub trait IndexCount {
    /// Returns the number of records that [`Index::range`] finds.
    fn count(&self, from: Bound<&[IndexValue<'_>]>, to: Bound<&[IndexValue<'_>]>) -> Result<u64, IndexError>;
}

impl IndexCount for Index {
    fn count(&self, from: Bound<&[IndexValue<'_>]>, to: Bound<&[IndexValue<'_>]>) -> Result<u64, IndexError> {
        self.expect_sorted()?;
        let (from, to) = (self.above_null(self.bound(from)?), self.bound(to)?);
        Ok(match self.follows_references() {
            true => self.between(from, to).count() as u64,
            false => self.count_between(from.as_ref(), to.as_ref()),
        })
    }
}
