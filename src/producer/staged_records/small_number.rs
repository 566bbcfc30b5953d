//! Keys that are small numbers, of which one slot of a [`KeyIndex`](super::key_index::KeyIndex) remembers up to 32.
//!
//! Most ids are dense and arrive nearly in order. A slot for each would cost a cache miss, which is a third of the time for a small record.

use crate::identifiers::KeySeed;
use crate::wire::KeyPlan;

/// The number of keys in a group.
const GROUP: u64 = u32::BITS as u64;

/// A key below 2^37, as its place in a group of neighbours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SmallNumber {
    /// Differs for all groups, and is spread evenly.
    pub(super) tag: u32,
    /// Has the bit of this key set.
    pub(super) bit: u32,
}

impl SmallNumber {
    /// Returns `None` for any other key.
    #[inline]
    pub(super) fn of(keys: &KeyPlan, seed: KeySeed, key: &[u8]) -> Option<Self> {
        let number = keys.number_of(key)?;
        let group = u32::try_from(number / GROUP).ok()?;
        Some(Self { tag: mix(group ^ seed.0 as u32), bit: 1 << (number % GROUP) })
    }
}

/// The last step of `MurmurHash3`. Each of its operations can be undone, so different numbers stay different.
#[inline]
fn mix(bits: u32) -> u32 {
    let bits = (bits ^ bits >> 16).wrapping_mul(0x85EB_CA6B);
    let bits = (bits ^ bits >> 13).wrapping_mul(0xC2B2_AE35);
    bits ^ bits >> 16
}
