//! A term of a search: an index, and some ranges of its keys.

use std::ops::Bound::{self, Included, Unbounded};
use std::sync::Arc;

use either::Either;
use hashbrown::HashSet;

use super::Index;
use super::key::Pattern;
use super::numbers::{Hit, Numbers};
use super::run::Run;
use super::scan::Scan;
use crate::format::sections::index::KeyOrder;
use crate::state::Row;
use crate::state::packed::PackedRow;

pub(super) type Hits<'s> = Box<dyn DoubleEndedIterator<Item = Hit<'s>> + Send + Sync + 's>;

/// Neighbouring keys of an index.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a box would cost each search an allocation")]
pub(super) enum KeyRange {
    /// A whole key, or in a sorted index all keys with these leading fields.
    Equal(Pattern),
    Between(Bound<Pattern>, Bound<Pattern>),
}

impl KeyRange {
    pub(super) const ALL: Self = Self::Between(Unbounded, Unbounded);

    fn whole_key(&self) -> Option<&[u8]> {
        if let Self::Equal(pattern) = self { pattern.whole_key() } else { None }
    }

    fn bounds(&self) -> (Bound<&Pattern>, Bound<&Pattern>) {
        match self {
            Self::Equal(pattern) => (Included(pattern), Included(pattern)),
            Self::Between(from, to) => (from.as_ref(), to.as_ref()),
        }
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        let is_within = |bound: Bound<&Pattern>, side| match bound {
            Included(pattern) => [side, std::cmp::Ordering::Equal].contains(&pattern.locate(key)),
            Bound::Excluded(pattern) => pattern.locate(key) == side,
            Unbounded => true,
        };
        let (from, to) = self.bounds();
        is_within(from, std::cmp::Ordering::Greater) && is_within(to, std::cmp::Ordering::Less)
    }

    fn buckets(&self, run: &Run) -> std::ops::Range<u32> {
        let (from, to) = self.bounds();
        run.between(from, to)
    }
}

/// The records that an index has for some keys.
#[derive(Clone)]
pub(super) struct Term<'s> {
    pub(super) index: &'s Index,
    /// They ascend, and do not overlap.
    ranges: Arc<[KeyRange]>,
}

impl<'s> Term<'s> {
    pub(super) fn new(index: &'s Index, range: KeyRange) -> Self {
        Self { index, ranges: Arc::new([range]) }
    }

    pub(super) fn any_of(index: &'s Index, mut patterns: Vec<Pattern>) -> Self {
        patterns.sort_unstable_by(|left, right| left.as_ref().cmp(right.as_ref()));
        patterns.dedup_by(|later, earlier| earlier.locate(later.as_ref()).is_eq());
        Self { index, ranges: patterns.into_iter().map(KeyRange::Equal).collect() }
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        self.ranges.iter().any(|range| range.contains(key))
    }

    /// Returns the only key, if the groups of that key are the term's records.
    fn only_key(&self) -> Option<&[u8]> {
        let [range] = &*self.ranges else { return None };
        range.whole_key().filter(|_| self.index.via.is_empty())
    }

    /// Iterates over the records, each once. A sorted index gives its order, and only has those `within` a range.
    pub(super) fn hits(&self, within: Option<KeyRange>) -> Hits<'s> {
        let (index, ranges) = (self.index, Arc::clone(&self.ranges));
        let own = (0..ranges.len()).flat_map(move |at| index.hits(&ranges[at], within.as_ref()));
        let (mut hits, mut table) = (each_once(own, index.plan.is_repeated), &*index.table);
        for step in &index.via {
            let (mut key, mut of_damaged) = (Vec::new(), None);
            let referring = hits.flat_map(move |hit| {
                let numbers = if table.read_key(hit.row, &mut key).is_ok() {
                    step.numbers(&key)
                } else {
                    let all = of_damaged.get_or_insert_with(|| step.referrers_of_damaged_rows(table));
                    Numbers::collected(all.get(&hit.row.identity()).into_iter().flatten().copied())
                };
                numbers.into_numbers().filter_map(move |number| step.hit(number))
            });
            (hits, table) = (each_once(referring, step.plan.is_repeated), &*step.table);
        }
        hits
    }

    /// Returns [`Term::hits`] without their numbers.
    #[inline(never)]
    pub(super) fn rows(self) -> Box<dyn DoubleEndedIterator<Item = Row<'s>> + Send + Sync + 's> {
        Box::new(self.hits(None).map(|hit| hit.row))
    }

    pub(super) fn numbers(&self) -> Numbers<'s> {
        self.only_key().map_or_else(|| Numbers::collected(self.hits(None)), |key| self.index.numbers(key))
    }

    /// Counts the records. It visits them only if one of them could be found twice, or along a path.
    pub(super) fn count(&self) -> u64 {
        let index = self.index;
        if !index.via.is_empty() || index.plan.is_repeated && self.only_key().is_none() {
            return self.hits(None).count() as u64;
        }
        let count = |range: &KeyRange| {
            let (from, to) = range.bounds();
            range.whole_key().map_or_else(|| index.count_between(from, to), |key| index.count_key(key))
        };
        self.ranges.iter().map(count).sum()
    }
}

/// Drops the records that were returned before, if one may be repeated.
fn each_once<'s>(
    hits: impl DoubleEndedIterator<Item = Hit<'s>> + Send + Sync + 's,
    is_repeated: bool,
) -> Hits<'s> {
    let mut seen = HashSet::new();
    Box::new(hits.filter(move |hit| !is_repeated || seen.insert(hit.number)))
}

impl Index {
    /// Iterates over the rows of this index's own table, once for each of their keys in `range`.
    fn hits<'s>(
        &'s self,
        range: &KeyRange,
        within: Option<&KeyRange>,
    ) -> impl DoubleEndedIterator<Item = Hit<'s>> + use<'s> {
        if within.is_none()
            && let Some(key) = range.whole_key()
        {
            return Either::Left(self.numbers(key).into_numbers().filter_map(move |number| self.hit(number)));
        }
        assert_eq!(self.plan.order, KeyOrder::Sorted, "only a sorted index has ranges");
        let scan = Box::new(Scan::of(&self.runs, |run| {
            let own = range.buckets(run);
            let Some(other) = within.map(|within| within.buckets(run)) else { return own };
            own.start.max(other.start)..own.end.min(other.end)
        }));
        Either::Right(scan.flat_map(move |(run, buckets)| {
            buckets.flat_map(move |bucket| run.buckets.group(bucket).rows).filter_map(move |row| {
                let number = u32::from_le_bytes(*row);
                Some(Hit { number: run.first_row + number, row: run.span.live_row(&self.table, number)? })
            })
        }))
    }
}
