//! The private memory for building runs. It depends neither on the size of a table nor on the number of cores.

use std::ops::Range;

use crate::format::sections::index::KeyOrder;

/// The most indexes of a consumer that are built at the same time.
pub(super) const INDEXES_AT_ONCE: usize = 4;
/// The sorted keys that these indexes keep in memory together. Further ones go to the state directory.
const RESIDENT_BYTES: usize = 16 << 20;
/// The threads that sort batches for these indexes. Each takes about 2.5 MiB.
const SORTERS: usize = 12;

/// The sizes of the buffers for one run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Budget {
    pub(super) resident_bytes: usize,
    pub(super) sorters: usize,
    /// The fewest rows that are worth another sorter.
    pub(super) sorter_rows: u32,
    /// The most bytes of a batch, unless it has a single key.
    pub(super) batch_bytes: usize,
    /// The most keys of a batch, and of a round of the merge. They are sorted within the processor's cache.
    pub(super) keys: usize,
}

impl Budget {
    /// Returns the share of each of `indexes` indexes that are built at the same time.
    pub(super) fn for_each_of(indexes: usize) -> Self {
        Self {
            resident_bytes: RESIDENT_BYTES / indexes.max(1),
            sorters: SORTERS / indexes.max(1),
            sorter_rows: 1 << 13,
            batch_bytes: 1 << 20,
            keys: 1 << 15,
        }
    }

    /// Returns the most keys that are sorted at once. A sort by hashes needs a second copy of them.
    pub(super) fn sorted_keys(&self, order: KeyOrder) -> usize {
        if order == KeyOrder::Sorted { self.keys } else { self.keys / 2 }
    }

    /// Divides so many rows among the threads. There is at least one share.
    pub(super) fn shares(&self, rows: u32) -> Vec<Range<u32>> {
        let threads = rows.div_ceil(self.sorter_rows).clamp(1, self.sorters as u32);
        let start = |thread: u32| thread.saturating_mul(rows.div_ceil(threads)).min(rows);
        (0..threads).map(|thread| start(thread)..start(thread + 1)).collect()
    }
}
