//! Turns errors of the library into exceptions.

use hollowcast::error::Classify;
use hollowcast::internal::error::redact;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tools::conversion::ConversionError;
use hollowcast::state::ForeignKey;
use hollowcast::{Error, ErrorKind};
use pyo3::prelude::*;

use crate::wording::keywords;

pub(crate) type Result<T, E = Failure> = std::result::Result<T, E>;

/// An error of the library or an exception. Any thread can create one without the interpreter.
pub(crate) enum Failure {
    Library(Error),
    Python(Box<PyErr>),
}

impl Failure {
    pub(crate) fn invalid(problem: impl ToString) -> Self {
        Error::new(ErrorKind::Invalid, problem.to_string()).into()
    }

    /// Converts an error of a module of the library.
    pub(crate) fn of(error: impl Classify) -> Self {
        Self::Library(error.into())
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Library(error)
    }
}

impl From<ConversionError> for Failure {
    fn from(error: ConversionError) -> Self {
        Self::Library(error.into_error())
    }
}

impl From<PyErr> for Failure {
    fn from(error: PyErr) -> Self {
        Self::Python(Box::new(error))
    }
}

impl From<Failure> for PyErr {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Python(error) => *error,
            Failure::Library(error) => Python::attach(|py| {
                let part = error.downcast_ref::<ForeignKey>().map(ForeignKey::part);
                let (kind, message) =
                    (format!("{:?}", error.kind()), error.message().worded(keywords).redacted(redact));
                let exception = py.import("hollowcast._errors").and_then(|errors| match part {
                    Some(part) => errors.call_method1("foreign_key", (message, (part.index(), part.count()))),
                    None => errors.call_method1("exception", (kind, message)),
                });
                exception.map_or_else(|failed| failed, Self::from_value)
            }),
        }
    }
}
