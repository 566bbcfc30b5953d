//! The changes of a cluster's layout, which commands and plans share.

use std::fmt;
use std::time::Instant;

use anyhow::{Result, ensure};
use hollowcast_kv_client::internal::{group_name, listed};
use hollowcast_kv_client::{Client, GroupId, NodeId, Slot, Topology};
use hollowcast_runtime::output::counted;
use hollowcast_runtime::progress;
use serde::Serialize;

use crate::arguments::Common;

/// A change of the layout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "step", rename_all = "kebab-case")]
pub(crate) enum Step {
    AddShard { shard: GroupId, nodes: Vec<NodeId> },
    AddReplica { shard: GroupId, node: NodeId, instead_of: Option<NodeId> },
    RemoveReplica { shard: GroupId, node: NodeId },
    MoveSlots { slots: Vec<Slot>, to: GroupId },
    TransferLeader { shard: GroupId, node: NodeId },
    Drain { node: NodeId },
}

impl Step {
    /// Makes the change with a progress bar, and reports it.
    pub(crate) async fn run(&self, client: &Client, common: &Common) -> Result<u8> {
        let began = Instant::now();
        self.apply(client).await?;
        common.report(format_args!("{self}: done in {:.1} s", began.elapsed().as_secs_f64()), self)
    }

    async fn apply(&self, client: &Client) -> Result<()> {
        match *self {
            Self::AddShard { shard, ref nodes } => {
                let created = client.create_shard(nodes).await?;
                ensure!(
                    created == shard,
                    "another shard was added meanwhile, so this one became shard {created}"
                );
                let leader = |topology: &Topology| topology.groups.get(&shard).map(|group| group.leader);
                let is_led = client.wait_for_topology(|topology| leader(topology).filter(|node| *node != 0));
                // The shard exists in any case, and `status` tells why it has no leader.
                let _ = tokio::time::timeout(client.options().timeout, is_led).await;
            }
            Self::AddReplica { shard, node, instead_of } => {
                progress::steps(&self.to_string(), 0, 1);
                client.change_replica(shard, Some(node), instead_of).await?;
            }
            Self::RemoveReplica { shard, node } => client.change_replica(shard, None, Some(node)).await?,
            Self::MoveSlots { ref slots, to } => {
                let show = |moved| progress::steps(&self.to_string(), moved, slots.len());
                show(0);
                client.move_slots(slots, to, show).await?;
            }
            Self::TransferLeader { shard, node } => client.transfer_leader(shard, node).await?,
            Self::Drain { node } => {
                let mut total = 0;
                let show = |left| {
                    total = total.max(left);
                    progress::steps(&format!("{self}: replicas"), total - left, total);
                };
                client.drain(node, show).await?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AddShard { shard, nodes } => write!(out, "add shard {shard} on nodes {}", listed(nodes)),
            Self::AddReplica { shard, node, instead_of: None } => {
                write!(out, "add a replica of {} on node {node}", group_name(*shard))
            }
            Self::AddReplica { shard, node, instead_of: Some(old) } => {
                write!(out, "move a replica of {} from node {old} to node {node}", group_name(*shard))
            }
            Self::RemoveReplica { shard, node } => {
                write!(out, "remove the replica of {} from node {node}", group_name(*shard))
            }
            Self::MoveSlots { slots, to } => {
                write!(out, "move {} to shard {to}", counted(slots.len() as u64, "slot", "slots"))
            }
            Self::TransferLeader { shard, node } => {
                write!(out, "let node {node} lead {}", group_name(*shard))
            }
            Self::Drain { node } => write!(out, "drain node {node}"),
        }
    }
}
