//! Looks many keys up at once.
//!
//! A lookup mostly waits for memory. The rows of a group of keys are therefore located first, and then read in a loop so short that the processor
//! waits for all of them at the same time.

use std::hint::black_box;

use arrayvec::ArrayVec;

use super::{Row, Table};
use crate::wire::{KeyKind, KeyPlan, StructReader, touch};

/// The number of keys in a group. A processor has room for about as many outstanding loads.
const GROUP: usize = 32;

impl Table {
    /// Returns the result of [`Table::get_bytes`] for each key, in the order of the keys.
    ///
    /// If the records are not in the processor's cache, this is faster than a loop. It takes up to 32 keys from `keys` ahead of the results.
    pub fn get_many_bytes(
        &self,
        keys: impl IntoIterator<Item: AsRef<[u8]>>,
    ) -> impl Iterator<Item = Option<Row<'_>>> {
        let mut keys = keys.into_iter().fuse();
        let groups = std::iter::from_fn(move || {
            let mut group = ArrayVec::<_, GROUP>::new();
            group.extend(keys.by_ref().take(GROUP));
            (!group.is_empty()).then(|| self.get_group(&group))
        });
        groups.flatten()
    }

    fn get_group(&self, keys: &[impl AsRef<[u8]>]) -> ArrayVec<Option<Row<'_>>, GROUP> {
        let candidate = |key: &[u8]| self.candidate(KeyPlan::hash(self.seed, key));
        let mut rows: ArrayVec<_, GROUP> = keys.iter().map(|key| candidate(key.as_ref())).collect();
        self.prefetch(&rows);
        for (row, key) in rows.iter_mut().zip(keys) {
            if !row.is_some_and(|row| self.has_key(row, key.as_ref())) {
                *row = self.get_other(key.as_ref());
            }
        }
        rows
    }

    /// Brings the keys of these rows into the cache.
    fn prefetch(&self, rows: &[Option<Row<'_>>]) {
        let readers: ArrayVec<_, GROUP> = rows.iter().flatten().map(Row::reader).collect();
        black_box(readers.iter().fold(0, |sum, row| sum ^ touch_ends(*row)));
        if self.keys.kinds().iter().any(|kind| matches!(kind, KeyKind::Text | KeyKind::Data)) {
            black_box(readers.iter().fold(0, |sum, row| sum ^ touch(*row)));
        }
    }

    /// Looks up a key that its candidate lacks: it is absent, or has another spelling.
    #[inline(never)]
    fn get_other(&self, key: &[u8]) -> Option<Row<'_>> {
        self.get_bytes(key)
    }
}

/// Reads the first and the last word of a row, which may lie in two cache lines.
#[inline(always)]
fn touch_ends(row: StructReader<'_>) -> u64 {
    let (words, first) = (row.segment(), row.start() as usize);
    let last = (first + usize::from(row.data_words()) + usize::from(row.pointer_words())).wrapping_sub(1);
    words.get(first).unwrap_or(&0) ^ words.get(last).unwrap_or(&0)
}
