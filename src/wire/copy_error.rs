//! Errors of the canonical copy, with the path to the value that caused them.

use crate::error::{Classify, ErrorKind};
use crate::schema::LogicalError;

use super::WireError;

/// A record that does not fit its schema or the limits.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{path}: {problem}")]
pub struct CopyError {
    /// The type and the path to the value: `Movie.ratings[3].user`.
    pub path: String,
    /// The reason.
    pub problem: CopyProblem,
}

impl Classify for CopyError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

/// The reason why a record was refused.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CopyProblem {
    /// The words are malformed, or a value has another type than in the schema.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// The message that holds the record cannot be read.
    #[error("the message cannot be read: {0}; write it again")]
    Message(#[from] capnp::Error),
    /// A union is set to a member that the schema does not have.
    #[error(
        "the union is set to member {found}, but the schema has {members}: update the schema, or fix the writer"
    )]
    UnknownMember {
        /// The discriminant.
        found: u16,
        /// Number of members in the schema.
        members: u32,
    },
    /// An enum has a value that the schema does not have.
    #[error(
        "the enum has value {found}, but the schema has {enumerants}: update the schema, or fix the writer"
    )]
    UnknownEnumerant {
        /// The value.
        found: u16,
        /// Number of values in the schema.
        enumerants: u32,
    },
    /// The struct has data where the schema has no field.
    #[error(
        "{section} word {word} holds {found:#x}, but the schema has no field there: use the writer's schema"
    )]
    UnknownField {
        /// `data` or `pointer`.
        section: &'static str,
        /// Word of that section.
        word: u32,
        /// The unknown bits.
        found: u64,
    },
    /// A value is not of the logical type of its field.
    #[error(transparent)]
    Logical(#[from] LogicalError),
    /// A set contains a null.
    #[error("an element of a set is null: omit it")]
    NullElement,
    /// An entry of a map has no key.
    #[error("the key of an entry is null: give it a value, or omit the entry")]
    NullKey,
    /// Entries of a map have the same key but differ.
    #[error("entries {first} and {second} have the key {key}, but differ: keep one of them")]
    DuplicateKey {
        /// The key.
        key: String,
        /// Index of the first entry.
        first: u32,
        /// Index of the other entry.
        second: u32,
    },
    /// The record is too large.
    #[error("the record has at least {found} bytes, the limit is {limit}: split it into several records")]
    RecordTooLarge {
        /// Size up to the value that exceeds the limit, in bytes.
        found: u64,
        /// Largest size, in bytes.
        limit: u64,
    },
    /// A text or data value is too large.
    #[error("the value has {found} bytes, the limit is {limit}: store it elsewhere and keep its name here")]
    ValueTooLarge {
        /// Size in bytes.
        found: u64,
        /// Largest size, in bytes.
        limit: u64,
    },
    /// Values are nested too deeply.
    #[error("values are nested more than {limit} levels deep: flatten the record")]
    TooDeep {
        /// Largest number of pointers from the root to a value.
        limit: u32,
    },
    /// The record has too many elements, or its pointers lead to the same words again and again.
    #[error("the record has more than {limit} words: split it, and let no two pointers share a target")]
    TooManyVisits {
        /// Largest number of words.
        limit: u64,
    },
}

/// A [`CopyError`] under construction: each level adds its own step to the path. Boxed, so that results stay small.
#[derive(Debug)]
pub(super) struct Failure(Box<(Vec<String>, CopyProblem)>);

/// The result of a step of the copy.
pub(super) type CopyResult<T> = Result<T, Failure>;

impl Failure {
    #[cold]
    pub(super) fn new(problem: impl Into<CopyProblem>) -> Self {
        Self(Box::new((Vec::new(), problem.into())))
    }

    /// Adds a field to the path. The name is dotted for fields of groups, and empty for the struct itself.
    #[cold]
    pub(super) fn in_field(mut self, name: &str) -> Self {
        if !name.is_empty() {
            self.0.0.push(format!(".{name}"));
        }
        self
    }

    /// Adds a list element to the path.
    #[cold]
    pub(super) fn in_element(mut self, index: u32) -> Self {
        self.0.0.push(format!("[{index}]"));
        self
    }

    /// Completes the path with the name of the record type.
    #[cold]
    pub(super) fn in_type(self, name: &str) -> CopyError {
        let (steps, problem) = *self.0;
        CopyError { path: steps.iter().rev().fold(name.to_owned(), |path, step| path + step), problem }
    }
}
