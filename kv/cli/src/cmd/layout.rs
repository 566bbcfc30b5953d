//! The commands that make one change of the layout.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use anyhow::{Result, bail};
use clap::Subcommand;
use hollowcast_kv_client::{Error, GroupId, NodeId, SLOTS, Slot, Topology};

use crate::arguments::Common;
use crate::step::Step;

#[derive(Debug, Subcommand)]
pub(crate) enum Layout {
    /// Add a replica of a shard on a node, or move one there
    ///
    /// The replica votes when it has caught up. If it cannot, the change is undone. The cluster goes on with it after Ctrl-C.
    #[command(after_help = "Examples:
  hollowcast-kv add-replica --shard 1 --node 4
  hollowcast-kv add-replica --shard 1 --node 4 --instead-of 2")]
    AddReplica {
        /// The shard, or 0 for the metadata group
        #[arg(long)]
        shard: GroupId,
        /// The node that gets the replica
        #[arg(long)]
        node: NodeId,
        /// Then remove the replica on this node
        #[arg(long, value_name = "NODE")]
        instead_of: Option<NodeId>,
    },
    /// Remove a replica of a shard from a node
    #[command(after_help = "Examples:
  hollowcast-kv remove-replica --shard 1 --node 2")]
    RemoveReplica {
        /// The shard, or 0 for the metadata group
        #[arg(long)]
        shard: GroupId,
        /// The node that has the replica
        #[arg(long)]
        node: NodeId,
    },
    /// Transfer the leadership of a shard to another replica
    #[command(after_help = "Examples:
  hollowcast-kv transfer-leader --shard 1 --node 3")]
    TransferLeader {
        /// The shard, or 0 for the metadata group
        #[arg(long)]
        shard: GroupId,
        /// The new leader
        #[arg(long)]
        node: NodeId,
    },
    /// Add an empty shard, which `rebalance` or `move-slots` can fill
    #[command(after_help = "Examples:
  hollowcast-kv add-shard --nodes 4,5,6")]
    AddShard {
        /// The nodes that get a replica
        #[arg(long, required = true, value_name = "NODE,…", value_delimiter = ',')]
        nodes: Vec<NodeId>,
    },
    /// Move slots to another shard while they are in use
    ///
    /// After a failure or Ctrl-C, each slot is whole at its old shard or at the new one.
    #[command(after_help = "Examples:
  hollowcast-kv move-slots 0-99,317 --to 2
  hollowcast-kv move-slots --from 1 --count 500 --to 2")]
    MoveSlots {
        /// Slots from 0 to 4095, and ranges of them
        #[arg(value_delimiter = ',', value_parser = parse_slots, required_unless_present = "from", conflicts_with_all = ["from", "count"])]
        slots: Vec<RangeInclusive<Slot>>,
        /// Take the slots of this shard
        #[arg(long, value_name = "SHARD")]
        from: Option<GroupId>,
        /// Take only this many of them
        #[arg(long)]
        count: Option<usize>,
        /// The shard that gets the slots
        #[arg(long, value_name = "SHARD")]
        to: GroupId,
    },
    /// Move all replicas away from a node, and remove it from the cluster
    ///
    /// The node may be dead. The cluster goes on with the drain after Ctrl-C, and `status` shows it. Keep the data of the node until
    /// `status` no longer lists it.
    #[command(after_help = "Examples:
  hollowcast-kv drain 2")]
    Drain {
        /// The id of the node
        node: NodeId,
    },
}

impl Layout {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let client = common.connect().await?;
        client.refresh().await;
        self.step(&client.topology())?.run(&client, common).await
    }

    fn step(self, topology: &Topology) -> Result<Step> {
        Ok(match self {
            Self::AddReplica { shard, node, instead_of } => Step::AddReplica { shard, node, instead_of },
            Self::RemoveReplica { shard, node } => Step::RemoveReplica { shard, node },
            Self::TransferLeader { shard, node } => Step::TransferLeader { shard, node },
            Self::AddShard { nodes } => {
                Step::AddShard { shard: topology.shards().max().unwrap_or(0) + 1, nodes }
            }
            Self::MoveSlots { from: Some(from), count, to, .. } => {
                Step::MoveSlots { slots: slots_of(topology, from, count)?, to }
            }
            Self::MoveSlots { slots, to, .. } => {
                let slots: BTreeSet<_> = slots.into_iter().flatten().collect();
                Step::MoveSlots { slots: Vec::from_iter(slots), to }
            }
            Self::Drain { node } => Step::Drain { node },
        })
    }
}

fn slots_of(topology: &Topology, shard: GroupId, count: Option<usize>) -> Result<Vec<Slot>> {
    topology.group(shard)?;
    let slots: Vec<_> = topology.slots_of(shard).take(count.unwrap_or(usize::MAX)).collect();
    if count.is_some_and(|count| slots.len() < count) {
        bail!(Error::invalid(format!(
            "shard {shard} has only {} slots; omit --count to move all",
            slots.len()
        )));
    }
    Ok(slots)
}

fn parse_slots(text: &str) -> Result<RangeInclusive<Slot>, String> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) if first <= last && last < SLOTS => Ok(first..=last),
        _ => Err(format!("expected a slot below {SLOTS}, or a range such as 0-99")),
    }
}
