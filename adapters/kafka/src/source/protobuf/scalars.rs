//! Spells the values that contain no further fields: scalars, enums and times.

use std::fmt::Display;
use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast_records::ingest::Fault;

use super::super::message::{push_float, push_text};
use super::kinds::timestamp;
use super::types::{EnumType, Scalar};
use super::wire::Entry;

const SECOND_NS: i64 = 1_000_000_000;
/// The seconds of the years 1 to 9999, to which Protobuf limits a `Timestamp`.
const TIMESTAMP_SECONDS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

/// Appends a scalar as JSON. Without an entry, it is the default of its type.
pub(super) fn push_scalar(scalar: Scalar, entry: Option<&Entry<'_>>, out: &mut Vec<u8>) -> Result<(), Fault> {
    let (bytes, bits) = (entry.map_or(&[][..], |entry| entry.bytes), || entry.map_or(0, Entry::bits));
    match scalar {
        Scalar::Double => push_float(&format!("{:?}", f64::from_bits(bits())), out),
        Scalar::Float => push_float(&format!("{:?}", f32::from_bits(bits() as u32)), out),
        Scalar::Int32 => push_plain(bits() as i32, out),
        Scalar::Int64 => push_plain(bits() as i64, out),
        Scalar::UInt32 => push_plain(bits() as u32, out),
        Scalar::UInt64 => push_plain(bits(), out),
        Scalar::SInt32 => push_plain(unzigzag((bits() as u32).into()), out),
        Scalar::SInt64 => push_plain(unzigzag(bits()), out),
        Scalar::Bool => push_plain(bits() != 0, out),
        Scalar::String => push_text(text(bytes)?, out),
        Scalar::Bytes => push_bytes(bytes, out),
    }
    Ok(())
}

/// Returns the key of a map entry as text.
pub(super) fn map_key(scalar: Scalar, entry: Option<&Entry<'_>>) -> Result<String, Fault> {
    if scalar == Scalar::String {
        return text(entry.map_or(&[][..], |entry| entry.bytes)).map(str::to_owned);
    }
    let mut json = Vec::new();
    push_scalar(scalar, entry, &mut json)?;
    Ok(String::from_utf8(json).expect("JSON is UTF-8"))
}

pub(super) fn push_enum(symbols: &EnumType, entry: Option<&Entry<'_>>, out: &mut Vec<u8>) {
    let Some(number) = entry.map(|entry| entry.bits() as i32) else {
        return push_text(&symbols.names[0], out);
    };
    match symbols.name(number) {
        Some(name) => push_text(name, out),
        None => push_text(&number.to_string(), out),
    }
}

pub(super) fn push_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    out.extend_from_slice(STANDARD.encode(bytes).as_bytes());
    out.push(b'"');
}

pub(super) fn push_timestamp(seconds: i64, nanos: i32, out: &mut Vec<u8>) -> Result<(), Fault> {
    if !TIMESTAMP_SECONDS.contains(&seconds) || !(0..SECOND_NS).contains(&nanos.into()) {
        return Err(Fault::value("a valid timestamp in the years 1 to 9999", "a time out of range"));
    }
    let (count, mut text) = (i128::from(seconds) * i128::from(SECOND_NS) + i128::from(nanos), String::new());
    timestamp().spell(count, &mut text).expect("the calendar has these years");
    push_text(&text, out);
    Ok(())
}

pub(super) fn push_duration(seconds: i64, nanos: i32, out: &mut Vec<u8>) -> Result<(), Fault> {
    let nanos = i64::from(nanos);
    let is_valid = nanos.abs() < SECOND_NS && seconds.signum() * nanos.signum() >= 0;
    let count =
        seconds.checked_mul(SECOND_NS).and_then(|whole| whole.checked_add(nanos)).filter(|_| is_valid);
    let out_of_range = || Fault::value("a valid duration of at most 292 years", "a duration out of range");
    push_plain(count.ok_or_else(out_of_range)?, out);
    Ok(())
}

fn text(bytes: &[u8]) -> Result<&str, Fault> {
    str::from_utf8(bytes).map_err(|_| Fault::value("a string", "invalid UTF-8"))
}

fn push_plain(value: impl Display, out: &mut Vec<u8>) {
    write!(out, "{value}").expect("a number can be written to memory");
}

fn unzigzag(bits: u64) -> i64 {
    (bits >> 1) as i64 ^ -((bits & 1) as i64)
}
