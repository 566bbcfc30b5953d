//! Removes comments from the text of a table, and hides the escaped characters that would end a cell or a row.
//!
//! Only tables with these options pay for it. Each row keeps the number of its line.

use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::mem::take;

use super::{Dialect, TextOptions};

/// Returns the rows of `text` without comments, and with escapes that only the layer of rows has to know.
pub(in crate::ingest) fn sifted<'a>(
    text: Box<dyn Read + Send + 'a>,
    dialect: Dialect,
    options: &TextOptions,
) -> Box<dyn Read + Send + 'a> {
    let prefix = match options.comment.as_deref().unwrap_or_default() {
        "" if !dialect.has_escapes && !dialect.has_quoted_escapes => return text,
        prefix if dialect.is_sheet && !prefix.is_empty() => format!("\"{}", prefix.replace('"', "\"\"")),
        prefix => prefix.to_owned(),
    };
    let gap = (options.inline_comments && !dialect.is_sheet && !prefix.is_empty()).then(Gap::default);
    let sieve = Sieve { dialect, prefix: prefix.into_bytes(), state: ROW_START, waiting: None, lines: 0 };
    Box::new(Sifted { text: BufReader::with_capacity(64 << 10, text), sieve, gap, out: Cursor::default() })
}

struct Sifted<R> {
    text: R,
    sieve: Sieve,
    /// `None` unless comments may follow a value.
    gap: Option<Gap>,
    out: Cursor<Vec<u8>>,
}

impl<R: BufRead> Read for Sifted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.out.fill_buf()?.is_empty() {
            self.out.set_position(0);
            let (bytes, out) = (self.text.fill_buf()?, self.out.get_mut());
            out.clear();
            if bytes.is_empty() {
                if let Some(gap) = &mut self.gap {
                    gap.release(&mut self.sieve, out);
                }
                self.sieve.finish(out);
                break;
            }
            let length = bytes.len();
            match &mut self.gap {
                Some(gap) => bytes.iter().for_each(|byte| gap.add(*byte, &mut self.sieve, out)),
                None => bytes.iter().for_each(|byte| self.sieve.add(*byte, out)),
            }
            self.text.consume(length);
        }
        self.out.read(buffer)
    }
}

/// The largest number of spaces that are held back.
const MAX_SPACES: usize = 1024;

/// Holds back spaces, tabs and the first bytes of the prefix, until it is known whether a comment begins.
#[derive(Default)]
struct Gap {
    held: Vec<u8>,
    matched: usize,
}

impl Gap {
    fn add(&mut self, byte: u8, sieve: &mut Sieve, out: &mut Vec<u8>) {
        if !self.held.is_empty() && sieve.prefix[self.matched] == byte {
            self.held.push(byte);
            self.matched += 1;
            if self.matched == sieve.prefix.len() {
                *self = Self::default();
                sieve.finish(out);
                sieve.state = State::Comment { is_quoted: false };
            }
            return;
        }
        let is_space = matches!(byte, b' ' | b'\t');
        if !is_space || self.matched > 0 || self.held.len() == MAX_SPACES {
            self.release(sieve, out);
        }
        if is_space && sieve.state != State::Quoted && sieve.waiting != Some(b'\\') {
            self.held.push(byte);
        } else {
            sieve.add(byte, out);
        }
    }

    fn release(&mut self, sieve: &mut Sieve, out: &mut Vec<u8>) {
        self.matched = 0;
        self.held.drain(..).for_each(|byte| sieve.add(byte, out));
    }
}

struct Sieve {
    dialect: Dialect,
    /// Empty if there are no comments.
    prefix: Vec<u8>,
    state: State,
    /// A backslash or a carriage return, whose meaning depends on the next byte.
    waiting: Option<u8>,
    /// Number of escaped line breaks in the current row. They follow it as empty lines.
    lines: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The row so far has only spaces and the first bytes of the prefix, which are held back.
    Undecided {
        spaces: usize,
        matched: usize,
    },
    /// In a sheet, a comment is a row, whose texts may have line breaks.
    Comment {
        is_quoted: bool,
    },
    CellStart,
    Plain,
    Quoted,
    Closed,
}

