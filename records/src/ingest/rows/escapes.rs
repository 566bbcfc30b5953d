//! The backslash escapes in the text files of PostgreSQL and similar databases.

use super::{Cell, Form};
use crate::ingest::bytes::{Fault, shown};

/// The cell that stands for null.
pub(in crate::ingest) const NULL: &str = "\\N";

/// Replaces the escapes of a cell by their characters. Refuses a letter that is no escape, because its backslash would be lost.
pub(in crate::ingest) fn decode(cell: &mut Cell<'_>) -> Result<(), Fault> {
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
