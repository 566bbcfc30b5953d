//! Refuses the rows that may be no records, such as headings, footnotes and totals, and the options that would lose a record.

use std::ops::ControlFlow;

use hollowcast::advice::{Advice, Message};

use super::evidence::{Sample, Seen};
use super::header::Header;
use crate::ingest::bytes::{Dialect, Fault, InputError, shown};
use crate::ingest::rows::{Cell, CellKind, Form, Rows, Source, StoredRecords, if_plain_quotes, scan};

/// The words in the labels of sums.
const SUMS: [&str; 10] =
    ["total", "totals", "subtotal", "sum", "summe", "gesamt", "gesamtergebnis", "totaal", "totale", "合計"];

/// The largest number of lines that are advised as a footer.
const FOOTER_LINES: u64 = 30;

/// The number of rows, such as taxes and notes, that may follow a total.
pub(super) const BELOW_TOTAL: usize = 3;

/// A table, with what the dataset has of its type.
#[derive(Clone, Copy)]
pub(super) struct Table<'t> {
    pub(super) source: &'t Source,
    pub(super) header: &'t Header,
    pub(super) stored: Option<&'t dyn StoredRecords>,
}

/// The suspicious rows of a chunk, or of a file. A row whose key is stored is never among them.
#[derive(Debug, Default)]
pub(super) struct StrayRows {
    /// The first row whose only value is a number that may identify a record, and the column of that.
    number: Option<(Sample, usize)>,
    /// The first other row that has only one value.
    text: Option<Sample>,
    /// The first row that begins like a comment.
    comment: Option<Sample>,
    /// One of the last rows, if it is labelled as a sum.
    sum: Option<Sample>,
    /// The first row of a change whose key is only stored with its spaces.
    padded: Option<Sample>,
    last_line: u64,
}

impl StrayRows {
    /// Looks at a record, which has a cell for each column.
    #[inline]
    pub(super) fn add(&mut self, table: Table<'_>, line: u64, rows: &Rows<'_>) {
        let above = std::mem::replace(&mut self.last_line, rows.last_line());
        if !matches!(&rows.cells[..], [first, second, ..] if !first.text.is_empty() && !second.text.is_empty())
        {
            self.add_sparse(table, (line, above > 0 && line > above + 1), rows);
        }
        if is_comment(rows.written())
            && self.comment.is_none()
            && !table.has_key(&cells_of(rows.written(), table.header.dialect))
        {
            self.comment = Some(Sample::new(line, rows.written()));
        }
        if table.source.expected().has_changes && self.padded.is_none() {
            self.padded = table.padded_key(line, rows.written());
        }
    }

    fn add_sparse(&mut self, table: Table<'_>, (line, is_below_gap): (u64, bool), rows: &Rows<'_>) {
        let mut values = rows.cells.iter().enumerate().filter(|(_, cell)| !cell.text.is_empty());
        let (Some((column, cell)), None) = (values.next(), values.next()) else { return };
        // A number elsewhere than in the first column or the key may be a total.
        let is_number = CellKind::of(&cell.text).is_number()
            && (column == 0 || table.source.expected().key.contains(&table.header.columns[column].name));
        let is_known = if is_number { self.number.is_some() } else { self.text.is_some() };
        // In a table of two columns, only a phrase that stands apart is suspicious. A comment leaves a gap too.
        let is_below_gap =
            is_below_gap && cell.text.contains(' ') && table.source.table().options.comment.is_none();
        if is_known || table.header.width() < if is_below_gap { 2 } else { 3 } {
            return;
        }
        // Omitted columns may have further values.
        let cells = cells_of(rows.written(), table.header.dialect);
        if only_value(&cells).is_some_and(|cell| !table.is_marked(cell)) && !table.has_key(&cells) {
            match is_number {
                true => self.number = Some((Sample::new(line, &cell.text), column)),
                false => self.text = Some(Sample::new(line, &cell.text)),
            }
        }
    }

