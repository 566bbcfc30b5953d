//! Reads a field of many structs into its column.

use hollowcast::Result;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{ElementSize, Pointer, StructReader, element_size};
use hollowcast::schema::{DefaultValue, Field, FieldKind, Schema, StructIndex, Type};

use super::column::{Column, Layout};
use super::unfit;

pub(super) struct Member<'s> {
    pub(super) name: &'s str,
    /// The offsets and values of the discriminants with which the member has a value.
    discriminants: Vec<(u32, u16)>,
    place: Place<'s>,
    default_is_null: bool,
    pub(super) column: Column<'s>,
}

enum Place<'s> {
    Data { offset: u32, width: u32, default: u64 },
    Pointer { index: u32, default: &'s DefaultValue },
    Group,
}

impl<'s> Member<'s> {
    /// `open` has the structs around the field, and last the one that declares it.
    pub(super) fn new(layout: Layout<'s>, mut field: &'s Field, open: &[StructIndex]) -> Self {
        let (schema, name, mut parent) = (layout.schema, field.shown_name(), open[open.len() - 1]);
        let (label, mut discriminants) = (schema.logical(schema.structure(parent), field), Vec::new());
        let value_type = loop {
            discriminants.extend(schema.structure(parent).discriminant_offset.zip(field.discriminant));
            match field.kind {
                FieldKind::Slot { ref value_type, .. } => break value_type.clone(),
                FieldKind::Group(group) => match schema.optional_value(group) {
                    Some(value) => (parent, field) = (group, value),
                    None => break Type::Struct(group),
                },
            }
        };
        let column = Column::of_type(layout, &value_type, label, open);
        let default_is_null = schema.default_is_null(schema.structure(parent), field);
        Self { name, discriminants, place: Place::of(schema, field), default_is_null, column }
    }

    pub(super) fn push(&mut self, parents: &[Option<StructReader<'s>>]) -> Result<()> {
        let is_set = |parent: &&StructReader<'_>| {
            self.discriminants.iter().all(|(offset, value)| parent.u16(*offset) == *value)
        };
        let parents = parents.iter().map(|parent| parent.as_ref().filter(is_set));
        let pushed = match self.place {
            Place::Data { offset, width, default } => {
                let bits =
                    |parent: &StructReader<'_>| if width == 0 { 0 } else { parent.bits(offset, width) };
                let has_value = |bits: &u64| *bits != 0 || !self.default_is_null;
                self.column
                    .push_bits(parents.map(|parent| Some(parent.map(bits).filter(has_value)? ^ default)))
            }
            Place::Pointer { index, default } => self.column.push_pointers(parents.map(|parent| {
                let Some(parent) = parent else { return Ok(Pointer::Null) };
                match (parent.pointer(index)?, default) {
                    (Pointer::Null, DefaultValue::Pointer(message)) if !self.default_is_null => {
                        Pointer::at(message, 0)
                    }
                    (pointer, _) => Ok(pointer),
                }
            })),
            Place::Group => self.column.push_structs(&parents.map(Option::<&_>::copied).collect::<Vec<_>>()),
        };
        pushed.map_err(|error| match error.kind() {
            hollowcast::ErrorKind::Invalid => unfit(format!("field {}: {error}", self.name)),
            _ => error,
        })
    }
}

impl<'s> Place<'s> {
    fn of(schema: &Schema, field: &'s Field) -> Self {
        let FieldKind::Slot { offset, ref value_type, ref default } = field.kind else { return Self::Group };
        match (element_size(schema, value_type), default) {
            (ElementSize::Pointer | ElementSize::Composite { .. }, _) => {
                Self::Pointer { index: offset, default }
            }
            (size, DefaultValue::Bits(bits)) => Self::Data { offset, width: size.bits(), default: *bits },
            (size, _) => Self::Data { offset, width: size.bits(), default: 0 },
        }
    }
}
