//! Passes a record to any serializer of serde, in the shape of its JSON.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::ser::{Error, Serialize, SerializeMap, Serializer};
use serde_json::value::RawValue;

use super::JsonError;
use crate::schema::{Logical, Type, is_compact_json};
use crate::wire::{DynamicList, DynamicStruct, DynamicValue, MAX_NESTING, WireError};

/// With `serde_json`, a record becomes the [JSON](crate::tools::json) of an export.
///
/// A field with the logical type `json` is passed as a `RawValue`, which keeps all digits. Binary formats get its text instead, and get bytes and
/// floats as they are.
impl Serialize for DynamicStruct<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        Labelled { value: Ok(DynamicValue::Struct(*self)), label: None, depth: 0 }.serialize(out)
    }
}

/// A value with the logical type of its field.
struct Labelled<'a> {
    value: Result<DynamicValue<'a>, WireError>,
    label: Option<&'a Logical>,
    /// The number of structs around the value. The pointers of a damaged record can form a cycle.
    depth: u32,
}

impl Serialize for Labelled<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        if self.depth > MAX_NESTING {
            return Err(S::Error::custom(JsonError::TooDeep));
        }
        let is_text = out.is_human_readable();
        match *self.value.as_ref().map_err(S::Error::custom)? {
            DynamicValue::Null | DynamicValue::Void => out.serialize_none(),
            DynamicValue::Bool(value) => out.serialize_bool(value),
            DynamicValue::Int(value) => out.serialize_i64(value),
            DynamicValue::UInt(value) => out.serialize_u64(value),
            DynamicValue::Float32(value) if value.is_finite() || !is_text => out.serialize_f32(value),
            DynamicValue::Float64(value) if value.is_finite() || !is_text => out.serialize_f64(value),
            DynamicValue::Float32(value) => out.serialize_str(not_finite(value.into())),
            DynamicValue::Float64(value) => out.serialize_str(not_finite(value)),
            DynamicValue::Text(text)
                if is_text && self.label == Some(&Logical::Json) && is_compact_json(text) =>
            {
                serde_json::from_str::<&RawValue>(text).map_err(S::Error::custom)?.serialize(out)
            }
            DynamicValue::Text(text) => out.serialize_str(text),
            DynamicValue::Data(bytes) if is_text => out.serialize_str(&STANDARD.encode(bytes)),
            DynamicValue::Data(bytes) => out.serialize_bytes(bytes),
            DynamicValue::Enum(value) => match value.name() {
                Some(name) => out.serialize_str(name),
                None => out.serialize_u16(value.value()),
            },
            DynamicValue::List(list) => self.list(list, out),
            DynamicValue::Struct(record) => match record.as_optional() {
                Some(value) => Self { value, ..*self }.serialize(out),
                // Some formats need the number of fields first.
                None => out.collect_map(self.fields(record).collect::<Vec<_>>()),
            },
        }
    }
}

impl<'a> Labelled<'a> {
    fn fields(&self, record: DynamicStruct<'a>) -> impl Iterator<Item = (&'a str, Self)> {
        let depth = self.depth + u32::from(!record.definition().is_group);
        record.fields().map(move |(field, value)| {
            (field.shown_name(), Self { value, label: record.label(field), depth })
        })
    }

    fn list<S: Serializer>(&self, list: DynamicList<'a>, out: S) -> Result<S::Ok, S::Error> {
        if self.label != Some(&Logical::Map) || !matches!(list.element_type(), Type::Struct(_)) {
            return out.collect_seq(list.iter().map(|value| Self { value, ..*self }));
        }
        let mut map = out.serialize_map(Some(list.len() as usize))?;
        for entry in list.iter() {
            let DynamicValue::Struct(entry) = entry.map_err(S::Error::custom)? else { continue };
            let mut fields = self.fields(entry).map(|(_, field)| field);
            let key = fields.next().map(|key| key.value).transpose().map_err(S::Error::custom)?;
            map.serialize_entry(
                if let Some(DynamicValue::Text(key)) = key { key } else { "" },
                &fields.next(),
            )?;
        }
        map.end()
    }
}

fn not_finite(value: f64) -> &'static str {
    match (value.is_nan(), value > 0.0) {
        (true, _) => "NaN",
        (_, true) => "Infinity",
        _ => "-Infinity",
    }
}
