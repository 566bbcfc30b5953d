//! Visits the values of chosen fields, at any depth of a record.

use super::{DynamicStruct, DynamicValue, ElementSize, MAX_NESTING, Pointer, element_size};
use crate::schema::{Field, FieldKind, Schema, Type};

/// Calls `visit` for each occurrence of a `chosen` field, with its position in `chosen` and the struct that holds it.
///
/// The fields must be borrowed from the schema of the record. Damaged values are skipped.
pub fn for_each<'s>(
    record: DynamicStruct<'s>,
    chosen: &[&'s Field],
    visit: &mut dyn FnMut(usize, DynamicStruct<'s>),
) {
    descend(DynamicValue::Struct(record), chosen, 0, visit);
}

fn descend<'s>(
    value: DynamicValue<'s>,
    chosen: &[&'s Field],
    depth: u32,
    visit: &mut dyn FnMut(usize, DynamicStruct<'s>),
) {
    match value {
        DynamicValue::List(list) => {
            list.iter().flatten().for_each(|element| descend(element, chosen, depth, visit));
        }
        DynamicValue::Struct(holder) if depth <= MAX_NESTING => {
            for field in &holder.definition().fields {
                if let Some(at) = chosen.iter().position(|known| std::ptr::eq(*known, field)) {
                    visit(at, holder);
                }
                if matches!(field.value_type().map(Type::innermost), None | Some(Type::Struct(_)))
                    && let Ok(inner) = holder.value(field)
                {
                    descend(inner, chosen, depth + u32::from(field.value_type().is_some()), visit);
                }
            }
        }
        _ => {}
    }
}

/// Tells whether a field has a value other than NaN, an empty text and an empty list, which sources write in place of null.
pub(crate) fn has_content<'s>(schema: &Schema, holder: DynamicStruct<'s>, field: &'s Field) -> bool {
    has_value(schema, holder, field)
        && match holder.value(field) {
            Ok(DynamicValue::Float32(number)) => !number.is_nan(),
            Ok(DynamicValue::Float64(number)) => !number.is_nan(),
            Ok(DynamicValue::Text(text)) => !text.is_empty(),
            Ok(DynamicValue::Data(bytes)) => !bytes.is_empty(),
            Ok(DynamicValue::List(list)) => !list.is_empty(),
            _ => true,
        }
}

/// Tells whether a field differs from one that was never written.
pub(crate) fn has_value<'s>(schema: &Schema, holder: DynamicStruct<'s>, field: &'s Field) -> bool {
    let (FieldKind::Slot { offset, value_type, .. }, None) = (&field.kind, field.discriminant) else {
        return holder.is_set(field);
    };
    match element_size(schema, value_type) {
        ElementSize::Pointer | ElementSize::Composite { .. } => {
            !matches!(holder.reader().pointer(*offset), Ok(Pointer::Null))
        }
        size => holder.reader().bits(*offset, size.bits()) != 0,
    }
}
