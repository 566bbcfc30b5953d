//! Counts and shows the records that break a rule.

use hollowcast::advice::escaped;
use hollowcast::state::{Row, Table};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Result, Schema};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::filter::Selection;
use crate::{RecordKey, record_json, sort_key};

/// The number of records that a finding shows.
pub(super) const SHOWN_RECORDS: usize = 3;
/// The number of characters that a finding shows of a key, and of the values of a record.
const SHOWN_CHARACTERS: usize = 100;

/// Counts records and keeps those with the first keys, so that the same version always has the same finding.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Offenders<T> {
    pub(super) count: u64,
    first: Vec<(Vec<u8>, T)>,
}

impl<T> Offenders<T> {
    pub(super) fn new() -> Self {
        Self { count: 0, first: Vec::new() }
    }

    /// Counts a row of `table`, for which `example` may be kept.
    pub(super) fn add(&mut self, table: &Table, row: Row<'_>, example: T) -> Result<()> {
        self.count += 1;
        self.keep(sort_key(table, row)?, example);
        Ok(())
    }

    pub(super) fn and(mut self, other: Self) -> Self {
        self.count += other.count;
        other.first.into_iter().for_each(|(key, example)| self.keep(key, example));
        self
    }

    pub(super) fn examples(&self) -> impl Iterator<Item = &T> {
        self.first.iter().map(|(_, example)| example)
    }

    /// Turns the examples into texts.
    pub(super) fn printed(self, print: impl Fn(T) -> Result<String>) -> Result<Offenders<String>> {
        let first = self.first.into_iter().map(|(key, example)| Ok((key, print(example)?)));
        Ok(Offenders { count: self.count, first: first.collect::<Result<_>>()? })
    }

    fn keep(&mut self, key: Vec<u8>, example: T) {
        self.first.insert(self.first.partition_point(|(kept, _)| *kept < key), (key, example));
        self.first.truncate(SHOWN_RECORDS);
    }
}

/// Prints the fields of a rule.
pub(super) struct Excerpt<'s> {
    schema: &'s Schema,
    type_name: &'s str,
    printer: JsonPrinter,
    selection: Selection,
}

impl<'s> Excerpt<'s> {
    /// Fails if the type lacks a field.
    pub(super) fn new(schema: &'s Schema, table: &'s Table, fields: &[impl AsRef<str>]) -> Result<Self> {
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        let selection = Selection::new(schema, index, fields)?;
        Ok(Self { schema, type_name: table.name(), printer: JsonPrinter::new(schema), selection })
    }

    /// Returns the fields of a record as a JSON object.
    pub(super) fn values(&self, row: Row<'_>) -> Result<Box<RawValue>> {
        Ok(self.selection.apply(&self.record(row)?))
    }

    /// Returns the key and the fields for people: `17 {"price":0}`.
    pub(super) fn line(&self, row: Row<'_>) -> Result<String> {
        let key = RecordKey::of(self.schema, self.type_name, &self.record(row)?).shown();
        Ok(format!("{} {}", shown(&key), shown(self.values(row)?.get())))
    }

    fn record(&self, row: Row<'_>) -> Result<Box<RawValue>> {
        record_json(self.schema, &self.printer, self.type_name, row)
    }
}

/// Shortens and escapes a key or values.
pub(super) fn shown(text: &str) -> String {
    match text.char_indices().nth(SHOWN_CHARACTERS) {
        Some((end, _)) => escaped(&text[..end]).into_owned() + "…",
        None => escaped(text).into_owned(),
    }
}
