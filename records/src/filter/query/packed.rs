//! Tests and sorts the candidates of a key or an index without reading their plain rows.

use std::cmp::Ordering;

use hollowcast::state::Row;
use hollowcast::wire::WireError;
use rayon::prelude::*;

use super::{CANDIDATES_PER_PART, Found, Query};
use crate::filter::sort::{Place, compare_ties};

type Match<'s> = (Vec<Place>, Row<'s>);

impl<'s> Query<'s> {
    /// Unpacks each candidate once.
    pub(super) fn search_packed(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let parts = candidates.par_chunks(CANDIDATES_PER_PART).map(|rows| self.test_each(rows));
        let (mut kept, matches) =
            parts.try_reduce(<(Vec<Match<'s>>, u64)>::default, |(mut kept, count), (more, others)| {
                kept.extend(more);
                if kept.len() > self.limit {
                    kept.select_nth_unstable_by(self.limit, |left, right| self.order(left, right));
                    kept.truncate(self.limit);
                }
                Ok((kept, count + others))
            })?;
        kept.par_sort_unstable_by(|left, right| self.order(left, right));
        Ok(self.first_of(kept, matches, candidates))
    }

    /// As [`Query::search_packed`], on the calling thread. The rows may be plain too.
    pub(super) fn search_few(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let (mut kept, matches) = self.test_each(candidates)?;
        kept.sort_unstable_by(|left, right| self.order(left, right));
        Ok(self.first_of(kept, matches, candidates))
    }

    /// Returns the matches, unless the query only counts, and their number.
    fn test_each(&self, rows: &[Row<'s>]) -> Result<(Vec<Match<'s>>, u64), WireError> {
        let (mut kept, mut count) = (Vec::new(), 0);
        for &row in rows {
            row.with_record(|record| {
                let is_match = self.holds(row, record)?;
                count += u64::from(is_match);
                kept.extend((is_match && self.limit > 0).then(|| (self.sort.places(record), row)));
                Ok::<_, WireError>(())
            })?;
        }
        Ok((kept, count))
    }

    fn first_of(&self, sorted: Vec<Match<'s>>, matches: u64, candidates: &[Row<'s>]) -> Found<'s> {
        let rows = sorted.into_iter().take(self.limit).map(|(_, row)| row).collect();
        let searched = candidates.len() as u64;
        Found { rows, matches, searched, index: None, interval_index: None, next_part: None }
    }

    fn order(&self, left: &Match<'s>, right: &Match<'s>) -> Ordering {
        left.0.cmp(&right.0).then_with(|| compare_ties(self.table, left.1, right.1))
    }
}
