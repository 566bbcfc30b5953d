//! Splits the records of a type into shards by the first bits of their key hashes.

use std::cell::Cell;

use rayon::prelude::*;

use crate::identifiers::KeyHash;
use crate::part::Part;

/// Intended size of a shard in bytes, including texts and lists.
/// It gives enough shards to encode, fetch and verify in parallel.
const SHARD_BYTES: u64 = 32 << 20;
/// Intended number of records in a shard of a base. A larger perfect hash is built outside of the cache, at up to three times the cost a key.
const SHARD_RECORDS: u64 = 1 << 18;
/// A shard with more bytes is split further.
const SHARD_BYTES_MAX: u64 = 1 << 30;
/// A shard with more records is split further.
const SHARD_RECORDS_MAX: u64 = (1 << 25) - (1 << 20);
/// A type with unevenly distributed hashes is split further by at most so many bits.
const EXTRA_BITS: u32 = 4;
/// Minimum number of records for each thread: a [`ShardSizes`] takes 64 KiB.
const RECORDS_AT_ONCE: usize = 1 << 14;
/// Maximum number of bits. 4096 shards of the intended size have 128 GiB; larger types have larger shards.
const FINEST_BITS: u32 = 12;

thread_local! {
    /// See [`ShardSizes::intend_on_this_thread`].
    static INTENDED_BYTES: Cell<u64> = const { Cell::new(SHARD_BYTES) };
}

/// The split of a type in one snapshot, by the first bits of the key hashes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sharding {
    bits: u32,
}

impl Sharding {
    /// Chooses a sharding for records with these key hashes and sizes in bytes; see [`ShardSizes::choose`].
    pub fn choose(records: impl IndexedParallelIterator<Item = (KeyHash, u64)>) -> Self {
        let add = |mut sizes: ShardSizes, (hash, bytes)| {
            sizes.add(hash, bytes);
            sizes
        };
        let sizes = records.with_min_len(RECORDS_AT_ONCE).fold(ShardSizes::new, add);
        sizes.reduce(ShardSizes::new, |left, right| left.plus(&right)).choose()
    }

    /// Returns the usual sharding of a base whose records are spread evenly, however large it is.
    pub(crate) fn usual(records: u64, bytes: u64) -> Self {
        let shards = bytes.div_ceil(INTENDED_BYTES.get()).max(records.div_ceil(SHARD_RECORDS));
        Self { bits: shards.min(1 << 31).next_power_of_two().trailing_zeros() }
    }

    /// Returns a sharding into `shards` parts; `None` unless that is a power of two.
    #[must_use]
    pub fn of_parts(shards: u32) -> Option<Self> {
        shards.is_power_of_two().then(|| Self { bits: shards.trailing_zeros() })
    }

    /// Returns the number of shards, a power of two.
    #[must_use]
    pub fn shards(self) -> u32 {
        1 << self.bits
    }

    /// Returns the shard of `hash`.
    #[inline]
    #[must_use]
    pub fn shard(self, hash: KeyHash) -> u32 {
        ((hash.0 >> 32) << self.bits >> 32) as u32
    }

    /// Returns the range of the items that belong to `shard`. `sorted` is in ascending order of hashes.
    pub fn range<T>(self, sorted: &[T], shard: u32, hash: impl Fn(&T) -> KeyHash) -> std::ops::Range<usize> {
        let begin = sorted.partition_point(|item| self.shard(hash(item)) < shard);
        let length = sorted[begin..].partition_point(|item| self.shard(hash(item)) == shard);
        begin..begin + length
    }

    /// Returns the shards that share hashes with `part`.
    #[must_use]
    pub fn of_part(self, part: Part) -> std::ops::Range<u32> {
        self.overlapping(Self { bits: part.count().trailing_zeros() }, part.index())
    }

    /// Returns the shards of this sharding that share hashes with `shard` of `other`.
    #[must_use]
    pub fn overlapping(self, other: Self, shard: u32) -> std::ops::Range<u32> {
        if self.bits <= other.bits {
            let at = shard >> (other.bits - self.bits);
            return at..at + 1;
        }
        let finer = self.bits - other.bits;
        shard << finer..(shard + 1) << finer
    }
}

/// Counts records and bytes by hash, to choose a sharding.
#[derive(Clone, Debug)]
pub struct ShardSizes {
    /// Number of records and bytes in each part of the finest sharding.
    parts: Vec<(u64, u64)>,
}

impl ShardSizes {
    /// Creates a count without records.
    #[must_use]
    pub fn new() -> Self {
        Self { parts: vec![(0, 0); 1 << FINEST_BITS] }
    }

    /// Adds a record of `bytes` bytes.
    pub fn add(&mut self, hash: KeyHash, bytes: u64) {
        self.add_many(hash, 1, bytes);
    }

    /// Adds `records` records of `bytes` bytes in all, as if they had the same hash.
    pub fn add_many(&mut self, hash: KeyHash, records: u64, bytes: u64) {
        let finest = Sharding { bits: FINEST_BITS };
        let part = &mut self.parts[finest.shard(hash) as usize];
        *part = (part.0 + records, part.1 + bytes);
    }

    /// Returns the sum of both counts.
    #[must_use]
    pub fn plus(mut self, other: &Self) -> Self {
        for (part, other) in self.parts.iter_mut().zip(&other.parts) {
            *part = (part.0 + other.0, part.1 + other.1);
        }
        self
    }

    /// Returns the number of all records, and their bytes.
    #[must_use]
    pub fn total(&self) -> (u64, u64) {
        sum(&self.parts)
    }

