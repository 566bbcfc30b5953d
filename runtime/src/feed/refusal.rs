//! Tells wrong content from other errors. The same content would be refused again, so a feed waits for more changes instead of beginning anew.

use std::time::Duration;

use hollowcast::advice::Message;
use hollowcast::environment::{Backoff, backoff};
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::producer::ProducerError;
use hollowcast::{Error, ErrorKind};

const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// Each attempt leaves a note in the store, but a corrected source should not wait long.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// The reason why content was not published.
pub(super) struct Refusal {
    pub(super) reason: Message,
    /// A check has judged the version as a whole, and the producer has recorded that. Otherwise a record or the schema is invalid.
    pub(super) is_by_check: bool,
    /// The fields that the version would lose, if that is the reason.
    pub(super) lost_fields: Option<FieldsByType>,
}

impl Refusal {
    /// Returns `None` unless the error is of the kind `Invalid`.
    pub(super) fn of(error: &anyhow::Error) -> Option<Self> {
        let cause = error.downcast_ref::<Error>().filter(|cause| cause.kind() == ErrorKind::Invalid)?;
        let contexts = error.chain().take_while(|context| !context.is::<Error>());
        let place: String = contexts.map(|context| format!("{context}: ")).collect();
        let is_by_check = cause.downcast_ref().and_then(ProducerError::findings).is_some();
        let lost_fields = cause.lost_fields().cloned();
        Some(Self { reason: Message::new(place) + cause.message(), is_by_check, lost_fields })
    }
}

/// Returns the pauses between the attempts to publish what was refused.
pub(super) fn pauses() -> Backoff {
    backoff(FIRST_PAUSE, LONGEST_PAUSE)
}

/// Converts the error of a cycle. The kind `Invalid` is hidden unless content is the reason: a store that denies access has this kind, too.
pub(super) fn of_cycle(error: Error, is_from_source: bool) -> anyhow::Error {
    let is_about_content = is_from_source
        || error
            .downcast_ref::<ProducerError>()
            .is_some_and(|cause| !matches!(cause, ProducerError::LogGone { .. } | ProducerError::Cache(_)));
    match error.kind() {
        ErrorKind::Invalid if !is_about_content => anyhow::Error::msg(error.to_string()),
        _ => error.into(),
    }
}
