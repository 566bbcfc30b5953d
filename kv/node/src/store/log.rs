//! The Raft log of a replica.

use std::collections::VecDeque;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;
use std::time::Duration;

use fjall::Keyspace;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{EntryPayload, LogIdOptionExt, LogState, RaftLogReader};
use parking_lot::Mutex;
use prost::Message;

use super::keys::LogKeys;
use super::log_writer::{Edits, LogWriter};
use super::{PAGE_BYTES, decode, failed, read};
use crate::proto::{self, EntryId, LogEntry};
use crate::raft::{Entry, LogId, Types, Vote};

/// Synced entries stay in memory up to this size, for followers and for the state machine.
const RECENT_BYTES: usize = 4 << 20;

#[derive(Clone)]
pub(crate) struct Log {
    keyspace: Keyspace,
    keys: Arc<LogKeys>,
    writer: LogWriter,
    memory: Arc<Mutex<Memory>>,
}

#[derive(Default)]
struct Memory {
    vote: Option<Vote>,
    purged: Option<LogId>,
    last: Option<LogId>,
    /// The last entries, among them all that are not on disk yet.
    recent: VecDeque<Entry>,
    recent_bytes: usize,
    appended_bytes: u64,
}

impl Log {
    pub(super) fn open(keyspace: Keyspace, keys: LogKeys, writer: LogWriter) -> io::Result<Self> {
        let vote = read::<proto::Vote>(&keyspace, keys.vote())?.map(Vote::from);
        let purged = read::<EntryId>(&keyspace, keys.purged())?.map(LogId::from);
        let last = match keyspace.range(keys.entry(purged.next_index())..keys.entry(u64::MAX)).next_back() {
            Some(pair) => decode::<LogEntry>(pair.value().map_err(failed)?)?.id.map(LogId::from),
            None => purged,
        };
        let memory = Arc::new(Mutex::new(Memory { vote, purged, last, ..Memory::default() }));
        Ok(Self { keyspace, keys: Arc::new(keys), writer, memory })
    }

    /// The size of all entries since the log was opened.
    pub(crate) fn appended_bytes(&self) -> u64 {
        self.memory.lock().appended_bytes
    }

    /// The time for which the current sync has been running.
    pub(crate) fn sync_wait(&self) -> Duration {
        self.writer.sync_wait()
    }

    /// Reads entries until they have `limit` bytes.
    fn read(&self, range: Range<u64>, limit: usize) -> io::Result<Vec<Entry>> {
        let (on_disk, recent) = self.memory.lock().split(range);
        let stored = (!on_disk.is_empty())
            .then(|| self.keyspace.range(self.keys.entry(on_disk.start)..self.keys.entry(on_disk.end)));
        let stored =
            stored.into_iter().flatten().map(|pair| decode::<LogEntry>(pair.value().map_err(failed)?));
        let (mut entries, mut bytes) = (Vec::new(), 0);
        for entry in stored.map(|entry| entry.map(Entry::from)).chain(recent.into_iter().map(Ok)) {
            let entry = entry?;
            bytes += size(&entry);
            entries.push(entry);
            if bytes >= limit {
                break;
            }
        }
        Ok(entries)
    }

    fn removals(&self, range: Range<u64>) -> Edits {
        range.map(|index| (self.keys.entry(index), None)).collect()
    }
}

impl Memory {
    /// Returns the part of a range that only the disk has, and the entries after it.
    fn split(&self, range: Range<u64>) -> (Range<u64>, Vec<Entry>) {
        let (start, end) = (range.start.max(self.purged.next_index()), range.end.min(self.last.next_index()));
        let place = |index| self.recent.partition_point(|entry| entry.log_id.index < index);
        let recent = self.recent.range(place(start.min(end))..place(end)).cloned().collect();
        (start..self.recent.front().map_or(end, |first| end.min(first.log_id.index)), recent)
    }

    fn push(&mut self, entry: Entry) {
        self.last = Some(entry.log_id);
        self.recent_bytes += size(&entry);
        self.appended_bytes += size(&entry) as u64;
        self.recent.push_back(entry);
    }

    /// Frees the oldest entries, but none after `synced`.
    fn shrink(&mut self, synced: Option<LogId>) {
        while let Some(first) = self.recent.front()
            && self.recent_bytes > RECENT_BYTES
            && Some(first.log_id) <= synced
        {
            self.recent_bytes -= size(first);
            self.recent.pop_front();
        }
    }

    /// Drops a range of entries, and returns the part of it that existed.
    fn remove(&mut self, range: Range<u64>) -> Range<u64> {
        self.recent.retain(|entry| !range.contains(&entry.log_id.index));
        self.recent_bytes = self.recent.iter().map(size).sum();
        range.start.max(self.purged.next_index())..range.end.min(self.last.next_index())
    }
}

fn size(entry: &Entry) -> usize {
    size_of::<Entry>() + if let EntryPayload::Normal(command) = &entry.payload { command.0.len() } else { 0 }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> io::Result<Vec<Entry>> {
        let start = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(index) => index + 1,
            Bound::Excluded(index) => *index,
            Bound::Unbounded => u64::MAX,
        };
        self.read(start..end, usize::MAX)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        self.read(start..end, PAGE_BYTES)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.memory.lock().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let memory = self.memory.lock();
        Ok(LogState { last_purged_log_id: memory.purged, last_log_id: memory.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.writer.write(vec![(self.keys.vote(), Some(proto::Vote::from(*vote).encode_to_vec()))]).await?;
        self.memory.lock().vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        flushed: IOFlushed<Types>,
    ) -> io::Result<()> {
        let (mut edits, mut last) = (Edits::new(), None);
        for entry in entries {
            edits.push((
                self.keys.entry(entry.log_id.index),
                Some(LogEntry::from(entry.clone()).encode_to_vec()),
            ));
            last = Some(entry.log_id);
            self.memory.lock().push(entry);
        }
        let memory = Arc::clone(&self.memory);
        self.writer.submit(edits, move |result| {
            memory.lock().shrink(last.filter(|_| result.is_ok()));
            flushed.io_completed(result);
        });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let removed = {
            let mut memory = self.memory.lock();
            let removed = memory.remove(last.next_index()..u64::MAX);
            memory.last = memory.last.min(last).max(memory.purged);
            removed
        };
        self.writer.write(self.removals(removed)).await
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        let removed = {
            let mut memory = self.memory.lock();
            let removed = memory.remove(0..last.index + 1);
            memory.purged = Some(last);
            memory.last = memory.last.max(memory.purged);
            removed
        };
        let mut edits = self.removals(removed);
        edits.push((self.keys.purged(), Some(EntryId::from(last).encode_to_vec())));
        self.writer.write(edits).await
    }
}
