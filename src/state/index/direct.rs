//! Reads the only field of an index without a walk through the schema.

use super::field::Step;
use super::key::{encode, verbatim};
use super::{IndexField, IndexValue};
use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{DefaultValue, FieldKind, FieldPath, Schema, StructIndex, Type};
use crate::wire::{StructReader, WireError, data_bits};

/// A plain text or an integer of the record itself, or of one of its groups.
#[derive(Clone, Debug)]
pub(super) struct DirectField {
    pub(super) path: FieldPath,
    /// The offset and the value of each discriminant that selects the field.
    conditions: Vec<(u32, u16)>,
    slot: Slot,
}

#[derive(Clone, Copy, Debug)]
enum Slot {
    Text { pointer: u32 },
    Integer { offset: u32, width: u32, default: u64, is_signed: bool },
}

impl DirectField {
    /// Returns `None` for any other field of the record `structure`.
    pub(super) fn new(schema: &Schema, mut structure: StructIndex, field: &IndexField) -> Option<Self> {
        if field.rewrites_texts() {
            return None;
        }
        let (mut path, mut conditions) = (Vec::new(), Vec::new());
        for step in &field.steps {
            let Step::Field(at) = *step else { return None };
            let parent = schema.structure(structure);
            path.push(at as u16);
            conditions.extend(parent.discriminant_offset.zip(parent.fields[at].discriminant));
            match &parent.fields[at].kind {
                FieldKind::Group(group) => structure = *group,
                FieldKind::Slot { .. } if schema.default_is_null(parent, &parent.fields[at]) => return None,
                FieldKind::Slot { offset, value_type, default } => {
                    let slot = Slot::new(*offset, value_type, default)?;
                    return Some(Self { path: FieldPath(path), conditions, slot });
                }
            }
        }
        None
    }

    /// Returns the pointer of a text that every record has, because no union contains it.
    pub(super) fn unconditional_text(&self) -> Option<u32> {
        match self.slot {
            Slot::Text { pointer } if self.conditions.is_empty() => Some(pointer),
            _ => None,
        }
    }

    /// Passes the key of `record` to `each`, and tells it whether that is null. `scratch` is overwritten.
    #[inline(always)]
    pub(super) fn visit(
        &self,
        record: StructReader<'_>,
        scratch: &mut Vec<u8>,
        each: impl FnOnce(&[u8], bool),
    ) -> Result<(), WireError> {
        let value = self.value(record)?;
        if let (Slot::Text { pointer }, Some(text)) = (self.slot, value.bytes())
            && !text.is_ascii()
        {
            // Fails unless it is UTF-8.
            record.text(pointer)?;
        }
        let key = if let Some(key) = verbatim(&[value]) {
            key
        } else {
            scratch.clear();
            encode(value, true, &mut |bytes| scratch.extend_from_slice(bytes));
            scratch.as_slice()
        };
        each(key, matches!(value, IndexValue::Null));
        Ok(())
    }

    /// Tells whether `key` is the key of `record`. A record that cannot be read has none.
    #[inline(always)]
    pub(super) fn has_key(&self, record: StructReader<'_>, key: &[u8]) -> bool {
        let Ok(value) = self.value(record) else { return false };
        if let Some(own) = verbatim(&[value]) {
            return own == key;
        }
        let mut rest = Some(key);
        encode(value, true, &mut |bytes| rest = rest.and_then(|rest| rest.strip_prefix(bytes)));
        rest.is_some_and(<[u8]>::is_empty)
    }

    /// Returns a text as its bytes, which have the same key.
    #[inline(always)]
    fn value<'r>(&self, record: StructReader<'r>) -> Result<IndexValue<'r>, WireError> {
        if self.conditions.iter().any(|(offset, value)| record.u16(*offset) != *value) {
            return Ok(IndexValue::Null);
        }
        Ok(match self.slot {
            Slot::Text { pointer } => record.text_bytes(pointer)?.map_or(IndexValue::Null, IndexValue::Data),
            Slot::Integer { offset, width, default, is_signed } => {
                let (bits, unused) = (i128::from(record.bits(offset, width) ^ default), 128 - width);
                IndexValue::Int(if is_signed { bits << unused >> unused } else { bits })
            }
        })
    }
}

impl Slot {
    fn new(offset: u32, value_type: &Type, default: &DefaultValue) -> Option<Self> {
        let is_signed = match value_type {
            Type::Text if matches!(default, DefaultValue::Zero) => {
                return Some(Self::Text { pointer: offset });
            }
            Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => true,
            Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => false,
            _ => return None,
        };
        Some(Self::Integer { offset, width: data_bits(value_type)?, default: default.bits(), is_signed })
    }
}
