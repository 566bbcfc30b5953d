//! Describes how the columns of two schemas differ.

use std::collections::BTreeMap;

use hollowcast::schema::{FieldKind, Logical, Schema, Type};
use hollowcast_records::internal::shell::quoted;
use hollowcast_records::publication::ColumnType;

/// Fields that are nested deeper are left out, because structs that contain each other have very many paths.
const DEPTH: usize = 4;

/// Warns of the columns of the type `name` that change their types, except for the `chosen` ones.
pub(crate) fn changed_types(name: &str, old: &Schema, new: &Schema, chosen: &[ColumnType]) -> Option<String> {
    let now = columns(new, name);
    let changed = columns(old, name).into_iter().filter_map(|(column, was)| {
        let is = now.get(&column).filter(|is| **is != was)?;
        let flag = format!("{name}={column}={was}");
        let is_chosen = chosen.iter().any(|each| each.given_to(name, &column).is_some());
        (!is_chosen && flag.parse::<ColumnType>().is_ok())
            .then(|| (format!("{column} from {was} to {is}"), format!("--column {}", quoted(&flag))))
    });
    let (changes, flags): (Vec<_>, Vec<_>) = changed.unzip();
    let (changes, flags) = (changes.join(", "), flags.join(" "));
    (!changes.is_empty()).then(|| {
        format!(
            "warning: replacing {name} changes {changes}; to keep the types, repeat the command with {flags}"
        )
    })
}

/// Returns the columns of the type `name` with their kinds, both as `--column` spells them.
fn columns(schema: &Schema, name: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let root = schema.find_type(name).map(|index| schema.record_type(index).structure);
    let mut pending: Vec<_> = root.into_iter().map(|root| (String::new(), root, Vec::new())).collect();
    while let Some((prefix, index, mut outer)) = pending.pop() {
        // A struct can contain itself.
        if outer.contains(&index) || outer.len() > DEPTH {
            continue;
        }
        outer.push(index);
        let parent = schema.structure(index);
        for field in &parent.fields {
            let (mut path, label) =
                (format!("{prefix}{}", field.shown_name()), schema.logical(parent, field));
            let mut stored = match &field.kind {
                FieldKind::Slot { value_type, .. } => value_type.clone(),
                FieldKind::Group(group) => {
                    let value = schema.optional_value(*group).and_then(|value| value.value_type().cloned());
                    value.unwrap_or(Type::Struct(*group))
                }
            };
            while let Type::List(element) = stored {
                stored = *element;
                path.push_str("[]");
            }
            if let Type::Struct(inner) = stored {
                pending.push((path + ".", inner, outer.clone()));
            } else {
                found.insert(path, label.map_or_else(|| schema.type_name(&stored), Logical::to_string));
            }
        }
    }
    found
}
