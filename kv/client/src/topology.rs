//! Slots, groups and nodes.

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::proto::{Group, Node};
use crate::{Error, Namespace, Result, Topology};

/// Names a node. Ids begin at 1.
pub type NodeId = u32;
/// Names a shard, or the metadata group.
pub type GroupId = u32;
/// Names a replica within its group. A replica that returns to a node gets a new id, because it has forgotten its votes.
pub type ReplicaId = u64;
/// A part of the keys, which moves between shards as a whole.
pub type Slot = u32;

/// The number of slots.
pub const SLOTS: Slot = 4096;
/// The group that holds the topology.
pub const METADATA: GroupId = 0;
/// The namespace of text that every cluster has.
pub const DEFAULT_NAMESPACE: &str = "default";

/// Returns the slot of a key. Keys that begin with the same `{tag}` have the same slot, in all namespaces.
#[must_use]
pub fn slot_of(namespace: &str, key: &[u8]) -> Slot {
    let tag =
        key.strip_prefix(b"{").and_then(|rest| Some(&rest[..rest.iter().position(|byte| *byte == b'}')?]));
    let hash = tag.map_or_else(|| xxh3_64_with_seed(key, xxh3_64(namespace.as_bytes())), xxh3_64);
    hash as Slot % SLOTS
}

/// Returns the node of a replica.
#[must_use]
pub fn node_of(replica: ReplicaId) -> NodeId {
    replica as NodeId
}

/// Returns the name of a group in a sentence.
#[must_use]
pub fn group_name(group: GroupId) -> String {
    if group == METADATA { "the metadata group".to_owned() } else { format!("shard {group}") }
}

/// Separates items by commas.
pub fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

impl Topology {
    /// Tells whether each slot has a shard. Clients and nodes take no other topology.
    pub(crate) fn is_complete(&self) -> bool {
        self.slots.len() == SLOTS as usize
    }

    /// The shard of a key.
    #[must_use]
    pub fn shard_of(&self, namespace: &str, key: &[u8]) -> GroupId {
        self.slots[slot_of(namespace, key) as usize]
    }

    /// The ids of all shards.
    pub fn shards(&self) -> impl Iterator<Item = GroupId> {
        self.groups.keys().copied().filter(|group| *group != METADATA)
    }

    /// The slots of a shard.
    pub fn slots_of(&self, shard: GroupId) -> impl Iterator<Item = Slot> {
        (0..).zip(&self.slots).filter_map(move |(slot, owner)| (*owner == shard).then_some(slot))
    }

    /// The id of the next node that joins.
    #[must_use]
    pub fn next_node(&self) -> NodeId {
        self.nodes.keys().chain(&self.former_nodes).max().map_or(1, |last| last.saturating_add(1))
    }

    /// Returns a node, or an error that lists the nodes.
    pub fn node(&self, id: NodeId) -> Result<&Node> {
        let unknown = || format!("the cluster has no node {id}; its nodes are {}", listed(self.nodes.keys()));
        self.nodes.get(&id).ok_or_else(|| Error::invalid(unknown()))
    }

    /// Returns a group, or an error that lists the shards.
    pub fn group(&self, id: GroupId) -> Result<&Group> {
        let unknown = || format!("the cluster has no shard {id}; its shards are {}", listed(self.shards()));
        self.groups.get(&id).ok_or_else(|| Error::invalid(unknown()))
    }

    /// Returns a namespace, or an error that lists the namespaces.
    pub fn namespace(&self, name: &str) -> Result<&Namespace> {
        self.namespaces.get(name).ok_or_else(|| {
            Error::invalid(format!(
                "the cluster has no namespace {name:?}; choose one of {}, or run `hollowcast-kv namespace create`",
                listed(self.namespaces.keys())
            ))
        })
    }
}

impl Group {
    /// The nodes of the voting replicas.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.replicas.iter().copied().map(node_of)
    }

    /// The voting replicas, and the one that is being added.
    pub fn members(&self) -> impl Iterator<Item = ReplicaId> {
        self.replicas.iter().copied().chain(self.change.and_then(|change| change.add))
    }

    /// The member on a node.
    #[must_use]
    pub fn member_on(&self, node: NodeId) -> Option<ReplicaId> {
        self.members().find(|member| node_of(*member) == node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are from the C library of xxHash.
    #[test]
    fn slots_never_change() {
        assert_eq!(slot_of("default", b"checkout"), 317);
        assert_eq!(slot_of("prices", b"{open"), 228);
        assert_eq!([slot_of("a", b"{user7}name"), slot_of("b", b"{user7}}")], [3004; 2]);
    }
}
