//! The private memory for building runs. It depends neither on the size of a table nor on the number of cores.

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
}
