//! Finds the entry of a key in a partition, with 10 to 15 bytes of memory a key.

use std::convert::Infallible;

use super::small_number::SmallNumber;
use crate::identifiers::KeyHash;
use crate::segment::{WordBuffer, prefetch};

/// The number of slots for the first keys.
const FIRST_SLOTS: usize = 8;
/// Most searches end within so many slots.
const USUAL_PROBES: usize = 7;

/// A hash table with linear probing, which has no keys: the caller compares them.
///
/// A slot has 32 bits of the hash, the *tag*, and the position of the entry plus one. A new key thus costs one cache miss, and the table grows by
/// half in one sequential pass. A `HashTable` would take two misses and up to 21 bytes, and its memory would not return to the system.
///
/// An index of [small numbers](SmallNumber) has a bit for each key of a group in place of the position.
pub(super) struct KeyIndex {
    slots: WordBuffer,
    keys: usize,
}

/// The slot of a key in a [`KeyIndex`].
pub(super) struct KeySlot<'i> {
    slot: &'i mut u64,
    keys: &'i mut usize,
    tag: u64,
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self { slots: Vec::new().into(), keys: 0 }
    }
}

impl KeyIndex {
    /// Starts to load the slots that [`KeyIndex::slot`] will read.
    #[inline]
    pub(super) fn prefetch(&self, hash: KeyHash) {
        let at = home(tag_of(hash), &self.slots);
        [at, at + USUAL_PROBES].into_iter().filter_map(|at| self.slots.get(at)).for_each(prefetch);
    }

    /// Returns the slot of a key. `has_key` tells whether the entry at a position has that key; it is rarely asked about another one.
    #[inline]
    pub(super) fn slot<E>(
        &mut self,
        hash: KeyHash,
        has_key: impl FnMut(u32) -> Result<bool, E>,
    ) -> Result<KeySlot<'_>, E> {
        self.find(tag_of(hash), has_key)
    }

    /// Adds a key to an index of small numbers. Tells whether it is new.
    #[inline]
    pub(super) fn insert(&mut self, number: SmallNumber) -> bool {
        let Ok(KeySlot { slot, keys, tag }) = self.find(number.tag.into(), |_| Ok::<_, Infallible>(true));
        let is_new = *slot & u64::from(number.bit) == 0;
        *keys += usize::from(*slot == 0);
        *slot |= tag << 32 | u64::from(number.bit);
        is_new
    }

    #[inline]
    fn find<E>(
        &mut self,
        tag: u64,
        mut has_key: impl FnMut(u32) -> Result<bool, E>,
    ) -> Result<KeySlot<'_>, E> {
        if 5 * self.keys >= 4 * self.slots.len() {
            self.grow();
        }
        let slots = &mut *self.slots;
        let mut at = home(tag, slots);
        while slots[at] != 0 && !(slots[at] >> 32 == tag && has_key(slots[at] as u32 - 1)?) {
            at = next(at, slots);
        }
        Ok(KeySlot { slot: &mut slots[at], keys: &mut self.keys, tag })
    }

    #[cold]
    fn grow(&mut self) {
        let mut grown = WordBuffer::allocated(FIRST_SLOTS.max(self.slots.len() * 3 / 2));
        let slots = &mut *grown;
        for slot in self.slots.iter().filter(|slot| **slot != 0) {
            let mut at = home(slot >> 32, slots);
            while slots[at] != 0 {
                at = next(at, slots);
            }
            slots[at] = *slot;
        }
        self.slots = grown;
    }
}

impl KeySlot<'_> {
    /// Returns the position of the key's entry, if it has one.
    pub(super) fn get(&self) -> Option<u32> {
        (*self.slot as u32).checked_sub(1)
    }

    /// Sets the position of the key's entry, which must be less than `u32::MAX`.
    pub(super) fn set(self, position: u32) {
        *self.keys += usize::from(*self.slot == 0);
        *self.slot = self.tag << 32 | u64::from(position + 1);
    }
}

/// The last bits, because all keys of a partition, or of a task of a distributed build, share their first ones.
fn tag_of(hash: KeyHash) -> u64 {
    hash.0 & u64::from(u32::MAX)
}

fn home(tag: u64, slots: &[u64]) -> usize {
    ((tag * slots.len() as u64) >> 32) as usize
}

fn next(at: usize, slots: &[u64]) -> usize {
    if at + 1 == slots.len() { 0 } else { at + 1 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slot(index: &mut KeyIndex, hash: u64, key: u32) -> KeySlot<'_> {
        let Ok(slot) = index.slot(KeyHash(hash), |position| Ok::<_, Infallible>(position == key));
        slot
    }

    #[test]
    fn a_key_takes_at_most_sixteen_bytes() {
        let hash = |key: u32| u64::from(key).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        let mut index = KeyIndex::default();
        for key in 0..100_000 {
            let slot = slot(&mut index, hash(key), key);
            assert_eq!(slot.get(), None);
            slot.set(key);
            assert!(size_of_val(&*index.slots) <= 16 * FIRST_SLOTS.max(key as usize + 1), "{key} keys");
        }
        assert!((0..100_000).all(|key| slot(&mut index, hash(key), key).get() == Some(key)));
    }

    #[test]
    fn the_keys_of_a_narrow_range_spread_over_all_slots() {
        let mut index = KeyIndex::default();
        for key in 0..5000 {
            slot(&mut index, u64::from(key).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 12, key).set(key);
        }
        let longest_run = index.slots.split(|slot| *slot == 0).map(<[u64]>::len).max();
        assert!(longest_run < Some(500), "{longest_run:?}");
    }

    #[test]
    fn keys_with_one_hash_are_told_apart() {
        for hash in [0, u64::MAX] {
            let mut index = KeyIndex::default();
            (0..100).for_each(|key| slot(&mut index, hash, key).set(key));
            assert!((0..100).all(|key| slot(&mut index, hash, key).get() == Some(key)));
            assert_eq!(slot(&mut index, hash, 100).get(), None);
        }
    }
}
