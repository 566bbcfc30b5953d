//! Explains a first row that is no header: a title, or already a record.

use hollowcast::advice::{Advice, Message};

use super::dialect::Beginning;
use super::expected::{Expected, folded};
use super::spelling::CellKind;
use crate::ingest::error::shown;
use crate::ingest::{Fault, InputError, Source};

/// Number of lines in which the header is searched.
const SEARCHED_LINES: usize = 100;

/// Returns the cause of a header that is invalid or lacks the key, if the first lines show one.
pub(super) fn explain(source: &Source, expected: &Expected) -> Option<InputError> {
    let beginning = Beginning::of(source).ok()?;
    let text = String::from_utf8_lossy(&beginning.text).replace("\r\n", "\n");
    let lines = (beginning.first_line..).zip(text.split(['\n', '\r'])).take(SEARCHED_LINES);
    let mut lines = lines.filter(|(_, line)| cells(line).next().is_some());
    let (number, first) = lines.next()?;
    let has = |line, name: &String| cells(line).any(|cell| folded(cell) == folded(name));
    let has_key = |line| !expected.key.is_empty() && expected.key.iter().all(|name| has(line, name));
    if has_key(first) {
        return None;
    }
    let found = shown(first.replace('"', "").trim_matches(DELIMITERS));
    let error = source.error(number, Fault::value("the names of the columns", found));
    if let Some((header, _)) = lines.find(|(_, line)| has_key(line)) {
        return Some(
            error.advising(Message::new(format!("they are in line {header}, so ")) + skip(header - 1)),
        );
    }
    let names: std::collections::HashSet<_> = expected.names().map(|name| folded(name)).collect();
    let is_record = is_record(cells(first)) && cells(first).all(|cell| !names.contains(&folded(cell)));
    is_record.then(|| error.advising("the header is missing; add it as the first line".into()))
}

/// The title may have another delimiter than the table, or none.
const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];

/// Returns the cells of a line that are not empty.
fn cells(line: &str) -> impl Iterator<Item = &str> {
    line.split(DELIMITERS).map(|cell| cell.trim_matches([' ', '"'])).filter(|cell| !cell.is_empty())
}

/// Whether cells look like values and not like names. Years are names, except in the first column.
pub(super) fn is_record<'c>(cells: impl Iterator<Item = &'c str>) -> bool {
    cells.enumerate().any(|(position, cell)| match CellKind::of(cell) {
        CellKind::Integer { magnitude: 1900..=2100, .. } => position == 0,
        kind => kind.is_number(),
    })
}

/// Returns the advice for a header that may be a title.
pub(super) fn if_title(line: u64, title: &str) -> Message {
    Message::new(format!("if {} in line {line} is a title, ", shown(title))) + skip(line)
}

fn skip(lines: u64) -> Message {
    Advice::SkipLines(lines).into()
}
