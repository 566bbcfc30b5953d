//! Lets a stored field hold more values: larger numbers, or null.

use hollowcast::schema::{DeclaredType, MemberDeclaration as Member, Schema, StructIndex, Type};

/// Tells whether `wide` is another type of the same kind that holds all values of `narrow`.
pub(super) fn is_wider(wide: &DeclaredType, narrow: &DeclaredType) -> bool {
    use Type::{Float32, Float64, Int8, Int16, Int32, Int64, List, UInt8, UInt16, UInt32, UInt64};
    match (wide, narrow) {
        (List(wide), List(narrow)) => is_wider(wide, narrow),
        (Int64, Int32 | UInt32)
        | (Int64 | Int32, Int16 | UInt16)
        | (Int64 | Int32 | Int16, Int8 | UInt8)
        | (UInt64, UInt32)
        | (UInt64 | UInt32, UInt16)
        | (UInt64 | UInt32 | UInt16, UInt8)
        | (Float64, Float32) => true,
        _ => false,
    }
}

/// Turns a field into an optional group. `next_ordinal` is the first free one of its struct.
pub(super) fn make_optional(member: &mut Member, next_ordinal: u16) {
    let mut value = member.clone();
    let Member::Field { name, original_name, ordinal, .. } = &mut value else { return };
    let none = Member::field("none", std::mem::replace(ordinal, next_ordinal), Type::Void);
    let (name, original_name) = (std::mem::replace(name, "value".to_owned()), original_name.take());
    *member =
        Member::Group { name, original_name, members: vec![Member::Union { members: vec![none, value] }] };
}

/// Gives the fields of `widened` the logical types that they have in `stored`.
pub(super) fn copy_labels(stored: &Schema, widened: &mut Schema) {
    for parent in stored.structs() {
        let Some(index) = widened.structs().iter().position(|known| known.name == parent.name) else {
            continue;
        };
        for field in &parent.fields {
            if let Some(label) = stored.logical(parent, field) {
                // A label that only fits the narrow type ends with it.
                let _ = widened.set_logical(StructIndex(index as u32), &field.name, label.clone());
            }
        }
    }
}