    /// Chooses a sharding with shards of about 32 MiB. If a shard would be too large, it uses up to 16 times as many.
    #[must_use]
    pub fn choose(&self) -> Sharding {
        self.choose_at_least(1)
    }

    /// As [`ShardSizes::choose`], but also with no more than about 260,000 records in a shard.
    #[must_use]
    pub fn choose_for_base(&self) -> Sharding {
        self.choose_for_part(Part::WHOLE)
    }

    /// As [`ShardSizes::choose_for_base`], for records that all lie in `part`: the sharding of a type whose other parts are as large.
    #[must_use]
    pub fn choose_for_part(&self, part: Part) -> Sharding {
        let ((records, bytes), count) = (self.total(), u64::from(part.count()));
        let by_bytes = (bytes * count).div_ceil(INTENDED_BYTES.get());
        self.choose_at_least((records * count).div_ceil(SHARD_RECORDS).max(by_bytes))
    }

    /// Sets the intended size of shards and changes sections, so that a test [on one thread](crate::on_one_thread) gets many from few records.
    pub fn intend_on_this_thread(bytes: u64) {
        INTENDED_BYTES.set(bytes.max(1));
    }

    fn choose_at_least(&self, shards: u64) -> Sharding {
        let plain =
            self.total().1.div_ceil(INTENDED_BYTES.get()).max(shards).next_power_of_two().trailing_zeros();
        let finest = (plain + EXTRA_BITS).min(FINEST_BITS);
        let bits = (plain.min(finest)..finest).find(|bits| self.fits(*bits)).unwrap_or(finest);
        Sharding { bits }
    }

    fn fits(&self, bits: u32) -> bool {
        self.parts.chunks(1 << (FINEST_BITS - bits)).all(|shard| {
            let (count, bytes) = sum(shard);
            count <= SHARD_RECORDS_MAX && bytes <= SHARD_BYTES_MAX
        })
    }
}

fn sum(parts: &[(u64, u64)]) -> (u64, u64) {
    parts.iter().fold((0, 0), |sum, part| (sum.0 + part.0, sum.1 + part.1))
}

impl Default for ShardSizes {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEBIBYTE: u64 = 1 << 20;

    /// Returns a hash that starts with `first`.
    fn hash(first: u16) -> KeyHash {
        KeyHash(u64::from(first) << 48 | 0xABCD)
    }

    #[test]
    fn the_number_of_shards_follows_the_bytes() {
        let even = |mebibytes: u32| {
            Sharding::choose(
                (0..mebibytes).into_par_iter().map(|at| (hash((at * 65_536 / mebibytes) as u16), MEBIBYTE)),
            )
        };
        assert_eq!(Sharding::choose(rayon::iter::empty()).shards(), 1);
        assert_eq!(
            [even(32).shards(), even(33).shards(), even(64).shards(), even(65).shards()],
            [1, 2, 2, 4]
        );
    }

    #[test]
    fn a_large_shard_is_split_at_most_sixteen_times_further() {
        let skewed = [(hash(0), 900 * MEBIBYTE), (hash(0x0100), 900 * MEBIBYTE)];
        assert_eq!(
            Sharding::choose(skewed.into_par_iter()).shards(),
            256,
            "1800 MiB need 64 shards, 256 separate the two hashes"
        );
        let inseparable = [(hash(0), 2048 * MEBIBYTE)];
        assert_eq!(Sharding::choose(inseparable.into_par_iter()).shards(), 64 * 16);
        let beyond = [(hash(0), 1 << 50)];
        assert_eq!(Sharding::choose(beyond.into_par_iter()).shards(), 4096);
    }

    #[test]
    fn only_a_base_is_split_by_its_records() {
        for (records, shards) in [(0, 1), (262_144, 1), (262_145, 2), (1_000_000, 4)] {
            let mut sizes = ShardSizes::new();
            sizes.add_many(hash(0), records, 8 * records);
            assert_eq!((sizes.choose_for_base().shards(), sizes.choose().shards()), (shards, 1));
        }
    }

    #[test]
    fn sizes_add_up() {
        let (mut left, mut right) = (ShardSizes::new(), ShardSizes::new());
        left.add(hash(1), 20 * MEBIBYTE);
        right.add(hash(0xF000), 20 * MEBIBYTE);
        assert_eq!([left.choose().shards(), right.choose().shards()], [1, 1]);
        assert_eq!(left.plus(&right).choose().shards(), 2);
    }

    #[test]
    fn shards_that_share_hashes_overlap() {
        let [four, sixteen] = [4, 16].map(|shards| Sharding::of_parts(shards).unwrap());
        for first in 0..=u16::MAX {
            let (coarse, fine) = (four.shard(hash(first)), sixteen.shard(hash(first)));
            assert!(four.overlapping(sixteen, fine) == (coarse..coarse + 1));
            assert!(sixteen.overlapping(four, coarse).contains(&fine));
        }
        assert_eq!(sixteen.overlapping(four, 3), 12..16);
        assert_eq!(four.overlapping(four, 2), 2..3);
    }

    #[test]
    fn a_range_contains_one_shard() {
        let hashes: Vec<KeyHash> = (0..1000).map(|at| hash(at * 65)).collect();
        let sharding = Sharding::of_parts(8).unwrap();
        let shards: Vec<_> = (0..8).map(|shard| sharding.range(&hashes, shard, |hash| *hash)).collect();
        let all: Vec<usize> = shards.iter().cloned().flatten().collect();
        assert_eq!(all, (0..1000).collect::<Vec<_>>());
        for (shard, range) in (0..).zip(shards) {
            assert!(hashes[range].iter().all(|hash| sharding.shard(*hash) == shard));
        }
    }
}
