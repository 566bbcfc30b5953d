//! Gives fields a type that holds more values.

use super::column::misfit;
use super::shape::Shape;
use crate::schema::{
    DeclaredType, DefaultValue, Field, FieldKind, RecordType, Schema, SchemaDeclaration, StructIndex, Type,
};

/// A field, with the struct or group that declares it.
#[derive(Clone, Copy)]
pub(super) struct FieldPlace<'a> {
    pub(super) structure: StructIndex,
    pub(super) field: &'a Field,
}

impl FieldPlace<'_> {
    /// Returns whether the type may change: the field is no key and no reference, and has no default that would be lost.
    pub(super) fn may_change(self, schema: &Schema) -> bool {
        let is_key_of = |record_type: &RecordType| {
            record_type
                .key
                .iter()
                .any(|path| std::ptr::eq(schema.field(record_type.structure, path), self.field))
        };
        let has_default =
            matches!(&self.field.kind, FieldKind::Slot { default, .. } if *default != DefaultValue::Zero);
        self.field.references.is_none() && !has_default && !schema.types().iter().any(is_key_of)
    }
}

/// A new type for a field, or for the elements of its list.
pub(super) struct Widening<'a> {
    pub(super) place: FieldPlace<'a>,
    pub(super) column: String,
    pub(super) to: DeclaredType,
}

/// Returns `Float64` if it holds all values of a column exactly, and otherwise `Text`.
pub(super) fn wider_type(shape: &Shape, declared: &DeclaredType) -> DeclaredType {
    let is_float =
        *declared != Type::Bool && !shape.no_float.seen() && misfit(shape, &DeclaredType::Float64).is_none();
    if is_float { Type::Float64 } else { Type::Text }
}

/// Returns the declaration of `schema` with the new types. All fields keep their ordinals.
pub(super) fn widened(schema: &Schema, widenings: &[Widening<'_>]) -> SchemaDeclaration {
    let mut schema = schema.clone();
    for Widening { place, to, .. } in widenings {
        let mut fields = schema.structs[place.structure.0 as usize].fields.iter_mut();
        let field = fields.find(|field| field.name == place.field.name).expect("the struct has the field");
        let FieldKind::Slot { value_type, .. } = &mut field.kind else {
            unreachable!("a group is not widened")
        };
        let mut innermost = value_type;
        while let Type::List(element) = innermost {
            innermost = element;
        }
        *innermost = to.try_map(&|_| Err(()), &|_| Err(())).expect("a column is given no struct and no enum");
    }
    schema.to_declaration()
}
