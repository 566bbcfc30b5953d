//! Explains a row that does not fit the header: a comment, a footer, or an escaped delimiter.

use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::escape_style::EscapeStyle;
use super::footer::{LineKind, cells_of};
use super::header_faults::if_no_header;
use super::inline_comments::InlineComments;
use super::lines::scan;
use super::preamble::comment_prefix;
use super::short_rows::ShortRows;
use crate::ingest::{InputError, Source};

/// The largest number of lines with content in a footer.
const FOOTER_LINES: usize = 20;

/// Replaces the general advice of an error by the cause that the file shows, if it shows one. No other reader of `source` may be open.
pub(in crate::ingest) fn explain_row(source: &Source, header: &Header, error: InputError) -> InputError {
    let (plain, general) = match error {
        InputError::Advised { error, advice } => (*error, Some(advice)),
        plain => (plain, None),
    };
    let cause = match &plain {
        InputError::Value { line, field, .. } if field == "(record)" => {
            cause(source, header, *line, general.as_ref())
        }
        InputError::Syntax { line, .. } => cause(source, header, *line, general.as_ref()),
        _ => None,
    };
    cause.or(general).into_iter().fold(plain, InputError::advising)
}

fn cause(source: &Source, header: &Header, first: u64, general: Option<&Message>) -> Option<Message> {
    let delimiter = char::from(header.dialect.delimiter.byte());
    let (mut lines, mut last, mut has_quoted_cells) = (Vec::new(), first, false);
    let scanned = scan(source, |line| {
        let text = String::from_utf8_lossy(&line.text);
        has_quoted_cells = has_quoted_cells
            || text
                .split(delimiter)
                .any(|cell| cell.len() > 1 && cell.starts_with('"') && cell.ends_with('"'));
        if line.number >= first {
            lines.push(text.into_owned());
            last = line.number;
        }
        if lines.len() > FOOTER_LINES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    let (line, options) = (lines.first()?, &source.table().options);
    let advises = |advice: Advice| general.is_some_and(|general| general.advice().any(|it| *it == advice));
    let and_general =
        |cause: Message| general.iter().fold(cause, |cause, general| cause + "; " + (*general).clone());
    if let Some(prefix) = comment_prefix(line.trim_start_matches('"')) {
        // In a table of colours, all rows begin with the mark.
        let is_usual = header.first_record.as_ref().is_some_and(|it| it.0 < first)
            && header.first_cells.first().is_some_and(|it| it.starts_with(prefix));
        if !is_usual || line.starts_with(&format!("{prefix} ")) {
            return Some(Message::new("if the line is a comment, ") + Advice::Comment(prefix.to_owned()));
        }
    }
    let may_have_comment = !options.inline_comments && !advises(Advice::ShortRows);
    if let Some(advice) =
        InlineComments::of(source).filter(|_| may_have_comment).and_then(|it| it.advice(line))
    {
        return Some(advice);
    }
    if let Some(advice) = escapes(source, header, (first, line), advises(Advice::ShortRows)) {
        return Some(advice);
    }
    let lacks = |key: &String| header.names().all(|name| name != key);
    if !header.has_given_names && source.table().expected.key.iter().any(lacks) {
        return Some(and_general(if_no_header()));
    }
    let footer = Message::new("if a footer begins here, ") + Advice::SkipFooter(last - first + 1);
    let is_end = scanned.is_ok() && lines.len() <= FOOTER_LINES;
    let has_text = |line: &String| line.split(delimiter).next().is_some_and(|cell| cell.trim().contains(' '));
    let is_misfit = |line: &String| match cells_of(header, line).len() {
        cells if cells > header.width() => has_text(line),
        cells => cells < header.width(),
    };
    let kinds = || lines.iter().map(|line| LineKind::of(header, line));
    match kinds().max().filter(|_| is_end) {
        Some(LineKind::Footer) => Some(footer),
        Some(LineKind::Unclear) if lines.iter().all(is_misfit) => Some(match general {
            // On its own, the option for short rows would make records of the lines that clearly are none.
            _ if advises(Advice::ShortRows) && kinds().any(|kind| kind == LineKind::Footer) => {
                footer + "; if it begins later, skip fewer lines, and also " + Advice::ShortRows
            }
            // The advice that drops nothing comes first.
            Some(general) => general.clone() + "; " + footer,
            None => Message::new("if it is a record, correct it; ") + footer,
        }),
        _ if advises(Advice::ShortRows) => {
            ShortRows::of(source, header).and_then(|it| it.advice(source)).ok()
        }
        // Without quotes, the quoted cells would keep theirs.
        _ if advises(Advice::NoQuotes) && has_quoted_cells && !header.may_lack_quotes() => {
            Some("put the whole cell in double quotes, and write each one inside it twice".into())
        }
        _ => None,
    }
}

/// Advises the escapes that would read a line.
fn escapes(source: &Source, header: &Header, (number, line): (u64, &str), is_short: bool) -> Option<Message> {
    let dialect = header.dialect;
    if dialect.has_escapes || dialect.has_quoted_escapes || dialect.is_sheet {
        return None;
    }
    // An escaped quote at the end of a cell causes an error only in a later line.
    let is_cause = |style: &EscapeStyle| style.escaped_quote.is_some_and(|first| first <= number);
    if let Some(style) = EscapeStyle::of(source, dialect).filter(is_cause) {
        return Some(style.advice());
    }
    let is_escape = |(at, _)| {
        line[at + 1..]
            .bytes()
            .next()
            .is_none_or(|next| next == b'"' || (next == dialect.delimiter.byte() && !is_short))
    };
    line.match_indices('\\')
        .any(is_escape)
        .then(|| Message::new("if backslashes escape characters in this file, ") + Advice::Escapes)
}
