//! Writing the shards of bases.
//!
//! Each shard is written alone, and its bytes depend only on the key seed, the schema and the set of its records.

use rayon::prelude::*;

use super::{EncodeError, TableEncoder, hash_of};
use crate::format::SectionKind;
use crate::format::sections::packed::PACKING_MEMORY_BYTES;
use crate::format::sections::shard::{ShardError, ShardRecords};
use crate::format::sections::sharding::{ShardSizes, Sharding};
use crate::index::perfect_hash::BuildError;
use crate::segment::Words;
use crate::state::{Position, Row, ShardedSections, Table};
use crate::wire::{StructReader, key_text};
use crate::workers::{Spares, map_few_at_once, threads_for};

/// The memory for a record besides its row: its place in the list of the shard, and in the construction of the perfect hash.
const RECORD_BYTES: u64 = 64;

/// Records that a base gets besides those of its table.
pub(crate) trait AddedRecords: Sync {
    /// Adds all records to `sizes`.
    fn measure(&self, sizes: &mut ShardSizes);

    /// Adds the records of one shard to `into`.
    fn collect<'r>(&'r self, sharding: Sharding, shard: u32, into: &mut ShardRecords<'r>);
}

/// Writes the records of a table, and further ones, as a base.
#[derive(Clone, Copy)]
pub(crate) struct BaseEncoder<'e> {
    pub(crate) encoder: TableEncoder<'e>,
    pub(crate) added: Option<&'e dyn AddedRecords>,
}

/// The split of a base, and the average size of its shards.
#[derive(Clone, Copy)]
struct Split {
    sharding: Sharding,
    records: u64,
    bytes: u64,
}

impl TableEncoder<'_> {
    /// Writes all records of the table as a base; see [`write_bases`].
    pub(crate) fn write_base(
        &self,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Vec<ShardedSections>, EncodeError> {
        Ok(write_bases(&[BaseEncoder { encoder: *self, added: None }], &stopped)?.remove(0))
    }
}

