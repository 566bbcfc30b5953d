//! Applies entries of the log. Every replica must come to the same result, so nothing here may depend on the node.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use fjall::Slice;
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::proto::SlotMove;
use hollowcast_kv_client::{
    Batch, Error, ErrorKind, MAX_KEY_BYTES, Operation, Result, SLOTS, Slot, Token, Topology, Written, slot_of,
};
use openraft::EntryPayload;
use prost::Message;

use super::machine::{State, Use};
use super::{failed, keys};
use crate::proto::command::Action;
use crate::proto::{Command, Event};
use crate::raft::{Commands, Entry};

/// The bytes that an event takes beside its message.
const EVENT_OVERHEAD: u64 = 32;

/// Keys with their new values; `None` removes a key.
pub(super) type Edits = BTreeMap<Vec<u8>, Option<Slice>>;

/// The changes of some entries, which are stored at once.
pub(super) struct Transaction {
    pub(super) state: State,
    edits: Edits,
}

/// The reason why a command has not taken effect.
pub(super) enum Stop {
    /// All replicas refuse it.
    Refused(Error),
    /// This replica cannot go on.
    Failed(io::Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Refused(error)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Failed(error)
    }
}

impl Transaction {
    pub(super) fn new(state: State) -> Self {
        Self { state, edits: BTreeMap::new() }
    }

    /// Applies an entry, and returns the answer to each of its commands.
    pub(super) fn apply(&mut self, entry: Entry) -> io::Result<Vec<Result<Written>>> {
        let progress = &mut self.state.progress;
        progress.applied = Some(entry.log_id.into());
        match entry.payload {
            EntryPayload::Normal(commands) => return self.execute_all(commands),
            EntryPayload::Membership(members) => {
                (progress.members_entry, progress.members) = (progress.applied, Some(members.into()));
            }
            EntryPayload::Blank => {}
        }
        Ok(Vec::new())
    }

    /// Returns the next state and the edits that lead to it. The history is cut to `history_bytes`.
    pub(super) fn finish(mut self, history_bytes: u64) -> io::Result<(State, Edits)> {
        while self.state.progress.history_bytes > history_bytes
            && self.state.progress.forgotten + 1 < self.state.progress.index
        {
            self.forget_event()?;
        }
        self.put(keys::PROGRESS, &self.state.progress.clone());
        Ok((self.state, self.edits))
    }

    fn execute_all(&mut self, Commands(mut encoded): Commands) -> io::Result<Vec<Result<Written>>> {
        let mut answers = Vec::new();
        while !encoded.is_empty() {
            answers.push(match self.execute(Command::decode_length_delimited(&mut encoded)?) {
                Ok(changed) => Ok(Written { token: Some(self.state.last()), changed }),
                Err(Stop::Refused(error)) => Err(error),
                Err(Stop::Failed(error)) => return Err(error),
            });
        }
        Ok(answers)
    }

    /// Returns the number of changed keys.
    fn execute(&mut self, command: Command) -> Result<u32, Stop> {
        let action = command.action.ok_or_else(unknown_command)?;
        require_storable(&action)?;
        match action {
            Action::Write(batch) => return self.write(batch),
            Action::Found(ownership) => self.found(ownership),
            Action::Step(step) => self.step(step)?,
            Action::Topology(topology) => self.replace_topology(topology)?,
        }
        Ok(0)
    }

    fn write(&mut self, batch: Batch) -> Result<u32, Stop> {
        let mut effective = Vec::with_capacity(batch.operations.len());
        for operation in batch.operations {
            let slot = slot_of(&operation.namespace, &operation.key);
            self.state.require_slot(slot, Use::Exclusive)?;
            let key = keys::records(slot, &operation.namespace, &operation.key);
            let old = self.get(&key)?;
            require_expected(
                &operation,
                old.as_ref().map(|old| keys::revision(self.state.replica.cluster, old)),
            )?;
            let has_effect = if old.is_some() { !batch.keep_existing } else { operation.value.is_some() };
            if has_effect {
                effective.push((key, old, Operation { expect: None, ..operation }));
            }
        }
        let revision = Token { index: self.state.progress.index + 1, ..self.state.last() };
        let mut event = Event::default();
        for (key, old, operation) in effective {
            self.replace(key, old, operation.value.as_ref().map(|value| keys::record_value(revision, value)));
            event.operations.push(operation);
        }
        if !event.operations.is_empty() {
            self.record(&event);
        }
        Ok(event.operations.len() as u32)
    }

