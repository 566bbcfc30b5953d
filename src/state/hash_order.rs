//! Reads a table in the order of its key hashes, which depends only on the keys and the seed.

use super::packed::with_buffer;
use super::{Row, Table};
use crate::error::Result;
use crate::format::sections::packed::Wanted;
use crate::identifiers::KeyHash;
use crate::index::bits::ones;

/// All records in a range of key hashes.
#[derive(Debug)]
pub struct HashWindow<'s> {
    /// The records, in ascending order of their hashes.
    pub rows: Vec<(KeyHash, Row<'s>)>,
    /// The first hash after the range; `None` if there is none.
    pub next: Option<KeyHash>,
}

/// Methods of [`Table`] that only Hollowcast's own crates use.
pub trait TableHashOrder {
    /// Returns the records from the hash `first` on: about `wanted` ones, or fewer at the end of a shard.
    ///
    /// Wherever the range begins, this reads the keys of one shard, and creates no plain rows.
    ///
    /// # Errors
    /// `Corrupt` for a malformed key.
    fn hash_window(&self, first: KeyHash, wanted: u64) -> Result<HashWindow<'_>>;

    /// Finds the record whose key has this hash.
    fn get_by_hash(&self, hash: KeyHash) -> Option<Row<'_>>;
}

impl TableHashOrder for Table {
    fn hash_window(&self, first: KeyHash, wanted: u64) -> Result<HashWindow<'_>> {
        let sharding = self.base.sharding();
        let end_of_shard = first.0 | (u64::MAX >> sharding.shards().trailing_zeros());
        let width = (u64::MAX / self.len().max(1)).saturating_mul(wanted);
        let last = first.0.saturating_add(width).min(end_of_shard);
        let mut rows = Vec::new();
        if let Some(shard) = self.base.shards().get(sharding.shard(first) as usize) {
            let key = shard.records.packed().map_or(&Wanted::ALL, |packed| &packed.key);
            let populated = shard.populated_bits();
            with_buffer(|buffer| -> Result<()> {
                for block in 0..shard.records.len().div_ceil(64) {
                    for bit in ones(shard.live_in(block, populated, &self.slots)) {
                        let row = shard.records.row(64 * block + bit as u32);
                        let record = row.read_in_order(key, buffer).undamaged()?;
                        let hash = self.keys.hash_of(self.seed, record)?;
                        if (first.0..=last).contains(&hash.0) {
                            rows.push((hash, row));
                        }
                    }
                }
                Ok(())
            })?;
        }
        for (_, live) in self.overlay.live_sections() {
            let hashes = live.section.hashes();
            let within =
                hashes.partition_point(|hash| *hash < first.0)..hashes.partition_point(|hash| *hash <= last);
            let alive = within.filter(|row| !live.dead.get(*row as u64));
            rows.extend(alive.map(|row| (KeyHash(hashes[row]), live.section.row(row as u32))));
        }
        rows.sort_unstable_by_key(|(hash, _)| *hash);
        Ok(HashWindow { rows, next: last.checked_add(1).map(KeyHash) })
    }

    fn get_by_hash(&self, hash: KeyHash) -> Option<Row<'_>> {
        self.locate_hash(hash).map(|(_, row)| row)
    }
}
