//! The type of a field, and the names by which a program can demand it.

use crate::schema::{FieldKind, Schema, StructIndex, Type};

/// Finds a field by its dotted name in files. Returns its stored type, and its logical type or "".
#[must_use]
pub fn field_type(schema: &Schema, structure: StructIndex, path: &str) -> Option<(String, String)> {
    let parent = schema.structure(structure);
    parent.fields.iter().find_map(|field| {
        let rest = path.strip_prefix(field.shown_name())?;
        let stored = match &field.kind {
            FieldKind::Slot { value_type, .. } => value_type.clone(),
            FieldKind::Group(group) => schema
                .optional_value(*group)
                .and_then(|value| value.value_type().cloned())
                .unwrap_or(Type::Struct(*group)),
        };
        if rest.is_empty() {
            let label = schema.logical(parent, field).map(ToString::to_string);
            return Some((schema.type_name(&stored), label.unwrap_or_default()));
        }
        let Type::Struct(inner) = stored.innermost() else { return None };
        field_type(schema, *inner, rest.strip_prefix('.')?)
    })
}

/// Tells whether a text names the `stored` type of a field, or its logical type, which is "" if it has none.
#[must_use]
pub fn names_type(text: &str, stored: &str, label: &str) -> bool {
    let lists = stored.matches("List(").count();
    let mut spellings = vec![stored.to_owned()];
    let bare = label.split_once('(').map_or(label, |(bare, _)| bare);
    for short in [label.to_owned(), bare.to_owned(), label.replace(",0)", ")")] {
        if !short.is_empty() {
            let in_lists = format!("{}{short}{}", "List(".repeat(lists), ")".repeat(lists));
            spellings.extend([format!("{stored}{short}"), in_lists, short]);
        }
    }
    let text = text.replace(['?', ' '], "").to_lowercase();
    spellings.iter().any(|spelling| spelling.to_lowercase() == text)
}
