//! Snapshots. The state machine on disk is the snapshot: the leader streams a view of it, and the follower writes that into a new keyspace.

use std::io;
use std::sync::Arc;

use fjall::Keyspace;
use futures::executor::block_on_stream;
use futures::stream::BoxStream;
use openraft::RaftSnapshotBuilder;
use prost::Message;

use super::database::Database;
use super::machine::State;
use super::{Machine, View, blocking, failed, keys};
use crate::proto::{Pair, Progress};
use crate::raft::{Snapshot, Types};

/// The data of a snapshot.
pub(crate) enum Contents {
    Live(View),
    Received(Spare, Progress),
}

/// A keyspace that is not in use, and is deleted with this value.
pub(crate) struct Spare {
    database: Arc<Database>,
    keyspace: Keyspace,
}

impl Drop for Spare {
    fn drop(&mut self) {
        // The next start deletes it otherwise.
        let _ = self.database.discard(self.keyspace.clone());
    }
}

impl From<Contents> for Snapshot {
    fn from(contents: Contents) -> Self {
        let (Contents::Live(View { state: State { progress, .. }, .. }) | Contents::Received(_, progress)) =
            &contents;
        Self { meta: progress.clone().into(), snapshot: contents }
    }
}

impl Machine {
    /// Writes sorted pairs as the tables of a new keyspace. This blocks.
    pub(crate) fn receive(&self, pages: BoxStream<'_, io::Result<Vec<Pair>>>) -> io::Result<Spare> {
        let replica = self.state.blocking_read().replica;
        let keyspace = self.database.create_keyspace(replica.group, replica.replica)?;
        let spare = Spare { database: Arc::clone(&self.database), keyspace };
        let mut ingestion = spare.keyspace.start_ingestion().map_err(failed)?;
        for page in block_on_stream(pages) {
            page?
                .iter()
                .try_for_each(|pair| ingestion.write(&pair.key[..], &pair.value[..]))
                .map_err(failed)?;
        }
        ingestion.finish().map_err(failed)?;
        Ok(spare)
    }

    /// Changes over to a snapshot. Its keyspace counts from the moment at which it has a progress.
    pub(super) fn install(&self, contents: Contents) -> io::Result<()> {
        let (mut spare, progress) = match contents {
            Contents::Received(spare, progress) => (spare, progress),
            Contents::Live(view) => (self.receive(view.freeze().pairs())?, view.state.progress),
        };
        let mut batch = self.database.batch();
        batch.insert(&spare.keyspace, keys::PROGRESS, progress.encode_to_vec());
        self.database.sync(batch)?;
        let mut state = self.state.blocking_write();
        let installed = State::load(state.replica, spare.keyspace.clone())?;
        self.published.send_replace(installed.clone());
        let replaced = std::mem::replace(&mut *state, installed);
        drop(state);
        spare.keyspace = replaced.keyspace;
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = Contents;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let (view, database) = (self.view().await, Arc::clone(&self.database));
        blocking(move || database.sync(database.batch())).await?;
        Ok(Contents::Live(view).into())
    }
}
