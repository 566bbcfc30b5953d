//! Writes the common cells of a table straight into their fields.

use hollowcast::internal::wire::{RecordBuilder, StructPosition};
use hollowcast::schema::{DefaultValue, Field, FieldKind, StructDefinition, Type};

use super::record::Target;
use crate::ingest::rows::Cell;

/// The place of a text, number or bool without a label, which is looked up once for a file.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    content: Content,
    /// In units of the width; for a text, the index of its pointer.
    offset: u32,
    default: u64,
    /// For an optional field, the offset and the value of its discriminant.
    arm: Option<(u32, u16)>,
}

#[derive(Clone, Copy, Debug)]
enum Content {
    Text,
    Bool,
    Float64,
    Integer { width: u32, least: i64, most: i64 },
}

impl Slot {
    /// Returns `None` for a member of a union, and for other types.
    pub(super) fn of(target: &Target<'_>, parent: &StructDefinition, field: &Field) -> Option<Self> {
        let schema = target.schema();
        if field.discriminant.is_some() || schema.logical(parent, field).is_some() {
            return None;
        }
        let (parent, field) = match field.kind {
            FieldKind::Group(group) => (schema.structure(group), target.schema().optional_value(group)?),
            FieldKind::Slot { .. } => (parent, field),
        };
        let FieldKind::Slot { offset, value_type, default } = &field.kind else { return None };
        let content = Content::of(value_type)?;
        let default = if let DefaultValue::Bits(bits) = default { *bits } else { 0 };
        Some(Self {
            content,
            offset: *offset,
            default,
            arm: parent.discriminant_offset.zip(field.discriminant),
        })
    }

    /// Writes a cell that is not empty. Returns `false` if it needs the general rules, which also word each error.
    #[inline]
    pub(super) fn write(&self, builder: &mut RecordBuilder, root: StructPosition, cell: &Cell<'_>) -> bool {
        let written = match self.content {
            Content::Text => builder.set_text(builder.pointer(root, self.offset), &cell.text).is_ok(),
            _ => self
                .bits(cell)
                .map(|(width, bits)| builder.set_bits_at(root, self.offset, width, bits ^ self.default))
                .is_some(),
        };
        if let (true, Some((offset, discriminant))) = (written, self.arm) {
            builder.set_bits_at(root, offset, 16, discriminant.into());
        }
        written
    }

    /// Returns the width and the bits of a number or bool.
    #[inline]
    fn bits(&self, cell: &Cell<'_>) -> Option<(u32, u64)> {
        match self.content {
            Content::Bool if cell.text == "true" => Some((1, 1)),
            Content::Bool if cell.text == "false" => Some((1, 0)),
            Content::Float64 => Some((64, cell.short_number()?.float64().to_bits())),
            Content::Integer { width, least, most } => {
                let value = cell.short_number()?.integer().filter(|value| (least..=most).contains(value))?;
                Some((width, value.cast_unsigned() & (u64::MAX >> (64 - width))))
            }
            Content::Text | Content::Bool => None,
        }
    }
}

impl Content {
    fn of(value_type: &Type) -> Option<Self> {
        let signed =
            |width| Self::Integer { width, least: i64::MIN >> (64 - width), most: i64::MAX >> (64 - width) };
        let unsigned =
            |width: u32| Self::Integer { width, least: 0, most: i64::MAX >> 63_u32.saturating_sub(width) };
        Some(match value_type {
            Type::Text => Self::Text,
            Type::Bool => Self::Bool,
            Type::Float64 => Self::Float64,
            Type::Int8 => signed(8),
            Type::Int16 => signed(16),
            Type::Int32 => signed(32),
            Type::Int64 => signed(64),
            Type::UInt8 => unsigned(8),
            Type::UInt16 => unsigned(16),
            Type::UInt32 => unsigned(32),
            Type::UInt64 => unsigned(64),
            _ => return None,
        })
    }
}
