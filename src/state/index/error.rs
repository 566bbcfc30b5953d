//! Errors of indexes.

use super::definition::MAX_FIELDS;
use super::plan::MAX_RECORD_KEYS;
use crate::cache::CacheError;
use crate::error::{Classify, ErrorKind};
use crate::format::sections::message::SectionError;
use crate::part::Part;
use crate::schema::legs::MAX_REFERENCES;
use crate::schema::{LogicalError, SchemaError};
use crate::state::TableMismatch;
use crate::wire::WireError;

/// The error for an index that cannot be built, or cannot answer a request.
#[derive(Debug, thiserror::Error)]
#[error("{subject} {index}: {problem}")]
pub struct IndexError {
    subject: &'static str,
    index: String,
    problem: Box<Problem>,
}

impl IndexError {
    /// Returns the name of the index, or that of the type whose references are tracked.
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
    TextOrder(String),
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
    #[error(
        "`{path}` leads nowhere, because `{field}` is no reference; \
         declare the reference when you publish the dataset, or correct the path"
    )]
    NoReference { field: String, path: String },
    #[error(
        "only a hash or sorted index can have `{path}`, which follows a reference or stands for words; \
         declare one of these"
    )]
    OnlyHashOrSorted { path: String },
    #[error(
        "`{}` and `{}` do not lie behind the same references; declare an index for each, and combine them in a search",
        paths[0], paths[1]
    )]
    OtherReferences { paths: [String; 2] },
    #[error("`{path}` follows more than {MAX_REFERENCES} references; index a shorter path")]
    TooManyReferences { path: String },
    #[error(
        "`{path}` must be the only field; declare another index for the others, and combine them in a search"
    )]
    WordsAndMore { path: String },
    #[error("`{path}` is no plain text, so it has no words; leave out `:words`")]
    WordsOfNoText { path: String },
    #[error("it has no words; declare it on FIELD:words")]
    NoWords,
    #[error(
        "a search of {type_name} needs a hash, unique or sorted index of that type; declare it as one{}",
        or_use(known)
    )]
    NotSearchable { type_name: String, known: Vec<String> },
    #[error("words give records no order; order by a sorted index on whole fields")]
    OrderOfWords,
    #[error(
        "it lacks the records whose references are null or dangle, so it can only order a search that has a \
         term on it; add a range on this index"
    )]
    OrderOfPath,
    #[error(
        "a cursor would skip records with equal keys; \
         order by an index that includes the type's own primary key, in its exact letter case"
    )]
    CursorWithoutKey,
    #[error(
        "the consumer does not track them; track the references of this type when you start the consumer"
    )]
    NotTracked,
    #[error(
        "`{0}` is no reference, so it cannot be excluded; \
         name a type and one of its references, as in `Package.depends`"
    )]
    NoExcludedReference(String),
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
        IndexError { subject: "index", index: index.to_owned(), problem: Box::new(self) }
    }

    #[cold]
    pub(super) fn of_tracked(self, type_name: &str) -> IndexError {
        IndexError { subject: "references of", ..self.of(type_name) }
    }
}

fn or_use(known: &[String]) -> String {
    if known.is_empty() { String::new() } else { format!(", or use one of these: {}", known.join(", ")) }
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
