//! Takes fields over from an existing record, without decoding their values.

use super::super::pointer::{moved_pointer, target};
use super::super::slot::data_bits;
use super::super::{StructReader, gather};
use super::{RecordBuilder, StructPosition};
use crate::error::Result;
use crate::schema::{Field, FieldKind, Schema, StructDefinition};

/// Methods of [`RecordBuilder`] that only Hollowcast's own crates use.
pub trait FieldCopies {
    /// Adds a copy of a struct from a row, with all that it points to. No pointer of the record leads to the copy.
    fn add_copy(&mut self, stored: StructReader<'_>) -> Result<StructPosition>;

    /// Returns the struct that a pointer of a copy leads to, unless the pointer is absent or null.
    fn copied_struct(&self, copy: StructPosition, pointer: u32) -> Option<StructPosition>;

    /// Gives a field or group of the struct `to` the value that it has in `from`, and selects it in its union.
    ///
    /// Both structs then share the values behind pointers. `from` may be too narrow for the field.
    fn copy_field(
        &mut self,
        schema: &Schema,
        field: (&StructDefinition, &Field),
        from: StructPosition,
        to: StructPosition,
    );
}

impl FieldCopies for RecordBuilder {
    fn add_copy(&mut self, stored: StructReader<'_>) -> Result<StructPosition> {
        let start = self.len;
        // Only zeros are cut off.
        self.words.truncate(start);
        gather(stored, &mut self.words)?;
        self.len = self.words.len();
        // This applies the limit on the size of a record.
        self.grow(self.len as u64)?;
        let root = StructReader::root(&self.words[start..])?;
        Ok(StructPosition {
            data: start as u32 + 1,
            data_words: root.data_words(),
            pointer_words: root.pointer_words(),
        })
    }

    fn copied_struct(&self, copy: StructPosition, pointer: u32) -> Option<StructPosition> {
        let at = (pointer < u32::from(copy.pointer_words)).then(|| self.pointer(copy, pointer).0)?;
        let found = target(&self.words, at).ok().filter(|found| found.shape.is_struct())?;
        let widths = found.shape.widths();
        Some(StructPosition {
            data: found.start,
            data_words: widths as u16,
            pointer_words: (widths >> 16) as u16,
        })
    }

    fn copy_field(
        &mut self,
        schema: &Schema,
        (definition, field): (&StructDefinition, &Field),
        from: StructPosition,
        to: StructPosition,
    ) {
        self.select_arm(to, definition, field);
        match &field.kind {
            FieldKind::Group(group) => {
                let group = schema.structure(*group);
                let active = group.discriminant_offset.map(|offset| self.bits_at(from, offset, 16) as u16);
                for member in
                    group.fields.iter().filter(|it| it.discriminant.is_none() || it.discriminant == active)
                {
                    self.copy_field(schema, (group, member), from, to);
                }
            }
            FieldKind::Slot { offset, value_type, .. } => match data_bits(value_type) {
                Some(0) => {}
                Some(width) => self.set_bits_at(to, *offset, width, self.bits_at(from, *offset, width)),
                None if *offset < u32::from(from.pointer_words) => {
                    let (source, target) = (self.pointer(from, *offset).0, self.pointer(to, *offset).0);
                    self.words[target as usize] = moved_pointer(self.words[source as usize], source, target);
                }
                None => self.set_null(self.pointer(to, *offset)),
            },
        }
    }
}

impl RecordBuilder {
    fn bits_at(&self, structure: StructPosition, offset: u32, width: u32) -> u64 {
        StructReader::within(&self.words, structure.data, structure.data_words.into()).bits(offset, width)
    }
}
