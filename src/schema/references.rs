//! Checks references between record types (keeps semantics 29).
//!
//! A reference to a type with one key field is a field of the same type, or a list of such values. A reference to a type with several key
//! fields is a struct with a field of the same name and type for each of them, or a list of such structs. The struct may have other fields,
//! in any order.

use super::error::SchemaError;
use super::model::{FieldPath, RecordType, Schema, StructIndex, Type};

impl Schema {
    /// Finds the key fields of `target` in the struct `holder`, in key order; `None` if one is missing or has another type.
    pub(crate) fn held_key(&self, holder: StructIndex, target: &RecordType) -> Option<Vec<FieldPath>> {
        target.key.iter().map(|key| self.held_field(holder, target, key).ok()).collect()
    }

    /// Finds one key field of `target` in the struct `holder`. The error says what the struct has instead.
    fn held_field(
        &self,
        holder: StructIndex,
        target: &RecordType,
        key: &FieldPath,
    ) -> Result<FieldPath, String> {
        let name = self.path_name(target.structure, key);
        let path = self.find_field(holder, &self.declared_path(target.structure, key));
        let path = path.map_err(|_| format!("it lacks `{name}`"))?;
        let held = self.field(holder, &path);
        match (held.value_type(), self.field(target.structure, key).value_type()) {
            (held, key) if held == key => Ok(path),
            (Some(held), Some(key)) => {
                Err(format!("its `{name}` is {}, and not {}", self.type_name(held), self.type_name(key)))
            }
            _ if held.inner_struct().and_then(|group| self.optional_value(group)).is_some() => Err(format!(
                "its `{name}` is optional, which a key is not. Inferred numbers and bools always are optional, \
                 so write a schema file, or give both columns the type Text"
            )),
            _ => Err(format!("its `{name}` is a group")),
        }
    }
}

/// Checks that each reference can hold a key of the type that it names.
///
/// The schema may lack this type, because a consumer may know only some types of a dataset.
pub(super) fn check(schema: &Schema) -> Result<(), SchemaError> {
    for definition in &schema.structs {
        for field in &definition.fields {
            let (Some(target), Some(value_type)) = (&field.references, field.value_type()) else { continue };
            let Some(found) = schema.find_type(target) else { continue };
            if let Some(problem) = problem_of(schema, schema.record_type(found), value_type.innermost()) {
                let place = format!("field `{}.{}`", definition.name, field.name);
                return Err(SchemaError::invalid(place, format!("references `{target}`, {problem}")));
            }
        }
    }
    Ok(())
}

fn problem_of(schema: &Schema, target: &RecordType, holder: &Type) -> Option<String> {
    let problem = match (target.key.as_slice(), holder) {
        ([], _) => "which has no key; give this type a key or remove the reference",
        ([key], _) if schema.field(target.structure, key).value_type() == Some(holder) => return None,
        ([_], _) => "whose key has another type; give the field the type of the key",
        (keys, Type::Struct(holder)) => {
            let misfit = keys.iter().find_map(|key| schema.held_field(*holder, target, key).err())?;
            return Some(format!(
                "whose key has several fields, so the struct needs a field of the same name and type for each; \
                 {misfit}"
            ));
        }
        _ => "whose key has several fields; use a struct that holds them",
    };
    Some(problem.to_owned())
}
