//! Logical types: labels that say what the stored values of a field mean.

pub(crate) mod address;
mod apparent;
mod decimal;
mod error;
mod json;
mod time;
mod values;

use std::fmt;
use std::str::FromStr;

pub use apparent::{ApparentType, base64_problem};
pub use error::LogicalError;
pub(crate) use json::is_compact_json;
pub(crate) use time::Moment;

use super::{Schema, Type};

/// The most digits of a decimal with a declared precision, as in Arrow.
const MAX_PRECISION: u8 = 76;

/// A logical type: the meaning of the values of a field, or of the innermost elements of its list.
///
/// A label does not change how a field is stored. Writers check its values and give each one spelling, and filters and indexes compare them by
/// value. Its text is that of the annotation: `createdAt @1 :Text $Hollowcast.logical("timestamp(us,utc)")`.
///
/// ```
/// use hollowcast::schema::Logical;
///
/// let label: Logical = "timestamp(us,utc)".parse()?;
/// assert_eq!(label.normalized("2026-03-04 06:06:07.5+01:00")?, "2026-03-04T05:06:07.500Z");
/// assert_eq!(label.count("1970-01-01T00:00:01Z")?, 1_000_000);
/// # Ok::<(), hollowcast::schema::LogicalError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Logical {
    /// `timestamp(us)`, `timestamp(us,utc)`, `timestamp(ns,Europe/Berlin)` on `Text`: `2026-03-04T05:06:07.500Z`.
    Timestamp {
        /// The finest unit of a value.
        unit: TimeUnit,
        /// The time zone for exports, as Arrow names it. With any zone, values are stored in UTC and end with `Z`.
        zone: Option<String>,
    },
    /// `date` on `Text`: `2026-03-04`.
    Date,
    /// `time(us)` on `Text`: `05:06:07.500`.
    Time(TimeUnit),
    /// `duration(us)` on `Int64`: the count of this unit.
    Duration(TimeUnit),
    /// `decimal(9,2)` on `Float64` or `Text`; without decimal places also on `Int64` and `UInt64`. A text has all decimal places: `19.90`.
    Decimal {
        /// The most digits in all.
        precision: u8,
        /// The digits after the point.
        scale: u8,
    },
    /// `decimal`: a decimal with any number of digits. A text has no needless zeros: `19.9`.
    AnyDecimal,
    /// `uuid` on `Text`, in small letters and with hyphens.
    Uuid,
    /// `bytes` on `Data`, or on `Text` in base64. `bytes(16)` has this length.
    Bytes(Option<u32>),
    /// `bytes(utf8)` on `Text`: text that Parquet or Arrow may have as bytes, which are then read as UTF-8.
    Utf8,
    /// `int(32)` on `Int64` or `UInt64`: a signed integer of this many bits.
    Int(u8),
    /// `uint(32)` on `Int64` or `UInt64`: an unsigned integer of this many bits.
    UInt(u8),
    /// `float(32)` on `Float64`: a float of this many bits, widened through its shortest decimal.
    Float(u8),
    /// `json` on `Text`: a value of any shape, without spaces. It is printed as that value.
    Json,
    /// `json(text)` on `Text`: JSON that is neither checked nor changed. It is printed as a string.
    JsonText,
    /// `map` on a list of structs with the fields `key :Text` and `value`. It is sorted by key, and printed as an object.
    Map,
    /// `map(entries)` on a list of structs of a key of any type and a value. It keeps its order, and is printed as a list.
    MapEntries,
    /// `ip` on `Text`: `192.0.2.1`, or `2001:db8::1` as RFC 5952 spells it. IPv4 is the same as `::ffff:192.0.2.1`, and has its place in the order.
    Ip,
    /// `network` on `Text`: `192.0.2.0/24` or `2001:db8::/32`. Networks are ordered by their first address, then by their prefix length.
    Network,
}

/// The unit of a time. Finer units are greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[allow(missing_docs)]
pub enum TimeUnit {
    Second,
    Millisecond,
    Microsecond,
    Nanosecond,
}

impl TimeUnit {
    const ALL: [Self; 4] = [Self::Second, Self::Millisecond, Self::Microsecond, Self::Nanosecond];

    /// Returns the length of the unit in nanoseconds.
    #[must_use]
    pub fn nanoseconds(self) -> i64 {
        [1_000_000_000, 1_000_000, 1000, 1][self as usize]
    }

    fn symbol(self) -> &'static str {
        ["s", "ms", "us", "ns"][self as usize]
    }

    /// Returns the coarsest unit that holds a number of nanoseconds.
    fn of(nanoseconds: i64) -> Self {
        Self::ALL.into_iter().find(|unit| nanoseconds % unit.nanoseconds() == 0).unwrap_or(Self::Nanosecond)
    }
}

