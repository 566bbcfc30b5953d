//! Finds a last row that differs from all others, as a trailer or a sum without a label does.

use std::collections::HashSet;
use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};
use hollowcast::schema::infer::{Shape, Side};

use super::Header;
use super::footer::cells_of;
use super::lines::{count_from, scan};
use super::survey::Survey;
use crate::ingest::{InputError, Source};

/// With fewer rows, any of them differs from the others.
const MIN_ROWS: u64 = 3;

/// Returns a note if only the last row has an empty cell or a text among numbers in some column, and its
/// first cell is unlike all above it. The note quotes no cell, because that may be omitted.
pub(super) fn note(source: &Source, header: &Header, survey: &Survey) -> Result<Option<Message>, InputError> {
    let (Some((first, _)), Some(last)) = (&header.first_record, survey.stray_rows.last_line) else {
        return Ok(None);
    };
    let is_only_last = |cells: &Side| cells.count == 1 && cells.first.line == last;
    let stands_out = |shape: &Shape| {
        is_only_last(&shape.null)
            || (is_only_last(&shape.text) && (shape.integer.seen() || shape.float.seen()))
    };
    if survey.records.side.count < MIN_ROWS
        || !survey.columns.iter().any(|column| stands_out(&column.shape))
        || begins_like_another_row(source, header, *first, last)?
    {
        return Ok(None);
    }
    let facts = format!(
        "{}:{last}: the last row counts as a record, but differs from all others; if it is a sum or a trailer, ",
        source.name()
    );
    Ok(Some(Message::new(facts) + Advice::SkipFooter(count_from(source, last)?)))
}

/// Whether the first cell of the line `last` has the same kinds of characters as that of an earlier record.
fn begins_like_another_row(
    source: &Source,
    header: &Header,
    first: u64,
    last: u64,
) -> Result<bool, InputError> {
    let (mut above, mut is_alike) = (HashSet::new(), true);
    scan(source, |line| {
        let text = String::from_utf8_lossy(&line.text);
        let cell = cells_of(header, &text).first().copied().unwrap_or_default();
        let kinds =
            [char::is_numeric, char::is_alphabetic, char::is_lowercase].map(|kind| cell.contains(kind));
        if line.number == last {
            is_alike = above.contains(&kinds);
        } else if line.number >= first {
            above.insert(kinds);
        }
        if line.number < last { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(is_alike)
}
