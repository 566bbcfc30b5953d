//! Some fields of printed records.

use std::collections::BTreeMap;

use hollowcast::schema::{Schema, TypeIndex};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

use super::FilterError;
use super::path::{Name, Path};

type Members<'a> = BTreeMap<String, &'a RawValue>;

/// Reduces records in JSON to some of their fields.
///
/// The result is flat, like a row of a table: `{"title":"Solaris","released.year":1972}`. A path through a list selects a list.
#[derive(Clone, Debug)]
pub struct Selection(Vec<(String, Vec<Name>)>);

impl Selection {
    /// Selects the fields at these dotted paths, in this order.
    pub fn new(
        schema: &Schema,
        record_type: TypeIndex,
        fields: &[impl AsRef<str>],
    ) -> Result<Self, FilterError> {
        let mut paths = Vec::new();
        for field in fields {
            let path = Path::find(schema, schema.record_type(record_type), field.as_ref())?;
            let names = (path.name(), path.names);
            if !paths.contains(&names) {
                paths.push(names);
            }
        }
        Ok(Self(paths))
    }

    /// Returns the selected fields of a record that [`record_json`](crate::record_json) has printed.
    #[must_use]
    pub fn apply(&self, record: &RawValue) -> Box<RawValue> {
        let members = serde_json::from_str(record.get()).unwrap_or_default();
        let fields = self.0.iter().map(|(path, names)| (path.clone(), Selected::of_members(&members, names)));
        serde_json::value::to_raw_value(&Object(fields.collect())).expect("all names are text")
    }
}

/// A JSON object whose members keep their order.
struct Object<'a>(Vec<(String, Selected<'a>)>);

impl Serialize for Object<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

#[derive(Serialize)]
#[serde(untagged)]
enum Selected<'a> {
    Null,
    Value(&'a RawValue),
    Key(String),
    List(Vec<Selected<'a>>),
}

impl<'a> Selected<'a> {
    fn of_members(members: &Members<'a>, names: &[Name]) -> Self {
        let within = |value: &&'a RawValue| Self::of_value(value, &names[1..]);
        match (names[0].is_of_entries, names[0].text.as_str()) {
            (true, "key") => Self::List(members.keys().cloned().map(Self::Key).collect()),
            (true, _) => Self::List(members.values().map(within).collect()),
            (false, name) => members.get(name).map_or(Self::Null, within),
        }
    }

    fn of_value(value: &'a RawValue, names: &[Name]) -> Self {
        if names.is_empty() {
            Self::Value(value)
        } else if let Ok(members) = serde_json::from_str(value.get()) {
            Self::of_members(&members, names)
        } else if let Ok(elements) = serde_json::from_str::<Vec<&RawValue>>(value.get()) {
            Self::List(elements.into_iter().map(|element| Self::of_value(element, names)).collect())
        } else {
            Self::Null
        }
    }
}
