//! One replica in the copy of a data folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

use hollowcast_kv_client::{Entry, GroupId, SLOTS, Slot, Topology, slot_of};
use tokio::sync::RwLockReadGuard;

use crate::proto::{LogEntry, Recipient};
use crate::raft::LogId;
use crate::store::database::Database;
use crate::store::machine::State;
use crate::store::{Machine, decode, failed, keys, recovery};

pub(super) struct SalvagedReplica {
    /// The original data folder.
    pub(super) folder: PathBuf,
    /// Whether it has all writes up to its last one.
    pub(super) is_intact: bool,
    machine: Machine,
    /// The last write that the node had applied itself. Other replicas can differ in the later ones.
    committed_write: u64,
    /// The version of the topology from which its slots were recovered, or 0.
    slot_map_version: u64,
    readable_keys: u64,
}

impl SalvagedReplica {
    pub(super) fn open(folder: &Path, records: Arc<Database>, replica: Recipient) -> io::Result<Self> {
        let machine = Machine::open(records, replica, u64::MAX)?;
        Ok(Self {
            folder: folder.to_owned(),
            is_intact: false,
            committed_write: machine.progress().index,
            machine,
            slot_map_version: 0,
            readable_keys: 0,
        })
    }

    /// Gives a damaged replica the slots whose arrival it has lost. The replay would refuse their writes otherwise.
    pub(super) fn recover_slots(&mut self, topology: Option<&Topology>) {
        let has_keys = |slot: &Slot| self.entries(*slot).next().is_some();
        let mut lost: Vec<_> = match topology {
            Some(topology) => topology.slots_of(self.group()).collect(),
            None => (0..SLOTS).filter(has_keys).collect(),
        };
        lost.retain(|slot| !self.has_slot(*slot));
        if !lost.iter().any(has_keys) {
            return;
        }
        self.slot_map_version = topology.map_or(0, |topology| topology.version);
        let mut state = self.machine.state.blocking_write();
        let ownership = Arc::make_mut(state.ownership.get_or_insert_default());
        ownership.open_move = None;
        ownership.slots.extend(lost);
        ownership.slots.sort_unstable();
    }

    /// Applies the rest of the log. A node cannot know alone which of these entries were acknowledged.
    pub(super) fn replay(&self, logs: &Database) -> io::Result<()> {
        let Recipient { group, replica, .. } = self.state().replica;
        let log = keys::LogKeys::new(group, replica);
        let mut next = self.last_entry().map_or(0, |entry| entry.index + 1);
        let mut first_missing = None;
        for pair in logs.own.range(log.entry(next)..log.entry(u64::MAX)) {
            let entry = crate::raft::Entry::from(decode::<LogEntry>(pair.value().map_err(failed)?)?);
            if entry.log_id.index != next {
                first_missing.get_or_insert(next);
            }
            next = entry.log_id.index + 1;
            self.machine.apply_together(vec![Ok((entry, None))])?;
        }
        first_missing
            .map_or(Ok(()), |index| Err(recovery::damage(format!("its Raft log has a gap at entry {index}"))))
    }

    /// Reads all records, so that a damaged table is known before a replica is chosen.
    pub(super) fn count_keys(&mut self) -> io::Result<()> {
        let (keyspace, mut outcome) = (self.machine.keyspace(), Ok(()));
        for slot in 0..SLOTS {
            let mut pairs = keyspace.prefix(keys::slot(slot));
            outcome = outcome.and(pairs.try_for_each(|pair| pair.key().map(|_| self.readable_keys += 1)));
        }
        outcome.map_err(failed)
    }

    pub(super) fn entries(&self, slot: Slot) -> impl Iterator<Item = io::Result<Entry>> {
        let cluster = self.state().replica.cluster;
        self.machine.keyspace().prefix(keys::slot(slot)).map(move |pair| {
            let (key, stored) = pair.into_inner().map_err(failed)?;
            Ok(keys::entry(cluster, &key, &stored))
        })
    }

    /// Takes an entry of a damaged replica of the same shard. If this replica has seen that entry too, it returns
    /// what has become of it here.
    pub(super) fn correct(&self, entry: Entry, damaged: &Self) -> io::Result<Option<Entry>> {
        let revision = entry.revision();
        let has_seen = if revision.shard == self.group() {
            revision.index <= self.committed_write
        } else {
            self.last_move() >= damaged.last_move()
        };
        if !has_seen || !self.has_slot(slot_of(&entry.namespace, &entry.key)) {
            return Ok(Some(entry));
        }
        let key = keys::record(&entry.namespace, &entry.key);
        Ok(self.state().stored(&key)?.map(|stored| keys::entry(revision.cluster, &key, &stored)))
    }

    pub(super) fn group(&self) -> GroupId {
        self.state().replica.group
    }

    /// Orders replicas as an election does: a deposed leader can have more writes than its successor.
    pub(super) fn last_entry(&self) -> Option<LogId> {
        self.state().progress.applied.map(LogId::from)
    }

    pub(super) fn last_write(&self) -> u64 {
        self.state().progress.index
    }

    /// The replica's slots reflect the moves up to this one. The id of a move is a version of the topology.
    pub(super) fn last_move(&self) -> u64 {
        let ended_move = self.state().ownership.as_ref().map_or(0, |ownership| ownership.ended_move);
        ended_move.max(self.slot_map_version.saturating_sub(1))
    }

    pub(super) fn has_slot(&self, slot: Slot) -> bool {
        self.state().ownership.as_ref().is_some_and(|ownership| ownership.slots.binary_search(&slot).is_ok())
    }

    pub(super) fn is_founded_shard(&self) -> bool {
        self.state().ownership.is_some()
    }

    pub(super) fn topology(&self) -> Option<Topology> {
        self.state().topology.as_deref().cloned()
    }

    fn state(&self) -> RwLockReadGuard<'_, State> {
        self.machine.state.blocking_read()
    }
}

impl fmt::Display for SalvagedReplica {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (folder, keys) = (self.folder.display(), self.readable_keys);
        write!(formatter, "{folder} (keys: {keys}, last write: {})", self.last_write())
    }
}
