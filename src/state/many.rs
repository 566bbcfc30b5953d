//! Looks many keys up at once.
//!
//! A lookup mostly waits for memory. Each step is therefore taken for a whole group of keys, and prefetches what the next step reads.

use std::array::IntoIter;
use std::iter::Take;

use arrayvec::ArrayVec;

use super::{Row, Table};
use crate::identifiers::KeyHash;
use crate::index::bits::ones;
use crate::state::packed::PackedRow;
use crate::state::row::PrefetchRow;

/// The number of keys in a group. A processor has room for about as many outstanding loads.
pub(super) const GROUP: usize = 32;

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
            (!group.is_empty()).then(|| self.get_group(&group, |row, key| self.has_key(row, key)))
        });
        groups.flatten()
    }

    /// Passes each key and its [probable row](Table::probable_row) to `each`, until that fails.
    #[inline]
    pub(super) fn for_each_probable_row<'t, E>(
        &'t self,
        keys: impl IntoIterator<Item: AsRef<[u8]>>,
        mut each: impl FnMut(&[u8], Option<Row<'t>>) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut keys = keys.into_iter();
        loop {
            let mut group = ArrayVec::<_, GROUP>::new();
            group.extend(keys.by_ref().take(GROUP));
            let rows = self.get_group(&group, |row, key| row.is_packed() || self.has_key(row, key));
            for (key, row) in group.iter().zip(rows) {
                each(key.as_ref(), row)?;
            }
            if !group.is_full() {
                return Ok(());
            }
        }
    }

    /// Looks up a group of keys. A candidate that `accepts` refuses is replaced by an ordinary lookup.
    fn get_group(
        &self,
        keys: &[impl AsRef<[u8]>],
        accepts: impl Fn(Row<'_>, &[u8]) -> bool,
    ) -> Take<IntoIter<Option<Row<'_>>, GROUP>> {
        let (mut hashes, mut rows) = ([KeyHash(0); GROUP], [None; GROUP]);
        for (hash, key) in hashes.iter_mut().zip(keys) {
            *hash = self.numbers.hash(self.seed, key.as_ref());
        }
        let changed = self.candidates(&hashes[..keys.len()], &mut rows);
        // The changed rows were prefetched last.
        for places in [((1 << keys.len()) - 1) & !changed, changed] {
            for at in ones(places) {
                let (row, key) = (&mut rows[at as usize % GROUP], keys[at as usize].as_ref());
                if !row.is_some_and(|row| accepts(row, key)) {
                    *row = self.get_other(key);
                }
            }
        }
        rows.into_iter().take(keys.len())
    }

    /// Begins to load the records with these key hashes, and their values, for a caller that reads them next.
    pub(crate) fn prefetch_records(&self, hashes: &[KeyHash]) {
        for group in hashes.chunks(GROUP) {
            let mut rows = [None; GROUP];
            self.candidates(group, &mut rows);
            rows.iter().flatten().for_each(Row::prefetch_values);
        }
    }

    /// Finds for each key hash the live row that most likely has it, and prefetches its key. Returns a bit for each hash whose slot has changed.
    fn candidates<'t>(&'t self, hashes: &[KeyHash], rows: &mut [Option<Row<'t>>; GROUP]) -> u64 {
        let mut changed = 0;
        for (at, (hash, candidate)) in hashes.iter().zip(rows.iter_mut()).enumerate() {
            let is_current = self.base.find(*hash).is_some_and(|(slot, row)| {
                row.prefetch();
                *candidate = Some(row);
                self.slots.is_pair_clear(slot.0)
            });
            changed |= u64::from(!is_current) << at;
        }
        ones(changed).for_each(|at| self.overlay.prefetch(hashes[at as usize]));
        for at in ones(changed) {
            rows[at as usize] = self.candidate(hashes[at as usize]).inspect(Row::prefetch);
        }
        if !self.keys.is_number() {
            rows.iter().flatten().for_each(Row::prefetch_values);
        }
        changed
    }

    /// Looks up a key that its candidate lacks: it is absent, or has another spelling.
    #[inline(never)]
    pub(super) fn get_other(&self, key: &[u8]) -> Option<Row<'_>> {
        self.get_bytes(key)
    }
}
