//! The backslash escapes in the text files of PostgreSQL and similar databases.

use hollowcast::advice::{Advice, Message};

use super::Dialect;
use super::escape_style::EscapeStyle;
use super::rows::{Cell, Form};
use super::survey::Sample;
use crate::ingest::error::shown;
use crate::ingest::{Fault, Source};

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
    /// Whether a cell in quotes has a backslash.
    has_quoted: bool,
}

impl Backslashes {
    pub(super) fn add(&mut self, line: u64, cells: &[Cell<'_>]) {
        self.has_quoted |= cells.iter().any(|cell| cell.form == Form::Quoted && cell.text.contains('\\'));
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
        self.has_quoted |= later.has_quoted;
        self.has_plain |= later.has_plain;
    }

    /// Returns a note if the file seems to have other escapes than those of `dialect`.
    pub(super) fn note(&self, source: &Source, dialect: Dialect) -> Option<Message> {
        let file = source.name();
        if let Some(style) =
            (self.has_quoted || dialect.has_escapes).then(|| EscapeStyle::of(source, dialect)).flatten()
        {
            let facts = match dialect.has_escapes {
                true => format!("{file}:{}: a backslash outside quotes is decoded; ", style.plain_backslash?),
                false => format!(
                    "{file}:{}: the backslashes inside quotes stay; ",
                    style.doubled_backslash.or(style.escaped_quote)?
                ),
            };
            return Some(
                Message::new(facts) + style.advice() + if dialect.has_escapes { " instead" } else { "" },
            );
        }
        let Sample { line, text } = self.first.as_ref().filter(|_| !self.has_plain)?;
        let facts = format!("{file}:{line}: the backslashes in cells such as {} stay; ", shown(text));
        Some(Message::new(facts) + "if they are the escapes of a database, " + Advice::Escapes)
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
