//! Finds, counts and sorts the records that match.

mod packed;
mod paging;

use std::ops::Range;
use std::sync::Weak;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Instant;

use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::schema::{Schema, TypeIndex};
use hollowcast::state::{IndexDefinition, IntervalDefinition, Row, Table};
use hollowcast::{Result, State};
use rayon::prelude::*;

use super::candidates::{Candidates, Planner, most_candidates};
use super::comparison::{Comparison, RowComparison};
use super::containing::{Containing, Enclosure};
use super::number::WordTest;
use super::path::Path;
use super::sort::{Sort, Sortable, first_word};
use super::{Condition, FilterError, ambiguity};

/// The largest number of parts that a thread scans between two looks at the clock.
const PARTS_PER_THREAD: usize = 32;
/// Number of records from an index that a task tests.
const CANDIDATES_PER_PART: usize = 4096;

type Test<'s> = dyn Fn(Row<'s>, StructReader<'_>) -> bool + Send + Sync + 's;

/// A question about the records of one type in one state.
#[must_use]
pub struct Query<'s> {
    state: &'s State,
    record_type: TypeIndex,
    table: &'s Table,
    comparisons: Vec<Comparison>,
    /// The comparisons that read only the row. They are tested first.
    within_row: Vec<RowComparison>,
    beyond_row: Vec<Comparison>,
    tests: Vec<Box<Test<'s>>>,
    /// The networks or prefixes that one of the tests asks for.
    enclosure: Option<Enclosure>,
    sort: Sort,
    /// Only matches after this position are kept. All records are after the empty one.
    after: Vec<u8>,
    limit: usize,
    deadline: Option<Instant>,
    asker: Option<&'s Weak<()>>,
}

/// The answer to a [`Query`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Found<'s> {
    /// The first matches in the order of the query.
    pub rows: Vec<Row<'s>>,
    /// Number of matches among the searched records, whatever the limit is.
    pub matches: u64,
    /// Number of records that were tested.
    pub searched: u64,
    /// The index that supplied these records.
    pub index: Option<&'s IndexDefinition>,
    /// The index of intervals that supplied them instead.
    pub interval_index: Option<&'s IntervalDefinition>,
    /// The part of the table at which [`Query::scan`] can continue; `None` at the end of the table.
    pub next_part: Option<usize>,
}

/// The matches among some records.
#[derive(Default)]
struct Matches<'s> {
    /// Contains the first matches up to the limit, in any order.
    kept: Vec<Sortable<'s>>,
    count: u64,
    searched: u64,
}

impl<'s> Query<'s> {
    /// Asks for all records for which all conditions hold, in the order of their keys.
    ///
    /// The types to which a condition follows references must be loaded whole.
    ///
    /// # Panics
    /// Panics if the state was loaded without this type.
    pub fn new(
        state: &'s State,
        record_type: TypeIndex,
        conditions: &[Condition],
    ) -> Result<Self, FilterError> {
        let schema = state.schema();
        let record = schema.record_type(record_type);
        let mut query = Self {
            state,
            record_type,
            table: state.held(&record.name).expect("the type is loaded"),
            comparisons: Vec::new(),
            within_row: Vec::new(),
            beyond_row: Vec::new(),
            tests: Vec::new(),
            enclosure: None,
            sort: Sort::by_key(schema, record),
            after: Vec::new(),
            limit: usize::MAX,
            deadline: None,
            asker: None,
        };
        for condition in conditions {
            query.require(Comparison::following(state, record, condition)?);
            ambiguity::check(schema, record, condition)?;
        }
        Ok(query)
    }

    fn require(&mut self, comparison: Comparison) {
        match comparison.within_row() {
            Some(within_row) => self.within_row.push(within_row),
            None => self.beyond_row.push(comparison.clone()),
        }
        self.comparisons.push(comparison);
    }

