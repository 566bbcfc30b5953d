//! Reads keys without gRPC, for the storage benchmark.

use std::path::Path;

use anyhow::Context;
use hollowcast_kv_client::{DEFAULT_NAMESPACE, Entry, Result};

use super::{Machine, MemoryBudget, Store, Use};
use crate::Tuning;

/// The last shard of a stopped node. Its methods block.
pub struct PointReads(Machine);

impl PointReads {
    /// Opens a data folder. Reads go to the storage engine until the hash table is loaded.
    pub fn open(folder: &Path, cache_bytes: u64) -> anyhow::Result<Self> {
        let store = Store::open(folder, cache_bytes, &Tuning::default())?;
        let replica = store.identity().replicas().pop().context("the node has no replica")?;
        Ok(Self(store.open_replica(replica, u64::MAX)?.1))
    }

    /// Loads the hash table, whatever its size.
    pub fn load_hash_table(&self) -> std::io::Result<()> {
        self.0.load_hash_table(&MemoryBudget::new(u64::MAX))
    }

    /// Reads a key of the default namespace as a request does.
    pub fn get(&self, key: &[u8]) -> Result<Option<Entry>> {
        self.0.published.borrow().get(DEFAULT_NAMESPACE, key, Use::Stale)
    }
}
