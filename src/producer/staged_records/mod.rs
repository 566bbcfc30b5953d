//! Collects the records that a cycle states.
//!
//! Each record is appended to one of 256 partitions of its type, by the first bits of its key hash. Shards and changes sections are cut by the same
//! bits, so each of them can be written from a few partitions.

mod batch;
mod key_index;
mod partition;
mod partitions;
mod seen_rows;
mod small_number;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use super::{CycleKind, ProducerError};
use crate::cache::{CacheError, Spool};
use crate::format::sections::sharding::Sharding;
use crate::identifiers::KeyHash;
use crate::state::packed::PackedRow;
use crate::state::{Position, State, Table};
use crate::wire::{CopyError, KeyError, KeyPlan, StructReader, WireError, row_equals};
use batch::{BATCHES, Batch};
use key_index::KeyIndex;
use partition::CHUNK_WORDS;
pub(super) use partition::{Entry, Partition, Statement, Totals};
pub(super) use partitions::{Partitions, StatedRecord};
pub(super) use seen_rows::SeenRows;
use small_number::SmallNumber;

const PARTITION_BITS: u32 = 8;
const PARTITIONS: usize = 1 << PARTITION_BITS;
/// The smallest buffer of a partition, however many types there are: 1 KiB.
const LEAST_BUFFER_WORDS: usize = 128;
/// A batch is as large as the buffers of so many partitions. The types share 256 KiB for each thread.
const BUFFERS_A_BATCH: usize = 2;

/// The records that a cycle has stated so far, from many threads.
///
/// In a full cycle, a record that equals the one in the parent only sets a bit. All others go to the spool, and only a [`KeyIndex`] stays in memory.
/// Records are distinguished by key here. Keys with the same hash are detected later.
pub(super) struct StagedRecords {
    is_incremental: bool,
    spool: Spool,
    /// The words that a partition keeps in memory. The types share 32 MiB, so small changes need no file.
    buffer_words: usize,
    /// In the order of the tables.
    types: Vec<StagedType>,
}

struct StagedType {
    name: String,
    /// Whether unstated records of the parent are kept in a full cycle too.
    is_carried_over: AtomicBool,
    seen: SeenRows,
    /// Created for the first entry.
    partitions: OnceLock<Vec<Mutex<OpenPartition>>>,
    /// The records whose entries no [`KeyIndex`] needs to find. Created for the first one.
    batches: OnceLock<Vec<Mutex<Batch>>>,
}

/// Has cache lines of its own, so that threads in other partitions do not disturb it.
#[derive(Default)]
#[repr(align(64))]
struct OpenPartition {
    entries: Partition,
    keys: KeyIndex,
    /// The keys of a full cycle that are small numbers. Their tags choose the partition, so their entries are in others.
    numbers: KeyIndex,
}

/// All that a cycle has stated of one type.
pub(super) struct StatedType {
    /// The rows of the parent that were stated again, if all others are to be removed.
    pub(super) seen: Option<SeenRows>,
    pub(super) partitions: Partitions,
}

