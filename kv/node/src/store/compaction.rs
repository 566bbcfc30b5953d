//! Frees the space of deleted data. By itself, fjall compacts and deletes tables only in the course of writes.

use std::io;
use std::sync::atomic::Ordering::Relaxed;

use fjall::{AbstractTree, Keyspace};

use super::database::{Database, used_bytes};
use super::{Machine, Store, failed};

/// The bytes that a record takes in a table beside its key and value, roughly.
const RECORD_OVERHEAD: u64 = 40;
/// Replaced tables of this size are worth a flush.
const REPLACED_BYTES: u64 = 4 << 20;

/// The size of a replica.
#[derive(Clone, Copy)]
pub(crate) struct Footprint {
    /// The records and the history, without compression.
    pub(crate) live_bytes: u64,
    /// The tables and the memtable.
    pub(crate) stored_bytes: u64,
    pub(crate) memtable_bytes: u64,
}

impl Machine {
    /// Measures the replica. This and the next methods block.
    pub(crate) fn footprint(&self) -> Footprint {
        let progress = self.progress();
        Footprint {
            live_bytes: progress.bytes + progress.keys * RECORD_OVERHEAD + progress.history_bytes,
            stored_bytes: stored_bytes(&self.keyspace()),
            memtable_bytes: self.keyspace().tree.active_memtable().size(),
        }
    }

    /// Rewrites all tables. This needs room for a second copy of the live data.
    pub(crate) fn compact(&self) -> io::Result<()> {
        let state = self.state.blocking_read().clone();
        self.database.compact(&state.keyspace).inspect_err(|error| state.damage.note(error))
    }

    pub(crate) fn delete_replaced_tables(&self) -> io::Result<()> {
        self.database.delete_replaced_tables(&self.keyspace())
    }
}

impl Store {
    /// Frees the space of purged entries, if the disk has room for a copy of the others.
    pub(crate) fn compact_logs(&self) -> io::Result<()> {
        let mut live_bytes = 0;
        for pair in self.logs.own.iter() {
            live_bytes += u64::from(pair.size().map_err(failed)?) + RECORD_OVERHEAD;
        }
        let needed_bytes = live_bytes + self.logs.own.tree.active_memtable().size();
        if stored_bytes(&self.logs.own) > live_bytes + REPLACED_BYTES && self.free_bytes() > 2 * needed_bytes
        {
            self.logs.compact(&self.logs.own)?;
        }
        self.logs.delete_replaced_tables(&self.logs.own)
    }
}

impl Database {
    fn compact(&self, keyspace: &Keyspace) -> io::Result<()> {
        self.release_old_versions()?;
        keyspace.rotate_memtable_and_wait().map_err(failed)?;
        keyspace.major_compact().map_err(failed)?;
        self.full_compactions.fetch_add(1, Relaxed);
        self.release_old_versions()
    }

    fn delete_replaced_tables(&self, keyspace: &Keyspace) -> io::Result<()> {
        let has_old_versions = keyspace.tree.version_free_list_len() > 0;
        if has_old_versions && used_bytes(keyspace.path()) > keyspace.disk_space() + REPLACED_BYTES {
            self.release_old_versions()?;
        }
        Ok(())
    }

    /// fjall releases the old versions of all keyspaces when it seals any memtable, which must not be empty.
    fn release_old_versions(&self) -> io::Result<()> {
        self.sync(self.batch())?;
        self.own.rotate_memtable_and_wait().map_err(failed)
    }
}

fn stored_bytes(keyspace: &Keyspace) -> u64 {
    keyspace.disk_space() + keyspace.tree.active_memtable().size()
}
