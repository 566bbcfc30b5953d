//! The fingerprints of ranges of key hashes, by which the consumer of a part verifies what it holds.

use std::collections::BTreeMap;

use super::super::error::{Flaw, ensure};
use super::super::sections::sharding::Sharding;
use super::{MAX_MANIFEST_LENGTH, TypeSummary};
use crate::identifiers::{Fingerprint, KeyHash, Version};
use crate::part::Part;

/// Length of a stored range, in bytes: its number of records and its fingerprint.
const RANGE_LENGTH: usize = 24;
/// The ranges of all types may fill half of a manifest. The rest is for names, tags, links and digests.
const MAX_RANGES: usize = MAX_MANIFEST_LENGTH / 2 / RANGE_LENGTH;

/// The number of parts that the owner allows, and the sums of so many ranges of each type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartSums {
    count: u32,
    /// Empty if `count` is 1.
    types: BTreeMap<String, RangeSums>,
}

impl Default for PartSums {
    fn default() -> Self {
        Self { count: 1, types: BTreeMap::new() }
    }
}

impl PartSums {
    /// Collects the sums of `count` ranges for every type of a version. If `count` is 1, `types` is not read.
    pub(crate) fn new(count: u32, types: impl IntoIterator<Item = (String, RangeSums)>) -> Self {
        if count == 1 { Self::default() } else { Self { count, types: types.into_iter().collect() } }
    }

    /// Returns the largest number of parts whose sums fit into a manifest with so many types.
    pub(crate) fn most_parts(types: usize) -> u32 {
        1 << (MAX_RANGES / types.max(1)).max(1).ilog2()
    }

    /// Returns the owner's choice, which holds until a producer is given another one. It is 1 unless the owner has opted in.
    #[must_use]
    pub fn count(&self) -> u32 {
        self.count
    }

    /// Warns if `version` allows only `count` parts, which are fewer than these.
    #[must_use]
    pub fn warning_of_fewer(&self, version: Version, count: u32) -> Option<String> {
        let (allowed, who) = match count {
            1 => ("no partitions".to_owned(), "consumers of a partition"),
            _ => (format!("only {count} partitions"), "consumers of a smaller partition"),
        };
        (count < self.count).then(|| {
            format!(
                "version {version} allows {allowed} instead of {}, so {who} cannot load it: they stay at their version, and new ones cannot start",
                self.count
            )
        })
    }

    /// Returns the number of records and the fingerprint of a part. `None` if the type has no sums, or if the part is narrower than their ranges.
    #[must_use]
    pub fn of(&self, type_name: &str, part: Part) -> Option<(u64, Fingerprint)> {
        self.ranges(type_name, part.count())?.0.get(part.index() as usize).copied()
    }

    /// Returns the sums of `count` ranges of a type, unless the stored ranges are wider.
    pub(crate) fn ranges(&self, type_name: &str, count: u32) -> Option<RangeSums> {
        let stored = self.types.get(type_name).filter(|_| count <= self.count)?;
        Some(RangeSums(stored.0.chunks((self.count / count) as usize).map(total).collect()))
    }

    /// Returns the ranges of one type after the other.
    pub(super) fn to_bytes(&self, types: &[TypeSummary]) -> Vec<u8> {
        let lists = types.iter().filter_map(|summary| self.types.get(&summary.name));
        lists.flat_map(RangeSums::to_bytes).collect()
    }

    /// Reverses [`PartSums::to_bytes`]. A number of parts that this release does not know counts as 1.
    pub(super) fn from_bytes(count: u32, bytes: &[u8], types: &[TypeSummary]) -> Result<Self, Flaw> {
        if count == 1 || Part::new(0, count).is_err() {
            return Ok(Self::default());
        }
        let each = count as usize * RANGE_LENGTH;
        ensure(bytes.len() == types.len() * each, || {
            Flaw::new("the length of the sums of parts", types.len() * each, bytes.len())
        })?;
        let names = types.iter().map(|summary| summary.name.clone());
        Ok(Self::new(count, names.zip(bytes.chunks(each).filter_map(RangeSums::from_bytes))))
    }

