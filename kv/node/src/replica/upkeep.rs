//! The chores of each replica: it founds its group, reports on the majority, and keeps its log short.

use std::collections::BTreeSet;
use std::time::Duration;

use hollowcast_kv_client::ReplicaId;
use hollowcast_kv_client::internal::{group_name, node_of};
use openraft::errors::Fatal;
use tokio::time::Instant;

use super::{Replica, index};
use crate::raft::Types;

/// The bytes of entries after which a snapshot is due, however few they are.
const SNAPSHOT_BYTES: u64 = 64 << 20;

pub(crate) struct Upkeep<'r> {
    replica: &'r Replica,
    founders: Vec<ReplicaId>,
    snapshot_entries: u64,
    /// The applied entry and the appended bytes at the last snapshot.
    snapshot: (u64, u64),
    leader: Option<ReplicaId>,
    had_majority: bool,
}

impl<'r> Upkeep<'r> {
    pub(crate) fn new(replica: &'r Replica, founders: Vec<ReplicaId>, snapshot_entries: u64) -> Self {
        Self { replica, founders, snapshot_entries, snapshot: (0, 0), leader: None, had_majority: true }
    }

    /// Runs until the core of the group has stopped, and returns the reason.
    pub(crate) async fn run(mut self) -> Fatal<Types> {
        loop {
            if let Err(reason) = self.round().await {
                return reason;
            }
            tokio::time::sleep(self.replica.election_timeout / 10).await;
        }
    }

    async fn round(&mut self) -> Result<(), Fatal<Types>> {
        if !self.replica.raft.is_initialized().await? {
            self.found().await;
        }
        self.note_acknowledgements();
        self.make_way();
        self.report();
        self.shorten_log().await
    }

    /// Begins the first election. The founders take turns by group, which spreads the leaders.
    async fn found(&self) {
        let Replica { group, id, raft, election_timeout, .. } = self.replica;
        let is_first = self.founders[*group as usize % self.founders.len()] == *id;
        if is_first || self.founders.contains(id) && self.replica.silence() > *election_timeout {
            // Fails if another founder was faster.
            let _ = raft.initialize(self.founders.iter().copied().collect::<BTreeSet<_>>()).await;
        }
    }

    fn note_acknowledgements(&self) {
        let metrics = self.replica.metrics();
        let is_alone = metrics.membership_config.voter_ids().eq([self.replica.id]);
        let silence = if is_alone {
            Some(Duration::ZERO)
        } else {
            metrics.last_quorum_acked.map(|at| openraft::Instant::elapsed(&*at))
        };
        if let Some(silence) = silence.filter(|_| metrics.state.is_leader()) {
            self.replica.hear(Instant::now() - silence, metrics.cluster_committed);
        }
    }

    /// A leader that gets no answers in time falls silent at intervals, so that followers which still hear it can elect another one.
    fn make_way(&self) {
        let interval = self.replica.silence().as_millis() / (2 * self.replica.election_timeout.as_millis());
        self.replica.raft.runtime_config().heartbeat(interval.is_multiple_of(2));
    }

    fn report(&mut self) {
        let (group, metrics, has_majority) =
            (self.replica.group, self.replica.metrics(), self.replica.has_majority());
        if let Some(leader) = metrics.current_leader
            && self.leader.replace(leader) != Some(leader)
        {
            tracing::info!(
                group,
                term = metrics.current_term,
                "node {} leads {}",
                node_of(leader),
                group_name(group)
            );
        }
        match (std::mem::replace(&mut self.had_majority, has_majority), has_majority) {
            (true, false) => tracing::error!(
                critical = true,
                group,
                "{} has no majority that this node can reach, and refuses writes here; start its other nodes or mend the network",
                group_name(group)
            ),
            (false, true) => tracing::info!(group, "{} has a majority again", group_name(group)),
            _ => {}
        }
    }

    /// Takes a snapshot when one is due, and purges the log up to the one before, so that slow followers still find their entries.
    async fn shorten_log(&mut self) -> Result<(), Fatal<Types>> {
        let Replica { raft, log, outgoing_snapshots, .. } = self.replica;
        let (now, before) =
            ((index(self.replica.metrics().last_applied), log.appended_bytes()), self.snapshot);
        let is_due = now.0 >= before.0 + self.snapshot_entries || now.1 >= before.1 + SNAPSHOT_BYTES;
        // The receiver of a snapshot needs all entries after it.
        if is_due && outgoing_snapshots.is_empty() {
            self.snapshot = now;
            raft.trigger().purge_log(before.0).await?;
            raft.trigger().snapshot().await?;
        }
        Ok(())
    }
}
