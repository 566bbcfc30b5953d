//! Reads CSV.
//!
//! The syntax is that of RFC 4180 with any delimiter; rows end with `\n` or `\r\n`. Errors that the `csv` crate ignores are refused here: rows that are shorter or longer than
//! the header, text after a closing quote, an unclosed quote, and rows that end with a carriage return alone. An empty cell is null, quoted or not.

use std::io::Read;

use csv::ByteRecord;

use super::chunks::{Chunk, ChunkReader};
use super::delimiter::Delimiter;
use super::error::{Fault, InputError, shown};
use super::json_lines::Number;
use super::source::Source;

/// The first row, with the names of the columns.
#[derive(Debug, Default)]
pub(super) struct Header {
    /// Names of the columns. Empty for an empty file.
    pub(super) columns: Vec<String>,
    /// Line of the header.
    pub(super) line: u64,
}

impl Header {
    /// Reads the header of a source. Refuses duplicate names and invalid UTF-8.
    pub(super) fn read(source: &Source) -> Result<Self, InputError> {
        let mut reader = ChunkReader::new(source, &|_| {})?;
        let mut chunk = Chunk::default();
        while reader.next(&mut chunk)? {
            let mut rows = Rows::new(&chunk, source.delimiter()?);
            if let Some((line, row)) = rows.next(source)? {
                return Self::from_row(line, row).map_err(|fault| source.error(line, fault));
            }
        }
        Ok(Self::default())
    }

    fn from_row(line: u64, row: &ByteRecord) -> Result<Self, Fault> {
        let columns = row.iter().map(|cell| utf8(cell).map(str::to_owned)).collect::<Result<_, _>>()?;
        let header = Self { columns, line };
        header.refuse_duplicates()?;
        Ok(header)
    }

    /// Runs `each` on the rows of a chunk after the header, with their lines.
    pub(super) fn for_each_row(
        &self,
        source: &Source,
        chunk: &Chunk,
        mut each: impl FnMut(u64, &ByteRecord) -> Result<(), Fault>,
    ) -> Result<(), InputError> {
        for_each_row(source, chunk, |line, row| {
            // Two rows never begin on the same line.
            if line <= self.line {
                return Ok(());
            }
            self.refuse_other_length(row)?;
            each(line, row)
        })
    }

    fn refuse_duplicates(&self) -> Result<(), Fault> {
        let mut known = std::collections::HashSet::new();
        match self.columns.iter().find(|column| !known.insert(column.as_str())) {
            Some(column) if column.is_empty() => Err(Fault::value(
                "the names of the columns",
                "several empty cells: remove titles above the header, and unused columns",
            )),
            Some(column) => Err(Fault::value("distinct column names", "this name twice").within(column)),
            None => Ok(()),
        }
    }

    fn refuse_other_length(&self, row: &ByteRecord) -> Result<(), Fault> {
        if row.len() == self.columns.len() {
            return Ok(());
        }
        let (expected, found) = (self.columns.len(), row.len());
        Err(Fault::value(format!("{expected} cells, one for each column"), format!("{found}")))
    }
}

/// Runs `each` on all rows of a chunk, with their lines.
pub(super) fn for_each_row(
    source: &Source,
    chunk: &Chunk,
    mut each: impl FnMut(u64, &ByteRecord) -> Result<(), Fault>,
) -> Result<(), InputError> {
    let mut rows = Rows::new(chunk, source.delimiter()?);
    while let Some((line, row)) = rows.next(source)? {
        each(line, row).map_err(|fault| source.error(line, fault))?;
    }
    Ok(())
}

/// The input of the `csv` reader begins with this byte, because the reader would remove a byte order mark at the beginning of a chunk.
const PREFIX: &[u8] = b"\n";

/// The rows of a chunk without empty lines.
struct Rows<'a> {
    chunk: &'a Chunk,
    reader: csv::Reader<std::io::Chain<&'static [u8], &'a [u8]>>,
    row: ByteRecord,
}

impl<'a> Rows<'a> {
    fn new(chunk: &'a Chunk, delimiter: Delimiter) -> Self {
        let input = PREFIX.chain(chunk.bytes.as_slice());
        let reader = csv::ReaderBuilder::new()
            .delimiter(delimiter.byte())
            .has_headers(false)
            .flexible(true)
            .from_reader(input);
        Self { chunk, reader, row: ByteRecord::new() }
    }

    fn next(&mut self, source: &Source) -> Result<Option<(u64, &ByteRecord)>, InputError> {
        let has_row = self.reader.read_byte_record(&mut self.row);
        let has_row = has_row.map_err(|error| source.read_error(self.chunk.first_line - 1, error.into()))?;
        Ok(has_row.then(|| (self.line(), &self.row)))
    }

