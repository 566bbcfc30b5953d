//! Errors in input files.

use std::borrow::Cow;
use std::{fmt, io};

use hollowcast::advice::{Advice, Message, escaped};
use hollowcast::error::{Classify, ErrorKind};
use hollowcast::internal::prelude::*;

use super::Delimiter;

/// An error in an input file. Nothing is published.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum InputError {
    /// The file cannot be opened or read.
    #[error("{file}: cannot be read: {source}")]
    Unreadable {
        /// The file.
        file: String,
        /// The cause.
        source: io::Error,
    },
    /// The file has a format that cannot be read.
    #[error("{file} is {found}: {advice}")]
    Foreign {
        /// The file.
        file: String,
        /// The format.
        found: &'static str,
        /// The way to a readable file.
        advice: &'static str,
    },
    /// Two delimiters fit a CSV file equally well.
    #[error("{}", Message::of(self))]
    Ambiguous {
        /// The file.
        file: String,
        /// The delimiters.
        candidates: [Delimiter; 2],
    },
    /// The files of a new type are empty or have only a header.
    #[error("{}", Message::of(self))]
    NoRecords {
        /// The files.
        files: String,
    },
    /// A file among several has no bytes, as after a failed download.
    #[error(
        "{file} is empty, so the records that belong in it would be removed: create it again, or leave it out"
    )]
    Empty {
        /// The file.
        file: String,
    },
    /// The file was written to while it was read.
    #[error("{file}: changed while it was read; publish it when it is complete")]
    Changed {
        /// The file.
        file: String,
    },
    /// A stream cannot be copied to a temporary file for the second pass.
    #[error(
        "{file}: cannot be copied to a temporary file: {source}; free space in {directory} or set TMPDIR"
    )]
    Spool {
        /// The stream.
        file: String,
        /// The folder for temporary files.
        directory: String,
        /// The cause.
        source: io::Error,
    },
    /// The compressed data is damaged or incomplete.
    #[error("{file}: damaged {compression} data after line {line}: {source}; create the file again")]
    Damaged {
        /// The file.
        file: String,
        /// Number of lines before the error.
        line: u64,
        /// `gzip`, `zstd` or `zip`.
        compression: &'static str,
        /// The cause.
        source: io::Error,
    },
    /// The text is not valid JSON, CSV or UTF-8.
    #[error("{file}:{line}:{column}: expected {expected}, found {found}")]
    Syntax {
        /// The file.
        file: String,
        /// Line of the file, from 1.
        line: u64,
        /// Byte of the line, from 1.
        column: u64,
        /// The expected value or text.
        expected: Cow<'static, str>,
        /// The found value or text.
        found: String,
    },
    /// A value does not match its field.
    #[error("{file}:{line}: field {field}: expected {expected}, found {found}")]
    Value {
        /// The file.
        file: String,
        /// Line of the file, from 1.
        line: u64,
        /// Dotted path of the field, with the names in the file and indexes of list elements.
        field: String,
        /// The expected value or text.
        expected: Cow<'static, str>,
        /// The found value or text.
        found: String,
    },
    /// An Excel workbook cannot be read.
    #[error("{file}: cannot be read as a workbook: {problem}")]
    Workbook {
        /// The file.
        file: String,
        /// The problem, and the way to a readable file.
        problem: String,
    },
    /// An error whose probable cause is known.
    #[error("{}", Message::of(self))]
    Advised {
        /// The error.
        error: Box<InputError>,
        /// The cause and its remedy.
        advice: Message,
    },
    /// A line or a CSV row is too long.
    #[error("{file}:{line}: longer than {limit} bytes{advice}")]
    TooLong {
        /// The file.
        file: String,
        /// First line of the row.
        line: u64,
        /// The limit.
        limit: usize,
        /// Advice for the probable cause.
        advice: &'static str,
    },
    /// A key does not match the key fields of the type.
    #[error("key {key}: field {field}: expected {expected}, found {found}")]
    Key {
        /// The key.
        key: String,
        /// The key field; `(key)` for the key as a whole.
        field: String,
        /// The expected value or text.
        expected: Cow<'static, str>,
        /// The found value or text.
        found: String,
    },
    /// The type has no key.
    #[error("{}", Message::of(self))]
    Keyless {
        /// The type.
        type_name: String,
    },
    /// The producer refused the record, for example because of a duplicate key or a limit.
    #[error("{}", Message::of(self))]
    Refused {
        /// The file.
        file: String,
        /// Line of the file, from 1.
        line: u64,
        /// The reason.
        source: hollowcast::Error,
    },
}

impl InputError {
    /// Adds the probable cause and its remedy.
    pub(in crate::ingest) fn advising(self, advice: Message) -> Self {
        match self {
            Self::Advised { error, advice: first } => Self::Advised { error, advice: first + "; " + advice },
            error => Self::Advised { error: Box::new(error), advice },
        }
    }
}

