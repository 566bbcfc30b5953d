//! The error about a value that does not match its field.

use std::fmt::{self, Display};

use crate::error::{Classify, ErrorKind};
use crate::wire::{RecordBuilderError, WireError};

/// A value of a program that does not match its field in a record, or the reverse.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MappingError {
    /// The fields and list indexes that lead to the value, outermost first.
    path: Vec<String>,
    problem: String,
    kind: ErrorKind,
    /// The Rust struct and its field that has no value. The name of the struct is empty until that is known.
    pub(super) missing: Option<(&'static str, &'static str)>,
}

impl MappingError {
    pub(crate) fn new(problem: impl Display) -> Self {
        Self { path: Vec::new(), problem: problem.to_string(), kind: ErrorKind::Invalid, missing: None }
    }

    pub(crate) fn expected(expected: impl Display, found: impl Display) -> Self {
        Self::new(format_args!("expected {expected}, found {found}"))
    }

    pub(super) fn no_value() -> Self {
        Self::expected("a value", "none; check the name, or use an Option or #[serde(default)]")
    }

    /// Adds the field or list element that contains the value.
    pub(crate) fn within(mut self, name: impl Display) -> Self {
        self.path.insert(0, name.to_string());
        self
    }
}

impl Display for MappingError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.path.is_empty() {
            write!(out, "field {}: ", self.path.join("."))?;
        }
        out.write_str(&self.problem)
    }
}

impl std::error::Error for MappingError {}

impl Classify for MappingError {
    fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl From<WireError> for MappingError {
    fn from(error: WireError) -> Self {
        Self { kind: error.kind(), ..Self::new(error) }
    }
}

impl From<RecordBuilderError> for MappingError {
    fn from(error: RecordBuilderError) -> Self {
        Self::new(error)
    }
}

impl From<WireError> for Box<MappingError> {
    #[cold]
    fn from(error: WireError) -> Self {
        Self::new(error.into())
    }
}

impl From<RecordBuilderError> for Box<MappingError> {
    #[cold]
    fn from(error: RecordBuilderError) -> Self {
        Self::new(error.into())
    }
}

impl From<Box<MappingError>> for crate::Error {
    fn from(error: Box<MappingError>) -> Self {
        Self::from(*error)
    }
}

impl serde::ser::Error for MappingError {
    fn custom<T: Display>(problem: T) -> Self {
        Self::new(problem)
    }
}

impl serde::de::Error for MappingError {
    fn custom<T: Display>(problem: T) -> Self {
        Self::new(problem)
    }

    fn invalid_type(found: serde::de::Unexpected<'_>, expected: &dyn serde::de::Expected) -> Self {
        match found {
            serde::de::Unexpected::Unit => Self::expected(expected, "null; read it as an Option"),
            _ => Self::expected(expected, found),
        }
    }

    fn invalid_value(found: serde::de::Unexpected<'_>, expected: &dyn serde::de::Expected) -> Self {
        Self::expected(expected, found)
    }

    fn missing_field(name: &'static str) -> Self {
        Self { missing: Some(("", name)), ..Self::no_value().within(name) }
    }
}
