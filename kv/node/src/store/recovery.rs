//! Tells a torn journal, which is cut, from a damaged one, which keeps the node from starting.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;

use anyhow::anyhow;
use hollowcast_kv_client::internal::group_name;

use super::database::Database;
use super::journal::Journal;
use super::machine::State;
use super::{failed, keys, read};
use crate::proto::{EntryId, Identity, Recipient};

/// fjall begins a new journal only when the current one has more bytes.
const FULL_JOURNAL_BYTES: usize = 64_000_000;

/// One of the two databases in a data folder.
#[derive(Clone, Copy)]
pub(super) enum Role {
    /// Each batch is synced and then acknowledged.
    Log,
    /// The Raft logs can repeat the batches since the last sync.
    Records,
}

impl Role {
    pub(super) fn folder_name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Records => "records",
        }
    }
}

/// Cuts off what a crash has left of unsynced batches. If a journal is damaged, this fails and changes nothing.
///
/// `witnessed_syncs` can be behind, so it can prove that a batch was synced, but never that it was not.
pub(super) fn repair_journals(folder: &Path, role: Role, witnessed_syncs: u64) -> io::Result<()> {
    let paths = Journal::paths(folder);
    let Some((newest, older)) = paths.split_last() else { return Ok(()) };
    let _lock = lock(folder)?;
    let broken = |path: &Path, journal: &Journal| {
        let (path, offset) = (path.display(), journal.intact_bytes);
        damage(format!("{path} has lost writes that may have been acknowledged, from byte {offset} on"))
    };
    for path in older {
        let journal = Journal::read(path)?;
        if !journal.is_intact() || journal.intact_bytes < FULL_JOURNAL_BYTES {
            return Err(broken(path, &journal));
        }
    }
    let journal = Journal::read(newest)?;
    let is_tail_needed = match role {
        Role::Log => journal.has_finished_batch_in_tail(),
        Role::Records => journal.has_finished_sync_in_tail(),
    };
    if is_tail_needed || journal.syncs.is_some_and(|syncs| syncs < witnessed_syncs) {
        return Err(broken(newest, &journal));
    }
    if !journal.is_intact() {
        let kept = journal.cut()?;
        tracing::warn!(
            "{} was torn by a crash or a power failure, and is cut at byte {}; the cut bytes are in {}, and \
             acknowledged writes are replayed from the Raft log",
            newest.display(),
            journal.intact_bytes,
            kept.display()
        );
    }
    Ok(())
}

/// Fails unless the log of each replica has all entries that its records lack. This relies on no count of syncs.
pub(super) fn require_replayable(logs: &Database, records: &Database, identity: &Identity) -> io::Result<()> {
    for replica in identity.replicas() {
        let purged = read::<EntryId>(&logs.own, keys::LogKeys::new(replica.group, replica.replica).purged())?;
        let applied = State::newest(records, replica)?.and_then(|state| state.progress.applied);
        if applied.map(|entry| entry.index) < purged.map(|entry| entry.index) {
            let name = group_name(replica.group);
            return Err(damage(format!("{name} has lost writes that its Raft log no longer has")));
        }
    }
    Ok(())
}

/// Takes the lock of fjall until the file is dropped, so that no running node has the database.
pub(super) fn lock(folder: &Path) -> io::Result<File> {
    let file = File::open(folder.join("lock"))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(failed(fjall::Error::Locked)),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

pub(super) fn damage(reason: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.into())
}

/// Words the failure to open a database for an operator, who may see the same on every node.
pub(super) fn with_advice(folder: &Path, error: io::Error) -> anyhow::Error {
    match error.kind() {
        io::ErrorKind::InvalidData => anyhow!(
            "{} is damaged: {error}. Keep the data folder, which may be the last copy. Only if `hollowcast-kv \
             status --check` passes without this node, start it with another `data` folder and without `node`, so \
             that it joins under a new id. Otherwise `hollowcast-kv salvage` exports the keys",
            folder.display()
        ),
        io::ErrorKind::ResourceBusy => {
            anyhow!("cannot open {}: {error}; give each node a data folder of its own", folder.display())
        }
        _ => anyhow::Error::new(error).context(format!("cannot open {}", folder.display())),
    }
}

/// Adds a remedy to the failure of a start, if the disk has no space left.
pub(crate) fn with_advice_on_space(error: anyhow::Error) -> anyhow::Error {
    use io::ErrorKind::{QuotaExceeded, StorageFull};
    let mut causes = error.chain().filter_map(|cause| cause.downcast_ref::<io::Error>());
    if !causes.any(|cause| matches!(cause.kind(), StorageFull | QuotaExceeded)) {
        return error;
    }
    anyhow!(
        "{error:#}. Enlarge the disk, or delete files outside of the data folder, and start the node again. Never \
         delete a part of that folder. Only if `hollowcast-kv status --check` passes without this node, you can \
         instead start it with an empty `data` folder and without `node`, so that it joins under a new id"
    )
}

impl Identity {
    /// The replicas that the stored topology gives this node.
    pub(super) fn replicas(&self) -> Vec<Recipient> {
        let Some(topology) = &self.topology else { return Vec::new() };
        let members =
            topology.groups.iter().filter_map(|(id, group)| Some((*id, group.member_on(self.node)?)));
        members.map(|(group, replica)| Recipient { cluster: topology.cluster, group, replica }).collect()
    }
}
