//! Reads the records that are inside a JSON document: the elements of an array, or the members of an object keyed by id.
//!
//! A `Scanner` walks through the document as a stream. The [`RecordReader`] copies the records into chunks, and a [`Suggestion`] finds their path.

mod outline;
mod reader;
mod row_names;
mod scanner;
mod skipped;
mod suggestion;

pub(super) use reader::RecordReader;
pub(crate) use reader::{ENTRIES, key_field};
pub(crate) use row_names::row_names;
pub(crate) use skipped::skipped_members;
pub(crate) use suggestion::Suggestion;
pub(super) use suggestion::with_suggestion;
