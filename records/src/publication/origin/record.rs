//! Encodes the records of one schema by another, whose fields have the same names and hold the same values.

use std::collections::BTreeSet;

use hollowcast::dynamic::{DynamicList, DynamicStruct, DynamicValue};
use hollowcast::internal::schema::extension::within;
use hollowcast::internal::wire::{
    Pointer, PointerPosition, RecordBuilder, RecordBuilderError, StructPosition, StructReader, element_size,
};
use hollowcast::schema::{DefaultValue, Field, FieldKind, Schema, StructDefinition, StructIndex, Type};
use hollowcast::{Error, ErrorKind, Result};

use super::columns::root;

/// Encodes the records of one type, in a reused buffer.
pub(super) struct Encoder<'s> {
    source: (&'s Schema, StructIndex),
    structure: StructIndex,
    omitted: Vec<&'s str>,
    target: Target<'s>,
}

struct Target<'s> {
    schema: &'s Schema,
    builder: RecordBuilder,
}

impl<'s> Encoder<'s> {
    /// `target` has a field for each one of `source` that is not `omitted`.
    pub(super) fn new(
        source: &'s Schema,
        target: &'s Schema,
        type_name: &str,
        omitted: Option<&'s BTreeSet<String>>,
    ) -> Self {
        let root = |schema| root(schema, type_name).expect("both schemas have the type");
        Self {
            source: (source, root(source)),
            structure: root(target),
            omitted: omitted.into_iter().flatten().map(String::as_str).collect(),
            target: Target { schema: target, builder: RecordBuilder::new() },
        }
    }

    /// Appends a record to `words`, as a message of a single segment.
    pub(super) fn encode(&mut self, record: StructReader<'_>, words: &mut Vec<u64>) -> Result<()> {
        let Self { source: (schema, from), structure, omitted, target } = self;
        let definition = target.schema.structure(*structure);
        let position =
            target.builder.root(definition.data_words, definition.pointer_words).map_err(refused)?;
        target.members(position, *structure, DynamicStruct::new(schema, *from, record), omitted)?;
        words.extend_from_slice(target.builder.words());
        Ok(())
    }
}

