//! Finding a pilot for each bucket.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::buckets::Buckets;
use super::function::slot_of;

/// The owner of a free slot.
const FREE: u32 = u32::MAX;

/// Larger buckets are refused. Random hashes lead to at most two dozen keys in a bucket.
const LARGEST_BUCKET: u32 = 64;

/// A search fails after it has displaced this many buckets more than a quarter of all. Successful searches displace about one bucket in fifty.
const FREE_DISPLACEMENTS: u32 = 1024;

/// The number of recently placed buckets that are guarded, so that two buckets do not displace each other forever.
const GUARDED: usize = 16;

/// The additional cost of displacing a guarded bucket, which is more than all others cost together.
const GUARDED_COST: u64 = 1 << 20;

/// Finds a pilot for each bucket. Returns the pilots by bucket number, or `None` if the search fails.
pub(super) fn find_pilots(buckets: &Buckets, slots: u32) -> Option<Vec<u8>> {
    let limit = buckets.count() / 4 + FREE_DISPLACEMENTS;
    let mut placement = Placement::new(buckets, slots);
    let mut displaced = BinaryHeap::new();
    for rank in (0..buckets.count()).take_while(|&rank| buckets.size(rank) > 0) {
        if buckets.size(rank) > LARGEST_BUCKET {
            return None;
        }
        placement.least_cost = u64::from(buckets.size(rank)).pow(2);
        displaced.push(Reverse(rank));
        while let Some(Reverse(rank)) = displaced.pop() {
            placement.place(rank, &mut displaced)?;
            if placement.displacements > limit {
                return None;
            }
        }
    }
    Some(placement.into_pilots())
}

struct Placement<'a> {
    buckets: &'a Buckets,
    slots: u32,
    /// A bit for each slot, set if the slot has an owner. Much smaller than `owners`, so it stays in the cache.
    taken: Vec<u64>,
    /// The rank of the bucket that has each slot, or [`FREE`].
    owners: Vec<u32>,
    /// The pilots by rank.
    pilots: Vec<u8>,
    displacements: u32,
    /// The cost of displacing the smallest bucket so far.
    least_cost: u64,
    /// The ranks of the buckets that displaced others last.
    guarded: [u32; GUARDED],
}

impl<'a> Placement<'a> {
    fn new(buckets: &'a Buckets, slots: u32) -> Self {
        Self {
            buckets,
            slots,
            taken: vec![0; slots.div_ceil(u64::BITS) as usize],
            owners: vec![FREE; slots as usize],
            pilots: vec![0; buckets.count() as usize],
            displacements: 0,
            least_cost: 0,
            guarded: [FREE; GUARDED],
        }
    }

    /// Places a bucket, and adds the buckets that lose their slots to `displaced`. Returns `None` if two keys share a slot under every pilot.
    fn place(&mut self, rank: u32, displaced: &mut BinaryHeap<Reverse<u32>>) -> Option<()> {
        let keys = self.buckets.keys(rank);
        let pilot = if let Some(pilot) = self.free_pilot(keys) {
            pilot
        } else {
            let pilot = self.cheapest_pilot(keys)?;
            self.displace(keys, pilot, displaced);
            self.guarded[self.displacements as usize % GUARDED] = rank;
            pilot
        };
        self.take(rank, pilot);
        Some(())
    }

    /// Returns the first pilot under which the slots of all `keys` are free.
    fn free_pilot(&self, keys: &[u64]) -> Option<u8> {
        // Small buckets come last and try the most pilots. With a known size, a try has no loop.
        match *keys {
            [a] => self.search(&[a]),
            [a, b] => self.search(&[a, b]),
            [a, b, c] => self.search(&[a, b, c]),
            [a, b, c, d] => self.search(&[a, b, c, d]),
            _ => self.search(keys),
        }
    }