/// Writes the bases of several types side by side, and returns the shards of each.
///
/// Reads the rows of the tables twice, and added records once. Fails with [`EncodeError::Cancelled`] once `stopped` returns true.
pub(crate) fn write_bases(
    bases: &[BaseEncoder<'_>],
    stopped: &(dyn Fn() -> bool + Sync),
) -> Result<Vec<Vec<ShardedSections>>, EncodeError> {
    let splits = bases.par_iter().map(BaseEncoder::split).collect::<Result<Vec<_>, _>>()?;
    let own = |base: &BaseEncoder<'_>, split: &Split| split.sharding.of_part(base.encoder.table.range());
    let shards = bases
        .iter()
        .zip(&splits)
        .flat_map(|(base, split)| own(base, split).map(move |shard| (base, *split, shard)));
    let shards: Vec<_> = shards.collect();
    let largest = splits.iter().map(Split::memory_bytes).max().unwrap_or(0);
    let packs_rows = bases.iter().any(|base| base.encoder.blob.is_some_and(|blob| blob.packs_rows));
    let largest = if packs_rows { largest + largest.min(PACKING_MEMORY_BYTES) } else { largest };
    let spares = Spares::new();
    let written = map_few_at_once(&shards, threads_for(largest), |(base, split, shard)| match stopped() {
        true => Err(EncodeError::Cancelled { type_name: base.encoder.table.name().to_owned() }),
        false => base.write_shard(*split, *shard, &spares),
    });
    let mut written = written?.into_iter();
    let complete = bases.iter().zip(&splits).map(|(base, split)| {
        let shards = written.by_ref().take(own(base, split).len()).collect();
        base.encoder.table.with_empty_shards(split.sharding, shards, base.encoder.segments)
    });
    complete.collect()
}

impl Split {
    /// Estimates the memory for writing a shard. Its compressed bytes and the search for equal values take at most about as much as its rows.
    fn memory_bytes(&self) -> u64 {
        2 * self.bytes + RECORD_BYTES * self.records
    }
}

impl<'e> BaseEncoder<'e> {
    /// Measures all records.
    fn split(&self) -> Result<Split, EncodeError> {
        let table = self.encoder.table;
        let add = |mut sizes: ShardSizes, rows: &mut dyn Iterator<Item = (Position, Row<'_>)>| {
            for (_, row) in rows {
                let words = row.with_record(|record| table.words_of(record));
                let words = words.map_err(|error| EncodeError::record(table.name(), error))?;
                sizes.add(hash_of(table, row)?, u64::from(words) * 8);
            }
            Ok::<_, EncodeError>(sizes)
        };
        let shards = (0..table.base.shards().len()).into_par_iter();
        let base = shards.try_fold(ShardSizes::new, |sizes, shard| add(sizes, &mut table.shard_rows(shard)));
        let base = base.try_reduce(ShardSizes::new, |left, right| Ok(left.plus(&right)))?;
        let mut sizes = add(base, &mut table.overlay_rows())?;
        if let Some(added) = self.added {
            added.measure(&mut sizes);
        }
        let (sharding, (records, bytes)) = (self.encoder.base_sharding(&sizes), sizes.total());
        let shards = sharding.of_part(table.range()).len() as u64;
        Ok(Split { sharding, records: records / shards, bytes: bytes / shards })
    }

    fn write_shard(
        &self,
        split: Split,
        shard: u32,
        spares: &Spares<Words>,
    ) -> Result<ShardedSections, EncodeError> {
        let (encoder, table) = (self.encoder, self.encoder.table);
        let records = self.records_of(split, shard)?;
        let sections =
            records.write_reusing(spares.take().unwrap_or_default(), table.width, with_margin(split.bytes));
        let sections = sections.map_err(|error| match error {
            ShardError::Keys(BuildError::Collision { hash }) => collision(table, records.with_hash(hash)),
            error => EncodeError::shard(table.name(), error),
        })?;
        drop(records);
        let sources = &table.base.shards()[table.base.overlapping(split.sharding, shard)];
        sources.iter().for_each(|source| source.records.release_if_packed());
        let rows = encoder.add_rows(&sections.rows, shard, split.sharding)?;
        if table.packs_changes() {
            rows.release();
        }
        spares.put(sections.rows);
        Ok((rows, encoder.add_section(&sections.keys, SectionKind::Keys, shard, split.sharding)?))
    }

    fn records_of(&self, split: Split, shard: u32) -> Result<ShardRecords<'e>, EncodeError> {
        let (table, sharding) = (self.encoder.table, split.sharding);
        let mut records = ShardRecords::with_capacity(with_margin(split.records));
        for own in table.base.overlapping(sharding, shard) {
            for (_, row) in table.shard_rows(own) {
                let hash = hash_of(table, row)?;
                if sharding.shard(hash) == shard {
                    records.push(hash, row.reader());
                }
            }
        }
        for (hash, position) in table.overlay.rows_of_shard(sharding, shard) {
            records.push(hash, table.row(Position::Overlay(position)).reader());
        }
        if let Some(added) = self.added {
            added.collect(sharding, shard, &mut records);
        }
        Ok(records)
    }
}

/// Returns a size that few shards exceed, given the average.
fn with_margin(average: u64) -> usize {
    (average + average / 8) as usize
}

/// Names two of `records`, which have the same key hash.
fn collision<'r>(table: &Table, records: impl Iterator<Item = StructReader<'r>>) -> EncodeError {
    let mut keys = records.map(|record| {
        let mut key = Vec::new();
        table.keys.write_bytes(record, &mut key).expect("the key was read before to hash it");
        key_text(table.keys.kinds(), &key)
    });
    let (first, second) = (keys.next().unwrap_or_default(), keys.next().unwrap_or_default());
    EncodeError::Collision { type_name: table.name().to_owned(), first, second }
}
