//! Tests and sorts records without reading their plain rows.
//!
//! A scan first lets columns rule out rows, and count the matches that it need not return. Each remaining row is
//! unpacked once, as far as the query reads it.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use hollowcast::internal::format::sections::packed::Wanted;
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::scan::{ColumnTest, FieldColumns, ScanPart, Selection};
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::state::Row;
use rayon::prelude::*;

use super::{CANDIDATES_PER_PART, Found, Query};
use crate::filter::comparison::Comparison;
use crate::filter::sort::first_word;

/// The first field of a sort gets a column if at least one in so many rows of a part matches.
const SORTED_SHARE: u64 = 8;
/// The most bytes of its position that a match keeps. Matches that agree in these are unpacked again to be compared.
const POSITION_BYTES: usize = 128;
/// The most memory that a match takes, with the overhead of the allocator.
pub(super) const MATCH_BYTES: usize = size_of::<Match<'_>>() + POSITION_BYTES + 16;

/// One run of a query.
struct Search<'q, 's> {
    query: &'q Query<'s>,
    /// The pointers that the conditions read.
    tested: Wanted,
    /// The pointers that the sort reads in a match.
    sorted: Wanted,
    /// Matches that begin after this cannot be among the first, because a thread has enough earlier ones.
    last: AtomicU64,
}

/// The columns that a scan asks.
struct Columns {
    conditions: Vec<(FieldColumns, ColumnTest)>,
    /// Whether the query has no other conditions and tests.
    can_decide: bool,
    sort: Option<FieldColumns>,
}

struct Match<'s> {
    beginning: u64,
    /// The start of its position.
    position: Vec<u8>,
    row: Row<'s>,
}

/// The matches among some packed records.
#[derive(Default)]
struct PackedMatches<'s> {
    /// Contains the first matches up to the limit, in any order.
    kept: Vec<Match<'s>>,
    /// A match beyond the limit. Later ones need not be kept.
    dropped: Option<Match<'s>>,
    count: u64,
    searched: u64,
}

impl<'s> Query<'s> {
    /// Searches the candidates of a key or an index.
    pub(super) fn search_packed(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let search = Search::new(self);
        let parts = candidates.par_chunks(CANDIDATES_PER_PART);
        let matches = search.in_parallel(parts, |matches, rows| search.add_candidates(matches, rows))?;
        Ok(search.finish(matches, None))
    }

    /// As [`Query::search_packed`], on the calling thread. The rows may be plain too.
    pub(super) fn search_few(&self, candidates: &[Row<'s>]) -> Result<Found<'s>, WireError> {
        let (search, mut matches) = (Search::new(self), PackedMatches::default());
        search.add_candidates(&mut matches, candidates)?;
        matches.kept.sort_unstable_by(|left, right| search.order(left, right));
        Ok(search.first_of(matches, None))
    }

    /// As [`Query::scan`], for a table that has packed rows.
    pub(super) fn scan_packed(&self, range: Range<usize>) -> Result<Found<'s>, WireError> {
        let (search, columns) = (Search::new(self), self.columns());
        let (matches, next_part) = self.in_rounds(self.table.scan_parts(), range, |matches, round| {
            let add = |matches: &mut PackedMatches<'s>, part| search.add_part(matches, part, &columns);
            Ok(search.merge(matches, search.in_parallel(round.into_par_iter(), add)?))
        })?;
        Ok(search.finish(matches, next_part))
    }

    fn columns(&self) -> Columns {
        let conditions = self.comparisons.iter().filter_map(Comparison::for_column);
        let conditions: Vec<_> =
            conditions.map(|(field, test)| (FieldColumns::new(self.table, field), test)).collect();
        Columns {
            can_decide: conditions.len() == self.comparisons.len() && self.tests.is_empty(),
            conditions,
            sort: self.sort.column_field().map(|field| FieldColumns::new(self.table, field)),
        }
    }
}

impl<'q, 's> Search<'q, 's> {
    fn new(query: &'q Query<'s>) -> Self {
        let tested = match query.tests.is_empty() {
            true => Wanted::only(query.beyond_row.iter().filter_map(Comparison::pointer)),
            // A test may read any.
            false => Wanted::ALL,
        };
        let sorted = Wanted::only(query.sort.pointers().filter(|_| query.limit > 0));
        Self { query, tested, sorted, last: AtomicU64::new(u64::MAX) }
    }

