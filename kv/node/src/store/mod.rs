//! The data folder of a node.
//!
//! `log/` has the Raft logs of all replicas, so that they share each sync. `records/` has their state machines, and is synced only before a log
//! is purged: after a crash, the logs repeat the rest.

mod compaction;
mod damage;
mod database;
mod dry_run;
mod frozen;
#[cfg(test)]
mod golden;
mod hash_table;
mod journal;
mod keys;
mod log;
mod log_writer;
mod machine;
mod moves;
mod point_reads;
mod recovery;
mod salvage;
mod snapshot;
#[cfg(test)]
mod tests;
mod transaction;
mod view;

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use anyhow::{Context, ensure};
use hollowcast_kv_client::proto::NodeStatus;
use hollowcast_kv_client::{GroupId, NodeId, ReplicaId, Topology};
use parking_lot::Mutex;
use prost::Message;

use crate::proto::{Identity, Recipient};
use crate::{Statistics, Tuning};
pub(crate) use compaction::Footprint;
use database::Database;
pub use dry_run::DryRun;
use hash_table::MemoryBudget;
pub(crate) use log::Log;
use log_writer::LogWriter;
pub(crate) use machine::{Machine, Use};
pub use point_reads::PointReads;
use recovery::Role;
pub(crate) use recovery::with_advice_on_space;
pub use salvage::Salvage;
pub(crate) use snapshot::Contents;
pub(crate) use view::{PAGE_BYTES, View};

/// The version of everything in the data folder.
const FORMAT: u32 = 1;
const LOG_CACHE_BYTES: u64 = 8 << 20;

/// The open data folder. Its methods block.
pub(crate) struct Store {
    folder: PathBuf,
    logs: Arc<Database>,
    records: Arc<Database>,
    writer: LogWriter,
    identity: Mutex<Identity>,
    pub(crate) hash_table_budget: Arc<MemoryBudget>,
}

impl Store {
    pub(crate) fn open(folder: &Path, cache_bytes: u64, tuning: &Tuning) -> anyhow::Result<Self> {
        require_format(folder).with_context(|| format!("cannot use the data folder {}", folder.display()))?;
        let (logs, records) = std::thread::scope(|threads| {
            let records = threads.spawn(|| Database::open(folder, Role::Records, cache_bytes));
            (
                Database::open(folder, Role::Log, LOG_CACHE_BYTES),
                records.join().expect("opening does not panic"),
            )
        });
        let (logs, records) = (Arc::new(logs?), Arc::new(records?));
        let new = Identity { disk: random()?, ..Identity::default() };
        let identity = read(&logs.own, keys::IDENTITY)?.unwrap_or(new);
        recovery::require_replayable(&logs, &records, &identity)
            .map_err(|error| recovery::with_advice(folder, error))?;
        // openraft takes the state at the start for a snapshot, and may purge the log up to it.
        records.sync(records.batch())?;
        let writer = LogWriter::start(Arc::clone(&logs), tuning.clone())?;
        let store = Self {
            folder: folder.to_owned(),
            logs,
            records,
            writer,
            identity: Mutex::default(),
            hash_table_budget: MemoryBudget::new(tuning.hash_table_bytes),
        };
        store.save(identity)?;
        fs::File::open(folder)?.sync_all()?;
        Ok(store)
    }

    pub(crate) fn identity(&self) -> Identity {
        self.identity.lock().clone()
    }

    /// Records a topology before the node acts on it, so that a restart never revives a deleted replica.
    pub(crate) fn save_topology(&self, node: NodeId, topology: &Topology) -> io::Result<()> {
        self.save(Identity { node, topology: Some(topology.clone()), ..self.identity() })
    }

    fn save(&self, identity: Identity) -> io::Result<()> {
        let mut batch = self.logs.batch();
        batch.insert(&self.logs.own, keys::IDENTITY, identity.encode_to_vec());
        self.logs.sync(batch)?;
        *self.identity.lock() = identity;
        Ok(())
    }

    /// Opens the log and the state machine of a replica, or creates them.
    pub(crate) fn open_replica(&self, replica: Recipient, history_bytes: u64) -> io::Result<(Log, Machine)> {
        let machine = Machine::open(Arc::clone(&self.records), replica, history_bytes)?;
        let keys = keys::LogKeys::new(replica.group, replica.replica);
        Ok((Log::open(self.logs.own.clone(), keys, self.writer.clone())?, machine))
    }

