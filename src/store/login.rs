//! The error of a login to a cloud.

use super::failure::Failure;

/// The reason why there are no credentials to send to the store. It contains no secret.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{reason}")]
pub(super) struct LoginError {
    pub(super) failure: Failure,
    pub(super) reason: String,
}

impl LoginError {
    /// The failed login that led to `error`.
    pub(super) fn of(error: &object_store::Error) -> Option<&Self> {
        let first: &dyn std::error::Error = error;
        std::iter::successors(Some(first), |error| error.source()).find_map(|error| error.downcast_ref())
    }

    /// A failure that a retry would not cure.
    #[cfg(any(feature = "s3", feature = "gcs", feature = "azure"))]
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self { failure: Failure::Refused("authentication failed"), reason: reason.into() }
    }
}

impl From<LoginError> for object_store::Error {
    fn from(error: LoginError) -> Self {
        Self::Generic { store: "login", source: Box::new(error) }
    }
}
