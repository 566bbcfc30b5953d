//! Evaluating a perfect hash.

use crate::error::{Classify, ErrorKind};

/// The most slots of a function, and therefore of a shard, whose rows are one Cap'n Proto list.
pub(super) const MAXIMUM_SLOTS: u32 = 1 << 25;

/// The number of slots for each pilot. With more slots a pilot, the construction takes longer and finally fails.
const SLOTS_A_PILOT: u32 = 3;

/// 2^64 divided by the golden ratio.
const MULTIPLIER: u64 = 0x9E37_79B9_7F4A_7C15;

/// A perfect hash that owns its pilots.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PerfectHash {
    pub(super) constant: u64,
    pub(super) slots: u32,
    pub(super) pilots: Vec<u8>,
}

impl PerfectHash {
    /// Returns the constant with which all hashes are mixed.
    #[must_use]
    pub(crate) fn constant(&self) -> u64 {
        self.constant
    }

    /// Returns the number of slots.
    #[must_use]
    pub(crate) fn slots(&self) -> u32 {
        self.slots
    }

    /// Returns the pilots, one byte for each bucket.
    #[must_use]
    pub(crate) fn pilots(&self) -> &[u8] {
        &self.pilots
    }

    /// Borrows the perfect hash for evaluation.
    #[must_use]
    pub(crate) fn function(&self) -> PerfectHashRef<'_> {
        PerfectHashRef { constant: self.constant, slots: self.slots, pilots: &self.pilots }
    }
}

/// A perfect hash that borrows its pilots, for example from a mapped file.
#[derive(Clone, Copy, Debug)]
pub struct PerfectHashRef<'a> {
    constant: u64,
    slots: u32,
    pilots: &'a [u8],
}

impl<'a> PerfectHashRef<'a> {
    /// Creates a perfect hash from its parts, after checking their sizes.
    pub fn new(constant: u64, slots: u32, pilots: &'a [u8]) -> Result<Self, FunctionError> {
        if slots > MAXIMUM_SLOTS {
            return Err(FunctionError::TooManySlots { found: slots, limit: MAXIMUM_SLOTS });
        }
        let (expected, found) = (pilots_for(slots), pilots.len() as u64);
        if found != u64::from(expected) {
            return Err(FunctionError::PilotCount { slots, expected, found });
        }
        Ok(Self { constant, slots, pilots })
    }

    /// Creates a perfect hash from parts that [`PerfectHashRef::new`] has accepted before.
    #[inline]
    pub(crate) fn from_checked(constant: u64, slots: u32, pilots: &'a [u8]) -> Self {
        Self { constant, slots, pilots }
    }

    /// Returns the slot of `hash`. An unknown hash gets an arbitrary slot. A function without slots returns 0.
    #[inline]
    #[must_use]
    pub fn slot(&self, hash: u64) -> u32 {
        let mixed = mix(hash, self.constant);
        let bucket = bucket_of(mixed, self.pilots.len() as u32);
        let pilot = self.pilots.get(bucket as usize).copied().unwrap_or_default();
        slot_of(mixed, pilot, self.slots)
    }

    /// Returns the one pilot that [`PerfectHashRef::slot`] reads for `hash`, or none if there are no slots.
    pub(crate) fn pilot_of(&self, hash: u64) -> &'a [u8] {
        let bucket = bucket_of(mix(hash, self.constant), self.pilots.len() as u32) as usize;
        self.pilots.get(bucket..=bucket).unwrap_or_default()
    }
}

/// Returns the number of slots for `keys` keys. One in 64 stays empty, otherwise the last keys would not find a slot.
pub(super) fn slots_for(keys: u32) -> u32 {
    keys + keys.div_ceil(64)
}

/// Returns the number of pilots for `slots` slots.
pub(super) fn pilots_for(slots: u32) -> u32 {
    slots.div_ceil(SLOTS_A_PILOT)
}

/// Mixes the bits of `hash`. Distinct hashes stay distinct.
#[inline]
pub(super) fn mix(hash: u64, constant: u64) -> u64 {
    let product = (hash ^ constant).wrapping_mul(MULTIPLIER);
    (product ^ (product >> 32)).wrapping_mul(MULTIPLIER)
}

/// Returns the bucket of a mixed hash. Buckets have the order of their mixed hashes.
#[inline]
pub(super) fn bucket_of(mixed: u64, buckets: u32) -> u32 {
    reduce(mixed, buckets)
}

/// Returns the slot of a mixed hash under the pilot of its bucket.
#[inline]
pub(super) fn slot_of(mixed: u64, pilot: u8, slots: u32) -> u32 {
    let turned = (mixed ^ u64::from(pilot).wrapping_mul(MULTIPLIER)).wrapping_mul(MULTIPLIER);
    reduce(turned, slots)
}

/// Maps the upper 32 bits to a number below `n`, or to 0 if `n` is 0.
#[inline]
fn reduce(bits: u64, n: u32) -> u32 {
    (((bits >> 32) * u64::from(n)) >> 32) as u32
}

/// An error in the parts of a stored perfect hash.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum FunctionError {
    #[error("expected at most {limit} slots, found {found}")]
    TooManySlots { found: u32, limit: u32 },
    #[error("expected {expected} pilots for {slots} slots, found {found}")]
    PilotCount { slots: u32, expected: u32, found: u64 },
}

impl Classify for FunctionError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}