impl Target<'_> {
    fn members(
        &mut self,
        position: StructPosition,
        structure: StructIndex,
        given: DynamicStruct<'_>,
        omitted: &[&str],
    ) -> Result<()> {
        let (definition, mut cursor) = (self.schema.structure(structure), 0);
        for (field, value) in given.fields().filter(|(field, _)| !omitted.contains(&field.shown_name())) {
            // Most fields follow each other in both schemas.
            let mut places = (cursor..definition.fields.len()).chain(0..cursor);
            let at = places.find(|at| definition.fields[*at].shown_name() == field.shown_name());
            let omitted = within(omitted, field.shown_name());
            let at = match at {
                Some(at) => at,
                // A group is gone if all its fields are omitted.
                None if !omitted.is_empty() => continue,
                None => return Err(changed(field.shown_name())),
            };
            let value = match value? {
                _ if is_null_pointer(given, field) => DynamicValue::Null,
                DynamicValue::Struct(inner) => {
                    inner.as_optional().unwrap_or(Ok(DynamicValue::Struct(inner)))?
                }
                value => value,
            };
            self.field(position, (definition, &definition.fields[at]), value, &omitted)?;
            cursor = at + 1;
        }
        Ok(())
    }

    fn field(
        &mut self,
        position: StructPosition,
        (definition, field): (&StructDefinition, &Field),
        value: DynamicValue<'_>,
        omitted: &[&str],
    ) -> Result<()> {
        let schema = self.schema;
        self.builder.select_arm(position, definition, field);
        match (&field.kind, value) {
            (_, DynamicValue::Null | DynamicValue::Void) => Ok(()),
            (FieldKind::Group(group), _) => match (schema.optional_value(*group), value) {
                (Some(inner), _) => self.field(position, (schema.structure(*group), inner), value, omitted),
                (None, DynamicValue::Struct(members)) => self.members(position, *group, members, omitted),
                (None, _) => Err(changed(field.shown_name())),
            },
            (FieldKind::Slot { offset, value_type, .. }, _) => match self.bits(value_type, value)? {
                Some(bits) => {
                    self.builder.set_bits(position, field, bits);
                    Ok(())
                }
                None => self.pointer(self.builder.pointer(position, *offset), value_type, value, omitted),
            },
        }
    }

    fn pointer(
        &mut self,
        pointer: PointerPosition,
        value_type: &Type,
        value: DynamicValue<'_>,
        omitted: &[&str],
    ) -> Result<()> {
        match (value_type, value) {
            (_, DynamicValue::Null) => Ok(()),
            (_, DynamicValue::Text(text)) => self.builder.set_text(pointer, text).map_err(refused),
            (_, DynamicValue::Enum(value)) => {
                let name = value.name().ok_or_else(|| unnamed(value.value(), "its enum"))?;
                self.builder.set_text(pointer, name).map_err(refused)
            }
            (_, DynamicValue::Data(data)) => self.builder.set_data(pointer, data).map_err(refused),
            (Type::Struct(structure), DynamicValue::Struct(members)) => {
                let StructDefinition { data_words, pointer_words, .. } = *self.schema.structure(*structure);
                let position =
                    self.builder.init_struct(pointer, data_words, pointer_words).map_err(refused)?;
                self.members(position, *structure, members, omitted)
            }
            (Type::List(element), DynamicValue::List(elements)) => {
                self.list(pointer, element, elements, omitted)
            }
            _ => Err(changed(&self.schema.type_name(value_type))),
        }
    }

    fn list(
        &mut self,
        pointer: PointerPosition,
        element: &Type,
        elements: DynamicList<'_>,
        omitted: &[&str],
    ) -> Result<()> {
        let size = element_size(self.schema, element);
        let list = self.builder.init_list(pointer, size, elements.len()).map_err(refused)?;
        for (index, value) in (0..).zip(elements.iter()) {
            let value = value?;
            match (element, value, self.bits(element, value)?) {
                (.., Some(bits)) => self.builder.set_element(list, index, bits),
                (Type::Struct(structure), DynamicValue::Struct(members), None) => {
                    self.members(self.builder.element_struct(list, index), *structure, members, omitted)?;
                }
                _ => self.pointer(self.builder.element_pointer(list, index), element, value, omitted)?,
            }
        }
        Ok(())
    }

    /// Returns the bits of a value that needs no pointer.
    fn bits(&self, value_type: &Type, value: DynamicValue<'_>) -> Result<Option<u64>> {
        Ok(Some(match (value_type, value) {
            (_, DynamicValue::Void) => 0,
            (_, DynamicValue::Bool(value)) => value.into(),
            (_, DynamicValue::UInt(value)) => value,
            (_, DynamicValue::Int(value)) => {
                value.cast_unsigned() & (u64::MAX >> (64 - element_size(self.schema, value_type).bits()))
            }
            // The digits stay, as they do in files: a cast would turn 0.1 into 0.10000000149011612.
            (Type::Float64, DynamicValue::Float32(value)) => {
                value.to_string().parse().unwrap_or(f64::from(value)).to_bits()
            }
            (_, DynamicValue::Float32(value)) => value.to_bits().into(),
            (_, DynamicValue::Float64(value)) => value.to_bits(),
            (Type::Enum(index), DynamicValue::Enum(value)) => {
                let own = self.schema.enumeration(*index);
                let at = own.enumerants.iter().position(|name| Some(&name[..]) == value.name());
                at.ok_or_else(|| unnamed(value.value(), &own.name))? as u64
            }
            _ => return Ok(None),
        }))
    }
}

/// Tells whether a field with a default text, list or struct has no value of its own. It must stay so.
fn is_null_pointer(holder: DynamicStruct<'_>, field: &Field) -> bool {
    let FieldKind::Slot { offset, default: DefaultValue::Pointer(_), .. } = &field.kind else { return false };
    matches!(holder.reader().pointer(*offset), Ok(Pointer::Null))
}

fn refused(error: RecordBuilderError) -> Error {
    Error::new(ErrorKind::Invalid, error)
}

fn unnamed(value: u16, enumeration: &str) -> Error {
    Error::new(
        ErrorKind::Invalid,
        format!("the source has the value {value}, which no name of {enumeration} has"),
    )
}

fn changed(name: &str) -> Error {
    Error::new(
        ErrorKind::Conflict,
        format!("the schema of the dataset has changed at {name} meanwhile: try again"),
    )
}