    /// Keeps the records that contain a value, and sorts the innermost first. Fields of a later [`Query::sort_by`] prevail.
    ///
    /// `first,last=VALUE` asks for a range, which includes both ends; a null end is open. `:exclusive` after a field excludes its value.
    /// `field=VALUE` asks for a `network`, or takes any other text
    /// as a prefix, whose letter case `field~=VALUE` ignores.
    pub fn containing(mut self, question: &str) -> Result<Self, FilterError> {
        let schema = self.state.schema();
        let record = schema.record_type(self.record_type);
        match Containing::new(schema, record, question)? {
            Containing::Between(ends) => {
                let [first, last] = *ends;
                self.sort.prepend(schema, record, &last.field, false)?;
                self.sort.prepend(schema, record, &first.field, true)?;
                self.require(first);
                self.require(last);
                Ok(self)
            }
            Containing::Within(enclosure) => {
                self.sort.prepend_depth(enclosure.clone());
                self.enclosure = Some(enclosure.clone());
                Ok(self.and_record(move |_, record| enclosure.depth(record).is_some()))
            }
        }
    }

    /// Sorts by these fields before the key. A leading `-` sorts downwards. Null is last in both directions.
    pub fn sort_by(mut self, fields: &[impl AsRef<str>]) -> Result<Self, FilterError> {
        let schema = self.state.schema();
        for field in fields.iter().rev() {
            let (record, descending) =
                (schema.record_type(self.record_type), field.as_ref().strip_prefix('-'));
            self.sort.prepend(schema, record, descending.unwrap_or(field.as_ref()), descending.is_some())?;
        }
        Ok(self)
    }

    /// Adds a test that conditions cannot express. It sees only records for which they hold.
    pub fn and(self, test: impl Fn(Row<'s>) -> bool + Send + Sync + 's) -> Self {
        self.and_record(move |row, _| test(row))
    }

    /// Keeps only the first `limit` matches, and counts the others. The memory of a query grows with its limit.
    pub fn limit(self, limit: usize) -> Self {
        Self { limit, ..self }
    }

    /// Ends a scan at this time. Each scan reads at least one part of the table.
    pub fn until(self, deadline: Instant) -> Self {
        Self { deadline: Some(deadline), ..self }
    }

    /// Finds the matches, by key or by an index if that saves a scan.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record.
    pub fn find(&self) -> Result<Found<'s>> {
        let Some(candidates) = self.candidates(usize::MAX) else { return self.scan(0..usize::MAX) };
        self.among(candidates, |query, rows| {
            if rows.iter().any(Row::is_packed) {
                return query.search_packed(rows);
            }
            let parts = rows.chunks(CANDIDATES_PER_PART).map(|rows| rows.iter().copied());
            Ok(query.finish(query.search_all(parts.collect())?, None))
        })
    }

    /// Lets `search` test and sort the candidates. It gets a query without conditions if all of them match.
    fn among(
        &self,
        candidates: Candidates<'s>,
        search: impl FnOnce(&Self, &[Row<'s>]) -> Result<Found<'s>, WireError>,
    ) -> Result<Found<'s>> {
        let Candidates { rows, index, interval_index, matches, is_exact } = candidates;
        let found = if is_exact && self.tests.is_empty() {
            let all = Self::new(self.state, self.record_type, &[])?;
            search(
                &Self { sort: self.sort.clone(), after: self.after.clone(), limit: self.limit, ..all },
                &rows,
            )?
        } else {
            search(self, &rows)?
        };
        Ok(Found { index, interval_index, matches: matches.unwrap_or(found.matches), ..found })
    }

    /// Returns the largest number of candidates that is better than a scan.
    fn most_candidates(&self) -> usize {
        let by_columns = self.comparisons.iter().filter_map(Comparison::for_column).count();
        most_candidates(self.table, self.comparisons.len() + self.tests.len(), by_columns)
    }

    fn candidates(&self, most: usize) -> Option<Candidates<'s>> {
        let most = most.min(self.most_candidates());
        let key = self.state.schema().key_names(self.record_type);
        let planner = Planner { state: self.state, table: self.table, comparisons: &self.comparisons, most };
        let in_order =
            || self.tests.is_empty().then(|| planner.in_order(&self.sort, &self.after, self.limit))?;
        let counts_only = self.limit == 0 && self.tests.is_empty();
        planner
            .by_key(&key)
            .or_else(in_order)
            .or_else(|| planner.by_index(self.enclosure.as_ref(), counts_only))
    }

