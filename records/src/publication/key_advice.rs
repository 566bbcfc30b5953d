//! Suggests a key for a new type.

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;

use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::schema::{Field, Schema};
use hollowcast::wire::StructReader;
use hollowcast::{Error, ErrorKind, Result};

use super::types::TypeInput;
use crate::ingest::{EncodeOptions, Order, encode_with};

/// The number of records that are examined, which bounds time and memory.
const MAX_RECORDS: usize = 100_000;

/// Describes the columns of `input` whose values are unique. `schema` has its type.
pub(super) fn key_advice(input: &TypeInput, schema: &Schema) -> Result<String> {
    if input.has_only_types() {
        return Ok("a key can have several columns".to_owned());
    }
    let index = input.index_in(schema)?;
    let structure = schema.record_type(index).structure;
    let columns = schema.structure(structure).fields.iter().map(|field| (field, HashSet::new())).collect();
    let unique = Mutex::new(UniqueColumns { columns, records: 0, hasher: RandomState::new() });
    let add = |words: &[u64]| {
        let record = DynamicStruct::new(schema, structure, StructReader::root(words)?);
        unique.lock().expect("no thread panics").add(record)
    };
    let options = EncodeOptions { converts_to_text: true, ..EncodeOptions::default() };
    let scope = match encode_with(&input.sources, schema, index, Order::Lines, options, &|_| {}, add)
        .map_err(Error::from)
    {
        Ok(()) => String::new(),
        Err(error) if error.kind() == ErrorKind::Cancelled => format!(" in the first {MAX_RECORDS} records"),
        Err(error) => return Err(error),
    };
    let columns = unique.into_inner().expect("no thread panics").columns;
    let names: Vec<_> = columns.iter().map(|(field, _)| field.shown_name()).collect();
    Ok(match names.is_empty() {
        true => "no single column has unique values, but a key can have several columns".to_owned(),
        false => format!("these columns have unique values{scope}: {}", names.join(", ")),
    })
}

/// The columns that can still be a key, with the hashes of their values.
struct UniqueColumns<'s> {
    columns: Vec<(&'s Field, HashSet<u64>)>,
    records: usize,
    hasher: RandomState,
}

impl UniqueColumns<'_> {
    /// Adds the values of a record. Cancels the search after [`MAX_RECORDS`].
    fn add(&mut self, record: DynamicStruct<'_>) -> Result<()> {
        if self.records == MAX_RECORDS {
            return Err(Error::new(ErrorKind::Cancelled, "enough records were examined"));
        }
        self.records += 1;
        self.columns.retain_mut(|(field, seen)| {
            let hash = record.value(field).ok().and_then(|value| key_hash(&self.hasher, value));
            hash.is_some_and(|hash| seen.insert(hash))
        });
        Ok(())
    }
}

/// Hashes a text or an integer. Other values are no useful keys.
fn key_hash(hasher: &RandomState, value: DynamicValue<'_>) -> Option<u64> {
    match value {
        DynamicValue::Text(text) => Some(hasher.hash_one(text)),
        DynamicValue::Int(integer) => Some(hasher.hash_one(integer)),
        DynamicValue::UInt(integer) => Some(hasher.hash_one(integer)),
        DynamicValue::Struct(group) => key_hash(hasher, group.as_optional()?.ok()?),
        _ => None,
    }
}
