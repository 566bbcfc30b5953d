//! Reads records from files of each [`Format`].
//!
//! A [`Source`] is a file or a stream, optionally compressed. It is read in at most two passes, in parallel and in bounded memory: the reader splits it into
//! *chunks* of whole records, threads process the chunks, and the results are combined in the order of the file.
//!
//! 1. [`observe`] collects the names and types of all values. `hollowcast::schema::infer` infers, extends or checks a schema with them.
//! 2. [`encode`] converts each line to a record and passes it to a sink.
//!
//! The code has three layers, and each uses only those before it: `bytes`, `rows` and `values`.
//!
//! When a type is published again from CSV or JSON, the first pass also encodes the records by the stored schema, and compares them with the stored rows.
//! If that schema holds, the second pass is left out.
//!
//! An [`InputError`] names the file, line and field, and the expected and the found value. It is always the first error of the file, in any order of the
//! threads. Keeps semantics 4 (a record that does not fit the schema or the limits, or has a null in its key, fails the cycle by type, key and field) for
//! records from files.

mod bytes;
mod rows;
#[cfg(test)]
mod tests;
mod values;

pub(crate) use bytes::typed;
pub use bytes::{
    BytesRead, Delimiter, Duplicates, Encoding, Fault, Format, InputError, MissingFields, TextOptions,
};
pub use rows::Source;
pub(crate) use rows::folders;
pub use rows::json_lines;
pub(crate) use rows::json_records::{ENTRIES, Suggestion, key_field, row_names, skipped_members};
pub(crate) use rows::{
    BYTE_ORDER_MARK, CellOf, ChunkCache, DatePattern, Expected, Fill, IDENTIFIERS, StoredRecords, for_type,
    has_word, is_formula, is_null_of_database, is_null_word, may_be_grouped, needs_apostrophe,
    plain_duration,
};
pub(crate) use values::encode::{
    self, Delivery, KeepRow, Restatement, Restater, bytes_of_base64, deliver_distinct, expected_duration,
};
pub use values::encode::{EncodeOptions, KeyedEncoder, Order, encode, encode_with};
pub(crate) use values::json_nulls::null_words;
pub(crate) use values::keys::cell_bits;
pub use values::keys::{KeyParser, read_keys};
pub(crate) use values::long_numbers::{LongNumber, LongNumbers};
pub use values::observe::observe;
pub(crate) use values::observe::{self, Outlook, joined, observe_each, observe_partitions};
#[cfg(feature = "parquet")]
pub(crate) use values::parquet::with_leaves;
pub(crate) use values::table::{Remarks, fits_key, is_comment, is_sum};
