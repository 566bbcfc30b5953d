//! The error of a configuration.

use std::fmt::Display;

use hollowcast::internal::error::redact;

/// An error of a configuration, with its place.
#[derive(Debug, thiserror::Error)]
#[error("{place}: {reason}")]
pub struct ConfigurationError {
    /// The file and line, or the environment variable.
    place: String,
    reason: String,
}

impl ConfigurationError {
    /// Creates an error from the place of a setting and the reason why it is refused.
    #[must_use]
    pub fn new(place: impl Display, reason: impl Display) -> Self {
        Self { place: redact(&place.to_string()), reason: redact(&reason.to_string()) }
    }
}
