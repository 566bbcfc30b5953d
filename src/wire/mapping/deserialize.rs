//! Reads records into types that implement `Deserialize`, in place and without allocation.

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeSeed, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::MappingError;
use crate::schema::Field;
use crate::wire::{DynamicList, DynamicStruct, DynamicValue, WireError};

type Result<T> = std::result::Result<T, MappingError>;

impl<'a> DynamicStruct<'a> {
    /// Reads the record into a `T`. Fields of type `&str` and `&[u8]` borrow from the state, and fields that `T` lacks are not read.
    ///
    /// # Errors
    /// `Invalid`, with the name of the field, if a value does not match `T`; see the [mapping](crate::dynamic#serde).
    pub fn deserialize<T: Deserialize<'a>>(self) -> crate::Result<T> {
        let read = T::deserialize(Reader::new(DynamicValue::Struct(self))?);
        Ok(read.map_err(|error| error.within(&self.definition().name))?)
    }

    /// Reads the field at a dotted path into a `T`: `record.field::<&str>("name")`, `record.field::<Option<f64>>("elevation")`.
    ///
    /// # Errors
    /// `Invalid` if the schema has no such field, or its value does not match `T`.
    pub fn field<T: Deserialize<'a>>(self, path: &str) -> crate::Result<T> {
        let read = match self.get(path)? {
            Some(value) => T::deserialize(Reader::new(value)?),
            None => Err(MappingError::new("the schema has no such field; check the name")),
        };
        Ok(read.map_err(|error| error.within(path).within(&self.definition().name))?)
    }
}

/// Deserializes a value that is not an optional group.
#[derive(Clone, Copy)]
struct Reader<'a>(DynamicValue<'a>);

impl<'a> Reader<'a> {
    fn new(value: DynamicValue<'a>) -> std::result::Result<Self, WireError> {
        match value {
            DynamicValue::Struct(group) => group.as_optional().unwrap_or(Ok(value)).map(Self),
            _ => Ok(Self(value)),
        }
    }
}

