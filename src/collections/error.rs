//! Errors of looking up elements by a schema that is known only at run time.

use crate::error::{Classify, ErrorKind};
use crate::schema::{Schema, Type};
use crate::wire::{DynamicValue, WireError};

/// An error of a set or map that is read without generated code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CollectionError {
    /// The record's words are malformed.
    #[error(transparent)]
    Words(#[from] WireError),
    /// The record has no such field.
    #[error("the record has no field {path}: use a field of its schema")]
    UnknownField {
        /// The dotted path that was requested.
        path: String,
    },
    /// The field is not a list.
    #[error("field {path} is not a list: read its value with `get`")]
    NotAList {
        /// The dotted path that was requested.
        path: String,
    },
    /// The field is a plain list.
    #[error("field {path} has no {annotation}: read it as a list, or add the annotation to the schema")]
    NotAnnotated {
        /// The dotted path that was requested.
        path: String,
        /// The missing annotation.
        annotation: &'static str,
    },
    /// The elements have another type than the value.
    #[error("cannot search for {found} among values of type {expected}: use a value of this type")]
    WrongType {
        /// Type of the elements, or of the key.
        expected: String,
        /// Type of the value.
        found: &'static str,
    },
    /// The enum has no value with this name.
    #[error("the enum {enumeration} has no value {name}: use one of its values")]
    UnknownEnumerant {
        /// The enum.
        enumeration: String,
        /// The name that was requested.
        name: String,
    },
    /// Sets and keys contain no null.
    #[error("cannot search for null: sets and keys of maps contain none")]
    Null,
}

impl CollectionError {
    #[cold]
    pub(super) fn wrong_type(schema: &Schema, value_type: &Type, wanted: DynamicValue<'_>) -> Self {
        let found = match wanted {
            DynamicValue::Null => "null",
            DynamicValue::Void => "a void",
            DynamicValue::Bool(_) => "a bool",
            DynamicValue::Int(_) | DynamicValue::UInt(_) => "an integer",
            DynamicValue::Float32(_) | DynamicValue::Float64(_) => "a float",
            DynamicValue::Text(_) => "a string",
            DynamicValue::Data(_) => "data",
            DynamicValue::Enum(_) => "an enum value",
            DynamicValue::Struct(_) => "a struct",
            DynamicValue::List(_) => "a list",
        };
        Self::WrongType { expected: schema.type_name(value_type), found }
    }
}

impl Classify for CollectionError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Words(error) => error.kind(),
            Self::UnknownField { .. } => ErrorKind::NotFound,
            _ => ErrorKind::Invalid,
        }
    }
}
