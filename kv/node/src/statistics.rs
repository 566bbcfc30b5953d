//! The figures that a node reports beside its status.

use std::sync::Arc;
use std::time::Duration;

/// Receives the duration of each piece of work.
pub type Timer = Arc<dyn Fn(Timed, Duration) + Send + Sync>;

/// Work whose duration is measured.
#[derive(Clone, Copy, Debug)]
pub enum Timed {
    /// A point read that is not linearizable.
    Get,
    /// A linearizable point read.
    LinearizableGet,
    /// A batch of writes.
    Write,
    /// A scan, until its first page.
    Scan,
    /// A sync of the Raft logs.
    Sync,
}

/// What a node knows about a replica beyond its `ReplicaStatus`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ReplicaHealth {
    /// Why the replica is stuck or damaged.
    pub problem: Option<String>,
    /// Point reads are served from the in-memory hash table, not from the storage engine.
    pub has_hash_table: bool,
}

/// The figures of a node's storage.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Statistics {
    /// The database of the Raft logs.
    pub log: EngineStatistics,
    /// The database of the records.
    pub records: EngineStatistics,
    /// The memory that hash tables have reserved.
    pub hash_table_bytes: u64,
}

/// The figures of one database. Counts begin at the start of the node.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct EngineStatistics {
    /// Memtables that were written as tables.
    pub flushes: u64,
    /// Runs of the compaction, also those that found nothing to merge.
    pub compactions: u64,
    /// The number of tables.
    pub tables: u64,
    /// The size of the tables.
    pub table_bytes: u64,
    /// The size of the memtables.
    pub memtable_bytes: u64,
    /// The used part of the block cache.
    pub cache_bytes: u64,
}
