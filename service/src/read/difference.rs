//! The difference between two versions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

use hollowcast::internal::prelude::*;
use hollowcast::state::{Row, State};
use hollowcast::tools::json::{FieldComparison, FieldDifference};
use hollowcast::tools::{Comparison, RecordPair};
use hollowcast_records::{Field, RecordKey, record_json, sort_key};

use super::ReadError;
use super::answers::{Change, ChangeCounts, Difference, FieldCount, KeyedChange, TypeDifference};
use super::budget::{ANSWERS, Charge, WORK};
use super::prepared::Prepared;

/// How long the fields of changed records are compared. Afterwards, changes are only counted.
const PATIENCE: Duration = Duration::from_secs(2);
/// The same happens when so many records are kept as examples of the changed fields, which take about `EXAMPLE_BYTES`.
const MOST_EXAMPLES: usize = 100_000;
const EXAMPLE_BYTES: usize = 160;
/// How long a comparison waits for others to free that memory.
const WAIT: Duration = Duration::from_secs(5);

/// Compares all types of two versions, or only one. Returns at most `limit` records of each kind.
pub(super) fn between(
    older: &Prepared,
    newer: &Prepared,
    limit: usize,
    only: Option<&str>,
) -> Result<Difference, ReadError> {
    let (older, newer) = (&*older.state, &*newer.state);
    let comparison = Comparison::new(older, newer);
    let names: Vec<&str> =
        comparison.type_names().filter(|name| only.is_none_or(|only| only == *name)).collect();
    if let (Some(name), []) = (only, &names[..]) {
        let known = comparison.type_names().collect::<Vec<_>>().join(", ");
        return Err(ReadError::UnknownType { version: newer.version().0, name: name.to_owned(), known });
    }
    let fields = FieldComparison::new(older.schema(), newer.schema());
    let _examples = WORK.wait_for(MOST_EXAMPLES * EXAMPLE_BYTES, Instant::now() + WAIT)?;
    let (deadline, mut memory) = (Instant::now() + PATIENCE, ANSWERS.charge());
    let types = names.into_iter().map(|name| {
        let comparer =
            Comparer { older, newer, name, fields: &fields, limit, deadline, examples: AtomicUsize::new(0) };
        let (add, append) =
            (|all: &mut _, pair| comparer.add(all, pair), |all: &mut _, more| comparer.append(all, more));
        comparer.describe(comparison.fold(name, Found::default, add, append)?, &mut memory)
    });
    let types = types.collect::<Result<_, _>>()?;
    Ok(Difference { from: older.version().0, to: newer.version().0, types })
}

/// Compares the records of a type.
struct Comparer<'s> {
    older: &'s State,
    newer: &'s State,
    name: &'s str,
    fields: &'s FieldComparison,
    limit: usize,
    deadline: Instant,
    /// The number of records that all threads keep for the changed fields.
    examples: AtomicUsize,
}

/// The number of changes, and those that may be shown.
#[derive(Default)]
struct Found<'s> {
    counts: ChangeCounts,
    compared: u64,
    added: First<Row<'s>>,
    removed: First<Row<'s>>,
    /// The changes of each field.
    changed: BTreeMap<String, (u64, First<(Row<'s>, Row<'s>)>)>,
}

/// The first records by key.
struct First<R>(BTreeMap<Vec<u8>, R>);

impl<R> Default for First<R> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<R> First<R> {
    fn add(&mut self, key: &[u8], record: R, limit: usize) {
        if self.0.len() < limit {
            self.0.insert(key.to_vec(), record);
        } else if self.0.last_key_value().is_some_and(|(last, _)| key < &last[..]) {
            self.0.pop_last();
            self.0.insert(key.to_vec(), record);
        }
    }

    fn append(&mut self, other: Self, limit: usize) {
        other.0.into_iter().for_each(|(key, record)| self.add(&key, record, limit));
    }
}

impl<'s> Comparer<'s> {
    fn add(&self, found: &mut Found<'s>, pair: RecordPair<'s>) -> hollowcast::Result<()> {
        match pair {
            RecordPair::Added(row) => {
                found.counts.added += 1;
                found.added.add(&self.key(self.newer, row)?, row, self.limit);
            }
            RecordPair::Removed(row) => {
                found.counts.removed += 1;
                found.removed.add(&self.key(self.older, row)?, row, self.limit);
            }
            RecordPair::Changed(before, after) => {
                found.counts.changed += 1;
                if Instant::now() < self.deadline && self.examples.load(Relaxed) < MOST_EXAMPLES {
                    found.compared += 1;
                    let key = self.key(self.newer, after)?;
                    for field in self.differences(before, after)? {
                        let (count, first) = found.changed.entry(field.path).or_default();
                        *count += 1;
                        self.examples.fetch_add(usize::from(first.0.len() < self.limit), Relaxed);
                        first.add(&key, (before, after), self.limit);
                    }
                }
            }
        }
        Ok(())
    }

