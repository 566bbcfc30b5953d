//! Finds the records that can match, without a scan.

use std::ops::Bound::{self, Excluded, Included};

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Type;
use hollowcast::state::{
    Index, IndexDefinition, IndexField, IndexKind, IndexValue, IntervalDefinition, IntervalIndex, Row, Table,
};

use super::Operator::{self, AtLeast, AtMost, BeginsWith, Equal, Greater, Less};
use super::comparison::{Comparison, Operand};
use super::containing::Enclosure;
use super::sort::Sort;

/// An index is used if it leaves at most one of so many records. Each of its rows costs a cache miss, while a scan
/// reads them in sequence.
const SELECTIVITY: usize = 16;
/// An index is also used if it leaves at most so many records.
const FEW: usize = 1000;
/// An index may leave up to so many records if a scan would be slow. This limits the memory for them.
const MANY: usize = 1 << 18;

type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;
type KeyBound<'c> = Option<Bound<Vec<IndexValue<'c>>>>;

/// The records that a query tests instead of all.
#[derive(Default)]
pub(super) struct Candidates<'s> {
    pub(super) rows: Vec<Row<'s>>,
    pub(super) index: Option<&'s IndexDefinition>,
    pub(super) interval_index: Option<&'s IntervalDefinition>,
    /// The number of all matches, if `rows` has only the first ones.
    pub(super) matches: Option<u64>,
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
        self.indexes().find_map(|index| {
            let at = index.fields().iter().position(|known| known.name() == field)?;
            let equal = index.fields()[..at].iter().map(|field| self.value(index, field, Equal));
            let equal = equal.collect::<Option<Vec<_>>>()?;
            let (from, to) = self.bounds(index, &equal);
            let used = at + usize::from(from.is_some()) + usize::from(to.is_some());
            let is_exact = |known: &Comparison| {
                known.ignores_case == (index.ignores_case() && known.has_plain_texts)
                    && index.fields()[..=at].iter().any(|field| field.name() == known.field)
            };
            if used != self.comparisons.len()
                || !self.comparisons.iter().all(is_exact)
                || has_lists(index.fields())
            {
                return None;
            }
            let [from, to] = limits(&equal, from, to)?;
            let (from, to) = (borrowed(&from), borrowed(&to));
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
            Some(Candidates { rows: first, index, interval_index: None, matches })
        })
    }

    /// Returns the records of the index that leaves the fewest. They include all matches.
    pub(super) fn by_index(&self, enclosure: Option<&Enclosure>) -> Option<Candidates<'s>> {
        let intervals = self.state.interval_indexes().iter();
        let intervals = intervals.filter(|index| index.definition().type_name() == self.table.name());
        let intervals = intervals.filter_map(|index| {
            Some((self.search_intervals(index, enclosure)?, index.fields(), None, Some(index.definition())))
        });
        let others = self
            .indexes()
            .filter_map(|index| Some((self.search(index)?, index.fields(), Some(index.definition()), None)));
        let (mut best, mut most) = (None, self.most);
        for (rows, fields, index, interval_index) in intervals.chain(others) {
            let rows: Vec<Row<'_>> = rows.take(most + 1).collect();
            if rows.len() <= most {
                most = rows.len();
                best = Some((fields, Candidates { rows, index, interval_index, matches: None }));
            }
        }
        let (fields, mut best) = best?;
        if has_lists(fields) {
            // A record is found once for each matching element.
            best.rows.sort_unstable_by_key(Row::identity);
            best.rows.dedup_by_key(|row| row.identity());
        }
        Some(best)
    }

    /// Searches by the values of the leading fields, and by a range or a beginning of the next one. Returns `None` if the index does not help.
    fn search(&self, index: &'s Index) -> Option<Rows<'s>> {
        // A key pairs the values of the same element, but two conditions can match different elements.
        let second_list = index.fields().iter().enumerate().filter(|(_, field)| field.is_in_list()).nth(1);
        let fields = second_list.map_or(index.fields(), |(at, _)| &index.fields()[..at]);
        let equal: Vec<_> = fields.iter().map_while(|field| self.value(index, field, Equal)).collect();
        if let Some(next) = fields.get(equal.len()).filter(|_| index.definition().kind == IndexKind::Sorted) {
            if let Some(beginning) = self.value(index, next, BeginsWith) {
                return Some(Box::new(index.starting_with(&[&equal[..], &[beginning]].concat()).ok()?));
            }
            let (from, to) = self.bounds(index, &equal);
            if let Some([from, to]) = limits(&equal, from, to) {
                return Some(Box::new(index.range(borrowed(&from), borrowed(&to)).ok()?));
            }
        }
        // A hash index refuses a search without all of its fields.
        Some(Box::new(index.find(&equal).ok().filter(|_| !equal.is_empty())?))
    }

    /// Searches for the value that a network or prefix must contain, or that lies between the two fields. Returns `None` if there is none,
    /// or if no comparison gives the value of a field that must be equal.
    fn search_intervals(&self, index: &'s IntervalIndex, enclosure: Option<&Enclosure>) -> Option<Rows<'s>> {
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
        let rows: Vec<Row<'s>> = index.find_for(&equal, point).ok()?.take(self.most + 1).collect();
        Some(Box::new(rows.into_iter()))
    }

    /// Returns the lower and the upper bound of the field after those that are `equal`.
    fn bounds(&self, index: &Index, equal: &[IndexValue<'c>]) -> (KeyBound<'c>, KeyBound<'c>) {
        let next = &index.fields()[equal.len()];
        let key = |operator| Some([equal, &[self.value(index, next, operator)?]].concat());
        let bound = |excluded, included| key(excluded).map(Excluded).or_else(|| key(included).map(Included));
        let from = bound(Greater, AtLeast);
        let to = bound(Less, AtMost).filter(|_| from.is_none() || !next.is_in_list());
        (from, to)
    }

    /// Returns the value with which `operator` compares a field of an index.
    fn value(&self, index: &Index, field: &IndexField, operator: Operator) -> Option<IndexValue<'c>> {
        let found =
            self.on(field.name(), &[operator]).find(|known| known.suits_index(index.ignores_case()))?;
        index_value(field, &found.operand)
    }

    /// Iterates over the comparisons of `field` with one of `operators`.
    fn on(&self, field: &str, operators: &[Operator]) -> impl Iterator<Item = &'c Comparison> {
        self.comparisons
            .iter()
            .filter(move |known| known.field == field && operators.contains(&known.operator))
    }

    fn indexes(&self) -> impl Iterator<Item = &'s Index> {
        self.state.indexes().iter().filter(|index| index.definition().type_name == self.table.name())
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

/// Returns the limits of the keys between two bounds, without nulls. Returns `None` without any bound.
fn limits<'c>(
    equal: &[IndexValue<'c>],
    from: KeyBound<'c>,
    to: KeyBound<'c>,
) -> Option<[Bound<Vec<IndexValue<'c>>>; 2]> {
    (from.is_some() || to.is_some()).then_some(())?;
    let from = from.unwrap_or_else(|| Excluded([equal, &[IndexValue::Null]].concat()));
    Some([from, to.unwrap_or_else(|| Included(equal.to_vec()))])
}

fn borrowed<T>(bound: &Bound<Vec<T>>) -> Bound<&[T]> {
    bound.as_ref().map(Vec::as_slice)
}

fn has_lists(fields: &[IndexField]) -> bool {
    fields.iter().any(IndexField::is_in_list)
}

fn index_value<'c>(field: &IndexField, operand: &'c Operand) -> Option<IndexValue<'c>> {
    Some(match operand {
        Operand::Null => IndexValue::Null,
        Operand::Number { text, .. } | Operand::Fraction { text, .. } => IndexValue::Text(text),
        Operand::Bytes(bytes) if *field.value_type() == Type::Data => IndexValue::Data(bytes),
        Operand::Bytes(bytes) => IndexValue::Text(str::from_utf8(bytes).ok()?),
    })
}
