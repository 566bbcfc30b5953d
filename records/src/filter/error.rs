//! Errors in questions.

use hollowcast::advice::Message;
use hollowcast::error::{Classify, ErrorKind};
use hollowcast::internal::prelude::*;

use super::Condition;

/// A condition, order or selection that cannot be read, or that does not fit the schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FilterError {
    /// A condition has no operator.
    #[error("{text}: expected a field, one of = != < <= > >= ^= ~=, and a value, as in country=IS")]
    NoOperator {
        /// The condition.
        text: String,
    },
    /// A condition or a path has another mistake in its form.
    #[error("{text}: expected {expected}")]
    Malformed {
        /// The condition or path.
        text: String,
        /// The correct form.
        expected: &'static str,
    },
    /// The type has no such field.
    #[error("{type_name} has no field {path}; {}", advice(.similar.as_deref(), .end.as_deref(), .known))]
    UnknownField {
        /// The record type.
        type_name: String,
        /// The dotted path.
        path: String,
        /// The path that was probably meant.
        similar: Option<String>,
        /// The beginning of the path, if that is a field behind which no path can go on.
        end: Option<String>,
        /// The paths of the fields at the place where the path went wrong.
        known: Vec<String>,
    },
    /// The value or the operator does not fit the field.
    #[error("{condition}: {} has the type {value_type}; expected {expected}", .condition.field.trim_end_matches('~'))]
    Misfit {
        /// The condition.
        condition: Condition,
        /// The type of the field, or of its elements.
        value_type: String,
        /// The values or operators that fit.
        expected: String,
    },
    /// A condition would probably hold for other records than its author expects.
    #[error("{explanation}")]
    Ambiguous {
        /// How it would be read, and how to write it.
        explanation: String,
    },
    /// A path leaves its record, where only a filter can follow it.
    #[error(
        "{path} lies behind the reference {reference}, which only a filter can follow; use the record's own fields"
    )]
    BehindReference {
        /// The dotted path.
        path: String,
        /// The first reference on it.
        reference: String,
    },
    /// A path leads into a type that is not loaded whole.
    #[error("cannot follow {path}: {reason}")]
    Unreachable {
        /// The dotted path.
        path: String,
        /// What is missing, and how to load it.
        reason: String,
    },
    /// A field to sort by has no single value.
    #[error("cannot sort by {path}: expected a field with a single value, found a list or a struct")]
    Unsortable {
        /// The dotted path.
        path: String,
    },
}

fn advice(similar: Option<&str>, end: Option<&str>, known: &[String]) -> String {
    match (similar, end) {
        (Some(path), _) => format!("did you mean {path}?"),
        (None, Some(end)) => format!(
            "{end} is no reference, so declare the reference when you publish the dataset, or correct the path"
        ),
        (None, None) => format!("it has {}", known.join(", ")),
    }
}

impl Classify for FilterError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }

    fn advised(&self) -> Option<Message> {
        // The field exists, so the condition is no misplaced secret.
        matches!(self, Self::Misfit { .. } | Self::Ambiguous { .. })
            .then(|| Message::new(self.to_string()).into_data())
    }
}
