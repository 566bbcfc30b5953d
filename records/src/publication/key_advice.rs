//! Suggests a key for a new type.

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;

use hollowcast::advice::{Message, Term};
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{FieldKind, Logical, Schema, StructIndex, Type};
use hollowcast::{Error, ErrorKind, Result};

use super::types::TypeInput;
use crate::ingest::{EncodeOptions, IDENTIFIERS, Order, encode_with, has_word, is_null_word};

/// The number of records that are examined, which bounds time and memory.
const MAX_RECORDS: usize = 100_000;

/// Number of columns, from the left, that are tried in a key.
const TRIED_COLUMNS: usize = 48;

/// The largest number of columns that advice adds to a key, or lists.
const ADVISED_COLUMNS: usize = 4;

/// Words in the names of integers that place a record in a series.
const POSITIONS: [&str; 12] = [
    "year", "quarter", "month", "week", "day", "hour", "date", "time", "from", "start", "sequence", "version",
];

/// Describes the columns of `input` that could be its key. `schema` has its type.
pub(super) fn key_advice(input: &TypeInput, schema: &Schema) -> Result<Message> {
    if input.has_only_types() {
        return Ok("a key can have several columns".into());
    }
    Ok(KeySample::of(input, schema, MAX_RECORDS)?.advice())
}

/// Advises a longer key, or another one, for a new type whose records repeat the given key.
pub(super) fn better_key(input: &TypeInput, schema: &Schema) -> Option<Message> {
    let sample = KeySample::of(input, schema, MAX_RECORDS).ok().filter(|it| it.distinct() == it.records)?;
    let columns = sample.best(&input.key).filter(|key| *key != input.key)?;
    Some(Message::new("; to keep all records, try ") + Term::Key { type_name: None, columns })
}

/// The values of the first records in the columns that could be in a key. Equal records count once.
pub(super) struct KeySample {
    columns: Vec<Candidate>,
    record_hashes: HashSet<u64>,
    fields: usize,
    pub(super) records: usize,
    pub(super) is_complete: bool,
    /// The words of the first record.
    pub(super) first: Vec<u64>,
}

struct Candidate {
    name: String,
    hashes: Vec<u64>,
    has_blanks: bool,
    /// Whether it seems to be a count or an amount. Such a column is unique only by chance.
    is_measure: bool,
}

impl KeySample {
    /// Reads up to `limit` records.
    pub(super) fn of(input: &TypeInput, schema: &Schema, limit: usize) -> Result<Self> {
        let index = input.index_in(schema)?;
        let structure = schema.record_type(index).structure;
        let mut names = leaves(schema, structure, 2);
        let fields = names.len();
        names.retain(|name| {
            input.field_in(schema, name).is_none_or(|field| field.label != Some(Logical::Json))
        });
        names.truncate(TRIED_COLUMNS);
        names.extend(input.key.iter().filter(|name| !names.contains(name)).cloned().collect::<Vec<_>>());
        let candidate = |(at, name): (usize, String)| {
            let is_measure = at > 0 && !has_word(&name, &IDENTIFIERS) && !has_word(&name, &POSITIONS);
            Candidate { name, hashes: Vec::new(), has_blanks: false, is_measure }
        };
        let columns =
            names.into_iter().enumerate().map(candidate).filter(|it| !it.name.contains(',')).collect();
        let (record_hashes, first, hasher) = (HashSet::new(), Vec::new(), RandomState::new());
        let sample =
            Mutex::new(Self { columns, record_hashes, fields, records: 0, is_complete: true, first });
        let add = |words: &[u64]| {
            let record = DynamicStruct::new(schema, structure, StructReader::root(words)?);
            let mut sample = sample.lock().expect("no thread panics");
            if sample.records == limit {
                sample.is_complete = false;
                return Err(Error::new(ErrorKind::Cancelled, "enough records were examined"));
            } else if sample.records == 0 {
                sample.first = words.to_vec();
            }
            sample.records += 1;
            if sample.record_hashes.insert(hasher.hash_one(words)) {
                sample.columns.retain_mut(|column| {
                    let value = record.get(&column.name).ok().flatten();
                    value.and_then(|value| column.add(value, &hasher, input)).is_some()
                });
            }
            Ok(())
        };
        let options = EncodeOptions { converts_to_text: true, ..EncodeOptions::default() };
        let result = encode_with(&input.sources, schema, index, Order::Lines, options, &|_| {}, add);
        let sample = sample.into_inner().expect("no thread panics");
        if sample.is_complete {
            result?;
        }
        Ok(sample)
    }

    pub(super) fn distinct(&self) -> usize {
        self.record_hashes.len()
    }

