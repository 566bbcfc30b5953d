//! Finds the records that can match, without a scan.

use std::ops::Bound::Included;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Type;
use hollowcast::state::{
    Index, IndexDefinition, IndexField, IndexValue, IntervalDefinition, IntervalIndex, Row, Search, Table,
};

use super::Operator::{self, AtLeast, AtMost, Equal, Greater, Less};
use super::comparison::{Comparison, Operand};
use super::containing::Enclosure;
use super::sort::Sort;
use super::term::{Next, Term, borrowed, index_value};

/// An index is used if it leaves at most one of so many records. Each of its rows costs a cache miss, while a scan
/// reads them in sequence.
const SELECTIVITY: usize = 16;
/// An index is also used if it leaves at most so many records.
const FEW: usize = 1000;
/// An index may leave up to so many records if a scan would be slow. This limits the memory for them.
const MANY: usize = 1 << 18;

type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;

/// The records that a query tests instead of all.
#[derive(Default)]
pub(super) struct Candidates<'s> {
    pub(super) rows: Vec<Row<'s>>,
    pub(super) index: Option<&'s IndexDefinition>,
    pub(super) interval_index: Option<&'s IntervalDefinition>,
    /// The number of all matches, if `rows` has only the first ones.
    pub(super) matches: Option<u64>,
    /// Whether all comparisons are known to hold for `rows`.
    pub(super) is_exact: bool,
}

/// Finds the candidates for some comparisons.
pub(super) struct Planner<'s, 'c> {
    pub(super) state: &'s State,
    pub(super) table: &'s Table,
    pub(super) comparisons: &'c [Comparison],
    /// An index that leaves more records than this is not used.
    pub(super) most: usize,
}