impl Logical {
    /// Returns the label of decimals with so many digits before and after the point.
    fn decimal(whole: usize, scale: usize) -> Self {
        match u8::try_from(whole + scale) {
            Ok(precision @ ..=MAX_PRECISION) => Self::Decimal { precision, scale: scale as u8 },
            _ => Self::AnyDecimal,
        }
    }

    /// Returns whether this is [`Logical::Decimal`] or [`Logical::AnyDecimal`].
    #[must_use]
    pub fn is_decimal(&self) -> bool {
        matches!(self, Self::Decimal { .. } | Self::AnyDecimal)
    }

    /// Returns whether the label can describe values of this very type, as opposed to its elements.
    #[must_use]
    pub fn applies_to(&self, schema: &Schema, value_type: &Type) -> bool {
        let Type::List(element) = value_type else { return self.applies_to_scalar(value_type) };
        let Type::Struct(entry) = **element else { return false };
        let entry = schema.structure(entry);
        match (self, &entry.fields[..]) {
            _ if entry.discriminant_offset.is_some() => false,
            (Self::Map, [key, value]) => {
                (key.shown_name(), key.value_type(), value.shown_name())
                    == ("key", Some(&Type::Text), "value")
            }
            (Self::MapEntries, [_] | [_, _]) => true,
            _ => false,
        }
    }

    pub(super) fn applies_to_scalar<S, E>(&self, value_type: &Type<S, E>) -> bool {
        match (self, value_type) {
            (Self::Map | Self::MapEntries, _) => false,
            (Self::Duration(_), stored) => matches!(stored, Type::Int64),
            (Self::Int(_) | Self::UInt(_), stored) => matches!(stored, Type::Int64 | Type::UInt64),
            (Self::Float(_), stored) => matches!(stored, Type::Float64),
            (Self::Decimal { scale: 0, .. } | Self::AnyDecimal, Type::Int64 | Type::UInt64)
            | (Self::Decimal { .. } | Self::AnyDecimal, Type::Float64)
            | (Self::Bytes(_), Type::Data)
            | (_, Type::Text) => true,
            _ => false,
        }
    }

    /// Returns the type of a new field with this label; `None` for a map. A decimal is a number if that holds all of its values.
    pub(super) fn stored_type<S, E>(&self) -> Option<Type<S, E>> {
        Some(match self {
            Self::Map | Self::MapEntries => return None,
            Self::UInt(64) => Type::UInt64,
            Self::Duration(_)
            | Self::Int(_)
            | Self::UInt(_)
            | Self::Decimal { precision: ..=18, scale: 0 } => Type::Int64,
            Self::Float(_) | Self::Decimal { precision: ..=15, .. } => Type::Float64,
            _ => Type::Text,
        })
    }

    /// Returns whether the values of a field of this type stay valid and keep their spelling if it gets the `wider` label.
    pub(super) fn keeps_values<S, E>(&self, wider: &Self, value_type: &Type<S, E>) -> bool {
        let scale = |label: &Self| if let Self::Decimal { scale, .. } = label { Some(*scale) } else { None };
        let is_respelled = matches!(value_type.innermost(), Type::Text) && scale(self) != scale(wider);
        wider.joined(self).as_ref() == Some(wider) && !is_respelled
    }
}

/// Methods of [`Logical`] that only Hollowcast's own crates use.
pub trait JoinLabels: Sized {
    /// Returns the narrowest label that holds the values of both, with the time zone of this one; `None` if they mean different things.
    #[must_use]
    fn joined(&self, other: &Self) -> Option<Self>;
}

impl JoinLabels for Logical {
    fn joined(&self, other: &Self) -> Option<Self> {
        Some(match (self, other) {
            _ if self == other => self.clone(),
            (Self::Timestamp { unit, zone }, Self::Timestamp { unit: other, zone: other_zone })
                if zone.is_some() == other_zone.is_some() =>
            {
                Self::Timestamp { unit: *unit.max(other), zone: zone.clone() }
            }
            (Self::Time(unit), Self::Time(other)) => Self::Time(*unit.max(other)),
            (&Self::Decimal { precision, scale }, &Self::Decimal { precision: more, scale: other }) => {
                let whole = precision.saturating_sub(scale).max(more.saturating_sub(other));
                Self::decimal(whole.into(), scale.max(other).into())
            }
            _ if self.is_decimal() && other.is_decimal() => Self::AnyDecimal,
            (Self::Bytes(_), Self::Bytes(_)) => Self::Bytes(None),
            (Self::Int(bits), Self::Int(other)) => Self::Int(*bits.max(other)),
            (Self::UInt(bits), Self::UInt(other)) => Self::UInt(*bits.max(other)),
            (Self::Int(signed), Self::UInt(bits @ ..64)) | (Self::UInt(bits @ ..64), Self::Int(signed)) => {
                Self::Int((2 * bits).max(*signed))
            }
            (Self::Float(bits), Self::Float(other)) => Self::Float(*bits.max(other)),
            _ => return None,
        })
    }
}

impl fmt::Display for TimeUnit {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.symbol())
    }
}

