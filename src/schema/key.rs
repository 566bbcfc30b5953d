//! Checks which fields can be part of a key.

use super::error::SchemaError;
use super::limits;
use super::model::{FieldKind, FieldPath, Schema, StructIndex, Type};

/// Finds and checks the fields of a record type's key.
pub(super) fn resolve(
    schema: &Schema,
    structure: StructIndex,
    type_name: &str,
    key: &[String],
) -> Result<Vec<FieldPath>, SchemaError> {
    let place = || format!("type `{type_name}`");
    limits::at_most(limits::KEY_FIELDS, key.len(), "key fields", place)?;
    let mut paths: Vec<FieldPath> = Vec::with_capacity(key.len());
    for field in key {
        limits::at_most(limits::NAME_BYTES, field.len(), "bytes", || format!("a key field of {}", place()))?;
        let path = schema.find_field(structure, field)?;
        let problem = if paths.contains(&path) {
            Some("it is in the key twice; remove one of them")
        } else {
            problem_of(schema, structure, &path)
        };
        if let Some(problem) = problem {
            return Err(SchemaError::invalid(
                place(),
                format!("cannot have the key field `{field}`: {problem}"),
            ));
        }
        paths.push(path);
    }
    Ok(paths)
}

/// Returns the reason why the field at `path` cannot be part of a key.
pub(super) fn problem_of(schema: &Schema, structure: StructIndex, path: &FieldPath) -> Option<&'static str> {
    if schema.fields_along(structure, path).any(|field| field.discriminant.is_some()) {
        return Some(
            "it is in a union, so some records do not have it; use a field outside of unions and optional groups",
        );
    }
    match &schema.field(structure, path).kind {
        FieldKind::Group(_) => Some("it is a group; name its fields that make up the key"),
        FieldKind::Slot { value_type, .. } => match value_type {
            Type::Float32 | Type::Float64 => {
                Some("floating-point numbers have no exact equality; use an integer or a string")
            }
            Type::Void => Some("a Void is the same in every record; use a field with a value"),
            Type::List(_) => Some("it is a list; use a field with one value"),
            Type::Struct(_) => Some("it is a struct; name its fields that make up the key"),
            _ => None,
        },
    }
}
