//! Decides whether a table begins with something other than its header: a title, a comment, or already a record.
//!
//! These rules and those of [`title`](super::title) determine which files are accepted and which rows are dropped. They
//! use no code that gives advice, and must not be changed to improve a message.

use super::damage::is_error_cell;
use super::dialect::Beginning;
use super::expected::{Expected, folded};
use super::spelling::CellKind;
use crate::ingest::Source;

/// Number of lines in which the header is searched.
const SEARCHED_LINES: usize = 100;

/// A first line that is no header.
pub(super) struct Preamble {
    pub(super) line: u64,
    pub(super) text: String,
    /// The line of the header, if it is further down.
    pub(super) header: Option<u64>,
    /// The prefix of the first lines, if only comments precede the table.
    pub(super) comment: Option<&'static str>,
    /// Whether the row below these comments is no header either.
    pub(super) lacks_header: bool,
}

impl Preamble {
    /// Examines the first lines of a table whose header is invalid or lacks the key.
    pub(super) fn of(source: &Source, expected: &Expected) -> Option<Self> {
        let beginning = Beginning::of(source).ok()?;
        let text = String::from_utf8_lossy(&beginning.text).replace("\r\n", "\n");
        let lines = (beginning.first_line..).zip(text.split(['\n', '\r'])).take(SEARCHED_LINES);
        let mut lines = lines.filter(|(_, line)| cells(line).next().is_some());
        let (line, first) = lines.next()?;
        let has = |line, name: &String| cells(line).any(|cell| folded(cell) == folded(name));
        let has_key = |line| !expected.key.is_empty() && expected.key.iter().all(|name| has(line, name));
        let (header, comments) = (lines.find(|(_, line)| has_key(line)), comments_above(&text, has_key));
        if has_key(first) && (comment_prefix(first).is_none() || header.is_none()) {
            return None;
        }
        let names: std::collections::HashSet<_> = expected.names().map(|name| folded(name)).collect();
        let is_first_record =
            is_record(cells(first)) && cells(first).all(|cell| !names.contains(&folded(cell)));
        let is_found = header.is_some() || comments.is_some() || is_first_record;
        let header = header.filter(|(_, names)| comments.is_none() || comment_prefix(names).is_none());
        let comments = comments.filter(|(_, row)| header.is_none_or(|(_, names)| names == *row));
        let lacks_names = |row| if expected.key.is_empty() { is_record(cells(row)) } else { !has_key(row) };
        is_found.then(|| Self {
            line,
            text: first.replace('"', "").trim_matches(DELIMITERS).to_owned(),
            header: header.map(|(line, _)| line),
            comment: comments.map(|(prefix, _)| prefix),
            lacks_header: comments.is_some_and(|(_, row)| lacks_names(row)),
        })
    }
}

/// Returns the mark with which a line begins, if comments usually do.
pub(super) fn comment_prefix(line: &str) -> Option<&'static str> {
    let line = line.trim_start_matches(' ');
    let is_error = || line.split([',', ';', '\t', '|']).next().is_some_and(is_error_cell);
    let prefix = ["#", "//", "-- ", "; ", "! ", "% "].into_iter().find(|prefix| line.starts_with(prefix));
    prefix.filter(|_| !is_error()).map(str::trim_end)
}

/// Returns the prefix of the comments with which a text begins, and the first row below them, which is empty if there
/// is none.
pub(super) fn comments_above<'t>(
    text: &'t str,
    has_key: impl Fn(&'t str) -> bool,
) -> Option<(&'static str, &'t str)> {
    let mut lines = text.split(['\n', '\r']).filter(|line| cells(line).next().is_some());
    let first = lines.next()?;
    let prefix = comment_prefix(first.trim_start_matches('"'))?;
    let is_row = |(_, line): &(usize, &str)| !line.trim_start_matches([' ', '"']).starts_with(prefix);
    let (more, row) = lines.enumerate().find(is_row).unwrap_or_default();
    // The first name of a header may be `#` or `# of items`.
    let width = |line: &str| line.matches(DELIMITERS).count();
    let is_header = more == 0 && !has_key(row) && width(first) > 0 && width(first) == width(row);
    (!is_header).then_some((prefix, row))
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
