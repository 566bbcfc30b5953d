//! Finds the records that can match, without a scan.

use std::ops::Bound::{self, Excluded, Included};

use hollowcast::State;
use hollowcast::schema::Type;
use hollowcast::state::{Index, IndexField, IndexKind, IndexValue, Row, Table};

use super::Operator;
use super::comparison::{Comparison, Operand};

/// An index is used if it leaves at most one of so many records. Each of its rows costs a cache miss, while a scan reads them in sequence.
const SELECTIVITY: usize = 16;
/// An index is also used if it leaves at most so many records.
const FEW: usize = 1000;

/// Returns at most one record if the comparisons give all `fields` of the key.
pub(super) fn by_key<'s>(
    table: &'s Table,
    fields: &[String],
    comparisons: &[Comparison],
) -> Option<Vec<Row<'s>>> {
    let mut key = Vec::new();
    for (field, kind) in fields.iter().zip(table.keys().kinds()) {
        match operand(comparisons, field, Operator::Equal)? {
            Operand::Number { bits, .. } => key.extend(&bits.to_le_bytes()[..kind.width()?]),
            Operand::Bytes(bytes) => key.extend((bytes.len() as u32).to_le_bytes().iter().chain(bytes)),
            Operand::Null => return Some(Vec::new()),
        }
    }
    (!fields.is_empty()).then(|| Vec::from_iter(table.get_bytes(&key)))
}

/// Returns the index that leaves the fewest records, and these records. They include all matches.
pub(super) fn by_index<'s>(
    state: &'s State,
    table: &Table,
    comparisons: &[Comparison],
) -> Option<(&'s Index, Vec<Row<'s>>)> {
    let (mut best, mut most) = (None, (table.len() as usize / SELECTIVITY).max(FEW));
    for index in state.indexes().iter().filter(|index| index.definition().type_name == table.name()) {
        let Some(rows) = search(index, comparisons) else { continue };
        let rows: Vec<Row<'_>> = rows.take(most + 1).collect();
        if rows.len() <= most {
            most = rows.len();
            best = Some((index, rows));
        }
    }
    let (index, mut rows) = best?;
    if index.fields().iter().any(IndexField::is_in_list) {
        // A record is found once for each matching element.
        let address = |row: &Row<'_>| row.reader().data_section().as_ptr();
        rows.sort_unstable_by_key(address);
        rows.dedup_by_key(|row| address(row));
    }
    Some((index, rows))
}

/// Searches by the values of the leading fields, and by a range or a beginning of the next one. Returns `None` if the index does not help.
fn search<'s>(
    index: &'s Index,
    comparisons: &[Comparison],
) -> Option<Box<dyn Iterator<Item = Row<'s>> + 's>> {
    // A key pairs the values of the same element, but two conditions can match different elements.
    let second_list = index.fields().iter().enumerate().filter(|(_, field)| field.is_in_list()).nth(1);
    let fields = second_list.map_or(index.fields(), |(at, _)| &index.fields()[..at]);
    let equal: Vec<_> = fields.iter().map_while(|field| value(comparisons, field, Operator::Equal)).collect();
    if let Some(next) = fields.get(equal.len()).filter(|_| index.definition().kind == IndexKind::Sorted) {
        let key = |operator| Some([&equal[..], &[value(comparisons, next, operator)?]].concat());
        if let Some(beginning) = key(Operator::BeginsWith) {
            return Some(Box::new(index.starting_with(&beginning).ok()?));
        }
        let bound = |excluded, included| key(excluded).map(Excluded).or_else(|| key(included).map(Included));
        let from = bound(Operator::Greater, Operator::AtLeast);
        let to = bound(Operator::Less, Operator::AtMost).filter(|_| from.is_none() || !next.is_in_list());
        if from.is_some() || to.is_some() {
            let from = from.unwrap_or_else(|| Excluded([&equal[..], &[IndexValue::Null]].concat()));
            let to = to.unwrap_or(Included(equal));
            return Some(Box::new(index.range(borrowed(&from), borrowed(&to)).ok()?));
        }
    }
    // A hash index refuses a search without all of its fields.
    Some(Box::new(index.find(&equal).ok().filter(|_| !equal.is_empty())?))
}

fn borrowed<T>(bound: &Bound<Vec<T>>) -> Bound<&[T]> {
    bound.as_ref().map(Vec::as_slice)
}

/// Returns the [`operand`] for a field of an index.
fn value<'c>(
    comparisons: &'c [Comparison],
    field: &IndexField,
    operator: Operator,
) -> Option<IndexValue<'c>> {
    Some(match operand(comparisons, field.name(), operator)? {
        Operand::Null => IndexValue::Null,
        Operand::Number { text, .. } => IndexValue::Text(text),
        Operand::Bytes(bytes) if *field.value_type() == Type::Data => IndexValue::Data(bytes),
        Operand::Bytes(bytes) => IndexValue::Text(str::from_utf8(bytes).ok()?),
    })
}

/// Returns the value with which `operator` compares `field`.
fn operand<'c>(comparisons: &'c [Comparison], field: &str, operator: Operator) -> Option<&'c Operand> {
    let found = comparisons
        .iter()
        .find(|known| known.field == field && known.operator == operator && known.suits_index());
    found.map(|comparison| &comparison.operand)
}
