//! Plans the moves that make a cluster even, without any I/O.
//!
//! Slots make the shards even by load, so that nodes only need even numbers of replicas and leaders. The plan is the difference between the
//! present placement and the wanted one, so nothing moves twice.

mod load;
mod nodes;
mod slots;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use hollowcast_kv_client::{GroupId, NodeId, Result};

use crate::step::Step;
pub(crate) use load::Load;

/// The places of slots, replicas and leaders. The metadata group is small, and stays where it is.
#[derive(Clone, Debug)]
pub(crate) struct Placement {
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) shards: BTreeMap<GroupId, Shard>,
    /// The shard of each slot.
    pub(crate) slots: Vec<GroupId>,
}

#[derive(Clone, Debug)]
pub(crate) struct Shard {
    pub(crate) nodes: BTreeSet<NodeId>,
    pub(crate) leader: NodeId,
}

/// The wanted load of shards.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Goal {
    /// The part of the average by which a shard may differ from it.
    pub(crate) tolerance: f64,
    /// The load above which a shard is split.
    pub(crate) limit: Option<f64>,
}

/// Returns the steps to an even cluster. After them, the same load leads to no further steps.
pub(crate) fn plan(present: &Placement, load: &Load, goal: Goal) -> Result<Vec<Step>> {
    let mut wanted = present.clone();
    wanted.fill_existing_shards(load, goal.limit);
    while wanted.split_heaviest(load, goal.limit)? || wanted.spread_slots(load, goal.tolerance) {}
    wanted.spread_replicas();
    wanted.spread_leaders();
    Ok(present.steps_to(&wanted))
}

impl Placement {
    fn steps_to(&self, wanted: &Self) -> Vec<Step> {
        let (mut replicas, mut moves, mut leaders) = (Vec::new(), Vec::new(), Vec::new());
        for (&shard, new) in &wanted.shards {
            let old = self.shards.get(&shard);
            match old {
                Some(old) => {
                    let pairs = new.nodes.difference(&old.nodes).zip(old.nodes.difference(&new.nodes));
                    replicas.extend(pairs.map(|(&node, &old)| Step::AddReplica {
                        shard,
                        node,
                        instead_of: Some(old),
                    }));
                }
                None => replicas.push(Step::AddShard { shard, nodes: new.nodes.iter().copied().collect() }),
            }
            let slots: Vec<_> =
                wanted.slots_of(shard).filter(|slot| self.slots[*slot as usize] != shard).collect();
            if !slots.is_empty() {
                moves.push(Step::MoveSlots { slots, to: shard });
            }
            if new.nodes.len() > 1 && old.is_none_or(|old| old.leader != new.leader) {
                leaders.push(Step::TransferLeader { shard, node: new.leader });
            }
        }
        [replicas, moves, leaders].concat()
    }
}
