//! The schema that is known before the files are read, and the rules for adding and dropping its types.

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Compatibility, Schema};
use hollowcast::{Error, ErrorKind, Result};

use super::error::Mismatch;
use super::{InputOptions, OptionsError};

/// Returns the schema of the dataset without the dropped types, combined with the given schema. An incompatible one replaces it if that is accepted.
pub(super) fn known_schema(stored: Option<&Schema>, options: &InputOptions) -> Result<Option<Schema>> {
    let (kept, given) = match (kept_schema(stored, options)?, options.schema.clone()) {
        (Some(kept), Some(given)) => (kept, given),
        (kept, given) => return Ok(kept.or(given)),
    };
    Ok(Some(match kept.compatibility(&given) {
        Compatibility::Same => kept,
        Compatibility::Extends(both) => both,
        Compatibility::Break(_) if options.accept_break => given,
        Compatibility::Break(reasons) => return Err(Mismatch::SchemaBreak { reasons }.into()),
    }))
}

/// Returns the schema of the dataset without the dropped types.
pub(super) fn kept_schema(stored: Option<&Schema>, options: &InputOptions) -> Result<Option<Schema>> {
    if let Some(name) =
        options.drop_types.iter().find(|name| stored.is_none_or(|stored| stored.find_type(name).is_none()))
    {
        let types = stored.map_or_else(|| "no version".to_owned(), type_names);
        return Err(OptionsError(format!("the dataset has no type {name} to drop; it has {types}")).into());
    }
    Ok(stored.map(|stored| stored.without_types(&options.drop_types)).transpose()?)
}

/// Refuses types that the dataset does not have, which mostly come from a wrong dataset, a renamed type or a typing error.
pub(super) fn refuse_new_types<'n>(
    stored: &Schema,
    mut names: impl Iterator<Item = &'n String>,
) -> Result<()> {
    let Some(name) = names.find(|name| stored.find_type(name).is_none()) else { return Ok(()) };
    let facts = Message::new(format!("the dataset has no type {name}, only {}: ", type_names(stored)));
    let advice = Message::new("check the dataset and the name, or ") + Advice::NewType + " to add the type";
    Err(Error::advising(ErrorKind::Invalid, facts + advice).caused_by_input())
}

/// Refuses a schema that still references a dropped type.
pub(super) fn refuse_references(schema: &Schema, dropped: &[String]) -> Result<(), OptionsError> {
    let is_gone = |name: &&String| dropped.contains(name) && schema.find_type(name).is_none();
    for definition in schema.structs() {
        for field in &definition.fields {
            if let Some(name) = field.references.as_ref().filter(is_gone) {
                let field = format!("{}.{}", definition.name, field.shown_name());
                return Err(OptionsError(format!("{field} references {name}: drop both types, or neither")));
            }
        }
    }
    Ok(())
}

fn type_names(schema: &Schema) -> String {
    schema.types().iter().map(|known| known.name.as_str()).collect::<Vec<_>>().join(", ")
}