impl fmt::Display for Logical {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timestamp { unit, zone } => match zone.as_deref() {
                None => write!(out, "timestamp({unit})"),
                Some("UTC") => write!(out, "timestamp({unit},utc)"),
                Some(zone) => write!(out, "timestamp({unit},{zone})"),
            },
            Self::Date => out.write_str("date"),
            Self::Time(unit) => write!(out, "time({unit})"),
            Self::Duration(unit) => write!(out, "duration({unit})"),
            Self::Decimal { precision, scale } => write!(out, "decimal({precision},{scale})"),
            Self::AnyDecimal => out.write_str("decimal"),
            Self::Uuid => out.write_str("uuid"),
            Self::Ip => out.write_str("ip"),
            Self::Network => out.write_str("network"),
            Self::Bytes(None) => out.write_str("bytes"),
            Self::Bytes(Some(length)) => write!(out, "bytes({length})"),
            Self::Utf8 => out.write_str("bytes(utf8)"),
            Self::Int(bits) => write!(out, "int({bits})"),
            Self::UInt(bits) => write!(out, "uint({bits})"),
            Self::Float(bits) => write!(out, "float({bits})"),
            Self::Json => out.write_str("json"),
            Self::JsonText => out.write_str("json(text)"),
            Self::Map => out.write_str("map"),
            Self::MapEntries => out.write_str("map(entries)"),
        }
    }
}

impl FromStr for Logical {
    type Err = LogicalError;

    fn from_str(text: &str) -> Result<Self, LogicalError> {
        let (name, arguments) = match text.trim().strip_suffix(')').and_then(|open| open.split_once('(')) {
            Some((name, arguments)) => (name, arguments.split(',').map(str::trim).collect()),
            None => (text, Vec::new()),
        };
        let name = name.trim().to_ascii_lowercase();
        Self::of(&name, &arguments).ok_or_else(|| LogicalError::new(forms_of(&name), text))
    }
}

impl Logical {
    fn of(name: &str, arguments: &[&str]) -> Option<Self> {
        let unit =
            |text: &str| TimeUnit::ALL.into_iter().find(|unit| unit.symbol().eq_ignore_ascii_case(text));
        let bits = |text: &str, least| text.parse().ok().filter(|bits| [least, 16, 32, 64].contains(bits));
        Some(match (name, arguments) {
            ("timestamp", [text]) => Self::Timestamp { unit: unit(text)?, zone: None },
            ("timestamp", [text, zone]) => Self::Timestamp { unit: unit(text)?, zone: Some(zone_of(zone)?) },
            ("date", []) => Self::Date,
            ("time", [text]) => Self::Time(unit(text)?),
            ("duration", [text]) => Self::Duration(unit(text)?),
            ("decimal", []) => Self::AnyDecimal,
            ("decimal", [precision]) => return Self::of(name, &[precision, "0"]),
            ("decimal", [precision, scale]) => {
                let precision =
                    precision.parse().ok().filter(|digits| (1..=MAX_PRECISION).contains(digits))?;
                Self::Decimal { precision, scale: scale.parse().ok().filter(|scale| *scale <= precision)? }
            }
            ("uuid", []) => Self::Uuid,
            ("ip", []) => Self::Ip,
            ("network", []) => Self::Network,
            ("bytes", []) => Self::Bytes(None),
            ("bytes", ["utf8"]) => Self::Utf8,
            ("bytes", [length]) => Self::Bytes(Some(length.parse().ok()?)),
            ("int", [text]) => Self::Int(bits(text, 8)?),
            ("uint", [text]) => Self::UInt(bits(text, 8)?),
            ("float", [text]) => Self::Float(bits(text, 16)?),
            ("json", []) => Self::Json,
            ("json", ["text"]) => Self::JsonText,
            ("map", []) => Self::Map,
            ("map", ["entries"]) => Self::MapEntries,
            _ => return None,
        })
    }
}

fn zone_of(text: &str) -> Option<String> {
    let is_valid = (1..=64).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/_+-:".contains(&byte));
    is_valid.then(|| if text.eq_ignore_ascii_case("utc") { "UTC" } else { text }.to_owned())
}

/// Describes the labels that were probably meant.
fn forms_of(name: &str) -> String {
    const UNITS: &str = "with one of the units s, ms, us and ns";
    match name {
        "timestamp" => format!("timestamp(UNIT), timestamp(UNIT,utc) or timestamp(UNIT,ZONE) {UNITS}"),
        "time" | "duration" => format!("{name}(UNIT) {UNITS}"),
        "decimal" => format!("decimal, or decimal(DIGITS,PLACES) with at most {MAX_PRECISION} digits"),
        "int" | "uint" => format!("{name}(8), {name}(16), {name}(32) or {name}(64)"),
        "float" => "float(16), float(32) or float(64)".into(),
        _ => "one of timestamp, date, time, duration, decimal, uuid, ip, network, json, map, bytes, int, uint and float"
            .into(),
    }
}
