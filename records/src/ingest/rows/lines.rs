//! Reads a table line by line, without regard to its cells: for its footer, and to explain an error.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};
use std::ops::ControlFlow;

use super::Source;
use crate::ingest::bytes::{BytesRead, InputError};

/// Number of bytes that are kept of a line.
const KEPT_BYTES: usize = 4096;

/// A line, or a row of a sheet.
#[derive(Default)]
pub(in crate::ingest) struct Line {
    pub(in crate::ingest) number: u64,
    /// Number of bytes before it.
    pub(in crate::ingest) start: u64,
    /// Its first bytes.
    pub(in crate::ingest) text: Vec<u8>,
    /// Whether it has more than spaces and delimiters.
    has_content: bool,
}

/// Reads the text of a source up to its footer. There can be only one reader at a time.
pub(in crate::ingest) fn above_footer<'a>(
    source: &Source,
    bytes_read: &'a BytesRead<'a>,
) -> Result<Box<dyn Read + Send + 'a>, InputError> {
    let settings = source.table();
    if settings.options.skip_footer == 0 {
        return source.read_text(bytes_read);
    }
    let start = match settings.decided.footer_start.get() {
        Some(start) => *start,
        None => footer_start(source, settings.options.skip_footer)?,
    };
    Ok(Box::new(source.read_text(bytes_read)?.take(*settings.decided.footer_start.get_or_init(|| start))))
}

/// Returns the number of bytes before the last `count` lines. Empty lines at the end do not count.
fn footer_start(source: &Source, count: u64) -> Result<u64, InputError> {
    let mut footer = VecDeque::new();
    scan(source, |line| {
        footer.push_back((line.number, line.start));
        while footer.front().is_some_and(|(number, _)| line.number - number >= count) {
            footer.pop_front();
        }
        ControlFlow::Continue(())
    })?;
    Ok(footer.front().map_or(0, |(_, start)| *start))
}

/// Runs `each` on the lines that have content, until it breaks.
pub(in crate::ingest) fn scan(
    source: &Source,
    mut each: impl FnMut(&Line) -> ControlFlow<()>,
) -> Result<(), InputError> {
    let mut reader = BufReader::with_capacity(64 << 10, source.read_text(&|_| {})?);
    let mut line = Line { number: 1, ..Line::default() };
    let (mut position, mut returns, mut is_quoted) = (0, 0, false);
    // The line breaks in the texts of a sheet end no row.
    let quote = if source.is_workbook() { b'"' } else { b'\n' };
    loop {
        let rest = reader.fill_buf().map_err(|error| source.read_error(line.number - 1, error))?;
        let length = match rest.first().copied() {
            end @ (None | Some(b'\r' | b'\n')) if end.is_none() || !is_quoted => {
                if (line.has_content && each(&line).is_break()) || end.is_none() {
                    return Ok(());
                }
                returns = if end == Some(b'\r') { returns + 1 } else { 0 };
                line.number += u64::from(returns == 0);
                (line.start, line.has_content) = (position + 1, false);
                line.text.clear();
                1
            }
            first => {
                line.number += std::mem::take(&mut returns);
                is_quoted ^= quote == b'"' && first == Some(quote);
                let end = memchr::memchr3(b'\r', b'\n', quote, &rest[1..]).map_or(rest.len(), |at| at + 1);
                line.has_content |= rest[..end].iter().any(|byte| !b" \t,;|\"".contains(byte));
                line.text.extend_from_slice(&rest[..end.min(KEPT_BYTES - line.text.len())]);
                end
            }
        };
        reader.consume(length);
        position += length as u64;
    }
}
