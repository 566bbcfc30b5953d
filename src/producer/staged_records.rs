//! Collects the records that a cycle states of one type.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hashbrown::HashTable;

use super::CycleKind;
use crate::cache::{CacheError, Spool, SpoolOffset, StateDirectory};
use crate::identifiers::KeyHash;
use crate::state::{Position, Table};
use crate::wire::{CopyError, KeyError, KeyPlan, StructReader, WireError, row_equals};

/// Records are distributed over 2^5 stripes by key hash, so that threads rarely wait for each other.
const STRIPE_BITS: u32 = 5;
/// Bytes of records that a stripe keeps in memory before it writes them to a file. Small changes need no file.
const SPOOL_CHUNK_BYTES: u64 = 1 << 20;

/// Where records are spooled.
#[derive(Clone, Copy, Default)]
pub(super) struct SpoolPlace<'p> {
    pub(super) folder: Option<&'p Path>,
    /// Makes room if the disk is full.
    pub(super) directory: Option<&'p StateDirectory>,
}

/// The stated records of one type.
///
/// In a full cycle, a record that equals the one in the parent only sets a bit. Memory therefore grows with the changes, not with the dataset.
/// Records are distinguished by key here. [`TypeChange`](super::compare::TypeChange) detects keys with the same hash.
pub(super) struct StagedRecords {
    is_incremental: bool,
    /// Whether unstated records of the parent are kept in a full cycle too.
    is_carried_over: AtomicBool,
    seen: SeenRows,
    stripes: Vec<Mutex<Stripe>>,
}

/// The rows of the parent that a full cycle has stated again: a bit for each row, set from many threads.
#[derive(Default)]
pub(super) struct SeenRows {
    base: Vec<AtomicU64>,
    overlay: Vec<Vec<AtomicU64>>,
}

/// The records whose key hashes begin with the same bits.
pub(super) struct Stripe {
    spool: Spool,
    pub(super) entries: Vec<Entry>,
    deleted_keys: Vec<u8>,
    /// The index of each entry by key hash.
    by_hash: HashTable<u32>,
}

/// The last statement about a key.
#[derive(Clone, Copy, Debug)]
pub(super) enum Entry {
    Put {
        hash: KeyHash,
        record: Spooled,
    },
    /// `start` and `length` locate the key in [`Stripe::deleted_keys`].
    Delete {
        hash: KeyHash,
        start: u32,
        length: u32,
    },
}

/// The place of a canonical message in the spool of a stripe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Spooled {
    offset: SpoolOffset,
    words: u32,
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
}

impl StagedRecords {
    pub(super) fn new(kind: CycleKind, parent: &Table, spool: SpoolPlace<'_>) -> Self {
        let is_incremental = kind == CycleKind::Incremental;
        Self {
            is_incremental,
            is_carried_over: AtomicBool::new(false),
            seen: if is_incremental { SeenRows::default() } else { SeenRows::none_of(parent) },
            stripes: (0..1 << STRIPE_BITS).map(|_| Mutex::new(Stripe::new(spool))).collect(),
        }
    }

