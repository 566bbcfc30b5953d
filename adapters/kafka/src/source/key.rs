//! The key of a message, which is the key of its record: a tombstone has nothing else.

use hollowcast_records::ingest::json_lines::{Members, Value};
use xxhash_rust::xxh3::xxh3_128;

use super::message::push_text;

/// A column of a key.
pub(super) struct KeyPart {
    /// Empty for a key that is a single value.
    pub(super) name: String,
    pub(super) cell: String,
    pub(super) is_text: bool,
}

impl KeyPart {
    pub(super) fn new(name: &str, value: Value<'_>) -> Result<Self, String> {
        let cell = cell(value).ok_or_else(|| format!("{} cannot be part of a key", value.describe()))?;
        Ok(Self { name: name.to_owned(), cell: cell.to_owned(), is_text: matches!(value, Value::Text(_)) })
    }

    pub(super) fn all_of(members: Members<'_>) -> Result<Vec<Self>, String> {
        let parts =
            members.into_iter().map(|(name, value)| Self::new(name, value)).collect::<Result<Vec<_>, _>>()?;
        if parts.is_empty() { Err("the object is empty".to_owned()) } else { Ok(parts) }
    }

    pub(super) fn push_json(&self, out: &mut Vec<u8>) {
        if self.is_text { push_text(&self.cell, out) } else { out.extend(self.cell.bytes()) }
    }
}

pub(super) fn cell(value: Value<'_>) -> Option<&str> {
    match value {
        Value::Text(text) => Some(text),
        Value::Number(number) => Some(number.text()),
        Value::Bool(value) => Some(if value { "true" } else { "false" }),
        Value::Null | Value::List(_) | Value::Object(_) => None,
    }
}

/// Hashes a key. The id of its schema, spaces and the order of its members do not count.
pub(super) fn identity(key: &[KeyPart]) -> u128 {
    match key {
        [only] => xxh3_128(only.cell.as_bytes()),
        parts => {
            let hashes =
                parts.iter().map(|part| xxh3_128(format!("{}\0{}", part.name, part.cell).as_bytes()));
            hashes.fold(0, u128::wrapping_add)
        }
    }
}

/// Returns the parts of a key in the order of `columns`.
pub(super) fn arranged<'k>(key: &'k [KeyPart], columns: &[String]) -> Result<Vec<&'k KeyPart>, String> {
    let find = |column: &String| key.iter().find(|part| part.name == *column || part.name.is_empty());
    let parts = columns.iter().map(find).collect::<Option<Vec<_>>>();
    parts.filter(|_| key.len() == columns.len()).ok_or_else(|| {
        let names = key.iter().map(|part| part.name.as_str()).collect::<Vec<_>>().join(", ");
        let found =
            if names.is_empty() { "a single value".to_owned() } else { format!("the members {names}") };
        let advice =
            if key.len() == columns.len() { "; if a column was renamed, set source.fill" } else { "" };
        format!("expected a key with the columns {}, found {found}{advice}", columns.join(", "))
    })
}

/// Spells a key as `hollowcast get` takes it.
pub(super) fn text(parts: &[&KeyPart]) -> String {
    match parts {
        [only] => only.cell.clone(),
        parts => parts
            .iter()
            .map(|part| format!("\"{}\"", part.cell.replace('"', "\"\"")))
            .collect::<Vec<_>>()
            .join(","),
    }
}
