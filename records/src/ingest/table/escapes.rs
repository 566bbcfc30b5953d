//! The backslash escapes in the text files of PostgreSQL and similar databases.

use super::rows::{Cell, Form};
use super::survey::Sample;
use crate::ingest::Fault;
use crate::ingest::error::shown;

/// The cell that stands for null.
pub(super) const NULL: &str = "\\N";

/// Replaces the escapes of a cell by their characters. Refuses a letter that is no escape, because its backslash would be lost.
pub(super) fn decode(cell: &mut Cell<'_>) -> Result<(), Fault> {
    if cell.text == NULL {
        *cell = Cell { text: "".into(), form: Form::NullWord };
    } else if cell.text.contains('\\') {
        let invalid = || Fault::value(r"only escapes such as \\, \t and \n", shown(&cell.text));
        cell.text = decoded(cell.text.as_bytes()).ok_or_else(invalid)?.into();
    }
    Ok(())
}

fn decoded(mut rest: &[u8]) -> Option<String> {
    let number = |digits: &[u8], radix| u8::from_str_radix(str::from_utf8(digits).ok()?, radix).ok();
    let mut bytes = Vec::with_capacity(rest.len());
    while let Some(at) = memchr::memchr(b'\\', rest) {
        bytes.extend_from_slice(&rest[..at]);
        rest = &rest[at + 1..];
        let (byte, length) = match rest {
            [b'0'..=b'3', b'0'..=b'7', b'0'..=b'7', ..] => (number(&rest[..3], 8)?, 3),
            [b'x', high, _, ..] if high.is_ascii_hexdigit() => (number(&rest[1..3], 16)?, 3),
            _ => (*b"\\\x08\x0c\n\r\t\x0b\0\x1a".get(memchr::memchr(*rest.first()?, b"\\bfnrtv0Z")?)?, 1),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
    bytes.extend_from_slice(rest);
    String::from_utf8(bytes).ok()
}

/// The backslashes of a table that is read without escapes.
#[derive(Debug, Default)]
pub(super) struct Backslashes {
    first: Option<Sample>,
    /// Whether a backslash is no escape, as in `C:\data`. Then no database has written the file.
    has_plain: bool,
}

impl Backslashes {
    pub(super) fn add(&mut self, line: u64, cells: &[Cell<'_>]) {
        for text in cells.iter().map(Cell::value).filter(|text| text.contains('\\')) {
            // JSON has escapes of its own.
            if self.has_plain || (text.starts_with(['{', '[']) && !text.contains(r"\\")) {
                continue;
            }
            self.has_plain = text != NULL && !has_only_escapes(text.as_bytes());
            self.first.get_or_insert_with(|| Sample::new(line, text));
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        self.first = self.first.take().or(later.first);
        self.has_plain |= later.has_plain;
    }

    /// Returns the first cell with a backslash, if all backslashes are escapes.
    pub(super) fn escaped(&self) -> Option<&Sample> {
        self.first.as_ref().filter(|_| !self.has_plain)
    }
}

fn has_only_escapes(mut rest: &[u8]) -> bool {
    if matches!(rest, [b'A'..=b'Z', b':', b'\\', next, ..] if *next != b'\\') {
        return false;
    }
    while let Some(at) = memchr::memchr(b'\\', rest) {
        match &rest[at + 1..] {
            [b'\\' | b't' | b'n' | b'r' | b'"' | b',' | b'|', after @ ..] => rest = after,
            _ => return false,
        }
    }
    true
}
