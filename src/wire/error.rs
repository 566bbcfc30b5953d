//! Errors of reading words.

use crate::error::{Classify, ErrorKind};

/// Words that are malformed, or that do not match the schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WireError {
    /// An object begins before the first word or ends after the last one.
    #[error(
        "the {what} at word {word} takes words {start} to {end}, but there are only {available}: \
         fetch or write these bytes again"
    )]
    OutOfBounds {
        /// Word of the pointer, or first requested word.
        word: u32,
        /// Kind of the object.
        what: &'static str,
        /// First word of the object.
        start: i64,
        /// Word after the last one of the object.
        end: i64,
        /// Number of words.
        available: u64,
    },
    /// A pointer or tag has another kind than in the schema.
    #[error("expected {expected} at word {word}, found {found}: read these bytes by their own schema")]
    WrongKind {
        /// Word of the pointer, or first word of its target.
        word: u32,
        /// The kind in the schema.
        expected: &'static str,
        /// The kind in the words.
        found: &'static str,
    },
    /// A list has elements of another size than in the schema.
    #[error("expected a list of {expected} at word {word}, found {found}: read it by its own schema")]
    WrongElement {
        /// First word of the list's elements.
        word: u32,
        /// The elements in the schema.
        expected: &'static str,
        /// The elements in the words.
        found: &'static str,
    },
    /// The tag of a list of structs contradicts the list's length.
    #[error(
        "the list tag at word {word} requires {expected} words, but the list has {found}: fetch or write these bytes again"
    )]
    WrongTag {
        /// Word of the tag.
        word: u32,
        /// Number of words by the tag.
        expected: u64,
        /// Number of words by the pointer.
        found: u64,
    },
    /// Words that should be canonical are not in preorder.
    #[error(
        "the pointer at word {word} leads to word {found}, expected word {expected} or later: \
         make the record canonical before it is stored"
    )]
    Misplaced {
        /// Word of the pointer.
        word: u32,
        /// First word that it may lead to.
        expected: u64,
        /// Word that it leads to.
        found: u64,
    },
    /// The target of a pointer is larger than any record.
    #[error(
        "the target of the pointer at word {word} has {found} words, the limit is {limit}: fetch or write these bytes again"
    )]
    TooLarge {
        /// Word of the pointer.
        word: u32,
        /// Size in words, or a part of it that exceeds the limit.
        found: u64,
        /// Largest size, in words.
        limit: u64,
    },
    /// The target of a pointer is nested deeper than any record.
    #[error(
        "the target of the pointer at word {word} is nested more than {limit} levels deep: fetch or write these bytes again"
    )]
    TooDeep {
        /// Word of the pointer.
        word: u32,
        /// Deepest nesting.
        limit: u32,
    },
    /// A text does not end with a zero byte.
    #[error(
        "the text at word {word} must end with a zero byte, found {found:?}: write it as text, or read it as data"
    )]
    Unterminated {
        /// First word of the text.
        word: u32,
        /// The last byte; `None` if the text has no bytes.
        found: Option<u8>,
    },
    /// A text is not valid UTF-8.
    #[error(
        "the text at word {word} is not valid UTF-8 after {valid_bytes} bytes: encode it as UTF-8, or use data"
    )]
    NotUtf8 {
        /// First word of the text.
        word: u32,
        /// Number of bytes before the first invalid one.
        valid_bytes: u32,
    },
    /// An index is beyond the end of its list.
    #[error("the list at word {word} has {len} elements, but element {index} was requested")]
    NoSuchElement {
        /// First word of the list's elements.
        word: u32,
        /// Length of the list.
        len: u32,
        /// The requested index.
        index: u32,
    },
    /// A packed row cannot be unpacked.
    #[doc(hidden)]
    #[error("a packed row is damaged; try again when the consumer has loaded the version anew")]
    DamagedRow,
}

impl Classify for WireError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NoSuchElement { .. } => ErrorKind::NotFound,
            _ => ErrorKind::Corrupt,
        }
    }
}