impl Classify for InputError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Refused { source, .. } => source.kind(),
            _ => ErrorKind::Invalid,
        }
    }

    fn advised(&self) -> Option<Message> {
        Some(match self {
            Self::Ambiguous { file, candidates: [first, second] } => {
                Message::new(format!("{file}: the delimiter may be {first} or {second}: "))
                    + Advice::Delimiter
            }
            Self::NoRecords { files } => {
                let facts = format!("{files}: no records, so the types of the columns cannot be inferred");
                Message::new(facts) + ": add a record, or " + Advice::Schema
            }
            Self::Keyless { type_name } => {
                let facts = format!("{type_name} has no key, so single records cannot be selected; ");
                Message::new(facts) + Advice::AddKey(type_name.clone()) + " to give it one"
            }
            Self::Syntax { .. } | Self::Value { .. } => Message::new(self.to_string()).into_data(),
            Self::Advised { error, advice } => Message::of(&**error) + ": " + advice.clone().into_data(),
            Self::Refused { file, line, source } => {
                Message::new(format!("{file}:{line}: ")) + source.message()
            }
            _ => return None,
        })
    }
}

/// The reason of [`InputError::Refused`] for a record that needs all fields and lacks some.
#[derive(Debug, thiserror::Error)]
#[error("{}", Message::of(self))]
pub struct MissingFields {
    /// The names of the fields.
    pub fields: Vec<String>,
    /// Those of them that cannot be null.
    pub(in crate::ingest) required: Vec<String>,
    pub(in crate::ingest) is_merge: bool,
}

impl Classify for MissingFields {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }

    fn advised(&self) -> Option<Message> {
        let facts = Message::new(format!("the record lacks {}: ", escaped(&self.fields.join(", "))));
        let facts = match self.is_merge {
            true => facts + "its key is new, so check the key",
            false => facts + Advice::Merge + " to keep the stored values",
        };
        Some(match &self.required[..] {
            [] => facts + ", or " + Advice::AllowMissing(self.fields.clone()) + " to store null",
            required => facts + format!(", or add {}, which cannot be null", escaped(&required.join(", "))),
        })
    }
}

/// An error in a line, without the file and the line number.
#[derive(Debug)]
pub enum Fault {
    /// A syntax error.
    Syntax {
        /// Byte of the line, from 0.
        at: usize,
        /// The expected value or text.
        expected: Cow<'static, str>,
        /// The found value or text.
        found: String,
    },
    /// A value that does not match its field.
    Value {
        /// Path to the field, innermost name first.
        path: Vec<String>,
        /// The expected value or text.
        expected: Cow<'static, str>,
        /// The found value or text.
        found: String,
    },
    /// A record that the producer refused.
    Refused(hollowcast::Error),
}

impl Fault {
    /// Creates an error about a value. [`Fault::within`] adds the names of its field.
    pub fn value(expected: impl Into<Cow<'static, str>>, found: impl Into<String>) -> Self {
        Self::Value { path: Vec::new(), expected: expected.into(), found: found.into() }
    }

    /// Creates a syntax error.
    pub fn syntax(at: usize, expected: impl Into<Cow<'static, str>>, found: impl Into<String>) -> Self {
        Self::Syntax { at, expected: expected.into(), found: found.into() }
    }

    /// Adds the name of the field, or the index of the list element, that contains the value.
    #[must_use]
    pub fn within(mut self, name: &(impl ToString + ?Sized)) -> Self {
        if let Self::Value { path, .. } = &mut self {
            path.push(name.to_string());
        }
        self
    }

    /// Adds the file and the line.
    #[must_use]
    pub fn at(self, file: &str, line: u64) -> InputError {
        let file = file.to_owned();
        match self {
            Self::Syntax { at, expected, found } => {
                InputError::Syntax { file, line, column: at as u64 + 1, expected, found }
            }
            Self::Value { path, expected, found } => {
                InputError::Value { file, line, field: dotted(path, "(record)"), expected, found }
            }
            Self::Refused(source) => InputError::Refused { file, line, source },
        }
    }

    /// Converts the fault to an error in a key from the command line.
    pub(in crate::ingest) fn in_key(self, key: &str) -> InputError {
        let key = shown(key);
        let (path, expected, found) = match self {
            Self::Value { path, expected, found } => (path, expected, found),
            Self::Syntax { expected, found, .. } => (Vec::new(), expected, found),
            Self::Refused(_) => unreachable!("parsing a key creates no record"),
        };
        InputError::Key { key, field: dotted(path, "(key)"), expected, found }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syntax { at, expected, found } => {
                write!(out, "byte {}: expected {expected}, found {found}", at + 1)
            }
            Self::Value { path, expected, found } => {
                write!(out, "field {}: expected {expected}, found {found}", dotted(path.clone(), "(record)"))
            }
            Self::Refused(error) => error.fmt(out),
        }
    }
}

fn dotted(path: Vec<String>, whole: &str) -> String {
    let names: Vec<_> = path.iter().rev().map(|name| escaped(name)).collect();
    if names.is_empty() { whole.to_owned() } else { names.join(".") }
}

/// Quotes and shortens a text for a message.
pub(in crate::ingest) fn shown(text: &str) -> String {
    const MAX_LENGTH: usize = 40;
    match text.char_indices().nth(MAX_LENGTH) {
        Some((end, _)) => format!("{:?}…", &text[..end]),
        None => format!("{text:?}"),
    }
}
