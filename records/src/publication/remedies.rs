//! Adds the options that would read a file to the errors of its records.

use hollowcast::Error;
use hollowcast::advice::{Advice, Message};
use hollowcast::producer::ProducerError;
use hollowcast::schema::{Logical, Schema};

use super::error::Mismatch;
use super::types::TypeInput;
use crate::ingest::InputError;

impl TypeInput {
    /// Converts an error of the second pass.
    pub(super) fn with_remedy(&self, error: InputError, schema: &Schema) -> Error {
        let remedy = match &error {
            // The files of an archive may be editions of one table, such as one for each language.
            InputError::Refused { source, .. } if is_duplicate(source) && self.archive_advice().is_some() => {
                return self.naming_members(error.into());
            }
            InputError::Value { expected, found, .. }
                if expected.contains("network") && found.contains("bits after the prefix") =>
            {
                Some(Message::new("; to clear the host bits of all networks, ") + Advice::MaskHostBits)
            }
            InputError::Refused { source, .. } if is_duplicate(source) => {
                Some(Message::new("; to keep one of them, ") + Advice::Duplicates)
            }
            InputError::Value { field, expected, .. } if !expected.contains('%') => {
                self.pattern_for(field, schema)
            }
            _ => None,
        };
        let error = Error::from(error);
        let message = remedy.into_iter().fold(error.message(), |message, remedy| message + remedy);
        error.with_message(message)
    }

    fn pattern_for(&self, path: &str, schema: &Schema) -> Option<Message> {
        let field = self.field_in(schema, path)?;
        let to = match field.label? {
            Logical::Date => "date(%d.%m.%Y)",
            Logical::Time(_) => "time(%I:%M %p)",
            Logical::Timestamp { zone: None, .. } => "timestamp(%d.%m.%Y %H:%M)",
            Logical::Timestamp { .. } => "timestamp(%d.%m.%Y %H:%M %z)",
            _ => return None,
        };
        let advice = Advice::ColumnType { column: field.column, to: to.to_owned() };
        Some(Message::new("; if the column has another spelling, ") + advice + " with that pattern")
    }
}

fn is_duplicate(error: &Error) -> bool {
    matches!(error.downcast_ref(), Some(ProducerError::Duplicate { .. }))
        || matches!(error.downcast_ref(), Some(Mismatch::MergedTwice { .. }))
}