    fn append(&self, found: &mut Found<'s>, more: Found<'s>) {
        found.counts.added += more.counts.added;
        found.counts.removed += more.counts.removed;
        found.counts.changed += more.counts.changed;
        found.compared += more.compared;
        found.added.append(more.added, self.limit);
        found.removed.append(more.removed, self.limit);
        for (field, (count, first)) in more.changed {
            let (sum, all) = found.changed.entry(field).or_default();
            *sum += count;
            let examples = all.0.len() + first.0.len();
            all.append(first, self.limit);
            self.examples.fetch_sub(examples - all.0.len(), Relaxed);
        }
    }

    fn key(&self, state: &State, row: Row<'_>) -> hollowcast::Result<Vec<u8>> {
        sort_key(state.table(self.name).expect("a row belongs to a table of its state"), row)
    }

    fn differences(&self, before: Row<'_>, after: Row<'_>) -> hollowcast::Result<Vec<FieldDifference>> {
        let structure = |state: &State| {
            let schema = state.schema();
            schema.record_type(schema.find_type(self.name).expect("both schemas have the type")).structure
        };
        let (older, newer) = (structure(self.older), structure(self.newer));
        Ok(before.with_record(|before| {
            after.with_record(|after| self.fields.differences((older, before), (newer, after)))
        })?)
    }

    /// Chooses the records to show, and prints them.
    fn describe(&self, found: Found<'s>, memory: &mut Charge) -> Result<TypeDifference, ReadError> {
        let mut fields: Vec<_> = found.changed.into_iter().collect();
        fields.sort_by_key(|(_, (count, _))| *count);
        // A record with several changes is shown with the others that have its rarest change.
        let mut shown = BTreeSet::new();
        let by_rarity = fields.iter().flat_map(|(_, (_, first))| &first.0);
        let changed =
            by_rarity.filter(|(key, _)| shown.insert(*key)).take(self.limit).map(|(_, (before, after))| {
                let fields: Vec<_> = self.differences(*before, *after)?.into_iter().map(Field::new).collect();
                for field in &fields {
                    let values =
                        [&field.from, &field.to].into_iter().flatten().map(|value| value.get().len());
                    memory.add(size_of_val(field) + field.field.len() + values.sum::<usize>())?;
                }
                Ok(KeyedChange {
                    key: self.printed(self.newer, *after)?.0,
                    change: Change::Changed { fields },
                })
            });
        let changed = changed.collect::<Result<_, ReadError>>()?;
        let mut print = |state, rows: First<Row<'s>>, change: fn(_) -> Change| {
            let changes = rows.0.into_values().map(|row| {
                let (key, record) = self.printed(state, row)?;
                memory.add(key.len() + record.get().len())?;
                Ok(KeyedChange { key, change: change(record) })
            });
            changes.collect::<Result<_, ReadError>>()
        };
        let added = print(self.newer, found.added, |record| Change::Added { record })?;
        let removed = print(self.older, found.removed, |record| Change::Removed { record })?;
        let count = |(field, (records, _)): &(String, (u64, _))| FieldCount {
            field: field.clone(),
            records: *records,
        };
        Ok(TypeDifference {
            name: self.name.to_owned(),
            key: self.key_names(),
            counts: found.counts,
            compared: found.compared,
            fields: fields.iter().map(count).collect(),
            changed,
            added,
            removed,
        })
    }

    fn key_names(&self) -> Vec<String> {
        let mut schemas = [self.newer, self.older].map(State::schema).into_iter();
        let names = schemas.find_map(|schema| Some(schema.key_names(schema.find_type(self.name)?)));
        names.unwrap_or_default()
    }

    /// Returns the key and the JSON of a record.
    fn printed(
        &self,
        state: &State,
        row: Row<'_>,
    ) -> hollowcast::Result<(String, Box<serde_json::value::RawValue>)> {
        let is_newer = std::ptr::eq(state, self.newer);
        let printer = if is_newer { self.fields.newer() } else { self.fields.older() };
        let record = record_json(state.schema(), printer, self.name, row)?;
        Ok((RecordKey::of(state.schema(), self.name, &record).shown(), record))
    }
}
