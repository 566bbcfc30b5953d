//! Reads records by a schema that is known only at run time.
//!
//! An absent pointer without a default is [`DynamicValue::Null`], which differs from an empty value (keeps semantics 30). Fields that are newer than
//! the record read as their defaults (keeps semantics 25), or as null if the version does not fill them.

use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{DefaultValue, Field, FieldKind, FieldPath, Schema, StructDefinition, StructIndex, Type};

use super::dynamic_value::{DynamicList, DynamicValue, EnumValue};
use super::route::pointer_or_default;
use super::slot::data_bits;
use super::{Pointer, StructReader, WireError};

/// A struct or group of a record, read by a schema.
///
/// Fields are found by name and read in place, without allocation. An optional field of an inferred schema is a group with the members `none` and
/// `value`: `get("height.value")` returns its value or [`DynamicValue::Null`]. [`DynamicStruct::as_optional`] recognises such groups.
#[derive(Clone, Copy)]
pub struct DynamicStruct<'a> {
    schema: &'a Schema,
    structure: StructIndex,
    reader: StructReader<'a>,
}

impl<'a> DynamicStruct<'a> {
    /// Reads `reader` as the struct or group `structure` of `schema`, which is [`RecordType::structure`](crate::schema::RecordType::structure) for a
    /// record.
    #[must_use]
    pub fn new(schema: &'a Schema, structure: StructIndex, reader: StructReader<'a>) -> Self {
        Self { schema, structure, reader }
    }

    /// Returns the definition of this struct or group.
    #[must_use]
    pub fn definition(self) -> &'a StructDefinition {
        self.schema.structure(self.structure)
    }

    /// Returns the logical type of a field of this struct or group.
    #[cfg(feature = "serde")]
    pub(super) fn logical(self, field: &Field) -> Option<&'a crate::schema::Logical> {
        self.schema.logical(self.definition(), field)
    }

    /// Returns the logical type of the field at a dotted path.
    #[cfg(feature = "serde")]
    pub(super) fn logical_at(self, path: &str) -> Option<&'a crate::schema::Logical> {
        let (field, _) = (!self.schema.labels.is_empty()).then_some(self)?.find(path).ok()??;
        let has_field =
            |parent: &&StructDefinition| parent.fields.as_ptr_range().contains(&std::ptr::from_ref(field));
        self.schema.logical(self.schema.structs().iter().find(has_field)?, field)
    }

    /// Returns the reader of the underlying words.
    #[must_use]
    pub fn reader(self) -> StructReader<'a> {
        self.reader
    }

    /// Iterates over the fields in code order. Of a union, only the active member is returned, if the schema knows it.
    pub fn fields(self) -> impl Iterator<Item = (&'a Field, Result<DynamicValue<'a>, WireError>)> {
        let fields = self.definition().fields.iter().filter(move |field| self.is_set(field));
        fields.map(move |field| (field, self.value(field)))
    }

    /// Returns whether a field of this struct has a value: it is the active member of its union, or belongs to no union.
    #[must_use]
    pub fn is_set(self, field: &Field) -> bool {
        match (self.definition().discriminant_offset, field.discriminant) {
            (Some(offset), Some(value)) => self.reader.u16(offset) == value,
            _ => true,
        }
    }

    /// Returns the value of a field of this struct or group, which is null for an inactive union member.
    pub fn value(self, field: &'a Field) -> Result<DynamicValue<'a>, WireError> {
        if !self.is_set(field) {
            return Ok(DynamicValue::Null);
        }
        match &field.kind {
            FieldKind::Group(group) => {
                Ok(DynamicValue::Struct(Self { schema: self.schema, structure: *group, reader: self.reader }))
            }
            FieldKind::Slot { offset, value_type, .. }
                if self.schema.default_is_null(self.definition(), field)
                    && self.has_default(*offset, value_type) =>
            {
                Ok(DynamicValue::Null)
            }
            FieldKind::Slot { offset, value_type, default } => self.slot(*offset, value_type, default),
        }
    }

    #[cold]
    fn has_default(self, offset: u32, value_type: &Type) -> bool {
        match data_bits(value_type) {
            Some(width) => self.reader.bits(offset, width) == 0,
            None => matches!(self.reader.pointer(offset), Ok(Pointer::Null)),
        }
    }

    fn slot(
        self,
        offset: u32,
        value_type: &'a Type,
        default: &'a DefaultValue,
    ) -> Result<DynamicValue<'a>, WireError> {
        match data_bits(value_type) {
            Some(0) => Ok(DynamicValue::Void),
            Some(width) => {
                let bits = self.reader.bits(offset, width) ^ default.bits();
                Ok(data_value(self.schema, value_type, bits))
            }
            None => pointer_value(self.schema, value_type, pointer_or_default(self.reader, offset, default)?),
        }
    }

    /// Returns the value at a dotted path of field names such as `details.rating`, or `None` if the schema has no such field.
    ///
    /// Both the names in the schema and the names in files (`$name`) can be used. The latter may contain dots; the longest matching name wins. The
    /// value is null if a struct on the path is absent, or if the path leads through an inactive union member.
    pub fn get(self, path: &str) -> Result<Option<DynamicValue<'a>>, WireError> {
        Ok(self.find(path)?.map(|(_, value)| value))
    }

    /// Returns the field at a dotted path, and its value.
    pub(crate) fn find(self, path: &str) -> Result<Option<(&'a Field, DynamicValue<'a>)>, WireError> {
        let (mut structure, mut holder, mut rest) = (self.structure, Some(self), path);
        loop {
            let definition = self.schema.structure(structure);
            let read = move |field: &'a Field| holder.map_or(Ok(DynamicValue::Null), |at| at.value(field));
            if let Some(field) = find_field(definition, rest) {
                return Ok(Some((field, read(field)?)));
            }
            // Names in files may contain dots, so the longest name of a group or struct leads on.
            let step = rest.rmatch_indices('.').find_map(|(dot, _)| {
                let field = find_field(definition, &rest[..dot])?;
                Some((field, field.inner_struct()?, dot))
            });
            let Some((field, inner, dot)) = step else { return Ok(None) };
            holder = if let DynamicValue::Struct(value) = read(field)? { Some(value) } else { None };
            structure = inner;
            rest = &rest[dot + 1..];
        }
    }

    /// Returns the value at a path of the schema, which is null if a struct on the path is absent.
    pub(crate) fn at(self, path: &'a FieldPath) -> Result<DynamicValue<'a>, WireError> {
        path.0.iter().try_fold(DynamicValue::Struct(self), |at, step| match at {
            DynamicValue::Struct(at) => at.value(&at.definition().fields[usize::from(*step)]),
            _ => Ok(DynamicValue::Null),
        })
    }

    /// Returns the logical type of a field of this struct or group.
    #[cfg(feature = "serde")]
    pub(crate) fn label(self, field: &Field) -> Option<&'a crate::schema::Logical> {
        self.schema.logical(self.definition(), field)
    }

    /// Returns the value if this is the group of an optional field. The value is null if the field has none.
    #[must_use]
    pub fn as_optional(self) -> Option<Result<DynamicValue<'a>, WireError>> {
        self.schema.optional_value(self.structure).map(|value| self.value(value))
    }
}

