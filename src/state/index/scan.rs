//! Merges the runs of a sorted index into one order.

use std::cmp::Ordering;
use std::ops::{Bound, Range};

use smallvec::SmallVec;

use super::key::Pattern;
use super::run::Run;
use crate::format::sections::guide::gallop;

/// The number of runs that a scan merges without allocating. By default, a compaction begins at 64 sections.
pub(super) const INLINE_RUNS: usize = 96;

/// Yields ranges of buckets in the order of their keys. Each range ends where another run has the next key, so that most keys are not compared.
pub(super) struct Scan<'s> {
    runs: &'s [Run],
    /// The runs that have buckets left, the one with the next key last.
    cursors: SmallVec<Cursor, INLINE_RUNS>,
    /// The end for which the cursors are sorted.
    sorted_for: Option<End>,
}

struct Cursor {
    run: u32,
    buckets: Range<u32>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Front,
    Back,
}

impl<'s> Scan<'s> {
    pub(super) fn new(runs: &'s [Run], from: Bound<&Pattern>, to: Bound<&Pattern>) -> Self {
        Self::of(runs, |run| run.between(from, to))
    }

    /// Scans the chosen `buckets` of each run.
    #[inline]
    pub(super) fn of(runs: &'s [Run], buckets: impl Fn(&Run) -> Range<u32>) -> Self {
        let cursors = (0..).zip(runs).map(|(at, run)| Cursor { run: at, buckets: buckets(run) });
        Self {
            runs,
            cursors: cursors.filter(|cursor| !cursor.buckets.is_empty()).collect(),
            sorted_for: None,
        }
    }

    fn take_from(&mut self, end: End) -> Option<(&'s Run, Range<u32>)> {
        let runs = self.runs;
        // Equal keys are ordered by their runs.
        let key = |cursor: &Cursor, skipped| {
            (runs[cursor.run as usize].buckets.group(end.nth(&cursor.buckets, skipped)).key, cursor.run)
        };
        if self.sorted_for.replace(end) != Some(end) {
            self.cursors.sort_unstable_by(|left, right| end.compare(key(right, 0), key(left, 0)));
        }
        let mut cursor = self.cursors.pop()?;
        let (run, left) = (&runs[cursor.run as usize], cursor.buckets.len() as u32);
        let count = match self.cursors.last().map(|second| key(second, 0)) {
            Some(limit) => gallop(1..left, |skipped| end.compare(key(&cursor, skipped), limit).is_lt()),
            None => left,
        };
        let taken = end.split_off(&mut cursor.buckets, count);
        if count < left {
            let next = key(&cursor, 0);
            let later = self.cursors.iter().rposition(|other| end.compare(next, key(other, 0)).is_lt());
            self.cursors.insert(later.map_or(0, |at| at + 1), cursor);
        }
        Some((run, taken))
    }
}

impl End {
    /// Orders the item first that is nearer to this end.
    fn compare<T: Ord>(self, left: T, right: T) -> Ordering {
        if self == Self::Front { left.cmp(&right) } else { right.cmp(&left) }
    }

    fn nth(self, range: &Range<u32>, skipped: u32) -> u32 {
        if self == Self::Front { range.start + skipped } else { range.end - 1 - skipped }
    }

    fn split_off(self, range: &mut Range<u32>, count: u32) -> Range<u32> {
        if self == Self::Front {
            range.start += count;
            range.start - count..range.start
        } else {
            range.end -= count;
            range.end..range.end + count
        }
    }
}

impl<'s> Iterator for Scan<'s> {
    type Item = (&'s Run, Range<u32>);

    fn next(&mut self) -> Option<Self::Item> {
        self.take_from(End::Front)
    }
}

impl DoubleEndedIterator for Scan<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.take_from(End::Back)
    }
}