impl<'s, 'c> Planner<'s, 'c> {
    /// Returns at most one record if the comparisons give all `fields` of the key.
    pub(super) fn by_key(&self, fields: &[String]) -> Option<Candidates<'s>> {
        let mut key = Vec::new();
        for (field, kind) in fields.iter().zip(self.table.keys().kinds()) {
            match &self.on(field, &[Equal]).find(|known| !known.ignores_case)?.operand {
                Operand::Number { bits, .. } => key.extend(&bits.to_le_bytes()[..kind.width()?]),
                Operand::Bytes(bytes) => key.extend((bytes.len() as u32).to_le_bytes().iter().chain(bytes)),
                Operand::Null | Operand::Fraction { .. } => return Some(Candidates::default()),
            }
        }
        (!fields.is_empty())
            .then(|| Candidates { rows: Vec::from_iter(self.table.get_bytes(&key)), ..Candidates::default() })
    }

    /// Returns the first `limit` matches after a position and their ties, if all matches are one range of an index that
    /// has the order of `sort`. The others are counted without reading them.
    pub(super) fn in_order(&self, sort: &Sort, after: &[u8], limit: usize) -> Option<Candidates<'s>> {
        if self.comparisons.iter().any(Comparison::is_plain_beginning) {
            let ranges: Vec<_> = self.comparisons.iter().flat_map(Comparison::as_range).collect();
            return Planner { comparisons: &ranges, ..*self }.in_order(sort, after, limit);
        }
        let (field, is_descending) = sort.first().filter(|_| limit <= self.most)?;
        self.indexes().filter(|index| !index.follows_references()).find_map(|index| {
            let term = Term::new(index, self.comparisons.iter())?;
            let Term { equal, next: Next::Range([from, to]), .. } = &term else { return None };
            if index.fields()[equal.len()].name() != field
                || !self.comparisons.iter().all(|known| term.implies(known))
                || has_lists(index.fields())
            {
                return None;
            }
            let (from, to) = (borrowed(from), borrowed(to));
            let rows = || index.range(from, to).ok();
            // An index has NaN after all numbers, but it matches no range.
            let holds = |row: Row<'_>| {
                row.with_record(|record| self.comparisons.iter().all(|known| known.holds(record) == Ok(true)))
            };
            rows()?.next_back().is_none_or(holds).then_some(())?;
            let mut bytes = Vec::new();
            let start = sort.first_value(after, &mut bytes).map(|value| [&equal[..], &[value]].concat());
            let start = start.as_deref().map(Included);
            let ordered: Rows<'s> = match is_descending {
                true => Box::new(index.range(from, start.unwrap_or(to)).ok()?.rev()),
                false => Box::new(index.range(start.unwrap_or(from), to).ok()?),
            };
            let mut first = Vec::new();
            for (read, row) in ordered.enumerate() {
                if first.len() >= limit && first.last().is_none_or(|last| !sort.is_tie(*last, row)) {
                    break;
                }
                (read < self.most).then_some(())?;
                // The position may come from a query with other conditions, and lie outside of the range.
                let is_after = |record: StructReader<'_>| sort.is_after(self.table, row, record, after);
                if after.is_empty() || holds(row) && row.with_record(is_after) {
                    first.push(row);
                }
            }
            let (index, matches) = (Some(index.definition()), Some(index.count(from, to).ok()?));
            Some(Candidates { rows: first, index, matches, ..Candidates::default() })
        })
    }

    /// Returns exactly the matches if indexes answer all comparisons, or only their number if `counts_only`. Otherwise
    /// returns the records of the search that leaves the fewest. They include all matches.
    pub(super) fn by_index(
        &self,
        enclosure: Option<&Enclosure>,
        counts_only: bool,
    ) -> Option<Candidates<'s>> {
        let mut searches = self.searches();
        if let Some(at) = searches.iter().position(|(_, found)| found.is_exact) {
            let (search, found) = searches.swap_remove(at);
            if counts_only {
                return Some(Candidates { matches: Some(search.count()), ..found });
            }
            searches = vec![(search, found)];
        }
        let intervals = self.state.interval_indexes().iter();
        let intervals = intervals.filter(|index| index.definition().type_name() == self.table.name());
        let intervals = intervals.filter_map(|index| {
            let found = Candidates { interval_index: Some(index.definition()), ..Candidates::default() };
            Some((Box::new(self.search_intervals(index, enclosure)?.into_iter()) as Rows<'s>, found))
        });
        let others = searches
            .into_iter()
            .filter_map(|(search, found)| Some((Box::new(search.rows().ok()?) as Rows<'s>, found)));
        let (mut best, mut most) = (None, self.most);
        for (rows, found) in intervals.chain(others) {
            let rows: Vec<Row<'_>> = rows.take(most + 1).collect();
            if rows.len() <= most {
                most = rows.len();
                best = Some(Candidates { rows, ..found });
            }
        }
        best
    }

    /// Returns the searches that find all matches, each with what is known about its rows.
    ///
    /// The first one combines all terms that have one key. Each other term stands alone, because beside a narrow term
    /// it would still cost the time for all its rows.
    fn searches(&self) -> Vec<(Search<'s>, Candidates<'s>)> {
        let (keys, others): (Vec<_>, Vec<_>) =
            self.terms().into_iter().partition(|(term, _)| term.is_one_key());
        let groups = [&keys[..]].into_iter().chain(others.chunks(1));
        let searches = groups.filter_map(|terms| {
            let ((first, alone), rest) = terms.split_first()?;
            let search = rest.iter().try_fold(alone.clone(), |search, (term, _)| term.add_to(search))?;
            let narrowest = match rest {
                [] => first,
                _ => &terms.iter().rev().min_by_key(|(_, alone)| alone.count())?.0,
            };
            let is_implied =
                |known| terms.iter().any(|(term, _)| term.implies(known) && !term.may_reach_nan());
            let (index, is_exact) =
                (Some(narrowest.index.definition()), self.comparisons.iter().all(is_implied));
            Some((search, Candidates { index, is_exact, ..Candidates::default() }))
        });
        searches.collect()
    }

    /// Returns the terms that the indexes accept, each with a search for it alone. If a field has several comparisons,
    /// each of them gets its turn.
    fn terms(&self) -> Vec<(Term<'s, 'c>, Search<'s>)> {
        let mut terms: Vec<(Term<'s, 'c>, _)> = Vec::new();
        for (at, first) in self.comparisons.iter().enumerate() {
            let (before, rest) = self.comparisons.split_at(at);
            if at > 0 && before.iter().all(|known| known.field != first.field) {
                continue;
            }
            for term in self.indexes().filter_map(|index| Term::new(index, rest.iter().chain(before))) {
                if !terms.iter().any(|(known, _)| known.is_same(&term))
                    && let Some(alone) =
                        self.state.search(self.table.name()).ok().and_then(|all| term.add_to(all))
                {
                    terms.push((term, alone));
                }
            }
        }
        terms
    }

    /// Searches for the value that a network or prefix must contain, or that lies between the two fields. Returns `None` if there is none,
    /// or if no comparison gives the value of a field that must be equal.
    fn search_intervals(
        &self,
        index: &'s IntervalIndex,
        enclosure: Option<&Enclosure>,
    ) -> Option<Vec<Row<'s>>> {
        let ignores_case = index.definition().ignores_case();
        let (equal, fields) = index.fields().split_at(index.definition().equal_fields().len());
        let equal = equal.iter().map(|field| {
            let found = self.on(field.name(), &[Equal]).find(|known| known.suits_index(ignores_case))?;
            index_value(field, &found.operand).filter(|_| !field.is_in_list())
        });
        let equal = equal.collect::<Option<Vec<_>>>()?;
        let point = match fields {
            [only] => {
                let enclosure = enclosure.filter(|known| known.field == only.name());
                IndexValue::Text(&enclosure.filter(|known| ignores_case || !known.ignores_case)?.text)
            }
            [first, last] if !ignores_case && !has_lists(index.fields()) => {
                // A comparison rounds its value to a `Float32`, but an index of two types does not.
                let is_short = |field: &IndexField| *field.value_type() == Type::Float32;
                let beginning: &[_] =
                    if index.definition().excludes_start() { &[Less] } else { &[AtMost, Less] };
                let mut begins =
                    self.on(first.name(), beginning).filter(|_| is_short(first) == is_short(last));
                let reaching: &[_] =
                    if index.definition().excludes_end() { &[Greater] } else { &[AtLeast, Greater] };
                let ends = || self.on(last.name(), reaching);
                index_value(
                    first,
                    &begins.find(|begin| ends().any(|end| end.has_operand_of(begin)))?.operand,
                )?
            }
            _ => return None,
        };
        let mut rows: Vec<Row<'s>> = index.find_for(&equal, point).ok()?.take(self.most + 1).collect();
        (rows.len() <= self.most).then_some(())?;
        if has_lists(index.fields()) {
            // A record is found once for each matching element.
            rows.sort_unstable_by_key(Row::identity);
            rows.dedup_by_key(|row| row.identity());
        }
        Some(rows)
    }

    /// Iterates over the comparisons of a record's own `field` with one of `operators`.
    fn on(&self, field: &str, operators: &[Operator]) -> impl Iterator<Item = &'c Comparison> {
        self.comparisons.iter().filter(move |known| {
            known.field == field && !known.follows_references && operators.contains(&known.operator)
        })
    }

    fn indexes(&self) -> impl Iterator<Item = &'s Index> {
        let indexes = self.state.indexes().iter();
        indexes.filter(|index| index.definition().type_name == self.table.name() && !index.has_words())
    }
}

/// Returns the largest number of candidates that is better than a scan of `table`.
///
/// A scan is fastest if columns decide all `conditions` of the query, of which they can answer `by_columns`. If they
/// answer none, it has to read each record, as it would read a candidate.
pub(super) fn most_candidates(table: &Table, conditions: usize, by_columns: usize) -> usize {
    let selectivity = match by_columns {
        all if all == conditions => SELECTIVITY,
        0 => 2,
        _ => 4,
    };
    let records = table.len() as usize;
    (records / selectivity).clamp(FEW, MANY).max(records / SELECTIVITY)
}

fn has_lists(fields: &[IndexField]) -> bool {
    fields.iter().any(IndexField::is_in_list)
}
