//! A member of a Raft group on this node.

mod health;
mod proposer;
mod upkeep;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use hollowcast_kv_client::internal::node_of;
use hollowcast_kv_client::proto::ReplicaStatus;
use hollowcast_kv_client::{Error, ErrorKind, GroupId, ReplicaId, Result, Written};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{RaftMetrics, ReadPolicy};
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};
use tokio_util::task::TaskTracker;

use crate::proto::command::Action;
use crate::raft::{self, FollowerDisks, LogId, Network, Raft, Shortage, Types};
use crate::store::{Log, Machine};
use health::Stall;
use proposer::Proposer;
pub(crate) use upkeep::Upkeep;

/// The deadline of work that needs a majority. openraft would wait for ever.
pub(crate) const DEADLINE: Duration = Duration::from_secs(30);

pub(crate) struct Replica {
    pub(crate) group: GroupId,
    pub(crate) id: ReplicaId,
    pub(crate) raft: Raft,
    pub(crate) machine: Machine,
    log: Log,
    proposer: Proposer,
    outgoing_snapshots: TaskTracker,
    disks: Arc<FollowerDisks>,
    election_timeout: Duration,
    /// The last time that a majority answered this leader, or that this follower heard from a leader.
    heard_at: Mutex<Instant>,
    /// The committed entry at the first contact.
    catch_up_to: OnceLock<u64>,
    stall: Mutex<Stall>,
}

impl Replica {
    pub(crate) async fn start(
        log: Log,
        machine: Machine,
        network: Network,
        election_timeout: Duration,
    ) -> anyhow::Result<Self> {
        let (group, id, outgoing_snapshots) =
            (network.to.group, network.to.replica, network.snapshots.clone());
        let disks = Arc::clone(&network.disks);
        let config = Arc::new(raft::config(election_timeout)?);
        let raft = Raft::new(id, config, network, log.clone(), machine.clone()).await?;
        let (heard_at, catch_up_to) = (Mutex::new(Instant::now()), OnceLock::new());
        Ok(Self {
            proposer: Proposer::start(raft.clone()),
            group,
            id,
            raft,
            machine,
            log,
            outgoing_snapshots,
            disks,
            election_timeout,
            heard_at,
            catch_up_to,
            stall: Mutex::default(),
        })
    }

    /// Appends a command to the log, and returns when it is applied.
    pub(crate) async fn propose(&self, action: Action) -> Result<Written> {
        let outcome = self.proposer.propose(action).await;
        outcome.map_err(|error| if error.kind() == ErrorKind::NotLeader { self.refusal() } else { error })
    }

    /// Waits until no command can be proposed any more.
    pub(crate) async fn proposer_ended(&self) {
        self.proposer.ended().await;
    }

    /// Confirms with a majority that this replica leads, and waits until it has applied all acknowledged writes.
    pub(crate) async fn linearize(&self) -> Result<()> {
        if !self.has_majority() {
            return Err(self.refusal());
        }
        let confirmed = timeout(DEADLINE, self.raft.ensure_linearizable(ReadPolicy::ReadIndex)).await;
        if matches!(confirmed, Ok(Ok(_))) { Ok(()) } else { Err(self.refusal()) }
    }

    /// Tells whether this replica leads, as far as it knows.
    pub(crate) fn leads(&self) -> bool {
        self.raft.is_leader() && self.silence() < self.election_timeout
    }

    /// The error for a request that needs the leader.
    pub(crate) fn refusal(&self) -> Error {
        if !self.has_majority() {
            return Error::new(
                ErrorKind::NoMajority,
                format!("no contact with a majority for {:.1?}", self.silence()),
            );
        }
        match self.metrics().current_leader.filter(|leader| *leader != self.id).map(node_of) {
            Some(node) => Error::new(ErrorKind::NotLeader, format!("node {node} leads")).with_leader(node),
            None => Error::new(ErrorKind::NotLeader, "no leader is known"),
        }
    }

