//! Applies the options that omit and rename columns to the headings of a table.

use std::io;

use super::{Heading, Kind};
use crate::ingest::rows::Source;

/// Returns a heading for each field that `columns` fill, in their order. `prefix` is empty, or ends with a dot.
pub(super) fn choose(source: &Source, prefix: &str, mut columns: Vec<Heading>) -> io::Result<Vec<Heading>> {
    let count = columns.len();
    columns.retain(|heading| !source.omits(&format!("{prefix}{}", heading.name)));
    let names: Vec<_> = columns.iter().map(|heading| &heading.name[..]).collect();
    let fields = source.fields_for(prefix, &names);
    let is_changed =
        names.len() < count || fields.iter().zip(&names).any(|(fields, name)| fields[..] != [*name]);
    // The machines that have the rows learn only of whole columns.
    if is_changed
        && source.has_only_types()
        && let Some(path) = prefix.strip_suffix('.')
    {
        return Err(io::Error::other(format!(
            "a distributed build cannot omit or rename the members of column {path}: change them in the frame"
        )));
    }
    let mut chosen = Vec::new();
    for (heading, fields) in columns.iter().zip(fields) {
        for name in fields {
            let path = format!("{prefix}{name}");
            let mut heading = Heading { name, ..heading.clone() };
            place(source, &mut heading, path)?;
            chosen.push(heading);
        }
    }
    Ok(chosen)
}

/// Gives a column its `path`, and chooses the members within it.
fn place(source: &Source, heading: &mut Heading, path: String) -> io::Result<()> {
    match &mut heading.kind {
        Kind::Struct(members) => *members = choose(source, &format!("{path}."), std::mem::take(members))?,
        // An entry needs its key and its value.
        Kind::List { element, is_map: true } => {
            element.path = format!("{path}[]");
            if let Kind::Struct(members) = &mut element.kind {
                for member in members {
                    place(source, member, format!("{path}[].{}", member.name))?;
                }
            }
        }
        Kind::List { element, .. } => place(source, element, format!("{path}[]"))?,
        _ => {}
    }
    heading.path = path;
    Ok(())
}