    /// Looks at the last rows of a chunk, with their lines.
    pub(super) fn end(&mut self, table: Table<'_>, last: &[(u64, &str)]) {
        let labelled = |(line, written): (u64, &str), is_label: fn(&str) -> bool| {
            let cells = cells_of(written, table.header.dialect);
            let label = label_of(&cells).filter(|it| is_label(&it.text) && !table.is_marked(it));
            let label = label.filter(|_| table.header.width() > 1 && !table.has_key(&cells));
            label.map(|label| Sample::new(line, &label.text))
        };
        let total = last.iter().find_map(|row| labelled(*row, is_total));
        self.sum = total.or_else(|| labelled(*last.last()?, is_sum));
    }

    pub(super) fn merge(&mut self, later: Self) {
        self.text = self.text.take().or(later.text);
        self.number = self.number.take().or(later.number);
        self.comment = self.comment.take().or(later.comment);
        self.padded = self.padded.take().or(later.padded);
        if later.last_line > 0 {
            let stays = |it: &Sample| is_total(&it.text) && it.line + BELOW_TOTAL as u64 >= later.last_line;
            (self.sum, self.last_line) = (self.sum.take().filter(stays).or(later.sum), later.last_line);
        }
    }

    /// Refuses the first suspicious row. No other reader of the source may be open.
    pub(super) fn refuse(&self, table: Table<'_>, columns: &[Seen]) -> Result<(), InputError> {
        let source = table.source;
        if let Some(key) = &self.padded {
            let found = format!("{}, which the dataset has only with its spaces", shown(&key.text));
            let error = source.error(key.line, Fault::value("a key without spaces around it", found));
            return Err(error.advising("put the key in double quotes to keep them".into()));
        }
        table.refuse_lost_record()?;
        // Among numbers, a number alone is a record whose other values are missing.
        let number =
            self.number.iter().filter(|(_, at)| columns[*at].shape.text.seen()).map(|(cell, _)| cell);
        let lone = self.text.iter().chain(number).map(|cell| (cell, "a row with only the value"));
        let first = lone
            .chain(self.sum.iter().map(|cell| (cell, "a row with the label")))
            .chain(self.comment.iter().map(|cell| (cell, "the line")))
            .min_by_key(|it| it.0.line);
        let Some((cell, what)) = first.filter(|_| !source.table().options.all_rows) else { return Ok(()) };
        // The text may be from an omitted column.
        let text =
            if source.omitted().any(|(_, is_seen)| is_seen) { "…".to_owned() } else { shown(&cell.text) };
        let found = format!("{what} {text}, which may be a heading, a note or a total");
        let (written, rest) = line_and_rest(source, table.header, cell.line);
        let remedy =
            if_comment(&written).or_else(|| if_footer(rest)).unwrap_or_else(|| "remove such rows".into());
        let error = source.error(cell.line, Fault::value("a record", found));
        let (key, cells) = (&source.expected().key, cells_of(&written, table.header.dialect));
        let is_empty = |name: &String| table.header.cell_of(name, &cells).is_some_and(|it| it.is_empty());
        let lacks_key = !key.is_empty() && key.iter().all(is_empty);
        let advice = if lacks_key { remedy } else { remedy + "; if it is a record, " + Advice::AllRows };
        Err(error.advising(advice))
    }
}

