//! Applies entries without Raft and without storing their effects, for fuzzing.

use std::path::Path;
use std::sync::Arc;

use hollowcast_kv_client::Topology;
use prost::Message;

use super::transaction::Transaction;
use super::{Machine, Store};
use crate::Tuning;
use crate::proto::{LogEntry, Recipient};

/// So short that a few writes fill it.
const HISTORY_BYTES: u64 = 100;

/// A new replica of shard 1 that stays new. Its methods block.
pub struct DryRun(Machine);

impl DryRun {
    /// Creates the replica in an empty folder.
    pub fn open(folder: &Path) -> anyhow::Result<Self> {
        let replica = Recipient { cluster: 1, group: 1, replica: 1 };
        Ok(Self(Store::open(folder, 1 << 20, &Tuning::default())?.open_replica(replica, HISTORY_BYTES)?.1))
    }

    /// Applies a stored entry. Returns the topology that it sets, or the first refusal of one of its commands.
    pub fn apply(&self, entry: &[u8]) -> anyhow::Result<Option<Arc<Topology>>> {
        let mut transaction = Transaction::new(self.0.state.blocking_read().clone());
        let answers = transaction.apply(LogEntry::decode(entry)?.into())?;
        let (state, _edits) = transaction.finish(HISTORY_BYTES)?;
        answers.into_iter().try_for_each(|answer| answer.map(drop))?;
        Ok(state.topology)
    }
}
