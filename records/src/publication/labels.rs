//! Notes on the types and labels that fields get, or could get.

use std::collections::HashSet;

use hollowcast::advice::{Advice, Message, Term};
use hollowcast::schema::infer::{Inference, LabelChange};
use hollowcast::schema::{Logical, Schema, Type};
use hollowcast::{Error, ErrorKind, Result};

use super::types::TypeInput;
use super::{Content, InputOptions, OptionsError};
use crate::ingest::LongNumber;

/// Describes the changes of labels. Refuses a new label in changes, because nothing would check the other records against it.
pub(super) fn label_notes(type_name: &str, inference: &Inference, content: Content) -> Result<Vec<Message>> {
    let notes = inference.label_changes.iter().map(|(column, label, change)| match change {
        LabelChange::Suggested => {
            let facts = Message::new("the ") + Term::Files + format!(" declare column {column} of {type_name} as {label}, but its field has no logical type; ");
            let advice = Advice::ColumnType { column: column.clone(), to: label.to_string() };
            Ok(facts + advice + " with all records to give it that")
        }
        LabelChange::Added if content != Content::Complete => {
            let facts = format!("column {column} of {type_name} can become {label} only in a version with all records: publish those with ");
            Err(OptionsError::advising(Message::new(facts) + Term::ColumnOption + " first"))
        }
        _ => Ok(format!("column {column} of {type_name} gets the logical type {label}").into()),
    });
    notes.collect()
}

/// Refuses a number of JSON that a new field of floats would round, and shows one for each stored field that does.
///
/// A type that the user has given settles it.
pub(super) fn rounding_notes(
    input: &TypeInput,
    options: &InputOptions,
    schema: &Schema,
    stored: Option<&Schema>,
) -> Result<Vec<Message>> {
    let given = options.columns.iter().filter(|given| given.is_for(&input.name));
    let (mut settled, mut notes) =
        (given.map(|given| given.column.clone()).collect::<HashSet<_>>(), Vec::new());
    for LongNumber { path, cited, is_code } in
        input.long_numbers.get().into_iter().flat_map(|numbers| &numbers.found)
    {
        let Some(field) = input.field_in(schema, path) else { continue };
        let rounds = matches!(field.value_type, Type::Float32 | Type::Float64)
            && !field.label.as_ref().is_some_and(Logical::is_decimal);
        if !rounds || !settled.insert(field.column.clone()) {
            continue;
        }
        if options.schema.is_none() && stored.is_none_or(|stored| input.field_in(stored, path).is_none()) {
            let typed = |to: &str| Advice::ColumnType { column: field.column.clone(), to: to.to_owned() };
            let facts = format!(
                "column {} would have floats, which round {cited}: to keep all digits, ",
                field.column
            );
            let message = Message::new(facts) + typed("decimal") + "; to store floats, " + typed("Float64");
            return Err(Error::advising(ErrorKind::Invalid, message));
        }
        let change = if *is_code { "becomes a number" } else { "is rounded" };
        notes.push(format!("column {} has floats, so {cited} {change}", field.column).into());
    }
    Ok(notes)
}
