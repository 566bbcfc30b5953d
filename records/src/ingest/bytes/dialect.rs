//! How the bytes of a table form rows and cells.

use super::Delimiter;

/// The way in which a table is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent traits")]
pub(in crate::ingest) struct Dialect {
    pub(in crate::ingest) delimiter: Delimiter,
    /// Whether a cell may be in double quotes.
    pub(in crate::ingest) has_quotes: bool,
    /// Whether a backslash begins an escape.
    pub(in crate::ingest) has_escapes: bool,
    /// Whether a backslash inside quotes escapes a quote or a backslash, and nothing else.
    pub(in crate::ingest) has_quoted_escapes: bool,
    /// Whether whitespace around a cell is layout. It never is inside quotes.
    pub(in crate::ingest) trims: bool,
    /// Whether the text was made of a sheet. Then exactly the cells with text are quoted, and a row counts as one line.
    pub(in crate::ingest) is_sheet: bool,
    /// Number of bytes before the table.
    pub(in crate::ingest) skipped_bytes: u64,
    /// The line after these bytes.
    pub(in crate::ingest) first_line: u64,
}

impl Dialect {
    /// The dialect of keys with several fields: RFC 4180.
    pub(in crate::ingest) const KEYS: Self = Self {
        delimiter: Delimiter::COMMA,
        has_quotes: true,
        has_escapes: false,
        has_quoted_escapes: false,
        trims: false,
        is_sheet: false,
        skipped_bytes: 0,
        first_line: 1,
    };

    /// The dialect of the text that is made of a sheet.
    pub(in crate::ingest) const SHEET: Self = Self { is_sheet: true, trims: true, ..Self::KEYS };
}
