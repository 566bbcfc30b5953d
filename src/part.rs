//! Ranges of key hashes.

use std::fmt;
use std::str::FromStr;

use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::KeyHash;

/// One of `count` equal ranges of key hashes, counted from 0. It is printed and parsed as `3/16`.
///
/// A consumer can [hold one part](crate::consumer::ConsumerBuilder::part) of a type. The hash of a key depends on the
/// [seed](crate::State::seed) of the version, so ask [`State::part_of`](crate::State::part_of) for the part of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Part {
    index: u32,
    count: u32,
}

impl Part {
    /// The highest number of parts.
    pub const MAX_COUNT: u32 = 64;

    /// All hashes.
    pub(crate) const WHOLE: Self = Self { index: 0, count: 1 };

    /// Returns part `index` of `count`.
    ///
    /// # Errors
    /// `Invalid` unless `count` is a power of two up to 64, and `index` is below it.
    pub fn new(index: u32, count: u32) -> Result<Self> {
        let problem = if !count.is_power_of_two() || count > Self::MAX_COUNT {
            format!("the number of partitions must be 1, 2, 4, 8, 16, 32 or 64, found {count}")
        } else if index >= count {
            format!(
                "there is no partition {index} of {count}; partitions are counted from 0 to {}",
                count - 1
            )
        } else {
            return Ok(Self { index, count });
        };
        Err(Error::new(ErrorKind::Invalid, problem))
    }

    /// As [`Part::new`], for any power of two.
    pub(crate) fn any(index: u32, count: u32) -> Self {
        assert!(count.is_power_of_two() && index < count, "part {index} of {count} exists");
        Self { index, count }
    }

    /// Returns the one of `count` parts that contains `hash`.
    ///
    /// # Panics
    /// If `count` is not a power of two.
    #[must_use]
    pub fn of_hash(hash: KeyHash, count: u32) -> Self {
        Self::any((((hash.0 >> 32) * u64::from(count)) >> 32) as u32, count)
    }

    /// Returns the number of this part, counted from 0.
    #[must_use]
    pub fn index(self) -> u32 {
        self.index
    }

    /// Returns the number of all parts.
    #[must_use]
    pub fn count(self) -> u32 {
        self.count
    }

    /// Tells whether `hash` lies in this part.
    #[must_use]
    pub fn contains(self, hash: KeyHash) -> bool {
        Self::of_hash(hash, self.count) == self
    }

    /// Tells whether both parts have hashes in common. One of them then contains the other.
    #[must_use]
    pub fn overlaps(self, other: Self) -> bool {
        let count = self.count.min(other.count);
        self.index / (self.count / count) == other.index / (other.count / count)
    }

    /// Maps the hashes of this part onto all hashes, in the same order.
    pub(crate) fn stretch(self, hash: KeyHash) -> KeyHash {
        KeyHash(hash.0 << self.count.trailing_zeros())
    }
}

impl fmt::Display for Part {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.index, self.count)
    }
}

impl FromStr for Part {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let numbers = text.split_once('/').map(|(index, count)| (index.parse(), count.parse()));
        match numbers {
            Some((Ok(index), Ok(count))) => Self::new(index, count),
            _ => Err(Error::new(
                ErrorKind::Invalid,
                format!("expected a partition such as 3/16, found {text:?}"),
            )),
        }
    }
}
