//! The values that make up the key of an index.

use arrayvec::ArrayVec;

use super::definition::MAX_FIELDS;
use crate::wire::{DynamicValue, KeyKind};

/// The values of one key.
pub(super) type Values<'a> = ArrayVec<IndexValue<'a>, MAX_FIELDS>;

/// A value to search for in a field of an [`Index`](super::Index).
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum IndexValue<'a> {
    /// No value: the field or a struct around it is absent, another member of its union is active, or its list is empty.
    Null,
    /// A bool.
    Bool(bool),
    /// An integer of any width, or the number of an enumerant. It fits a field with floats as well.
    Int(i128),
    /// A float, which is rounded to the width of the field.
    Float(f64),
    /// A text. For a field with numbers, bools or enums, the text is parsed.
    Text(&'a str),
    /// Bytes.
    Data(&'a [u8]),
}

impl<'a> IndexValue<'a> {
    /// Converts the value of an indexed field.
    pub(super) fn of(value: DynamicValue<'a>) -> Self {
        match value {
            DynamicValue::Bool(value) => value.into(),
            DynamicValue::Int(value) => value.into(),
            DynamicValue::UInt(value) => value.into(),
            DynamicValue::Float32(value) => value.into(),
            DynamicValue::Float64(value) => value.into(),
            DynamicValue::Text(value) => value.into(),
            DynamicValue::Data(value) => value.into(),
            DynamicValue::Enum(value) => value.value().into(),
            _ => Self::Null,
        }
    }

    /// Splits the bytes of a primary key into its values. Returns `None` unless they are a key of these kinds.
    pub(super) fn of_primary_key(kinds: &[KeyKind], mut key: &'a [u8]) -> Option<Values<'a>> {
        let values = kinds.iter().map(|kind| Self::take(*kind, &mut key)).collect::<Option<_>>();
        values.filter(|_| key.is_empty())
    }

    fn take(kind: KeyKind, key: &mut &'a [u8]) -> Option<Self> {
        let bytes = key.split_off(..kind.width().unwrap_or(4))?;
        let number = bytes.iter().rev().fold(0, |number, byte| number << 8 | i128::from(*byte));
        let unused = 128 - 8 * bytes.len();
        Some(match kind {
            KeyKind::Text | KeyKind::Data => Self::Data(key.split_off(..number as usize)?),
            KeyKind::Int8 | KeyKind::Int16 | KeyKind::Int32 | KeyKind::Int64 => {
                Self::Int(number << unused >> unused)
            }
            _ => Self::Int(number),
        })
    }

    /// Returns the bytes of a text or of data.
    #[inline(always)]
    pub(super) fn bytes(self) -> Option<&'a [u8]> {
        match self {
            Self::Text(text) => Some(text.as_bytes()),
            Self::Data(data) => Some(data),
            _ => None,
        }
    }
}

macro_rules! values {
    ($($variant:ident: $($from:ty),+;)+) => {$($(
        impl<'a> From<$from> for IndexValue<'a> {
            #[inline(always)]
            fn from(value: $from) -> Self {
                Self::$variant(value.into())
            }
        }
    )+)+};
}

values! {
    Bool: bool;
    Int: u8, u16, u32, u64, i8, i16, i32, i64;
    Float: f32, f64;
    Text: &'a str;
    Data: &'a [u8];
}

impl<V: Into<Self>> From<Option<V>> for IndexValue<'_> {
    fn from(value: Option<V>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_key_is_split_into_values() {
        let kinds = [KeyKind::Int16, KeyKind::Text, KeyKind::UInt8];
        let split = |key| IndexValue::of_primary_key(&kinds, key).map(|values| values.to_vec());
        let expected = vec![IndexValue::Int(-2), IndexValue::Data(b"a"), IndexValue::Int(255)];
        assert_eq!(split(b"\xfe\xff\x01\0\0\0a\xff"), Some(expected));
        assert_eq!((split(b"\xfe\xff\x01\0\0\0a"), split(b"\xfe\xff\0\0\0\0a\xff")), (None, None));
    }
}
