//! The fields that messages have, but the descriptor set lacks. Each is reported once while the process runs.

use std::sync::{Mutex, PoisonError};

/// Further fields of a topic are not reported. So many mean that its messages have another type.
const MAX_REPORTED: usize = 20;

#[derive(PartialEq)]
pub(super) struct UnknownField {
    /// The full name of the message type.
    pub(super) message: String,
    pub(super) number: u32,
}

/// The unknown fields of a topic, and how many of them were reported.
#[derive(Default)]
pub(super) struct UnknownFields(Mutex<(Vec<UnknownField>, usize)>);

impl UnknownField {
    /// Adds a field to `seen`, unless it is there already or the list is full.
    pub(super) fn note(message: &str, number: u32, seen: &mut Vec<Self>) {
        if seen.len() < MAX_REPORTED && !seen.iter().any(|it| it.number == number && it.message == message) {
            seen.push(Self { message: message.to_owned(), number });
        }
    }
}

impl UnknownFields {
    pub(super) fn add(&self, fields: &[UnknownField]) {
        for UnknownField { message, number } in fields {
            UnknownField::note(
                message,
                *number,
                &mut self.0.lock().unwrap_or_else(PoisonError::into_inner).0,
            );
        }
    }

    /// Returns a warning for each field that was added since the last call.
    pub(super) fn take_warnings(&self) -> Vec<String> {
        let (seen, reported) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let warning = |UnknownField { message, number }: &UnknownField| {
            format!(
                "ignoring the unknown field number {number} of {message}: if the field is new, update \
                 kafka.descriptor_set and restart the producer"
            )
        };
        seen[std::mem::replace(reported, seen.len())..].iter().map(warning).collect()
    }
}
