//! The advice on a first row that is no header, or may be none.

use std::collections::HashSet;
use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::expected::folded;
use super::lines::{cells_of, scan};
use super::preamble::{Preamble, comment_prefix, is_record};
use super::spelling::CellKind;
use super::survey::Seen;
use crate::ingest::error::shown;
use crate::ingest::headings::is_year;
use crate::ingest::{Fault, InputError, Source};

/// Returns the error for a table that does not begin with its header.
pub(super) fn refusal(source: &Source, preamble: &Preamble) -> InputError {
    let comment =
        preamble.comment.map(|it| Message::new("if it is a comment, ") + Advice::Comment(it.to_owned()));
    let skip = preamble.header.map(|line| {
        Message::new(format!(
            "they are in line {line}; move any records above it down, or if there are none, "
        )) + Advice::SkipLines(line - 1)
    });
    let advice = match (skip, comment) {
        (Some(skip), Some(comment)) => skip + "; or " + comment,
        (None, Some(comment)) if preamble.lacks_header => comment + "; " + if_no_header(),
        (Some(advice), None) | (None, Some(advice)) => advice,
        (None, None) if source.table().options.skip_lines == 0 => {
            Message::new("the header is missing, so ") + Advice::Names
        }
        (None, None) => {
            Message::new("if the header is among the skipped lines, skip fewer; ") + if_no_header()
        }
    };
    source
        .error(preamble.line, Fault::value("the names of the columns", shown(&preamble.text)))
        .advising(advice)
}

/// Warns of a header that may be the first record.
pub(super) fn note_on_header(source: &Source, header: &Header, columns: &[Seen]) -> Option<Message> {
    let expected = &source.table().expected;
    if header.has_given_names || header.first_record.is_none() {
        return None;
    }
    let is_series =
        |(at, cell): &(usize, &String)| header.name_at(*at).is_some_and(is_year) && !is_year(cell);
    let has_series = header.first_cells.iter().enumerate().filter(is_series).count() > 1;
    let is_value = |(at, cell): (usize, &String)| {
        header.name_at(at).is_some_and(|name| is_like(name, cell) && (at == 0 || !is_year(name)))
    };
    let is_heading = |(name, seen): (&String, &Seen)| {
        let has_values = seen.shape.integer.seen() || seen.shape.float.seen() || seen.shape.boolean.seen();
        let is_word = CellKind::of(name) == CellKind::Text;
        is_word && has_values && !seen.shape.text.seen()
    };
    // Among texts, only a name that the user knows tells a header from a record. A missing key is an error anyway.
    let is_known = !expected.key.is_empty() || expected.has_fields();
    let has_value = header.first_cells.iter().enumerate().any(is_value);
    let has_names = has_series || header.names().zip(columns).any(is_heading) || (is_known && !has_value);
    let is_new = expected.key.is_empty() && header.columns.iter().all(|column| column.kind.is_none());
    if has_names && !(is_new && is_record(header.names().take(1).map(String::as_str))) {
        return None;
    }
    let names = shown(&header.names().take(4).cloned().collect::<Vec<_>>().join(", "));
    let facts = format!(
        "{}:{}: the row {names} is taken for the header, and is no record; ",
        source.name(),
        header.line
    );
    Some(Message::new(facts) + if_no_header())
}

/// Warns of a skipped line that the given names replace, if it is a record or has the names in another order.
pub(super) fn note_on_replaced_header(
    source: &Source,
    header: &Header,
) -> Result<Option<Message>, InputError> {
    let (skipped, mut note) = (source.table().options.skip_lines, None);
    if !header.has_given_names || header.line > 0 || skipped == 0 {
        return Ok(None);
    }
    let names: Vec<_> = header.names().map(|name| folded(name)).collect();
    scan(source, |line| {
        let text = String::from_utf8_lossy(&line.text);
        let (cells, mut seen) = (cells_of(header.dialect, &text), HashSet::new());
        let positions = cells.iter().filter_map(|cell| names.iter().position(|name| *name == folded(cell)));
        let is_in_order = positions.filter(|at| seen.insert(*at)).is_sorted();
        let cited = || source.cite(line.number, "line", &[&header.plain_text(&text)]);
        if line.number <= skipped && !is_in_order {
            let remedy = "if the columns have moved, give the names in this order";
            note = Some(
                cited()
                    + " has the given names in another order, so values may get the wrong fields; "
                    + remedy,
            );
        } else if line.number == skipped
            && seen.is_empty()
            && cells.len() == header.width()
            && is_record(cells.into_iter())
        {
            note = Some(
                cited()
                    + " is skipped as the header, but looks like a record; if it is one, skip fewer lines",
            );
        }
        if line.number >= skipped { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    Ok(note.map(Message::new))
}

/// Whether a name and a cell below it are both numbers, dates, addresses or host names.
fn is_like(name: &str, cell: &str) -> bool {
    let is_numeric =
        |text: &str| text.contains(|it: char| it.is_ascii_digit()) && !text.contains(char::is_alphabetic);
    let is_address = |text: &str| {
        !text.contains(' ') && text.trim_end_matches('.').contains(['.', '@', ':']) && !is_numeric(text)
    };
    (is_numeric(name) && is_numeric(cell)) || (is_address(name) && is_address(cell))
}

/// Returns the advice for a header that may be a title.
pub(super) fn if_title(line: u64, title: &str) -> Message {
    if let Some(prefix) = comment_prefix(title) {
        return Message::new(format!("if {} in line {line} is a comment, ", shown(title)))
            + Advice::Comment(prefix.to_owned());
    }
    Message::new(format!("if {} in line {line} is a title, ", shown(title))) + Advice::SkipLines(line)
}

pub(super) fn if_no_header() -> Message {
    Message::new("if the header is missing, ") + Advice::Names
}
