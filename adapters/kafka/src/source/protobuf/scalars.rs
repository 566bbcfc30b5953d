//! Spells the values that contain no further fields: scalars, enums and times.

use std::fmt::Display;
use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast_records::ingest::Fault;
use prost_reflect::{EnumDescriptor, Kind as ValueType, Value};

use super::super::message::{push_float, push_text};
use super::kinds::timestamp;

const SECOND_NS: i64 = 1_000_000_000;
/// The seconds of the years 1 to 9999, to which Protobuf limits a `Timestamp`.
const TIMESTAMP_SECONDS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

/// Appends a scalar or an enum as JSON.
pub(super) fn push_scalar(declared: &ValueType, value: &Value, out: &mut Vec<u8>) -> Result<(), Fault> {
    check_width(declared, value)?;
    match value {
        Value::I64(number) if declared.as_enum().is_some() => {
            push_text(&symbol(declared.as_enum().expect("it is an enum"), *number as i32), out);
        }
        Value::F64(number) => push_float(*number, out),
        Value::F32(number) => push_float(*number, out),
        Value::I32(number) => push_plain(number, out),
        Value::I64(number) => push_plain(number, out),
        Value::U32(number) => push_plain(number, out),
        Value::U64(number) => push_plain(number, out),
        Value::Bool(truth) => push_plain(truth, out),
        Value::String(text) => push_text(text, out),
        Value::Bytes(bytes) => push_bytes(bytes, out),
        Value::EnumNumber(_) | Value::Message(_) | Value::List(_) | Value::Map(_) => {
            unreachable!("the value is a scalar of the wide types")
        }
    }
    Ok(())
}

/// Refuses a varint that no writer of the declared type produces.
fn check_width(declared: &ValueType, value: &Value) -> Result<(), Fault> {
    let fits = match (declared, value) {
        (ValueType::Int32 | ValueType::Sint32 | ValueType::Enum(_), Value::I64(wide)) => {
            i32::try_from(*wide).is_ok()
        }
        (ValueType::Uint32, Value::U64(wide)) => u32::try_from(*wide).is_ok(),
        _ => true,
    };
    let found = "a wider one: if the writer has widened the field, update kafka.descriptor_set";
    if fits { Ok(()) } else { Err(Fault::value("an integer of 32 bits", found)) }
}

/// Returns the key of a map entry as text.
pub(super) fn map_key(declared: &ValueType, key: &Value) -> Result<String, Fault> {
    if let Some(text) = key.as_str() {
        return Ok(text.to_owned());
    }
    let mut json = Vec::new();
    push_scalar(declared, key, &mut json)?;
    Ok(String::from_utf8(json).expect("JSON is text"))
}

/// Returns the first name of a number, or its digits if it has no name.
pub(super) fn symbol(symbols: &EnumDescriptor, number: i32) -> String {
    let declared = symbols.enum_descriptor_proto();
    // The library returns any of several names.
    let name = if declared.options.as_ref().is_some_and(|options| options.allow_alias == Some(true)) {
        declared.value.iter().find(|value| value.number() == number).map(|value| value.name().to_owned())
    } else {
        symbols.get_value(number).map(|value| value.name().to_owned())
    };
    name.unwrap_or_else(|| number.to_string())
}

pub(super) fn push_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    out.extend_from_slice(STANDARD.encode(bytes).as_bytes());
    out.push(b'"');
}

pub(super) fn push_timestamp(seconds: i64, nanos: i64, out: &mut Vec<u8>) -> Result<(), Fault> {
    if !TIMESTAMP_SECONDS.contains(&seconds) || !(0..SECOND_NS).contains(&nanos) {
        return Err(Fault::value("a valid timestamp in the years 1 to 9999", "a time out of range"));
    }
    let (count, mut text) = (i128::from(seconds) * i128::from(SECOND_NS) + i128::from(nanos), String::new());
    timestamp().spell(count, &mut text).expect("the calendar has these years");
    push_text(&text, out);
    Ok(())
}

pub(super) fn push_duration(seconds: i64, nanos: i64, out: &mut Vec<u8>) -> Result<(), Fault> {
    let is_valid = (1 - SECOND_NS..SECOND_NS).contains(&nanos) && seconds.signum() * nanos.signum() >= 0;
    let count =
        seconds.checked_mul(SECOND_NS).and_then(|whole| whole.checked_add(nanos)).filter(|_| is_valid);
    let out_of_range = || Fault::value("a valid duration of at most 292 years", "a duration out of range");
    push_plain(count.ok_or_else(out_of_range)?, out);
    Ok(())
}

fn push_plain(value: impl Display, out: &mut Vec<u8>) {
    write!(out, "{value}").expect("a number can be written to memory");
}
