//! The state machine of a replica: records, the history of their changes, and the slots. That of the metadata group has only the topology.

use std::io;
use std::sync::Arc;

use fjall::{Keyspace, Slice};
use futures::{Stream, StreamExt};
use hollowcast_kv_client::{Entry, Error, ErrorKind, Result, Slot, Token, Topology, slot_of};
use openraft::storage::{EntryResponder, RaftStateMachine};
use tokio::sync::{RwLock, RwLockReadGuard, watch};

use super::damage::Damage;
use super::database::Database;
use super::hash_table::HashTable;
use super::transaction::Transaction;
use super::{Contents, View, blocking, failed, keys, read};
use crate::proto::{Ownership, Progress, Recipient};
use crate::raft::{LogId, Snapshot, SnapshotMeta, StoredMembership, Types};

/// The largest number of entries that are applied in one batch.
const ENTRIES_PER_BATCH: usize = 128;

#[derive(Clone)]
pub(crate) struct Machine {
    pub(super) database: Arc<Database>,
    pub(super) history_bytes: u64,
    /// Locked while a batch is written, because readers of fjall could see a part of it.
    pub(super) state: Arc<RwLock<State>>,
    /// A copy of the state for reports, which must not wait for a disk that hangs.
    pub(super) published: watch::Sender<State>,
}

/// A keyspace, and a copy of its small items.
#[derive(Clone)]
pub(crate) struct State {
    pub(super) replica: Recipient,
    pub(super) keyspace: Keyspace,
    /// `None` if the shard does not fit the budget. It changes together with the keyspace.
    pub(super) hash_table: Arc<parking_lot::RwLock<Option<HashTable>>>,
    pub(super) damage: Damage,
    pub(crate) progress: Progress,
    /// `None` until the shard is founded.
    pub(crate) ownership: Option<Arc<Ownership>>,
    /// `None` in shards, and for the first version, which each founder computes.
    pub(crate) topology: Option<Arc<Topology>>,
}

/// The need of a request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Use {
    /// Another shard may have newer values.
    Stale,
    /// No other shard can have written the slot.
    Exclusive,
}

impl Machine {
    /// Opens the keyspace that has applied the most. Any other one is left from a snapshot.
    pub(super) fn open(database: Arc<Database>, replica: Recipient, history_bytes: u64) -> io::Result<Self> {
        let state = match State::newest(&database, replica)? {
            Some(newest) => newest,
            None => State::load(replica, database.create_keyspace(replica.group, replica.replica)?)?,
        };
        for other in keyspaces_of(&database, replica)?.into_iter().filter(|other| *other != state.keyspace) {
            database.discard(other)?;
        }
        let published = watch::Sender::new(state.clone());
        Ok(Self { database, history_bytes, state: Arc::new(RwLock::new(state)), published })
    }

    /// Borrows the state for a moment. No entry is applied meanwhile.
    pub(crate) async fn state(&self) -> RwLockReadGuard<'_, State> {
        self.state.read().await
    }

    /// Returns the state at this moment.
    pub(crate) async fn view(&self) -> View {
        let state = self.state().await;
        View { snapshot: self.database.snapshot(), state: state.clone() }
    }

    pub(crate) fn progress(&self) -> Progress {
        self.published.borrow().progress.clone()
    }

    /// The index of the last applied entry.
    pub(crate) fn applied_entry(&self) -> u64 {
        self.published.borrow().progress.applied.map_or(0, |entry| entry.index)
    }

    /// Tells whether the applied entries have made this replica a voter.
    pub(crate) fn is_voter(&self) -> bool {
        let state = self.published.borrow();
        let mut voters = state.progress.members.iter().flat_map(|members| &members.voters);
        voters.any(|voters| voters.replicas.contains(&state.replica.replica))
    }

    pub(crate) fn has_hash_table(&self) -> bool {
        self.published.borrow().hash_table.read().as_ref().is_some_and(HashTable::is_complete)
    }

    /// The error with which a read of the tables has failed.
    pub(crate) fn damage(&self) -> Option<String> {
        self.published.borrow().damage.reason()
    }

    pub(super) fn keyspace(&self) -> Keyspace {
        self.published.borrow().keyspace.clone()
    }

    /// Waits until the write with this index is applied.
    pub(crate) async fn reach(&self, index: u64) {
        let _ = self.published.subscribe().wait_for(|state| state.progress.index >= index).await;
    }

    pub(super) fn apply_together(&self, entries: Vec<io::Result<EntryResponder<Types>>>) -> io::Result<()> {
        // openraft applies entries and installs snapshots one after the other, so the state cannot change meanwhile.
        let mut transaction = Transaction::new(self.state.blocking_read().clone());
        let mut answers = Vec::new();
        for entry in entries {
            let (entry, responder) = entry?;
            answers.extend(responder.zip(Some(transaction.apply(entry)?)));
        }
        let (next, edits) = transaction.finish(self.history_bytes)?;
        let mut batch = self.database.batch();
        for (key, value) in &edits {
            match value {
                Some(value) => batch.insert(&next.keyspace, &key[..], value.clone()),
                None => batch.remove(&next.keyspace, &key[..]),
            }
        }
        let mut state = self.state.blocking_write();
        batch.commit().map_err(failed)?;
        // Freeing a table takes long, so that waits until the answers are sent.
        let _outgrown = next.hash_table.write().take_if(|table| !table.update(edits, &next.progress));
        self.published.send_replace(next.clone());
        *state = next;
        drop(state);
        answers.into_iter().for_each(|(responder, outcome)| responder.send(outcome));
        Ok(())
    }
}

