//! Encodes a serialized value as a record. A value that its field cannot hold is refused (keeps semantics 4).

use super::{MappingError, StatedFields, Value};
use crate::schema::stored_fields::{defaults_to_zero, needs_value};
use crate::schema::{Field, FieldKind, FieldPath, RecordType, Schema, StructDefinition, StructIndex, Type};
use crate::wire::{ListPosition, PointerPosition, RecordBuilder, StructPosition, data_bits, element_size};

type Result<T = ()> = std::result::Result<T, MappingError>;

/// Builds the record of `record_type` that has this value, and adds its fields to the `stated` ones.
pub(crate) fn encode(
    schema: &Schema,
    record_type: &RecordType,
    value: &Value,
    stated: &StatedFields,
) -> Result<RecordBuilder> {
    let needs_zeros = !defaults_to_zero(schema, record_type.structure);
    let mut encoder = Encoder { schema, stated, needs_zeros, builder: RecordBuilder::new() };
    let definition = schema.structure(record_type.structure);
    let root = encoder.builder.root(definition.data_words, definition.pointer_words)?;
    encoder.structure(root, record_type.structure, value)?;
    record_type.key.iter().try_for_each(|path| encoder.require_key(record_type.structure, path, value))?;
    Ok(encoder.builder)
}

struct Encoder<'s> {
    schema: &'s Schema,
    stated: &'s StatedFields,
    /// Whether a map has to state a 0.
    needs_zeros: bool,
    builder: RecordBuilder,
}

