//! The difference between two versions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use hollowcast::state::{Row, State};
use hollowcast::tools::{Comparison, RecordPair};
use hollowcast_records::internal::describe::differences::Differences;
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::answers::{Change, ChangeCounts, Difference, FieldCount, KeyChange, KeyedChange, TypeDifference};
use super::worker::LONG_BYTES;
use super::{Charge, ReadError, View, Worker};

/// How long the fields of changed records are compared. Afterwards, changes are only counted.
const PATIENCE: Duration = Duration::from_secs(2);
/// The same happens when so many records are kept as examples of the changed fields.
const MOST_EXAMPLES: usize = 40_000;
/// The most memory that an example takes.
const EXAMPLE_BYTES: usize = LONGEST_KEY + 128;
/// Longer sort keys end in their hash, so that they take little memory and fit into an address.
const LONGEST_KEY: usize = 256;

/// Selects the records of a difference.
#[derive(Clone, Debug)]
pub(crate) struct Excerpt {
    /// Compares only this type.
    pub(crate) only: Option<String>,
    pub(crate) focus: Focus,
    /// The largest number of records of each kind and type.
    pub(crate) limit: usize,
    /// The records of a kind and type end with the one that reaches this size.
    pub(crate) bytes: usize,
}

/// The part of a difference that is described.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Focus {
    /// The first records of each kind, and the number of changes in each field.
    Overview,
    /// The records of one kind by key, behind [`TypeDifference::next`] of the page before.
    Kind(ChangeKind, Option<String>),
    /// The record with this key.
    Record(String),
}

/// What happened to a record.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ChangeKind {
    Changed,
    Added,
    Removed,
}

impl Excerpt {
    /// Returns the most memory that it takes to find the records.
    pub(super) fn work_bytes(&self) -> usize {
        match self.focus {
            Focus::Overview => MOST_EXAMPLES * EXAMPLE_BYTES,
            Focus::Kind(..) => LONG_BYTES,
            Focus::Record(_) => 0,
        }
    }
}

/// Compares all types of two versions, or only one.
pub(super) fn between(
    older: &View,
    newer: &View,
    excerpt: &Excerpt,
    worker: &Worker,
) -> Result<Difference, ReadError> {
    let (states, only) = ([older.state(), newer.state()], excerpt.only.as_deref());
    let comparison = Comparison::new(states[0], states[1]);
    let names: Vec<&str> =
        comparison.type_names().filter(|name| only.is_none_or(|only| only == *name)).collect();
    if let (Some(name), []) = (only, &names[..]) {
        let known = comparison.type_names().collect::<Vec<_>>().join(", ");
        return Err(ReadError::UnknownType { version: newer.version(), name: name.to_owned(), known });
    }
    let after = match &excerpt.focus {
        Focus::Kind(_, Some(after)) => Some(BASE64_URL_SAFE_NO_PAD.decode(after).map_err(|_| {
            ReadError::Invalid(format!("after: expected the value from the page before, found {after:?}"))
        })?),
        _ => None,
    };
    let records = Differences::new(states[0], states[1]);
    let (deadline, mut memory) = (Instant::now() + PATIENCE, Charge::default());
    let types = names.into_iter().map(|name| {
        let (after, examples) = (after.as_deref(), AtomicUsize::new(0));
        let comparer = Comparer { states, name, records: &records, excerpt, after, deadline, examples };
        let add = |all: &mut _, pair| worker.check().and_then(|()| comparer.add(all, pair));
        let append = |all: &mut _, more| comparer.append(all, more);
        let found = match &excerpt.focus {
            Focus::Record(key) => comparer.one(row_of(older, name, key)?, row_of(newer, name, key)?)?,
            _ => comparison.fold(name, Found::default, add, append)?,
        };
        comparer.describe(found, &mut memory)
    });
    let types = types.collect::<Result<_, ReadError>>()?;
    Ok(Difference { from: older.version(), to: newer.version(), types, _memory: Arc::new(memory) })
}

fn row_of<'s>(view: &'s View, type_name: &str, key: &str) -> Result<Option<Row<'s>>, ReadError> {
    let Ok((plan, table)) = view.version.find(type_name) else { return Ok(None) };
    Ok(table.get_bytes(&plan.key(key)?))
}

/// Compares the records of a type.
struct Comparer<'s> {
    /// The older and the newer state.
    states: [&'s State; 2],
    name: &'s str,
    records: &'s Differences<'s>,
    excerpt: &'s Excerpt,
    /// The sort key behind which the page begins.
    after: Option<&'s [u8]>,
    deadline: Instant,
    /// The number of records that all threads keep for the changed fields.
    examples: AtomicUsize,
}