    /// Deletes the data of all other replicas.
    pub(crate) fn retain_replicas(&self, is_kept: impl Fn(GroupId, ReplicaId) -> bool) -> io::Result<()> {
        for (group, replica, keyspace) in
            self.records.replica_keyspaces(|group, replica| !is_kept(group, replica))?
        {
            let mut batch = self.logs.batch();
            for pair in self.logs.own.prefix(keys::LogKeys::new(group, replica).all()) {
                batch.remove(&self.logs.own, pair.key().map_err(failed)?);
            }
            self.logs.sync(batch)?;
            self.records.discard(keyspace)?;
        }
        Ok(())
    }

    pub(crate) fn free_bytes(&self) -> u64 {
        rustix::fs::statvfs(&self.folder).map_or(0, |disk| disk.f_bavail * disk.f_frsize)
    }

    /// Waits until no Raft log can be written any more.
    pub(crate) async fn log_writer_ended(&self) {
        self.writer.ended.cancelled().await;
    }

    pub(crate) fn statistics(&self, machines: &[Machine]) -> Statistics {
        let keyspaces: Vec<_> = machines.iter().map(Machine::keyspace).collect();
        Statistics {
            log: self.logs.statistics(&[]),
            records: self.records.statistics(&keyspaces),
            hash_table_bytes: self.hash_table_budget.used_bytes(),
        }
    }

    /// The figures of the disk.
    pub(crate) fn status(&self) -> NodeStatus {
        let [logs, records] = [&self.logs, &self.records].map(|database| database.sizes());
        NodeStatus {
            disk_bytes: logs.tables + logs.journals + records.tables + records.journals,
            journal_bytes: logs.journals + records.journals,
            free_bytes: self.free_bytes(),
            syncs: self.writer.syncs(),
            ..NodeStatus::default()
        }
    }
}

/// Keeps other users from reading the data, also in a folder that somebody has prepared.
fn make_private(folder: &Path) -> io::Result<()> {
    /// Marks a folder that all users share, such as `/tmp`.
    const STICKY: u32 = 0o1000;
    let mode = fs::metadata(folder)?.permissions().mode();
    // Only its owner can change a folder, and the root of a volume often belongs to another user.
    let is_private =
        mode & STICKY == 0 && fs::set_permissions(folder, fs::Permissions::from_mode(0o700)).is_ok();
    if !is_private && mode & 0o001 != 0 {
        tracing::warn!(
            "other users can read {}, which is not this node's own: keep the data in a folder below it",
            folder.display()
        );
    }
    Ok(())
}

/// Creates the folder, or checks that this release can read it.
fn require_format(folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    make_private(folder)?;
    let mut file = fs::File::options().read(true).append(true).create(true).open(folder.join("format"))?;
    let found = io::read_to_string(&file)?;
    if found.is_empty() {
        io::Write::write_all(&mut file, format!("{FORMAT}\n").as_bytes())?;
        return Ok(file.sync_all()?);
    }
    let format = found
        .trim()
        .parse()
        .map_err(|_| recovery::with_advice(&folder.join("format"), recovery::damage("expected a number")))?;
    require_known_format(format)
}

fn require_known_format(found: u32) -> anyhow::Result<()> {
    let release = env!("CARGO_PKG_VERSION");
    ensure!(
        found == FORMAT,
        "it has format {found}, and release {release} reads format {FORMAT}; start the newer release that wrote it"
    );
    Ok(())
}

/// Runs work that waits for the disk.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await?
}

fn read<M: Message + Default>(keyspace: &fjall::Keyspace, key: impl AsRef<[u8]>) -> io::Result<Option<M>> {
    keyspace.get(key).map_err(failed)?.map(decode).transpose()
}

fn decode<M: Message + Default>(stored: fjall::Slice) -> io::Result<M> {
    Ok(M::decode(bytes::Bytes::from_owner(stored))?)
}

fn random() -> io::Result<u64> {
    getrandom::u64().map_err(|error| io::Error::other(error.to_string()))
}

fn failed(error: fjall::Error) -> io::Error {
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) => error,
        fjall::Error::Poisoned => io::Error::other("an earlier write to the disk has failed"),
        fjall::Error::Locked => io::Error::new(io::ErrorKind::ResourceBusy, "another process uses it"),
        other => io::Error::new(io::ErrorKind::InvalidData, other),
    }
}
