//! Checks and records new shards and changes of replicas.

use std::collections::BTreeSet;

use hollowcast_kv_client::internal::{group_name, listed};
use hollowcast_kv_client::proto::{ChangeReplicaRequest, Group, ReplicaChange};
use hollowcast_kv_client::{Error, NodeId, ReplicaId, Result, Topology};

use super::{Survey, conflict};
use crate::node::Host;

pub(crate) fn new_group<'n>(nodes: impl IntoIterator<Item = &'n NodeId>) -> Group {
    let founders = Vec::from_iter(nodes.into_iter().copied().map(ReplicaId::from).collect::<BTreeSet<_>>());
    Group { replicas: founders.clone(), founders, ..Group::default() }
}

impl Host {
    pub(crate) async fn create_shard(&self, nodes: Vec<NodeId>) -> Result<Topology> {
        if nodes.is_empty() || new_group(&nodes).replicas.len() < nodes.len() {
            return Err(Error::invalid(format!(
                "expected one or more different nodes for the shard, found [{}]",
                listed(nodes)
            )));
        }
        let survey = self.survey_all().await;
        self.edit(&|topology| {
            nodes.iter().try_for_each(|node| survey.require_receiver(topology, *node))?;
            let id = topology.shards().max().unwrap_or(0) + 1;
            topology.groups.insert(id, new_group(&nodes));
            Ok(())
        })
        .await
    }

    pub(crate) async fn change_replica(&self, request: ChangeReplicaRequest) -> Result<Topology> {
        let survey = self.survey_all().await;
        self.edit(&|topology| begin_change(topology, request, &survey)).await
    }
}

/// Records a change, if the group has a majority before and after it.
pub(super) fn begin_change(
    topology: &mut Topology,
    request: ChangeReplicaRequest,
    survey: &Survey,
) -> Result<()> {
    let ChangeReplicaRequest { group: id, add, remove } = request;
    let (group, name) = (topology.group(id)?, group_name(id));
    let before: Vec<_> = group.nodes().collect();
    let after: Vec<_> = group.nodes().filter(|node| Some(*node) != remove).chain(add).collect();
    if group.change.is_some() {
        return Err(conflict(format!(
            "the replicas of {name} are being changed; wait until `status` no longer shows it"
        )));
    }
    if let Some(node) = add.filter(|node| before.contains(node)) {
        return Err(Error::invalid(format!("{name} already has a replica on node {node}")));
    }
    if let Some(node) = remove.filter(|node| !before.contains(node)) {
        return Err(Error::invalid(format!(
            "{name} has no replica on node {node}; it is on nodes {}",
            listed(before)
        )));
    }
    if after.is_empty() {
        return Err(Error::invalid(format!("this is the last replica of {name}; add another one first")));
    }
    add.map_or(Ok(()), |node| survey.require_receiver(topology, node))?;
    survey.require_majority(&format!("{name} has"), &before)?;
    survey.require_majority(&format!("{name} would have"), &after)?;
    let change = ReplicaChange {
        add: add.map(|node| topology.version << 32 | ReplicaId::from(node)),
        remove: remove.and_then(|node| group.member_on(node)),
        is_decided: add.is_none(),
    };
    topology.groups.insert(id, Group { change: Some(change), failure: String::new(), ..group.clone() });
    Ok(())
}
