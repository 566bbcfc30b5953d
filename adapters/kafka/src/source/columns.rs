//! The columns of a record type, by the names that inference gives them: `size.width`, `tags[]`.

use std::collections::BTreeMap;

use hollowcast::Schema;
use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::{StructIndex, Type};

use super::kind::Kind;

/// A column that a kind does not have.
pub(super) struct Lacking {
    pub(super) column: String,
    /// Whether a field has the column's name as an alias.
    pub(super) is_renamed: bool,
}

/// Returns all columns of a type. Optional numbers and bools have no type here.
pub(super) fn all<'s>(schema: &'s Schema, type_name: &str) -> Vec<(String, Option<&'s Type>)> {
    let mut found = Vec::new();
    let mut waiting: Vec<_> = root(schema, type_name).map(|root| (String::new(), root)).into_iter().collect();
    while let Some((path, structure)) = waiting.pop() {
        for field in &schema.structure(structure).fields {
            let (mut column, mut value_type) = (joined(&path, field.shown_name()), field.value_type());
            while let Some(Type::List(element)) = value_type {
                found.push((column.clone(), value_type));
                (column, value_type) = (column + "[]", Some(&**element));
            }
            if let Some(Type::Struct(inner)) = value_type {
                waiting.push((column.clone(), *inner));
            }
            found.push((column, value_type));
        }
    }
    found
}

/// Returns the name in manifests of each column that is a field, such as `Item.Parts.width` for `parts[].width`.
pub(super) fn field_names(schema: &Schema, type_name: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut waiting: Vec<_> = root(schema, type_name).map(|root| (String::new(), root)).into_iter().collect();
    while let Some((path, structure)) = waiting.pop() {
        for field in StoredField::of_struct(schema, structure) {
            let column = joined(&path, &field.path);
            let lists = std::iter::successors(field.field.value_type(), |level| match level {
                Type::List(element) => Some(&**element),
                _ => None,
            });
            let elements = column.clone() + &"[]".repeat(lists.skip(1).count());
            waiting.extend(field.inner_struct().map(|inner| (elements, inner)));
            found.insert(column, field.name);
        }
    }
    found
}

/// Tells whether `column` is `outer`, or a column within it.
pub(super) fn is_within(column: &str, outer: &str) -> bool {
    column.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Returns the columns of a type that rows of this kind lack.
pub(super) fn lacking(schema: &Schema, type_name: &str, row: &Kind) -> Vec<Lacking> {
    let mut found = Vec::new();
    if let Some(root) = root(schema, type_name) {
        compare(schema, &Type::Struct(root), row, "", &mut found);
    }
    found
}

fn compare(schema: &Schema, stored: &Type, kind: &Kind, path: &str, found: &mut Vec<Lacking>) {
    match (stored, kind) {
        (Type::List(element), Kind::List(kind)) => {
            compare(schema, element, kind, &format!("{path}[]"), found);
        }
        (Type::List(entry), Kind::Map(kind)) => {
            let Type::Struct(entry) = **entry else { return };
            let value = schema.structure(entry).fields.iter().find(|field| field.shown_name() == "value");
            if let Some(value) = value.and_then(|field| field.value_type()) {
                compare(schema, value, kind, &format!("{path}[].value"), found);
            }
        }
        // A union or an empty message is stored as JSON, so it has none of the fields of a struct.
        (Type::Struct(structure), Kind::Struct(_) | Kind::Union(_) | Kind::Any) => {
            for field in &schema.structure(*structure).fields {
                let (name, column) = (field.shown_name(), joined(path, field.shown_name()));
                let same = kind.members().iter().find(|known| known.name == name);
                let renamed =
                    || kind.members().iter().find(|known| known.aliases.iter().any(|it| it == name));
                let known = same.or_else(renamed);
                if let Some((known, stored)) = known.zip(field.value_type()) {
                    compare(schema, stored, &known.kind, &column, found);
                }
                if same.is_none() {
                    found.push(Lacking { column, is_renamed: known.is_some() });
                }
            }
        }
        _ => {}
    }
}

fn root(schema: &Schema, type_name: &str) -> Option<StructIndex> {
    Some(schema.record_type(schema.find_type(type_name)?).structure)
}

fn joined(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}
