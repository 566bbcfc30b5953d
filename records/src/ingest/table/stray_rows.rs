//! Finds the rows that count as records, but look like comments, footnotes or another header.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::expected::folded;
use super::lines::count_from;
use super::preamble::comment_prefix;
use super::rows::{Cell, Form};
use super::spelling::is_null_word;
use super::survey::{Sample, Seen};
use crate::ingest::error::shown;
use crate::ingest::{InputError, Source};

/// The first cells of rows that sum up the others.
const TOTALS: [&str; 8] = ["total", "totals", "total:", "grand total", "subtotal", "sum", "summe", "gesamt"];

/// The first words of footnotes.
const FOOTNOTES: [&str; 11] = [
    "source",
    "sources",
    "source:",
    "sources:",
    "note:",
    "notes:",
    "quelle:",
    "copyright",
    "generated",
    "exported",
    "downloaded",
];

/// The stray rows of a chunk, or of a file. Each sample is the first cell of the first such row.
#[derive(Debug, Default)]
pub(super) struct StrayRows {
    comment: Option<Sample>,
    /// Number of rows that look like comments.
    comments: u64,
    header: Option<Sample>,
    /// The sums and footnotes after the last ordinary row.
    footer: Option<Sample>,
    /// A sum, also among the records.
    sum: Option<Sample>,
    /// A lone text after an empty line, if only lone texts follow. With a footnote, they all are the footer.
    detached: Option<Sample>,
    pub(super) last_line: Option<u64>,
    has_ordinary_row: bool,
}

