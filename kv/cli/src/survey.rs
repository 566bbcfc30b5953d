//! The state of a cluster, put together from the answers of its nodes. This needs no majority.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use hollowcast_kv_client::internal::{group_name, listed, node_of};
use hollowcast_kv_client::proto::{Group, NodeStatus, ReplicaChange, ReplicaStatus};
use hollowcast_kv_client::{Client, ErrorKind, GroupId, NodeId, Result, Topology};
use hollowcast_kv_node::status_with_problems;
use hollowcast_runtime::output::counted;

/// The topology, and the answer of each of its nodes.
pub(crate) struct Survey {
    pub(crate) topology: Arc<Topology>,
    pub(crate) answers: BTreeMap<NodeId, Result<NodeStatus>>,
    /// Why replicas are stuck or damaged.
    problems: BTreeMap<NodeId, BTreeMap<GroupId, String>>,
}

impl Survey {
    /// Asks all nodes. Fails only if all of them refuse the client.
    pub(crate) async fn take(client: &Client) -> Result<Self> {
        client.refresh().await;
        let topology = client.topology();
        let ask = |node| async move { (node, status_with_problems(client, node).await) };
        let replies = join_all(topology.nodes.keys().copied().map(ask)).await;
        let mut survey = Self { topology, answers: BTreeMap::new(), problems: BTreeMap::new() };
        for (node, reply) in replies {
            if let Ok((_, problems)) = &reply {
                survey.problems.insert(node, problems.clone());
            }
            survey.answers.insert(node, reply.map(|(status, _)| status));
        }
        let mut errors = survey.answers.values().filter_map(|answer| answer.as_ref().err());
        match errors.find(|error| matches!(error.kind(), ErrorKind::Invalid | ErrorKind::Denied)) {
            Some(refusal) if survey.answers.values().all(Result::is_err) => Err(refusal.clone()),
            _ => Ok(survey),
        }
    }

    /// The status of a node that has answered.
    pub(crate) fn node(&self, id: NodeId) -> Option<&NodeStatus> {
        self.answers.get(&id)?.as_ref().ok()
    }

    /// The replica that leads a group with a majority.
    pub(crate) fn leader(&self, group: GroupId) -> Option<&ReplicaStatus> {
        let leaders =
            self.replicas(group).filter(|(node, replica)| replica.leader == *node && replica.has_majority);
        leaders.map(|(_, replica)| replica).max_by_key(|replica| replica.term)
    }

    /// The replica of a group that has applied most.
    pub(crate) fn newest(&self, group: GroupId) -> Option<&ReplicaStatus> {
        self.replicas(group).map(|(_, replica)| replica).max_by_key(|replica| replica.applied_entry)
    }

    fn replicas(&self, group: GroupId) -> impl Iterator<Item = (NodeId, &ReplicaStatus)> {
        self.answers.values().flatten().filter_map(move |node| Some((node.node, node.replicas.get(&group)?)))
    }

    /// Describes the nodes that do not answer and the groups without a leader.
    pub(crate) fn outages(&self) -> Vec<String> {
        let silent = self.answers.iter().filter_map(|(id, answer)| {
            answer.as_ref().err().map(|error| format!("node {id} does not answer ({error})"))
        });
        let leaderless = self.without_majority().map(|id| {
            let group = &self.topology.groups[&id];
            let (name, needed) = (group_name(id), group.replicas.len() / 2 + 1);
            match self.most_answer(group) {
                false => format!(
                    "{name} has no majority: it needs {needed} of the nodes {}",
                    listed(group.nodes().collect::<BTreeSet<_>>())
                ),
                true => format!("{name} has no leader; if this lasts, check the links between its nodes"),
            }
        });
        silent.chain(leaderless).collect()
    }

    /// Describes the replicas that are stuck, damaged or short of disk, although their nodes answer.
    pub(crate) fn unhealthy_replicas(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for NodeStatus { node, replicas, is_full, .. } in self.answers.values().flatten() {
            if *is_full {
                let groups = listed(replicas.keys().copied().map(group_name));
                let affected = if groups.is_empty() { groups } else { format!(" (it has {groups})") };
                problems.push(format!(
                    "the disk of node {node} is full; make room, or move replicas away{affected}"
                ));
            }
            for (group, replica) in replicas {
                let name = format!("the replica of {} on node {node}", group_name(*group));
                if let Some(problem) = self.problem(*group, *node) {
                    problems.push(format!("{name} {problem}; check the disk, or replace the replica"));
                } else if !replica.has_majority && self.leader(*group).is_some() {
                    problems.push(format!(
                        "{name} is stuck: it does not hear its leader; check its links and its disk"
                    ));
                }
            }
        }
        problems
    }

    fn problem(&self, group: GroupId, node: NodeId) -> Option<&String> {
        self.problems.get(&node)?.get(&group)
    }

    /// Tells whether a node would be refused as the leader of a group.
    pub(crate) fn is_unfit_to_lead(&self, group: GroupId, node: NodeId) -> bool {
        self.node(node).is_none_or(|status| status.is_full || self.problem(group, node).is_some())
    }

    /// The groups that lack a leader with a majority, or a majority that answers. A leader misses its majority only after seconds.
    pub(crate) fn without_majority(&self) -> impl Iterator<Item = GroupId> {
        let groups = self.topology.groups.iter();
        groups
            .filter(|(id, group)| self.leader(**id).is_none() || !self.most_answer(group))
            .map(|(id, _)| *id)
    }

    fn most_answer(&self, group: &Group) -> bool {
        group.nodes().filter_map(|node| self.node(node)).count() > group.replicas.len() / 2
    }

    /// Describes the changes of the cluster that are under way.
    pub(crate) fn changes(&self) -> Vec<String> {
        let Topology { nodes, groups, slot_move, .. } = &*self.topology;
        let nodes = nodes.iter().filter_map(|(id, node)| match node.successor {
            0 => node.is_leaving.then(|| format!("node {id} is being drained")),
            successor => Some(format!("node {successor} is replacing node {id}")),
        });
        let replicas = groups.iter().filter_map(|(id, group)| {
            let ReplicaChange { add, remove, .. } = group.change?;
            let add = add.map(|replica| format!("gets a replica on node {}", node_of(replica)));
            let remove = remove.map(|replica| format!("gives up its replica on node {}", node_of(replica)));
            Some(format!(
                "{} {}",
                group_name(*id),
                add.into_iter().chain(remove).collect::<Vec<_>>().join(" and ")
            ))
        });
        let slots = slot_move.iter().map(|each| {
            let slots = counted(each.slots.len() as u64, "slot moves", "slots move");
            format!("{slots} from shard {} to shard {}", each.source, each.target)
        });
        nodes.chain(replicas).chain(slots).collect()
    }
}
