//! Tests and sorts records without reading their plain rows. Each is unpacked once, as far as the query reads it.

use std::cmp::Ordering;
use std::ops::Range;

use hollowcast::format::sections::packed::Wanted;
use hollowcast::state::Row;
use hollowcast::wire::WireError;
use rayon::prelude::*;

use super::{CANDIDATES_PER_PART, Found, Query};
use crate::filter::comparison::Comparison;
use crate::filter::sort::{Place, compare_ties};

type Match<'s> = (Vec<Place>, Row<'s>);

/// The matches among some packed records.
#[derive(Default)]
struct PackedMatches<'s> {
    /// Contains the first matches up to the limit, in any order.
    kept: Vec<Match<'s>>,
    count: u64,
    searched: u64,
}

impl<'s> Query<'s> {
    /// Searches the candidates of a key or an index.
    pub(super) fn search_packed(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let parts = candidates.chunks(CANDIDATES_PER_PART).map(|rows| rows.iter().copied());
        Ok(self.finish_packed(self.search_packed_parts(parts.collect())?, None))
    }

    /// As [`Query::search_packed`], on the calling thread. The rows may be plain too.
    pub(super) fn search_few(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let mut matches = self.search_packed_part(candidates.iter().copied(), &self.wanted())?;
        matches.kept.sort_unstable_by(|left, right| self.order(left, right));
        Ok(self.first_of(matches, None))
    }

    /// As [`Query::scan`], for a table that lacks plain rows.
    pub(super) fn scan_packed(&self, range: Range<usize>) -> Result<Found<'s>, WireError> {
        let (matches, next_part) = self.in_rounds(self.table.parts(), range, |matches, round| {
            Ok(self.merge_packed(matches, self.search_packed_parts(round)?))
        })?;
        Ok(self.finish_packed(matches, next_part))
    }

    fn search_packed_parts(
        &self,
        parts: Vec<impl Iterator<Item = Row<'s>> + Send>,
    ) -> Result<PackedMatches<'s>, WireError> {
        let wanted = self.wanted();
        let searched = parts.into_par_iter().map(|rows| self.search_packed_part(rows, &wanted));
        searched.try_reduce(PackedMatches::default, |left, right| Ok(self.merge_packed(left, right)))
    }

    fn search_packed_part(
        &self,
        rows: impl Iterator<Item = Row<'s>>,
        wanted: &Wanted,
    ) -> Result<PackedMatches<'s>, WireError> {
        let mut matches = PackedMatches::default();
        for row in rows {
            matches.searched += 1;
            row.with_pointers(wanted, |record| {
                if self.holds(row, record.undamaged()?)? {
                    matches.count += 1;
                    matches.kept.extend((self.limit > 0).then(|| (self.sort.places(record), row)));
                }
                Ok::<_, WireError>(())
            })?;
        }
        Ok(matches)
    }

    /// Returns the pointers that the query reads. A test may read any.
    fn wanted(&self) -> Wanted {
        if !self.tests.is_empty() {
            return Wanted::ALL;
        }
        let sorted = self.sort.pointers().filter(|_| self.limit > 0);
        Wanted::only(self.beyond_row.iter().filter_map(Comparison::pointer).chain(sorted))
    }

    fn merge_packed(&self, left: PackedMatches<'s>, right: PackedMatches<'s>) -> PackedMatches<'s> {
        let mut kept = left.kept;
        kept.extend(right.kept);
        if kept.len() / 2 > self.limit {
            kept.select_nth_unstable_by(self.limit, |left, right| self.order(left, right));
            kept.truncate(self.limit);
        }
        PackedMatches { kept, count: left.count + right.count, searched: left.searched + right.searched }
    }

    fn finish_packed(&self, mut matches: PackedMatches<'s>, next_part: Option<usize>) -> Found<'s> {
        matches.kept.par_sort_unstable_by(|left, right| self.order(left, right));
        self.first_of(matches, next_part)
    }

    fn first_of(&self, sorted: PackedMatches<'s>, next_part: Option<usize>) -> Found<'s> {
        let PackedMatches { kept, count, searched } = sorted;
        let rows = kept.into_iter().take(self.limit).map(|(_, row)| row).collect();
        Found { rows, matches: count, searched, index: None, interval_index: None, next_part }
    }

    fn order(&self, left: &Match<'s>, right: &Match<'s>) -> Ordering {
        left.0.cmp(&right.0).then_with(|| compare_ties(self.table, left.1, right.1))
    }
}
