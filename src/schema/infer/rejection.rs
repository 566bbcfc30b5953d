//! An error of inference with its advice, for which the public [`InferenceError`] has no field.

use super::InferenceError;
use crate::advice::Message;
use crate::error::Error;
use crate::schema::SchemaError;

/// The reason why records have no schema.
#[derive(Debug)]
pub struct Rejection {
    /// The error, with its advice as text.
    pub error: InferenceError,
    /// The file, line and field, or the type. It comes before the problem.
    pub place: Message,
    /// The problem and its solution.
    pub problem: Message,
    /// Whether the problem is a null among the elements of a list.
    pub is_null_in_list: bool,
}

impl Rejection {
    /// `error` creates an error whose text ends with the problem that it is given.
    pub(super) fn new(problem: Message, error: impl Fn(String) -> InferenceError) -> Self {
        let place = Message::of(&error(String::new()));
        Self { error: error(problem.to_string()), place, problem, is_null_in_list: false }
    }
}

impl From<SchemaError> for Rejection {
    fn from(error: SchemaError) -> Self {
        let problem = Message::of(&error);
        Self { error: error.into(), place: Message::default(), problem, is_null_in_list: false }
    }
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        Self::from(rejection.error).with_message(rejection.place + rejection.problem)
    }
}
