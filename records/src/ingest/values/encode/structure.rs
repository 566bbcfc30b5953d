//! Encodes structs, groups, unions and lists.

use hollowcast::internal::wire::{
    ElementSize, ListPosition, MAX_RECORD_BYTES, PointerPosition, StructPosition, element_size,
};
use hollowcast::schema::{Field, FieldKind, Logical, StructDefinition, StructIndex, Type};

use super::record::{RecordEncoder, refused, unknown};
use super::scalar::decode_base64;
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::{Elements, Members, Value};

/// A type with the label of its field.
type Labelled<'t> = (&'t Type, Option<&'t Logical>);

/// The members of a union that occur in an object.
#[derive(Default)]
pub(super) struct Arms<'s, 'v> {
    /// The member with a value, or else the last null member.
    set: Option<(&'s Field, Value<'v>)>,
    count: u32,
}

impl<'s, 'v> Arms<'s, 'v> {
    /// Adds a member. Refuses a second member with a value.
    pub(super) fn add(&mut self, field: &'s Field, value: Value<'v>) -> Result<(), Fault> {
        self.count += 1;
        let is_null = matches!(value, Value::Null);
        match &self.set {
            Some((known, set)) if !matches!(set, Value::Null) => {
                if is_null {
                    return Ok(());
                }
                let expected = format!("no value, because the union is set to `{}`", known.shown_name());
                Err(Fault::value(expected, value.describe()))
            }
            _ => {
                self.set = Some((field, value));
                Ok(())
            }
        }
    }

    /// Returns the member to set: the member with a value, or the only member. If several members are null, the union keeps its default.
    fn chosen(&self) -> Option<(&'s Field, Value<'v>)> {
        let (field, value) = self.set?;
        (self.count == 1 || !matches!(value, Value::Null)).then_some((field, value))
    }
}

impl<'t> RecordEncoder<'t> {
    /// Writes an object to a struct or group.
    pub(super) fn members(
        &mut self,
        position: StructPosition,
        structure: StructIndex,
        members: Members<'_>,
    ) -> Result<(), Fault> {
        let definition = self.target.schema().structure(structure);
        let mut arms = Arms::default();
        let mut cursor = 0;
        for (name, value) in members {
            let Some(at) = find(definition, cursor, name) else {
                if value.is_void() && !self.target.options.needs_known_members {
                    continue;
                }
                return Err(unknown(&definition.name, value.describe()).within(name));
            };
            cursor = at + 1;
            let field = &definition.fields[at];
            // Texts and objects are the most common values, and skip the general rules.
            let result = match (&field.kind, &value) {
                _ if field.discriminant.is_some() => arms.add(field, value),
                (FieldKind::Slot { offset, value_type: Type::Text, .. }, Value::Text(text))
                    if self.target.schema().logical(definition, field).is_none() =>
                {
                    self.builder.set_text(self.builder.pointer(position, *offset), text).map_err(refused)
                }
                (FieldKind::Slot { offset, value_type: Type::Struct(inner), .. }, Value::Object(members)) => {
                    self.structure(self.builder.pointer(position, *offset), *inner, *members).map(drop)
                }
                _ => self.field(position, definition, field, value),
            };
            result.map_err(|fault| fault.within(name))?;
        }
        self.set_arm(position, definition, &arms)
    }

    /// Writes the chosen member of a union.
    #[inline]
    pub(super) fn set_arm(
        &mut self,
        position: StructPosition,
        definition: &'t StructDefinition,
        arms: &Arms<'t, '_>,
    ) -> Result<(), Fault> {
        let Some((field, value)) = arms.chosen() else { return Ok(()) };
        self.field(position, definition, field, value).map_err(|fault| fault.within(field.shown_name()))
    }

    /// Writes a field, and selects it if it belongs to a union.
    pub(super) fn field(
        &mut self,
        position: StructPosition,
        definition: &'t StructDefinition,
        field: &'t Field,
        value: Value<'_>,
    ) -> Result<(), Fault> {
        self.builder.select_arm(position, definition, field);
        let label = || self.target.schema().logical(definition, field);
        match &field.kind {
            FieldKind::Group(group) => self.group(position, *group, value),
            FieldKind::Slot { offset, value_type, .. } if is_pointer(value_type) => {
                let pointer = self.builder.pointer(position, *offset);
                self.pointer(pointer, (value_type, label()), value)
            }
            FieldKind::Slot { .. } if matches!(value, Value::Null) && self.target.is_unfilled(field) => {
                Ok(())
            }
            FieldKind::Slot { value_type, .. } => {
                let bits = self.target.labelled_bits(value_type, label(), value)?;
                self.builder.set_bits(position, field, bits);
                Ok(())
            }
        }
    }