/// The reason why a record was refused.
#[derive(Debug, thiserror::Error)]
pub(super) enum StageError {
    #[error(transparent)]
    Wire(#[from] WireError),
    #[error(transparent)]
    Copy(#[from] CopyError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Spool(#[from] CacheError),
    #[error("a record with this key was added before")]
    Duplicate,
    #[error("the cycle states more than 32 GiB for one 256th of the keys; publish fewer records at a time")]
    TooMuch,
}

/// Returns the split of the key hashes into partitions.
pub(super) fn partitioning() -> Sharding {
    Sharding::of_parts(1 << PARTITION_BITS).expect("this is a power of two")
}

impl StagedRecords {
    pub(super) fn new(kind: CycleKind, parent: &State, spool: Spool) -> Self {
        let is_incremental = kind == CycleKind::Incremental;
        let types = parent.tables().iter().map(|table| StagedType {
            name: table.name().to_owned(),
            is_carried_over: AtomicBool::new(false),
            seen: if is_incremental { SeenRows::default() } else { SeenRows::none_of(table) },
            partitions: OnceLock::new(),
            batches: OnceLock::new(),
        });
        let buffer_words = (CHUNK_WORDS / types.len().max(1)).max(LEAST_BUFFER_WORDS);
        Self { is_incremental, spool, buffer_words, types: types.collect() }
    }

    /// Keeps the records of a type that the cycle does not state.
    pub(super) fn carry_over(&self, index: usize) {
        self.types[index].is_carried_over.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_carried_over(&self, index: usize) -> bool {
        self.types[index].is_carried_over.load(Ordering::Relaxed)
    }

    /// Adds the record `message`, which must be canonical, to the table `parent` at `index`. `key` is overwritten with the bytes of its key.
    pub(super) fn put(
        &self,
        index: usize,
        parent: &Table,
        message: &[u64],
        key: &mut Vec<u8>,
    ) -> Result<(), StageError> {
        key.clear();
        parent.keys.write_bytes(StructReader::root(message)?, key)?;
        let (staged, statement) = (&self.types[index], Statement::Put(message));
        let hash = KeyPlan::hash(parent.seed, key);
        let old = if self.is_incremental || parent.is_empty() { None } else { parent.locate(hash, key) };
        let is_accepted = match old {
            Some((position, row)) => {
                let is_first = !staged.seen.mark(position);
                if is_first && !row.with_whole(|old| row_equals(old, message)) {
                    self.push(staged, parent, hash, message)?;
                }
                is_first
            }
            None => self.state(staged, parent, (hash, key), statement)?,
        };
        if is_accepted || parent.keys.is_keyless() { Ok(()) } else { Err(StageError::Duplicate) }
    }

    /// States a row of the parent again, in a full cycle. Tells whether its key was not stated before.
    pub(super) fn keep(&self, index: usize, position: Position) -> bool {
        !self.types[index].seen.mark(position)
    }

    /// Deletes the record with this key, in an incremental cycle.
    pub(super) fn delete(&self, index: usize, parent: &Table, key: &[u8]) -> Result<(), StageError> {
        let hash = KeyPlan::hash(parent.seed, key);
        self.state(&self.types[index], parent, (hash, key), Statement::Delete(key)).map(drop)
    }

    /// Adds an entry. If its key has one, an incremental cycle replaces that, and any other cycle returns false.
    fn state(
        &self,
        staged: &StagedType,
        parent: &Table,
        (hash, key): (KeyHash, &[u8]),
        statement: Statement<'_>,
    ) -> Result<bool, StageError> {
        if !self.is_incremental
            && let Statement::Put(message) = statement
            && let Some(number) = SmallNumber::of(&parent.keys, parent.seed, key)
        {
            let is_new = staged.lock_at(number.tag % (1 << PARTITION_BITS)).numbers.insert(number);
            if is_new {
                self.push(staged, parent, hash, message)?;
            }
            return Ok(is_new);
        }
        let OpenPartition { entries, keys, .. } = &mut *staged.lock(hash);
        // The cache miss overlaps with hashing the record.
        keys.prefetch(hash);
        let totals = Totals::of(parent, statement)?;
        let mut replaced = Totals::default();
        let slot = keys.slot(hash, |position| {
            let words = entries.read(&self.spool, position)?;
            let earlier = Entry::parse(position, &words).statement;
            let has_key = earlier.has_key(&parent.keys, key);
            if has_key && self.is_incremental {
                replaced = Totals::of(parent, earlier)?;
            }
            Ok::<_, StageError>(has_key)
        })?;
        if slot.get().is_some() && !self.is_incremental {
            return Ok(false);
        }
        let position = entries.push((&self.spool, self.buffer_words), hash, statement, totals)?;
        if let Some(earlier) = slot.get() {
            entries.withdraw(earlier, replaced);
        }
        slot.set(position);
        Ok(true)
    }

    /// Adds a record whose key is known to have no entry. It may wait in the batch of this thread.
    fn push(
        &self,
        staged: &StagedType,
        parent: &Table,
        hash: KeyHash,
        message: &[u64],
    ) -> Result<(), StageError> {
        let totals = Totals::of(parent, Statement::Put(message))?;
        let batch_words = BUFFERS_A_BATCH * self.buffer_words;
        // A batch would have few such records of any partition.
        if message.len() > batch_words / PARTITIONS {
            return self.add_entries(&mut staged.lock(hash), [(hash, message, totals)]);
        }
        let batches = staged.batches.get_or_init(|| (0..BATCHES).map(|_| Mutex::default()).collect());
        let number = batch::of_this_thread();
        let mut batch = batches[number].lock().unwrap_or_else(PoisonError::into_inner);
        batch.push(hash, message, totals);
        if batch.words() < batch_words { Ok(()) } else { self.drain(staged, number, &mut batch) }
    }

    /// Moves the records of the batch with this `number` to their partitions.
    fn drain(&self, staged: &StagedType, number: usize, batch: &mut Batch) -> Result<(), StageError> {
        // Threads that began with the same partition would wait for each other at all of them.
        let first = number * PARTITIONS / BATCHES;
        batch.drain(first, |partition, records| self.add_entries(&mut staged.lock_at(partition), records))
    }

    fn add_entries<'m>(
        &self,
        partition: &mut OpenPartition,
        records: impl IntoIterator<Item = (KeyHash, &'m [u64], Totals)>,
    ) -> Result<(), StageError> {
        for (hash, message, totals) in records {
            partition.entries.push(
                (&self.spool, self.buffer_words),
                hash,
                Statement::Put(message),
                totals,
            )?;
        }
        Ok(())
    }

    /// Returns what was stated of each type, and frees the indexes of the keys.
    pub(super) fn finish(self) -> Result<Vec<StatedType>, ProducerError> {
        for staged in &self.types {
            for (number, batch) in staged.batches.get().into_iter().flatten().enumerate() {
                let drained =
                    self.drain(staged, number, &mut batch.lock().unwrap_or_else(PoisonError::into_inner));
                drained.map_err(|error| ProducerError::stage(&staged.name, "", error))?;
            }
        }
        let spool = Arc::new(self.spool.map()?);
        let stated = self.types.into_iter().map(|staged| {
            let all = staged.partitions.into_inner().unwrap_or_default().into_iter().map(|open| {
                let mut partition = open.into_inner().unwrap_or_else(PoisonError::into_inner).entries;
                partition.settle();
                partition
            });
            let partitions = Partitions { spool: Arc::clone(&spool), all: all.collect() };
            let removes_unseen = !self.is_incremental && !staged.is_carried_over.into_inner();
            StatedType { seen: removes_unseen.then_some(staged.seen), partitions }
        });
        Ok(stated.collect())
    }
}

impl StagedType {
    fn lock(&self, hash: KeyHash) -> MutexGuard<'_, OpenPartition> {
        self.lock_at(partitioning().shard(hash))
    }

    fn lock_at(&self, partition: u32) -> MutexGuard<'_, OpenPartition> {
        let all =
            self.partitions.get_or_init(|| (0..partitioning().shards()).map(|_| Mutex::default()).collect());
        all[partition as usize].lock().unwrap_or_else(PoisonError::into_inner)
    }
}
