//! Checks the syntax of CSV, and finds the ends of its rows.
//!
//! The syntax is that of RFC 4180 in any [`Dialect`]. A row ends with a line feed, a carriage return, or both.

use super::{Dialect, Fault, Marks};

/// The largest number of cells in a row. Excel has the same limit.
pub(in crate::ingest) const MAX_COLUMNS: usize = 16_384;

/// Finds the ends of rows: line breaks outside quotes.
#[derive(Debug)]
pub(in crate::ingest) struct RowCutter {
    dialect: Dialect,
    state: State,
    /// Current line, from 1.
    line: u64,
    /// The line on which the current row begins.
    row_line: u64,
    /// Number of bytes of the current line in earlier scans.
    column: usize,
    /// Number of delimiters in the current row.
    delimiters: usize,
    /// Largest number of delimiters in the rows that were scanned byte by byte, which include the first.
    most_delimiters: usize,
    /// Number of carriage returns just before the current byte.
    returns: u64,
    /// Line of the last opening quote.
    quote_line: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    CellStart,
    Plain,
    Quoted,
    /// After a quote in a quoted cell: the end of the cell, or the first half of an escaped quote.
    Closed,
    /// In the spaces after a quoted cell.
    Padding,
    /// After a carriage return outside quotes.
    Return,
}

impl RowCutter {
    pub(in crate::ingest) fn new(dialect: Dialect) -> Self {
        let (state, line) = (State::CellStart, dialect.first_line);
        Self {
            dialect,
            state,
            line,
            row_line: line,
            column: 0,
            delimiters: 0,
            most_delimiters: 0,
            returns: 0,
            quote_line: line,
        }
    }

    /// Returns the line after the last complete row.
    pub(in crate::ingest) fn row_line(&self) -> u64 {
        self.row_line
    }

    /// Returns about the number of cells in a row, once a row is complete.
    pub(in crate::ingest) fn width(&self) -> usize {
        self.most_delimiters + 1
    }

    /// Scans the next bytes. Returns the end of the last complete row in them, and the line of an error after it.
    pub(in crate::ingest) fn scan(&mut self, bytes: &[u8]) -> (Option<usize>, Option<(u64, Fault)>) {
        let Dialect { delimiter, has_quotes, trims, .. } = self.dialect;
        let (mut state, mut row_end, delimiter) = (self.state, None, delimiter.byte());
        let (marks, mut next) = (Marks::of(bytes, if has_quotes { b'"' } else { b'\n' }), 0);
        while let Some(&byte) = bytes.get(next) {
            let at = next;
            next += 1;
            if state == State::Return && !matches!(byte, b'\r' | b'\n') {
                self.end_row(self.returns);
                (state, row_end) = (State::CellStart, Some(at));
            }
            state = match (state, byte) {
                (State::Quoted, b'"') => State::Closed,
                (State::Quoted, b'\n') => {
                    self.line += u64::from(!self.dialect.is_sheet);
                    State::Quoted
                }
                (State::Quoted, _) | (State::Closed, b'"') => State::Quoted,
                (State::CellStart, b'"') if has_quotes => {
                    self.quote_line = self.line;
                    next += memchr::memchr2(b'"', b'\n', &bytes[next..]).unwrap_or(0);
                    State::Quoted
                }
                (_, b'\n') => {
                    self.end_row(1);
                    while let Some(end) = tidy_row(bytes, &marks, next, delimiter) {
                        self.end_row(1);
                        next = end;
                    }
                    row_end = Some(next);
                    State::CellStart
                }
                (_, b'\r') => {
                    self.returns += 1;
                    State::Return
                }
                _ if byte == delimiter => {
                    self.delimiters += 1;
                    if self.delimiters >= MAX_COLUMNS {
                        let fault = Fault::value(format!("at most {MAX_COLUMNS} cells in a row"), "more");
                        return (row_end, Some((self.row_line, fault)));
                    }
                    State::CellStart
                }
                (State::CellStart, b' ') if trims => State::CellStart,
                (State::Closed | State::Padding, b' ') if trims => State::Padding,
                (State::CellStart | State::Plain | State::Return, _) => State::Plain,
                (State::Closed | State::Padding, _) => {
                    return (row_end, Some((self.line, self.stray(&bytes[..at], byte))));
                }
            };
        }
        (self.state, self.column) = (state, self.column_after(bytes));
        (row_end, None)
    }

    /// Refuses a source that ends inside quotes.
    pub(in crate::ingest) fn finish(&self) -> Result<(), (u64, Fault)> {
        if self.state != State::Quoted {
            return Ok(());
        }
        let fault = Fault::value("a closing quote for the one that opens here", "the end of the file");
        Err((self.quote_line, fault))
    }

    /// Whether the scan has stopped at the limit of cells, and not because of a quote.
    pub(in crate::ingest) fn is_too_wide(&self) -> bool {
        self.delimiters >= MAX_COLUMNS
    }

    fn end_row(&mut self, lines: u64) {
        self.line += lines;
        self.most_delimiters = self.most_delimiters.max(self.delimiters);
        (self.row_line, self.delimiters, self.returns) = (self.line, 0, 0);
    }

    fn column_after(&self, bytes: &[u8]) -> usize {
        match memchr::memrchr2(b'\n', b'\r', bytes) {
            Some(line_end) => bytes.len() - line_end - 1,
            None => self.column + bytes.len(),
        }
    }

    #[cold]
    fn stray(&self, before: &[u8], found: u8) -> Fault {
        let expected =
            format!("{}, the end of the row, or a double quote written twice", self.dialect.delimiter);
        let found = format!("{:?} after a closing quote", char::from(found));
        Fault::syntax(self.column_after(before), expected, found)
    }
}

/// Returns the end of the row at `start`, if it needs no other check: it has one line, is too short for too many cells, and its quotes enclose whole
/// cells. `marks` has the line ends, and the quotes if they have a meaning.
#[inline]
fn tidy_row(bytes: &[u8], marks: &Marks, start: usize, delimiter: u8) -> Option<usize> {
    let mut at = marks.next(start);
    let mut may_open = at == start || bytes[at - 1] == delimiter;
    while *bytes.get(at)? == b'"' {
        let closing = marks.next(at + 1);
        let [b'"', after, ..] = bytes[closing..] else { return None };
        if !may_open || !(after == delimiter || matches!(after, b'"' | b'\n' | b'\r')) {
            return None;
        }
        at = marks.next(closing + 1);
        // A quote that is written twice closes the cell and opens it again.
        may_open = at == closing + 1 || bytes[at - 1] == delimiter;
    }
    match bytes[at..] {
        _ if at - start >= MAX_COLUMNS => None,
        [b'\n', ..] => Some(at + 1),
        [b'\r', b'\n', ..] => Some(at + 2),
        _ => None,
    }
}
