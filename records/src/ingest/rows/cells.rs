//! Splits rows into cells.
//!
//! The `csv` crate neither tells which cells were quoted nor finds a quote after a space. The tests compare with it.

use std::borrow::Cow;

use hollowcast::advice::{Advice, Message};

use super::{Chunk, ShortNumber, Source};
use crate::ingest::bytes::{Dialect, Encoding, Fault, InputError, Marks, WINDOW, shown};

/// A cell, without its quotes.
#[derive(Clone, Debug, Default)]
pub(in crate::ingest) struct Cell<'a> {
    pub(in crate::ingest) text: Cow<'a, str>,
    pub(in crate::ingest) form: Form,
}

/// What is known about a cell besides its text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::ingest) enum Form {
    #[default]
    Plain,
    Quoted,
    /// It is text, also if it looks like a number.
    Text,
    /// It is a word that stands for null.
    NullWord,
    /// It is this number, in a column of numbers.
    Number(ShortNumber),
}

impl Cell<'_> {
    /// Returns the text, which is empty for null.
    #[inline]
    pub(in crate::ingest) fn value(&self) -> &str {
        if matches!(self.form, Form::NullWord) { "" } else { &self.text }
    }

    /// Returns the number, if it was parsed already.
    #[inline]
    pub(in crate::ingest) fn short_number(&self) -> Option<ShortNumber> {
        if let Form::Number(number) = self.form { Some(number) } else { None }
    }

    #[inline]
    pub(in crate::ingest) fn is_blank(&self) -> bool {
        self.text.trim_ascii().is_empty()
    }
}

/// The rows of a text that a [`RowCutter`](crate::ingest::bytes::RowCutter) has checked, without empty lines.
pub(in crate::ingest) struct Rows<'a> {
    text: &'a str,
    /// The byte after the text, if it is not UTF-8.
    invalid: Option<u8>,
    dialect: Dialect,
    /// The delimiters and line ends.
    marks: Marks,
    at: usize,
    line: u64,
    row_start: usize,
    /// The cells of the current row.
    pub(in crate::ingest) cells: Vec<Cell<'a>>,
}

impl<'a> Rows<'a> {
    pub(in crate::ingest) fn new(bytes: &'a [u8], line: u64, dialect: Dialect) -> Self {
        let text = str::from_utf8(bytes)
            .unwrap_or_else(|_| bytes.utf8_chunks().next().map_or_default(|chunk| chunk.valid()));
        let invalid = bytes.get(text.len()).copied();
        let marks = Marks::of(text.as_bytes(), dialect.delimiter.byte());
        Self { text, invalid, dialect, marks, at: 0, line, row_start: 0, cells: Vec::new() }
    }

    /// Reads the next row and returns its line.
    pub(in crate::ingest) fn advance(&mut self) -> Option<u64> {
        self.skip_line_ends();
        if self.at == self.text.len() && self.invalid.is_none() {
            return None;
        }
        let line = self.line;
        self.row_start = self.at;
        self.cells.clear();
        let Dialect { delimiter, has_quotes, trims, .. } = self.dialect;
        loop {
            if (has_quotes && self.byte() == Some(b'"')) || (trims && self.byte() == Some(b' ')) {
                self.push_cell();
            } else {
                self.push_plain_cells();
            }
            if self.byte() != Some(delimiter.byte()) {
                return Some(line);
            }
            self.at += 1;
        }
    }

    /// Reads a cell without quotes, and all such cells that follow it in the row.
    #[inline]
    fn push_plain_cells(&mut self) {
        // All this stays in registers, so that no cell waits for the one before it.
        let (text, delimiter, trims) = (self.text, self.dialect.delimiter.byte(), self.dialect.trims);
        let (mut start, mut window, mut marks) = (self.at, self.at, self.marks.window(self.at));
        self.at = loop {
            while marks == 0 {
                window += WINDOW;
                marks = self.marks.window(window);
            }
            let end = window + marks.trailing_zeros() as usize;
            marks &= marks - 1;
            let cell = if trims { trimmed(&text[start..end]) } else { &text[start..end] };
            self.cells.push(Cell { text: Cow::Borrowed(cell), form: Form::Plain });
            match text.as_bytes()[end..] {
                [mark, next, ..] if mark == delimiter && next != b'"' && next != b' ' => start = end + 1,
                _ => break end,
            }
        };
    }

