//! Walks through JSON of any size, without keeping it.
//!
//! It checks the syntax of the arrays and objects that it enters or skips. In a value that it passes, such as a record
//! that is parsed later, it only matches brackets and quotes. `serde_json` can neither pause inside a document nor tell
//! the line of a value.

use std::io::{BufRead, BufReader, Read, Take};

use crate::ingest::bytes::{BytesRead, Fault, InputError};
use crate::ingest::rows::Source;
use crate::ingest::rows::json_lines::MAX_LINE;

/// Bounds the memory for a skipped value.
const MAX_DEPTH: usize = 1 << 16;

/// A position in a stream of JSON.
pub(super) struct Scanner<'a> {
    pub(super) source: &'a Source,
    text: BufReader<Take<Box<dyn Read + Send + 'a>>>,
    /// From 1.
    pub(super) line: u64,
    /// Number of bytes before the position in its line.
    pub(super) column: usize,
    /// The name of the current member, with its quotes and escapes.
    pub(super) written_name: Vec<u8>,
}

/// An array or object that the scanner has entered.
pub(super) struct Container {
    pub(super) is_object: bool,
    /// Number of entries so far, including the current one.
    pub(super) count: u64,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(source: &'a Source, bytes_read: &'a BytesRead<'a>) -> Result<Self, InputError> {
        let text =
            BufReader::with_capacity(source.chunk_bytes(), source.read_text(bytes_read)?.take(u64::MAX));
        Ok(Self { source, text, line: 1, column: 0, written_name: Vec::new() })
    }

    /// Lets the text of a new scanner end after so many bytes.
    pub(super) fn limited_to(mut self, bytes: u64) -> Self {
        self.text.get_mut().set_limit(bytes);
        self
    }

    pub(super) fn is_at_limit(&self) -> bool {
        self.text.get_ref().limit() == 0 && self.text.buffer().is_empty()
    }

    /// Skips whitespace, and returns the next byte.
    pub(super) fn peek(&mut self) -> Result<Option<u8>, InputError> {
        loop {
            let bytes = self.buffer()?;
            match bytes.iter().take_while(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n')).count() {
                0 => return Ok(bytes.first().copied()),
                spaces => self.advance(spaces),
            }
        }
    }

    /// Enters the next value, if it is an array or an object.
    pub(super) fn enter(&mut self) -> Result<Option<Container>, InputError> {
        let Some(bracket @ (b'{' | b'[')) = self.peek()? else { return Ok(None) };
        self.advance(1);
        Ok(Some(Container { is_object: bracket == b'{', count: 0 }))
    }

    /// Moves to the next value of the innermost container. Returns `false` after leaving it.
    pub(super) fn next_in(&mut self, container: &mut Container) -> Result<bool, InputError> {
        let (end, expected) = if container.is_object { (b'}', "`,` or `}`") } else { (b']', "`,` or `]`") };
        if self.take(end)? {
            return Ok(false);
        }
        if container.count > 0 && !self.take(b',')? {
            return Err(self.unexpected(expected));
        }
        container.count += 1;
        if container.is_object {
            if self.peek()? != Some(b'"') {
                return Err(self.unexpected("a member's name in double quotes"));
            }
            let mut name = std::mem::take(&mut self.written_name);
            name.clear();
            self.pass_value(Some(&mut name))?;
            self.written_name = name;
            if !self.take(b':')? {
                return Err(self.unexpected("`:`"));
            }
        }
        Ok(true)
    }

    /// Returns the name of the current member, or the index of the current element.
    pub(super) fn name_in(&self, container: &Container) -> String {
        match container.is_object {
            true => serde_json::from_slice(&self.written_name).unwrap_or_default(),
            false => (container.count - 1).to_string(),
        }
    }

    /// Moves past a value that nothing will parse. Its syntax counts, because a stray quote or bracket in it could
    /// swallow the records after it.
    pub(super) fn skip_value(&mut self) -> Result<(), InputError> {
        let mut open = Vec::new();
        loop {
            match self.enter()? {
                Some(_) if open.len() == MAX_DEPTH => return Err(self.unexpected("fewer levels of nesting")),
                Some(container) => open.push(container),
                None => self.pass_value(None)?,
            }
            loop {
                let Some(innermost) = open.last_mut() else { return Ok(()) };
                if self.next_in(innermost)? {
                    break;
                }
                open.pop();
            }
        }
    }

    /// Moves past the next value, and appends it to `copy`.
    pub(super) fn pass_value(&mut self, mut copy: Option<&mut Vec<u8>>) -> Result<(), InputError> {
        let is_word = match self.peek()? {
            Some(b'{' | b'[' | b'"') => false,
            Some(first) if is_in_word(first) => true,
            _ => return Err(self.unexpected("a value")),
        };
        let (line, mut nesting, mut copied) = (self.line, Nesting::default(), 0);
        loop {
            let bytes = self.buffer()?;
            let end = match is_word {
                _ if bytes.is_empty() => return Err(self.unexpected("the rest of a value")),
                true => bytes.iter().position(|byte| !is_in_word(*byte)),
                false => bytes.iter().position(|byte| nesting.ends_with(*byte)).map(|last| last + 1),
            };
            let length = end.unwrap_or(bytes.len());
            if let Some(copy) = &mut copy {
                copy.extend_from_slice(&bytes[..length]);
                copied += length;
            }
            self.advance(length);
            if copied > MAX_LINE {
                let file = self.source.name().to_owned();
                return Err(InputError::TooLong {
                    file,
                    line,
                    limit: MAX_LINE,
                    advice: ": split the record",
                });
            }
            if end.is_some() {
                return Ok(());
            }
        }
    }

    /// Returns a syntax error at the next byte.
    #[cold]
    pub(super) fn unexpected(&self, expected: &'static str) -> InputError {
        let found = match self.text.buffer().first() {
            None => "the end of the file".to_owned(),
            Some(byte) => crate::ingest::rows::json_objects::describe(*byte),
        };
        self.source.error(self.line, Fault::syntax(self.column, expected, found))
    }

    fn take(&mut self, byte: u8) -> Result<bool, InputError> {
        let is_next = self.peek()? == Some(byte);
        self.advance(usize::from(is_next));
        Ok(is_next)
    }

    fn buffer(&mut self) -> Result<&[u8], InputError> {
        self.text.fill_buf().map_err(|error| self.source.read_error(self.line - 1, error))
    }

    fn advance(&mut self, length: usize) {
        self.column += length;
        for at in memchr::memchr_iter(b'\n', &self.text.buffer()[..length]) {
            (self.line, self.column) = (self.line + 1, length - at - 1);
        }
        self.text.consume(length);
    }
}

/// Whether a byte can be a part of a number, a bool or null.
fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'+' | b'.')
}

/// Finds the end of a string, an array or an object.
#[derive(Default)]
struct Nesting {
    depth: u64,
    is_in_text: bool,
    is_escaped: bool,
}

impl Nesting {
    #[inline]
    fn ends_with(&mut self, byte: u8) -> bool {
        match (self.is_in_text, byte) {
            _ if self.is_escaped => self.is_escaped = false,
            (true, b'\\') => self.is_escaped = true,
            (_, b'"') => self.is_in_text = !self.is_in_text,
            (false, b'{' | b'[') => self.depth += 1,
            (false, b'}' | b']') => self.depth -= 1,
            _ => {}
        }
        self.depth == 0 && !self.is_in_text
    }
}
