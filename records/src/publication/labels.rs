//! The logical types that existing fields get, or could get.

use hollowcast::Result;
use hollowcast::advice::{Advice, Message, Term};
use hollowcast::schema::infer::{Inference, LabelChange};

use super::{Content, OptionsError};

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
