//! Checks, spells and orders the values of logical types.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::decimal::{self, Decimal, SPECIAL};
use super::time::{self, DAY, Moment};
use super::{Logical, LogicalError, TimeUnit, json};
use crate::schema::Type;
use crate::schema::logical::JoinLabels;

/// The dates and timestamps outside the calendar.
const INFINITIES: [&str; 2] = ["-infinity", "infinity"];

impl Logical {
    /// Returns the one spelling in which a value is stored in a `Text` field.
    ///
    /// A timestamp may have a space instead of `T`, and any offset. Dates and timestamps may be `infinity` and `-infinity`, and decimals `NaN`,
    /// `Infinity` and `-Infinity`.
    ///
    /// # Errors
    /// The text is no value of this label, or has more digits than the label allows. Nothing is rounded.
    pub fn normalized<'t>(&self, text: &'t str) -> Result<Cow<'t, str>, LogicalError> {
        let as_given =
            |spelling: &str| if spelling == text { text.into() } else { spelling.to_owned().into() };
        if let Some(word) = self.special(text) {
            return Ok(as_given(word));
        }
        Ok(match self {
            Self::Timestamp { zone, .. } => as_given(&self.moment(text)?.timestamp(zone.is_some())),
            Self::Date => as_given(&self.moment(text)?.date()),
            Self::Time(_) => as_given(&time::time_of_day(self.time(text)?)),
            Self::Decimal { .. } | Self::AnyDecimal => {
                let (decimal, scale) = self.digits(text)?;
                let is_same = decimal.spelling(scale).eq(text.chars());
                if is_same { text.into() } else { decimal.spelling(scale).collect() }
            }
            Self::Uuid => as_given(&spell_uuid(parse_uuid(text).ok_or_else(|| self.misfit(text))?)),
            Self::Ip | Self::Network => as_given(&self.address(text)?),
            Self::Bytes(_) => {
                let bytes = STANDARD.decode(text).map_err(|_| Self::Bytes(None).misfit(text))?;
                self.check_length(bytes.len()).map(|()| text.into())?
            }
            Self::Json => json::compact(text).ok_or_else(|| self.misfit(text))?,
            _ => text.into(),
        })
    }

    /// Reads a text as the integer that Arrow and Parquet store.
    ///
    /// That is the count of units since 1970 or since midnight, the days since 1970, a decimal without its point, or the bits of a UUID.
    ///
    /// # Errors
    /// As [`Logical::normalized`]; also for infinities and NaN, and for labels without such an integer.
    pub fn count(&self, text: &str) -> Result<i128, LogicalError> {
        let count = match self {
            Self::Timestamp { unit, .. } => {
                Some(self.moment(text)?.since_1970() / i128::from(unit.nanoseconds()))
            }
            Self::Date => Some(self.moment(text)?.days.into()),
            Self::Time(unit) => Some((self.time(text)? / unit.nanoseconds()).into()),
            Self::Decimal { .. } => self.digits(text).map(|(decimal, scale)| decimal.count(scale))?,
            Self::Uuid => Some(parse_uuid(text).ok_or_else(|| self.misfit(text))?.cast_signed()),
            _ => None,
        };
        count.ok_or_else(|| LogicalError::new(format!("a value of the type {self} that fits 128 bits"), text))
    }

    /// Returns the [count](Logical::count) of a decimal that is stored as a `Float64`.
    pub fn count_of_float(&self, value: f64) -> Result<i128, LogicalError> {
        if let Self::Decimal { precision, scale: scale @ ..=18 } = *self {
            // Up to 15 digits, no two decimals have the same float, and the division gives the float of this one.
            let (power, most) =
                (10_u64.pow(scale.into()) as f64, 10_u64.pow(precision.min(15).into()) as f64);
            let count = (value * power).round();
            if count.abs() < most && (count / power).to_bits() == value.to_bits() {
                return Ok((count as i64).into());
            }
        }
        self.count(zmij::Buffer::new().format(value))
    }

    /// Appends the stored text of a [count](Logical::count).
    ///
    /// # Errors
    /// A date is outside the years -262143 to 262142, a time is outside the day, or the label has no count.
    pub fn spell(&self, count: i128, out: &mut String) -> Result<(), LogicalError> {
        let refused = |expected: &str| LogicalError::new(expected, &count.to_string());
        let moment = |unit: i64| {
            let moment = count.checked_mul(unit.into()).and_then(Moment::at);
            moment.ok_or_else(|| refused("a date in the calendar, which has no infinity"))
        };
        match self {
            Self::Timestamp { unit, zone } => {
                out.push_str(&moment(unit.nanoseconds())?.timestamp(zone.is_some()));
            }
            Self::Date => out.push_str(&moment(DAY)?.date()),
            Self::Time(unit) if (0..=i128::from(DAY / unit.nanoseconds())).contains(&count) => {
                out.push_str(&time::time_of_day(count as i64 * unit.nanoseconds()));
            }
            Self::Decimal { scale, .. } => decimal::spell(count, (*scale).into(), out),
            Self::Uuid => out.push_str(&spell_uuid(count.cast_unsigned())),
            _ => return Err(refused(&format!("a value of the type {self}"))),
        }
        Ok(())
    }

    /// Spells a value to search for like a stored one. Unlike those, it may have any number of digits.
    ///
    /// A timestamp without an offset is in UTC, and a date is its midnight. A beginning such as `2026-03` is before all values that have it. For
    /// [`Logical::Json`], a text that is no JSON is a string.
    ///
    /// # Errors
    /// The text cannot be compared with values of this label.
    pub fn searched<'t>(&self, text: &'t str) -> Result<Cow<'t, str>, LogicalError> {
        if let Some(word) = self.special(text) {
            return Ok(word.into());
        }
        match self {
            // No other spelling of a date is that short.
            Self::Date if text.len() == "2026-03-04".len() && Moment::parse(text).is_some() => {
                Ok(text.into())
            }
            Self::Timestamp { .. } | Self::Date if time::is_beginning(text) => Ok(text.into()),
            Self::Timestamp { .. } | Self::Date => {
                let is_utc = matches!(self, Self::Timestamp { zone: Some(_), .. });
                let read = Moment::parse(text).filter(|(_, offset)| is_utc || offset.unwrap_or(0) == 0);
                let (moment, _) = read.ok_or_else(|| self.misfit(text))?;
                let is_date = *self == Self::Date && moment.nanoseconds == 0;
                let spelling = if is_date { moment.date() } else { moment.timestamp(is_utc) };
                Ok(if *spelling == *text { text.into() } else { spelling.as_str().to_owned().into() })
            }
            Self::Time(_) => Self::Time(TimeUnit::Nanosecond).normalized(text),
            Self::Decimal { .. } => self.normalized(text).or_else(|_| Self::AnyDecimal.normalized(text)),
            Self::AnyDecimal | Self::Ip | Self::Network => self.normalized(text),
            Self::Json => Ok(json::compact(text).unwrap_or_else(|| crate::json_text::quoted(text).into())),
            _ => Ok(self.normalized(text).unwrap_or(text.into())),
        }
    }

    /// Returns bytes that are in the order of the values, for a stored or [searched](Logical::searched) text.
    #[must_use]
    pub fn sort_key<'t>(&self, stored: &'t [u8]) -> Cow<'t, [u8]> {
        match self {
            Self::Timestamp { .. } | Self::Date => {
                // `Z` is after the point of a fraction.
                let local = stored.strip_suffix(b"Z").unwrap_or(stored);
                if matches!(local, [b'+' | b'-', ..]) {
                    time::signed_sort_key(local).into()
                } else {
                    local.into()
                }
            }
            Self::Decimal { .. } | Self::AnyDecimal => {
                decimal::sort_key(&String::from_utf8_lossy(stored)).into()
            }
            Self::Ip | Self::Network => self.address_key(stored).into(),
            _ => stored.into(),
        }
    }

    /// Checks the bits of a value in a field of type `Int64`, `UInt64` or `Float64`.
    pub(crate) fn check_number(&self, value_type: &Type, bits: u64) -> Result<(), LogicalError> {
        let integer = match value_type {
            Type::Float64 => return self.check_float(f64::from_bits(bits)),
            Type::Int64 => i128::from(bits.cast_signed()),
            _ => i128::from(bits),
        };
        let (fits, wider) = match *self {
            Self::Int(width @ 1..=64) => (matches!(integer >> (width - 1), -1 | 0), Self::Int(64)),
            Self::UInt(width @ ..=64) => (integer >> width == 0, Self::Int(64)),
            Self::Decimal { precision: precision @ ..20, .. } => {
                (integer.unsigned_abs() < 10_u128.pow(precision.into()), Self::decimal(20, 0))
            }
            _ => return Ok(()),
        };
        match self.joined(&wider).filter(|wider| wider != self) {
            _ if fits => Ok(()),
            Some(wider) => Err(self.too_narrow(&integer.to_string(), &wider)),
            None => Err(self.misfit(&integer.to_string())),
        }
    }

    fn check_float(&self, value: f64) -> Result<(), LogicalError> {
        let is_same = |other: f64| other.to_bits() == value.to_bits();
        match self {
            _ if !value.is_finite() => Ok(()),
            Self::Decimal { precision: ..=38, .. } => self.count_of_float(value).map(drop),
            Self::Decimal { .. } => self.digits(zmij::Buffer::new().format(value)).map(drop),
            Self::Float(..64)
                if !is_same(f64::from(value as f32))
                    && !zmij::Buffer::new().format(value as f32).parse().is_ok_and(is_same) =>
            {
                Err(self.too_narrow(zmij::Buffer::new().format(value), &Self::Float(64)))
            }
            _ => Ok(()),
        }
    }

    /// Checks the length of bytes.
    pub(crate) fn check_length(&self, length: usize) -> Result<(), LogicalError> {
        match self {
            Self::Bytes(Some(declared)) if *declared as usize != length => {
                Err(self.too_narrow(&format!("{length} bytes"), &Self::Bytes(None)))
            }
            _ => Ok(()),
        }
    }

    /// Returns a timestamp or time label for a column with this first value: in UTC unless that lacks an offset, in microseconds unless it is finer.
    pub(in crate::schema) fn suited_to(&self, first: &str) -> Self {
        let unit = |nanoseconds| TimeUnit::of(nanoseconds).max(TimeUnit::Microsecond);
        match (self, Moment::parse(first), time::parse_time(first)) {
            (Self::Timestamp { .. }, Some((moment, offset)), _) => {
                Self::Timestamp { unit: unit(moment.nanoseconds), zone: offset.map(|_| "UTC".into()) }
            }
            (Self::Time(_), _, Some(time)) => Self::Time(unit(time)),
            _ => self.clone(),
        }
    }

    /// Returns the spelling of an infinity or NaN.
    fn special(&self, text: &str) -> Option<&'static str> {
        let words: &[&str] = match self {
            Self::Timestamp { .. } | Self::Date => &INFINITIES,
            Self::Decimal { .. } | Self::AnyDecimal => &SPECIAL,
            _ => &[],
        };
        words.iter().copied().find(|word| word.eq_ignore_ascii_case(text))
    }

    /// Reads a timestamp or a date. Spreadsheets and pandas write the midnight of a date.
    fn moment(&self, text: &str) -> Result<Moment, LogicalError> {
        let is_utc = matches!(self, Self::Timestamp { zone: Some(_), .. });
        let read = Moment::parse(text).filter(|(_, offset)| offset.is_some() == is_utc);
        let (moment, _) = read.ok_or_else(|| self.misfit(text))?;
        match self {
            Self::Timestamp { unit, zone } if moment.nanoseconds % unit.nanoseconds() != 0 => {
                let wider = Self::Timestamp { unit: TimeUnit::of(moment.nanoseconds), zone: zone.clone() };
                Err(self.too_narrow(text, &wider))
            }
            Self::Date if moment.nanoseconds != 0 => Err(self.misfit(text)),
            _ => Ok(moment),
        }
    }

    fn time(&self, text: &str) -> Result<i64, LogicalError> {
        let time = time::parse_time(text).ok_or_else(|| self.misfit(text))?;
        match self {
            Self::Time(unit) if time % unit.nanoseconds() != 0 => {
                Err(self.too_narrow(text, &Self::Time(TimeUnit::of(time))))
            }
            _ => Ok(time),
        }
    }

    /// Reads a decimal. Returns it with the number of places of its spelling.
    fn digits(&self, text: &str) -> Result<(Decimal, usize), LogicalError> {
        let decimal = Decimal::parse(text).ok_or_else(|| self.misfit(text))?;
        let places = decimal.places();
        let Self::Decimal { precision, scale } = *self else { return Ok((decimal, places)) };
        let (whole, scale) = (usize::from(precision.saturating_sub(scale)), usize::from(scale));
        if decimal.whole <= whole && places <= scale {
            return Ok((decimal, scale));
        }
        Err(self.too_narrow(text, &Self::decimal(decimal.whole.max(whole), places.max(scale))))
    }
}

/// Reads 32 hexadecimal digits, with the usual hyphens or none, also in braces.
fn parse_uuid(text: &str) -> Option<u128> {
    let text = text.trim_ascii();
    let text = text.strip_prefix('{').and_then(|open| open.strip_suffix('}')).unwrap_or(text).as_bytes();
    let has_hyphens = text.len() == 36 && [8, 13, 18, 23].iter().all(|at| text[*at] == b'-');
    if !has_hyphens && text.len() != 32 {
        return None;
    }
    let mut digits =
        text.iter().enumerate().filter(|(at, _)| !(has_hyphens && matches!(at, 8 | 13 | 18 | 23)));
    digits.try_fold(0, |bits, (_, digit)| Some(bits << 4 | u128::from(char::from(*digit).to_digit(16)?)))
}

fn spell_uuid(bits: u128) -> time::Spelling {
    let mut out = time::Spelling::new();
    for at in 0..32 {
        if matches!(at, 8 | 12 | 16 | 20) {
            out.push('-');
        }
        out.push(char::from(b"0123456789abcdef"[(bits >> (124 - 4 * at)) as usize & 15]));
    }
    out
}