const ROW_START: State = State::Undecided { spaces: 0, matched: 0 };

impl Sieve {
    #[inline]
    fn add(&mut self, byte: u8, out: &mut Vec<u8>) {
        match self.waiting.take() {
            Some(b'\\') => return self.escape(byte, out),
            // MySQL escapes only the second byte of a Windows line break in a text.
            Some(_) if byte == b'\\' => out.extend(b"\\r"),
            Some(waiting) => self.pass(waiting, out),
            None => {}
        }
        match self.state {
            State::Undecided { spaces, matched } if self.prefix.get(matched) == Some(&byte) => {
                self.state = match matched + 1 {
                    matched if matched < self.prefix.len() => State::Undecided { spaces, matched },
                    _ => State::Comment { is_quoted: self.dialect.is_sheet },
                };
            }
            State::Undecided { spaces, matched: 0 } if byte == b' ' && spaces < MAX_SPACES => {
                self.state = State::Undecided { spaces: spaces + 1, matched: 0 };
            }
            State::Comment { is_quoted: false } if matches!(byte, b'\r' | b'\n') => self.pass(byte, out),
            State::Comment { is_quoted } => {
                self.state =
                    State::Comment { is_quoted: is_quoted ^ (self.dialect.is_sheet && byte == b'"') };
            }
            _ => {
                self.begin_record(out);
                let is_quoted_escape =
                    byte == b'\\' && self.dialect.has_quoted_escapes && self.state == State::Quoted;
                if is_quoted_escape || (self.dialect.has_escapes && matches!(byte, b'\\' | b'\r')) {
                    self.waiting = Some(byte);
                } else {
                    self.pass(byte, out);
                }
            }
        }
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        self.begin_record(out);
        out.extend(self.waiting.take());
    }

    /// Releases the beginning of a row that is no comment.
    #[inline]
    fn begin_record(&mut self, out: &mut Vec<u8>) {
        if let State::Undecided { spaces, matched } = self.state {
            self.state = State::CellStart;
            (0..spaces).for_each(|_| self.pass(b' ', out));
            (0..matched).for_each(|at| self.pass(self.prefix[at], out));
        }
    }

    fn escape(&mut self, byte: u8, out: &mut Vec<u8>) {
        match byte {
            b'"' if self.dialect.has_quoted_escapes => out.extend(b"\"\""),
            b'\\' if self.dialect.has_quoted_escapes => out.push(byte),
            _ if self.dialect.has_quoted_escapes => out.extend([b'\\', byte]),
            b'\n' => {
                self.lines += 1;
                out.extend(b"\\n");
            }
            b'\\' | b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' | 0x80.. => out.extend([b'\\', byte]),
            _ => out.extend(format!("\\x{byte:02x}").bytes()),
        }
        if self.state != State::Quoted {
            self.state = State::Plain;
        }
    }

    /// Writes a byte of a record, and follows its quotes as the [`RowCutter`](super::RowCutter) does.
    #[inline]
    fn pass(&mut self, byte: u8, out: &mut Vec<u8>) {
        out.push(byte);
        self.state = match (self.state, byte) {
            (State::Quoted, b'"') => State::Closed,
            (State::Quoted, _) | (State::Closed, b'"') => State::Quoted,
            (State::CellStart, b'"') if self.dialect.has_quotes => State::Quoted,
            (_, b'\n') => {
                out.resize(out.len() + take(&mut self.lines), b'\n');
                ROW_START
            }
            (_, b'\r') => ROW_START,
            _ if byte == self.dialect.delimiter.byte() => State::CellStart,
            (State::CellStart, b' ') if self.dialect.trims => State::CellStart,
            _ => State::Plain,
        };
    }
}
