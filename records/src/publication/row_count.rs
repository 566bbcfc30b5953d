//! Explains a version that has fewer records than its files have rows, or none.

use std::fmt;
use std::sync::Arc;

use hollowcast::advice::{Message, escaped};
use hollowcast::producer::ProducerError;
use hollowcast::{Error, State};

use super::Records;
use crate::internal::describe::notes::of_equal_rows;

/// Passes a note to the user.
#[derive(Clone)]
pub(super) struct Notice(pub(super) Arc<dyn Fn(&str) + Send + Sync>);

impl Default for Notice {
    fn default() -> Self {
        Self(Arc::new(|_| ()))
    }
}

impl fmt::Debug for Notice {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Notice")
    }
}

impl Records {
    /// Counts the equal rows of types without a key, which are one record in `version`.
    pub(super) fn report_equal_rows(&self, version: &State) {
        for input in &self.types {
            let Some(table) = version.table(&input.name).filter(|table| table.keys().is_keyless()) else {
                continue;
            };
            if let Some(note) =
                of_equal_rows(&input.name, input.rows.get().copied().unwrap_or(0), table.len())
            {
                (input.notice.0)(&note);
            }
        }
    }

    /// Adds the names of the files to the error about a type that would lose all records.
    pub(super) fn name_empty_files(&self, error: Error) -> Error {
        let Some(ProducerError::Emptied { type_name, .. }) = error.downcast_ref() else { return error };
        let files = match self.types.iter().find(|input| input.name == *type_name) {
            Some(input) if !input.sources.is_empty() => input.file_names().join(", "),
            _ => return error,
        };
        let message = Message::new(format!("{} has no records: ", escaped(&files))) + error.message();
        error.with_message(message)
    }
}
