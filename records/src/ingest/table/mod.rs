//! Reads tables as people save them: CSV, TSV and the sheets of workbooks.
//!
//! A [`Dialect`] tells how a file is written. The [`RowCutter`] checks the syntax and finds the ends of chunks, [`Rows`] splits a chunk into cells, and the
//! [`Header`] gives the cells their columns and the plain spelling of their values. [`survey`] is the first pass. A sheet is converted to CSV once.
//!
//! The first pass also collects an [`outline`] of the rows. [`row_kind`] classifies them, and [`findings`] derives all
//! advice on rows from their kinds. Only [`title`] and [`preamble`] decide anything about a row.

mod cell_notes;
mod column;
mod cutter;
mod damage;
mod delimiter;
mod dialect;
mod escape_style;
mod escapes;
mod expected;
mod findings;
mod header;
mod header_faults;
mod inline_comments;
mod layout;
mod lines;
mod marks;
mod names;
mod null_notes;
mod options;
mod outline;
mod preamble;
mod remarks;
mod row_faults;
mod row_kind;
mod rows;
mod sample;
mod short_number;
mod sieve;
mod spelling;
mod survey;
mod texts;
mod title;
mod workbook;

pub(super) use cutter::RowCutter;
pub(super) use damage::{DigitCheck, is_code};
pub use delimiter::Delimiter;
pub(super) use dialect::Dialect;
pub(crate) use expected::Expected;
pub(super) use header::{Header, if_plain_quotes};
pub(crate) use layout::Layout;
pub(super) use lines::above_footer;
pub use options::TextOptions;
pub(crate) use remarks::Remarks;
pub(super) use row_faults::explain_row;
pub(crate) use row_faults::has_two_readings;
pub(super) use rows::{Cell, Rows, for_each_row, utf8};
pub(crate) use sample::first_rows;
pub(super) use sieve::sifted;
pub(super) use spelling::{CellKind, is_too_precise, without_thousands};
pub(crate) use spelling::{is_null_word, plain_duration};
pub(super) use survey::survey;
pub(super) use workbook::{MAX_ENTRIES, Sheet, stated_parts};

/// The largest number of cells in a row. Excel has the same limit.
const MAX_COLUMNS: usize = 16_384;

/// What the user and the dataset say about a table.
#[derive(Clone, Debug, Default)]
pub(super) struct TableSettings {
    /// `None` to recognise it.
    pub(super) delimiter: Option<Delimiter>,
    /// The cells that count as empty: `WORD`, or `COLUMN=WORD`.
    pub(super) nulls: Vec<String>,
    pub(super) options: TextOptions,
    /// For each column that the options omit, whether the file has it.
    pub(super) seen_omissions: std::sync::Arc<[std::sync::atomic::AtomicBool]>,
    /// The number of columns at the end of `options.omit` that the user has not named.
    pub(super) added_omissions: usize,
    /// The options of `fill` that concern the type of the file.
    pub(super) fills: std::sync::Arc<[super::fills::Fill]>,
    /// The top-level fields that a changed record may lack.
    pub(super) optional_fields: Vec<String>,
    pub(super) expected: std::sync::Arc<Expected>,
    pub(super) types: workbook::TypeNames,
    /// Whether the rows are keys, which have no header and no dialect.
    pub(super) is_keys: bool,
    /// What is known about a JSON document that has its records inside.
    pub(super) findings: std::sync::Arc<super::json_records::Findings>,
    /// The number of bytes above the footer, once it is known.
    pub(super) footer_start: std::sync::OnceLock<u64>,
}
