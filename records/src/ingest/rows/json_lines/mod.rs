//! Parses JSON lines.
//!
//! A [`JsonParser`] converts a line to a [`Document`], a flat sequence of tokens in reused buffers. Numbers stay text until the type of their field is known,
//! so that they keep all digits: `18446744073709551616` does not become a float, and a `Float32` is rounded only once.
//!
//! `jiter` reads the syntax. Compared with a parser that is written for these tokens, it costs a first publish about
//! 8 % more instructions for flat records, and 6 % for nested ones. `serde_json` keeps the digits only through
//! `RawValue`, and costs 19 % and 51 %.

mod document;
mod edits;
mod parse;
mod syntax;
#[cfg(test)]
pub(in crate::ingest) mod tests;

pub use document::{Document, ElementIterator, Elements, Integer, MemberIterator, Members, Number, Value};
pub(in crate::ingest) use edits::RecordParser;
pub use parse::JsonParser;
pub(in crate::ingest) use parse::PYTHON_WORDS;

/// Longest line in bytes. A record has the same limit.
pub const MAX_LINE: usize = 64 << 20;

/// Deepest nesting of objects and lists, including the record.
pub const MAX_DEPTH: u32 = 128;

/// Describes a slash outside of strings.
pub(in crate::ingest) const COMMENT: &str = "a comment, which JSON does not have";
