//! Keys as plain values, for records whose schema is known only at run time.

use std::fmt;

use super::{Key, Table, TableMismatch};
use crate::schema::Schema;
use crate::wire::{DynamicValue, KeyBytes, KeyKind};

/// A key as plain values: `"EDDF"`, `42`, or a tuple such as `("Bonn", 2026)` for a key of several fields.
///
/// An integer of any Rust type finds a field of any width. An enum is given by its name or its number.
pub trait NaturalKey<'k> {
    /// Returns the values of the key fields, in key order.
    fn values(self) -> impl AsRef<[KeyValue<'k>]>;
}

/// The value of a key field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyValue<'k> {
    /// A bool.
    Bool(bool),
    /// An integer of any width, or the number of an enum's value.
    Integer(i128),
    /// A text, or the name of an enum's value.
    Text(&'k str),
    /// Bytes.
    Data(&'k [u8]),
}

/// The key of a record, borrowed from its state. It is displayed as its values with commas between them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyValues<'k>(pub Vec<KeyValue<'k>>);

impl<'k, V: Into<KeyValue<'k>>> NaturalKey<'k> for V {
    fn values(self) -> impl AsRef<[KeyValue<'k>]> {
        [self.into()]
    }
}

impl<'k> NaturalKey<'k> for &KeyValues<'k> {
    fn values(self) -> impl AsRef<[KeyValue<'k>]> {
        &self.0
    }
}

macro_rules! composite_keys {
    ($(($($part:ident)+))+) => {$(
        impl<'k, $($part: Into<KeyValue<'k>>),+> NaturalKey<'k> for ($($part,)+) {
            #[allow(non_snake_case)]
            fn values(self) -> impl AsRef<[KeyValue<'k>]> {
                let ($($part,)+) = self;
                [$($part.into()),+]
            }
        }
    )+};
}

composite_keys! { (A B) (A B C) (A B C D) (A B C D E) (A B C D E F) }

macro_rules! key_values {
    ($($variant:ident: $($from:ty),+ => $convert:expr;)+) => {$($(
        impl<'k> From<$from> for KeyValue<'k> {
            fn from(value: $from) -> Self {
                Self::$variant($convert(value))
            }
        }
    )+)+};
}

key_values! {
    Bool: bool => std::convert::identity;
    Integer: u8, u16, u32, u64, i8, i16, i32, i64 => i128::from;
    Text: &'k str, &'k String => AsRef::as_ref;
    Data: &'k [u8], &'k Vec<u8> => AsRef::as_ref;
}

impl<'k> KeyValue<'k> {
    /// Converts the value of a field. Returns `None` if no key can contain it.
    pub(super) fn of(value: DynamicValue<'k>) -> Option<Self> {
        Some(match value {
            DynamicValue::Bool(value) => value.into(),
            DynamicValue::Int(value) => value.into(),
            DynamicValue::UInt(value) => value.into(),
            DynamicValue::Text(value) => value.into(),
            DynamicValue::Data(value) => value.into(),
            DynamicValue::Enum(value) => value.name().map_or(value.value().into(), Self::Text),
            _ => return None,
        })
    }

    fn is_of(self, kind: KeyKind) -> bool {
        match self {
            Self::Bool(_) => kind == KeyKind::Bool,
            Self::Integer(_) => !matches!(kind, KeyKind::Bool | KeyKind::Text | KeyKind::Data),
            Self::Text(_) => matches!(kind, KeyKind::Text | KeyKind::Enum(_)),
            Self::Data(_) => kind == KeyKind::Data,
        }
    }

    /// Appends the bytes of this value, which is of `kind`. Returns `None` if the field cannot have the value.
    fn write(self, schema: &Schema, kind: KeyKind, bytes: &mut KeyBytes) -> Option<()> {
        match (self, kind) {
            (Self::Bool(value), _) => bool::write(value, bytes),
            (Self::Data(value), _) => <Vec<u8> as Key>::write(value, bytes),
            (Self::Text(name), KeyKind::Enum(index)) => {
                let number = schema.enumeration(index).enumerants.iter().position(|known| known == name)?;
                u16::write(number as u16, bytes);
            }
            (Self::Text(value), _) => String::write(value, bytes),
            (Self::Integer(value), _) => {
                let width = kind.width()?;
                let count = 1 << (8 * width);
                let is_signed =
                    matches!(kind, KeyKind::Int8 | KeyKind::Int16 | KeyKind::Int32 | KeyKind::Int64);
                let range = if is_signed { -count / 2..count / 2 } else { 0..count };
                range.contains(&value).then(|| bytes.push(&value.to_le_bytes()[..width]))?;
            }
        }
        Some(())
    }
}

impl fmt::Display for KeyValues<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts = self.0.iter().map(|value| match value {
            KeyValue::Bool(value) => value.to_string(),
            KeyValue::Integer(value) => value.to_string(),
            KeyValue::Text(value) => (*value).to_owned(),
            KeyValue::Data(value) => value.iter().map(|byte| format!("{byte:02x}")).collect(),
        });
        out.pad(&texts.collect::<Vec<_>>().join(","))
    }
}

/// Methods of [`Table`] that only Hollowcast's own crates use.
pub trait TableKeyBytes {
    /// Passes the bytes of a key to `read`, which are empty if no record can have it. Returns `None` if the
    /// values do not have the types of the key's fields.
    fn with_key_bytes<'k, R>(
        &self,
        schema: &Schema,
        key: impl NaturalKey<'k>,
        read: impl FnOnce(&[u8]) -> R,
    ) -> Option<R>;
}

impl TableKeyBytes for Table {
    #[inline]
    fn with_key_bytes<'k, R>(
        &self,
        schema: &Schema,
        key: impl NaturalKey<'k>,
        read: impl FnOnce(&[u8]) -> R,
    ) -> Option<R> {
        let encoded = natural_key_bytes(schema, self, key);
        let bytes: &[u8] = match &encoded {
            Ok(Some(bytes)) => bytes.as_ref(),
            Ok(None) => &[],
            Err(_) => return None,
        };
        Some(read(bytes))
    }
}

/// Encodes a key of `table`. Returns `None` if no record can have it, because a value is beyond the range of its field.
pub(crate) fn natural_key_bytes<'k, K: NaturalKey<'k>>(
    schema: &Schema,
    table: &Table,
    key: K,
) -> Result<Option<KeyBytes>, TableMismatch> {
    let (values, kinds) = (key.values(), table.keys().kinds());
    let mut fields = values.as_ref().iter().zip(kinds);
    if kinds.is_empty() {
        return Err(TableMismatch::Keyless { type_name: table.name().to_owned() });
    }
    if values.as_ref().len() != kinds.len() || !fields.clone().all(|(value, kind)| value.is_of(*kind)) {
        let (type_name, declared) = (table.name().to_owned(), table.keys().described());
        return Err(TableMismatch::Key { type_name, asked: std::any::type_name::<K>(), declared });
    }
    let mut bytes = KeyBytes::default();
    Ok(fields.try_for_each(|(value, kind)| value.write(schema, *kind, &mut bytes)).map(|()| bytes))
}
