//! Reads records from files of each [`Format`].
//!
//! A [`Source`] is a file or a stream, optionally compressed. It is read in at most two passes, in parallel and in bounded memory: the reader splits it into
//! *chunks* of whole records, threads process the chunks, and the results are combined in the order of the file.
//!
//! 1. [`observe`] collects the names and types of all values. `hollowcast::schema::infer` infers, extends or checks a schema with them.
//! 2. [`encode`] converts each line to a record and passes it to a sink.
//!
//! When a type is published again from CSV or JSON, the first pass also encodes the records by the stored schema, and compares them with the stored rows.
//! If that schema holds, the second pass is left out.
//!
//! An [`InputError`] names the file, line and field, and the expected and the found value. It is always the first error of the file, in any order of the
//! threads. Keeps semantics 4 (a record that does not fit the schema or the limits, or has a null in its key, fails the cycle by type, key and field) for
//! records from files.

mod archive;
mod chunk_cache;
mod chunks;
#[cfg(feature = "columnar")]
pub(crate) mod columnar;
mod date_pattern;
pub(crate) mod encode;
mod encoding;
mod error;
mod fills;
pub(crate) mod folders;
mod format;
mod headings;
pub mod json_lines;
mod json_nulls;
mod json_objects;
mod json_records;
mod keys;
mod long_numbers;
pub(crate) mod observe;
mod omitted;
#[cfg(feature = "parquet")]
mod parquet;
mod partition;
mod source;
mod table;
#[cfg(test)]
mod tests;

#[cfg(feature = "parquet")]
pub(crate) use self::parquet::with_leaves;
pub(crate) use chunk_cache::ChunkCache;
pub(crate) use date_pattern::DatePattern;
pub(crate) use encode::{
    Delivery, KeepRow, Restatement, Restater, bytes_of_base64, deliver, deliver_distinct,
};
pub use encode::{Duplicates, EncodeOptions, KeyedEncoder, Order, encode, encode_with};
pub use encoding::Encoding;
pub use error::{Fault, InputError, MissingFields};
pub(crate) use fills::Fill;
pub use format::Format;
pub(crate) use headings::{IDENTIFIERS, has_word};
pub(crate) use json_nulls::null_words;
pub(crate) use json_records::{ENTRIES, Suggestion, key_field, row_names, skipped_members};
pub(crate) use keys::cell_bits;
pub use keys::{KeyParser, read_keys};
pub(crate) use long_numbers::LongNumbers;
pub use observe::observe;
pub(crate) use observe::{Outlook, joined, observe_each};
pub(crate) use omitted::for_type;
pub(crate) use partition::observe_partitions;
pub(crate) use source::BYTE_ORDER_MARK;
pub use source::Source;
pub use table::{Delimiter, TextOptions};
pub(crate) use table::{
    Expected, Layout, Remarks, first_rows, has_two_readings, is_null_word, plain_duration,
};

/// Receives the number of bytes that were read from a file since the last call. Compressed files count in their compressed size.
pub type BytesRead<'a> = dyn Fn(u64) + Sync + 'a;
