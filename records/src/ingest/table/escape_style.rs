//! Tells Spark's backslashes, which escape only inside quotes, from those of databases, which escape everywhere.
//!
//! The wrong option would change cells, so the whole file is read before one is advised.

use std::io::{self, BufReader, Read};

use hollowcast::advice::{Advice, Message};

use super::{Dialect, above_footer, sifted};
use crate::ingest::Source;

/// What the backslashes of a file show if it is read as Spark writes it. Each number is the first such line.
#[derive(Default)]
pub(super) struct EscapeStyle {
    pub(super) escaped_quote: Option<u64>,
    /// Inside quotes.
    pub(super) doubled_backslash: Option<u64>,
    /// Outside quotes, before a letter or a digit, as in `docs\new`.
    pub(super) plain_backslash: Option<u64>,
    /// Any other backslash outside quotes, as in `\N` and `a\,b`.
    other_backslash: Option<u64>,
}

impl EscapeStyle {
    /// Returns `None` if Spark has not written the file. No other reader of `source` may be open.
    pub(super) fn of(source: &Source, dialect: Dialect) -> Option<Self> {
        if !dialect.has_quotes || dialect.is_sheet || dialect.has_quoted_escapes {
            return None;
        }
        let lines = Dialect { has_quotes: false, has_escapes: false, ..dialect };
        let mut text = above_footer(source, &|_| {}).ok()?;
        io::copy(&mut (&mut text).take(dialect.skipped_bytes), &mut io::sink()).ok()?;
        let text = BufReader::new(sifted(text, lines, &source.table().options));
        let mut bytes = text.bytes().map_while(Result::ok).peekable();
        let ends_cell = |byte: &u8| [dialect.delimiter.byte(), b'\r', b'\n'].contains(byte);
        let (mut style, mut line, mut is_quoted, mut is_first) =
            (Self::default(), dialect.first_line, false, true);
        while let Some(byte) = bytes.next() {
            match (byte, is_quoted) {
                (b'\n', _) => line += 1,
                (b'"', false) => is_quoted = is_first,
                (b'"', true) if bytes.peek().is_none_or(ends_cell) => is_quoted = false,
                (b'"', true) => return None,
                (b'\\', _) => {
                    let first = match (bytes.next_if(|next| !ends_cell(next)), is_quoted) {
                        (Some(b'"'), true) => &mut style.escaped_quote,
                        (Some(b'\\'), true) => &mut style.doubled_backslash,
                        (_, true) => return None,
                        (Some(b'N'), _) if is_first && bytes.peek().is_none_or(ends_cell) => {
                            &mut style.other_backslash
                        }
                        (None | Some(b'\\' | b'"'), _) => &mut style.other_backslash,
                        _ => &mut style.plain_backslash,
                    };
                    first.get_or_insert(line);
                }
                _ => {}
            }
            is_first = ends_cell(&byte) || (is_first && byte == b' ' && dialect.skips_spaces);
        }
        (!is_quoted && style.escaped_quote.or(style.doubled_backslash).is_some()).then_some(style)
    }

    pub(super) fn advice(&self) -> Message {
        let of_spark = Message::new("if backslashes escape only inside quotes, as in Spark's CSV, ")
            + Advice::QuotedEscapes;
        match (self.plain_backslash, self.other_backslash) {
            (None, Some(line)) => {
                let facts = format!("if the backslash outside quotes in line {line} is an escape too, ");
                Message::new(facts) + Advice::Escapes + "; " + of_spark
            }
            _ => of_spark,
        }
    }
}
