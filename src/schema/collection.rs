//! Checks which lists can be sets or maps.
//!
//! Writers sort the elements of a set and the keys of a map, so these need an order and an exact equality, like record keys. Floats
//! have neither: NaN has no place in the order, and there are two zeros.

use super::declaration::CollectionDeclaration;
use super::error::SchemaError;
use super::key;
use super::model::{Collection, DefaultValue, FieldKind, Schema, StructIndex, Type};

/// Returns the collection that a field is declared as.
pub(super) fn resolve(
    schema: &Schema,
    structure: StructIndex,
    field: usize,
    declared: &CollectionDeclaration,
) -> Result<Collection, SchemaError> {
    let definition = schema.structure(structure);
    let field = &definition.fields[field];
    let refuse = |problem: &str| {
        let place = format!("field `{}.{}`", definition.name, field.name);
        Err(SchemaError::invalid(place, format!("cannot be a {}: {problem}", declared.name())))
    };
    let element = match &field.kind {
        FieldKind::Slot { value_type: Type::List(element), default: DefaultValue::Zero, .. } => element,
        // Writers sort the elements of records, but not those of a default.
        FieldKind::Slot { value_type: Type::List(_), .. } => {
            return refuse("it has a default; remove the default");
        }
        _ => return refuse("it is not a list; make it one or remove the annotation"),
    };
    match (declared, element.as_ref()) {
        (CollectionDeclaration::Map { key }, Type::Struct(entry)) => {
            let key = schema.find_field(*entry, key)?;
            key::problem_of(schema, *entry, &key).map_or(Ok(Collection::Map { key }), refuse)
        }
        (CollectionDeclaration::Map { .. }, _) => {
            refuse("its elements are not structs; use `$set`, or make it a list of structs")
        }
        (CollectionDeclaration::Set, Type::Float32 | Type::Float64) => {
            refuse("floating-point numbers have no exact equality; use integers or strings, or a plain list")
        }
        (CollectionDeclaration::Set, Type::Void) => {
            refuse("all Void elements are equal; use elements with a value")
        }
        (CollectionDeclaration::Set, Type::List(_)) => {
            refuse("its elements are lists, which have no order; use a plain list")
        }
        (CollectionDeclaration::Set, Type::Struct(_)) => {
            refuse("its elements are structs; name their key field with `$map`")
        }
        (CollectionDeclaration::Set, _) => Ok(Collection::Set),
    }
}

impl CollectionDeclaration {
    fn name(&self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Map { .. } => "map",
        }
    }
}