    /// Runs [`Rows::advance`], and refuses a row that is not UTF-8. `column` names the column at a position.
    pub(in crate::ingest) fn next<'c>(
        &mut self,
        source: &Source,
        column: impl Fn(usize) -> Option<&'c str>,
    ) -> Result<Option<u64>, InputError> {
        let Some(line) = self.advance() else { return Ok(None) };
        match self.invalid {
            Some(byte) if self.at == self.text.len() => {
                Err(self.not_text(source, line, byte, column(self.cells.len() - 1)))
            }
            _ => Ok(Some(line)),
        }
    }

    /// Returns the current row as the file has it.
    pub(in crate::ingest) fn written(&self) -> &'a str {
        &self.text[self.row_start..self.at]
    }

    /// Returns the line on which the current row ends.
    pub(in crate::ingest) fn last_line(&self) -> u64 {
        self.line
    }

    fn byte(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn skip_line_ends(&mut self) {
        let mut returns = 0;
        loop {
            match self.byte() {
                Some(b'\r') => returns += 1,
                Some(b'\n') => (self.line, returns) = (self.line + 1, 0),
                _ => break,
            }
            self.at += 1;
        }
        self.line += returns;
    }

    fn skip_spaces(&mut self) {
        while self.dialect.trims && self.byte() == Some(b' ') {
            self.at += 1;
        }
    }

    /// Reads a cell that may have quotes or spaces around it.
    #[inline(never)]
    fn push_cell(&mut self) {
        self.skip_spaces();
        let cell = if self.dialect.has_quotes && self.byte() == Some(b'"') {
            self.quoted()
        } else {
            let text = &self.text[self.at..self.marks.next(self.at)];
            self.at += text.len();
            let text = if self.dialect.trims { text.trim() } else { text };
            Cell { text: Cow::Borrowed(text), form: Form::Plain }
        };
        self.cells.push(cell);
    }

    fn quoted(&mut self) -> Cell<'a> {
        let rest = &self.text[self.at + 1..];
        let (bytes, mut end, mut has_quotes) = (rest.as_bytes(), 0, false);
        loop {
            end += memchr::memchr2(b'"', b'\n', &bytes[end..]).unwrap_or(bytes.len() - end);
            match bytes[end..] {
                [b'\n', ..] => (self.line, end) = (self.line + u64::from(!self.dialect.is_sheet), end + 1),
                [b'"', b'"', ..] => (has_quotes, end) = (true, end + 2),
                _ => break,
            }
        }
        self.at = self.text.len().min(self.at + end + 2);
        self.skip_spaces();
        // The quotes in the text of a sheet are not the user's.
        let text =
            if self.dialect.is_sheet && self.dialect.trims { rest[..end].trim() } else { &rest[..end] };
        let text = if has_quotes { text.replace("\"\"", "\"").into() } else { text.into() };
        Cell { text, form: Form::Quoted }
    }

    #[cold]
    fn not_text(&self, source: &Source, line: u64, byte: u8, column: Option<&str>) -> InputError {
        let before = shown(self.cells.last().map_or("", |cell| &cell.text));
        let fault = match source.encoding().map(Encoding::name) {
            None | Some("UTF-8") => Fault::value("UTF-8", format!("byte 0x{byte:02x} after {before}")),
            Some(encoding) => Fault::value(encoding, format!("other bytes after {before}")),
        };
        let error = source.error(line, column.into_iter().fold(fault, Fault::within));
        if source.encoding().is_some() {
            return error;
        }
        error.advising(name_the_encoding())
    }
}

pub(in crate::ingest) fn name_the_encoding() -> Message {
    Message::new("save the file as UTF-8, or name its encoding: ") + Advice::Encoding("NAME".to_owned())
}

/// Returns the advice for a quote in the wrong place.
pub(in crate::ingest) fn if_plain_quotes() -> Message {
    Message::new("if quotes are ordinary characters in this file, ") + Advice::NoQuotes
}

/// Removes the whitespace around a cell. Most cells begin and end with a visible character of ASCII.
#[inline(always)]
fn trimmed(cell: &str) -> &str {
    match cell.as_bytes() {
        [] | [b'!'..=b'~'] | [b'!'..=b'~', .., b'!'..=b'~'] => cell,
        _ => cell.trim(),
    }
}

/// Runs `each` on all rows of a chunk without a header.
pub(in crate::ingest) fn for_each_row(
    source: &Source,
    chunk: &Chunk,
    mut each: impl FnMut(&[Cell<'_>]) -> Result<(), Fault>,
) -> Result<(), InputError> {
    let mut rows = Rows::new(&chunk.bytes, chunk.first_line, Dialect::KEYS);
    while let Some(line) = rows.next(source, |_| None)? {
        each(&rows.cells).map_err(|fault| source.error(line, fault))?;
    }
    Ok(())
}

/// Returns bytes as text.
pub(in crate::ingest) fn utf8(bytes: &[u8]) -> Result<&str, Fault> {
    str::from_utf8(bytes).map_err(|error| {
        let valid = String::from_utf8_lossy(&bytes[..error.valid_up_to()]);
        Fault::value("UTF-8", format!("byte 0x{:02x} after {}", bytes[error.valid_up_to()], shown(&valid)))
    })
}