fn keyspaces_of(database: &Database, replica: Recipient) -> io::Result<Vec<Keyspace>> {
    let found = database.replica_keyspaces(|group, id| (group, id) == (replica.group, replica.replica))?;
    Ok(found.into_iter().map(|(_, _, keyspace)| keyspace).collect())
}

impl State {
    /// Loads the keyspace of a replica that has applied the most, if any has applied an entry.
    pub(super) fn newest(database: &Database, replica: Recipient) -> io::Result<Option<Self>> {
        let states =
            keyspaces_of(database, replica)?.into_iter().map(|keyspace| Self::load(replica, keyspace));
        let states = states.collect::<io::Result<Vec<_>>>()?;
        let applied = |state: &Self| state.progress.applied.map(|entry| entry.index);
        Ok(states.into_iter().filter(|state| applied(state).is_some()).max_by_key(applied))
    }

    pub(super) fn load(replica: Recipient, keyspace: Keyspace) -> io::Result<Self> {
        Ok(Self {
            replica,
            progress: read(&keyspace, keys::PROGRESS)?.unwrap_or_default(),
            ownership: read(&keyspace, keys::OWNERSHIP)?.map(Arc::new),
            topology: read(&keyspace, keys::TOPOLOGY)?.map(Arc::new),
            keyspace,
            hash_table: Arc::default(),
            damage: Damage::default(),
        })
    }

    /// The token of the last write.
    pub(crate) fn last(&self) -> Token {
        Token { cluster: self.replica.cluster, shard: self.replica.group, index: self.progress.index }
    }

    pub(crate) fn get(&self, namespace: &str, key: &[u8], need: Use) -> Result<Option<Entry>> {
        let slot = slot_of(namespace, key);
        self.require_slot(slot, need)?;
        let key = keys::records(slot, namespace, key);
        let stored = self.stored(&key).map_err(Error::unavailable)?;
        Ok(stored.map(|stored| keys::entry(self.replica.cluster, &key, &stored)))
    }

    /// Reads the current value of a key of the keyspace, if possible from the hash table.
    pub(super) fn stored(&self, key: &[u8]) -> io::Result<Option<Slice>> {
        if let Some(part) = self.hash_table.read().as_ref().and_then(|table| table.part_for(key)) {
            return Ok(part.get(key).cloned());
        }
        self.keyspace.get(key).map_err(failed).inspect_err(|error| self.damage.note(error))
    }

    pub(crate) fn founded(&self) -> Result<&Ownership> {
        self.ownership.as_deref().ok_or_else(|| Error::unavailable("the replica is new and has no slots yet"))
    }

    pub(crate) fn require_slot(&self, slot: Slot, need: Use) -> Result<()> {
        let Ownership { slots, open_move, .. } = self.founded()?;
        let is_fenced = open_move.as_ref().is_some_and(|open| open.slots.binary_search(&slot).is_ok());
        if slots.binary_search(&slot).is_ok() && !(is_fenced && need == Use::Exclusive) {
            return Ok(());
        }
        Err(Error::new(
            ErrorKind::Moved,
            format!("slot {slot} is moving or has moved; read the slot map and try again"),
        ))
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = Contents;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let meta = SnapshotMeta::from(self.progress());
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        let mut batches = entries.ready_chunks(ENTRIES_PER_BATCH);
        while let Some(entries) = batches.next().await {
            let machine = self.clone();
            blocking(move || machine.apply_together(entries)).await?;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, contents: Contents) -> io::Result<()> {
        let machine = self.clone();
        blocking(move || machine.install(contents)).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(Some(Snapshot::from(Contents::Live(self.view().await)))
            .filter(|snapshot| snapshot.meta.last_log_id.is_some()))
    }
}
