//! Explains a row that does not fit the header: a comment, a footer, or an escaped delimiter.

use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::header_faults::if_no_header;
use super::lines::scan;
use super::stray_rows::comment_prefix;
use crate::ingest::{InputError, Source};

/// The largest number of lines with content in a footer.
const FOOTER_LINES: usize = 20;

/// Adds the option that would read the line of an error, if the file shows one. No other reader of `source` may be open.
pub(in crate::ingest) fn explain_row(source: &Source, header: &Header, error: InputError) -> InputError {
    let plain = if let InputError::Advised { error, .. } = &error { &**error } else { &error };
    let cause = match plain {
        InputError::Value { line, field, .. } if field == "(record)" => cause(source, header, *line),
        InputError::Syntax { line, .. } => cause(source, header, *line),
        _ => None,
    };
    match (cause, error) {
        (None, error) => error,
        (Some(cause), InputError::Advised { error, advice }) => error.advising(cause + "; " + advice),
        (Some(cause), error) => error.advising(cause),
    }
}

fn cause(source: &Source, header: &Header, first: u64) -> Option<Message> {
    let (mut lines, mut last) = (Vec::new(), first);
    let scanned = scan(source, |line| {
        if line.number >= first {
            lines.push(String::from_utf8_lossy(&line.text).into_owned());
            last = line.number;
        }
        if lines.len() > FOOTER_LINES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    let (line, delimiter) = (lines.first()?, char::from(header.dialect.delimiter.byte()));
    if let Some(prefix) = comment_prefix(line.trim_start_matches('"')) {
        return Some(Message::new("if the line is a comment, ") + Advice::Comment(prefix.to_owned()));
    }
    let is_escape =
        |(at, _)| line[at + 1..].chars().next().is_none_or(|next| next == delimiter || next == '"');
    if !header.dialect.has_escapes && !header.dialect.is_sheet && line.match_indices('\\').any(is_escape) {
        return Some(Message::new("if backslashes escape characters in this file, ") + Advice::Escapes);
    }
    let lacks = |key: &String| header.names().all(|name| name != key);
    if !header.has_given_names && source.table().expected.key.iter().any(lacks) {
        return Some(if_no_header());
    }
    let is_no_record = |line: &String| {
        let cells = line.split(delimiter).count();
        let is_prose = line.split(delimiter).next().is_some_and(|cell| cell.trim().contains(' '));
        cells < header.width() || (is_prose && cells > header.width())
    };
    (scanned.is_ok() && lines.len() <= FOOTER_LINES && lines.iter().all(is_no_record))
        .then(|| Message::new("if a footer begins here, ") + Advice::SkipFooter(last - first + 1))
}
