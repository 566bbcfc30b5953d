//! Notes on the types and labels that fields get, or could get.

use std::collections::HashSet;

use hollowcast::Result;
use hollowcast::advice::{Advice, Message, Term};
use hollowcast::schema::infer::{Inference, LabelChange};
use hollowcast::schema::{Logical, Schema, Type};

use super::types::TypeInput;
use super::{Content, InputOptions, OptionsError};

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

/// Asks for the zone of a column of timestamps without values, unless its field has one.
pub(super) fn zone_note(input: &TypeInput, column: &str, schema: &Schema) -> Option<Message> {
    let label = input.field_in(schema, &column.replace("[]", "")).and_then(|field| field.label);
    let typed = |to: &str| Advice::ColumnType { column: column.to_owned(), to: to.to_owned() };
    (!matches!(label, Some(Logical::Timestamp { .. }))).then(|| {
        let facts = format!("column {column} of {} has no values that show a time zone, so it gets no type yet; if they have offsets, ", input.name);
        Message::new(facts) + typed("timestamp(us,utc)") + "; if not, " + typed("timestamp(us)")
    })
}

/// Shows a number of JSON for each field of floats that rounds one, unless the user has asked for that type.
pub(super) fn rounding_notes(input: &TypeInput, options: &InputOptions, schema: &Schema) -> Vec<Message> {
    let given = options.columns.iter().filter(|given| given.is_for(&input.name));
    let mut settled: HashSet<_> = given.map(|given| given.column.clone()).collect();
    let numbers = input.long_numbers.get().into_iter().flat_map(|numbers| &numbers.found);
    let notes = numbers.filter_map(|number| {
        let (field, cited) = (input.field_in(schema, &number.path)?, &number.cited);
        let rounds = matches!(field.value_type, Type::Float32 | Type::Float64)
            && !field.label.as_ref().is_some_and(Logical::is_decimal);
        (rounds && settled.insert(field.column.clone())).then(|| {
            let change = if number.is_code {
                "becomes a number; if it is a code"
            } else {
                "is rounded; to keep all digits"
            };
            Message::new(format!("column {} has floats, so {cited} {change}, ", field.column))
                + Advice::ColumnType { column: field.column, to: "Text".to_owned() }
                + " and widen the field"
        })
    });
    notes.collect()
}
