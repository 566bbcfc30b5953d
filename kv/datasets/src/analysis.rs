//! Counts the keys and bytes of files by slot.

use std::collections::{BTreeMap, HashSet};

use hollowcast::Result;
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{GroupId, Operation, SLOTS, slot_of};
use parking_lot::Mutex;
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_128;

use crate::invalid;

/// The distribution of checked entries over the slots.
pub struct Analysis {
    pub(crate) slots: Vec<Share>,
}

/// The entries of a slot or a shard.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Share {
    /// The number of keys.
    pub keys: u64,
    /// The bytes of keys and values.
    pub bytes: u64,
    /// The bytes of the largest value.
    pub largest_bytes: u64,
    /// The key of the largest value.
    pub largest_key: String,
}

impl Analysis {
    /// The number of all keys.
    #[must_use]
    pub fn keys(&self) -> u64 {
        self.slots.iter().map(|slot| slot.keys).sum()
    }

    /// Returns the share of each shard in a slot map.
    #[must_use]
    pub fn by_shard(&self, owners: &[GroupId]) -> BTreeMap<GroupId, Share> {
        let mut shards = BTreeMap::<_, Share>::new();
        for (slot, owner) in self.slots.iter().zip(owners) {
            shards.entry(*owner).or_default().add(
                slot.keys,
                slot.bytes,
                slot.largest_key.as_bytes(),
                slot.largest_bytes,
            );
        }
        shards
    }
}

impl Share {
    fn add(&mut self, keys: u64, bytes: u64, largest_key: &[u8], largest_bytes: u64) {
        self.keys += keys;
        self.bytes += bytes;
        if largest_bytes > self.largest_bytes {
            self.largest_bytes = largest_bytes;
            self.largest_key = String::from_utf8_lossy(largest_key).into_owned();
        }
    }
}

/// Builds an analysis from any number of threads. It keeps a hash of each key.
pub(crate) struct Tally(Vec<Mutex<(Share, HashSet<u128>)>>);

impl Tally {
    pub(crate) fn new() -> Self {
        Self((0..SLOTS).map(|_| Mutex::default()).collect())
    }

    /// Counts an entry. Refuses a key that was counted before.
    pub(crate) fn add(&self, operation: &Operation) -> Result<()> {
        let key = &operation.key;
        let (share, seen) = &mut *self.0[slot_of(&operation.namespace, key) as usize].lock();
        if !seen.insert(xxh3_128(key)) {
            return Err(invalid(format!("the key {} occurs twice; keep one of the records", quoted(key))));
        }
        share.add(1, operation.size() as u64, key, operation.value().len() as u64);
        Ok(())
    }

    pub(crate) fn finish(self) -> Analysis {
        Analysis { slots: self.0.into_iter().map(|slot| slot.into_inner().0).collect() }
    }
}
