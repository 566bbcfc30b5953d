//! Errors of indexes.

use super::definition::MAX_FIELDS;
use super::plan::MAX_RECORD_KEYS;
use crate::cache::CacheError;
use crate::error::{Classify, ErrorKind};
use crate::format::sections::message::SectionError;
use crate::part::Part;
use crate::schema::{LogicalError, SchemaError};
use crate::state::TableMismatch;
use crate::wire::WireError;

/// The error for an index that cannot be built, or cannot answer a request.
#[derive(Debug, thiserror::Error)]
#[error("index {index}: {problem}")]
pub struct IndexError {
    index: String,
    problem: Box<Problem>,
}

impl IndexError {
    /// Returns the name of the index.
    #[must_use]
    pub fn index(&self) -> &str {
        &self.index
    }

    /// Tells whether the host failed, so that another try with the same state can succeed.
    pub(crate) fn is_of_host(&self) -> bool {
        matches!(*self.problem, Problem::Cache(_) | Problem::Section(_))
    }

    /// Returns the error of the state directory, if that is the cause.
    pub(crate) fn of_cache(&self) -> Option<&CacheError> {
        if let Problem::Cache(error) = &*self.problem { Some(error) } else { None }
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Problem {
    #[error("it is not declared; declare it with `ConsumerBuilder::index`")]
    NotDeclared,
    #[error("it is not declared as an index of intervals; declare it with `ConsumerBuilder::interval_index`")]
    NoIntervals,
    #[error(
        "no interval can be made of {fields}; name a first and a last value that are both numbers, times, addresses or strings, or one network or prefix, which is written FIELD:network or FIELD:prefix after other fields"
    )]
    NoInterval { fields: String },
    #[error("{0}")]
    TextEnds(String),
    #[error("a single field has no end to exclude; name a first and a last field")]
    NoEnd,
    #[error("expected the kind hash, unique, sorted or interval, found {0}")]
    Kind(String),
    #[error("it is declared twice; give each index its own name")]
    DeclaredTwice,
    #[error("expected 1 to {MAX_FIELDS} fields, found {0}")]
    Fields(usize),
    #[error(transparent)]
    Table(#[from] TableMismatch),
    #[error(transparent)]
    Schema(#[from] SchemaError),
    #[error("`{path}` is no number, bool, enum, text or data; name a field that holds such values")]
    NoValue { path: String },
    #[error("a record has more than {MAX_RECORD_KEYS} keys; index fewer lists together")]
    TooManyKeys,
    #[error("it has more than 4 GiB or 134 million keys; index fewer or shorter fields")]
    TooLarge,
    #[error(
        "the records {} and {} have the same {fields}; correct one of them, or declare a hash index",
        keys[0], keys[1]
    )]
    Duplicate { keys: [String; 2], fields: String },
    #[error(
        "it cannot be unique, because only partition {0} of its type is loaded, and other partitions may have the same values; declare a hash index"
    )]
    UniqueInPart(Part),
    #[error("its keys have no order; declare it as a sorted index")]
    NotSorted,
    #[error(
        "NaN is neither less nor greater than a number, so it cannot bound a range; leave that bound out"
    )]
    NanBound,
    #[error("expected one value, found {0}")]
    OneValue(usize),
    #[error("expected values for {fields}, found {found} values")]
    Values { fields: String, found: usize },
    #[error("expected a value of type {expected} for {field}, found {found}")]
    Value { field: String, expected: String, found: String },
    #[error("{field}: {source}")]
    Logical { field: String, source: LogicalError },
    #[error("it finds {declared}, not {asked}")]
    Handle { declared: String, asked: String },
    #[error("a record cannot be read: {0}")]
    Record(#[from] WireError),
    #[error("its file cannot be read: {0}; empty the state directory")]
    Section(#[from] SectionError),
    #[error(transparent)]
    Cache(#[from] CacheError),
}

impl Problem {
    #[cold]
    pub(super) fn of(self, index: &str) -> IndexError {
        IndexError { index: index.to_owned(), problem: Box::new(self) }
    }
}

impl Classify for IndexError {
    fn kind(&self) -> ErrorKind {
        match &*self.problem {
            Problem::Record(error) => error.kind(),
            Problem::Section(error) => error.kind(),
            Problem::Cache(error) => error.kind(),
            _ => ErrorKind::Invalid,
        }
    }
}
