//! Writing the shards of bases.
//!
//! Each shard is written alone, and its bytes depend only on the key seed, the schema and the set of its records.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use rayon::prelude::*;

use super::{EncodeError, TableEncoder, hash_of};
use crate::format::SectionKind;
use crate::format::sections::shard::{ShardError, ShardRecords};
use crate::format::sections::sharding::{ShardSizes, Sharding};
use crate::index::perfect_hash::BuildError;
use crate::state::{Position, Row, ShardedSections, Table};
use crate::wire::{StructReader, WireError, key_text};

/// The memory for all shards that are written at the same time. With more cores than it suffices for, some stay idle.
const MEMORY_BYTES: u64 = 1 << 30;
/// The memory for a record besides its row: its place in the list of the shard, and in the construction of the perfect hash.
const RECORD_BYTES: u64 = 64;

/// Records that a base gets besides those of its table.
pub(crate) trait AddedRecords: Sync {
    /// Adds all records to `sizes`.
    fn measure(&self, sizes: &mut ShardSizes);

    /// Adds the records of one shard to `into`.
    fn collect<'r>(
        &'r self,
        sharding: Sharding,
        shard: u32,
        into: &mut ShardRecords<'r>,
    ) -> Result<(), WireError>;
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
    let shards = bases
        .iter()
        .zip(&splits)
        .flat_map(|(base, split)| (0..split.sharding.shards()).map(move |shard| (base, *split, shard)));
    let shards: Vec<_> = shards.collect();
    let largest = splits.iter().map(Split::memory_bytes).max().unwrap_or(0);
    let written = map_few_at_once(&shards, threads_for(largest), |(base, split, shard)| match stopped() {
        true => Err(EncodeError::Cancelled { type_name: base.encoder.table.name().to_owned() }),
        false => base.write_shard(*split, *shard),
    });
    let mut written = written?.into_iter();
    Ok(splits.iter().map(|split| written.by_ref().take(split.sharding.shards() as usize).collect()).collect())
}

/// Returns the number of threads that may each take `bytes` of memory.
fn threads_for(bytes: u64) -> usize {
    (MEMORY_BYTES / bytes.max(1)).clamp(1, rayon::current_num_threads() as u64) as usize
}

/// Maps `items` on at most `threads` threads. Begins no further item after an error.
fn map_few_at_once<I: Sync, T: Send + Sync, E: Send>(
    items: &[I],
    threads: usize,
    map: impl Fn(&I) -> Result<T, E> + Sync,
) -> Result<Vec<T>, E> {
    let (next, results) = (AtomicUsize::new(0), items.iter().map(|_| OnceLock::new()).collect::<Vec<_>>());
    (0..threads.min(items.len())).into_par_iter().with_max_len(1).try_for_each(|_| {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(at) else { return Ok(()) };
            let result = map(item).inspect_err(|_| next.store(items.len(), Ordering::Relaxed))?;
            results[at].get_or_init(|| result);
        }
    })?;
    Ok(results.into_iter().map(|result| result.into_inner().expect("each item was mapped")).collect())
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
                let words = table.words_of(row.reader());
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
        let (sharding, (records, bytes)) = (sizes.choose_for_base(), sizes.total());
        let shards = u64::from(sharding.shards());
        Ok(Split { sharding, records: records / shards, bytes: bytes / shards })
    }

    fn write_shard(&self, split: Split, shard: u32) -> Result<ShardedSections, EncodeError> {
        let (encoder, table) = (self.encoder, self.encoder.table);
        let records = self.records_of(split, shard)?;
        let sections = records.write(table.width, with_margin(split.bytes)).map_err(|error| match error {
            ShardError::Keys(BuildError::Collision { hash }) => collision(table, records.with_hash(hash)),
            error => EncodeError::shard(table.name(), error),
        })?;
        drop(records);
        let rows = encoder.add_section(&sections.rows, SectionKind::Rows, shard, split.sharding)?;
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
        let added = self.added.map_or(Ok(()), |added| added.collect(sharding, shard, &mut records));
        added.map_err(|error| EncodeError::record(table.name(), error))?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_cores_share_the_memory() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(16).build().unwrap();
        let threads = [0, 256 << 20, 2 << 30].map(|bytes| pool.install(|| threads_for(bytes)));
        assert_eq!(threads, [16, 4, 1]);

        let (running, most) = (AtomicUsize::new(0), AtomicUsize::new(0));
        let double = |item: &u32| {
            most.fetch_max(running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            std::thread::sleep(std::time::Duration::from_millis(1));
            running.fetch_sub(1, Ordering::SeqCst);
            Ok::<_, ()>(2 * item)
        };
        let items: Vec<u32> = (0..100).collect();
        assert_eq!(pool.install(|| map_few_at_once(&items, 4, double)), Ok((0..200).step_by(2).collect()));
        assert!(most.into_inner() <= 4);
    }
}
