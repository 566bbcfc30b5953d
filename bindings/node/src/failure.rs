//! The reasons why a call throws.

use hollowcast::error::Classify;
use hollowcast::internal::error::redact;
use hollowcast::internal::tools::conversion::ConversionError;
use hollowcast::{Error, ErrorKind};
use serde::Serialize;

pub(crate) type Result<T> = std::result::Result<T, Failure>;

/// Boxed, so that the results of a lookup fit registers.
#[derive(Serialize)]
pub(crate) struct Failure(pub(crate) Box<Reason>);

#[derive(Serialize)]
pub(crate) struct Reason {
    /// The `code` of a `HollowcastError`, `TIMEOUT` for one that is named `TimeoutError`, or `TYPE` for a `TypeError`.
    pub(crate) code: &'static str,
    pub(crate) message: String,
}

impl Failure {
    #[cold]
    pub(crate) fn new(code: &'static str, message: impl ToString) -> Self {
        Self(Box::new(Reason { code, message: redact(&message.to_string()) }))
    }

    pub(crate) fn wrong_type(message: impl ToString) -> Self {
        Self::new("TYPE", message)
    }

    pub(crate) fn internal(message: impl ToString) -> Self {
        Self::new("INTERNAL", message)
    }

    /// Converts an error of a module of the library.
    #[cold]
    pub(crate) fn of(error: impl Classify) -> Self {
        Error::from(error).into()
    }
}

impl From<&Error> for Failure {
    fn from(error: &Error) -> Self {
        let code = match error.kind() {
            ErrorKind::NotFound => "NOT_FOUND",
            ErrorKind::Unavailable => "UNAVAILABLE",
            ErrorKind::Invalid => "INVALID",
            ErrorKind::Corrupt => "CORRUPT",
            ErrorKind::Untrusted => "UNTRUSTED",
            ErrorKind::Conflict => "CONFLICT",
            _ => "INTERNAL",
        };
        Self::new(code, error)
    }
}

impl From<ConversionError> for Failure {
    #[cold]
    fn from(error: ConversionError) -> Self {
        error.into_error().into()
    }
}

/// Mostly an exception is pending, which then prevails.
impl From<napi::Error> for Failure {
    #[cold]
    fn from(error: napi::Error) -> Self {
        Self::internal(format!("Node.js has refused a call of the addon: {error}"))
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::from(&error)
    }
}
