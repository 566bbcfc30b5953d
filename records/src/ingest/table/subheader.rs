//! Finds further header rows below the names of the columns, such as units.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::expected::Kind;
use super::rows::Cell;
use super::spelling::{CellKind, is_dressed_number, is_null_word};
use super::survey::{Sample, Seen};
use crate::ingest::Source;
use crate::ingest::chunks::{Chunk, ChunkReader};
use crate::ingest::error::shown;
use crate::shell::quoted;

/// The largest number of rows that are taken for headers.
const MAX_ROWS: usize = 8;

/// The largest number of columns that the note lists.
const LISTED_COLUMNS: usize = 256;

/// The first records of a table, if they have words instead of numbers.
pub(super) struct Subheader {
    /// The first cell of each row that is not empty.
    rows: Vec<Sample>,
    /// Number of lines above the first real record.
    lines: u64,
    /// The positions of the columns that have only numbers below these rows, but texts in them.
    numeric: Vec<usize>,
}

impl Subheader {
    /// Reads the first chunk again, if several columns of numbers have a few texts.
    pub(super) fn find(source: &Source, header: &Header, columns: &[Seen]) -> Option<Self> {
        let has_numbers = |at: &usize| {
            let shape = &columns[*at].shape;
            shape.integer.count + shape.float.count >= shape.text.count.max(1)
                && !shape.boolean.seen()
                && !(is_text(header, *at) && source.table().expected.is_given(&header.columns[*at].name))
        };
        let mut numeric: Vec<_> = (0..columns.len()).filter(has_numbers).collect();
        if numeric.iter().filter(|at| columns[**at].shape.text.seen()).count() < 2 {
            return None;
        }
        let (mut rows, mut lines, mut texts) = (Vec::new(), None, vec![0_u64; columns.len()]);
        let mut chunk = Chunk::default();
        ChunkReader::new(source, &|_| {}).ok()?.next(&mut chunk).ok()?;
        let add = |line: u64, cells: &[Cell<'_>]| {
            if lines.is_none() && rows.len() < MAX_ROWS && are_headings(cells, &numeric) {
                let label = cells.iter().map(Cell::value).find(|text| !text.is_empty());
                rows.push(Sample::new(line, label.unwrap_or_default()));
                for at in &numeric {
                    texts[*at] += u64::from(!cells[*at].value().is_empty());
                }
            } else {
                lines.get_or_insert(line - 1);
            }
            Ok(())
        };
        header.for_each_row(source, &chunk, add).ok()?;
        numeric.retain(|at| texts[*at] > 0 && texts[*at] == columns[*at].shape.text.count);
        (!rows.is_empty()).then_some(Self { rows, lines: lines?, numeric })
    }

    /// Whether a note on the type of a column would cite a cell of these rows.
    pub(super) fn has_first_text_of(&self, column: &Seen) -> bool {
        column.text.as_ref().is_some_and(|cell| cell.line <= self.lines)
    }

    /// Names the rows, and the options that leave them out.
    pub(super) fn note(&self, source: &Source, header: &Header, columns: &[Seen]) -> Message {
        let labels = self.rows.iter().map(|row| shown(&row.text)).collect::<Vec<_>>().join(", ");
        let facts = match self.rows.len() {
            1 => format!("the row {labels} counts as a record, but looks like a header; to leave it out"),
            _ => format!("the rows {labels} count as records, but look like headers; to leave them out"),
        };
        let place = format!("{}:{}", source.name(), self.rows[0].line);
        let mut note = Message::new(format!("{place}: {facts} and get columns of numbers, "))
            + Advice::SkipLines(self.lines);
        if !header.has_given_names {
            let names = listed_names(header).map(|names| format!(" {names}"));
            note = note + " and " + Advice::Names + names.unwrap_or_default();
        }
        let becomes_text = |at: &&usize| header.columns[**at].kind.is_none() || is_text(header, **at);
        let new: Vec<_> = self.numeric.iter().filter(becomes_text).collect();
        if (1..=LISTED_COLUMNS).contains(&new.len()) {
            note = note
                + "; once these columns are published as Text, also "
                + Advice::DropType(source.table().types.own.clone());
            for at in new {
                let to = if columns[*at].shape.float.seen() { "Float64" } else { "Int64" };
                let column = header.columns[*at].name.clone();
                note = note + " and " + Advice::ColumnType { column, to: to.to_owned() };
            }
        }
        note
    }
}

fn is_text(header: &Header, at: usize) -> bool {
    header.columns[at].kind == Some(Kind::Text)
}

/// Whether a row has different words, and no number, in these columns. A repeated word may stand for null.
fn are_headings(cells: &[Cell<'_>], columns: &[usize]) -> bool {
    let texts = || columns.iter().map(|at| cells[*at].value()).filter(|text| !text.is_empty());
    let is_value = |text: &str| {
        is_dressed_number(text)
            || (text.contains(|it: char| it.is_ascii_digit()) && !text.contains(char::is_alphabetic))
    };
    let mut words = texts().filter(|text| !is_null_word(text) && !is_value(text));
    texts().all(|text| CellKind::of(text) == CellKind::Text)
        && words.next().is_some_and(|first| words.any(|word| word != first))
}

/// Returns the names as the value of an option, unless that would give other columns.
fn listed_names(header: &Header) -> Option<String> {
    let names: Vec<_> = header.names().map(String::as_str).collect();
    let are_plain =
        names.iter().all(|name| !name.contains([',', '\n', '\r', '\t']) && !name.starts_with('-'));
    (are_plain && names.len() == header.width() && names.len() <= LISTED_COLUMNS)
        .then(|| quoted(&names.join(",")))
}
