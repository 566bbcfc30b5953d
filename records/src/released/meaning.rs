//! Converts single values of Parquet and Arrow to JSON, for programs that read these formats themselves.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, NaiveDateTime};
use serde::Serialize;

const MICROSECOND: i128 = 1000;
const MILLISECOND: i128 = 1000 * MICROSECOND;
const SECOND: i128 = 1000 * MILLISECOND;
const DAY: i128 = 86_400 * SECOND;

/// A value as it is stored.
#[derive(Clone, Copy)]
#[allow(missing_docs)]
pub enum Stored<B> {
    Bool(bool),
    Integer(i128),
    Float32(f32),
    Float64(f64),
    Bytes(B),
}

impl<B> Stored<B> {
    /// Converts an integer of any width.
    pub fn integer(value: impl Into<i128>) -> Self {
        Self::Integer(value.into())
    }
}

/// The meaning of the stored values of a column. Units are in nanoseconds.
#[derive(Clone, Copy)]
#[allow(missing_docs)]
pub enum Meaning {
    Plain,
    /// Floats whose values are not needed.
    AnyFloat,
    UInt32,
    UInt64,
    Text,
    Uuid,
    Decimal {
        scale: u8,
    },
    Date,
    Time {
        unit: i128,
    },
    Timestamp {
        unit: i128,
        is_utc: bool,
    },
}

impl Meaning {
    /// Appends a value as JSON. An error describes the value that no field can hold.
    pub fn write(self, value: Stored<impl AsRef<[u8]>>, out: &mut Vec<u8>) -> Result<(), String> {
        match (self, value) {
            (Self::AnyFloat, _) => out.extend_from_slice(b"0.0"),
            (Self::UInt32, Stored::Integer(bits)) => json(bits as u32, out),
            (Self::UInt64, Stored::Integer(bits)) => json(bits as u64, out),
            (Self::Text, Stored::Bytes(text)) => {
                json(str::from_utf8(text.as_ref()).map_err(|_| "invalid UTF-8")?, out);
            }
            (Self::Uuid, Stored::Bytes(bytes)) => json(uuid(bytes.as_ref()), out),
            (Self::Decimal { scale }, Stored::Integer(units)) => out.extend(decimal(units, scale)?.bytes()),
            (Self::Decimal { .. }, Stored::Bytes(units)) => self.write(big_endian(units.as_ref())?, out)?,
            (Self::Date, Stored::Integer(days)) => json(time(days, DAY)?.date().to_string(), out),
            (Self::Time { unit }, Stored::Integer(count)) if count == DAY / unit => json("24:00:00", out),
            (Self::Time { unit }, Stored::Integer(count)) => json(time(count, unit)?.time().to_string(), out),
            (Self::Timestamp { unit, is_utc }, Stored::Integer(count)) => {
                let (time, zone) = (time(count, unit)?, if is_utc { "Z" } else { "" });
                json(format!("{}T{}{zone}", time.date(), time.time()), out);
            }
            (_, Stored::Bool(value)) => json(value, out),
            (_, Stored::Integer(value)) => json(value, out),
            (_, Stored::Float32(value)) => float(value, out),
            (_, Stored::Float64(value)) => float(value, out),
            (_, Stored::Bytes(bytes)) => json(STANDARD.encode(bytes.as_ref()), out),
        }
        Ok(())
    }
}

fn json(value: impl Serialize, out: &mut Vec<u8>) {
    serde_json::to_writer(out, &value).expect("a scalar can be written to memory");
}

fn float(value: impl Serialize + Into<f64> + Copy, out: &mut Vec<u8>) {
    match value.into() {
        f64::INFINITY => json("Infinity", out),
        f64::NEG_INFINITY => json("-Infinity", out),
        wide if wide.is_nan() => json("NaN", out),
        _ => json(value, out),
    }
}

fn uuid(bytes: &[u8]) -> String {
    let hyphen = |at| if matches!(at, 4 | 6 | 8 | 10) { "-" } else { "" };
    bytes.iter().enumerate().map(|(at, byte)| format!("{}{byte:02x}", hyphen(at))).collect()
}

fn time(count: i128, unit: i128) -> Result<NaiveDateTime, &'static str> {
    let nanoseconds = count.saturating_mul(unit);
    let (seconds, rest) = (nanoseconds.div_euclid(SECOND), nanoseconds.rem_euclid(SECOND) as u32);
    let time = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, rest));
    time.map(|time| time.naive_utc()).ok_or("a date outside the calendar, such as infinity")
}

fn big_endian(bytes: &[u8]) -> Result<Stored<&[u8]>, &'static str> {
    let sign = -i128::from(bytes.first().is_some_and(|byte| *byte >= 0x80));
    let value = bytes.iter().try_fold(sign, |value, byte| Some(value.checked_mul(256)? + i128::from(*byte)));
    value.map(Stored::Integer).ok_or("a decimal of more than 38 digits")
}

/// Returns a decimal as a number. Refuses a fraction that would have other digits as a `Float64`.
fn decimal(units: i128, scale: u8) -> Result<String, String> {
    if scale == 0 {
        return Ok(units.to_string());
    }
    let digits = format!("{:0width$}", units.unsigned_abs(), width = usize::from(scale) + 1);
    let (whole, fraction) = digits.split_at(digits.len() - usize::from(scale));
    let text = format!("{}{whole}.{fraction}", if units < 0 { "-" } else { "" });
    let shortest = text.trim_end_matches('0').trim_end_matches('.');
    let is_kept = digits.len() <= f64::DIGITS as usize
        || text.parse().is_ok_and(|float: f64| float.to_string() == shortest);
    if is_kept { Ok(text) } else { Err(format!("the decimal {text}, which a Float64 would round")) }
}
