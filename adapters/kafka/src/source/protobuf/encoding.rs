//! Describes how a field turns the bits of a message into values, so that two descriptor sets can be compared.

use prost_reflect::prost_types::field_descriptor_proto::Type;
use prost_reflect::{EnumDescriptor, FieldDescriptor, Kind as ValueType, MessageDescriptor};

use super::types::{Form, map_entry, only_field};

/// The changes of a type after which all older messages still give the same numbers.
const WIDENINGS: [(&str, &str); 4] =
    [("int32", "int64"), ("uint32", "uint64"), ("uint32", "int64"), ("sint32", "sint64")];

#[derive(Debug, PartialEq)]
pub(in super::super) struct Encoding {
    /// Words such as `repeated sint32` or `map from string to enum`. Tags store them, so they must never change.
    pub(super) description: String,
    pub(super) symbols: Option<EnumDescriptor>,
}

impl Encoding {
    /// `path` has the messages around the field.
    pub(super) fn of_field(field: &FieldDescriptor, path: &[MessageDescriptor]) -> Self {
        if let Some((key, value)) = map_entry(field) {
            let key = Self::of_field(&key, path).description;
            return Self::of_field(&value, path).after(&format!("map from {key} to"));
        }
        let description = word(field.field_descriptor_proto().r#type());
        let single = match field.kind() {
            ValueType::Message(message) => Self::of_message(&message, description, path),
            other => Self { description, symbols: other.as_enum().cloned() },
        };
        if field.is_list() { single.after("repeated") } else { single }
    }

    /// `word` is `message` or `group`.
    pub(super) fn of_message(message: &MessageDescriptor, word: String, path: &[MessageDescriptor]) -> Self {
        // The name of a message is not on the wire. Its fields are compared one by one instead.
        let description = match (Form::of(message), path.iter().position(|outer| outer == message)) {
            (Form::Wrapper, _) => return Self::of_field(&only_field(message), path).after("wrapped"),
            (Form::Fields, Some(level)) => format!("recursive {word} of level {level}"),
            (Form::Fields, None) => word,
            _ => message.full_name().to_owned(),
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

/// Returns the name of a type as in a `.proto` file, or `enum`, `message` or `group`.
pub(super) fn word(value_type: Type) -> String {
    value_type.as_str_name().trim_start_matches("TYPE_").to_lowercase()
}