impl<'a> Deserializer<'a> for Reader<'a> {
    type Error = MappingError;

    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.0 {
            DynamicValue::Null | DynamicValue::Void => visitor.visit_unit(),
            DynamicValue::Bool(value) => visitor.visit_bool(value),
            DynamicValue::Int(value) => visitor.visit_i64(value),
            DynamicValue::UInt(value) => visitor.visit_u64(value),
            DynamicValue::Float32(value) => visitor.visit_f32(value),
            DynamicValue::Float64(value) => visitor.visit_f64(value),
            DynamicValue::Text(value) => visitor.visit_borrowed_str(value),
            DynamicValue::Data(value) => visitor.visit_borrowed_bytes(value),
            DynamicValue::Enum(value) => match value.name() {
                Some(name) => visitor.visit_borrowed_str(name),
                None => visitor.visit_u16(value.value()),
            },
            DynamicValue::Struct(record) => visitor.visit_map(Members::new(members(record, |_| true))),
            DynamicValue::List(list) => Elements::visit(list, visitor),
        }
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.0 {
            DynamicValue::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(self, _: &str, visitor: V) -> Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.0 {
            DynamicValue::Data(bytes) => SeqDeserializer::new(bytes.iter().copied()).deserialize_any(visitor),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_tuple<V: Visitor<'a>>(self, _: usize, visitor: V) -> Result<V::Value> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_struct<V: Visitor<'a>>(self, _: &str, names: &[&str], visitor: V) -> Result<V::Value> {
        let DynamicValue::Struct(record) = self.0 else { return self.deserialize_any(visitor) };
        let wanted = members(record, |field| names.contains(&field.shown_name()));
        visitor.visit_map(Members::new(wanted.filter(has_value)))
    }

    fn deserialize_map<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.0 {
            DynamicValue::Struct(record) => {
                visitor.visit_map(Members::new(members(record, |_| true).filter(has_value)))
            }
            DynamicValue::List(list) => {
                let entries = list.iter().map(|element| entry(element?)).collect::<Result<Vec<_>>>()?;
                MapDeserializer::new(entries.into_iter()).deserialize_any(visitor)
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_enum<V: Visitor<'a>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value> {
        match self.0 {
            DynamicValue::Text(name) => visitor.visit_enum(name.into_deserializer()),
            DynamicValue::Enum(value) => match value.name() {
                Some(name) => visitor.visit_enum(name.into_deserializer()),
                None => self.deserialize_any(visitor),
            },
            DynamicValue::Struct(record) => {
                // An inferred schema has no unions: each variant is a field, and the others are null.
                let is_union = record.definition().discriminant_offset.is_some();
                let variants = members(record, |field| field.discriminant.is_some() == is_union);
                let active = variants.filter(|member| is_union || has_value(member));
                visitor.visit_enum(MapAccessDeserializer::new(Members::new(active)))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_unit()
    }

    serde::forward_to_deserialize_any! {
        <V: Visitor<'a>>
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct tuple_struct identifier
    }
}

impl<'a> IntoDeserializer<'a, MappingError> for Reader<'a> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// The name of a field in files, and its value.
type Member<'a> = (&'a str, Reader<'a>);

/// Reads the wanted fields of a struct, without inactive union members.
fn members(
    record: DynamicStruct<'_>,
    is_wanted: impl Fn(&Field) -> bool,
) -> impl Iterator<Item = Result<Member<'_>>> {
    let fields =
        record.definition().fields.iter().filter(move |field| is_wanted(field) && record.is_set(field));
    fields.map(move |field| Ok((field.shown_name(), Reader::new(record.value(field)?)?)))
}

fn has_value(member: &Result<Member<'_>>) -> bool {
    !matches!(member, Ok((_, Reader(DynamicValue::Null))))
}

/// Reads an element of a list as the key and the value of a map's entry.
fn entry(element: DynamicValue<'_>) -> Result<(Reader<'_>, Reader<'_>)> {
    if let DynamicValue::Struct(entry) = element
        && let [key, value] = &entry.definition().fields[..]
    {
        return Ok((Reader::new(entry.value(key)?)?, Reader::new(entry.value(value)?)?));
    }
    Err(MappingError::expected("structs of a key and a value", "another list; read it as a Vec"))
}

/// Passes fields to a visitor, and names them in errors.
struct Members<'a, I> {
    rest: I,
    current: Option<Member<'a>>,
}

impl<I> Members<'_, I> {
    fn new(members: I) -> Self {
        Self { rest: members, current: None }
    }
}

impl<'a, I: Iterator<Item = Result<Member<'a>>>> MapAccess<'a> for Members<'a, I> {
    type Error = MappingError;

    fn next_key_seed<S: DeserializeSeed<'a>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.current = self.rest.next().transpose()?;
        self.current.map(|(name, _)| seed.deserialize(BorrowedStrDeserializer::new(name))).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'a>>(&mut self, seed: S) -> Result<S::Value> {
        let (name, value) = self.current.expect("serde reads a key before its value");
        seed.deserialize(value).map_err(|error| error.within(name))
    }
}

/// Passes the elements of a list to a visitor, and names their index in errors.
struct Elements<'a> {
    list: DynamicList<'a>,
    rest: std::ops::Range<u32>,
}

impl<'a> Elements<'a> {
    fn visit<V: Visitor<'a>>(list: DynamicList<'a>, visitor: V) -> Result<V::Value> {
        let mut elements = Self { list, rest: 0..list.len() };
        let value = visitor.visit_seq(&mut elements)?;
        match elements.rest.next() {
            None => Ok(value),
            Some(read) => Err(MappingError::expected(format_args!("{read} elements"), list.len())),
        }
    }
}

impl<'a> SeqAccess<'a> for Elements<'a> {
    type Error = MappingError;

    fn next_element_seed<S: DeserializeSeed<'a>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some(index) = self.rest.next() else { return Ok(None) };
        seed.deserialize(Reader(self.list.get(index)?)).map(Some).map_err(|error| error.within(index))
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.rest.len())
    }
}
