//! Writing the shards of bases.
//!
//! Each shard is written alone, and its bytes depend only on the key seed, the schema and the set of its records.

use rayon::prelude::*;

use super::{EncodeError, TableEncoder, hash_of};
use crate::format::SectionKind;
use crate::format::sections::packed::PACKING_MEMORY_BYTES;
use crate::format::sections::shard::{ShardError, ShardRecords};
use crate::format::sections::sharding::{ShardSizes, Sharding};
use crate::identifiers::KeyHash;
use crate::index::perfect_hash::BuildError;
use crate::segment::Words;
use crate::state::packed::PackedRow;
use crate::state::{Position, Row, RowError, ShardedSections, Table};
use crate::wire::{StructReader, gather, key_text};
use crate::workers::{Spares, give_way, map_few_at_once, threads_for};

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

/// The form in which the segment store gets the rows of a base.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum StoredForm {
    Plain,
    Packed,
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
    pub(in crate::state) fn write_base(
        &self,
        form: StoredForm,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Vec<ShardedSections>, EncodeError> {
        Ok(write_bases_as(form, &[BaseEncoder { encoder: *self, added: None }], &stopped)?.remove(0))
    }
}

/// Writes the bases of several types side by side, and returns the shards of each.
///
/// Reads the rows of the tables twice, and added records once. Fails with [`EncodeError::Cancelled`] once `stopped` returns true.
pub(crate) fn write_bases(
    bases: &[BaseEncoder<'_>],
    stopped: &(dyn Fn() -> bool + Sync),
) -> Result<Vec<Vec<ShardedSections>>, EncodeError> {
    write_bases_as(StoredForm::Plain, bases, stopped)
}

fn write_bases_as(
    form: StoredForm,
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
    let packs_rows = form != StoredForm::Plain
        || bases.iter().any(|base| base.encoder.blob.is_some_and(|blob| blob.packs_rows));
    let largest = if packs_rows { largest + largest.min(PACKING_MEMORY_BYTES) } else { largest };
    let spares = Spares::new();
    let written = map_few_at_once(&shards, threads_for(largest), |(base, split, shard)| match stopped() {
        true => Err(EncodeError::Cancelled { type_name: base.encoder.table.name().to_owned() }),
        false => base.write_shard(*split, *shard, form, &spares),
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

impl BaseEncoder<'_> {
    /// Measures all records.
    fn split(&self) -> Result<Split, EncodeError> {
        let table = self.encoder.table;
        let add = |mut sizes: ShardSizes, rows: &mut dyn Iterator<Item = (Position, Row<'_>)>| {
            for (_, row) in rows {
                give_way();
                let measured = row.with_record(|record| {
                    Ok::<_, RowError>((table.words_of(record)?, table.keys.hash_of(table.seed, record)?))
                });
                let (words, hash) = measured.map_err(|error| EncodeError::record(table.name(), error))?;
                sizes.add(hash, u64::from(words) * 8);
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
        form: StoredForm,
        spares: &Spares<Words>,
    ) -> Result<ShardedSections, EncodeError> {
        let (encoder, table) = (self.encoder, self.encoder.table);
        // A list that grows would get new pages several times. The unused part takes no memory.
        let message_words = if table.packs_changes() { split.bytes / 8 + split.records } else { 0 };
        let mut unpacked = Words::with_capacity(with_margin(message_words));
        let records = self.records_of(split, shard, form, &mut unpacked)?;
        let sections =
            records.write_reusing(spares.take().unwrap_or_default(), table.width, with_margin(split.bytes));
        let sections = sections.map_err(|error| match error {
            ShardError::Keys(BuildError::Collision { hash }) => collision(table, records.with_hash(hash)),
            error => EncodeError::shard(table.name(), error),
        })?;
        drop(records);
        drop(unpacked);
        let rows = if form == StoredForm::Plain {
            let sources = &table.base.shards()[table.base.overlapping(split.sharding, shard)];
            sources.iter().for_each(|source| source.records.release_if_packed());
            let rows = encoder.add_rows(&sections.rows, shard, split.sharding)?;
            if table.packs_changes() {
                rows.release();
            }
            rows
        } else {
            encoder.add_packed_rows(&sections.rows)?
        };
        spares.put(sections.rows);
        Ok((rows, encoder.add_section(&sections.keys, SectionKind::Keys, shard, split.sharding)?))
    }

    /// Lists the records of a shard. Those that are read from packed rows are kept in `unpacked`.
    fn records_of<'r>(
        &'r self,
        split: Split,
        shard: u32,
        form: StoredForm,
        unpacked: &'r mut Words,
    ) -> Result<ShardRecords<'r>, EncodeError> {
        let (table, sharding) = (self.encoder.table, split.sharding);
        let mut records = ShardRecords::with_capacity(with_margin(split.records));
        let (mut message, mut places) = (Vec::new(), Words::default());
        for own in table.base.overlapping(sharding, shard) {
            for (_, row) in table.shard_rows(own) {
                give_way();
                if row.lacks_plain_form() || form == StoredForm::Packed && row.is_packed() {
                    let hash = read_message(table, row, &mut message)?;
                    if sharding.shard(hash) == shard {
                        places.extend([hash.0, unpacked.len() as u64, message.len() as u64]);
                        unpacked.extend_from_slice(&message);
                    }
                } else {
                    let hash = hash_of(table, row)?;
                    if sharding.shard(hash) == shard {
                        records.push(hash, row.reader());
                    }
                }
            }
        }
        let unpacked: &'r [u64] = unpacked;
        for &[hash, start, length] in places.as_chunks().0 {
            records.push_own_message(KeyHash(hash), &unpacked[start as usize..][..length as usize]);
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

/// Replaces `message` by the canonical message of `row`, and returns its key hash. A packed row is unpacked once.
fn read_message(table: &Table, row: Row<'_>, message: &mut Vec<u64>) -> Result<KeyHash, EncodeError> {
    message.clear();
    let hash = row.with_record(|record| {
        gather(record, message)?;
        Ok::<_, RowError>(table.keys.hash_of(table.seed, record)?)
    });
    hash.map_err(|error| EncodeError::record(table.name(), error))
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