    fn group(&mut self, position: StructPosition, group: StructIndex, value: Value<'_>) -> Result<(), Fault> {
        match (self.target.schema().optional_value(group), value) {
            (Some(_), Value::Null) => Ok(()),
            (Some(field), value) => self.field(position, self.target.schema().structure(group), field, value),
            (None, Value::Object(members)) => self.members(position, group, members),
            (None, other) => Err(Fault::value("an object", other.describe())),
        }
    }

    pub(super) fn pointer(
        &mut self,
        pointer: PointerPosition,
        (value_type, label): Labelled<'t>,
        value: Value<'_>,
    ) -> Result<(), Fault> {
        match (value_type, label, value) {
            (_, None, _) | (.., Value::Null) => {}
            (Type::Text, Some(label), _) => return self.labelled_text(pointer, label, value),
            (Type::List(element), Some(Logical::Map), Value::Object(members)) => {
                if let Type::Struct(entry) = **element {
                    return self.map(pointer, entry, members);
                }
            }
            _ => {}
        }
        match (value_type, value) {
            (_, Value::Null) => Ok(()),
            (Type::Text, Value::Text(text)) => self.builder.set_text(pointer, text).map_err(refused),
            (Type::Text, _) if self.target.options.converts_to_text => {
                self.builder.set_text(pointer, &value.json()).map_err(refused)
            }
            (Type::Data, Value::Text(text)) => self.base64(pointer, text),
            (Type::Struct(structure), Value::Object(members)) => {
                self.structure(pointer, *structure, members).map(|_| ())
            }
            (Type::List(element), Value::List(elements)) => self.list(pointer, (element, label), elements),
            (_, other) => Err(self.target.misfit(value_type, other)),
        }
    }

    /// Writes an object as a new struct.
    #[inline]
    pub(super) fn structure(
        &mut self,
        pointer: PointerPosition,
        structure: StructIndex,
        members: Members<'_>,
    ) -> Result<StructPosition, Fault> {
        let definition = self.target.schema().structure(structure);
        let (data, pointers) = (definition.data_words, definition.pointer_words);
        let position = self.builder.init_struct(pointer, data, pointers).map_err(refused)?;
        self.members(position, structure, members)?;
        Ok(position)
    }

    fn base64(&mut self, pointer: PointerPosition, text: &str) -> Result<(), Fault> {
        self.data.clear();
        decode_base64(text, &mut self.data)?;
        self.builder.set_data(pointer, &self.data).map_err(refused)
    }

    fn list(
        &mut self,
        pointer: PointerPosition,
        element: Labelled<'t>,
        elements: Elements<'_>,
    ) -> Result<(), Fault> {
        let size = element_size(self.target.schema(), element.0);
        // The builder would take four times the limit before the producer refuses the record.
        let is_wide = matches!(size, ElementSize::EightBytes | ElementSize::Pointer);
        if is_wide && u64::from(elements.count()) * 8 > MAX_RECORD_BYTES {
            let expected = format!("a record of at most {MAX_RECORD_BYTES} bytes");
            return Err(Fault::value(expected, format!("a list of {} values: split it", elements.count())));
        }
        let list = self.builder.init_list(pointer, size, elements.count()).map_err(refused)?;
        for (index, value) in (0..).zip(elements) {
            self.element(list, size, element, index, value).map_err(|fault| fault.within(&index))?;
        }
        Ok(())
    }

    fn element(
        &mut self,
        list: ListPosition,
        size: ElementSize,
        (element, label): Labelled<'t>,
        index: u32,
        value: Value<'_>,
    ) -> Result<(), Fault> {
        match (size, element, value) {
            (ElementSize::Pointer, ..) => {
                let pointer = self.builder.element_pointer(list, index);
                self.pointer(pointer, (element, label), value)
            }
            (_, Type::Struct(structure), Value::Object(members)) => {
                let position = self.builder.element_struct(list, index);
                self.members(position, *structure, members)
            }
            (_, Type::Struct(_), other) => Err(Fault::value("an object", other.describe())),
            _ => {
                let bits = self.target.labelled_bits(element, label, value)?;
                self.builder.set_element(list, index, bits);
                Ok(())
            }
        }
    }
}

/// Finds the field called `name` in files. Members usually have the order of the fields, so the search begins at `cursor`.
#[inline]
pub(super) fn find(definition: &StructDefinition, cursor: usize, name: &str) -> Option<usize> {
    let (before, after) = definition.fields.split_at(cursor.min(definition.fields.len()));
    let has_name = |field: &Field| field.shown_name() == name;
    after.iter().position(has_name).map(|at| before.len() + at).or_else(|| before.iter().position(has_name))
}

pub(super) fn is_pointer(value_type: &Type) -> bool {
    matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_))
}
