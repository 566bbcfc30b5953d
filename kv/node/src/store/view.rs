//! Reads the history of a state machine while entries are applied.

use fjall::Readable;
use hollowcast_kv_client::proto::ShardChanges;
use hollowcast_kv_client::{Change, Error, ErrorKind, Operation, Result, Selection, Token};
use prost::Message;

use super::machine::State;
use super::{decode, failed, keys};
use crate::proto::Event;

/// The size at which a message with many items is full.
pub(crate) const PAGE_BYTES: usize = 512 << 10;

/// A state machine at one moment. It retains all later writes of the node, so long work has to freeze it.
pub(crate) struct View {
    pub(super) snapshot: fjall::Snapshot,
    pub(crate) state: State,
}

impl View {
    /// Returns a page of the selected changes after an index. An arrival of slots begins a page.
    pub(crate) fn changes(&self, after: u64, selection: &Selection) -> Result<ShardChanges> {
        let last = self.state.last();
        let mut page = ShardChanges { index: after, newest: last.index, ..ShardChanges::default() };
        let mut bytes = 0;
        while page.index < last.index && bytes < PAGE_BYTES {
            let event = self.event(page.index + 1)?;
            if event.follows.is_some() && page.index > after {
                break;
            }
            bytes += event.encoded_len();
            page.index += 1;
            page.follows = page.follows.or(event.follows);
            let revision = Some(Token { index: page.index, ..last });
            let selected =
                event.operations.into_iter().filter(|each| selection.contains(&each.namespace, &each.key));
            page.changes.extend(selected.map(|Operation { namespace, key, value, .. }| Change {
                namespace,
                key,
                value,
                revision,
            }));
        }
        Ok(page)
    }

    fn event(&self, index: u64) -> Result<Event> {
        let stored = self.snapshot.get(&self.state.keyspace, keys::event(index)).map_err(failed);
        let event = stored.and_then(|stored| stored.map(decode).transpose()).map_err(Error::unavailable)?;
        event.ok_or_else(|| {
            let (shard, first) = (self.state.replica.group, self.state.progress.forgotten + 1);
            let message = format!(
                "shard {shard} keeps its changes from {first} on, and {index} is needed; scan and watch from there, or raise `history_bytes`"
            );
            Error::new(ErrorKind::HistoryGone, message)
        })
    }
}
