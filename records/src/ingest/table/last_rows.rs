//! Finds last rows that differ from those above them, as a trailer, a summary or a second table does.
//!
//! The notes quote no cell, because that may be omitted.

use std::collections::HashSet;
use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};
use hollowcast::schema::infer::Side;

use super::Header;
use super::footer::cells_of;
use super::lines::{count_from, scan};
use super::survey::Survey;
use crate::ingest::{InputError, Source};

/// A single row does not show what the records look like.
const MIN_ROWS_ABOVE: u64 = 2;

/// Returns a note if only the last row has an empty cell or a text among numbers in some column, and its
/// first cell is unlike all above it.
pub(super) fn note_on_last_row(
    source: &Source,
    header: &Header,
    survey: &Survey,
) -> Result<Option<Message>, InputError> {
    let Some(last) = survey.stray_rows.last_line else { return Ok(None) };
    if survey.records.side.count <= MIN_ROWS_ABOVE
        || !odd_cells(survey).any(|cells| cells.count == 1 && cells.first.line == last)
        || Comparison::of(source, header, last)?.begins_alike
    {
        return Ok(None);
    }
    let facts = format!(
        "{}:{last}: the last row counts as a record, but differs from all others; if it is a sum or a trailer, ",
        source.name()
    );
    Ok(Some(Message::new(facts) + Advice::SkipFooter(count_from(source, last)?)))
}

/// Returns a note on the row below the first empty line, if its first cell is unlike all above it. A label
/// looks like a key without digits, so for such a cell it is enough that the row is the first with an empty
/// cell or a text among numbers in some column.
pub(super) fn note_on_empty_line(
    source: &Source,
    header: &Header,
    survey: &Survey,
) -> Result<Option<Message>, InputError> {
    let block = survey.odd_rows.block;
    let Some(line) = block.next.filter(|_| block.rows >= MIN_ROWS_ABOVE) else { return Ok(None) };
    let repeats_header = survey.odd_rows.header.is_some_and(|(repeated, _)| repeated == line);
    if repeats_header || survey.stray_rows.has_note_on(line) {
        return Ok(None);
    }
    let row = Comparison::of(source, header, line)?;
    let has_odd_cell = odd_cells(survey).any(|cells| cells.first.line == line);
    let is_like_record = row.begins_alike && (row.first_cell_has_digits || !has_odd_cell);
    if !row.is_below_empty_line || is_like_record {
        return Ok(None);
    }
    let facts = Message::new(format!(
        "{}:{line}: the row below the empty line counts as a record, but differs from those above; ",
        source.name()
    ));
    if row.later_row_begins_alike {
        return Ok(Some(facts + "remove any headings, sums and further tables from the file"));
    }
    let advice = Advice::SkipFooter(count_from(source, line)?);
    Ok(Some(facts + "if a footer or another table begins there, " + advice))
}

/// Returns the empty cells of each column, and the texts of each column that has numbers.
fn odd_cells(survey: &Survey) -> impl Iterator<Item = &Side> {
    let shapes = || survey.columns.iter().map(|column| &column.shape);
    let with_numbers = shapes().filter(|shape| shape.integer.seen() || shape.float.seen());
    let cells = shapes().map(|shape| &shape.null).chain(with_numbers.map(|shape| &shape.text));
    cells.filter(|cells| cells.seen())
}

/// How a row compares with the records above it. Two rows begin alike if their first cells have the same
/// kinds of characters.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
struct Comparison {
    begins_alike: bool,
    first_cell_has_digits: bool,
    /// Whether a row below it begins like one above it, so that the records may go on.
    later_row_begins_alike: bool,
    /// Whether the line above it is empty, and not a comment that was skipped.
    is_below_empty_line: bool,
}

impl Comparison {
    fn of(source: &Source, header: &Header, row: u64) -> Result<Self, InputError> {
        let first = header.first_record.as_ref().map_or(0, |(line, _)| *line);
        let (mut found, mut above, mut previous) = (Self::default(), HashSet::new(), 0);
        scan(source, |line| {
            let text = String::from_utf8_lossy(&line.text);
            let cell = cells_of(header, &text).first().copied().unwrap_or_default();
            let kinds =
                [char::is_numeric, char::is_alphabetic, char::is_lowercase].map(|kind| cell.contains(kind));
            if line.number > row {
                found.later_row_begins_alike = above.contains(&kinds);
            } else if line.number == row {
                found.begins_alike = above.contains(&kinds);
                found.first_cell_has_digits = cell.contains(char::is_numeric);
                found.is_below_empty_line = row > previous + 1;
            } else if line.number >= first {
                above.insert(kinds);
            }
            previous = line.number;
            if found.later_row_begins_alike { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        Ok(found)
    }
}
