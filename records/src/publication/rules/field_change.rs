//! The rule that a field changes in few records.

use std::str::FromStr;

use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{RangeValidator, Scope};
use hollowcast::producer::{Candidate, Finding, Limit, Validator};
use hollowcast::schema::{Logical, RecordType, Type};
use hollowcast::state::{Row, Table};
use hollowcast::{Result, Schema, State};
use serde_json::Value;

use super::offenders::{Excerpt, Offenders, shown};
use super::rule::{Rule, field_names, rule_as_text, split_type};
use super::tally::{Tally, judge_measures, measure};
use crate::filter::FilterError;
use crate::filter::values::FieldReader;
use crate::publication::{CountLimit, OptionsError};

pub(super) const NAME: &str = "field change";

/// Refuses a version in which a field changes in too many records: `price=20%`, or `Item:price=1000` for one type.
///
/// A percentage is of the records that both versions have. A new type or field passes. Only the changes of a cycle are read.
#[derive(Clone, Debug)]
pub struct MaxFieldChange {
    text: String,
    type_name: Option<String>,
    field: String,
    pub(super) limit: Limit,
}

rule_as_text!(MaxFieldChange);

impl FromStr for MaxFieldChange {
    type Err = FilterError;

    fn from_str(text: &str) -> Result<Self, FilterError> {
        let malformed = |expected| FilterError::Malformed { text: text.to_owned(), expected };
        let (type_name, rest) = split_type(text);
        let parts = rest
            .rsplit_once('=')
            .and_then(|(field, limit)| Some((field_names(field)?.try_into().ok()?, limit)));
        let ([field], limit): ([String; 1], _) =
            parts.ok_or_else(|| malformed("one field and a limit, as in price=20% or Item:price=1000"))?;
        let limit = limit
            .trim()
            .parse::<CountLimit>()
            .map_err(|_| malformed("a limit such as 20% or 1000 after the ="))?;
        Ok(Self { text: text.to_owned(), type_name, field, limit: limit.0 })
    }
}

impl Rule for MaxFieldChange {
    type Compiled = FieldReader;

    fn type_name(&self) -> Option<&str> {
        self.type_name.as_deref()
    }

    fn compile(&self, schema: &Schema, record: &RecordType) -> Result<FieldReader, FilterError> {
        let reader = FieldReader::new(schema, record, &self.field)?;
        let expected = "a type with a key, by which the records of two versions are matched";
        match record.key.is_empty() {
            true => Err(FilterError::Malformed { text: self.field.clone(), expected }),
            false => Ok(reader),
        }
    }
}

impl Validator for MaxFieldChange {
    fn name(&self) -> &'static str {
        NAME
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn can_compare_with(&self, pinned: &State, type_name: &str) -> bool {
        pinned
            .table(type_name)
            .is_some_and(|table| Excerpt::new(pinned.schema(), table, &[&self.field]).is_ok())
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        self.findings(candidate.after(), |table, reader| match table.is_empty() {
            true => Ok(None),
            false => Ok(self.finding(self.tally(candidate, table, reader)?)),
        })
    }

    fn judge_unchanged(&self, newest: &State) -> Vec<Finding> {
        self.findings(newest, |_, _| Ok(None))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Ranges(self)
    }
}

impl RangeValidator for MaxFieldChange {
    fn scanned_types(&self, schema: &Schema) -> Result<Vec<String>> {
        self.for_types(schema).map_err(OptionsError)?;
        Ok(Vec::new())
    }

    fn measure(&self, range: &Candidate<'_>) -> Result<Vec<u8>> {
        measure(self, range.after(), |table, reader| self.tally(range, table, reader))
    }

    fn judge_measures(&self, measures: &[&[u8]]) -> Vec<Finding> {
        judge_measures(measures, |tally| self.finding(tally))
    }
}