impl Encoder<'_> {
    /// Refuses a record without this key field. A number would otherwise become 0.
    fn require_key(&self, structure: StructIndex, path: &FieldPath, record: &Value) -> Result {
        let found = self.schema.fields_along(structure, path).try_fold(record, |holder, field| {
            let mut members = holder.members().ok()?.iter();
            members.find(|(key, _)| key.name() == Ok(field.shown_name())).map(|(_, value)| value)
        });
        found.map(|_| ()).ok_or_else(|| {
            let error = MappingError::expected("a value, because the field is part of the key", "none");
            error.within(self.schema.path_name(structure, path))
        })
    }

    /// Writes a struct or group.
    fn structure(&mut self, at: StructPosition, structure: StructIndex, value: &Value) -> Result {
        let definition = self.schema.structure(structure);
        let stated = self.stated;
        let find = |name: &str| {
            let position = definition.fields.iter().position(|field| field.shown_name() == name)?;
            stated.note_field(structure, position);
            Some(&definition.fields[position])
        };
        if let Value::Text(variant) = value
            && let Some(field) = find(variant).filter(|field| field.discriminant.is_some())
        {
            return self.field(at, definition, field, &Value::Null);
        }
        let (members, skipped) = (value.members()?, value.skipped_fields());
        if skipped.is_none() {
            stated.note_map(structure);
        }
        for (position, field) in definition.fields.iter().enumerate() {
            // Members mostly come in the order of their fields.
            let mut likely_first = members.get(position).into_iter().chain(members);
            if skipped.is_some_and(|skipped| skipped.contains(&field.shown_name())) {
                stated.note_field(structure, position);
            } else if (skipped.is_some() || self.needs_zeros && needs_value(self.schema, field))
                && likely_first.all(|(key, _)| key.name() != Ok(field.shown_name()))
            {
                stated.note_lacking(structure, position);
            }
        }
        let mut arms = Vec::new();
        for (key, value) in members {
            let name = key.name()?;
            match find(name) {
                Some(field) if field.discriminant.is_some() => arms.push((field, value)),
                Some(field) => self.field(at, definition, field, value)?,
                None if value.is_implied() => {}
                None if value.is_void() => {
                    let problem = "the value would be lost, because the schema has no such field, and none can be \
                                   inferred from empty values; use #[derive(hollowcast::Record)]";
                    return Err(MappingError::new(problem).within(name));
                }
                None => {
                    let expected = format!("no value, because {} has no such field", definition.name);
                    return Err(MappingError::expected(expected, value).within(name));
                }
            }
        }
        self.union(at, definition, arms)
    }

    /// Writes the only stated member of a union, or the only one with a value.
    fn union(
        &mut self,
        at: StructPosition,
        definition: &StructDefinition,
        mut arms: Vec<(&Field, &Value)>,
    ) -> Result {
        if arms.len() > 1 {
            arms.retain(|(_, value)| !matches!(value.stored(), Value::Null));
        }
        match arms[..] {
            [] => Ok(()),
            [(field, value)] => self.field(at, definition, field, value),
            [(first, _), (second, value), ..] => {
                let expected = format!("no value, because the union is set to `{}`", first.shown_name());
                Err(MappingError::expected(expected, value).within(second.shown_name()))
            }
        }
    }

    /// Writes a field, and selects it if it belongs to a union.
    fn field(
        &mut self,
        at: StructPosition,
        definition: &StructDefinition,
        field: &Field,
        value: &Value,
    ) -> Result {
        self.builder.select_arm(at, definition, field);
        self.content(at, field, value.stored()).map_err(|error| error.within(field.shown_name()))
    }

    fn content(&mut self, at: StructPosition, field: &Field, value: &Value) -> Result {
        match &field.kind {
            FieldKind::Group(group) => match (self.schema.optional_value(*group), value) {
                (None, _) => self.structure(at, *group, value),
                (Some(_), Value::Null) => Ok(()),
                (Some(inner), _) => {
                    self.builder.select_arm(at, self.schema.structure(*group), inner);
                    self.content(at, inner, value)
                }
            },
            FieldKind::Slot { offset, value_type, .. } => match data_bits(value_type) {
                Some(_) => self.bits(value_type, value).map(|bits| self.builder.set_bits(at, field, bits)),
                None => self.pointer(self.builder.pointer(at, *offset), value_type, value),
            },
        }
    }

    fn pointer(&mut self, at: PointerPosition, value_type: &Type, value: &Value) -> Result {
        match (value_type, value) {
            (_, Value::Null) => {}
            (_, Value::Present(value)) => self.pointer(at, value_type, value)?,
            (Type::Text, Value::Text(text)) => self.builder.set_text(at, text)?,
            (Type::Data, Value::Bytes(bytes)) => self.builder.set_data(at, bytes)?,
            (Type::Data, Value::List(elements)) => {
                let bytes = elements.iter().map(|element| Ok(self.bits(&Type::UInt8, element)? as u8));
                let bytes = bytes.collect::<Result<Vec<u8>>>()?;
                self.builder.set_data(at, &bytes)?;
            }
            (Type::Struct(structure), _) => {
                let definition = self.schema.structure(*structure);
                let at = self.builder.init_struct(at, definition.data_words, definition.pointer_words)?;
                self.structure(at, *structure, value)?;
            }
            (Type::List(element), Value::List(elements)) => {
                let list = self.list(at, element, elements.len())?;
                for (index, value) in (0..).zip(elements) {
                    self.element(list, index, element, value.stored())
                        .map_err(|error| error.within(index))?;
                }
            }
            (Type::List(element), Value::Map(entries, _)) => self.map(at, element, entries)?,
            _ => return Err(self.misfit(value_type, value)),
        }
        Ok(())
    }

    fn list(&mut self, at: PointerPosition, element: &Type, len: usize) -> Result<ListPosition> {
        let len = u32::try_from(len).unwrap_or(u32::MAX);
        Ok(self.builder.init_list(at, element_size(self.schema, element), len)?)
    }

    fn element(&mut self, list: ListPosition, index: u32, element: &Type, value: &Value) -> Result {
        match (element, data_bits(element)) {
            (Type::Struct(structure), _) => {
                self.structure(self.builder.element_struct(list, index), *structure, value)
            }
            (_, None) => self.pointer(self.builder.element_pointer(list, index), element, value),
            (_, Some(_)) => self.bits(element, value).map(|bits| self.builder.set_element(list, index, bits)),
        }
    }

    /// Writes a map to a list of structs that consist of a key and a value.
    fn map(&mut self, at: PointerPosition, element: &Type, entries: &[(Value, Value)]) -> Result {
        let misfit = || MappingError::expected("a list", "a struct or map");
        let Type::Struct(structure) = element else { return Err(misfit()) };
        let definition = self.schema.structure(*structure);
        let ([key_field, value_field], None) = (&definition.fields[..], definition.discriminant_offset)
        else {
            return Err(misfit());
        };
        let list = self.list(at, element, entries.len())?;
        (0..).zip(entries).try_for_each(|(index, (key, value))| {
            let at = self.builder.element_struct(list, index);
            self.field(at, definition, key_field, key)?;
            self.field(at, definition, value_field, value)
        })
    }

    /// Returns the bits of a value in a data field.
    fn bits(&self, value_type: &Type, value: &Value) -> Result<u64> {
        let bits = match (value_type, value) {
            (Type::Void, Value::Null) => Some(0),
            (Type::Bool, Value::Bool(value)) => Some(u64::from(*value)),
            (Type::Float64, Value::Float(value)) => Some(value.to_bits()),
            (Type::Float32, Value::Float(value)) => {
                let rounded = *value as f32;
                (rounded.is_finite() == value.is_finite()).then_some(rounded.to_bits().into())
            }
            (Type::Enum(index), Value::Text(name)) => {
                let enumerants = &self.schema.enumeration(*index).enumerants;
                enumerants.iter().position(|known| known == name).map(|number| number as u64)
            }
            (_, Value::Integer(value)) => integer_bits(value_type, *value),
            _ => None,
        };
        bits.ok_or_else(|| self.misfit(value_type, value))
    }

    fn misfit(&self, value_type: &Type, value: &Value) -> MappingError {
        let expected = match value_type {
            Type::Enum(index) => format!("one of {}", self.schema.enumeration(*index).enumerants.join(", ")),
            _ => self.schema.type_name(value_type),
        };
        MappingError::expected(expected, value)
    }
}

/// Returns the bits of an integer in a data field; `None` unless the field represents it exactly.
pub(crate) fn integer_bits(value_type: &Type, value: i128) -> Option<u64> {
    let count = 1i128 << data_bits(value_type)?;
    let range = match value_type {
        Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => -count / 2..count / 2,
        Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => 0..count,
        Type::Float32 => return (value as f32 as i128 == value).then_some((value as f32).to_bits().into()),
        Type::Float64 => return (value as f64 as i128 == value).then_some((value as f64).to_bits()),
        _ => return None,
    };
    range.contains(&value).then_some((value & (count - 1)) as u64)
}
