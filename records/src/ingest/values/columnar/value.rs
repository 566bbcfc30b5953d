//! Converts the values of a column for their field.

use std::fmt::Write;

use arrow_buffer::i256;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::advice::{Advice, Message};
use hollowcast::internal::wire::MAX_VALUE_BYTES;
use hollowcast::schema::{Logical, TimeUnit, Type};
use hollowcast::{Error, ErrorKind};

use super::{Column, Kind, Stored, decimal};
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::{MAX_LINE, Number, Value};

/// Describes a date or time that has no spelling.
pub(super) const OUT_OF_RANGE: &str = "one out of range, such as infinity";

pub(super) static INT96: Logical = Logical::Timestamp { unit: TimeUnit::Nanosecond, zone: None };

impl Column<'_> {
    /// Returns the bits of a value in a field of a type that suits the column. `None` leaves the value, or its error, to [`Column::value`].
    #[inline]
    pub(in crate::ingest) fn bits(&self, at: usize, value_type: &Type) -> Option<u64> {
        match (&self.heading.kind, self.stored(at), value_type) {
            (_, Stored::Bool(value), Type::Bool) => Some(value.into()),
            (Kind::Integer { .. } | Kind::Decimal { scale: 0, .. }, Stored::Integer(value), _) => {
                integer_bits(value, value_type)
            }
            (Kind::Duration(unit), Stored::Integer(count), _) => {
                integer_bits(self.duration(count, *unit).ok()?, value_type)
            }
            (Kind::Decimal { scale, .. }, Stored::Integer(units), Type::Float64) => {
                decimal::float(units, *scale).map(f64::to_bits)
            }
            (_, Stored::Float64(value), Type::Float64) if !value.is_nan() => Some(value.to_bits()),
            (_, Stored::Float32(value), Type::Float32) if !value.is_nan() => Some(value.to_bits().into()),
            // Through the shortest decimal, so that 0.1 stays 0.1.
            (_, Stored::Float32(value), Type::Float64) if value.is_finite() => {
                zmij::Buffer::new().format_finite(value).parse().ok().map(f64::to_bits)
            }
            _ => None,
        }
    }

    /// Returns a value of a column of bytes.
    pub(in crate::ingest) fn bytes(&self, at: usize) -> Result<&[u8], Fault> {
        let Stored::Bytes(bytes) = self.stored(at) else { unreachable!("the column has bytes") };
        within_limit(bytes)
    }

    /// Returns a value that is not nested, as a file of JSON would have it. `text` is a buffer.
    #[inline]
    pub(in crate::ingest) fn value<'v>(
        &'v self,
        at: usize,
        text: &'v mut String,
    ) -> Result<Value<'v>, Fault> {
        text.clear();
        let mut spell = |label: &Logical, count| {
            label
                .spell(count, text)
                .map_err(|_| Fault::value(format!("a value of the type {label}"), OUT_OF_RANGE))
        };
        match (&self.heading.kind, self.stored(at)) {
            (Kind::Text | Kind::Json { .. }, Stored::Bytes(bytes)) => {
                let text = str::from_utf8(within_limit(bytes)?);
                return text.map(Value::Text).map_err(|_| Fault::value("text in UTF-8", "other bytes"));
            }
            (Kind::Spelled(label), Stored::Integer(count))
                if self.heading.has_infinities && is_largest(label, count.abs()) =>
            {
                return Ok(Value::Text(if count > 0 { "infinity" } else { "-infinity" }));
            }
            (Kind::Spelled(label), Stored::Integer(count)) => spell(label, count)?,
            (Kind::Spelled(label), Stored::Bytes(uuid)) => {
                spell(label, uuid.iter().fold(0_i128, |bits, byte| bits << 8 | i128::from(*byte)))?;
            }
            (Kind::Int96, Stored::Bytes(time)) => spell(&INT96, nanoseconds(time))?,
            (Kind::Bytes(_), Stored::Bytes(bytes)) => STANDARD.encode_string(within_limit(bytes)?, text),
            (_, Stored::Bool(value)) => return Ok(Value::Bool(value)),
            (_, number) => return self.number(number, text),
        }
        // The calendars differ before the reform, and Spark's time zones do before 1900.
        if self.heading.has_legacy_calendar
            && text.as_str() < if text.contains(':') { "1900" } else { "1582-10-15" }
        {
            let found = "an older one in Spark's legacy calendar: write the file with datetimeRebaseModeInWrite and int96RebaseModeInWrite set to CORRECTED";
            return Err(Fault::value("a date from 1582-10-15 on, or a timestamp from 1900 on", found));
        }
        Ok(Value::Text(text))
    }

    fn number<'v>(&self, number: Stored<&[u8]>, text: &'v mut String) -> Result<Value<'v>, Fault> {
        let mut integer = |value: i128| write!(text, "{value}").expect("a number can be written to memory");
        match (&self.heading.kind, number) {
            (Kind::Decimal { scale, .. }, units) => {
                if self.decimal(units, *scale, text)? {
                    return Ok(Value::Text(text));
                }
            }
            (Kind::Duration(unit), Stored::Integer(count)) => integer(self.duration(count, *unit)?),
            (_, Stored::Integer(value)) => integer(value),
            (Kind::Float64 { has_integers: true }, Stored::Float64(value)) if is_whole(value) => {
                integer(value as i128);
            }
            (_, Stored::Float32(value)) if value.is_finite() => {
                text.push_str(zmij::Buffer::new().format_finite(value));
            }
            (_, Stored::Float64(value)) if value.is_finite() => {
                text.push_str(zmij::Buffer::new().format_finite(value));
            }
            (_, Stored::Float32(value)) => return Ok(special(value.into())),
            (_, Stored::Float64(value)) => return Ok(special(value)),
            (_, Stored::Bool(_) | Stored::Bytes(_)) => unreachable!("the column has numbers"),
        }
        Ok(Value::Number(Number::parse(text).expect("a number was written")))
    }

    /// Spells a decimal, and returns whether its field holds it as text. Refuses a decimal that its field would round.
    fn decimal(&self, units: Stored<&[u8]>, scale: u8, text: &mut String) -> Result<bool, Fault> {
        match units {
            Stored::Integer(units) => decimal::spell(&units, scale, text),
            Stored::Bytes(units) => {
                decimal::spell(&i256::from_le_bytes(units.try_into().expect("32 bytes")), scale, text);
            }
            _ => unreachable!("a decimal is an integer"),
        }
        let is_exact = || matches!(units, Stored::Integer(units) if decimal::float(units, scale).is_some());
        match &self.heading.field_type {
            Some(float @ (Type::Float32 | Type::Float64)) if !is_exact() => {
                let column = self.heading.path.clone();
                let facts =
                    format!("field {column}: found the decimal {text}, which a {float:?} would round");
                let advice = Advice::Widen { column, to: "Text".to_owned() };
                Err(Fault::Refused(Error::advising(
                    ErrorKind::Invalid,
                    Message::new(facts) + ": round the column, or " + advice,
                )))
            }
            Some(Type::Text) => Ok(self.heading.field_label != Some(Logical::Json)),
            _ => Ok(false),
        }
    }

    /// Converts a duration to the unit of its field.
    #[inline]
    fn duration(&self, count: i128, unit: TimeUnit) -> Result<i128, Fault> {
        let stored = match self.heading.field_label {
            Some(Logical::Duration(stored)) if stored != unit => stored,
            _ => return Ok(count),
        };
        let (nanoseconds, step) = (count * i128::from(unit.nanoseconds()), i128::from(stored.nanoseconds()));
        if nanoseconds % step != 0 || i64::try_from(nanoseconds / step).is_err() {
            let expected =
                format!("a whole number of {stored} in 64 bits, because that is the unit of the field");
            return Err(Fault::value(expected, format!("{count} {unit}")));
        }
        Ok(nanoseconds / step)
    }

    /// Appends the value of a row as JSON, for a field that has another shape than the column. `text` is a buffer.
    fn json(&self, row: usize, text: &mut String, out: &mut Vec<u8>) -> Result<(), Fault> {
        match (self.index(row), &self.heading.kind) {
            (None, _) => out.extend_from_slice(b"null"),
            (Some(at), Kind::Struct(_)) => Self::object(&mut self.children.iter(), at, text, out)?,
            (Some(at), Kind::List { .. }) => {
                out.push(b'[');
                for (index, row) in self.elements(at).enumerate() {
                    out.extend((index > 0).then_some(b','));
                    self.children[0].json(row, text, out).map_err(|fault| fault.within(&index))?;
                }
                out.push(b']');
            }
            (Some(at), kind) => match self.value(at, text)? {
                Value::Text(json) if *kind == (Kind::Json { is_embedded: true }) => {
                    let json: &serde_json::value::RawValue = serde_json::from_str(json)
                        .map_err(|_| Fault::value("JSON", Value::Text(json).describe()))?;
                    out.extend_from_slice(json.get().as_bytes());
                }
                Value::Text(text) => string(text, out),
                Value::Number(number) => out.extend_from_slice(number.text().as_bytes()),
                other => out.extend_from_slice(other.describe().as_bytes()),
            },
        }
        refuse_long(out)
    }

    /// Appends a row of some columns as an object of JSON.
    pub(in crate::ingest) fn object(
        columns: &mut dyn Iterator<Item = &Self>,
        row: usize,
        text: &mut String,
        out: &mut Vec<u8>,
    ) -> Result<(), Fault> {
        out.push(b'{');
        for (index, column) in columns.enumerate() {
            out.extend((index > 0).then_some(b','));
            string(&column.heading.name, out);
            out.push(b':');
            column.json(row, text, out).map_err(|fault| fault.within(&column.heading.name))?;
        }
        out.push(b'}');
        refuse_long(out)
    }
}

