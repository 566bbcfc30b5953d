//! Errors of stored bytes, and of data that cannot be stored.

use std::io;
use std::path::PathBuf;

use crate::error::{Classify, ErrorKind};

/// An error while reading or writing a blob or a manifest.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FormatError {
    /// Stored bytes are damaged.
    #[error("{object}: {what} at offset {offset} is {found}, expected {expected}; restore the object")]
    Corrupt {
        /// Name of the object in the store.
        object: String,
        /// The damaged part.
        what: String,
        /// Offset of that part in the object, in bytes.
        offset: u64,
        /// The valid value, or a description of valid values.
        expected: String,
        /// The stored value.
        found: String,
    },
    /// The object was written in another version of the format.
    #[error(
        "{object}: unknown format version {found}, this release reads version {supported}; upgrade this program"
    )]
    UnknownFormatVersion {
        /// Name of the object in the store.
        object: String,
        /// The format version of the object.
        found: u32,
        /// The format version that this release reads and writes.
        supported: u32,
    },
    /// Data to be written breaks a rule or a limit of the format.
    #[error("cannot write {what}: it is {found}, expected {expected}; {}", remedy(.what))]
    Refused {
        /// The invalid part.
        what: String,
        /// The rule or limit.
        expected: String,
        /// The given value.
        found: String,
    },
    /// The temporary file for encoded sections cannot be used.
    #[error("cannot use a temporary file in {}: {source}; check its free space", folder.display())]
    Temporary {
        /// Folder of the file.
        folder: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// A decoded section cannot be written to its destination.
    #[error(
        "{object}: cannot write the decoded section at offset {offset}: {source}; check the free space of the state directory"
    )]
    Output {
        /// Name of the object in the store.
        object: String,
        /// Offset of the section in the object, in bytes.
        offset: u64,
        /// Error of the writer.
        source: io::Error,
    },
}

/// Returns the remedy for a part that cannot be written. Messages, names and tags are not the records.
fn remedy(what: &str) -> &'static str {
    match what {
        "the number of tags" => "give the version fewer tags",
        _ if [
            "the length of the message",
            "the length of the name of",
            "the length of the value of a tag",
        ]
        .iter()
        .any(|text| what.starts_with(text)) =>
        {
            "shorten it"
        }
        _ => "change the published data",
    }
}

impl Classify for FormatError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Corrupt { .. } => ErrorKind::Corrupt,
            Self::UnknownFormatVersion { .. } | Self::Refused { .. } => ErrorKind::Invalid,
            Self::Temporary { .. } | Self::Output { .. } => ErrorKind::Unavailable,
        }
    }
}

/// A broken rule. The caller knows whether stored bytes or its own input broke it.
#[derive(Debug)]
pub(super) struct Flaw {
    what: String,
    expected: String,
    found: String,
}

impl Flaw {
    #[expect(clippy::needless_pass_by_value, reason = "callers pass texts, numbers and ids alike")]
    pub(super) fn new(what: impl ToString, expected: impl ToString, found: impl ToString) -> Self {
        Self { what: what.to_string(), expected: expected.to_string(), found: found.to_string() }
    }

    /// Reports the flaw as damage of a stored object.
    pub(super) fn at(self, object: &str, offset: u64) -> FormatError {
        let Self { what, expected, found } = self;
        FormatError::Corrupt { object: object.to_owned(), what, offset, expected, found }
    }

    /// Reports the flaw as invalid input.
    pub(super) fn refused(self) -> FormatError {
        let Self { what, expected, found } = self;
        FormatError::Refused { what, expected, found }
    }
}

impl From<capnp::Error> for Flaw {
    fn from(error: capnp::Error) -> Self {
        Self::new("the message", "valid Cap'n Proto", error)
    }
}

impl From<std::str::Utf8Error> for Flaw {
    fn from(error: std::str::Utf8Error) -> Self {
        Self::new("a text", "valid UTF-8", error)
    }
}

/// Returns the flaw unless `holds`.
pub(super) fn ensure(holds: bool, flaw: impl FnOnce() -> Flaw) -> Result<(), Flaw> {
    if holds { Ok(()) } else { Err(flaw()) }
}
