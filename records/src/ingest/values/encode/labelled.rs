//! Encodes values of fields with logical types.
//!
//! The producer checks these values too. Here, an error has the name of the column, and a key has its stored spelling before a merge looks it up.

use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{PointerPosition, StructPosition, element_size};
use hollowcast::schema::{
    Field, FieldKind, Logical, LogicalError, Schema, StructDefinition, StructIndex, Type,
};

use super::record::{RecordEncoder, Target, refused};
use super::scalar::{cell_value, duration_bits};
use crate::ingest::bytes::{Fault, shown};
use crate::ingest::rows::json_lines::{Members, Value};

impl Target<'_> {
    /// Returns the bits of a value in a data field. A decimal may be a string, and must keep all its digits.
    ///
    /// A duration may be a string such as `PT1M30S`.
    #[inline]
    pub(super) fn labelled_bits(
        &self,
        value_type: &Type,
        label: Option<&Logical>,
        value: Value<'_>,
    ) -> Result<u64, Fault> {
        if let (Some(Logical::Duration(unit)), Value::Text(text)) = (label, value) {
            return duration_bits(value_type, *unit, text);
        }
        let (label, text) = match (label.filter(|label| label.is_decimal()), value) {
            (Some(label), Value::Text(text)) => (label, text),
            (Some(label), Value::Number(number)) => (label, number.text()),
            _ => return self.bits(value_type, value),
        };
        let plain = label.normalized(text).map_err(misfit)?;
        let bits = self.bits(value_type, cell_value(value_type, &plain))?;
        let float = f64::from_bits(bits);
        let may_be_rounded =
            *value_type == Type::Float64 && float.is_finite() && plain.len() > f64::DIGITS as usize;
        if may_be_rounded && label.normalized(&float.to_string()).ok().as_deref() != Some(&*plain) {
            return Err(Fault::value("a decimal that the Float64 of this field does not round", shown(text)));
        }
        Ok(bits)
    }
}

impl RecordEncoder<'_> {
    /// Writes a value other than null to a text with a label.
    pub(super) fn labelled_text(
        &mut self,
        pointer: PointerPosition,
        label: &Logical,
        value: Value<'_>,
    ) -> Result<(), Fault> {
        let text = match (label, value) {
            (Logical::Json, _) => return self.builder.set_text(pointer, &value.json()).map_err(refused),
            (_, Value::Text(text)) => text,
            // pandas turns integers into floats if one is missing.
            (Logical::Ip, Value::Number(number)) => number.whole().unwrap_or(number).text(),
            (_, Value::Number(number)) if label.is_decimal() || self.target.options.converts_to_text => {
                number.text()
            }
            (_, other) => return Err(self.target.misfit(&Type::Text, other)),
        };
        let pattern = self.target.patterns.iter().find(|(known, _)| std::ptr::eq(*known, label));
        let pattern = pattern.filter(|_| !self.target.has_typed_dates || label.normalized(text).is_err());
        let plain = pattern.map(|(_, pattern)| pattern.plain(text)).transpose()?;
        let plain = plain.or_else(|| self.target.masks_host_bits.then(|| label.without_host_bits(text))?);
        let text = plain.as_deref().unwrap_or(text);
        self.builder.set_text(pointer, &label.normalized(text).map_err(misfit)?).map_err(refused)
    }

    /// Writes a cell as JSON if its field holds that. Returns whether it does.
    #[inline]
    pub(super) fn json_cell(
        &mut self,
        root: StructPosition,
        parent: &StructDefinition,
        field: &Field,
        cell: &str,
    ) -> Result<bool, Fault> {
        let (FieldKind::Slot { offset, value_type: Type::Text, .. }, Some(Logical::Json)) =
            (&field.kind, self.target.schema().logical(parent, field))
        else {
            return Ok(false);
        };
        let json = Logical::Json.normalized(cell).map_err(misfit)?;
        if json != "null" {
            self.builder.select_arm(root, parent, field);
            self.builder.set_text(self.builder.pointer(root, *offset), &json).map_err(refused)?;
        }
        Ok(true)
    }

    /// Writes an object as a list of entries.
    pub(super) fn map(
        &mut self,
        pointer: PointerPosition,
        entry: StructIndex,
        members: Members<'_>,
    ) -> Result<(), Fault> {
        let schema = self.target.schema();
        let (definition, size) = (schema.structure(entry), element_size(schema, &Type::Struct(entry)));
        let list =
            self.builder.init_list(pointer, size, members.into_iter().count() as u32).map_err(refused)?;
        for (index, (key, value)) in (0..).zip(members) {
            let position = self.builder.element_struct(list, index);
            for (field, value) in definition.fields.iter().zip([Value::Text(key), value]) {
                self.field(position, definition, field, value).map_err(|fault| fault.within(key))?;
            }
        }
        Ok(())
    }
}

/// Returns the label of the text field for a column, which is dotted and has `[]` for the elements of a list.
pub(super) fn label_at<'s>(schema: &'s Schema, structure: StructIndex, column: &str) -> Option<&'s Logical> {
    let definition = schema.structure(structure);
    definition.fields.iter().find_map(|field| {
        let rest = column.strip_prefix(field.shown_name())?.trim_start_matches("[]");
        let mut value_type = match &field.kind {
            FieldKind::Slot { value_type, .. } => value_type,
            FieldKind::Group(group) => return label_at(schema, *group, rest.strip_prefix('.')?),
        };
        while let Type::List(element) = value_type {
            value_type = element;
        }
        match value_type {
            Type::Struct(inner) => label_at(schema, *inner, rest.strip_prefix('.')?),
            _ => schema.logical(definition, field).filter(|_| rest.is_empty()),
        }
    })
}

#[cold]
fn misfit(error: LogicalError) -> Fault {
    Fault::value(error.expected, error.found)
}
