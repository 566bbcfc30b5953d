//! Finds the header of a table, and with it the delimiter and the sheet: it is the row that has the columns of the key.

use hollowcast::advice::{Advice, Message};

use super::{Cell, Rows, Source, is_same_name};
use crate::ingest::bytes::{Delimiter, Dialect, Fault, InputError};

/// Number of rows in which the header is searched.
pub(in crate::ingest) const SEARCHED_ROWS: usize = 200;

/// A row that has the columns of the key.
pub(in crate::ingest) struct Candidate {
    pub(in crate::ingest) line: u64,
    /// `None` if the row has only one cell.
    pub(in crate::ingest) delimiter: Option<Delimiter>,
    /// The number of expected names, whether no cell is a number, and the number of names.
    rank: (usize, bool, usize),
    /// The first text above it.
    title: Option<String>,
    /// The line of a row above it that may belong to the table.
    rival: Option<u64>,
    /// The line of the first row that would be a record if this is the header.
    record: Option<u64>,
}

impl Candidate {
    /// Returns the line of a record that would be lost if the header were in `line`.
    fn record_above(&self, line: u64) -> Option<u64> {
        self.record.filter(|record| self.rank.1 && *record < line)
    }

    /// Returns the title to skip. Fails if a row above the header may be a record.
    pub(in crate::ingest) fn title(&self, source: &Source) -> Result<Option<String>, InputError> {
        let Some(rival) = self.rival else { return Ok(self.title.clone()) };
        let found = format!("a row that may be a record, above the header in line {}", self.line);
        let advice = Message::new("move it down, or to skip all lines above the header, ");
        let error = source.error(rival, Fault::value("the header or a title", found));
        Err(error.advising(advice + Advice::SkipLines(self.line - 1)))
    }
}

/// Returns the best of the first rows of `text` in any of the `dialects`. Of equally good ones, it is the first.
pub(in crate::ingest) fn find_header(
    source: &Source,
    text: &[u8],
    dialects: impl Iterator<Item = Dialect>,
) -> Option<Candidate> {
    let expected = source.expected();
    let mut wanted: Vec<_> = expected.key.iter().filter(|name| !source.has_in_path(name)).collect();
    if wanted.is_empty() {
        wanted.extend(expected.field_names().filter(|name| !source.has_in_path(name)));
    }
    if wanted.is_empty() || !source.table().options.names.is_empty() {
        return None;
    }
    let text = String::from_utf8_lossy(text);
    let found: Vec<_> = dialects.filter_map(|dialect| best_row(source, &wanted, &text, dialect)).collect();
    let rank = |it: &Candidate| (it.rank, std::cmp::Reverse(it.line), it.delimiter.is_some());
    let best = found.iter().reduce(|best, next| if rank(next) > rank(best) { next } else { best })?;
    let rival = best.rival.or_else(|| found.iter().find_map(|it| it.record_above(best.line)));
    Some(Candidate { rival, title: best.title.clone(), ..*best })
}

fn best_row(source: &Source, wanted: &[&String], text: &str, dialect: Dialect) -> Option<Candidate> {
    let fills = |cell: &Cell<'_>, field: &str| {
        is_same_name(&cell.text, field)
            || source.fills().iter().any(|it| it.field == field && it.column == cell.text)
    };
    let (mut rows, mut best) = (Rows::new(text.as_bytes(), dialect.first_line, dialect), None::<Candidate>);
    // The row above is known by its last line and the number of its values.
    let (mut title, mut above) = (None::<String>, (0, 0));
    for _ in 0..SEARCHED_ROWS {
        let Some(line) = rows.advance() else { break };
        let values = || rows.cells.iter().filter(|cell| !cell.is_blank());
        let count = values().count();
        if let Some(best) = best.as_mut().filter(|it| count > 0 && rows.cells.len() >= it.rank.2) {
            best.record = best.record.or(Some(line));
        }
        if wanted.iter().all(|field| values().any(|cell| fills(cell, field))) {
            let known = values().filter(|cell| source.expected().similar(&cell.text).is_some()).count();
            // pandas writes no name above its index.
            let width = count + usize::from(rows.cells[0].is_blank());
            let rank = (known, !values().any(|cell| is_number(&cell.text)), width);
            // A row such as `id,4711` below a title describes the report.
            let may_be_header = rank.1 || known > 1 || title.is_none();
            let has_all_fields = known > 1 && known == source.expected().field_names().count();
            let is_final = title.is_none() && (has_all_fields || source.table().options.skip_lines > 0);
            if may_be_header && best.as_ref().is_none_or(|best| rank > best.rank) {
                let lost = best.as_ref().and_then(|it| it.record_above(line));
                let other_header = best.filter(|it| it.rank.1 && 2 * it.rank.2 > width).map(|it| it.line);
                let rival =
                    other_header.or(lost).or((above.0 + 1 == line && 2 * above.1 > width).then_some(above.0));
                let delimiter = (rows.cells.len() > 1).then_some(dialect.delimiter);
                let record = is_final.then_some(rows.last_line() + 1);
                best = Some(Candidate { line, delimiter, rank, title: title.clone(), rival, record });
            }
            if is_final {
                break;
            }
        }
        title = title.or_else(|| values().next().map(|cell| cell.text.to_string()));
        above = (rows.last_line(), if rows.written().starts_with("# ") { 0 } else { count });
    }
    best
}

/// Whether a cell is a number that would hardly name a column, as a year may.
pub(in crate::ingest) fn is_number(cell: &str) -> bool {
    cell.parse::<f64>().is_ok_and(f64::is_finite) && !matches!(cell.parse(), Ok(1900..=2100_u16))
}
