//! Converts the values of Parquet to JSON. An error describes the type or value that no field can hold.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, NaiveDateTime};
use parquet::basic::{ConvertedType, LogicalType, TimeUnit, Type};
use parquet::data_type::{ByteArray, Int96};
use parquet::schema::types::ColumnDescriptor;
use serde::Serialize;

const MICROSECOND: i128 = 1000;
const MILLISECOND: i128 = 1000 * MICROSECOND;
const SECOND: i128 = 1000 * MILLISECOND;
const DAY: i128 = 86_400 * SECOND;

/// A value as it is stored.
pub(super) enum Stored {
    Bool(bool),
    Integer(i128),
    Float32(f32),
    Float64(f64),
    Bytes(ByteArray),
}

impl Stored {
    pub(super) fn integer(value: impl Into<i128>) -> Self {
        Self::Integer(value.into())
    }

    /// Converts a timestamp of Spark or Hive to nanoseconds since 1970.
    pub(super) fn nanoseconds(time: Int96) -> Self {
        const JULIAN_DAY_OF_1970: i128 = 2_440_588;
        let [low, high, day] = [0, 1, 2].map(|word| i128::from(time.data()[word]));
        Self::Integer((day - JULIAN_DAY_OF_1970) * DAY + (high << 32) + low)
    }
}

/// The meaning of the stored values of a column. Units are in nanoseconds.
#[derive(Clone, Copy)]
pub(super) enum Meaning {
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
    /// Reads the logical type of a column, or else the converted type of older writers.
    pub(super) fn of(column: &ColumnDescriptor, only_types: bool) -> Result<Self, &'static str> {
        let unit = |unit: &TimeUnit| match unit {
            TimeUnit::MILLIS => MILLISECOND,
            TimeUnit::MICROS => MICROSECOND,
            TimeUnit::NANOS => 1,
        };
        Ok(match (column.logical_type_ref(), column.converted_type()) {
            (Some(LogicalType::Timestamp(time)), _) => {
                Self::Timestamp { unit: unit(&time.unit), is_utc: time.is_adjusted_to_u_t_c }
            }
            (Some(LogicalType::Time(time)), _) => Self::Time { unit: unit(&time.unit) },
            (Some(LogicalType::Uuid), _) => Self::Uuid,
            (Some(LogicalType::Float16), _) => return Err("the type FLOAT16"),
            (_, ConvertedType::INTERVAL) => return Err("the type INTERVAL"),
            (_, ConvertedType::UTF8 | ConvertedType::ENUM | ConvertedType::JSON) => Self::Text,
            (_, ConvertedType::UINT_32) => Self::UInt32,
            (_, ConvertedType::UINT_64) => Self::UInt64,
            (_, ConvertedType::DECIMAL) => Self::Decimal {
                scale: column.type_scale().try_into().map_err(|_| "too many decimal places")?,
            },
            (_, ConvertedType::DATE) => Self::Date,
            (_, ConvertedType::TIME_MILLIS) => Self::Time { unit: MILLISECOND },
            (_, ConvertedType::TIME_MICROS) => Self::Time { unit: MICROSECOND },
            (_, ConvertedType::TIMESTAMP_MILLIS) => Self::Timestamp { unit: MILLISECOND, is_utc: true },
            (_, ConvertedType::TIMESTAMP_MICROS) => Self::Timestamp { unit: MICROSECOND, is_utc: true },
            _ => match column.physical_type() {
                Type::INT96 => Self::Timestamp { unit: 1, is_utc: false },
                Type::FLOAT | Type::DOUBLE if only_types => Self::AnyFloat,
                _ => Self::Plain,
            },
        })
    }

    /// Appends a value as JSON.
    pub(super) fn write(self, value: Stored, out: &mut Vec<u8>) -> Result<(), String> {
        match (self, value) {
            (Self::AnyFloat, _) => out.extend_from_slice(b"0.0"),
            (Self::UInt32, Stored::Integer(bits)) => json(bits as u32, out),
            (Self::UInt64, Stored::Integer(bits)) => json(bits as u64, out),
            (Self::Text, Stored::Bytes(text)) => json(text.as_utf8().map_err(|_| "invalid UTF-8")?, out),
            (Self::Uuid, Stored::Bytes(bytes)) => json(uuid(bytes.data()), out),
            (Self::Decimal { scale }, Stored::Integer(units)) => out.extend(decimal(units, scale)?.bytes()),
            (Self::Decimal { .. }, Stored::Bytes(units)) => self.write(big_endian(units.data())?, out)?,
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
            (_, Stored::Bytes(bytes)) => json(STANDARD.encode(bytes.data()), out),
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

fn big_endian(bytes: &[u8]) -> Result<Stored, &'static str> {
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
