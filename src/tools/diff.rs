//! Comparison of two states.

use std::sync::OnceLock;

use rayon::prelude::*;

use super::json::FieldComparison;
use crate::error::Result;
use crate::format::sections::changes::ChangeCounts;
use crate::schema::{Compatibility, StructIndex};
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};
use crate::wire::{gather, row_equals};

/// The records of one type that differ between two states.
pub struct Difference<'s> {
    /// Name of the type.
    pub name: &'s str,
    /// The records that only the newer state has.
    pub added: Vec<Row<'s>>,
    /// The records that only the older state has.
    pub removed: Vec<Row<'s>>,
    /// The older and the newer record of each key whose record has changed.
    pub changed: Vec<(Row<'s>, Row<'s>)>,
}

impl<'s> Difference<'s> {
    /// Returns the number of differences.
    #[must_use]
    pub fn counts(&self) -> ChangeCounts {
        ChangeCounts {
            added: self.added.len() as u64,
            removed: self.removed.len() as u64,
            changed: self.changed.len() as u64,
        }
    }

    /// Compares all types of two states, which can be any two versions.
    ///
    /// Looks up each record of one state in the other, in parallel. If a delta led from one to the other, this costs time proportional to the changes.
    /// If a field has stopped or resumed being populated, all records of its type are compared, because a 0 may have become null.
    /// A type that only one state has is empty in the other. Of a partial type, the parts are compared.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record.
    pub fn between(older: &'s State, newer: &'s State) -> Result<Vec<Self>> {
        let comparison = Comparison::new(older, newer);
        let empty = |name| Self { name, added: Vec::new(), removed: Vec::new(), changed: Vec::new() };
        let compare = |name| {
            let add = |found: &mut Self, pair| {
                found.add(pair);
                Ok(())
            };
            comparison.fold(name, || empty(name), add, Self::append)
        };
        comparison.type_names().map(compare).collect()
    }

    fn add(&mut self, pair: RecordPair<'s>) {
        match pair {
            RecordPair::Added(row) => self.added.push(row),
            RecordPair::Removed(row) => self.removed.push(row),
            RecordPair::Changed(older, newer) => self.changed.push((older, newer)),
        }
    }

    fn append(&mut self, mut other: Self) {
        self.added.append(&mut other.added);
        self.removed.append(&mut other.removed);
        self.changed.append(&mut other.changed);
    }
}

/// A record that differs between two states.
#[derive(Clone, Copy, Debug)]
pub enum RecordPair<'s> {
    /// Only the newer state has the record.
    Added(Row<'s>),
    /// Only the older state has the record.
    Removed(Row<'s>),
    /// The older and the newer record with the same key.
    Changed(Row<'s>, Row<'s>),
}

/// Compares two states. Unlike [`Difference::between`], it does not keep all differences in memory.
pub struct Comparison<'s> {
    older: &'s State,
    newer: &'s State,
    is_break: bool,
    /// Compares records whose equal words can have different meanings: across a break, or where a 0 is null on one side.
    by_fields: OnceLock<FieldComparison>,
}

impl<'s> Comparison<'s> {
    /// Compares two versions of a dataset.
    #[must_use]
    pub fn new(older: &'s State, newer: &'s State) -> Self {
        let is_break = matches!(older.schema().compatibility(newer.schema()), Compatibility::Break(_));
        Self { older, newer, is_break, by_fields: OnceLock::new() }
    }

    /// Returns the names of the types that either state has.
    pub fn type_names(&self) -> impl Iterator<Item = &'s str> + use<'s> {
        let (older, newer) = (self.older, self.newer);
        let names = newer.tables().iter().map(|table| table.name());
        names.chain(older.tables().iter().map(|table| table.name()).filter(|name| newer.held(name).is_none()))
    }

