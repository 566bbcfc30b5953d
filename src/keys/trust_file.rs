//! The trust file: for each dataset, its id and the public keys of its writers.

use std::collections::HashMap;
use std::fmt::Write;
use std::sync::Arc;

use ed25519_dalek::VerifyingKey;
use toml::de::{DeTable, DeValue};

use super::PublicKey;
use crate::identifiers::{DatasetId, Sequence};

/// The tables by the names of their datasets; `None` for a dataset that may be unsigned.
pub(super) struct TrustFile(pub(super) HashMap<String, Option<Arc<Trusted>>>);

/// What the trust file says about a signed dataset.
pub(crate) struct Trusted {
    pub(crate) id: DatasetId,
    pub(crate) min_entry: Sequence,
    /// The keys that may publish, with their names.
    pub(super) keys: Vec<(String, VerifyingKey)>,
}

impl Trusted {
    pub(crate) fn find(&self, key: PublicKey) -> Option<&(String, VerifyingKey)> {
        self.keys.iter().find(|(_, known)| *known.as_bytes() == key.0)
    }

    /// Returns the table of a trust file for the dataset called `name`.
    pub(crate) fn table(&self, name: &str) -> String {
        let key = |(name, key): &(String, VerifyingKey)| {
            format!("{} = \"{}\"", quoted(name), PublicKey(key.to_bytes()))
        };
        let keys: Vec<_> = self.keys.iter().map(key).collect();
        format!("[{}]\nid = \"{}\"\npublish = {{ {} }}\n", quoted(name), self.id, keys.join(", "))
    }
}

impl TrustFile {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        // The parser's own text quotes the line, which is a secret if the file is a private key.
        let tables = DeTable::parse(text).map_err(|error| {
            let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or_default();
            format!("line {}: {}", before.split('\n').count(), error.message())
        })?;
        let mut datasets = HashMap::new();
        for (name, table) in tables.get_ref() {
            let name: &str = name.get_ref();
            let table = table.get_ref().as_table();
            let table =
                table.ok_or_else(|| format!("{name} stands before the first table, such as [prices]"))?;
            let trusted = parse_table(table).map_err(|fault| format!("[{}]: {fault}", quoted(name)))?;
            datasets.insert(name.to_owned(), trusted.map(Arc::new));
        }
        if datasets.is_empty() {
            return Err("it lists no dataset".to_owned());
        }
        Ok(Self(datasets))
    }
}

fn parse_table(table: &DeTable<'_>) -> Result<Option<Trusted>, String> {
    let (mut id, mut min_entry, mut keys, mut is_unsigned) = (None, None, None, false);
    for (name, value) in table {
        let (name, value): (&str, _) = (name.get_ref(), value.get_ref());
        match name {
            "id" => id = Some(parse_id(value).ok_or("id must be a string of 32 hexadecimal digits")?),
            "min_entry" => {
                let number = value
                    .as_integer()
                    .and_then(|number| u64::from_str_radix(number.as_str(), number.radix()).ok());
                min_entry = Some(Sequence(number.ok_or("min_entry must be the number of a log entry")?));
            }
            "publish" => keys = Some(parse_keys(value)?),
            "unsigned" => is_unsigned = value.as_bool().ok_or("unsigned must be true or false")?,
            "operate" => return Err("the role operate is not supported; list its keys under publish".into()),
            _ => return Err(format!("{name} is unknown; expected id, publish, min_entry or unsigned")),
        }
    }
    match (is_unsigned, id, keys) {
        (true, None, None) if min_entry.is_none() => Ok(None),
        (true, ..) => Err("unsigned = true must stand alone".into()),
        (false, Some(id), Some(keys)) => {
            Ok(Some(Trusted { id, min_entry: min_entry.unwrap_or_default(), keys }))
        }
        (false, ..) => Err("expected both id and publish, or unsigned = true".into()),
    }
}

fn parse_id(value: &DeValue<'_>) -> Option<DatasetId> {
    let digits = value.as_str().filter(|digits| digits.len() == 32)?;
    Some(DatasetId(u128::from_str_radix(digits, 16).ok()?.to_be_bytes()))
}

fn parse_keys(value: &DeValue<'_>) -> Result<Vec<(String, VerifyingKey)>, String> {
    let keys = value.as_table().ok_or("publish must be a table such as { importer = \"MCowBQYD…\" }")?;
    let keys = keys.iter().map(|(name, text)| {
        let name: &str = name.get_ref();
        let key = text.get_ref().as_str().and_then(PublicKey::parse);
        let key = key.and_then(|key| VerifyingKey::from_bytes(&key.0).ok()).filter(|key| !key.is_weak());
        let fault =
            || format!("{name} is no public Ed25519 key; expected the middle line of `openssl pkey -pubout`");
        Ok((name.to_owned(), key.ok_or_else(fault)?))
    });
    keys.collect()
}

/// Returns `name` as a key of TOML.
fn quoted(name: &str) -> String {
    if !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter))
    {
        return name.to_owned();
    }
    let mut text = String::from('"');
    for letter in name.chars() {
        if letter.is_control() || "\"\\".contains(letter) {
            let _ = write!(text, "\\u{:04x}", u32::from(letter));
        } else {
            text.push(letter);
        }
    }
    text + "\""
}
