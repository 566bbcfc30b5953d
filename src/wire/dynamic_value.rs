//! Values of records that are read by a schema.

use crate::schema::{EnumDefinition, Schema, Type};

use super::dynamic::{DynamicStruct, data_value, pointer_value};
use super::slot::{data_bits, element_size};
use super::{ListReader, WireError};

/// A value of any type, borrowed from its record.
#[derive(Clone, Copy, Debug)]
pub enum DynamicValue<'a> {
    /// An absent pointer, or an inactive union member.
    Null,
    /// The value of a `Void` field.
    Void,
    /// A bool.
    Bool(bool),
    /// A signed integer of any width.
    Int(i64),
    /// An unsigned integer of any width.
    UInt(u64),
    /// A 32-bit float.
    Float32(f32),
    /// A 64-bit float.
    Float64(f64),
    /// A text.
    Text(&'a str),
    /// Bytes.
    Data(&'a [u8]),
    /// A value of an enum.
    Enum(EnumValue<'a>),
    /// A struct or group.
    Struct(DynamicStruct<'a>),
    /// A list.
    List(DynamicList<'a>),
}

/// A value of an enum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EnumValue<'a> {
    definition: &'a EnumDefinition,
    value: u16,
}

impl<'a> EnumValue<'a> {
    pub(super) fn new(definition: &'a EnumDefinition, value: u16) -> Self {
        Self { definition, value }
    }

    /// Returns the number of the value.
    #[must_use]
    pub fn value(self) -> u16 {
        self.value
    }

    /// Returns the name of the value, or `None` if only a newer schema has it.
    #[must_use]
    pub fn name(self) -> Option<&'a str> {
        self.definition.enumerants.get(usize::from(self.value)).map(String::as_str)
    }
}

/// A list of a record, read by a schema.
#[derive(Clone, Copy)]
pub struct DynamicList<'a> {
    schema: &'a Schema,
    element: &'a Type,
    reader: ListReader<'a>,
}

impl<'a> DynamicList<'a> {
    /// Reads `reader` as a list of `element`s. Fails if its elements have another size.
    pub fn new(schema: &'a Schema, element: &'a Type, reader: ListReader<'a>) -> Result<Self, WireError> {
        Ok(Self { schema, element, reader: reader.expect(element_size(schema, element))? })
    }

    /// Returns the schema of the elements.
    pub(crate) fn schema(self) -> &'a Schema {
        self.schema
    }

    /// Returns the reader of the underlying words.
    pub(crate) fn reader(self) -> ListReader<'a> {
        self.reader
    }

    /// Returns the type of the elements.
    #[must_use]
    pub fn element_type(self) -> &'a Type {
        self.element
    }

    /// Returns the number of elements.
    ///
    /// Elements of type `Void` occupy no space, so a small record can have half a billion of them.
    #[must_use]
    pub fn len(self) -> u32 {
        self.reader.len()
    }

    /// Returns whether the list has no elements.
    #[must_use]
    pub fn is_empty(self) -> bool {
        self.reader.is_empty()
    }

    /// Returns the element at `index`. Fails beyond the end.
    pub fn get(self, index: u32) -> Result<DynamicValue<'a>, WireError> {
        if index >= self.len() {
            return Err(WireError::NoSuchElement { word: self.reader.start(), len: self.len(), index });
        }
        match (self.element, data_bits(self.element)) {
            (element, Some(_)) => Ok(data_value(self.schema, element, self.reader.bits(index))),
            (Type::Struct(structure), None) => {
                let reader = self.reader.structure(index)?;
                Ok(DynamicValue::Struct(DynamicStruct::new(self.schema, *structure, reader)))
            }
            (element, None) => pointer_value(self.schema, element, self.reader.pointer(index)?),
        }
    }

    /// Iterates over the elements.
    pub fn iter(self) -> impl Iterator<Item = Result<DynamicValue<'a>, WireError>> {
        (0..self.len()).map(move |index| self.get(index))
    }
}
