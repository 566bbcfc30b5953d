//! Splits shards, and makes their loads even.

use std::collections::BTreeMap;

use hollowcast_kv_client::{Error, GroupId, Result, SLOTS, Slot};

use super::{Load, Placement};

/// Each shard has heartbeats of its own and is never removed, so a limit that needs more is taken for a mistake.
const MAX_SHARDS: usize = 128;

impl Placement {
    pub(super) fn slots_of(&self, shard: GroupId) -> impl Iterator<Item = Slot> {
        (0..SLOTS).filter(move |slot| self.slots[*slot as usize] == shard)
    }

    /// Relieves shards above the limit without a split if the others have room, as after an interrupted split.
    pub(super) fn fill_existing_shards(&mut self, load: &Load, limit: Option<f64>) {
        let Some(limit) = limit else { return };
        let room = limit - self.average(load);
        if room >= 0.0 && self.shard_to_split(load, limit).is_some() {
            self.spread_beyond(load, room);
        }
    }

    fn shard_to_split(&self, load: &Load, limit: f64) -> Option<GroupId> {
        let (shard, weight) = self.loads(load).into_iter().max_by(|a, b| a.1.total_cmp(&b.1))?;
        // Shards that are half empty on average have room. Without this rule, one heavy slot would add shards without end.
        (weight > limit && self.average(load) > limit / 2.0).then_some(shard)
    }

    /// Gives half the slots of the heaviest shard to an empty one if it is above the limit, and tells whether it was.
    pub(super) fn split_heaviest(&mut self, load: &Load, limit: Option<f64>) -> Result<bool> {
        let Some(limit) = limit else { return Ok(false) };
        let Some(shard) = self.shard_to_split(load, limit) else { return Ok(false) };
        // A shard with a single slot would leave the empty one empty, again and again.
        let is_divisible = self.slots_of(shard).count() > 1;
        let empty = self.shards.keys().copied().find(|shard| is_divisible && !self.slots.contains(shard));
        if empty.is_none() && self.shards.len() >= MAX_SHARDS {
            return Err(Error::invalid(format!(
                "a limit of {limit} for a total load of {:.0} leads to more than {MAX_SHARDS} shards; raise --split-above",
                load.total()
            )));
        }
        let new = empty.unwrap_or_else(|| self.add_shard(self.shards[&shard].nodes.len()));
        for slot in load.heaviest_first(self.slots_of(shard)).into_iter().skip(1).step_by(2) {
            self.slots[slot as usize] = new;
        }
        Ok(true)
    }

    /// Moves slots from shards above the average to those below it, and tells whether any has moved.
    ///
    /// Only a shard beyond the tolerance causes moves, and these go on to the average, so that the next small change causes none.
    pub(super) fn spread_slots(&mut self, load: &Load, tolerance: f64) -> bool {
        self.spread_beyond(load, (self.average(load) * tolerance).max(load.noise))
    }

    fn spread_beyond(&mut self, load: &Load, slack: f64) -> bool {
        let average = self.average(load);
        let mut excess = self.loads(load);
        excess.values_mut().for_each(|weight| *weight -= average);
        let before = excess.clone();
        for (&source, &surplus) in before.iter().filter(|(_, excess)| **excess > 0.0) {
            let slots = load.heaviest_first(self.slots_of(source));
            // Each shard keeps half its share of the slots, however heavy some of them are.
            let mut spare = slots.len().saturating_sub(self.slots.len() / self.shards.len() / 2);
            for slot in slots {
                let weight = load.of(slot);
                let takes = |target: &GroupId| {
                    surplus.max(-before[target]) > slack
                        && helps(weight, excess[&source], -excess[target], slack)
                };
                if spare > 0
                    && let Some(target) = before.keys().copied().find(takes)
                {
                    self.slots[slot as usize] = target;
                    excess.insert(source, excess[&source] - weight);
                    excess.insert(target, excess[&target] + weight);
                    spare -= 1;
                }
            }
        }
        excess != before
    }

    fn loads(&self, load: &Load) -> BTreeMap<GroupId, f64> {
        let mut loads: BTreeMap<_, _> = self.shards.keys().map(|shard| (*shard, 0.0)).collect();
        (0..).zip(&self.slots).for_each(|(slot, shard)| *loads.entry(*shard).or_default() += load.of(slot));
        loads
    }

    fn average(&self, load: &Load) -> f64 {
        load.total() / self.shards.len() as f64
    }
}

/// Tells whether a slot should move. Only a heavy one may take a shard past the average, and only for a clear gain.
fn helps(weight: f64, surplus: f64, deficit: f64, slack: f64) -> bool {
    let room = surplus.min(deficit);
    let is_clear_gain = weight > slack && surplus + deficit - weight > slack;
    weight > 0.0 && room > 0.0 && (weight <= room || is_clear_gain)
}
