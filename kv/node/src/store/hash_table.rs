//! The records of a replica in a Swiss table, for point reads.
//!
//! The table has a part for each range of slots. Parts are loaded and grow one at a time, so that neither a start
//! nor a rehash holds up requests for long. Keys of a part that is not loaded are read from the storage engine.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use fjall::Slice;
use hashbrown::HashMap;
use hollowcast_kv_client::{SLOTS, Slot};

use super::transaction::Edits;
use super::{Machine, failed, keys};
use crate::proto::Progress;

const SLOTS_PER_PART: Slot = 16;
const PARTS: usize = (SLOTS / SLOTS_PER_PART) as usize;
/// The memory of a record beside its key and value: buckets, two allocations, the namespace and the revision.
const RECORD_OVERHEAD: u64 = 160;

/// The memory that the hash tables of a node share.
pub(crate) struct MemoryBudget {
    limit_bytes: u64,
    used_bytes: AtomicU64,
}

impl MemoryBudget {
    pub(super) fn new(limit_bytes: u64) -> Arc<Self> {
        Arc::new(Self { limit_bytes, used_bytes: AtomicU64::new(0) })
    }

    pub(super) fn used_bytes(&self) -> u64 {
        self.used_bytes.load(Relaxed)
    }
}

pub(super) struct HashTable {
    /// The loaded parts, with keys and values as in the storage engine.
    parts: Vec<HashMap<Box<[u8]>, Slice>>,
    budget: Arc<MemoryBudget>,
    reserved_bytes: u64,
}

impl HashTable {
    /// Returns a table without parts, if the shard fits with some room to grow. A shard at the limit would
    /// otherwise be loaded again and again.
    fn new(budget: &Arc<MemoryBudget>, progress: &Progress) -> Option<Self> {
        let mut table = Self { parts: Vec::new(), budget: Arc::clone(budget), reserved_bytes: 0 };
        let bytes = needed_bytes(progress);
        (table.reserve(bytes + bytes / 16) && table.reserve(bytes)).then_some(table)
    }

    pub(super) fn is_complete(&self) -> bool {
        self.parts.len() == PARTS
    }

    /// Returns the part that has a key if it exists, or `None` if the storage engine has to be asked.
    pub(super) fn part_for(&self, key: &[u8]) -> Option<&HashMap<Box<[u8]>, Slice>> {
        self.parts.get(part_of(key)?)
    }

    /// Follows a committed batch. Returns `false` if the shard has outgrown the budget; the table is then useless.
    pub(super) fn update(&mut self, edits: Edits, progress: &Progress) -> bool {
        if !self.reserve(needed_bytes(progress)) {
            return false;
        }
        for (key, value) in edits {
            let Some(part) = part_of(&key).and_then(|number| self.parts.get_mut(number)) else { continue };
            if let Some(value) = value {
                part.insert(key.into(), value);
            } else if part.remove(&key[..]).is_some() && part.len() < part.capacity() / 4 {
                part.shrink_to_fit();
            }
        }
        true
    }

    /// Changes this table's share of the budget, and tells whether there was room.
    fn reserve(&mut self, bytes: u64) -> bool {
        let MemoryBudget { limit_bytes, used_bytes } = &*self.budget;
        let resize = |used: u64| Some(used - self.reserved_bytes + bytes).filter(|used| used <= limit_bytes);
        let fits = used_bytes.try_update(Relaxed, Relaxed, resize).is_ok();
        if fits {
            self.reserved_bytes = bytes;
        }
        fits
    }
}

impl Drop for HashTable {
    fn drop(&mut self) {
        self.budget.used_bytes.fetch_sub(self.reserved_bytes, Relaxed);
    }
}

impl Machine {
    /// Loads the hash table if it is missing and fits the budget. This blocks, while entries are still applied.
    pub(crate) fn load_hash_table(&self, budget: &Arc<MemoryBudget>) -> io::Result<()> {
        while self.load_part(budget)? {}
        Ok(())
    }

    /// Returns whether a part was loaded.
    fn load_part(&self, budget: &Arc<MemoryBudget>) -> io::Result<bool> {
        // No batch is committed while the state is borrowed.
        let state = self.state.blocking_read();
        let mut table = state.hash_table.upgradable_read();
        if table.is_none() && state.damage.reason().is_none() {
            table.with_upgraded(|table| *table = HashTable::new(budget, &state.progress));
        }
        let Some(unfinished) = table.as_ref().filter(|table| !table.is_complete()) else { return Ok(false) };
        let first = unfinished.parts.len() as Slot * SLOTS_PER_PART;
        let pairs = state.keyspace.range(keys::slot(first)..keys::slot(first + SLOTS_PER_PART)).map(|pair| {
            let (key, value) = pair.into_inner().map_err(failed)?;
            // The value is copied, because it would keep its whole block in memory.
            Ok((Box::from(&*key), Slice::new(&value)))
        });
        match pairs.collect::<io::Result<_>>() {
            Ok(part) => {
                table.with_upgraded(|table| table.as_mut().expect("the table is locked").parts.push(part));
                Ok(true)
            }
            Err(error) => {
                state.damage.note(&error);
                table.with_upgraded(Option::take);
                Err(error)
            }
        }
    }
}

fn part_of(key: &[u8]) -> Option<usize> {
    keys::slot_of_record(key).map(|slot| (slot / SLOTS_PER_PART) as usize)
}

fn needed_bytes(progress: &Progress) -> u64 {
    progress.bytes + progress.keys * RECORD_OVERHEAD
}
