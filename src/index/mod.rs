//! Indexes from key hashes to positions.

pub(crate) mod bits;
pub(crate) mod directory;
pub(crate) mod perfect_hash;
