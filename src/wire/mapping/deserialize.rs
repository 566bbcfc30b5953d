//! Reads records into types that implement `Deserialize`, in place and without allocation.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeSeed, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::{MappingError, exact};
use crate::schema::{Field, Logical};
use crate::wire::{DynamicList, DynamicStruct, DynamicValue, WireError};

type Result<T> = std::result::Result<T, MappingError>;

impl<'a> DynamicStruct<'a> {
    /// Reads the record into a `T`. Fields of type `&str` and `&[u8]` borrow from the state, and fields that `T` lacks are not read.
    ///
    /// # Errors
    /// `Invalid`, with the name of the field, if a value does not match `T`; see the [mapping](crate::dynamic#serde).
    pub fn deserialize<T: Deserialize<'a>>(self) -> crate::Result<T> {
        let read = read(DynamicValue::Struct(self), None);
        Ok(read.map_err(|error| error.within(&self.definition().name))?)
    }

    /// Reads the field at a dotted path into a `T`: `record.field::<&str>("name")`, `record.field::<Option<f64>>("elevation")`.
    ///
    /// # Errors
    /// `Invalid` if the schema has no such field, or its value does not match `T`.
    pub fn field<T: Deserialize<'a>>(self, path: &str) -> crate::Result<T> {
        let read = match self.get(path)? {
            Some(value) => read(value, self.logical_at(path)),
            None => Err(MappingError::new("the schema has no such field; check the name")),
        };
        Ok(read.map_err(|error| error.within(path).within(&self.definition().name))?)
    }
}

/// What earlier attempts have shown about a Rust type. Serde offers no other way to learn it.
#[derive(Default)]
struct Hints {
    /// Structs and their fields that have no default. If the schema lacks them, they are read as empty.
    required: Vec<(&'static str, &'static str)>,
    /// Whether `json` is passed as its text, which a flattened `String` needs.
    is_json_text: bool,
}

fn read<'a, T: Deserialize<'a>>(value: DynamicValue<'a>, label: Option<&'a Logical>) -> Result<T> {
    let (mut hints, mut reported) = (Hints::default(), None);
    loop {
        let error = match T::deserialize(Reader::new(value, label, &hints)?) {
            Ok(read) => return Ok(read),
            Err(error) => error,
        };
        match error.missing.filter(|field| !hints.required.contains(field)) {
            Some(field) => hints.required.push(field),
            None if hints.is_json_text => return Err(reported.unwrap_or(error)),
            None => (hints.is_json_text, reported) = (true, Some(error)),
        }
    }
}

/// Deserializes a value that is not an optional group.
#[derive(Clone, Copy)]
struct Reader<'a, 'h> {
    value: DynamicValue<'a>,
    label: Option<&'a Logical>,
    /// Whether the schema lacks the field. Inference declares none for values that are empty in all records.
    is_absent: bool,
    hints: &'h Hints,
}

impl<'a, 'h> Reader<'a, 'h> {
    fn new(
        value: DynamicValue<'a>,
        label: Option<&'a Logical>,
        hints: &'h Hints,
    ) -> std::result::Result<Self, WireError> {
        let value = match value {
            DynamicValue::Struct(group) => group.as_optional().unwrap_or(Ok(value))?,
            _ => value,
        };
        Ok(Self { value, label, is_absent: false, hints })
    }

    fn field(self, record: DynamicStruct<'a>, field: &'a Field) -> Result<Self> {
        Ok(Self::new(record.value(field)?, record.logical(field), self.hints)?)
    }

    /// Reads the wanted fields of a struct, without inactive union members.
    fn members(
        self,
        record: DynamicStruct<'a>,
        is_wanted: impl Fn(&Field) -> bool,
    ) -> impl Iterator<Item = Result<Member<'a, 'h>>> {
        let fields =
            record.definition().fields.iter().filter(move |field| is_wanted(field) && record.is_set(field));
        fields.map(move |field| Ok((field.shown_name(), self.field(record, field)?)))
    }