impl StrayRows {
    /// Adds a row. `has_numbers` tells whether its first column has numbers.
    #[inline]
    pub(super) fn add(&mut self, header: &Header, line: u64, cells: &[Cell<'_>], has_numbers: bool) {
        let Some((first, others)) = cells.split_first() else { return };
        if matches!(first.text.as_bytes(), [..=b'/' | b';', ..]) {
            self.add_comment(header, line, first);
            // The clients of databases underline the names.
            let is_line =
                |cell: &Cell<'_>| !cell.text.is_empty() && cell.text.bytes().all(|byte| byte == b'-');
            if first.text.starts_with("--") && cells.iter().all(is_line) {
                self.header.get_or_insert_with(|| Sample::new(line, &first.text));
            }
        }
        let name = header.columns[0].name.as_str();
        if first.text.len() == name.len() && first.text.eq_ignore_ascii_case(name) && !others.is_empty() {
            self.add_header(header, line, cells);
        }
        let label = cells.iter().map(|cell| &*cell.text).find(|text| !text.is_empty()).unwrap_or_default();
        let is_alone = || others.iter().all(|cell| cell.text.is_empty());
        if others.is_empty() || !is_alone() {
            self.detached = None;
        } else if self.last_line.is_some_and(|last| line > last + 1) {
            self.detached.get_or_insert_with(|| Sample::new(line, label));
        }
        let is_sum = is_sum(label);
        if is_sum {
            self.sum.get_or_insert_with(|| Sample::new(line, label));
        }
        if is_sum || (is_alone() && self.is_footnote(label, has_numbers, !others.is_empty())) {
            self.footer
                .get_or_insert_with(|| self.detached.clone().unwrap_or_else(|| Sample::new(line, label)));
        } else if self.detached.is_none() || self.footer.is_none() {
            (self.footer, self.has_ordinary_row) = (None, true);
        }
        self.last_line = Some(line);
    }

    fn add_comment(&mut self, header: &Header, line: u64, cell: &Cell<'_>) {
        let may_be_comment = header.dialect.is_sheet || cell.form == Form::Plain;
        if may_be_comment && comment_prefix(&cell.text).is_some() {
            self.comments += 1;
            self.comment.get_or_insert_with(|| Sample::new(line, &cell.text));
        }
    }

    #[cold]
    fn add_header(&mut self, header: &Header, line: u64, cells: &[Cell<'_>]) {
        let same = header.names().zip(cells).filter(|(name, cell)| folded(name) == folded(&cell.text));
        if 2 * same.count() > cells.len() {
            self.header.get_or_insert_with(|| Sample::new(line, &cells[0].text));
        }
    }

    /// Whether a text that is alone in its row is a remark, and no record without other values.
    fn is_footnote(&self, text: &str, has_numbers: bool, has_columns: bool) -> bool {
        let Some(space) = memchr::memchr(b' ', text.as_bytes()) else { return false };
        let is_sentence = || text.split(' ').count() > 3 && (text.ends_with('.') || text.contains(": "));
        let word = &text[..space];
        let is_marked = text.starts_with(['*', '†', '‡', '©', '¹'])
            || (has_columns && text.get(..7).is_some_and(|start| start.eq_ignore_ascii_case("end of ")))
            || (text.starts_with('(') && text.ends_with(" rows)"))
            || ((has_columns || word.ends_with(':'))
                && FOOTNOTES.iter().any(|it| it.eq_ignore_ascii_case(word)));
        is_marked || has_numbers || self.footer.is_some() || (has_columns && is_sentence())
    }

    pub(super) fn merge(&mut self, later: Self) {
        self.comment = self.comment.take().or(later.comment);
        self.comments += later.comments;
        self.header = self.header.take().or(later.header);
        self.footer = self.footer.take().filter(|_| !later.has_ordinary_row).or(later.footer);
        self.sum = self.sum.take().or(later.sum);
        self.last_line = later.last_line.or(self.last_line);
        self.has_ordinary_row |= later.has_ordinary_row;
    }

    /// Whether the row of this line is in the footer, or looks like a comment or a header.
    pub(super) fn has_note_on(&self, line: u64) -> bool {
        self.footer.as_ref().is_some_and(|footer| footer.line <= line)
            || self.comment.iter().chain(&self.header).any(|row| row.line == line)
    }

    /// Returns the notes on a table of so many `rows`, with their topics.
    pub(super) fn notes(
        &self,
        source: &Source,
        header: &Header,
        (rows, columns): (u64, &[Seen]),
    ) -> Result<Vec<(&'static str, Message)>, InputError> {
        let begin = |row: &Sample| {
            Message::new(format!(
                "{}:{}: the row {} counts as a record",
                source.name(),
                row.line,
                shown(&row.text)
            ))
        };
        let mut notes = Vec::new();
        // Colours and hashtags begin with such a mark in all rows.
        let comment = self.comment.as_ref().filter(|_| self.comments < rows);
        if let Some((row, prefix)) = comment.and_then(|row| Some((row, comment_prefix(&row.text)?))) {
            let facts = format!("; rows that look like comments: {}; if they are, ", self.comments);
            notes.push(("comment", begin(row) + facts + Advice::Comment(prefix.to_owned())));
        }
        if let Some(row) = self.footer.as_ref().filter(|_| self.has_ordinary_row || rows == 1) {
            // Skipping the footer would leave the subtotals among the records.
            let note = match self.sum.as_ref().filter(|sum| sum.line < row.line && is_sum(&row.text)) {
                Some(subtotal) => begin(subtotal) + "; if it is a subtotal, remove all sums from the file",
                None => {
                    let advice = Advice::SkipFooter(count_from(source, row.line)?);
                    begin(row) + "; if it is a sum or a footnote, " + advice
                }
            };
            notes.push(("footer", note));
        }
        let is_first = |row: &Sample| header.first_record.as_ref().is_some_and(|it| it.0 == row.line);
        let by_names = header.first_record.clone().and_then(|(line, like)| Some(Sample::new(line, &like?)));
        let by_types = words_among_numbers(columns)
            .filter(|(row, count)| *count > 1 || (is_first(row) && header.has_given_names));
        if let Some(row) = by_names.as_ref().or(self.header.as_ref()).or(by_types.map(|(row, _)| row)) {
            let facts = begin(row) + ", but looks like a header; ";
            let advice = match (is_first(row), header.has_given_names) {
                (true, true) => Message::new("if it is one, ") + Advice::SkipLines(row.line),
                (true, false) => {
                    Message::new("if so, ") + Advice::SkipLines(row.line) + ", and " + Advice::Names
                }
                (false, _) => "if tables were joined, publish them as separate files".into(),
            };
            notes.push(("another header", facts + advice));
        }
        Ok(notes)
    }
}

/// Tells whether a cell is the usual label of a sum.
#[inline]
pub(super) fn is_total(cell: &str) -> bool {
    TOTALS.iter().any(|word| word.eq_ignore_ascii_case(cell))
}

/// Like [`is_total`], but also finds labels such as "Report total".
#[inline]
fn is_sum(cell: &str) -> bool {
    is_total(cell) || cell.as_bytes().last_chunk::<6>().is_some_and(|end| end.eq_ignore_ascii_case(b" total"))
}

/// Tells whether a cell begins with a word of sums or footnotes.
pub(super) fn is_sum_or_source(cell: &str) -> bool {
    let first = cell.split(' ').next().unwrap_or_default();
    TOTALS
        .iter()
        .chain(&FOOTNOTES)
        .any(|word| word.eq_ignore_ascii_case(first) || word.eq_ignore_ascii_case(cell))
}

/// Finds a row that has the first word of each column of numbers. Returns one of its words, and the number of these columns.
fn words_among_numbers(columns: &[Seen]) -> Option<(&Sample, usize)> {
    let numbers = columns.iter().filter(|seen| {
        let count = seen.shape.integer.count + seen.shape.float.count;
        count > 0 && count >= seen.shape.text.count
    });
    let is_word = |cell: &&Sample| cell.text.starts_with(char::is_alphabetic) && !is_null_word(&cell.text);
    let words: Vec<_> = numbers
        .map(|seen| seen.text.as_ref().or(seen.misfit.as_ref()).filter(is_word))
        .collect::<Option<_>>()?;
    let (first, others) = words.split_first()?;
    others
        .iter()
        .all(|word| word.line == first.line && word.text != first.text)
        .then_some((*first, words.len()))
}
