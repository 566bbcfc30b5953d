//! Lets nodes join, and empties those that leave or have lost their disk.

use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::proto::{ChangeReplicaRequest, Node};
use hollowcast_kv_client::{Error, GroupId, METADATA, NodeId, Result, Topology};

use super::groups::begin_change;
use super::{Survey, conflict};
use crate::node::{Host, hello};
use crate::proto::JoinRequest;

impl Host {
    /// Adds a node. It succeeds any node that had its address.
    pub(crate) async fn join(&self, JoinRequest { node, address, disk }: JoinRequest) -> Result<Topology> {
        let unreachable = |error| {
            Error::unavailable(format!("the cluster cannot reach the new node at {address}: {error}"))
        };
        if hello(&self.settings.channels, &address).await.map_err(unreachable)?.disk() != disk {
            return Err(Error::invalid(format!(
                "another node answers at {address}; give the new node its own `address`"
            )));
        }
        self.edit(&|topology| {
            if topology.nodes.values().any(|node| node.disk == disk) {
                return Ok(());
            }
            let id = require_new_id(topology, node)?;
            for lost in topology.nodes.values_mut().filter(|node| node.address == address) {
                (lost.is_leaving, lost.successor) = (true, id);
            }
            topology.nodes.insert(id, Node { address: address.clone(), disk, ..Node::default() });
            Ok(())
        })
        .await
    }

    /// Marks a node as leaving, if each of its replicas can go somewhere.
    pub(crate) async fn drain(&self, node: NodeId) -> Result<Topology> {
        let survey = self.survey_all().await;
        self.edit(&|topology| {
            let record = topology.node(node)?.clone();
            if record.is_leaving {
                return Ok(());
            }
            topology.nodes.insert(node, Node { is_leaving: true, ..record });
            let moved = groups_on(topology, node)
                .into_iter()
                .rev()
                .try_for_each(|group| move_away(topology, group, node, &survey));
            moved.map_err(|error| Error::new(error.kind(), format!("node {node} cannot be drained: {error}")))
        })
        .await
    }

    /// Begins the moves that leaving nodes still need, and removes those that are empty.
    pub(super) async fn advance_drains(&self) -> Result<()> {
        if leaving(&self.client.topology()).is_empty() {
            return Ok(());
        }
        let survey = self.survey_all().await;
        self.edit(&|topology| {
            leaving(topology).into_iter().for_each(|node| advance_drain(topology, node, &survey));
            Ok(())
        })
        .await?;
        tokio::time::sleep(self.settings.election_timeout / 4).await;
        Ok(())
    }
}

/// Returns the id of a new node.
pub(crate) fn require_new_id(topology: &Topology, wanted: Option<NodeId>) -> Result<NodeId> {
    let next = topology.next_node();
    match wanted {
        Some(id) if topology.nodes.contains_key(&id) || topology.former_nodes.contains(&id) => {
            Err(Error::invalid(format!(
                "the data folder is empty, but the cluster has already used the node id {id}; point `data` at that node's folder, or start without `node` (or as node {next}) to join under a new id"
            )))
        }
        _ => Ok(wanted.unwrap_or(next)),
    }
}

fn advance_drain(topology: &mut Topology, node: NodeId, survey: &Survey) {
    let groups = groups_on(topology, node);
    if groups.is_empty() {
        topology.nodes.remove(&node);
        topology.former_nodes.push(node);
    }
    for group in groups {
        if topology.groups[&group].change.is_none()
            && let Err(error) = move_away(topology, group, node, survey)
        {
            topology.groups.entry(group).or_default().failure =
                format!("node {node} waits to be drained: {error}");
        }
    }
}

/// Begins to move a replica to the successor of its node, or else to the node with the fewest replicas.
fn move_away(topology: &mut Topology, group: GroupId, node: NodeId, survey: &Survey) -> Result<()> {
    let others = topology
        .nodes
        .iter()
        .filter(|(id, other)| !other.is_leaving && topology.groups[&group].member_on(**id).is_none());
    let add = others.map(|(id, _)| *id).min_by_key(|id| {
        let is_unfit = survey.require_receiver(topology, *id).is_err();
        (*id != topology.nodes[&node].successor, is_unfit, groups_on(topology, *id).len())
    });
    // The metadata group shrinks with the cluster.
    if add.is_none() && group != METADATA {
        return Err(conflict(format!(
            "no other node can take its replica of {}, which would be closer to losing its majority; let a node join, or run `remove-replica`",
            group_name(group)
        )));
    }
    begin_change(topology, ChangeReplicaRequest { group, add, remove: Some(node) }, survey)
}

fn leaving(topology: &Topology) -> Vec<NodeId> {
    topology.nodes.iter().filter_map(|(id, node)| node.is_leaving.then_some(*id)).collect()
}

fn groups_on(topology: &Topology, node: NodeId) -> Vec<GroupId> {
    topology.groups.iter().filter_map(|(id, group)| group.member_on(node).map(|_| *id)).collect()
}