    /// Returns the line of the file on which the row begins. The position of the reader may be before empty lines that it skipped.
    fn line(&self) -> u64 {
        let position = self.row.position().expect("a row has a position after it was read");
        let at = position.byte() as usize;
        let skipped = PREFIX.iter().chain(&self.chunk.bytes).skip(at);
        let line_ends =
            skipped.take_while(|byte| matches!(byte, b'\r' | b'\n')).filter(|byte| **byte == b'\n');
        self.chunk.first_line + position.line() + line_ends.count() as u64 - 2
    }
}

/// The type of a cell by its text alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CellKind {
    Null,
    Bool,
    Integer { negative: bool, magnitude: u64 },
    Float,
    Text,
}

impl CellKind {
    /// Detects the type of a cell. Numbers have the syntax of JSON, so `01234` and `+1` are text. Numbers that are out of range are text too.
    pub(super) fn of(cell: &str) -> Self {
        match cell.as_bytes() {
            [] => Self::Null,
            b"true" | b"True" | b"TRUE" | b"false" | b"False" | b"FALSE" => Self::Bool,
            [b'-' | b'0'..=b'9', ..] => Number::parse(cell).map_or(Self::Text, Self::of_number),
            _ => Self::Text,
        }
    }

    fn of_number(number: Number<'_>) -> Self {
        match number.integer() {
            Some(integer) => Self::Integer { negative: integer.negative, magnitude: integer.magnitude },
            None if number.is_integer() || number.float64().is_none() => Self::Text,
            None => Self::Float,
        }
    }
}

/// Returns a cell as text.
pub(super) fn utf8(cell: &[u8]) -> Result<&str, Fault> {
    std::str::from_utf8(cell).map_err(|error| {
        let valid = String::from_utf8_lossy(&cell[..error.valid_up_to()]);
        let found = format!("byte 0x{:02x} after {}", cell[error.valid_up_to()], shown(&valid));
        Fault::value("UTF-8", found + ": save the file as \"CSV UTF-8\", or convert it with `iconv`")
    })
}

/// Finds the ends of rows: line breaks outside quotes.
#[derive(Debug)]
pub(super) struct RowCutter {
    delimiter: Delimiter,
    state: State,
    /// Current line, from 1.
    line: u64,
    /// Number of bytes of that line that were scanned.
    column: usize,
    /// Line of the last opening quote.
    quote_line: u64,
}

#[derive(Clone, Copy, Debug)]
enum State {
    CellStart,
    Plain,
    Quoted,
    /// After a quote in a quoted cell: the end of the cell, or the first half of an escaped quote.
    Closed,
    /// After a carriage return outside quotes.
    Return,
}

impl RowCutter {
    pub(super) fn new(delimiter: Delimiter) -> Self {
        Self { delimiter, state: State::CellStart, line: 1, column: 0, quote_line: 1 }
    }

    /// Scans the next bytes. Returns the end of the last complete row in them, and the line of a syntax error after it.
    pub(super) fn scan(&mut self, bytes: &[u8]) -> (Option<usize>, Option<(u64, Fault)>) {
        let (mut row_end, delimiter) = (None, self.delimiter.byte());
        for (at, byte) in bytes.iter().enumerate() {
            self.state = match (self.state, byte) {
                (State::Quoted, b'"') => State::Closed,
                (State::Quoted, b'\n') => {
                    self.line += 1;
                    State::Quoted
                }
                (State::Quoted, _) | (State::Closed, b'"') => State::Quoted,
                (State::CellStart, b'"') => {
                    self.quote_line = self.line;
                    State::Quoted
                }
                (_, b'\n') => {
                    self.line += 1;
                    row_end = Some(at + 1);
                    State::CellStart
                }
                (_, b'\r') => State::Return,
                (State::CellStart | State::Plain | State::Closed, _) if *byte == delimiter => {
                    State::CellStart
                }
                (State::CellStart | State::Plain, _) => State::Plain,
                (State::Closed | State::Return, other) => {
                    return (row_end, Some((self.line, self.stray(&bytes[..at], *other))));
                }
            };
        }
        self.column = self.column_after(bytes);
        (row_end, None)
    }

    /// Refuses a source that ends inside quotes.
    pub(super) fn finish(&self) -> Result<(), (u64, Fault)> {
        match self.state {
            State::Quoted => {
                let fault =
                    Fault::value("a closing quote for the one that opens here", "the end of the file");
                Err((self.quote_line, fault))
            }
            State::CellStart | State::Plain | State::Closed | State::Return => Ok(()),
        }
    }

    fn column_after(&self, bytes: &[u8]) -> usize {
        match memchr::memrchr(b'\n', bytes) {
            Some(line_end) => bytes.len() - line_end - 1,
            None => self.column + bytes.len(),
        }
    }

    #[cold]
    fn stray(&self, before: &[u8], found: u8) -> Fault {
        let (expected, place) = match self.state {
            State::Return => ("a line feed".to_owned(), "after a carriage return"),
            _ => (
                format!("{}, the end of the row, or a double quote written twice", self.delimiter),
                "after a closing quote",
            ),
        };
        let found = format!("{:?} {place}", char::from(found));
        Fault::syntax(self.column_after(before), expected, found)
    }
}