/// The number of changes, and those that may be shown.
#[derive(Default)]
struct Found<'s> {
    counts: ChangeCounts,
    compared: u64,
    /// The number of records on this page and on the following ones.
    remaining: usize,
    /// The records by [`ChangeKind`].
    kinds: [First<RecordPair<'s>>; 3],
    /// The changes of each field.
    fields: BTreeMap<String, (u64, First<RecordPair<'s>>)>,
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
    fn one(&self, before: Option<Row<'s>>, after: Option<Row<'s>>) -> hollowcast::Result<Found<'s>> {
        let mut found = Found::default();
        match (before, after) {
            (Some(before), Some(after)) if !self.records.fields(self.name, before, after)?.is_empty() => {
                self.add(&mut found, RecordPair::Changed(before, after))?;
            }
            (Some(row), None) => self.add(&mut found, RecordPair::Removed(row))?,
            (None, Some(row)) => self.add(&mut found, RecordPair::Added(row))?,
            _ => {}
        }
        Ok(found)
    }

    fn add(&self, found: &mut Found<'s>, pair: RecordPair<'s>) -> hollowcast::Result<()> {
        let Excerpt { focus, limit, .. } = self.excerpt;
        let (kind, count) = match pair {
            RecordPair::Added(_) => (ChangeKind::Added, &mut found.counts.added),
            RecordPair::Removed(_) => (ChangeKind::Removed, &mut found.counts.removed),
            RecordPair::Changed(..) => (ChangeKind::Changed, &mut found.counts.changed),
        };
        *count += 1;
        match (focus, pair) {
            (Focus::Kind(wanted, _), _) if *wanted != kind => {}
            (Focus::Overview, RecordPair::Changed(before, after)) => {
                if Instant::now() < self.deadline && self.examples.load(Relaxed) < MOST_EXAMPLES {
                    found.compared += 1;
                    let key = self.key(pair)?;
                    for field in self.records.fields(self.name, before, after)? {
                        let (count, first) = found.fields.entry(field.path).or_default();
                        *count += 1;
                        self.examples.fetch_add(usize::from(first.0.len() < *limit), Relaxed);
                        first.add(&key, pair, *limit);
                    }
                }
            }
            _ => {
                let key = self.key(pair)?;
                if self.after < Some(&key[..]) {
                    found.remaining += 1;
                    found.kinds[kind as usize].add(&key, pair, *limit);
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
        found.remaining += more.remaining;
        for (all, first) in found.kinds.iter_mut().zip(more.kinds) {
            all.append(first, self.excerpt.limit);
        }
        for (field, (count, first)) in more.fields {
            let (sum, all) = found.fields.entry(field).or_default();
            *sum += count;
            let examples = all.0.len() + first.0.len();
            all.append(first, self.excerpt.limit);
            self.examples.fetch_sub(examples - all.0.len(), Relaxed);
        }
    }

    fn key(&self, pair: RecordPair<'_>) -> hollowcast::Result<Vec<u8>> {
        let key = self.records.sort_key(self.name, pair)?;
        Ok(if key.len() > LONGEST_KEY {
            [&key[..LONGEST_KEY], &Sha256::digest(&key)[..]].concat()
        } else {
            key
        })
    }

    /// Chooses the records to show, and prints them.
    fn describe(&self, found: Found<'s>, memory: &mut Charge) -> Result<TypeDifference, ReadError> {
        let mut fields: Vec<_> = found.fields.into_iter().collect();
        fields.sort_by_key(|(_, (count, _))| *count);
        // A record with several changes is shown with the others that have its rarest change.
        let mut shown = BTreeSet::new();
        let by_rarity =
            fields.iter().flat_map(|(_, (_, first))| &first.0).filter(|(key, _)| shown.insert(*key));
        let [changed, added, removed] = &found.kinds;
        let printed = [
            self.printed(by_rarity.chain(&changed.0), memory)?,
            self.printed(added.0.iter(), memory)?,
            self.printed(removed.0.iter(), memory)?,
        ];
        let next = match self.excerpt.focus {
            Focus::Kind(kind, _) if printed[kind as usize].len() < found.remaining => {
                found.kinds[kind as usize].0.keys().take(printed[kind as usize].len()).next_back()
            }
            _ => None,
        };
        let count = |(field, (records, _)): &(String, (u64, _))| FieldCount {
            field: field.clone(),
            records: *records,
        };
        let [changed, added, removed] = printed;
        let [older, newer] = self.states.map(|state| self.key_names(state));
        Ok(TypeDifference {
            name: self.name.to_owned(),
            key: newer.as_ref().or(older.as_ref()).cloned().unwrap_or_default(),
            key_change: older
                .zip(newer)
                .filter(|(from, to)| from != to)
                .map(|(from, to)| KeyChange { from, to }),
            counts: found.counts,
            compared: found.compared,
            fields: fields.iter().map(count).collect(),
            changed,
            added,
            removed,
            next: next.map(|key| BASE64_URL_SAFE_NO_PAD.encode(key)),
        })
    }

    /// Returns the fields of the key, if the state has the type.
    fn key_names(&self, state: &State) -> Option<Vec<String>> {
        let schema = state.schema();
        Some(schema.key_names(schema.find_type(self.name)?))
    }

    /// Prints records until there are as many as the excerpt allows.
    fn printed<'f>(
        &self,
        pairs: impl Iterator<Item = (&'f Vec<u8>, &'f RecordPair<'s>)>,
        memory: &mut Charge,
    ) -> Result<Vec<KeyedChange>, ReadError>
    where
        's: 'f,
    {
        let (mut printed, mut bytes) = (Vec::new(), 0);
        for (_, pair) in pairs.take(self.excerpt.limit) {
            let described = self.records.describe(self.name, *pair)?;
            let fields = described.fields.unwrap_or_default();
            let values = fields.iter().flat_map(|field| [&field.from, &field.to]).chain([&described.record]);
            let names = fields.iter().map(|field| size_of_val(field) + field.field.len());
            let size = values.flatten().map(|value| value.get().len()).chain(names).sum::<usize>();
            let key = described.key.shown();
            // The answer copies each change.
            memory.add(2 * (key.len() + size))?;
            bytes += size;
            let change = match (pair, described.record) {
                (RecordPair::Added(_), Some(record)) => Change::Added { record },
                (_, Some(record)) => Change::Removed { record },
                (_, None) => Change::Changed { fields },
            };
            printed.push(KeyedChange { key, change });
            if bytes >= self.excerpt.bytes {
                break;
            }
        }
        Ok(printed)
    }
}