    /// Checks that each type has its ranges, and that they add up to its totals.
    pub(super) fn check(&self, types: &[TypeSummary]) -> Result<(), Flaw> {
        for TypeSummary { name, records, fingerprint, .. } in types.iter().filter(|_| self.count > 1) {
            let ranges = self.types.get(name).map_or(&[][..], |ranges| &ranges.0);
            ensure(ranges.len() == self.count as usize, || {
                Flaw::new(format!("the number of parts of type {name}"), self.count, ranges.len())
            })?;
            let counted: u128 = ranges.iter().map(|(records, _)| u128::from(*records)).sum();
            let (expected, found) = ((u128::from(*records), *fingerprint), (counted, total(ranges).1));
            ensure(found == expected, || {
                let text =
                    |(records, fingerprint)| format!("{records} records with fingerprint {fingerprint}");
                Flaw::new(format!("the sum of the parts of type {name}"), text(expected), text(found))
            })?;
        }
        Ok(())
    }
}

/// The number of records and the fingerprint in each range of one type.
///
/// The numbers wrap around like fingerprints, so a list can also be the difference that some changes make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RangeSums(Vec<(u64, Fingerprint)>);

impl RangeSums {
    /// Creates `count` ranges without records. `count` is a power of two.
    pub(crate) fn new(count: u32) -> Self {
        assert!(count.is_power_of_two(), "ranges are cut by the first bits of a hash");
        Self(vec![(0, Fingerprint::default()); count as usize])
    }

    /// Returns the sums of each range, by ascending hashes.
    pub(crate) fn each(&self) -> &[(u64, Fingerprint)] {
        &self.0
    }

    /// Adds a record.
    pub(crate) fn add(&mut self, hash: KeyHash, fingerprint: Fingerprint) {
        self.add_many(hash, 1, fingerprint);
    }

    /// Removes a record.
    pub(crate) fn remove(&mut self, hash: KeyHash, fingerprint: Fingerprint) {
        self.add_many(hash, 1_u64.wrapping_neg(), Fingerprint::default().minus(fingerprint));
    }

    /// Adds records that all lie in the range of `hash`.
    pub(crate) fn add_many(&mut self, hash: KeyHash, records: u64, fingerprint: Fingerprint) {
        let sharding = Sharding::of_parts(self.0.len() as u32).expect("the count is a power of two");
        let range = &mut self.0[sharding.shard(hash) as usize];
        *range = total(&[*range, (records, fingerprint)]);
    }

    /// Adds the records of another list with as many ranges.
    pub(crate) fn plus(mut self, other: &Self) -> Self {
        assert_eq!(self.0.len(), other.0.len(), "both lists have the same ranges");
        for (range, other) in self.0.iter_mut().zip(&other.0) {
            *range = total(&[*range, *other]);
        }
        self
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let ranges = self.0.iter().map(|(records, sum)| (records.to_le_bytes(), sum.0.to_le_bytes()));
        ranges.flat_map(|(records, sum)| records.into_iter().chain(sum)).collect()
    }

    /// Reverses [`RangeSums::to_bytes`]. `None` unless `bytes` hold a power of two of ranges.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let range = |bytes: &[u8]| {
            let (records, sum) = bytes.split_first_chunk()?;
            Some((u64::from_le_bytes(*records), Fingerprint(u128::from_le_bytes(sum.try_into().ok()?))))
        };
        let ranges: Vec<_> = bytes.chunks(RANGE_LENGTH).map(range).collect::<Option<_>>()?;
        ranges.len().is_power_of_two().then_some(Self(ranges))
    }
}

fn total(ranges: &[(u64, Fingerprint)]) -> (u64, Fingerprint) {
    let records = ranges.iter().fold(0_u64, |sum, (records, _)| sum.wrapping_add(*records));
    (records, ranges.iter().map(|(_, fingerprint)| *fingerprint).sum())
}