impl MaxFieldChange {
    fn tally(&self, candidate: &Candidate<'_>, table: &Table, reader: &FieldReader) -> Result<Tally> {
        let (before, after, field) = (candidate.before(), candidate.after(), &self.field);
        let old_table = before.table(table.name()).filter(|old| !old.is_empty());
        let older = old_table.and_then(|old| Excerpt::new(before.schema(), old, &[field]).ok());
        let Some((old_table, older)) = old_table.zip(older) else { return Ok(Tally::default()) };
        // A range can be empty although its type is not.
        if !have_same_key(before, after, table.name()) {
            let reason = format!(
                "the key changes, so the changes of {field} cannot be counted: omit the rule for this version"
            );
            return Ok(Tally { obstacle: Some(reason), ..Tally::default() });
        }
        let newer = Excerpt::new(after.schema(), table, &[field])?;
        let (mut changed, mut kept) = (Offenders::new(), table.len());
        let mut key = Vec::new();
        let has_same_schema = before.schema() == after.schema();
        for record in candidate.changes(table.name()) {
            let Some(new) = record.after() else { continue };
            // All records of a type that is replaced count as added, and may have another layout.
            let Some(old) = record.before().or_else(|| with_key_of(new, table, old_table, &mut key)) else {
                kept -= 1;
                continue;
            };
            let label = reader.label.as_ref();
            let has_same_json = || {
                Ok::<_, hollowcast::Error>(is_same_json(
                    older.values(old)?.get(),
                    newer.values(new)?.get(),
                    label,
                ))
            };
            let is_same = if (has_same_schema || record.before().is_some()) && !reader.has_structs {
                // A new label respells values, and JSON is stored as it came.
                reader.has_same_values([old, new])?
                    || label.is_some() && reader.value_type == Type::Text && has_same_json()?
            } else {
                has_same_json()?
            };
            if !is_same {
                changed.add(table, new, (old, new))?;
            }
        }
        let example = |(old, new)| Ok(format!("{} to {}", older.line(old)?, shown(newer.values(new)?.get())));
        Ok(Tally { offenders: changed.printed(example)?, compared: kept, obstacle: None })
    }

    fn finding(&self, tally: Tally) -> Option<Finding> {
        let Tally { offenders: changed, compared: kept, obstacle } = tally;
        let is_allowed = match self.limit {
            Limit::Records(most) => changed.count <= most,
            Limit::Percent(most) => changed.count == 0 || changed.count as f64 * 100.0 <= most * kept as f64,
        };
        if is_allowed {
            return obstacle.map(Finding::new);
        }
        let found = format!("{:.1} %", changed.count as f64 * 100.0 / kept as f64);
        let finding = Finding::new(format!("{} changes in too many records", self.field));
        let finding = finding.expected(format_args!("at most {} of {kept}", self.limit), found);
        Some(finding.records(changed.count, changed.examples().cloned()))
    }
}

/// Finds the record of `other` that has the key of a row of `table`. `key` is overwritten.
fn with_key_of<'o>(row: Row<'_>, table: &Table, other: &'o Table, key: &mut Vec<u8>) -> Option<Row<'o>> {
    key.clear();
    row.with_key(|record| table.keys().write_bytes(record, key)).ok()?;
    other.get_bytes(key)
}

fn is_same_json(older: &str, newer: &str, label: Option<&Logical>) -> bool {
    let read = serde_json::from_str::<Value>;
    older == newer
        || matches!((read(older), read(newer)), (Ok(older), Ok(newer)) if is_same(&older, &newer, label))
}

/// Compares values across a change of their type: 5 equals 5.0 and "5", an absent member equals null, and a text equals its spelling under `label`.
fn is_same(older: &Value, newer: &Value, label: Option<&Logical>) -> bool {
    match (older, newer) {
        (Value::Array(older), Value::Array(newer)) => {
            older.len() == newer.len()
                && older.iter().zip(newer).all(|(older, newer)| is_same(older, newer, label))
        }
        (Value::Object(left), Value::Object(right)) => {
            left.keys().chain(right.keys()).all(|name| is_same(&older[name], &newer[name], label))
        }
        (Value::Number(older), Value::Number(newer)) if older.is_f64() != newer.is_f64() => {
            older.as_f64() == newer.as_f64()
        }
        (Value::String(text), plain @ (Value::Number(_) | Value::Bool(_)))
        | (plain @ (Value::Number(_) | Value::Bool(_)), Value::String(text)) => {
            serde_json::from_str::<Value>(&text.to_lowercase())
                .is_ok_and(|read| !read.is_string() && is_same(&read, plain, label))
        }
        (Value::String(older), Value::String(newer)) if older != newer => label
            .filter(|label| **label != Logical::Json)
            .is_some_and(|label| label.normalized(older).is_ok_and(|older| older == *newer)),
        _ => older == newer,
    }
}

/// Tells whether both states have a type, with the same key fields.
fn have_same_key(before: &State, after: &State, name: &str) -> bool {
    let key_of = |state: &State| {
        let keys = state.table(name).filter(|table| !table.keys().is_keyless())?.keys();
        Some((state.schema().key_names(state.schema().find_type(name)?), keys.kinds().to_vec()))
    };
    key_of(before).is_some_and(|key| Some(key) == key_of(after))
}
