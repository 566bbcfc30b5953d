//! Reads the records that are inside a JSON document: the elements of an array, or the members of an object keyed by id.
//!
//! A `Scanner` walks through the document as a stream. The [`RecordReader`] copies the records into chunks, and a [`Suggestion`] finds their path.

mod outline;
mod reader;
mod scanner;
mod suggestion;

pub(super) use reader::{RecordReader, key_field};
pub(crate) use suggestion::Suggestion;
pub(super) use suggestion::with_suggestion;
