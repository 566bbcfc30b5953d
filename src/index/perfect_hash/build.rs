//! Building a perfect hash.

use super::buckets::Buckets;
use super::function::{MAXIMUM_SLOTS, PerfectHash, mix, pilots_for, slots_for};
use super::placement::find_pilots;
use crate::error::{Classify, ErrorKind};

/// The most keys of a function, which have [`MAXIMUM_SLOTS`] slots.
pub(super) const MAXIMUM_KEYS: u32 = (MAXIMUM_SLOTS as u64 * 64 / 65) as u32;

/// The constants to try, in order: the first outputs of splitmix64 with seed 0.
pub(super) const CONSTANTS: [u64; 8] = [
    0xE220_A839_7B1D_CDAF,
    0x6E78_9E6A_A1B9_65F4,
    0x06C4_5D18_8009_454F,
    0xF88B_B8A8_724C_81EC,
    0x1B39_896A_51A8_749B,
    0x53CB_9F0C_747E_A2EA,
    0x2C82_9ABE_1F45_32E1,
    0xC584_133A_C916_AB3C,
];

impl PerfectHash {
    /// Builds a perfect hash of `hashes`, which must be distinct. Their order does not matter.
    ///
    /// Takes up to 0.4 µs and 20 bytes of memory a key.
    pub(crate) fn build(hashes: &[u64]) -> Result<Self, BuildError> {
        let keys = u32::try_from(hashes.len())
            .ok()
            .filter(|&keys| keys <= MAXIMUM_KEYS)
            .ok_or(BuildError::TooManyKeys { found: hashes.len() as u64, limit: MAXIMUM_KEYS })?;
        let slots = slots_for(keys);
        for constant in CONSTANTS {
            let buckets = Buckets::group(hashes, constant, pilots_for(slots));
            if let Some(mixed) = buckets.duplicate() {
                let hash = hashes.iter().copied().find(|&hash| mix(hash, constant) == mixed);
                return Err(BuildError::Collision { hash: hash.expect("each mixed hash comes from a hash") });
            }
            if let Some(pilots) = find_pilots(&buckets, slots) {
                return Ok(Self { constant, slots, pilots });
            }
        }
        Err(BuildError::NoFunction { keys })
    }
}

/// An error while building a perfect hash.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum BuildError {
    #[error("two keys have the hash {hash:016x}; use another key seed")]
    Collision { hash: u64 },
    #[error("expected at most {limit} keys in a shard, found {found}; use more shards")]
    TooManyKeys { found: u64, limit: u32 },
    #[error("no perfect hash found for {keys} keys; use another key seed")]
    NoFunction { keys: u32 },
}

impl Classify for BuildError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}
