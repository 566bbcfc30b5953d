//! Types for the numbers and hashes that identify versions, log entries, types and records.

use std::fmt;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

/// The highest version, sequence, epoch and length of a blob that readers accept. Successors and sums over a route then cannot overflow.
pub(crate) const MAX_NUMBER: u64 = 1 << 53;

/// The number of a version. Versions are numbered from 1 without gaps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version(pub u64);

impl Version {
    /// No version: the state of a dataset before its first version.
    pub const NONE: Self = Self(0);

    /// Returns whether this is [`Version::NONE`].
    #[must_use]
    pub fn is_none(self) -> bool {
        self == Self::NONE
    }

    /// Returns the next version.
    #[must_use]
    pub fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

/// The number of a log entry. Entries are numbered from 1 without gaps; 0 means that there is no entry yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sequence(pub u64);

impl fmt::Display for Sequence {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

/// The number of claims of the dataset. A producer with an older epoch can no longer publish.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Epoch(pub u64);

impl fmt::Display for Epoch {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

macro_rules! sixteen_bytes {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub [u8; 16]);

        impl $name {
            /// Converts a slice; `None` if it does not have 16 bytes.
            #[must_use]
            pub fn from_slice(bytes: &[u8]) -> Option<Self> {
                bytes.try_into().ok().map(Self)
            }
        }

        impl fmt::Display for $name {
            /// Writes 32 hex digits.
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(out, "{:032x}", u128::from_be_bytes(self.0))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(out, concat!(stringify!($name), "({})"), self)
            }
        }
    };
}

sixteen_bytes! {
    /// The random id of a dataset, which its first log entry defines.
    DatasetId
}

sixteen_bytes! {
    /// A random number by which a writer recognises its own log entry.
    Nonce
}

sixteen_bytes! {
    /// The hash of stored bytes: xxh3-128 with seed 0, in the canonical big-endian form.
    ContentHash
}

impl ContentHash {
    /// Hashes `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self(xxh3_128(bytes).to_be_bytes())
    }
}

/// A random number for each attempt to publish a version. The names of its objects contain it, so attempts never share objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Attempt(pub u64);

impl fmt::Display for Attempt {
    /// Writes 16 hex digits.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:016x}", self.0)
    }
}

/// The random seed for the key hashes of a dataset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct KeySeed(pub u64);

/// The hash of a record's key, which is unique within a type and version: xxh3-64 of the key bytes with the dataset's [`KeySeed`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyHash(pub u64);

/// The id of a record type: xxh3-64 of its name with seed 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TypeId(pub u64);

impl TypeId {
    /// Returns the id of the type called `name`.
    #[must_use]
    pub fn of(name: &str) -> Self {
        Self(xxh3_64(name.as_bytes()))
    }
}

/// The hash of a record: xxh3-128 of its canonical message with seed 0, including the root pointer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RecordHash(pub u128);

/// The fingerprint of a set of records, which does not depend on their order.
///
/// It is the sum, modulo 2^128, of xxh3-128(type id ‖ record hash) over all records, with both in little-endian.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Fingerprint(pub u128);

impl Fingerprint {
    /// Returns the fingerprint of one record.
    #[must_use]
    pub fn of_record(type_id: TypeId, record: RecordHash) -> Self {
        let mut bytes = [0; 24];
        bytes[..8].copy_from_slice(&type_id.0.to_le_bytes());
        bytes[8..].copy_from_slice(&record.0.to_le_bytes());
        Self(xxh3_128(&bytes))
    }

    /// Adds the records of another fingerprint.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self(self.0.wrapping_add(other.0))
    }

    /// Removes the records of another fingerprint.
    #[must_use]
    pub fn minus(self, other: Self) -> Self {
        Self(self.0.wrapping_sub(other.0))
    }
}

impl std::iter::Sum for Fingerprint {
    fn sum<I: Iterator<Item = Self>>(fingerprints: I) -> Self {
        fingerprints.fold(Self::default(), Self::plus)
    }
}

impl fmt::Display for Fingerprint {
    /// Writes 32 hex digits.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:032x}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_records_does_not_count() {
        let movies = TypeId::of("Movie");
        let records: Vec<_> = (0..10).map(|i| Fingerprint::of_record(movies, RecordHash(i))).collect();
        let forward: Fingerprint = records.iter().copied().sum();
        let backward: Fingerprint = records.iter().rev().copied().sum();
        assert_eq!(forward, backward);
        assert_ne!(forward, forward.minus(records[3]));
        assert_eq!(forward, forward.minus(records[3]).plus(records[3]));
    }

    #[test]
    fn a_record_has_another_fingerprint_in_another_type() {
        let record = RecordHash(7);
        assert_ne!(
            Fingerprint::of_record(TypeId::of("Movie"), record),
            Fingerprint::of_record(TypeId::of("Actor"), record)
        );
    }
}
