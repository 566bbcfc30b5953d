//! The text in which code for Go and Java tells its reader what it expects of a version (docs/internals/agent.md).

use std::collections::HashSet;

use hollowcast::internal::unfilled::fields_of;
use hollowcast::schema::{Schema, Type};
use hollowcast_records::internal::describe::fields::VersionFields;

use super::model::{Member, Model, Shape};
use super::names::word;

/// Returns the lines, without line feeds. They are ASCII, and have no quotes or backslashes.
pub(super) fn lines(model: &Model<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    for table in &model.tables {
        let key: String = table.key.iter().map(|field| format!(" {}", word(&field.shown))).collect();
        let structure = &model.schema.structure(table.record_type.structure).name;
        lines.push(format!("table {} {structure}{key}", table.record_type.name));
    }
    for definition in model.enums.keys().map(|index| model.schema.enumeration(*index)) {
        // A constant of Java has at most 64 KiB, and ends only between lines.
        let chunks = definition.enumerants.chunks(16);
        lines.extend(chunks.map(|names| format!("enum {} {}", definition.name, names.join(" "))));
    }
    for (index, class) in &model.structs {
        let owner = &model.schema.structure(*index).name;
        lines.push(format!("struct {owner}"));
        let leaves = class.leaves.iter().zip(dotted_names(&class.members));
        lines.extend(leaves.map(|(leaf, name)| {
            field(model.schema, leaf, &name, model.unfilled.contains(&format!("{owner}.{}", leaf.shown)))
        }));
    }
    lines
}

/// Returns the fields that no type of a version fills. A retired field stays in the schema for good, so
/// code that merely has an accessor for it must not count as its reader.
pub(super) fn unfilled(version: &VersionFields) -> HashSet<String> {
    let filled = version.filled();
    let (types, filled) = (version.schema.types().iter(), filled.names());
    let fields = types.flat_map(|record_type| fields_of(&version.schema, &record_type.name));
    fields.map(|field| field.name).filter(|name| !filled.contains(&name[..])).collect()
}

/// Returns the names of the leaves as words, in which only the points after groups are not encoded.
fn dotted_names(members: &[Member]) -> Vec<String> {
    let of_member = |member: &Member| {
        let own = word(&member.shown).replace('.', "%2E");
        let Shape::Group(inner) = &member.shape else { return vec![own] };
        // The word for the empty text cannot be a part of a longer one.
        let within = |name: String| format!("{}.{}", own.trim_end_matches('%'), name.trim_end_matches('%'));
        dotted_names(inner).into_iter().map(within).collect()
    };
    members.iter().flat_map(of_member).collect()
}

fn field(schema: &Schema, leaf: &Member, name: &str, is_unfilled: bool) -> String {
    let presence = if leaf.is_nullable { "optional" } else { "required" };
    let label = leaf.label.as_ref().map(|label| word(&label.to_string()));
    let collection = match &leaf.shape {
        Shape::Set(_) => Some("set".to_owned()),
        Shape::Map { key, .. } if label.is_none() => Some(word(&format!("map={}", key.shown))),
        _ => None,
    };
    let references = leaf.references.as_ref().map(|target| target.name.clone());
    let rest = [label, collection, references].map(|word| word.unwrap_or_else(|| "-".to_owned())).join(" ");
    let line = format!("field {name} {} {presence} {rest}", type_word(schema, &leaf.stored));
    if is_unfilled { line + " unfilled" } else { line.trim_end_matches(" -").to_owned() }
}

fn type_word(schema: &Schema, stored: &Type) -> String {
    match stored {
        Type::List(element) => format!("List({})", type_word(schema, element)),
        Type::Struct(_) => format!("Struct({})", schema.type_name(stored)),
        Type::Enum(_) => format!("Enum({})", schema.type_name(stored)),
        _ => schema.type_name(stored),
    }
}
