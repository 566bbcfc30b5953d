//! The second layer: a [`Source`] as chunks of rows of cells, or of JSON objects. It uses only the layer of bytes.
//!
//! A search finds the delimiter, the sheet and the header by the columns that are [`Expected`]. A [`Sheet`] is converted to CSV once.

mod apostrophes;
mod cells;
mod chunk_cache;
mod chunks;
mod damage;
mod date_pattern;
mod escapes;
mod expected;
mod fills;
pub(crate) mod folders;
mod headings;
pub mod json_lines;
mod json_objects;
pub(super) mod json_records;
mod layout;
mod lines;
mod names;
mod omitted;
mod partition;
mod search;
mod settings;
mod short_number;
pub(super) mod source;
mod spelling;
mod workbook;

pub(super) use apostrophes::without_apostrophe;
pub(crate) use apostrophes::{is_formula, needs_apostrophe};
pub(super) use cells::{Cell, Form, Rows, for_each_row, if_plain_quotes, name_the_encoding, utf8};
pub(crate) use chunk_cache::ChunkCache;
pub(super) use chunk_cache::{CachedChunks, Entry};
pub(super) use chunks::{Chunk, ChunkReader, lock, process, process_chunks};
pub(super) use damage::{DigitCheck, is_code, is_error_cell, is_shortened};
pub(crate) use date_pattern::DatePattern;
pub(super) use escapes::{NULL, decode};
pub(crate) use expected::{CellOf, Expected, StoredRecords};
pub(super) use expected::{Kind, folded, is_same_name};
pub(crate) use fills::Fill;
pub(crate) use headings::{IDENTIFIERS, has_word};
pub(super) use headings::{is_header, is_usual_heading, numbered_names};
pub(super) use json_objects::{AN_OBJECT, Object, ObjectCutter};
pub(super) use lines::{above_footer, scan};
pub(super) use names::{Name, names_of};
pub(crate) use omitted::for_type;
pub(super) use partition::{PartitionColumn, decoded};
pub(super) use search::{Candidate, SEARCHED_ROWS, find_header, is_number};
pub(super) use settings::{Decided, TableSettings};
pub(super) use short_number::ShortNumber;
pub(crate) use source::BYTE_ORDER_MARK;
pub use source::Source;
pub(super) use source::{DETECTION_BYTES, Meter, open_file, spool_error};
pub(super) use spelling::{
    CellKind, Mark, Reading, begins_like_date, has_three_decimals, is_clearly_text, is_dressed_number,
    is_null_among_numbers, is_too_precise, plain_bool, whole_length, without_thousands,
};
pub(crate) use spelling::{is_null_of_database, is_null_word, may_be_grouped, plain_duration};
pub(super) use workbook::{Sheet, TypeNames, without_zeros};
