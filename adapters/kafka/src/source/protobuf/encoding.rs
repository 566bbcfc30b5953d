//! Describes how a field turns the bits of a message into values, so that two descriptor sets can be compared.

use std::sync::Arc;

use super::types::{EnumType, FieldType, Form, MessageType, Scalar, ValueType};
use super::wire::WireType;

/// The changes of a type after which all older messages still give the same numbers.
const WIDENINGS: [(&str, &str); 4] =
    [("int32", "int64"), ("uint32", "uint64"), ("uint32", "int64"), ("sint32", "sint64")];

#[derive(Debug, PartialEq)]
pub(in super::super) struct Encoding {
    /// Words such as `repeated sint32` or `map from string to enum`. Tags store them, so they must never change.
    pub(super) description: String,
    pub(super) symbols: Option<Arc<EnumType>>,
}

impl Encoding {
    /// `path` has the messages around the field.
    pub(super) fn of_field(field: &FieldType, types: &[MessageType], path: &[usize]) -> Self {
        let of = |field: &FieldType| Self::of_value(&field.value, types, path);
        match field.map_entry(types) {
            Some(entry) => {
                of(&entry.fields[1]).after(&format!("map from {} to", of(&entry.fields[0]).description))
            }
            None if field.is_repeated => of(field).after("repeated"),
            None => of(field),
        }
    }

    pub(super) fn of_value(value: &ValueType, types: &[MessageType], path: &[usize]) -> Self {
        let description = match value {
            ValueType::Scalar(scalar, wire_type) => scalar_name(*scalar, *wire_type).to_owned(),
            ValueType::Enum(symbols) => {
                return Self { description: "enum".to_owned(), symbols: Some(Arc::clone(symbols)) };
            }
            ValueType::Message(index, wire_type) => {
                let message = &types[*index];
                let word = if *wire_type == WireType::Group { "group" } else { "message" };
                // The name of a message is not on the wire. Its fields are compared one by one instead.
                match (message.form, path.iter().position(|outer| outer == index)) {
                    (Form::Wrapper, _) => {
                        return Self::of_value(&message.fields[0].value, types, path).after("wrapped");
                    }
                    (Form::Fields | Form::MapEntry, Some(level)) => {
                        format!("recursive {word} of level {level}")
                    }
                    (Form::Fields | Form::MapEntry, None) => word.to_owned(),
                    _ => message.name.clone(),
                }
            }
        };
        Self { description, symbols: None }
    }

    fn after(self, words: &str) -> Self {
        Self { description: format!("{words} {}", self.description), ..self }
    }
}

/// Returns whether messages that were written with the description `old` give the same values with `new`.
pub(super) fn keeps_values(old: &str, new: &str) -> bool {
    let (old, new) = (old.split(' '), new.split(' '));
    old.clone().count() == new.clone().count()
        && old.zip(new).all(|(old, new)| old == new || WIDENINGS.contains(&(old, new)))
}

fn scalar_name(scalar: Scalar, wire_type: WireType) -> &'static str {
    match (scalar, wire_type) {
        (Scalar::Int32, WireType::Fixed32) => "sfixed32",
        (Scalar::Int64, WireType::Fixed64) => "sfixed64",
        (Scalar::UInt32, WireType::Fixed32) => "fixed32",
        (Scalar::UInt64, WireType::Fixed64) => "fixed64",
        (Scalar::Int32, _) => "int32",
        (Scalar::Int64, _) => "int64",
        (Scalar::UInt32, _) => "uint32",
        (Scalar::UInt64, _) => "uint64",
        (Scalar::SInt32, _) => "sint32",
        (Scalar::SInt64, _) => "sint64",
        (Scalar::Double, _) => "double",
        (Scalar::Float, _) => "float",
        (Scalar::Bool, _) => "bool",
        (Scalar::String, _) => "string",
        (Scalar::Bytes, _) => "bytes",
    }
}
