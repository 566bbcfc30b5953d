//! Single values, and their conversion to the type that a dataset stores. A conversion is exact, or fails.

use std::borrow::Cow;
use std::fmt::{self, Display};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use smallvec::SmallVec;

use super::plan::{Form, Node};
use crate::schema::{Logical, Schema, Type};
use crate::wire::mapping::{MappingError, exact};

/// The values of a key or a search.
pub type Scalars<'v> = SmallVec<Scalar<'v>, 4>;

/// A value that is no list and no struct.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)]
pub enum Scalar<'v> {
    Null,
    Bool(bool),
    Integer(i128),
    Float32(f32),
    Float(f64),
    Text(Cow<'v, str>),
    Bytes(&'v [u8]),
    Decimal(String),
    Nanoseconds(i128),
}

impl Scalar<'_> {
    /// Converts the value to the kind that `node` stores. It stays as it is if that would change it.
    #[expect(clippy::float_cmp, reason = "only exact conversions are allowed")]
    pub(crate) fn stored_in(self, schema: &Schema, node: &Node) -> Self {
        let converted = match (&self, &node.value_type) {
            (Self::Text(name), Type::Enum(index)) => {
                let enumerants = &schema.enumeration(*index).enumerants;
                enumerants.iter().position(|known| known == name).map(|at| Self::Integer(at as i128))
            }
            (Self::Bytes(bytes), Type::Text) => Some(Self::Text(STANDARD.encode(bytes).into())),
            (Self::Decimal(text), Type::Text) => Some(Self::Text(text.clone().into())),
            (Self::Decimal(text), Type::Float64) => exact::float(text).map(Self::Float),
            (Self::Decimal(text), Type::Float32) => exact::float(text).map(Self::Float32),
            (Self::Decimal(text), _) => exact::integer(text).map(Self::Integer),
            (Self::Integer(value), Type::Text)
                if matches!(node.form, Form::Digits)
                    || node.label.as_ref().is_some_and(Logical::is_decimal) =>
            {
                Some(Self::Text(value.to_string().into()))
            }
            (Self::Float32(_), Type::Float32) | (Self::Float(_), Type::Float64) => None,
            (Self::Float32(value), Type::Float64) => Some(Self::Float(exact::widened(*value))),
            (Self::Float32(value), _) => exact::whole((*value).into()).map(Self::Integer),
            (Self::Float(value), Type::Float32) => {
                (value.is_nan() || f64::from(*value as f32) == *value).then_some(Self::Float32(*value as f32))
            }
            (Self::Float(value), _) => exact::whole(*value).map(Self::Integer),
            (Self::Nanoseconds(count), _) => match node.label {
                Some(Logical::Duration(unit)) => exact::units(*count, unit).map(Self::Integer),
                _ => None,
            },
            _ => None,
        };
        converted.unwrap_or(self)
    }

    /// Returns the error for a stored value that is no `T`.
    #[cold]
    pub(super) fn is_no<T: ?Sized>(&self) -> Box<MappingError> {
        let remedy = match self {
            Self::Null => {
                "publish the value, or if it may be missing, make the field an Option or give it #[serde(default)]"
            }
            _ => "correct the value, or give the field a type that holds it",
        };
        expected(std::any::type_name::<T>(), format_args!("{self}; {remedy}"))
    }
}

impl Display for Scalar<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => out.write_str("null"),
            Self::Bool(value) => value.fmt(out),
            Self::Integer(value) => value.fmt(out),
            Self::Float32(value) => write!(out, "{value:?}"),
            Self::Float(value) => write!(out, "{value:?}"),
            Self::Text(text) => write!(out, "{:?}", format!("{text:.60}")),
            Self::Bytes(_) => out.write_str("bytes"),
            Self::Decimal(text) => text.fmt(out),
            Self::Nanoseconds(count) => write!(out, "{count} ns"),
        }
    }
}

#[cold]
pub(super) fn problem(problem: impl Display) -> Box<MappingError> {
    Box::new(MappingError::new(problem))
}

#[cold]
pub(super) fn expected(expected: impl Display, found: impl Display) -> Box<MappingError> {
    Box::new(MappingError::expected(expected, found))
}

/// Refuses a value of a key or an index that reads as something else than is stored.
#[cold]
pub(super) fn missed(read: impl Display, stored: impl Display, remedy: &str) -> Box<MappingError> {
    problem(format_args!("a search for {read} would miss the record, which stores {stored}; {remedy}"))
}

/// Adds the field or list element that contains the value.
#[cold]
pub(super) fn within(mut error: Box<MappingError>, name: impl Display) -> Box<MappingError> {
    *error = error.within(name);
    error
}
