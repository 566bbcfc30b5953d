//! Converts values to the bits of data fields, and cells to values.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::schema::{Logical, TimeUnit, Type};

use super::record::Target;
use crate::ingest::bytes::{Fault, shown};
use crate::ingest::rows::json_lines::{Integer, Number, Value};
use crate::ingest::rows::plain_duration;

impl Target<'_> {
    /// Returns the bits of `value` in a data field of type `value_type`.
    pub(super) fn bits(&self, value_type: &Type, value: Value<'_>) -> Result<u64, Fault> {
        let bits = match (value_type, value) {
            (Type::Enum(index), Value::Text(name)) => self.enumerant(*index, name),
            _ => field_bits(value_type, value),
        };
        bits.ok_or_else(|| self.misfit(value_type, value))
    }

    /// Returns the error about a value of another type.
    #[cold]
    pub(super) fn misfit(&self, value_type: &Type, value: Value<'_>) -> Fault {
        let enumerants = match value_type {
            Type::Enum(index) => &self.schema().enumeration(*index).enumerants[..],
            _ => &[],
        };
        misfit(value_type, enumerants, value)
    }
}

/// Converts a number as in a CSV file, for sources in other crates. `value_type` must be the type of a data field.
///
/// # Errors
///
/// Fails if the text is no number that the type can hold.
pub fn number_bits(value_type: &Type, text: &str) -> Result<u64, Fault> {
    let value = Number::parse(text).map_or(Value::Text(text), Value::Number);
    field_bits(value_type, value).ok_or_else(|| misfit(value_type, &[], value))
}

/// Like [`plain_bits`], but also takes `5.0` for an integer.
#[inline]
fn field_bits(value_type: &Type, value: Value<'_>) -> Option<u64> {
    plain_bits(value_type, value).or_else(|| match value {
        Value::Number(number) => plain_bits(value_type, Value::Number(number.whole()?)),
        _ => None,
    })
}

/// Returns the bits of `value` in a data field of type `value_type`, which is no enum; `None` for a value of another type.
pub(in super::super) fn plain_bits(value_type: &Type, value: Value<'_>) -> Option<u64> {
    match value_type {
        Type::Void => matches!(value, Value::Null).then_some(0),
        Type::Bool => {
            if let Value::Bool(value) = value {
                Some(u64::from(value))
            } else {
                None
            }
        }
        Type::Int8 => signed(value, 8),
        Type::Int16 => signed(value, 16),
        Type::Int32 => signed(value, 32),
        Type::Int64 => signed(value, 64),
        Type::UInt8 => unsigned(value, 8),
        Type::UInt16 => unsigned(value, 16),
        Type::UInt32 => unsigned(value, 32),
        Type::UInt64 => unsigned(value, 64),
        Type::Float32 => float32(value),
        Type::Float64 => float64(value),
        // A number is no name.
        Type::Enum(_) => None,
        Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => {
            unreachable!("a data field holds no pointer")
        }
    }
}

/// Returns the bits of a duration, which is a count of `unit` or a text such as `PT1M30S`.
pub(in super::super) fn duration_bits(value_type: &Type, unit: TimeUnit, text: &str) -> Result<u64, Fault> {
    plain_bits(value_type, Value::Text(plain_duration(text, unit).as_deref().unwrap_or(text)))
        .ok_or_else(|| Fault::value(expected_duration(unit), shown(text)))
}

/// Describes the durations that a field with `unit` takes.
pub(crate) fn expected_duration(unit: TimeUnit) -> String {
    let label = Logical::Duration(unit);
    format!(
        "a value that fits {label}, such as 90 or \"PT1M30S\", without months, years or a fraction of its unit"
    )
}

/// Returns the error about a value that is not of `value_type`. `enumerants` are the names of an enum.
#[cold]
pub(in super::super) fn misfit(value_type: &Type, enumerants: &[String], value: Value<'_>) -> Fault {
    let expected = describe(value_type, enumerants);
    match (value, value_type) {
        (Value::Null, _) => {
            Fault::value(format!("{expected}, because only optional fields may be null"), "null")
        }
        (Value::Number(number), Type::Float32 | Type::Float64) => {
            let expected = if number.is_integer() {
                format!("an integer that {value_type:?} represents exactly")
            } else {
                format!("a number in the range of {value_type:?}")
            };
            Fault::value(expected, value.describe())
        }
        _ => Fault::value(expected, value.describe()),
    }
}

