//! The duties of the leader of a group: it brings the group and its record in the topology together, a step at a time.
//!
//! A new replica is a learner until it has caught up, and is dropped if its node fails meanwhile. Then the change is decided, the voters are
//! replaced by a joint consensus, and the topology gets the result.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use hollowcast_kv_client::internal::{group_name, listed, node_of};
use hollowcast_kv_client::proto::{Group, ReplicaChange};
use hollowcast_kv_client::{Error, METADATA, ReplicaId, Result};
use openraft::{ChangeMembers, EmptyNode, Precondition};

use super::{pause_after, require_space};
use crate::node::Host;
use crate::proto::command::Action;
use crate::proto::move_step::Kind;
use crate::proto::{MoveStep, Ownership};
use crate::raft::StoredMembership;
use crate::replica::{DEADLINE, Replica, index, matched};

/// The silence of a new replica after which it is given up.
const PATIENCE: Duration = Duration::from_secs(10);

pub(crate) struct Leadership<'h> {
    host: &'h Host,
    replica: &'h Replica,
}

/// The leader's notes on a replica that is catching up.
struct Learner {
    id: ReplicaId,
    answered_at: Instant,
    /// The leader's applied entry at the start of this lap.
    goal: u64,
    lap_began: Instant,
}

impl<'h> Leadership<'h> {
    pub(crate) fn new(host: &'h Host, replica: &'h Replica) -> Self {
        Self { host, replica }
    }

    /// Never returns.
    pub(crate) async fn run(self) {
        let slots = async {
            loop {
                pause_after(self.tend_slots().await).await;
            }
        };
        let members = async {
            let mut learner = None;
            loop {
                pause_after(self.tend_members(&mut learner).await).await;
            }
        };
        let fitness = async {
            loop {
                pause_after(self.host.stand_back_if_unfit(self.replica).await).await;
                tokio::time::sleep(self.host.settings.election_timeout / 4).await;
            }
        };
        tokio::join!(slots, members, fitness);
    }

    /// Gives a new shard its slots, and cancels a move that the topology has given up.
    async fn tend_slots(&self) -> Result<()> {
        if self.replica.group == METADATA || !self.replica.leads() {
            return Ok(());
        }
        let (topology, ownership) =
            (self.host.client.topology(), self.replica.machine.state().await.ownership.clone());
        let is_over =
            |id| id <= topology.version && topology.slot_move.as_ref().is_none_or(|current| current.id != id);
        let action = match ownership.as_ref().map(|ownership| &ownership.open_move) {
            None => Action::Found(Ownership {
                slots: topology.slots_of(self.replica.group).collect(),
                ..Ownership::default()
            }),
            Some(Some(open)) if is_over(open.id) => Action::Step(MoveStep::new(Kind::Cancel, open)),
            Some(_) => return Ok(()),
        };
        self.replica.propose(action).await.map(drop)
    }

    async fn tend_members(&self, learner: &mut Option<Learner>) -> Result<()> {
        if !self.replica.leads() || self.is_settled() {
            *learner = None;
            return Ok(());
        }
        // The members are read before the topology, so that no step undoes one that a newer topology has caused.
        self.replica.linearize().await?;
        let members = self.replica.metrics().committed_membership_config;
        let group = self.host.client.current_topology().await?.group(self.replica.group)?.clone();
        if group.leader != self.host.id {
            return self.record(&group, Group { leader: self.host.id, ..group.clone() }).await;
        }
        let voters = wanted_voters(&group);
        if !voters.contains(&self.replica.id)
            && let Some(successor) = self.host.best_successor(self.replica).await
        {
            return self.replica.hand_over(successor).await;
        }
        match (next_step(&members, &group), group.change) {
            (Some(step), _) => self.change_members(&members, step).await,
            (None, Some(change @ ReplicaChange { add: Some(id), is_decided: false, .. })) => {
                let known = learner.take().filter(|learner| learner.id == id);
                self.decide(&group, change, learner.insert(known.unwrap_or_else(|| self.begin_lap(id)))).await
            }
            (None, Some(_)) => {
                let changed = Group { replicas: voters.into_iter().collect(), change: None, ..group.clone() };
                tracing::info!(
                    "{} is now on nodes {}",
                    group_name(self.replica.group),
                    listed(changed.nodes())
                );
                self.record(&group, changed).await
            }
            (None, None) => Ok(()),
        }
    }

