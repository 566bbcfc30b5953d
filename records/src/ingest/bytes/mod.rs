//! The first layer: archives, encodings, formats and the syntax of CSV, with the options and errors that all layers share.
//!
//! A [`Dialect`] tells how a table is written, and the [`RowCutter`] checks its syntax and finds the ends of rows. Nothing here uses another layer.

mod archive;
mod cutter;
mod delimiter;
mod dialect;
mod encoding;
mod error;
mod format;
mod marks;
mod options;
mod sieve;
pub(crate) mod typed;

pub(super) use archive::{Archive, MAX_ENTRIES, Member, stated_parts};
pub(super) use cutter::{MAX_COLUMNS, RowCutter};
pub use delimiter::Delimiter;
pub(super) use dialect::Dialect;
pub use encoding::Encoding;
pub(super) use error::shown;
pub use error::{Fault, InputError, MissingFields};
pub use format::Format;
pub(super) use format::{is_workbook, may_be_packed};
pub(super) use marks::{Marks, WINDOW};
pub use options::{Duplicates, TextOptions};
pub(super) use sieve::sifted;

/// Receives the number of bytes that were read from a file since the last call. Compressed files count in their compressed size.
pub type BytesRead<'a> = dyn Fn(u64) + Sync + 'a;
