//! Reads the records that are inside a JSON document: the elements of an array, or the members of an object keyed by id.
//!
//! A `Scanner` walks through the document as a stream, and a `Walker` follows the path with it. The [`RecordReader`] copies the records into chunks, and a [`Suggestion`] finds their path.

mod findings;
mod omitted_entries;
mod outline;
mod pages;
mod parents;
mod reader;
mod row_names;
mod rows;
mod scanner;
mod skipped;
mod suggestion;
mod walker;

pub(in crate::ingest) use findings::Findings;
pub(in crate::ingest) use reader::RecordReader;
pub(crate) use reader::{ENTRIES, key_field};
pub(in crate::ingest) use row_names::check_header;
pub(crate) use row_names::row_names;
pub(crate) use skipped::skipped_members;
pub(crate) use suggestion::Suggestion;
pub(in crate::ingest) use suggestion::with_suggestion;