    #[inline(always)]
    #[expect(clippy::manual_find, reason = "all sizes would share one closure, with a loop")]
    fn search(&self, keys: &[u64]) -> Option<u8> {
        for pilot in (0..256_u32).map(|pilot| pilot as u8) {
            if self.are_free(keys, pilot) && self.are_apart(keys, pilot) {
                return Some(pilot);
            }
        }
        None
    }

    /// Returns the pilot with the lowest [cost](Self::cost), if there is no free one.
    fn cheapest_pilot(&self, keys: &[u64]) -> Option<u8> {
        // Starts at another pilot each time, so that a displaced bucket does not repeat its choice.
        let first = (self.displacements as u8).wrapping_mul(157);
        let mut cheapest = (u64::MAX, None);
        for step in 0..=u8::MAX {
            let pilot = first.wrapping_add(step);
            let cost = self.cost(keys, pilot);
            if cost < cheapest.0 && self.are_apart(keys, pilot) {
                cheapest = (cost, Some(pilot));
                if cost == self.least_cost {
                    break;
                }
            }
        }
        cheapest.1
    }

    /// Returns the cost of displacing all buckets that have the slots of `keys`.
    fn cost(&self, keys: &[u64], pilot: u8) -> u64 {
        let owners = keys.iter().map(|&key| self.owners[self.slot(key, pilot)]);
        owners.filter(|&owner| owner != FREE).map(|owner| self.cost_of(owner)).sum()
    }

    fn cost_of(&self, rank: u32) -> u64 {
        // Large buckets are harder to place again.
        let guard = if self.guarded.contains(&rank) { GUARDED_COST } else { 0 };
        u64::from(self.buckets.size(rank)).pow(2) + guard
    }

    /// Displaces all buckets that have the slots of `keys`.
    fn displace(&mut self, keys: &[u64], pilot: u8, displaced: &mut BinaryHeap<Reverse<u32>>) {
        for &key in keys {
            let owner = self.owners[self.slot(key, pilot)];
            if owner != FREE {
                self.release(owner);
                self.displacements += 1;
                displaced.push(Reverse(owner));
            }
        }
    }

    fn take(&mut self, rank: u32, pilot: u8) {
        self.pilots[rank as usize] = pilot;
        for &key in self.buckets.keys(rank) {
            let slot = self.slot(key, pilot);
            self.owners[slot] = rank;
            self.taken[slot / 64] |= 1 << (slot % 64);
        }
    }

    fn release(&mut self, rank: u32) {
        let pilot = self.pilots[rank as usize];
        for &key in self.buckets.keys(rank) {
            let slot = self.slot(key, pilot);
            self.owners[slot] = FREE;
            self.taken[slot / 64] &= !(1 << (slot % 64));
        }
    }

    /// Tells whether the slots of all `keys` are free.
    #[inline(always)]
    fn are_free(&self, keys: &[u64], pilot: u8) -> bool {
        // One unpredictable branch for four keys instead of one for each.
        let taken = |key| {
            let slot = self.slot(key, pilot);
            self.taken[slot / 64] >> (slot % 64)
        };
        keys.chunks(4).all(|some| some.iter().fold(0, |any, &key| any | taken(key)) & 1 == 0)
    }

    /// Tells whether all `keys` have different slots.
    fn are_apart(&self, keys: &[u64], pilot: u8) -> bool {
        keys.iter().enumerate().all(|(before, &key)| {
            let slot = self.slot(key, pilot);
            keys[..before].iter().all(|&other| self.slot(other, pilot) != slot)
        })
    }

    #[inline]
    fn slot(&self, key: u64, pilot: u8) -> usize {
        slot_of(key, pilot, self.slots) as usize
    }

    /// Returns the pilots by bucket number.
    fn into_pilots(self) -> Vec<u8> {
        let mut pilots = vec![0; self.pilots.len()];
        for (&number, pilot) in self.buckets.numbers().iter().zip(self.pilots) {
            pilots[number as usize] = pilot;
        }
        pilots
    }
}