    /// Returns the key that fits best. If possible, it is the `given` one, or begins with it.
    pub(super) fn best(&self, given: &[String]) -> Option<Vec<String>> {
        let extended = (!given.is_empty()).then(|| self.extended(given)).flatten();
        extended
            .or_else(|| self.singles().first().map(|name| vec![(*name).to_owned()]))
            .or_else(|| self.extended(&[]))
    }

    fn advice(&self) -> Message {
        let scope = match self.records - self.distinct() {
            _ if !self.is_complete => format!(" in the first {} records", self.records),
            0 => String::new(),
            _ => ", except in repeated records".to_owned(),
        };
        match (self.singles().as_slice(), self.best(&[])) {
            (_, None) => "no single column identifies the records, and no likely combination does".into(),
            ([], Some(columns)) => {
                Message::new(format!("several columns together identify the records{scope}: try "))
                    + Term::Key { type_name: None, columns }
            }
            (names, _) => format!("these columns have unique values{scope}: {}", names.join(", ")).into(),
        }
    }

    /// Returns the columns that are keys on their own, with identifiers first.
    fn singles(&self) -> Vec<&str> {
        let unique =
            self.columns.iter().filter(|it| !it.has_blanks && !it.is_measure && self.is_unique(&[it]));
        let mut names: Vec<_> = unique.map(|column| column.name.as_str()).collect();
        names.sort_by_key(|name| !has_word(name, &IDENTIFIERS));
        names.truncate(ADVISED_COLUMNS);
        names
    }

    /// Adds columns to a key until it tells the records apart. Keys are usually on the left.
    fn extended(&self, given: &[String]) -> Option<Vec<String>> {
        let key = given.iter().map(|name| self.columns.iter().find(|column| column.name == *name));
        let mut key = key.collect::<Option<Vec<_>>>()?;
        // The second column may number the records of a group.
        let mut others = self.columns.iter().enumerate().filter(|(at, it)| {
            !it.is_measure
                || (*at == 1 && 2 * it.hashes.iter().collect::<HashSet<_>>().len() <= self.distinct())
        });
        while !self.is_unique(&key) {
            key.push(others.next()?.1);
        }
        for at in (given.len()..key.len()).rev() {
            let column = key.remove(at);
            if !self.is_unique(&key) {
                key.insert(at, column);
            }
        }
        // A key of all columns would leave nothing to look up.
        let added = key.len() - given.len();
        let is_useful = added == 0 || (added <= ADVISED_COLUMNS && (2..self.fields).contains(&key.len()));
        is_useful.then(|| key.iter().map(|column| column.name.clone()).collect())
    }

    fn is_unique(&self, key: &[&Candidate]) -> bool {
        let mut seen = HashSet::new();
        let hash =
            |row: usize| key.iter().fold(0_u64, |all, it| all.rotate_left(7).wrapping_add(it.hashes[row]));
        !key.is_empty() && (0..self.distinct()).all(|row| seen.insert(hash(row)))
    }
}

impl Candidate {
    /// Returns `None` for a value that rules the column out.
    fn add(&mut self, value: DynamicValue<'_>, hasher: &RandomState, input: &TypeInput) -> Option<()> {
        let hash = match value {
            // In a key, an empty cell is an empty text.
            DynamicValue::Null if !input.is_json() => return self.add(DynamicValue::Text(""), hasher, input),
            DynamicValue::Text(text) => {
                self.has_blanks |= text.is_empty();
                self.is_measure &= text.parse::<f64>().is_ok() || is_null_word(text) || text.is_empty();
                hasher.hash_one(text)
            }
            DynamicValue::Int(integer) => hasher.hash_one(integer),
            DynamicValue::UInt(integer) => hasher.hash_one(integer),
            DynamicValue::Bool(value) => hasher.hash_one(value),
            DynamicValue::Data(bytes) => hasher.hash_one(bytes),
            DynamicValue::Struct(group) => match group.as_optional()?.ok()? {
                DynamicValue::Null => return None,
                value => return self.add(value, hasher, input),
            },
            _ => return None,
        };
        self.hashes.push(hash);
        Some(())
    }
}

/// Returns the dotted names of the fields of a struct, down to `depth` levels below it.
fn leaves(schema: &Schema, structure: StructIndex, depth: usize) -> Vec<String> {
    let mut names = Vec::new();
    for field in &schema.structure(structure).fields {
        let name = field.shown_name();
        match &field.kind {
            FieldKind::Slot { value_type: Type::Struct(inner), .. } if depth > 0 => {
                // A wide struct must leave room for the fields after it.
                let inner = leaves(schema, *inner, depth - 1).into_iter().take(TRIED_COLUMNS / 2);
                names.extend(inner.map(|leaf| format!("{name}.{leaf}")));
            }
            _ => names.push(name.to_owned()),
        }
    }
    names
}
