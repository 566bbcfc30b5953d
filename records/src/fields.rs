//! Text and JSON for records, keys and changed fields.

use std::collections::BTreeMap;

use hollowcast::Result;
use hollowcast::advice::escaped;
use hollowcast::internal::prelude::*;
use hollowcast::schema::{FieldPath, Schema};
use hollowcast::state::Row;
use hollowcast::tools::json::{FieldDifference, JsonPrinter};
use serde::Serialize;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::internal::describe::values::ValueChange;

/// A changed field. An unset member of a union has no value.
#[derive(Clone, Debug, Serialize)]
pub struct Field {
    /// The path of the field.
    pub field: String,
    /// The value before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Box<RawValue>>,
    /// The value after.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Box<RawValue>>,
}

impl Field {
    /// Converts a difference that the library found.
    #[must_use]
    pub fn new(difference: FieldDifference) -> Self {
        let raw = |value: Option<String>| value.map(raw_json);
        Self { field: difference.path, from: raw(difference.older), to: raw(difference.newer) }
    }

    /// Returns the change as lines of text. Of a list, only the elements that differ are shown.
    #[must_use]
    pub fn lines(&self) -> String {
        let mut lines = Vec::new();
        ValueChange::each(self, |change| lines.push(format!("    {}\n", escaped(&change.to_string()))));
        lines.concat()
    }
}

fn member<'j>(object: &'j RawValue, name: &str) -> Option<&'j RawValue> {
    serde_json::from_str::<BTreeMap<String, &RawValue>>(object.get()).ok()?.remove(name)
}

fn raw_json(text: String) -> Box<RawValue> {
    RawValue::from_string(text).expect("the library prints valid JSON")
}

/// Returns a record of the type called `name` as JSON.
///
/// # Errors
/// `Corrupt` for a malformed record.
pub fn record_json(
    schema: &Schema,
    printer: &JsonPrinter,
    name: &str,
    row: Row<'_>,
) -> Result<Box<RawValue>> {
    let index = schema.find_type(name).expect("a row has a type of its schema");
    let mut text = Vec::new();
    row.with_record(|record| printer.print(schema.record_type(index).structure, record, &mut text))?;
    Ok(raw_json(String::from_utf8(text).expect("JSON is text")))
}

/// The key of a record: the names and values of its fields. If the type has no key, the only value is the record, without a name.
pub struct RecordKey(Vec<(String, Value)>);

impl RecordKey {
    /// Returns the key of `record`, a printed record of the type called `name`.
    #[must_use]
    pub fn of(schema: &Schema, name: &str, record: &RawValue) -> Self {
        // A field with any JSON may have numbers and depths that no `Value` holds.
        let parsed =
            |json: &RawValue| serde_json::from_str(json.get()).unwrap_or_else(|_| Value::from(json.get()));
        let index = schema.find_type(name).expect("a record has a type of its schema");
        let record_type = schema.record_type(index);
        if record_type.key.is_empty() {
            return Self(vec![(String::new(), parsed(record))]);
        }
        // Names may contain dots, so a dotted path would be ambiguous.
        let value = |path: &FieldPath| {
            let steps = (1..=path.0.len()).map(|steps| FieldPath(path.0[..steps].to_vec()));
            let mut names = steps.map(|path| schema.field(record_type.structure, &path).shown_name());
            names.try_fold(record, member).map_or(Value::Null, parsed)
        };
        Self(schema.key_names(index).into_iter().zip(record_type.key.iter().map(value)).collect())
    }

    /// Returns the key as JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        match &self.0[..] {
            [(name, record)] if name.is_empty() => record.clone(),
            fields => Value::Object(fields.iter().cloned().collect()),
        }
    }

    /// Returns the key as `get` accepts it. A key of several fields is a CSV row.
    #[must_use]
    pub fn shown(&self) -> String {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let quoted = |text: String| match text.contains([',', '"', '\n', '\r']) {
            true if self.0.len() > 1 => format!("\"{}\"", text.replace('"', "\"\"")),
            _ => text,
        };
        self.0.iter().map(|(_, value)| quoted(text(value))).collect::<Vec<_>>().join(",")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn key(fields: &[(&str, Value)]) -> RecordKey {
        RecordKey(fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect())
    }

    #[test]
    fn a_key_is_shown_as_get_accepts_it() {
        assert_eq!(key(&[("icao", json!("Ehl, Tarter"))]).shown(), "Ehl, Tarter");
        let fields =
            [("d", json!(42)), ("c", json!("Ehl, Tarter")), ("b", json!("say \"hi\"")), ("a", json!("x"))];
        assert_eq!(key(&fields).shown(), "42,\"Ehl, Tarter\",\"say \"\"hi\"\"\",x");
        assert_eq!(key(&fields[2..]).json(), json!({"a": "x", "b": "say \"hi\""}));
        assert_eq!(key(&[("", json!({"a": 1}))]).json(), json!({"a": 1}));
    }
}