    /// Tells why this leader could commit new values only with followers whose disks are full.
    pub(crate) fn shortage(&self) -> Option<Shortage> {
        if !self.disks.is_any_full() {
            return None;
        }
        // During a change of members, both the old and the new voters need a majority.
        let members = self.metrics().membership_config;
        members
            .get_joint_config()
            .iter()
            .find_map(|voters| self.disks.shortage(voters, self.election_timeout))
    }

    /// The voters that could lead instead of this leader, the best one last.
    pub(crate) fn successors(&self) -> Vec<ReplicaId> {
        let metrics = self.metrics();
        let answered_at = |voter: &ReplicaId| *metrics.heartbeat.as_ref()?.get(voter)?;
        let answers = |voter: &ReplicaId| {
            answered_at(voter)
                .is_some_and(|at| openraft::Instant::elapsed(&*at) < self.election_timeout * 7 / 10)
        };
        let mut voters: Vec<_> =
            self.raft.voter_ids().filter(|voter| *voter != self.id && answers(voter)).collect();
        voters.sort_by_cached_key(|voter| matched(&metrics, *voter));
        voters
    }

    /// Makes another voter the leader.
    pub(crate) async fn hand_over(&self, successor: ReplicaId) -> Result<()> {
        self.raft.trigger().transfer_leader(successor).await.map_err(Error::unavailable)?;
        let elected = self.raft.wait(Some(2 * self.election_timeout)).current_leader(successor, "").await;
        elected
            .map(drop)
            .map_err(|_| Error::unavailable(format!("node {} has not taken over", node_of(successor))))
    }

    /// Notes a sign of life of the group.
    pub(crate) fn hear(&self, at: Instant, committed: Option<LogId>) {
        if let Some(committed) = committed {
            self.catch_up_to.get_or_init(|| committed.index);
            self.note_committed(committed.index);
        }
        let mut heard_at = self.heard_at.lock();
        *heard_at = at.max(*heard_at);
    }

    pub(crate) fn silence(&self) -> Duration {
        self.heard_at.lock().elapsed()
    }

    /// The limit leaves time for an election, and for the next look of `Upkeep` within two election timeouts.
    fn has_majority(&self) -> bool {
        self.silence() < self.election_timeout * 18 / 10
    }

    /// Drops the applied entries from the log, unless the receiver of a snapshot needs them.
    pub(crate) async fn purge_log(&self) -> anyhow::Result<()> {
        let applied = index(self.metrics().last_applied);
        self.raft.trigger().snapshot().await?;
        let wait = self.raft.wait(Some(DEADLINE));
        wait.metrics(|metrics| index(metrics.snapshot) >= applied, "a snapshot").await?;
        // A follower that is only a moment behind should not need that snapshot.
        tokio::time::sleep(self.election_timeout).await;
        if self.outgoing_snapshots.is_empty() {
            self.raft.trigger().purge_log(applied).await?;
        }
        Ok(())
    }

    pub(crate) fn metrics(&self) -> RaftMetrics<Types> {
        self.raft.metrics().borrow_watched().clone()
    }

    pub(crate) fn status(&self) -> ReplicaStatus {
        let (metrics, progress) = (self.metrics(), self.machine.progress());
        let last_entry = metrics.last_log_index.unwrap_or(0);
        let followers = metrics.replication.iter().flatten().filter(|(replica, _)| **replica != self.id);
        ReplicaStatus {
            leader: metrics.current_leader.map_or(0, node_of),
            term: metrics.current_term,
            last_entry,
            applied_entry: index(progress.applied.map(LogId::from)),
            purged_entry: index(metrics.purged),
            index: progress.index,
            silence_millis: self.silence().as_millis() as u64,
            has_majority: self.has_majority(),
            lag: followers
                .map(|(replica, last)| (node_of(*replica), last_entry.saturating_sub(index(*last))))
                .collect(),
            keys: progress.keys,
            bytes: progress.bytes,
        }
    }
}

/// The last entry that a follower of this leader has.
pub(crate) fn matched(metrics: &RaftMetrics<Types>, follower: ReplicaId) -> u64 {
    index(metrics.replication.as_ref().and_then(|followers| *followers.get(&follower)?))
}

pub(crate) fn index(entry: Option<LogId>) -> u64 {
    entry.map_or(0, |entry| entry.index)
}
