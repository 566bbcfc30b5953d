//! The records in which two versions differ, with their changed fields.

use std::collections::BTreeMap;

use hollowcast::internal::prelude::*;
use hollowcast::schema::{Schema, StructIndex};
use hollowcast::state::Row;
use hollowcast::tools::json::{FieldComparison, FieldDifference};
use hollowcast::tools::{Difference, RecordPair};
use hollowcast::{Result, State};
use rayon::prelude::*;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use crate::{Field, RecordKey, record_json, sort_key};

/// Describes the differences between two states.
pub struct Differences<'s> {
    older: &'s State,
    newer: &'s State,
    comparison: FieldComparison,
}

/// The difference of a record. Its JSON is a line of `hollowcast diff`.
#[derive(Serialize)]
pub struct RecordDifference<'d> {
    #[serde(rename = "type")]
    pub type_name: &'d str,
    /// `added`, `removed` or `changed`.
    pub change: &'static str,
    #[serde(serialize_with = "key_json")]
    pub key: RecordKey,
    /// The record, if it was added or removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<Box<RawValue>>,
    /// The fields that differ, if the record has changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fields: Option<Vec<Field>>,
}

/// Returns a line for each type, with its numbers of added, removed and changed records.
pub fn summary_text(differences: &[Difference<'_>]) -> String {
    let lines = differences.iter().map(|difference| {
        let (name, counts) = (difference.name, difference.counts());
        format!("{name}: {} added, {} removed, {} changed\n", counts.added, counts.removed, counts.changed)
    });
    lines.collect()
}

fn key_json<S: Serializer>(key: &RecordKey, serializer: S) -> Result<S::Ok, S::Error> {
    key.json().serialize(serializer)
}

impl<'s> Differences<'s> {
    #[must_use]
    pub fn new(older: &'s State, newer: &'s State) -> Self {
        Self { older, newer, comparison: FieldComparison::new(older.schema(), newer.schema()) }
    }

    /// Returns the records of a type that differ, sorted by key.
    pub fn by_key<'d>(&self, difference: &Difference<'d>) -> Result<Vec<RecordPair<'d>>> {
        let added = difference.added.iter().map(|row| RecordPair::Added(*row));
        let removed = difference.removed.iter().map(|row| RecordPair::Removed(*row));
        let changed = difference.changed.iter().map(|(older, newer)| RecordPair::Changed(*older, *newer));
        let all = added.chain(removed).chain(changed);
        let mut keyed =
            all.map(|pair| Ok((self.sort_key(difference.name, pair)?, pair))).collect::<Result<Vec<_>>>()?;
        keyed.sort_by(|(left, _), (right, _)| left.cmp(right));
        Ok(keyed.into_iter().map(|(_, pair)| pair).collect())
    }

    /// Describes a record of the type called `name`.
    pub fn describe<'d>(&self, name: &'d str, pair: RecordPair<'_>) -> Result<RecordDifference<'d>> {
        let (change, state, printer, row) = match pair {
            RecordPair::Added(row) => ("added", self.newer, self.comparison.newer(), row),
            RecordPair::Removed(row) => ("removed", self.older, self.comparison.older(), row),
            RecordPair::Changed(_, row) => ("changed", self.newer, self.comparison.newer(), row),
        };
        let record = record_json(state.schema(), printer, name, row)?;
        let key = RecordKey::of(state.schema(), name, &record);
        let (record, fields) = match pair {
            RecordPair::Changed(before, after) => {
                (None, Some(self.fields(name, before, after)?.into_iter().map(Field::new).collect()))
            }
            _ => (Some(record), None),
        };
        Ok(RecordDifference { type_name: name, change, key, record, fields })
    }

    /// Returns the number of records that changed in each field, by the path of the field.
    pub fn field_counts(&self, difference: &Difference<'_>) -> Result<BTreeMap<String, u64>> {
        let add = |mut counts: BTreeMap<String, u64>, (path, records): (String, u64)| {
            *counts.entry(path).or_default() += records;
            counts
        };
        let parts = difference.changed.par_iter().try_fold(BTreeMap::new, |counts, (before, after)| {
            let fields = self.fields(difference.name, *before, *after)?;
            Ok(fields.into_iter().map(|field| (field.path, 1)).fold(counts, add))
        });
        parts.try_reduce(BTreeMap::new, |counts, more| Ok(more.into_iter().fold(counts, add)))
    }

    /// Returns the bytes by which a record is sorted.
    pub fn sort_key(&self, name: &str, pair: RecordPair<'_>) -> Result<Vec<u8>> {
        let (state, row) = match pair {
            RecordPair::Added(row) | RecordPair::Changed(_, row) => (self.newer, row),
            RecordPair::Removed(row) => (self.older, row),
        };
        sort_key(state.held(name).expect("a row belongs to a table of its state"), row)
    }

    /// Returns the fields in which two records of the type called `name` differ.
    pub fn fields(&self, name: &str, before: Row<'_>, after: Row<'_>) -> Result<Vec<FieldDifference>> {
        let (older, newer) =
            (structure_of(self.older.schema(), name), structure_of(self.newer.schema(), name));
        let fields = before.with_record(|before| {
            after.with_record(|after| self.comparison.differences((older, before), (newer, after)))
        });
        Ok(fields?)
    }
}

fn structure_of(schema: &Schema, name: &str) -> StructIndex {
    let index = schema.find_type(name).expect("a difference has a type of both schemas");
    schema.record_type(index).structure
}
