//! Finds a title above the header, if the expected columns leave no doubt about it.

use hollowcast::advice::Message;

use super::dialect::Beginning;
use super::expected::folded;
use super::preamble::{comment_prefix, is_record};
use super::rows::rows_of;
use super::spelling::CellKind;
use super::{Delimiter, Header};
use crate::ingest::error::shown;
use crate::ingest::{Format, Source};

impl Source {
    /// Skips the title of a table, and returns a note on it. `is_filled` tells the fields that need a column.
    ///
    /// Any other table stays as it is, and the first pass reports its errors.
    pub(crate) fn skip_title(&mut self, is_filled: &dyn Fn(&str) -> bool) -> Option<Message> {
        if !matches!(self.format(), Format::Csv | Format::Tsv) || !self.table().options.names.is_empty() {
            return None;
        }
        let (line, title) = TitleSearch::new(self, is_filled).run()?;
        let given = self.table().options.skip_lines;
        self.skip_lines(line - 1);
        if Header::accepted_line(self) != Some(line) {
            self.skip_lines(given);
            return None;
        }
        let (file, title) = (self.name(), shown(&title));
        Some(format!("{file}: the header is in line {line}, so the title {title} above it is skipped").into())
    }
}

struct TitleSearch<'s> {
    source: &'s Source,
    /// The fields that the header must fill. A new type has only its key.
    fields: Vec<&'s String>,
}

impl<'s> TitleSearch<'s> {
    fn new(source: &'s Source, is_filled: &dyn Fn(&str) -> bool) -> Self {
        let expected = source.expected();
        let is_omitted = |field: &str| source.omitted().any(|(column, _)| column == field);
        let filled = expected.field_names().filter(|field| is_filled(field) && !is_omitted(field));
        let is_in_path = |field: &String| source.origin.partition.iter().any(|column| column.name == *field);
        Self {
            source,
            fields: expected.key.iter().chain(filled).filter(|field| !is_in_path(field)).collect(),
        }
    }

    /// Returns the line of the header, and the first text above it.
    fn run(&self) -> Option<(u64, String)> {
        let beginning = Beginning::of(self.source).ok()?;
        let text = String::from_utf8_lossy(&beginning.text);
        let is_sheet = self.source.is_workbook();
        let given = self.source.table().delimiter.or(beginning.declared);
        let given = if is_sheet { Some(Delimiter::COMMA) } else { given };
        let delimiters = given.map_or_else(|| Delimiter::usual().to_vec(), |given| vec![given]);
        let rows = |delimiter| {
            let rows = rows_of(&text, beginning.first_line, delimiter, is_sheet);
            rows.filter(|(_, row)| values(row).next().is_some())
        };
        // Nearly all files end the search here.
        if delimiters.iter().filter_map(|it| rows(*it).next()).any(|(_, first)| self.names_a_field(&first)) {
            return None;
        }
        delimiters.into_iter().find_map(|delimiter| {
            let (lines, rows): (Vec<_>, Vec<_>) = rows(delimiter).unzip();
            let mut headers = (0..rows.len()).filter(|at| self.is_header(&rows[*at]));
            let at = headers.next().filter(|_| headers.next().is_none())?;
            let (_, title) = values(rows[..at].first()?).next()?;
            let is_certain = rows[..at].iter().all(|row| self.is_title(row, &rows[at], &rows[at + 1..]));
            is_certain.then(|| (lines[at], title.clone()))
        })
    }

    /// Whether a column with this name gives its values to a field.
    fn fills(&self, name: &str, field: &str) -> bool {
        folded(name) == folded(field)
            || self.source.fills().iter().any(|fill| fill.field == field && fill.column == name)
    }

    fn names_a_field(&self, row: &[String]) -> bool {
        self.fields.iter().any(|field| values(row).any(|(_, name)| self.fills(name, field)))
    }

    /// In a table of one column, each line could be a record. A row such as `id,4711` describes a report.
    fn is_header(&self, row: &[String]) -> bool {
        !self.fields.is_empty()
            && values(row).count() > 1
            && self.fields.iter().all(|field| row.iter().any(|name| self.fills(name, field)))
            && (self.source.expected().has_fields() || !is_record(row.iter().map(String::as_str)))
    }

    /// Several texts, or one further right, may head groups of columns. Comments may go on below the header.
    fn is_title(&self, row: &[String], header: &[String], records: &[Vec<String>]) -> bool {
        let [(at, text)] = values(row).collect::<Vec<_>>()[..] else { return false };
        let is_complete =
            row.len() >= header.len() || self.source.is_workbook() || self.source.table().options.short_rows;
        let key = &self.source.expected().key;
        let has_key = || key.is_empty() || key.iter().any(|field| self.fills(&header[at], field));
        values(header).all(|(column, _)| at <= column)
            && comment_prefix(text).is_none()
            && !self.names_a_field(row)
            && !(is_complete && has_key() && resembles(row, records))
    }
}

/// Returns the cells that are not empty, with their positions.
fn values(row: &[String]) -> impl Iterator<Item = (usize, &String)> {
    row.iter().enumerate().filter(|(_, cell)| !cell.is_empty())
}

/// Whether the first value of a row has the same kinds of characters as a value of `records` in its column.
pub(super) fn resembles(row: &[String], records: &[Vec<String>]) -> bool {
    let traits = |cell: &str| {
        let kinds: [fn(char) -> bool; 4] =
            [char::is_numeric, char::is_alphabetic, char::is_lowercase, char::is_whitespace];
        (kinds.map(|kind| cell.contains(kind)), CellKind::of(cell).is_number())
    };
    values(row).next().is_some_and(|(at, value)| {
        records.iter().filter_map(|record| record.get(at)).any(|cell| traits(cell) == traits(value))
    })
}
