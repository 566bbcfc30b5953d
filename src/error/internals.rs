//! The internal methods of [`Error`].

use super::Error;
use crate::fields_by_type::FieldsByType;

/// Methods of [`Error`] that only Hollowcast's own crates use.
pub trait ErrorInternals {
    /// Marks the error as the refusal to lose `fields`, so that their readers can be named.
    #[must_use]
    fn losing(self, fields: FieldsByType) -> Self;

    /// Returns the fields whose loss is refused.
    #[must_use]
    fn lost_fields(&self) -> Option<&FieldsByType>;

    /// Marks an error about options which suit the dataset, but no longer its input. That is no wrong usage.
    #[must_use]
    fn caused_by_input(self) -> Self;

    /// Tells whether the error has the mark of [`Error::caused_by_input`].
    #[must_use]
    fn is_caused_by_input(&self) -> bool;
}

impl ErrorInternals for Error {
    fn losing(self, fields: FieldsByType) -> Self {
        Self { lost_fields: Some(Box::new(fields)), ..self }
    }

    fn lost_fields(&self) -> Option<&FieldsByType> {
        self.lost_fields.as_deref()
    }

    fn caused_by_input(self) -> Self {
        Self { is_caused_by_input: true, ..self }
    }

    fn is_caused_by_input(&self) -> bool {
        self.is_caused_by_input
    }
}
