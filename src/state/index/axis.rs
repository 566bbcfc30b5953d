//! The keys of an index of intervals, and the points that are searched among them.
//!
//! A key is the first value, the inverted last value, and the length of the first. So of two intervals around a point, the inner one has the
//! higher key. The values of the fields that must be equal precede both ends and each point, so the intervals of different products lie apart.
//! Readers in other languages depend on these bytes, which docs/internals/agent.md specifies.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::error::Problem;
use super::key::encode;
use super::{Floor, IndexField, IndexValue, IntervalDefinition};
use crate::format::sections::index::KeyOrder;
use crate::schema::logical::JoinLabels;
use crate::schema::{Logical, Schema, Type, address};
use crate::wire::KeyBytes;

/// Is higher than the first byte of any value, and than any byte of a text.
const AFTER_ALL: u8 = 0xff;
/// Follows the point in a [`Probe`].
const PADDING: [u8; 8] = [AFTER_ALL; 8];

/// A value to search for in an [`IntervalIndex`](super::IntervalIndex).
///
/// It is made from an IP address, or from all that an [`IndexValue`] is made from. A text is parsed, unless the intervals are texts.
#[derive(Clone, Copy, Debug)]
pub struct Point<'a>(Searched<'a>);

#[derive(Clone, Copy, Debug)]
enum Searched<'a> {
    Value(IndexValue<'a>),
    Address(IpAddr),
}

impl<'a, V: Into<IndexValue<'a>>> From<V> for Point<'a> {
    #[inline(always)]
    fn from(value: V) -> Self {
        Self(Searched::Value(value.into()))
    }
}

macro_rules! addresses {
    ($($from:ty),+) => {$(
        impl From<$from> for Point<'_> {
            #[inline(always)]
            fn from(address: $from) -> Self {
                Self(Searched::Address(address.into()))
            }
        }
    )+};
}

addresses!(IpAddr, Ipv4Addr, Ipv6Addr);

/// How the fields of a record make an interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    Between,
    Network,
    Prefix,
}

/// The values on which the intervals of an index lie.
#[derive(Clone, Debug)]
pub(super) struct Axis {
    pub(super) shape: Shape,
    /// The first field of the interval, with the type and the label of the values.
    pub(super) field: IndexField,
    /// The fields before it, which must be equal.
    pub(super) equal: Vec<IndexField>,
    pub(super) excludes_start: bool,
    pub(super) excludes_end: bool,
}

impl Axis {
    pub(super) fn new(
        schema: &Schema,
        definition: &IntervalDefinition,
        fields: &[IndexField],
    ) -> Result<Self, Problem> {
        let (equal, fields) = fields.split_at(definition.equal_fields().len());
        let label = |field: &IndexField| field.label.clone().filter(|label| *label != Logical::Utf8);
        let found = match fields {
            [_] if definition.excludes_start() || definition.excludes_end() => return Err(Problem::NoEnd),
            [only] if only.value_type == Type::Text => match only.label {
                Some(Logical::Network) => Some((Shape::Network, Type::Text, Some(Logical::Ip))),
                Some(Logical::Ip) => None,
                _ => Some((Shape::Prefix, Type::Text, None)),
            },
            [first, last] => common_type(&first.value_type, &last.value_type).and_then(|common| {
                let label = match (label(first), label(last)) {
                    (None, None) => None,
                    (first, last) => Some(first?.joined(&last?).filter(|label| *label != Logical::Network)?),
                };
                Some((Shape::Between, common, label))
            }),
            _ => None,
        };
        let (shape, value_type, label) = found.ok_or_else(|| {
            let text = |field: &IndexField| match &field.label {
                Some(label) => format!("{} ({label})", field.name()),
                None => format!("{} ({})", field.name(), schema.type_name(&field.value_type)),
            };
            Problem::NoInterval { fields: fields.iter().map(text).collect::<Vec<_>>().join(" and ") }
        })?;
        let mut field = fields[0].clone();
        (field.value_type, field.label) = (value_type, label);
        let (excludes_start, excludes_end) = (definition.excludes_start(), definition.excludes_end());
        Ok(Self { shape, field, equal: equal.to_vec(), excludes_start, excludes_end })
    }