impl Table<'_> {
    /// Whether a cell has quotes that neither it nor the habit of the file asks for. `export` marks its values that way.
    pub(super) fn is_exact(self, cell: &Cell<'_>) -> bool {
        let Header { dialect, written, line, .. } = self.header;
        let needs_quotes = || cell.text.contains([char::from(dialect.delimiter.byte()), '"', '\n', '\r']);
        cell.form == Form::Quoted
            && *line > 0
            && !written.starts_with('"')
            && !dialect.is_sheet
            && !needs_quotes()
    }

    /// Whether `export` has marked a row as a record. A type with a key needs no mark, because its keys are stored.
    fn is_marked(self, cell: &Cell<'_>) -> bool {
        self.source.expected().key.is_empty() && self.is_exact(cell)
    }

    fn has_key(self, cells: &[Cell<'_>]) -> bool {
        self.stored.is_some_and(|stored| stored.has_key(&|name| self.header.cell_of(name, cells)))
    }

    /// Finds a key that would become a second record, because the dataset has it with the spaces that the file has.
    fn padded_key(self, line: u64, row: &str) -> Option<Sample> {
        let dialect = Some(self.header.dialect).filter(|it| it.trims && row.contains(' '))?;
        let (plain, padded) = (cells_of(row, dialect), cells_of(row, Dialect { trims: false, ..dialect }));
        let cell = |name: &String| self.header.cell_of(name, &padded).filter(|cell| cell.trim() != cell);
        let key = self.source.expected().key.iter().find_map(cell)?;
        (self.has_key(&padded) && !self.has_key(&plain)).then(|| Sample::new(line, &key))
    }

    /// Refuses to skip a footer that has a stored record. A total or a note that was published by mistake may go.
    fn refuse_lost_record(self) -> Result<(), InputError> {
        let footer = self.source.table().decided.footer_start.get().filter(|_| self.stored.is_some());
        let (Some(start), mut lost) = (footer, None) else { return Ok(()) };
        scan(self.source, |line| {
            if line.start >= *start {
                let text = String::from_utf8_lossy(&line.text);
                let cells = cells_of(&text, self.header.dialect);
                let is_stray = label_of(&cells).is_some_and(|label| is_sum(&label.text))
                    || self.header.width() > 2 && only_value(&cells).is_some();
                lost = lost.or((!is_stray && self.has_key(&cells)).then_some(line.number));
            }
            ControlFlow::Continue(())
        })?;
        let Some(line) = lost else { return Ok(()) };
        let error =
            self.source.error(line, Fault::value("a footer to skip", "a record whose key the dataset has"));
        Err(error.advising("skip fewer lines at the end, or none".into()))
    }
}

fn cells_of(row: &str, dialect: Dialect) -> Vec<Cell<'_>> {
    let mut rows = Rows::new(row.as_bytes(), 1, dialect);
    rows.advance();
    rows.cells
}

/// Returns the first value of a row.
fn label_of<'c, 't>(cells: &'c [Cell<'t>]) -> Option<&'c Cell<'t>> {
    cells.iter().find(|cell| !cell.is_blank())
}

fn only_value<'c, 't>(cells: &'c [Cell<'t>]) -> Option<&'c Cell<'t>> {
    let mut values = cells.iter().filter(|cell| !cell.is_blank());
    values.next().filter(|_| values.next().is_none())
}

/// Whether a row begins like a comment. `#fff` and `//host/share` do not.
#[inline]
pub(crate) fn is_comment(row: &str) -> bool {
    matches!(row.as_bytes(), [b'#', b' ', ..] | [b'/', b'/', b' ', ..])
}

/// Whether a label has a word for a sum. An identifier such as `requests_total` is one word.
pub(crate) fn is_sum(label: &str) -> bool {
    let mut words = label.split(|it: char| !it.is_alphanumeric() && it != '_');
    words.any(|word| SUMS.iter().any(|sum| sum.eq_ignore_ascii_case(word)))
}

/// Whether a label is nothing but the name of a sum, unlike `Total Recall`.
fn is_total(label: &str) -> bool {
    let label = label.trim_end_matches(':');
    SUMS.iter().chain(&["grand total"]).any(|sum| sum.eq_ignore_ascii_case(label))
}