/// Finds a field by its name in the schema or, if there is none, by its name in files.
pub(super) fn find_field<'a>(definition: &'a StructDefinition, name: &str) -> Option<&'a Field> {
    let named = definition.fields.iter().find(|field| field.name == name);
    named.or_else(|| definition.fields.iter().find(|field| field.shown_name() == name))
}

/// Converts the bits of a data field, with its default applied, to a value.
pub(crate) fn data_value<'a>(schema: &'a Schema, value_type: &Type, bits: u64) -> DynamicValue<'a> {
    match value_type {
        Type::Bool => DynamicValue::Bool(bits != 0),
        Type::Int8 => DynamicValue::Int(i64::from((bits as u8).cast_signed())),
        Type::Int16 => DynamicValue::Int(i64::from((bits as u16).cast_signed())),
        Type::Int32 => DynamicValue::Int(i64::from((bits as u32).cast_signed())),
        Type::Int64 => DynamicValue::Int(bits.cast_signed()),
        Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => DynamicValue::UInt(bits),
        Type::Float32 => DynamicValue::Float32(f32::from_bits(bits as u32)),
        Type::Float64 => DynamicValue::Float64(f64::from_bits(bits)),
        Type::Enum(index) => DynamicValue::Enum(EnumValue::new(schema.enumeration(*index), bits as u16)),
        Type::Void | Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => DynamicValue::Void,
    }
}

/// Reads the target of a pointer as a value.
pub(super) fn pointer_value<'a>(
    schema: &'a Schema,
    value_type: &'a Type,
    pointer: Pointer<'a>,
) -> Result<DynamicValue<'a>, WireError> {
    let value = match value_type {
        Type::Text => pointer.text()?.map(DynamicValue::Text),
        Type::Data => pointer.data()?.map(DynamicValue::Data),
        Type::Struct(index) => pointer
            .structure()?
            .map(|reader| DynamicValue::Struct(DynamicStruct::new(schema, *index, reader))),
        Type::List(element) => match pointer.list()? {
            Some(reader) => Some(DynamicValue::List(DynamicList::new(schema, element, reader)?)),
            None => None,
        },
        data => unreachable!("{data:?} lies in the data section"),
    };
    Ok(value.unwrap_or(DynamicValue::Null))
}