    /// Appends the value of the next field of a record to `key`, which begins with `equal_bytes` for the fields that must be equal.
    /// Returns `None` if the record has no interval.
    pub(super) fn append(&self, value: IndexValue<'_>, equal_bytes: usize, key: &mut Vec<u8>) -> Option<()> {
        let begin_end = |key: &mut Vec<u8>| {
            key.extend_from_within(..equal_bytes);
            key.len() - equal_bytes
        };
        let start = match (self.shape, value) {
            (Shape::Between, _) => {
                let start = if key.len() == equal_bytes { 0 } else { begin_end(key) };
                match value {
                    IndexValue::Null => key.push(if start == 0 { 0 } else { AFTER_ALL }),
                    IndexValue::Float(number) if number.is_nan() => return None,
                    _ => self.put(value, &mut |bytes| key.extend_from_slice(bytes))?,
                }
                start
            }
            (Shape::Network, IndexValue::Text(text)) => {
                let (first, last) = address::parse_network(text)?;
                key.extend(address::key(first));
                let start = begin_end(key);
                key.extend(address::key(last));
                start
            }
            (Shape::Prefix, IndexValue::Text(text)) => {
                self.put(value, &mut |bytes| key.extend_from_slice(bytes))?;
                let start = key.len();
                key.extend_from_within(..if text.is_empty() { equal_bytes } else { start - 2 });
                key.push(AFTER_ALL);
                start
            }
            _ => return None,
        };
        if start > 0 {
            key[start..].iter_mut().for_each(|byte| *byte = !*byte);
            key.extend((start as u32).to_le_bytes().iter().filter(|_| start >= u8::MAX.into()));
            key.push(start.min(u8::MAX.into()) as u8);
        }
        Some(())
    }

    /// Encodes a value as it is stored. Returns `None` for a text that should be an address, and is none.
    #[inline]
    fn put(&self, value: IndexValue<'_>, put: &mut impl FnMut(&[u8])) -> Option<()> {
        match (value, &self.field.label) {
            (IndexValue::Text(text), Some(Logical::Ip)) => put(&address::key(address::parse_ip(text)?)),
            (IndexValue::Int(number), _) if self.field.value_type == Type::Float64 => {
                encode(IndexValue::Float(number as f64), false, put);
            }
            _ => self.field.encode_stored(value, false, put),
        }
        Some(())
    }