    /// Returns the required fields of the Rust struct `owner` that are not among the `stored` ones.
    fn absent(
        self,
        owner: &'static str,
        stored: &'a [Field],
    ) -> impl Iterator<Item = Result<Member<'a, 'h>>> {
        let empty = Self { value: DynamicValue::Null, label: None, is_absent: true, ..self };
        let required = self.hints.required.iter().filter(move |(of, _)| *of == owner);
        let absent = required.filter(|(_, name)| stored.iter().all(|field| field.shown_name() != *name));
        absent.map(move |(_, name)| Ok((*name, empty)))
    }

    /// Passes the wanted fields that have a value to the visitor of a struct or map.
    fn visit_fields<V: Visitor<'a>>(
        self,
        is_wanted: impl Fn(&Field) -> bool,
        visitor: V,
    ) -> Result<V::Value> {
        let owner = std::any::type_name::<V::Value>();
        let read = match self.value {
            DynamicValue::Struct(record) => {
                let stored = self.members(record, &is_wanted).filter(has_value);
                let absent = self.absent(owner, &record.definition().fields);
                // A value that the struct does not read may be the absent one under another name.
                let absent = absent.filter(|_| {
                    !self.members(record, |field| !is_wanted(field)).any(|it| may_be_collection(&it))
                });
                visitor.visit_map(Members::new(stored.chain(absent)))
            }
            _ if self.is_absent => visitor.visit_map(Members::new(self.absent(owner, &[]))),
            _ => return self.deserialize_any(visitor),
        };
        read.map_err(|mut error| {
            error.missing = error.missing.map(|(of, name)| (if of.is_empty() { owner } else { of }, name));
            error
        })
    }

    /// Reads an element of a list as the key and the value of a map's entry.
    fn entry(self, element: DynamicValue<'a>) -> Result<(Self, Self)> {
        if let DynamicValue::Struct(entry) = element
            && let [key, value] = &entry.definition().fields[..]
        {
            return Ok((self.field(entry, key)?, self.field(entry, value)?));
        }
        Err(MappingError::expected("structs of a key and a value", "another list; read it as a Vec"))
    }

    fn json(self) -> Option<serde_json::Deserializer<serde_json::de::StrRead<'a>>> {
        let (DynamicValue::Text(text), Some(Logical::Json)) = (self.value, self.label) else { return None };
        (!self.hints.is_json_text).then(|| serde_json::Deserializer::from_str(text))
    }
}

impl<'a> Deserializer<'a> for Reader<'a, '_> {
    type Error = MappingError;

    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        if let Some(mut json) = self.json() {
            return json.deserialize_any(visitor).map_err(MappingError::new);
        }
        match self.value {
            _ if self.is_absent => Err(MappingError::no_value()),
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
            DynamicValue::Struct(record) => visitor.visit_map(Members::new(self.members(record, |_| true))),
            DynamicValue::List(list) => Elements::visit(self, list, visitor),
        }
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.value {
            DynamicValue::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(self, _: &str, visitor: V) -> Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.value {
            _ if self.is_absent => SeqDeserializer::new(std::iter::empty::<u8>()).deserialize_any(visitor),
            DynamicValue::Text(text) if matches!(self.label, Some(Logical::Bytes(_))) => {
                SeqDeserializer::new(STANDARD.decode(text).map_err(MappingError::new)?.into_iter())
                    .deserialize_any(visitor)
            }
            DynamicValue::Data(bytes) => SeqDeserializer::new(bytes.iter().copied()).deserialize_any(visitor),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_tuple<V: Visitor<'a>>(self, _: usize, visitor: V) -> Result<V::Value> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_str<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        let digits = match (self.value, self.label.is_some_and(Logical::is_decimal)) {
            (DynamicValue::Float64(value), true) => value.to_string(),
            (DynamicValue::Int(value), true) => value.to_string(),
            (DynamicValue::UInt(value), true) => value.to_string(),
            _ => return Self { label: None, ..self }.deserialize_any(visitor),
        };
        visitor.visit_string(digits)
    }