    fn is_settled(&self) -> bool {
        let (topology, members) = (self.host.client.topology(), self.replica.metrics().membership_config);
        let group = &topology.groups[&self.replica.group];
        group.leader == self.host.id && group.change.is_none() && next_step(&members, group).is_none()
    }

    async fn change_members(
        &self,
        members: &StoredMembership,
        step: ChangeMembers<ReplicaId, EmptyNode>,
    ) -> Result<()> {
        let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *members.log_id() };
        let changed =
            tokio::time::timeout(DEADLINE, self.replica.raft.change_membership_if(step, false, [unchanged]))
                .await;
        changed.map_err(Error::unavailable)?.map(drop).map_err(Error::unavailable)
    }

    async fn decide(&self, group: &Group, change: ReplicaChange, learner: &mut Learner) -> Result<()> {
        let decided = match self.has_caught_up(learner).await {
            Ok(false) => return Ok(()),
            Ok(true) => Group { change: Some(ReplicaChange { is_decided: true, ..change }), ..group.clone() },
            Err(error) => {
                tracing::warn!(%error, "a new replica of {} is given up", group_name(self.replica.group));
                Group { change: None, failure: error.to_string(), ..group.clone() }
            }
        };
        self.record(group, decided).await
    }

    /// A learner has caught up when it reaches the leader's entry of less than an election timeout ago.
    async fn has_caught_up(&self, learner: &mut Learner) -> Result<bool> {
        let node = node_of(learner.id);
        let status = match self.host.client.node_status(node).await {
            Ok(status) => status,
            Err(_) if learner.answered_at.elapsed() < PATIENCE => return Ok(false),
            Err(error) => {
                return Err(Error::unavailable(format!(
                    "node {node} does not answer ({error}); start it and try again"
                )));
            }
        };
        require_space(&status)?;
        learner.answered_at = Instant::now();
        let applied = status.replicas.get(&self.replica.group).map_or(0, |replica| replica.applied_entry);
        if applied.min(matched(&self.replica.metrics(), learner.id)) < learner.goal {
            return Ok(false);
        }
        let lap = std::mem::replace(learner, self.begin_lap(learner.id));
        Ok(lap.lap_began.elapsed() < self.host.settings.election_timeout)
    }

    fn begin_lap(&self, id: ReplicaId) -> Learner {
        Learner {
            id,
            answered_at: Instant::now(),
            goal: index(self.replica.metrics().last_applied),
            lap_began: Instant::now(),
        }
    }

    /// Replaces the record of the group, unless it has changed since it was read.
    async fn record(&self, read: &Group, changed: Group) -> Result<()> {
        self.host
            .edit(&|topology| {
                if let Some(group) =
                    topology.groups.get_mut(&self.replica.group).filter(|group| *group == read)
                {
                    *group = changed.clone();
                }
                Ok(())
            })
            .await
            .map(drop)
    }
}

fn wanted_voters(group: &Group) -> BTreeSet<ReplicaId> {
    match group.change.filter(|change| change.is_decided) {
        Some(change) => group.members().filter(|member| Some(*member) != change.remove).collect(),
        None => group.replicas.iter().copied().collect(),
    }
}

/// The next change that brings the members in Raft closer to the record.
fn next_step(members: &StoredMembership, group: &Group) -> Option<ChangeMembers<ReplicaId, EmptyNode>> {
    let (added, voters) = (group.change.and_then(|change| change.add), wanted_voters(group));
    if let Some(new) = added.filter(|new| members.get_node(new).is_none()) {
        return Some(ChangeMembers::AddNodes([(new, EmptyNode::default())].into()));
    }
    if members.get_joint_config() != std::slice::from_ref(&voters) {
        return Some(ChangeMembers::ReplaceAllVoters(voters));
    }
    let dropped: BTreeSet<_> =
        members.membership().non_write_voter_ids().filter(|learner| Some(*learner) != added).collect();
    (!dropped.is_empty()).then_some(ChangeMembers::RemoveNodes(dropped))
}
