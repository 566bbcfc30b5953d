//! Finds the objects in JSON that is not written as one object per line.
//!
//! The text consists of objects and arrays of objects. Only the syntax between the objects is checked here; each object goes to the parser of JSON lines.

use std::ops::Range;

use super::json_lines::COMMENT;
use crate::ingest::bytes::Fault;

/// What is expected in an array of records.
pub(in crate::ingest) const AN_OBJECT: &str = "an object for each record";

/// The place of an object.
#[derive(Clone, Debug, Default)]
pub(in crate::ingest) struct Object {
    /// Its bytes in its chunk.
    pub(in crate::ingest) bytes: Range<usize>,
    /// Its number in errors: the first line, but more than the number of the previous object. An array on a single line thus counts its records.
    pub(in crate::ingest) number: u64,
    pub(in crate::ingest) line: u64,
    /// Bytes before it in its first line.
    pub(in crate::ingest) column: usize,
    /// Number of bytes at its beginning that the file does not have there.
    pub(in crate::ingest) added: usize,
}

impl Object {
    /// Returns the line of a fault in `text`, the bytes of this object, and the fault with its position in that line.
    #[cold]
    pub(in crate::ingest) fn locate(&self, text: &[u8], mut fault: Fault) -> (u64, Fault) {
        let Fault::Syntax { at, .. } = &mut fault else { return (self.number, fault) };
        let before = &text[..*at];
        *at = memchr::memrchr(b'\n', before)
            .map_or((self.column + *at).saturating_sub(self.added), |line_end| *at - line_end - 1);
        (self.line + memchr::memchr_iter(b'\n', before).count() as u64, fault)
    }
}

/// The position between objects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Between {
    #[default]
    OutsideArray,
    AfterBracket,
    AfterElement,
    AfterComma,
}

/// The position in an object.
#[derive(Clone, Copy, Debug, Default)]
enum Within {
    #[default]
    Structure,
    Text,
    Escape,
}

/// Finds the ends of objects.
#[derive(Debug, Default)]
pub(in crate::ingest) struct ObjectCutter {
    between: Between,
    within: Within,
    /// Number of open braces.
    depth: usize,
    /// The object that began last.
    current: Object,
    /// Scanned line breaks.
    line_ends: u64,
    /// Scanned bytes of the current line.
    column: usize,
    /// Scanned bytes of the current chunk.
    offset: usize,
}

impl ObjectCutter {
    /// Scans the next bytes and adds the objects that end in them. Returns the end of the last one, where the next chunk begins, and the line of a syntax
    /// error after it.
    pub(in crate::ingest) fn scan(
        &mut self,
        bytes: &[u8],
        objects: &mut Vec<Object>,
    ) -> (Option<usize>, Option<(u64, Fault)>) {
        let seen = self.offset;
        let fault = bytes.iter().try_for_each(|byte| self.step(*byte, objects)).err();
        let Some(last) = objects.last() else { return (None, fault) };
        self.offset -= last.bytes.end;
        if self.depth > 0 {
            self.current.bytes.start -= last.bytes.end;
        }
        (Some(last.bytes.end - seen), fault)
    }

    /// Refuses a source that ends in an array. An incomplete object is added, because the parser can tell where its error is.
    pub(in crate::ingest) fn finish(&mut self, objects: &mut Vec<Object>) -> Result<(), (u64, Fault)> {
        if std::mem::take(&mut self.depth) > 0 {
            objects.push(self.ended_at(self.offset));
        } else if self.between != Between::OutsideArray {
            return Err(self.unexpected("the end of the file".to_owned()));
        }
        Ok(())
    }

    #[inline]
    fn step(&mut self, byte: u8, objects: &mut Vec<Object>) -> Result<(), (u64, Fault)> {
        if self.depth == 0 {
            self.step_between(byte)?;
        } else {
            self.step_within(byte);
            if self.depth == 0 {
                objects.push(self.ended_at(self.offset + 1));
            }
        }
        self.offset += 1;
        self.column += 1;
        if byte == b'\n' {
            (self.line_ends, self.column) = (self.line_ends + 1, 0);
        }
        Ok(())
    }

    #[inline]
    fn step_within(&mut self, byte: u8) {
        match (self.within, byte) {
            (Within::Structure, b'{') => self.depth += 1,
            (Within::Structure, b'}') => self.depth -= 1,
            (Within::Structure, b'"') | (Within::Escape, _) => self.within = Within::Text,
            (Within::Text, b'\\') => self.within = Within::Escape,
            (Within::Text, b'"') => self.within = Within::Structure,
            _ => {}
        }
    }

    fn step_between(&mut self, byte: u8) -> Result<(), (u64, Fault)> {
        self.between = match (self.between, byte) {
            (_, b' ' | b'\t' | b'\r' | b'\n') | (Between::OutsideArray, b'{') => self.between,
            (Between::OutsideArray, b'[') => Between::AfterBracket,
            (Between::AfterBracket | Between::AfterComma, b'{') => Between::AfterElement,
            (Between::AfterElement, b',') => Between::AfterComma,
            (Between::AfterBracket | Between::AfterElement, b']') => Between::OutsideArray,
            _ => return Err(self.unexpected(describe(byte))),
        };
        if byte == b'{' {
            let line = self.line_ends + 1;
            let number = line.max(self.current.number + 1);
            self.current =
                Object { bytes: self.offset..self.offset, number, line, column: self.column, added: 0 };
            self.depth = 1;
        }
        Ok(())
    }

    fn ended_at(&self, end: usize) -> Object {
        Object { bytes: self.current.bytes.start..end, ..self.current }
    }

    #[cold]
    fn unexpected(&self, found: String) -> (u64, Fault) {
        let expected = match self.between {
            Between::OutsideArray => "an object or an array of objects",
            Between::AfterBracket | Between::AfterComma => AN_OBJECT,
            Between::AfterElement => "`,` or `]`",
        };
        (self.line_ends + 1, Fault::syntax(self.column, expected, found))
    }
}

/// Describes an unexpected byte outside of strings.
pub(in crate::ingest) fn describe(byte: u8) -> String {
    match byte {
        b'/' => COMMENT.to_owned(),
        b'!'..=b'~' => format!("`{}`", char::from(byte)),
        _ => format!("byte 0x{byte:02x}"),
    }
}