fn describe(value_type: &Type, enumerants: &[String]) -> Cow<'static, str> {
    Cow::Borrowed(match value_type {
        Type::Void => "null",
        Type::Bool => "true or false",
        Type::Int8 => "an integer from -128 to 127",
        Type::Int16 => "an integer from -32768 to 32767",
        Type::Int32 => "an integer from -2147483648 to 2147483647",
        Type::Int64 => "an integer from -2^63 to 2^63 - 1",
        Type::UInt8 => "an integer from 0 to 255",
        Type::UInt16 => "an integer from 0 to 65535",
        Type::UInt32 => "an integer from 0 to 4294967295",
        Type::UInt64 => "an integer from 0 to 2^64 - 1",
        Type::Float32 => "a number (Float32)",
        Type::Float64 => "a number (Float64)",
        Type::Text => "a string",
        Type::Data => "a string with padded base64",
        Type::Struct(_) => "an object",
        Type::List(_) => "a list",
        Type::Enum(_) => {
            let some = enumerants.iter().take(20).map(String::as_str).collect::<Vec<_>>().join(", ");
            let more = if enumerants.len() > 20 { ", …" } else { "" };
            return Cow::Owned(format!("one of {some}{more}"));
        }
    })
}

/// Converts a cell to a value for a field of type `value_type`. An unsuitable cell becomes text, which the field refuses.
pub(in super::super) fn cell_value<'a>(value_type: &Type, cell: &'a str) -> Value<'a> {
    match (value_type, cell) {
        (Type::Text | Type::Data | Type::Enum(_), _) => Value::Text(cell),
        (_, "") => Value::Null,
        (Type::Bool, "true" | "True" | "TRUE") => Value::Bool(true),
        (Type::Bool, "false" | "False" | "FALSE") => Value::Bool(false),
        _ => Number::parse(cell).map_or(Value::Text(cell), Value::Number),
    }
}

/// Decodes base64.
pub(crate) fn bytes_of_base64(text: &str) -> Result<Vec<u8>, Fault> {
    let mut bytes = Vec::new();
    decode_base64(text, &mut bytes)?;
    Ok(bytes)
}

/// Decodes base64 and appends the bytes to `out`.
pub(super) fn decode_base64(text: &str, out: &mut Vec<u8>) -> Result<(), Fault> {
    STANDARD.decode_vec(text, out).map_err(|_| Fault::value("a string with padded base64", shown(text)))
}

/// Reads an integer from a number or a string.
fn integer(value: Value<'_>) -> Option<Integer> {
    match value {
        Value::Number(number) => number.integer(),
        Value::Text(text) => Number::parse(text)?.integer(),
        _ => None,
    }
}

fn signed(value: Value<'_>, width: u32) -> Option<u64> {
    let integer = integer(value)?;
    let most = 1 << (width - 1);
    let fits = if integer.negative { integer.magnitude <= most } else { integer.magnitude < most };
    let bits = if integer.negative { integer.magnitude.wrapping_neg() } else { integer.magnitude };
    fits.then_some(bits & (u64::MAX >> (64 - width)))
}

fn unsigned(value: Value<'_>, width: u32) -> Option<u64> {
    let integer = integer(value)?;
    (!integer.negative && integer.magnitude <= u64::MAX >> (64 - width)).then_some(integer.magnitude)
}

fn float32(value: Value<'_>) -> Option<u64> {
    let value = match value {
        Value::Number(number) => number.float32()?,
        // The conversion keeps NaN and infinities.
        Value::Text(text) => special(text).map(|it| it as f32).or_else(|| Number::parse(text)?.float32())?,
        _ => return None,
    };
    Some(u64::from(value.to_bits()))
}

fn float64(value: Value<'_>) -> Option<u64> {
    let value = match value {
        Value::Number(number) => number.float64()?,
        Value::Text(text) => special(text).or_else(|| Number::parse(text)?.float64())?,
        _ => return None,
    };
    Some(value.to_bits())
}

fn special(text: &str) -> Option<f64> {
    match text {
        "NaN" => Some(f64::NAN),
        "Infinity" => Some(f64::INFINITY),
        "-Infinity" => Some(f64::NEG_INFINITY),
        _ => None,
    }
}
