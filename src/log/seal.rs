//! The name of the stored rules in a signed entry.

use crate::digest::Digest;

/// The number and the digest of a revision of the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seal {
    pub(crate) revision: u64,
    pub(crate) digest: Digest,
}

impl Seal {
    /// Returns the seal as a pair of an annex. The number stands in place of a hash, and sorts before all hashes.
    pub(crate) fn to_pair(self) -> Vec<u8> {
        [&[0; 8][..], &self.revision.to_be_bytes(), &self.digest.0].concat()
    }

    /// Returns the seal among the pairs of an annex.
    pub(crate) fn of_pairs(pairs: &[u8]) -> Option<Self> {
        let (revision, rest) = pairs.strip_prefix(&[0_u8; 8])?.split_first_chunk()?;
        Some(Self { revision: u64::from_be_bytes(*revision), digest: Digest(*rest.first_chunk()?) })
    }
}