    /// Fills the empty `probe`. Null and NaN leave it empty, and so below all keys.
    #[inline]
    pub(super) fn aim(
        &self,
        schema: &Schema,
        equal: &[IndexValue<'_>],
        point: Point<'_>,
        probe: &mut Probe,
    ) -> Result<(), Problem> {
        if equal.len() != self.equal.len() {
            return Err(self.miscount(equal.len() + 1));
        }
        let (field, put) = (&self.field, &mut |bytes: &[u8]| probe.bytes.push(bytes));
        match (point.0, &field.label) {
            (Searched::Value(IndexValue::Null), _) => return Ok(()),
            (Searched::Value(IndexValue::Float(number)), None) if number.is_nan() => return Ok(()),
            _ => (probe.excludes_start, probe.excludes_end) = (self.excludes_start, self.excludes_end),
        }
        for (field, value) in self.equal.iter().zip(equal) {
            let value = field.convert(schema, *value, false)?;
            match &field.search_key(value) {
                Some(key) => encode(IndexValue::Data(key.as_ref()), false, put),
                None => encode(value, false, put),
            }
        }
        let misfit = |found| Problem::Value {
            field: field.name().to_owned(),
            expected: field.label.as_ref().map_or(schema.type_name(&field.value_type), Logical::to_string),
            found,
        };
        let unreadable = |source| Problem::Logical { field: field.name().to_owned(), source };
        let encoded = match (point.0, &field.label) {
            (Searched::Address(ip), Some(Logical::Ip)) => {
                put(&address::key(address::of(ip)));
                Some(())
            }
            (Searched::Address(ip), _) => return Err(misfit(format!("the address {ip}"))),
            (Searched::Value(value @ IndexValue::Text(text)), Some(Logical::Ip)) => {
                let encoded = self.put(value, put);
                if encoded.is_none() {
                    Logical::Ip.searched(text).map_err(unreadable)?;
                }
                encoded
            }
            (Searched::Value(IndexValue::Text(text)), Some(label)) => {
                self.put(IndexValue::Text(&label.searched(text).map_err(unreadable)?), put)
            }
            (Searched::Value(value), Some(_)) => {
                field.numbered_address(value).map(|number| put(&address::key(number)))
            }
            (Searched::Value(value), None) => match self.floor(value) {
                Some(floor) => {
                    // The bands around 2.5 are those that begin at or before 2, and end after 2.
                    probe.excludes_start &= !floor.has_fraction;
                    probe.excludes_end |= floor.has_fraction;
                    self.put(IndexValue::Int(floor.integer), put)
                }
                None => self.put(field.convert(schema, value, false)?, put),
            },
        };
        if let (None, Searched::Value(value)) = (encoded, point.0) {
            return Err(misfit(format!("{value:?}")));
        }
        put(&PADDING);
        Ok(())
    }

    #[cold]
    fn miscount(&self, found: usize) -> Problem {
        if self.equal.is_empty() {
            return Problem::OneValue(found);
        }
        let names: Vec<_> = self.equal.iter().map(IndexField::name).collect();
        Problem::Values { fields: names.join(", ") + " and the point to search for", found }
    }

    /// Rounds a float or a text down if the intervals are integers.
    #[inline]
    fn floor(&self, value: IndexValue<'_>) -> Option<Floor> {
        match value {
            _ if matches!(self.field.value_type, Type::Text | Type::Float32 | Type::Float64) => None,
            IndexValue::Float(number) => Floor::of(number),
            IndexValue::Text(text) => Floor::parse(text),
            _ => None,
        }
    }
}

/// Returns the type as which the values of both types can be compared.
fn common_type(first: &Type, last: &Type) -> Option<Type> {
    use Type::{Float32, Float64, Int8, Int16, Int32, Int64, Text, UInt8, UInt16, UInt32, UInt64};
    let is_integer =
        |of: &Type| matches!(of, Int8 | Int16 | Int32 | Int64 | UInt8 | UInt16 | UInt32 | UInt64);
    let is_number = |of: &Type| is_integer(of) || matches!(of, Float32 | Float64);
    if first == last {
        (is_number(first) || *first == Text).then(|| first.clone())
    } else if is_integer(first) && is_integer(last) {
        Some(Int64)
    } else {
        (is_number(first) && is_number(last)).then_some(Float64)
    }
}

/// An encoded point and a word of [`AFTER_ALL`]. The keys below it are those of the intervals that begin at or before the point.
///
/// One such byte would be too few, because an inverted end begins with one for each leading null.
#[derive(Default)]
pub(super) struct Probe {
    bytes: KeyBytes,
    /// Whether an interval must begin before the point.
    excludes_start: bool,
    /// Whether an interval must end after the point.
    excludes_end: bool,
}

impl Probe {
    #[inline(always)]
    fn bytes(&self) -> &[u8] {
        self.bytes.as_ref()
    }

    /// Returns the bytes below which lie the keys of the intervals that begin early enough to contain the point.
    #[inline(always)]
    pub(super) fn start_bound(&self) -> &[u8] {
        // The key of an interval that begins at the point is longer than the bare point, and so above it.
        let bytes = self.bytes();
        if self.excludes_start { &bytes[..bytes.len() - PADDING.len()] } else { bytes }
    }

    /// Tells whether the interval with this key ends late enough to contain the point.
    #[inline(always)]
    pub(super) fn is_reached_by(&self, key: &[u8]) -> bool {
        // No encoded value is the beginning of another one, and the last word of an end is filled up like the probe.
        let (mut end, mut point) = (inverted_end(key), self.bytes());
        loop {
            let (last, wanted) = (!KeyOrder::Sorted.rank(end), KeyOrder::Sorted.rank(point));
            if last != wanted || end.len().min(point.len()) <= 8 {
                return last > wanted || last == wanted && !self.excludes_end;
            }
            (end, point) = (&end[8..], &point[8..]);
        }
    }
}

/// Returns the last value of a key. Lower bytes stand for a later end.
#[inline(always)]
pub(super) fn inverted_end(key: &[u8]) -> &[u8] {
    ends(key).1
}

/// Splits a key into its first and its inverted last value.
#[inline(always)]
pub(super) fn ends(key: &[u8]) -> (&[u8], &[u8]) {
    let ends = match *key {
        [ref both @ .., a, b, c, d, u8::MAX] => {
            both.split_at_checked(u32::from_le_bytes([a, b, c, d]) as usize)
        }
        [ref both @ .., start] => both.split_at_checked(start.into()),
        [] => None,
    };
    ends.unwrap_or_default()
}