    fn replace_topology(&mut self, topology: Topology) -> Result<()> {
        if topology.version != self.state.topology.as_ref().map_or(1, |current| current.version) + 1 {
            return Err(Error::new(ErrorKind::Conflict, "the topology has changed meanwhile"));
        }
        self.put(keys::TOPOLOGY, &topology);
        self.state.topology = Some(Arc::new(topology));
        Ok(())
    }

    /// Appends an event to the history.
    pub(super) fn record(&mut self, event: &Event) {
        let (progress, encoded) = (&mut self.state.progress, event.encode_to_vec());
        progress.index += 1;
        progress.history_bytes += encoded.len() as u64 + EVENT_OVERHEAD;
        self.edits.insert(keys::event(progress.index), Some(encoded.into()));
    }

    fn forget_event(&mut self) -> io::Result<()> {
        self.state.progress.forgotten += 1;
        let key = keys::event(self.state.progress.forgotten);
        self.state.progress.history_bytes -=
            self.get(&key)?.map_or(0, |event| event.len() as u64) + EVENT_OVERHEAD;
        self.edits.insert(key, None);
        Ok(())
    }

    /// Replaces a record, and keeps count of keys and bytes.
    pub(super) fn replace(&mut self, key: Vec<u8>, old: Option<Slice>, new: Option<Slice>) {
        let size =
            |record: &Option<Slice>| record.as_ref().map_or(0, |record| keys::record_size(&key, record));
        let progress = &mut self.state.progress;
        // `salvage` also replays on damaged records, whose counts can be too low.
        progress.keys = (progress.keys + u64::from(new.is_some())).saturating_sub(u64::from(old.is_some()));
        progress.bytes = (progress.bytes + size(&new)).saturating_sub(size(&old));
        self.edits.insert(key, new);
    }

    /// Deletes all records of a slot.
    pub(super) fn clear(&mut self, slot: Slot) -> io::Result<()> {
        let range = keys::slot(slot).to_vec()..keys::slot(slot + 1).to_vec();
        let mut records = BTreeMap::new();
        for pair in self.state.keyspace.range(range.clone()) {
            let (key, record) = pair.into_inner().map_err(failed)?;
            records.insert(key.to_vec(), Some(record));
        }
        records.extend(self.edits.range(range).map(|(key, record)| (key.clone(), record.clone())));
        records.into_iter().for_each(|(key, old)| self.replace(key, old, None));
        Ok(())
    }

    pub(super) fn get(&self, key: &[u8]) -> io::Result<Option<Slice>> {
        self.edits.get(key).cloned().map_or_else(|| self.state.stored(key), Ok)
    }

    pub(super) fn put(&mut self, key: &[u8], message: &impl Message) {
        self.edits.insert(key.to_vec(), Some(message.encode_to_vec().into()));
    }
}

pub(super) fn unknown_command() -> io::Error {
    io::Error::other("the log has a command of a newer release; upgrade this node")
}

/// Refuses slots and keys that the storage engine cannot hold. They would stop every replica, and again after each restart.
fn require_storable(action: &Action) -> Result<()> {
    let fits = |namespace: &str, key: &[u8]| namespace.len().max(key.len()) <= MAX_KEY_BYTES;
    let exist =
        |moved: &Option<SlotMove>| moved.iter().flat_map(|moved| &moved.slots).all(|slot| *slot < SLOTS);
    let is_storable = match action {
        Action::Write(batch) => batch.operations.iter().all(|each| fits(&each.namespace, &each.key)),
        Action::Step(step) => {
            step.changes.iter().all(|each| fits(&each.namespace, &each.key)) && exist(&step.slot_move)
        }
        Action::Found(ownership) => exist(&ownership.open_move),
        Action::Topology(_) => true,
    };
    is_storable.then_some(()).ok_or_else(|| {
        Error::invalid(format!(
            "a command needs slots below {SLOTS} and keys of at most {MAX_KEY_BYTES} bytes; check the node that sent it"
        ))
    })
}

fn require_expected(operation: &Operation, found: Option<Token>) -> Result<()> {
    let Some(expected) = operation.expect.filter(|expected| expected.revision != found) else {
        return Ok(());
    };
    let [expected, found] = [expected.revision, found]
        .map(|revision| revision.map_or("no value".to_owned(), |token| format!("revision {token}")));
    let message = format!(
        "expected {expected} for the key {}, found {found}; nothing was written, so read it again",
        quoted(&operation.key)
    );
    Err(Error::new(ErrorKind::Conflict, message))
}