    fn in_parallel<P: Send>(
        &self,
        parts: impl ParallelIterator<Item = P>,
        add: impl Fn(&mut PackedMatches<'s>, P) -> Result<(), WireError> + Sync,
    ) -> Result<PackedMatches<'s>, WireError> {
        let searched = parts
            .try_fold(PackedMatches::default, |mut matches, part| add(&mut matches, part).map(|()| matches));
        searched.try_reduce(PackedMatches::default, |left, right| Ok(self.merge(left, right)))
    }

    fn add_candidates(&self, matches: &mut PackedMatches<'s>, rows: &[Row<'s>]) -> Result<(), WireError> {
        matches.searched += rows.len() as u64;
        self.add_rows(matches, rows.iter().copied().inspect(Row::prefetch))
    }

    fn add_part(
        &self,
        matches: &mut PackedMatches<'s>,
        part: ScanPart<'s>,
        columns: &Columns,
    ) -> Result<(), WireError> {
        let mut selection = part.select();
        let searched = selection.count();
        matches.searched += searched;
        for (columns, test) in &columns.conditions {
            selection.narrow(columns, *test);
        }
        if columns.can_decide {
            matches.count += self.take_unreturned(&mut selection, searched, columns.sort.as_ref());
        }
        self.add_rows(matches, selection.rows())
    }

    /// Removes certain matches that will not be returned from a selection of `searched` rows, and returns their number.
    fn take_unreturned(
        &self,
        selection: &mut Selection<'s>,
        searched: u64,
        sort: Option<&FieldColumns>,
    ) -> u64 {
        if self.query.limit == 0 {
            return selection.take_certain();
        }
        let (first, last) = (first_word(&self.query.after), self.last.load(Relaxed));
        match sort.zip(self.query.sort.may_begin_within(first, last)) {
            Some((columns, early)) if selection.count_certain() * SORTED_SHARE >= searched => {
                selection.take_certain_unless(columns, early.for_column())
            }
            _ => 0,
        }
    }

    fn add_rows(
        &self,
        matches: &mut PackedMatches<'s>,
        mut rows: impl Iterator<Item = Row<'s>>,
    ) -> Result<(), WireError> {
        rows.try_for_each(|row| {
            let add = |record: StructReader<'_>| {
                matches.count += 1;
                if self.query.limit > 0 {
                    self.keep(matches, row, record);
                }
            };
            row.read_if(&self.tested, |record| self.query.holds(row, record), &self.sorted, add).map(drop)
        })
    }

    /// Keeps a match, unless it belongs to an earlier page or is known to be beyond the limit.
    #[inline(never)]
    fn keep(&self, matches: &mut PackedMatches<'s>, row: Row<'s>, record: StructReader<'_>) {
        let Query { sort, table, after, .. } = self.query;
        let beginning = sort.beginning(record);
        if beginning > self.last.load(Relaxed) || !sort.is_after(table, row, record, after) {
            return;
        }
        let position = sort.position(table, row, record, POSITION_BYTES);
        if matches.dropped.as_ref().is_none_or(|dropped| position <= dropped.position) {
            matches.kept.push(Match { beginning, position, row });
            self.shorten(matches);
        }
    }

    /// Drops the matches beyond the limit if they are many.
    fn shorten(&self, matches: &mut PackedMatches<'s>) {
        let (kept, limit) = (&mut matches.kept, self.query.limit);
        if kept.len() / 2 > limit {
            kept.select_nth_unstable_by(limit, |left, right| self.order(left, right));
            self.last.fetch_min(kept[limit].beginning, Relaxed);
            matches.dropped = kept.drain(limit..).next();
        }
    }

    fn merge(&self, mut left: PackedMatches<'s>, right: PackedMatches<'s>) -> PackedMatches<'s> {
        left.kept.extend(right.kept);
        left.count += right.count;
        left.searched += right.searched;
        self.shorten(&mut left);
        left
    }

    fn finish(&self, mut matches: PackedMatches<'s>, next_part: Option<usize>) -> Found<'s> {
        matches.kept.par_sort_unstable_by(|left, right| self.order(left, right));
        self.first_of(matches, next_part)
    }

    fn first_of(&self, sorted: PackedMatches<'s>, next_part: Option<usize>) -> Found<'s> {
        let PackedMatches { kept, count, searched, .. } = sorted;
        let rows = kept.into_iter().take(self.query.limit).map(|kept| kept.row).collect();
        Found { rows, matches: count, searched, index: None, interval_index: None, next_part }
    }

    fn order(&self, left: &Match<'s>, right: &Match<'s>) -> Ordering {
        let by_start = left.beginning.cmp(&right.beginning).then_with(|| left.position.cmp(&right.position));
        by_start.then_with(|| self.query.sort.compare_rows(self.query.table, left.row, right.row))
    }
}
