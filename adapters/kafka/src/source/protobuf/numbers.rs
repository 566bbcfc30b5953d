//! Remembers the field number of each column in the tags of a version.
//!
//! Messages carry numbers, while the dataset uses names. If a name moved to another number, all older messages would
//! silently give the column a default, or the values of another field.

use std::collections::BTreeMap;

use hollowcast::format::Tags;
use serde::{Deserialize, Serialize};

use super::super::kind::Kind;
use super::super::long_tag;

/// Followed by a number. The values of these tags are the parts of one JSON text.
const NUMBERS_TAG: &str = "kafka.numbers.";

/// By record type.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Numbers(BTreeMap<String, TypeNumbers>);

/// By the dotted names of the columns.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct TypeNumbers {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    key: BTreeMap<String, u32>,
    value: BTreeMap<String, u32>,
}

impl Numbers {
    pub(super) fn of(tags: &Tags) -> Self {
        serde_json::from_str(&long_tag::read(tags, NUMBERS_TAG)).unwrap_or_default()
    }

    pub(super) fn tags(&self) -> Tags {
        long_tag::parts(NUMBERS_TAG, &serde_json::to_string(self).expect("all keys are texts"))
    }

    /// Adds a type with the kinds of its keys and values. It keeps the numbers that `earlier` has for removed columns,
    /// because their fields stay in the dataset. Fails if a column has changed its number.
    pub(super) fn add(
        &mut self,
        type_name: &str,
        (key, value): (Option<&Kind>, &Kind),
        earlier: &mut Self,
    ) -> Result<(), String> {
        let mut numbers = earlier.0.remove(type_name).unwrap_or_default();
        if let Some(key) = key {
            collect(key, "", &mut numbers.key)
                .map_err(|change| format!("in the key of {type_name}, {change}"))?;
        }
        collect(value, "", &mut numbers.value).map_err(|change| format!("in {type_name}, {change}"))?;
        self.0.insert(type_name.to_owned(), numbers);
        Ok(())
    }
}

fn collect(kind: &Kind, path: &str, numbers: &mut BTreeMap<String, u32>) -> Result<(), String> {
    match kind {
        Kind::List(element) => collect(element, &format!("{path}[]"), numbers),
        Kind::Map(values) => collect(values, &format!("{path}[].value"), numbers),
        _ => kind.members().iter().try_for_each(|field| {
            let column = if path.is_empty() { field.name.clone() } else { format!("{path}.{}", field.name) };
            if let Some(new) = field.number
                && let Some(old) = numbers.insert(column.clone(), new).filter(|old| *old != new)
            {
                return Err(format!("the field {column} has changed its number from {old} to {new}"));
            }
            collect(&field.kind, &column, numbers)
        }),
    }
}
