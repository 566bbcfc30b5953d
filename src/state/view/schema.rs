//! The schema in a view. Groups are dissolved, so that a reader knows only fields with conditions.

use crate::identifiers::ContentHash;
use crate::lines::{ABSENT, step, word};
use crate::schema::{
    Collection, DefaultValue, Field, FieldKind, FieldPath, Logical, RecordType, Schema, StructIndex, Type,
};

/// A field that is no group, with the way to it from its struct.
#[derive(Clone, Default)]
struct Way {
    path: Vec<u16>,
    /// The encoded names along the path, without the `value` of optional groups.
    names: Vec<String>,
    /// The discriminants that select the field, as `byte=value`.
    conditions: Vec<String>,
    /// The type whose key the field holds.
    references: Option<String>,
    label: Option<Logical>,
    /// What a null pointer in the field reads as.
    default_message: Option<Vec<u64>>,
}

/// Returns the lines of all enums and structs, after a line with their hash.
pub(super) fn lines(schema: &Schema) -> String {
    let mut lines = String::new();
    for definition in schema.enums() {
        let names: String = definition.enumerants.iter().map(|name| format!(" {}", word(name))).collect();
        lines += &format!("enum {}{names}\n", definition.name);
    }
    for (at, definition) in (0..).zip(schema.structs()).filter(|(_, definition)| !definition.is_group) {
        lines += &format!("struct {}\n", definition.name);
        for (way, field) in leaves(schema, StructIndex(at)) {
            lines += &field_line(schema, &way, field);
        }
    }
    format!("schema {}\n{lines}", ContentHash::of(lines.as_bytes()))
}

/// Lists the fields of a key, each after a space.
pub(super) fn key(schema: &Schema, record_type: &RecordType) -> String {
    record_type
        .key
        .iter()
        .map(|path| format!(" {}", path_word(schema, record_type.structure, path)))
        .collect()
}

/// Writes a type as `List(Struct(Movie.Rating))`.
pub(in crate::state) fn type_word(schema: &Schema, value_type: &Type) -> String {
    match value_type {
        Type::List(element) => format!("List({})", type_word(schema, element)),
        Type::Struct(_) => format!("Struct({})", schema.type_name(value_type)),
        Type::Enum(_) => format!("Enum({})", schema.type_name(value_type)),
        _ => schema.type_name(value_type),
    }
}

fn leaves(schema: &Schema, structure: StructIndex) -> Vec<(Way, &Field)> {
    let mut found = Vec::new();
    collect(schema, structure, &Way::default(), &mut found);
    found
}

fn collect<'s>(schema: &'s Schema, parent: StructIndex, to_parent: &Way, found: &mut Vec<(Way, &'s Field)>) {
    let (definition, optional) = (schema.structure(parent), schema.optional_value(parent));
    for (at, field) in (0..).zip(&definition.fields) {
        if optional.is_some_and(|value| value != field) {
            continue;
        }
        let mut way = to_parent.clone();
        way.path.push(at);
        way.names.extend(optional.is_none().then(|| step(field.shown_name())));
        let selector = definition.discriminant_offset.zip(field.discriminant);
        way.conditions.extend(selector.map(|(offset, value)| format!("{}={value}", 2 * offset)));
        way.references = field.references.clone().or(way.references.filter(|_| optional.is_some()));
        way.label = schema.logical(definition, field).cloned();
        way.default_message = schema.default_message(definition, field).map(<[u64]>::to_vec);
        match field.kind {
            FieldKind::Group(group) => collect(schema, group, &way, found),
            FieldKind::Slot { .. } => found.push((way, field)),
        }
    }
}

fn field_line(schema: &Schema, way: &Way, field: &Field) -> String {
    let FieldKind::Slot { offset, value_type, default } = &field.kind else {
        unreachable!("a leaf is no group")
    };
    let default = match (default, &way.default_message) {
        (DefaultValue::Bits(bits), _) => bits.to_string(),
        (_, None) => ABSENT.to_owned(),
        (_, Some(words)) => {
            words.iter().flat_map(|word| word.to_le_bytes()).map(|byte| format!("{byte:02x}")).collect()
        }
    };
    let conditions = if way.conditions.is_empty() { ABSENT.to_owned() } else { way.conditions.join(",") };
    let collection = match (&field.collection, value_type.innermost()) {
        (Some(Collection::Map { key }), Type::Struct(entry)) => {
            format!("map={}", path_word(schema, *entry, key))
        }
        (Some(_), _) => "set".to_owned(),
        (None, _) => ABSENT.to_owned(),
    };
    let (name, value_type) = (way.names.join("."), type_word(schema, value_type));
    let references = way.references.as_deref().unwrap_or(ABSENT);
    let label = label_word(way.label.as_ref());
    format!("field {name} {value_type} {offset} {default} {conditions} {references} {collection} {label}\n")
}

pub(in crate::state) fn label_word(label: Option<&Logical>) -> String {
    label.map_or(ABSENT.to_owned(), |label| word(&label.to_string()))
}

/// Writes a path as the numbers of its `field` lines, one for each struct on the way: `3/0`.
pub(in crate::state) fn path_word(schema: &Schema, mut structure: StructIndex, path: &FieldPath) -> String {
    let (mut rest, mut numbers) = (&path.0[..], Vec::new());
    while !rest.is_empty() {
        let leaves = leaves(schema, structure);
        let at = leaves.iter().position(|(way, _)| rest.starts_with(&way.path));
        let at = at.expect("a key ends at a field that is no group");
        let (way, field) = &leaves[at];
        numbers.push(at.to_string());
        rest = &rest[way.path.len()..];
        structure = field.inner_struct().unwrap_or(structure);
    }
    numbers.join("/")
}
