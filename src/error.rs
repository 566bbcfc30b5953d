//! The error type of the library.

pub(crate) mod internals;
pub(crate) mod redaction;

use std::fmt;

pub(crate) use redaction::redact;
pub use redaction::without_secrets;

use crate::advice::{Message, Wording};
use crate::fields_by_type::FieldsByType;

/// A result with an [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The kind of an [`Error`], which tells how to handle it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The dataset, version, type or key does not exist.
    NotFound,
    /// Another producer has published in the meantime: restore the newest version and continue.
    Conflict,
    /// Another producer has taken over the dataset: stop, or stand by.
    Fenced,
    /// The store or the bus is not available: retry later.
    Unavailable,
    /// The input is invalid: correct it.
    Invalid,
    /// Stored bytes are damaged. The message names the object and the offset.
    Corrupt,
    /// The caller cancelled the operation.
    Cancelled,
    /// A defect in Hollowcast or an unexpected failure of the machine.
    Internal,
    /// The trust file does not vouch for a log entry or a dataset: find out who wrote it. A consumer keeps its version.
    Untrusted,
}

/// An error that has an [`ErrorKind`], so that it converts into an [`Error`].
pub trait Classify: std::error::Error + Send + Sync + 'static {
    /// Returns the kind of the error.
    fn kind(&self) -> ErrorKind;

    /// Returns the text of the error as a message, if it has [advice](crate::advice) or quotes an error that may have some.
    fn advised(&self) -> Option<Message> {
        None
    }
}

/// An error of the library.
pub struct Error {
    kind: ErrorKind,
    cause: Box<dyn std::error::Error + Send + Sync>,
    /// Is shown instead of the text of the cause.
    message: Option<Box<Message>>,
    /// The fields whose loss is refused.
    lost_fields: Option<Box<FieldsByType>>,
    is_caused_by_input: bool,
}

impl Error {
    /// Creates an error from another error or from a message, for example to return it from the closure of a cycle.
    #[must_use]
    pub fn new(kind: ErrorKind, cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        let cause = cause.into();
        let inner = cause.downcast_ref::<Self>();
        let message = inner.and_then(|inner| inner.message.clone());
        let lost_fields = inner.and_then(|inner| inner.lost_fields.clone());
        let is_caused_by_input = inner.is_some_and(internals::ErrorInternals::is_caused_by_input);
        Self { kind, cause, message, lost_fields, is_caused_by_input }
    }

    /// Creates an error from a message with advice.
    #[must_use]
    pub fn advising(kind: ErrorKind, message: Message) -> Self {
        Self::new(kind, message.to_string()).with_message(message)
    }

    /// Replaces the text of the error, and keeps its kind and its underlying error.
    #[must_use]
    pub fn with_message(self, message: Message) -> Self {
        Self { message: Some(Box::new(message)), ..self }
    }

    /// Returns the text of the error with its advice. Quote an error by this, because a `String` has lost the advice.
    #[must_use]
    pub fn message(&self) -> Message {
        self.message.as_deref().cloned().unwrap_or_else(|| self.cause.to_string().into())
    }

    /// Words the advice for a front end. The kind and the underlying error stay as they are.
    #[must_use]
    pub fn worded(self, wording: Wording) -> Self {
        Self { message: self.message.map(|message| Box::new(message.worded(wording))), ..self }
    }

    /// Returns the kind of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns whether the requested data is damaged or missing, so that a retry fails again.
    #[must_use]
    pub fn is_loss(&self) -> bool {
        matches!(self.kind, ErrorKind::Corrupt | ErrorKind::NotFound)
    }

    /// Returns the underlying error if it is an `E`.
    #[must_use]
    pub fn downcast_ref<E: std::error::Error + 'static>(&self) -> Option<&E> {
        self.cause.downcast_ref()
    }
}

impl<E: Classify> From<E> for Error {
    fn from(error: E) -> Self {
        let (kind, message) = (error.kind(), error.advised().map(Box::new));
        Self { kind, message, cause: Box::new(error), lost_fields: None, is_caused_by_input: false }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => message.fmt(out),
            None => self.cause.fmt(out),
        }
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{self} ({:?})", self.kind)
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.source()
    }
}
