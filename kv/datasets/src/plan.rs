//! Deals slots out so that each shard gets about the same bytes of a load.

use std::collections::BTreeMap;

use anyhow::Result;
use futures::TryStreamExt;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{Client, GroupId, SLOTS, Selection, Topology};
use serde::{Deserialize, Serialize};

use crate::{Analysis, conflict, invalid};

/// A slot map for an empty cluster.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The shard of each slot.
    pub slots: Vec<GroupId>,
}

impl Plan {
    /// Starts with the slot map of a cluster, and moves slots to the smallest shard while that makes the shards more even.
    #[must_use]
    pub fn new(analysis: &Analysis, topology: &Topology) -> Self {
        let mut slots = topology.slots.clone();
        let mut sizes: BTreeMap<_, _> = topology.shards().map(|shard| (shard, 0)).collect();
        sizes.extend(analysis.by_shard(&slots).into_iter().map(|(shard, share)| (shard, share.bytes)));
        while let Some((&smallest, &least)) = sizes.iter().min_by_key(|(_, bytes)| **bytes) {
            // Half of the amount by which a move reduces the sum of the squared sizes.
            let gains = analysis.slots.iter().zip(&slots).map(|(slot, owner)| {
                u128::from(slot.bytes) * u128::from(sizes[owner].saturating_sub(least + slot.bytes))
            });
            let Some((1.., best)) = gains.zip(0..).max() else { break };
            let bytes = analysis.slots[best].bytes;
            sizes.entry(slots[best]).and_modify(|size| *size -= bytes);
            sizes.insert(smallest, least + bytes);
            slots[best] = smallest;
        }
        Self { slots }
    }

    /// Moves the slots of an empty cluster. A cluster that already follows the plan may have data.
    pub async fn apply(&self, client: &Client) -> Result<()> {
        let topology = client.current_topology().await?;
        if topology.slots == self.slots {
            return Ok(());
        }
        self.check(&topology)?;
        if client.scan(Selection::default()).await?.pages.try_any(async |page| !page.is_empty()).await? {
            return Err(conflict(
                "a plan is for an empty cluster, and this one has keys; load without --plan, and then run `hollowcast-kv rebalance`",
            ));
        }
        for shard in topology.shards() {
            let arrives = |slot: usize| self.slots[slot] == shard && topology.slots[slot] != shard;
            let slots: Vec<_> = (0..SLOTS).filter(|slot| arrives(*slot as usize)).collect();
            client.move_slots(&slots, shard, drop).await?;
        }
        Ok(())
    }

    fn check(&self, topology: &Topology) -> hollowcast::Result<()> {
        let found = match self.slots.iter().find(|owner| topology.shards().all(|shard| shard != **owner)) {
            Some(unknown) => format!("shard {unknown}"),
            None if self.slots.len() != SLOTS as usize => format!("{} slots", self.slots.len()),
            None => return Ok(()),
        };
        Err(invalid(format!(
            "the plan has {found}, but the cluster has {SLOTS} slots in the shards {}; run `hollowcast-kv analyze` again",
            listed(topology.shards())
        )))
    }
}