fn is_largest(label: &Logical, count: i128) -> bool {
    count == if *label == Logical::Date { i128::from(i32::MAX) } else { i128::from(i64::MAX) }
}

fn string(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("a string can be written to memory");
}

fn refuse_long(json: &[u8]) -> Result<(), Fault> {
    match json.len() {
        0..=MAX_LINE => Ok(()),
        _ => Err(Fault::value(format!("at most {} MiB of JSON", MAX_LINE >> 20), "more")),
    }
}

#[inline]
fn within_limit(bytes: &[u8]) -> Result<&[u8], Fault> {
    if bytes.len() <= MAX_VALUE_BYTES as usize {
        return Ok(bytes);
    }
    let found = format!("{} bytes: store it elsewhere and keep its name here", bytes.len());
    Err(Fault::value(format!("a value of at most {} MiB", MAX_VALUE_BYTES >> 20), found))
}

#[inline]
fn integer_bits(value: i128, value_type: &Type) -> Option<u64> {
    Some(match value_type {
        Type::Int64 => i64::try_from(value).ok()? as u64,
        Type::Int32 => (i32::try_from(value).ok()? as u32).into(),
        Type::Int16 => (i16::try_from(value).ok()? as u16).into(),
        Type::Int8 => (i8::try_from(value).ok()? as u8).into(),
        Type::UInt64 => u64::try_from(value).ok()?,
        Type::UInt32 => u32::try_from(value).ok()?.into(),
        Type::UInt16 => u16::try_from(value).ok()?.into(),
        Type::UInt8 => u8::try_from(value).ok()?.into(),
        _ => return None,
    })
}

/// Whether a float stands for an integer. Larger ones may have been rounded.
pub(super) fn is_whole(value: f64) -> bool {
    let whole = value as i64;
    (whole as f64).to_bits() == value.to_bits() && whole.unsigned_abs() < 1 << f64::MANTISSA_DIGITS
}

fn special(value: f64) -> Value<'static> {
    Value::Text(match value {
        f64::INFINITY => "Infinity",
        f64::NEG_INFINITY => "-Infinity",
        _ => "NaN",
    })
}

/// Converts a timestamp of Spark or Hive to nanoseconds since 1970.
pub(super) fn nanoseconds(time: &[u8]) -> i128 {
    const JULIAN_DAY_OF_1970: i128 = 2_440_588;
    let little_endian = |bytes: &[u8]| bytes.iter().rfold(0_i128, |sum, byte| sum << 8 | i128::from(*byte));
    let (in_day, day) = time.split_at(8);
    (little_endian(day) - JULIAN_DAY_OF_1970) * 86_400_000_000_000 + little_endian(in_day)
}