    /// Passes the differing records of a type to `add`, in parallel. Each thread adds them to values of `start`, which `append` then joins in order.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record, and the errors of `add`.
    pub fn fold<T: Send>(
        &self,
        name: &str,
        start: impl Fn() -> T + Send + Sync,
        add: impl Fn(&mut T, RecordPair<'s>) -> Result<()> + Send + Sync,
        append: impl Fn(&mut T, T) + Send + Sync,
    ) -> Result<T> {
        let (older, newer) = (Side::of(self.older, name), Side::of(self.newer, name));
        let (before, after) = (self.older.schema(), self.newer.schema());
        let by_fields = self.is_break || before.has_other_nulls(after, name);
        let has_defaults = after
            .structs()
            .iter()
            .any(|parent| parent.fields.iter().any(|field| after.default_message(parent, field).is_some()));
        if let (Some(older), Some(newer), false) = (older, newer, by_fields)
            && older.table.fingerprint() == newer.table.fingerprint()
        {
            return Ok(start());
        }
        let differ = |row: Row<'_>, other_row: Row<'_>, message: &mut Vec<u64>| -> Result<bool> {
            if !by_fields {
                message.clear();
                row.with_record(|record| gather(record, message))?;
                let is_equal = other_row.with_record(|other| row_equals(other, message));
                // A text that is left out has other words than one that states its default, but the same value.
                if is_equal || !has_defaults {
                    return Ok(!is_equal);
                }
            }
            let (Some(older), Some(newer)) = (older, newer) else { return Ok(true) };
            let fields = self.by_fields.get_or_init(|| FieldComparison::new(before, after));
            let found = other_row.with_record(|other| {
                row.with_record(|record| {
                    fields.differences((older.structure, other), (newer.structure, record))
                })
            });
            Ok(!found?.is_empty())
        };
        // Without a key, a record that reads differently is another record.
        let replaces = by_fields && newer.is_some_and(|newer| newer.table.keys().is_keyless());
        let written = |(row, other_row): (_, Option<_>)| match other_row.filter(|_| !replaces) {
            None => RecordPair::Added(row),
            Some(other_row) => RecordPair::Changed(other_row, row),
        };
        let is_replaced = |row: Row<'_>, newer_row: Row<'_>, message: &mut Vec<u64>| match replaces {
            true => differ(newer_row, row, message),
            false => Ok(false),
        };
        let written = unmatched(newer, older, !by_fields, &differ).map(|found| found.map(written));
        let removed = unmatched(older, newer, !replaces, &is_replaced);
        let removed = removed.map(|found| found.map(|(row, _)| RecordPair::Removed(row)));
        let folded = written.chain(removed).try_fold(&start, |mut all, pair| {
            add(&mut all, pair?)?;
            Ok(all)
        });
        folded.try_reduce(&start, |mut left, right| {
            append(&mut left, right);
            Ok(left)
        })
    }
}

/// A type of a state.
#[derive(Clone, Copy)]
struct Side<'s> {
    table: &'s Table,
    structure: StructIndex,
}

impl<'s> Side<'s> {
    fn of(state: &'s State, name: &str) -> Option<Self> {
        let schema = state.schema();
        let structure = schema.record_type(schema.find_type(name)?).structure;
        Some(Self { table: state.held(name)?, structure })
    }
}

/// Finds the rows of one table whose key is missing in the other table, or has a row that `differ`s there, with that row.
///
/// If it `skips_shared`, it does not look at the rows that both tables have in the same memory.
fn unmatched<'s: 'd, 'd>(
    from: Option<Side<'s>>,
    other: Option<Side<'s>>,
    skips_shared: bool,
    differ: &'d (impl Fn(Row<'s>, Row<'s>, &mut Vec<u64>) -> Result<bool> + Sync),
) -> impl ParallelIterator<Item = Result<(Row<'s>, Option<Row<'s>>)>> + 'd {
    let rows = from.into_par_iter().flat_map(move |Side { table, .. }| {
        table
            .par_rows_unlike(other.filter(|_| skips_shared).map(|other| other.table))
            .map(move |row| (table, row))
    });
    let unmatched =
        rows.map_init(Default::default, move |(message, key): &mut (Vec<_>, Vec<_>), (table, row)| {
            key.clear();
            row.with_key(|record| table.keys().write_bytes(record, key))?;
            let other_row = other.and_then(|other| other.table.get_bytes(key));
            let is_unmatched = other_row.map_or(Ok(true), |other_row| differ(row, other_row, message))?;
            Ok(is_unmatched.then_some((row, other_row)))
        });
    unmatched.filter_map(Result::transpose)
}