    fn deserialize_string<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_str(visitor)
    }

    fn deserialize_f64<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        if let DynamicValue::Text(digits) = self.value
            && self.label.is_some_and(Logical::is_decimal)
            && let Some(value) = exact::float(digits)
        {
            return visitor.visit_f64(value);
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_struct<V: Visitor<'a>>(self, name: &str, names: &[&str], visitor: V) -> Result<V::Value> {
        let nanoseconds = match (name, self.value, self.label) {
            ("Duration", DynamicValue::Int(count), Some(Logical::Duration(unit))) => {
                i128::from(count) * i128::from(unit.nanoseconds())
            }
            ("SystemTime", DynamicValue::Text(text), Some(Logical::Timestamp { .. })) => {
                exact::instant().count(text).map_err(MappingError::new)?
            }
            _ => return self.visit_fields(|field| names.contains(&field.shown_name()), visitor),
        };
        let negative = || MappingError::expected(name, "a negative time; use a signed type");
        let (seconds, rest) = exact::seconds(nanoseconds).ok_or_else(negative)?;
        SeqDeserializer::new([seconds, rest.into()].into_iter()).deserialize_any(visitor)
    }

    fn deserialize_map<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        let DynamicValue::List(list) = self.value else { return self.visit_fields(|_| true, visitor) };
        let entries = list.iter().map(|element| self.entry(element?)).collect::<Result<Vec<_>>>()?;
        MapDeserializer::new(entries.into_iter()).deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'a>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        if let Some(mut json) = self.json() {
            return json.deserialize_enum(name, variants, visitor).map_err(MappingError::new);
        }
        match self.value {
            DynamicValue::Text(name) => visitor.visit_enum(name.into_deserializer()),
            DynamicValue::Enum(value) => match value.name() {
                Some(name) => visitor.visit_enum(name.into_deserializer()),
                None => self.deserialize_any(visitor),
            },
            DynamicValue::Struct(record) => {
                // An inferred schema has no unions: each variant is a field, and the others are null.
                let is_union = record.definition().discriminant_offset.is_some();
                let variants = self.members(record, |field| field.discriminant.is_some() == is_union);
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
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 char bytes byte_buf unit unit_struct tuple_struct identifier
    }
}

impl<'a> IntoDeserializer<'a, MappingError> for Reader<'a, '_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// The name of a field in files, and its value.
type Member<'a, 'h> = (&'a str, Reader<'a, 'h>);

fn has_value(member: &Result<Member<'_, '_>>) -> bool {
    !matches!(member, Ok((_, Reader { value: DynamicValue::Null, .. })))
}

/// Tells whether a list, map or struct might be read from a member. A text may hold JSON or bytes.
fn may_be_collection(member: &Result<Member<'_, '_>>) -> bool {
    use DynamicValue::{Data, List, Struct, Text};
    matches!(member, Ok((_, Reader { value: Data(_) | List(_) | Struct(_) | Text(_), .. })))
}

/// Passes fields to a visitor, and names them in errors.
struct Members<'a, 'h, I> {
    rest: I,
    current: Option<Member<'a, 'h>>,
}

impl<I> Members<'_, '_, I> {
    fn new(members: I) -> Self {
        Self { rest: members, current: None }
    }
}

impl<'a, 'h, I: Iterator<Item = Result<Member<'a, 'h>>>> MapAccess<'a> for Members<'a, 'h, I> {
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
struct Elements<'a, 'h> {
    parent: Reader<'a, 'h>,
    list: DynamicList<'a>,
    rest: std::ops::Range<u32>,
}

impl<'a, 'h> Elements<'a, 'h> {
    fn visit<V: Visitor<'a>>(parent: Reader<'a, 'h>, list: DynamicList<'a>, visitor: V) -> Result<V::Value> {
        let mut elements = Self { parent, list, rest: 0..list.len() };
        let value = visitor.visit_seq(&mut elements)?;
        match elements.rest.next() {
            None => Ok(value),
            Some(read) => Err(MappingError::expected(format_args!("{read} elements"), list.len())),
        }
    }
}

impl<'a> SeqAccess<'a> for Elements<'a, '_> {
    type Error = MappingError;

    fn next_element_seed<S: DeserializeSeed<'a>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some(index) = self.rest.next() else { return Ok(None) };
        seed.deserialize(Reader { value: self.list.get(index)?, ..self.parent })
            .map(Some)
            .map_err(|error| error.within(index))
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.rest.len())
    }
}