    /// Keeps the records of the parent that the cycle does not state.
    pub(super) fn carry_over(&self) {
        self.is_carried_over.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_carried_over(&self) -> bool {
        self.is_carried_over.load(Ordering::Relaxed)
    }

    /// Adds the record `message`, which must be canonical. `key` is overwritten with the bytes of its key.
    pub(super) fn put(&self, parent: &Table, message: &[u64], key: &mut Vec<u8>) -> Result<(), StageError> {
        key.clear();
        parent.keys.write_bytes(StructReader::root(message)?, key)?;
        let hash = KeyPlan::hash(parent.seed, key);
        if self.is_incremental {
            return self.stripe(hash).replace(&parent.keys, hash, key, Some(message));
        }
        let is_first = match parent.locate(hash, key) {
            Some((position, row)) => {
                let is_first = !self.seen.mark(position);
                if is_first && !row_equals(row.reader(), message) {
                    self.stripe(hash).push(hash, key, Some(message))?;
                }
                is_first
            }
            None => self.stripe(hash).add(&parent.keys, hash, key, message)?,
        };
        if is_first || parent.keys.is_keyless() { Ok(()) } else { Err(StageError::Duplicate) }
    }

    /// States a row of the parent again, in a full cycle. Tells whether its key was not stated before.
    pub(super) fn keep(&self, position: Position) -> bool {
        !self.seen.mark(position)
    }

    /// Deletes the record with this key, in an incremental cycle.
    pub(super) fn delete(&self, parent: &Table, key: &[u8]) -> Result<(), StageError> {
        let hash = KeyPlan::hash(parent.seed, key);
        self.stripe(hash).replace(&parent.keys, hash, key, None)
    }

    /// Returns the entries by stripe, in ascending order of hashes from stripe to stripe. If unseen rows of the parent are to be removed,
    /// returns the seen ones.
    pub(super) fn finish(self) -> (Option<SeenRows>, Vec<Stripe>) {
        let stripes = self.stripes.into_iter();
        let stripes = stripes.map(|stripe| stripe.into_inner().unwrap_or_else(PoisonError::into_inner));
        let removes_unseen = !self.is_incremental && !self.is_carried_over.into_inner();
        (removes_unseen.then_some(self.seen), stripes.collect())
    }

    fn stripe(&self, hash: KeyHash) -> MutexGuard<'_, Stripe> {
        self.stripes[stripe_of(hash)].lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the number of the stripe that `hash` belongs to.
pub(super) fn stripe_of(hash: KeyHash) -> usize {
    (hash.0 >> (64 - STRIPE_BITS)) as usize
}

/// A hash table tells entries apart by their highest bits, which are the same in a stripe. Lower bits are therefore mixed into them.
fn hash_in_stripe(hash: KeyHash) -> u64 {
    hash.0 ^ (hash.0 << STRIPE_BITS)
}

impl SeenRows {
    fn none_of(table: &Table) -> Self {
        let clear = |bits: u64| (0..bits.div_ceil(64)).map(|_| AtomicU64::new(0)).collect();
        let sections = table.overlay.section_rows();
        Self {
            base: clear(table.base.slots()),
            overlay: sections.into_iter().map(|rows| clear(u64::from(rows))).collect(),
        }
    }

    /// Marks the row at `position`, and tells whether it was marked before.
    fn mark(&self, position: Position) -> bool {
        let (word, bit) = self.bit(position);
        word.fetch_or(bit, Ordering::Relaxed) & bit != 0
    }

    pub(super) fn contains(&self, position: Position) -> bool {
        let (word, bit) = self.bit(position);
        word.load(Ordering::Relaxed) & bit != 0
    }

    fn bit(&self, position: Position) -> (&AtomicU64, u64) {
        let (words, at) = match position {
            Position::Base(slot) => (&self.base, slot.0),
            Position::Overlay(at) => (&self.overlay[at.section as usize], u64::from(at.row)),
        };
        (&words[(at / 64) as usize], 1 << (at % 64))
    }
}

impl Entry {
    pub(super) fn hash(&self) -> KeyHash {
        match self {
            Self::Put { hash, .. } | Self::Delete { hash, .. } => *hash,
        }
    }
}

impl Stripe {
    fn new(place: SpoolPlace<'_>) -> Self {
        let spool = Spool::new(place.folder, SPOOL_CHUNK_BYTES).evicting(place.directory);
        Self { spool, entries: Vec::new(), deleted_keys: Vec::new(), by_hash: HashTable::new() }
    }

    /// Returns the canonical message of a record.
    pub(super) fn message(&self, record: Spooled) -> &[u64] {
        self.spool.get(record.offset, record.words as usize)
    }

    /// Returns the key of an [`Entry::Delete`].
    pub(super) fn deleted_key(&self, start: u32, length: u32) -> &[u8] {
        &self.deleted_keys[start as usize..(start + length) as usize]
    }

    /// Returns the index of the entry for a key.
    fn find(&self, keys: &KeyPlan, hash: KeyHash, key: &[u8]) -> Option<u32> {
        let has_key = |at: &u32| {
            let entry = &self.entries[*at as usize];
            entry.hash() == hash
                && match entry {
                    Entry::Put { record, .. } => StructReader::root(self.message(*record))
                        .is_ok_and(|record| keys.matches(record, key)),
                    Entry::Delete { start, length, .. } => self.deleted_key(*start, *length) == key,
                }
        };
        self.by_hash.find(hash_in_stripe(hash), has_key).copied()
    }

    /// Adds an entry unless the key has one. Tells whether it was added.
    fn add(
        &mut self,
        keys: &KeyPlan,
        hash: KeyHash,
        key: &[u8],
        message: &[u64],
    ) -> Result<bool, StageError> {
        let is_first = self.find(keys, hash, key).is_none();
        if is_first {
            self.push(hash, key, Some(message))?;
        }
        Ok(is_first)
    }

    /// Adds an entry, or replaces that of the key. Deletes the record if `message` is `None`.
    fn replace(
        &mut self,
        keys: &KeyPlan,
        hash: KeyHash,
        key: &[u8],
        message: Option<&[u64]>,
    ) -> Result<(), StageError> {
        match self.find(keys, hash, key) {
            Some(at) => {
                self.entries[at as usize] = self.entry(hash, key, message)?;
                Ok(())
            }
            None => self.push(hash, key, message),
        }
    }

    fn push(&mut self, hash: KeyHash, key: &[u8], message: Option<&[u64]>) -> Result<(), StageError> {
        let entry = self.entry(hash, key, message)?;
        let at = self.entries.len() as u32;
        self.entries.push(entry);
        let Self { entries, by_hash, .. } = self;
        by_hash.insert_unique(hash_in_stripe(hash), at, |at| hash_in_stripe(entries[*at as usize].hash()));
        Ok(())
    }

    fn entry(&mut self, hash: KeyHash, key: &[u8], message: Option<&[u64]>) -> Result<Entry, StageError> {
        Ok(match message {
            Some(message) => {
                let offset = self.spool.push(message)?;
                Entry::Put { hash, record: Spooled { offset, words: message.len() as u32 } }
            }
            None => {
                let start = self.deleted_keys.len() as u32;
                self.deleted_keys.extend_from_slice(key);
                Entry::Delete { hash, start, length: key.len() as u32 }
            }
        })
    }
}
