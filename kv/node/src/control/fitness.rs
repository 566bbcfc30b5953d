//! Keeps the leadership of a group away from replicas that are stuck, damaged or short of disk.

use futures::future::join_all;
use hollowcast_kv_client::internal::{group_name, node_of};
use hollowcast_kv_client::{GroupId, NodeId, ReplicaId, Result};

use super::{conflict, require_space};
use crate::node::Host;
use crate::replica::{Replica, matched};
use crate::server::status_with_problems;

/// The election timeouts for which an unfit replica leaves an election to the others. It cannot wait for ever,
/// because it may be the only one that has all entries.
const HEAD_START: u32 = 3;

impl Host {
    /// Fails unless the replica on a node is fit to lead.
    pub(crate) async fn require_fit(&self, group: GroupId, node: NodeId) -> Result<()> {
        let (status, problems) = status_with_problems(&self.client, node).await?;
        require_space(&status)?;
        match problems.get(&group) {
            Some(problem) => Err(conflict(format!(
                "the replica of {} on node {node} {problem}; choose another node",
                group_name(group)
            ))),
            None => Ok(()),
        }
    }

    /// Chooses a successor for a leader that has to go: a fit one, if there is any.
    pub(crate) async fn best_successor(&self, replica: &Replica) -> Option<ReplicaId> {
        self.fit_successor(replica).await.or_else(|| replica.successors().pop())
    }

    async fn fit_successor(&self, replica: &Replica) -> Option<ReplicaId> {
        let check =
            |voter| async move { self.require_fit(replica.group, node_of(voter)).await.map(|()| voter) };
        join_all(replica.successors().into_iter().map(check)).await.into_iter().flatten().next_back()
    }

    /// Lets an unfit replica stand back in elections, and hand over if a fit and current voter exists.
    pub(super) async fn stand_back_if_unfit(&self, replica: &Replica) -> Result<()> {
        let problem =
            replica.problem().or_else(|| self.require_space().err().map(|_| "is short of disk".to_owned()));
        let stands_back = problem.is_some()
            && replica.raft.voter_ids().count() > 1
            && replica.silence() < HEAD_START * self.settings.election_timeout;
        replica.raft.runtime_config().elect(!stands_back && !self.shutdown.is_cancelled());

        let Some(problem) = problem.filter(|_| replica.leads()) else { return Ok(()) };
        let applied = replica.machine.applied_entry();
        if let Some(successor) = self.fit_successor(replica).await
            && matched(&replica.metrics(), successor) >= applied
        {
            let (name, node) = (group_name(replica.group), node_of(successor));
            tracing::warn!("handing {name} over to node {node}, because this replica {problem}");
            replica.hand_over(successor).await?;
        }
        Ok(())
    }
}
