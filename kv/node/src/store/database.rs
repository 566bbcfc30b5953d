//! A database of fjall that notices when synced writes are missing.
//!
//! fjall takes damage in a journal for its end, and drops the rest silently. A node would then have forgotten votes and acknowledged entries. So
//! each sync is counted twice: in the database, and afterwards in a file beside it. The file can be behind, but never ahead.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::Deref;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use fjall::{AbstractTree, Keyspace, KeyspaceCreateOptions, OwnedWriteBatch, PersistMode};
use hollowcast_kv_client::{GroupId, ReplicaId};
use parking_lot::Mutex;

use super::journal::Journal;
use super::recovery::{self, Role};
use super::{failed, keys, random};
use crate::EngineStatistics;

/// The length of a new journal file, and the smallest limit of all journals. A start replays them.
const JOURNAL_BYTES: u64 = 64 << 20;
const MEMTABLE_BYTES: u64 = 32 << 20;

pub(super) struct Database {
    engine: fjall::Database,
    folder: PathBuf,
    /// The keyspace that belongs to no single replica.
    pub(super) own: Keyspace,
    syncs: Mutex<u64>,
    witness: File,
    /// By the id of the keyspace. Deleted ones stay, so that the sum never falls.
    flushes: Mutex<BTreeMap<u64, u64>>,
    /// fjall counts only the compactions that it has begun itself.
    pub(super) full_compactions: AtomicU64,
}

/// Bytes on disk.
pub(super) struct Sizes {
    pub(super) tables: u64,
    pub(super) journals: u64,
}

impl Deref for Database {
    type Target = fjall::Database;

    fn deref(&self) -> &fjall::Database {
        &self.engine
    }
}

impl Database {
    /// Opens one of the databases in a data folder.
    pub(super) fn open(data: &Path, role: Role, cache_bytes: u64) -> anyhow::Result<Self> {
        let folder = data.join(role.folder_name());
        Self::recover(&folder, role, cache_bytes).map_err(|error| recovery::with_advice(&folder, error))
    }

    fn recover(folder: &Path, role: Role, cache_bytes: u64) -> io::Result<Self> {
        let witnessed_syncs = match fs::read(witness_path(folder)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
            other => sync_count(&other?),
        };
        recovery::repair_journals(folder, role, witnessed_syncs)?;
        let database = Self::open_unchecked(folder, cache_bytes)?;
        if *database.syncs.lock() < witnessed_syncs {
            return Err(recovery::damage("a journal has lost writes that were synced"));
        }
        Ok(database)
    }

    /// Opens a database that may have lost writes.
    pub(super) fn open_unchecked(folder: &Path, cache_bytes: u64) -> io::Result<Self> {
        let builder =
            fjall::Database::builder(folder).cache_size(cache_bytes).max_journaling_size(JOURNAL_BYTES);
        let engine = builder.worker_threads(2).open().map_err(failed)?;
        let own = engine.keyspace("own", options).map_err(failed)?;
        let syncs = own.get(keys::SYNCS).map_err(failed)?.map_or(0, |stored| sync_count(&stored));
        Ok(Self {
            engine,
            folder: folder.to_owned(),
            own,
            syncs: Mutex::new(syncs),
            witness: File::options().write(true).create(true).truncate(false).open(witness_path(folder))?,
            flushes: Mutex::default(),
            full_compactions: AtomicU64::new(0),
        })
    }

    /// Commits a batch, and returns when it and all earlier ones are on disk.
    pub(super) fn sync(&self, mut batch: OwnedWriteBatch) -> io::Result<()> {
        let mut syncs = self.syncs.lock();
        *syncs += 1;
        batch.insert(&self.own, keys::SYNCS, syncs.to_be_bytes());
        batch.durability(Some(PersistMode::SyncData)).commit().map_err(failed)?;
        self.witness.write_all_at(&syncs.to_be_bytes(), 0)
    }

    /// Creates an empty keyspace for a replica, which has a second one while it receives a snapshot.
    pub(super) fn create_keyspace(&self, group: GroupId, replica: ReplicaId) -> io::Result<Keyspace> {
        let keyspace =
            self.keyspace(&format!("{group}-{replica}-{:x}", random()?), options).map_err(failed)?;
        // After a restart, fjall reuses the id of a deleted keyspace that no journal names, and may then take the new one for deleted.
        let mut batch = self.batch();
        batch.remove(&keyspace, keys::PROGRESS);
        self.sync(batch)?;
        Ok(keyspace)
    }

    /// Deletes a keyspace. The sync keeps fjall from reusing the sequence number of the deletion after a restart.
    pub(super) fn discard(&self, keyspace: Keyspace) -> io::Result<()> {
        self.delete_keyspace(keyspace).map_err(failed)?;
        self.sync(self.batch())
    }

    pub(super) fn replica_keyspaces(
        &self,
        is_wanted: impl Fn(GroupId, ReplicaId) -> bool,
    ) -> io::Result<Vec<(GroupId, ReplicaId, Keyspace)>> {
        let open = |name: &str| {
            let mut parts = name.split('-');
            let (group, replica) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            is_wanted(group, replica)
                .then(|| Ok((group, replica, self.keyspace(name, options).map_err(failed)?)))
        };
        self.list_keyspace_names().iter().filter_map(|name| open(name)).collect()
    }

    /// Returns the figures of the own keyspace and those of the replicas. This can wait for the disk.
    pub(super) fn statistics(&self, replicas: &[Keyspace]) -> EngineStatistics {
        let keyspaces = || replicas.iter().chain([&self.own]);
        let mut flushes = self.flushes.lock();
        for keyspace in keyspaces() {
            // Memtables are numbered from 0 at each start.
            let filled = keyspace.tree.active_memtable().id();
            let flushed = flushes.entry(keyspace.id()).or_default();
            *flushed = filled.saturating_sub(keyspace.sealed_memtable_count() as u64).max(*flushed);
        }
        EngineStatistics {
            flushes: flushes.values().sum(),
            compactions: self.compactions_completed() as u64 + self.full_compactions.load(Relaxed),
            tables: keyspaces().map(|keyspace| keyspace.table_count() as u64).sum(),
            table_bytes: keyspaces().map(Keyspace::disk_space).sum(),
            memtable_bytes: keyspaces().map(|keyspace| keyspace.tree.active_memtable().size()).sum(),
            cache_bytes: self.cache_size(),
        }
    }

    /// Asks the file system, because fjall would wait for a running sync, and count the unused part of a journal.
    pub(super) fn sizes(&self) -> Sizes {
        Sizes {
            tables: used_bytes(&self.folder.join("keyspaces")),
            journals: Journal::paths(&self.folder).iter().map(|path| used_bytes(path)).sum(),
        }
    }
}

fn options() -> KeyspaceCreateOptions {
    KeyspaceCreateOptions::default().max_memtable_size(MEMTABLE_BYTES)
}

fn children(folder: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|child| child.path())
}

pub(super) fn used_bytes(path: &Path) -> u64 {
    match fs::metadata(path) {
        Ok(file) if file.is_file() => file.blocks() * 512,
        _ => children(path).map(|child| used_bytes(&child)).sum(),
    }
}

fn witness_path(folder: &Path) -> PathBuf {
    folder.with_extension("syncs")
}

fn sync_count(stored: &[u8]) -> u64 {
    stored.try_into().map_or(0, u64::from_be_bytes)
}
