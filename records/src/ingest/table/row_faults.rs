//! Explains a row that does not fit the header: a comment, a footer, or an escaped delimiter.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::escape_style::EscapeStyle;
use super::findings::Findings;
use super::header_faults::if_no_header;
use super::inline_comments::InlineComments;
use super::outline::Outline;
use crate::ingest::{InputError, Source};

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

/// Whether only the user can say what the rows that do not fit the header of a table are.
pub(crate) fn has_two_readings(source: &Source) -> bool {
    let Ok(header) = Header::read(source, source.expected()) else { return true };
    Outline::read(source, &header, 0)
        .map_or(true, |outline| Findings::of(source, &header, &outline).has_two_readings())
}

fn cause(source: &Source, header: &Header, line: u64, general: Option<&Message>) -> Option<Message> {
    let outline = Outline::read(source, header, line).ok()?;
    let findings = Findings::of(source, header, &outline);
    let text = &outline.rows.iter().find(|row| row.line >= line)?.text;
    let advises = |advice: Advice| general.is_some_and(|general| general.advice().any(|it| *it == advice));
    let is_short = advises(Advice::ShortRows);
    let inline_comment = || {
        InlineComments::of(source)
            .filter(|_| !source.table().options.inline_comments && !is_short)?
            .advice(text)
    };
    let no_header = || {
        let lacks = |key: &String| header.names().all(|name| name != key);
        (!header.has_given_names && source.expected().key.iter().any(lacks))
            .then(|| general.iter().fold(if_no_header(), |cause, general| cause + "; " + (*general).clone()))
    };
    // Without quotes, the quoted cells would keep theirs.
    let stray_quote = || {
        let mut cells =
            outline.rows.iter().flat_map(|row| row.text.split(char::from(header.dialect.delimiter.byte())));
        let has_quoted_cells = header.written.starts_with('"')
            || cells.any(|cell| cell.len() > 1 && cell.starts_with('"') && cell.ends_with('"'));
        (advises(Advice::NoQuotes) && has_quoted_cells && !header.may_lack_quotes())
            .then(|| "put the whole cell in double quotes, and write each one inside it twice".into())
    };
    findings
        .if_comment(line)
        .or_else(inline_comment)
        .or_else(|| escapes(source, header, (line, text), is_short))
        .or_else(no_header)
        .or_else(|| findings.readings(line, general))
        .or_else(stray_quote)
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