    /// Finds the matches in a range of [`Table::parts`], in parallel.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record.
    pub fn scan(&self, range: Range<usize>) -> Result<Found<'s>> {
        if self.table.has_packed_rows() {
            return Ok(self.scan_packed(range)?);
        }
        let (matches, next_part) = self.in_rounds(self.table.parts(), range, |matches, round| {
            Ok(self.merge(matches, self.search_all(round)?))
        })?;
        Ok(self.finish(matches, next_part))
    }

    /// Lets `search` add the matches in a range of `parts`, until the deadline. Also returns the next part.
    fn in_rounds<P, M: Default>(
        &self,
        parts: impl Iterator<Item = P>,
        range: Range<usize>,
        search: impl Fn(M, Vec<P>) -> Result<M, WireError>,
    ) -> Result<(M, Option<usize>), WireError> {
        let mut parts = parts.skip(range.start).peekable();
        let (mut matches, mut done) = (M::default(), 0);
        while done < range.len() && parts.peek().is_some() && !self.is_abandoned() {
            let size = match self.deadline {
                Some(deadline) if done > 0 && Instant::now() >= deadline => break,
                // Rounds begin small, because the cost of a record is not known.
                Some(_) => done.clamp(1, PARTS_PER_THREAD * rayon::current_num_threads()),
                None => usize::MAX,
            };
            let round: Vec<_> = parts.by_ref().take(size.min(range.len() - done)).collect();
            done += round.len();
            matches = search(matches, round)?;
        }
        Ok((matches, parts.peek().map(|_| range.start + done)))
    }

    fn search_all(&self, parts: Vec<impl Iterator<Item = Row<'s>> + Send>) -> Result<Matches<'s>, WireError> {
        // Matches that begin after this cannot be among the first, because one part had enough earlier ones.
        let last = AtomicU64::new(u64::MAX);
        let searched = parts.into_par_iter().map(|rows| {
            let mut matches = self.search(rows, last.load(Relaxed))?;
            last.fetch_min(self.shorten(&mut matches.kept).unwrap_or(u64::MAX), Relaxed);
            Ok(matches)
        });
        searched.try_reduce(Matches::default, |left, right| Ok(self.merge(left, right)))
    }

    fn search(&self, rows: impl Iterator<Item = Row<'s>>, last: u64) -> Result<Matches<'s>, WireError> {
        let early = self.sort.may_begin_within(first_word(&self.after), last);
        let may_be_first = holds_if_any(early);
        if !self.beyond_row.is_empty() || !self.tests.is_empty() {
            let mut damage = None;
            let holds = |row: Row<'s>| {
                self.holds(row, row.reader()).map_err(|error| damage = Some(error)) == Ok(true)
            };
            let matches = self.collect(rows, holds, may_be_first);
            return damage.map_or(Ok(matches), Err);
        }
        // A single comparison gets a loop of its own, in which it is a constant.
        let [only] = self.within_row[..] else {
            return Ok(self.collect(rows, |row| self.holds_within(row.reader()), may_be_first));
        };
        Ok(match only.word_test().zip(early.map_or(Some(WordTest::ALWAYS), RowComparison::word_test)) {
            Some((only, early)) => {
                self.collect(rows, move |row| only.holds(row.reader()), move |row| early.holds(row.reader()))
            }
            None => self.collect(rows, move |row| only.holds(row.reader()), may_be_first),
        })
    }

    /// The inner loop of a scan. Counting does not branch on the result of `holds`, which the processor cannot predict.
    #[inline(always)]
    fn collect(
        &self,
        rows: impl Iterator<Item = Row<'s>>,
        mut holds: impl FnMut(Row<'s>) -> bool,
        may_be_first: impl Fn(Row<'s>) -> bool,
    ) -> Matches<'s> {
        let mut kept = Vec::new();
        let (count, searched) = if self.limit == 0 {
            rows.fold((0, 0), |(count, searched), row| (count + u64::from(holds(row)), searched + 1))
        } else {
            rows.fold(
                (0, 0),
                #[inline(always)]
                |(count, searched), row| {
                    let is_match = holds(row);
                    if may_be_first(row) && is_match {
                        self.keep(&mut kept, row);
                    }
                    (count + u64::from(is_match), searched + 1)
                },
            )
        };
        Matches { kept, count, searched }
    }

    /// Stays outside of the inner loop, which needs all registers.
    #[cold]
    #[inline(never)]
    fn keep(&self, kept: &mut Vec<Sortable<'s>>, row: Row<'s>) {
        if self.sort.is_after(self.table, row, row.reader(), &self.after) {
            kept.push(self.sort.prepare(row));
        }
        // A section of the overlay is one part, however many records it has.
        if kept.len() > CANDIDATES_PER_PART {
            self.shorten(kept);
        }
    }

    #[inline(always)]
    fn holds_within(&self, record: StructReader<'_>) -> bool {
        self.within_row.iter().fold(true, |all, comparison| all & comparison.holds(record))
    }

    #[inline(always)]
    fn holds(&self, row: Row<'s>, record: StructReader<'_>) -> Result<bool, WireError> {
        if !self.holds_within(record) || self.is_abandoned() {
            return Ok(false);
        }
        for comparison in &self.beyond_row {
            if !comparison.holds(record)? {
                return Ok(false);
            }
        }
        Ok(self.tests.iter().all(|test| test(row, record)))
    }

    fn is_abandoned(&self) -> bool {
        self.asker.is_some_and(|asker| asker.strong_count() == 0)
    }

    fn merge(&self, mut left: Matches<'s>, right: Matches<'s>) -> Matches<'s> {
        left.kept.extend(right.kept);
        self.shorten(&mut left.kept);
        Matches { kept: left.kept, count: left.count + right.count, searched: left.searched + right.searched }
    }

    /// Drops the matches beyond the limit if they are many, and returns the beginning of the first of them.
    fn shorten(&self, kept: &mut Vec<Sortable<'s>>) -> Option<u64> {
        (kept.len() / 2 > self.limit).then(|| {
            kept.select_nth_unstable_by(self.limit, |left, right| self.sort.compare(self.table, left, right));
            let beginning = kept[self.limit].beginning;
            kept.truncate(self.limit);
            beginning
        })
    }

    fn finish(&self, matches: Matches<'s>, next_part: Option<usize>) -> Found<'s> {
        let Matches { mut kept, count, searched } = matches;
        kept.par_sort_unstable_by(|left, right| self.sort.compare(self.table, left, right));
        let rows = kept.into_iter().take(self.limit).map(|kept| kept.row).collect();
        Found { rows, matches: count, searched, index: None, interval_index: None, next_part }
    }
}

/// What only the other crates of Hollowcast need.
#[doc(hidden)]
impl<'s> Query<'s> {
    /// As [`Query::and`]. The test also gets the record in the form that the query has read, plain or unpacked.
    pub fn and_record(mut self, test: impl Fn(Row<'s>, StructReader<'_>) -> bool + Send + Sync + 's) -> Self {
        self.tests.push(Box::new(test));
        self
    }

    /// Stops testing records as soon as `asker` has been dropped. The answer then lacks matches.
    pub fn asked_by(self, asker: &'s Weak<()>) -> Self {
        Self { asker: Some(asker), ..self }
    }

    /// As [`Query::find`], but on the calling thread and without any pool. Returns `None` unless the key or an
    /// index leaves at most `most_candidates` records, or indexes count the matches.
    pub fn find_among_few(&self, most_candidates: usize) -> Result<Option<Found<'s>>> {
        self.candidates(most_candidates).map(|few| self.among(few, Self::search_few)).transpose()
    }

    /// Returns the names of the types to which `conditions` follow references.
    #[must_use]
    pub fn types_reached(schema: &Schema, record_type: TypeIndex, conditions: &[Condition]) -> Vec<String> {
        let record = schema.record_type(record_type);
        let paths =
            conditions.iter().filter_map(|it| Path::follow(schema, record, it.compared(schema, record)).ok());
        let references = paths.flat_map(|path| path.crossed);
        references.map(|reference| schema.record_type(reference.target).name.clone()).collect()
    }
}

/// Returns a test that accepts all rows if there is no comparison.
fn holds_if_any(comparison: Option<RowComparison>) -> impl Fn(Row<'_>) -> bool + Copy {
    #[inline(always)]
    move |row| comparison.is_none_or(|comparison| comparison.holds(row.reader()))
}