/// Adds the cause that its line shows to the error of a row that does not fit. No other reader of `source` may be open.
pub(in crate::ingest) fn explain_row(source: &Source, header: &Header, error: InputError) -> InputError {
    let (plain, general) = match error {
        InputError::Advised { error, advice } => (*error, Some(advice)),
        plain => (plain, None),
    };
    let line = match &plain {
        InputError::Value { line, field, .. } if field == "(record)" => *line,
        InputError::Syntax { line, .. } => *line,
        _ => return general.into_iter().fold(plain, InputError::advising),
    };
    let ((text, rest), dialect) = (line_and_rest(source, header, line), header.dialect);
    let lost_key = source
        .expected()
        .key
        .iter()
        .find(|key| !source.has_in_path(key) && header.names().all(|name| name != *key));
    let may_escape = !dialect.has_escapes && !dialect.has_quoted_escapes && !dialect.is_sheet;
    let is_escaped =
        text.ends_with('\\') || text.contains(&format!("\\{}", char::from(dialect.delimiter.byte())));
    let cause = match lost_key {
        Some(key) if !header.has_given_names => {
            Some(Message::new(format!("no row has the column {key} of the key; ")) + if_no_header())
        }
        _ if may_escape && has_escaped_quote(source, line) => Some(
            Message::new("if backslashes escape only inside quotes, as in Spark's CSV, ")
                + Advice::QuotedEscapes
                + "; if they escape everywhere, "
                + Advice::Escapes,
        ),
        _ if !dialect.has_escapes && !dialect.is_sheet && is_escaped => {
            Some(Message::new("if backslashes escape characters in this file, ") + Advice::Escapes)
        }
        _ if matches!(plain, InputError::Syntax { .. }) && !header.may_lack_quotes() => if_comment(&text)
            .or_else(|| {
                Some(
                    Message::new("put the whole cell in double quotes, and write each one inside it twice; ")
                        + if_plain_quotes(),
                )
            }),
        _ => if_comment(&text),
    };
    let may_be_footer =
        general.as_ref().is_none_or(|advice| advice.advice().any(|it| *it == Advice::ShortRows));
    let footer = if_footer(rest).filter(|_| may_be_footer && line > header.line + 1);
    let general = general.or_else(|| footer.is_some().then(|| Message::new("correct the row or the header")));
    let advice = cause.or_else(|| general.into_iter().chain(footer).reduce(|one, other| one + "; " + other));
    advice.into_iter().fold(plain, InputError::advising)
}

/// Whether a backslash precedes a quote up to this line. At the end of a cell, that causes an error only in a later line.
fn has_escaped_quote(source: &Source, last: u64) -> bool {
    let mut is_found = false;
    let _ = scan(source, |line| {
        is_found = line.number <= last && memchr::memmem::find(&line.text, b"\\\"").is_some();
        if is_found || line.number >= last { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    is_found
}

/// Returns the beginning of a line, and the number of lines from it to the end. That is 0 if a record follows it, except just below a total.
fn line_and_rest(source: &Source, header: &Header, number: u64) -> (String, u64) {
    let (mut text, mut rest, mut end) = (String::new(), 0, number);
    // The pass has met the same errors.
    let _ = scan(source, |line| {
        let row = String::from_utf8_lossy(&line.text);
        if line.number == number {
            text = row.into_owned();
            if label_of(&cells_of(&text, header.dialect)).is_some_and(|it| is_total(&it.text)) {
                end += BELOW_TOTAL as u64;
            }
        } else if line.number > end && is_like_record(&cells_of(&row, header.dialect), header) {
            rest = 0;
            return ControlFlow::Break(());
        }
        rest = (line.number + 1).saturating_sub(number);
        if rest > FOOTER_LINES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    (if source.is_workbook() { text.replacen('"', "", 1) } else { text }, rest)
}

/// Whether a row has all cells and most values, and is no sum.
fn is_like_record(cells: &[Cell<'_>], header: &Header) -> bool {
    let values: Vec<_> = cells.iter().filter(|cell| !cell.is_blank()).collect();
    cells.len() == header.width() && 2 * values.len() > cells.len() && !is_sum(&values[0].text)
}

fn if_comment(line: &str) -> Option<Message> {
    let prefix = ["#", "//", "-- ", "; ", "! ", "% "]
        .into_iter()
        .find(|it| line.trim_start_matches(' ').starts_with(it))?;
    Some(Message::new("if the line is a comment, ") + Advice::Comment(prefix.trim_end().to_owned()))
}

fn if_footer(lines: u64) -> Option<Message> {
    (1..=FOOTER_LINES)
        .contains(&lines)
        .then(|| Message::new("if a footer begins here, ") + Advice::SkipFooter(lines))
}

pub(super) fn if_no_header() -> Message {
    Message::new("if the header is missing, ") + Advice::Names
}
