//! Writes the cells of a sheet as CSV: texts in quotes, and numbers with all their digits.

use std::fs::File;
use std::io::{BufWriter, Write};

use hollowcast::advice::{Advice, Message};

use super::area::Area;
use super::cells::{Cell, Cells, Value};
use super::damaged;
use super::format::NumberFormat;
use super::merges::Merges;
use super::notes::{Findings, Oddity};
use super::package::{MAX_SHEET_BYTES, too_large};
use super::times::{Times, long_time};
use crate::ingest::bytes::{Fault, InputError, MAX_COLUMNS};
use crate::ingest::rows::json_lines::MAX_LINE;
use crate::ingest::rows::{Source, spool_error};

/// The largest number of rows that Excel allows.
const MAX_ROWS: u32 = 1 << 20;

/// The largest integer below which a float holds every integer.
const EXACT: f64 = (1u64 << 53) as f64;

/// One pass over a sheet.
pub(super) struct Conversion<'c> {
    source: &'c Source,
    out: BufWriter<File>,
    bytes: u64,
    /// The number of rows above the header.
    skipped: u64,
    /// The number of rows with values, and the last of them.
    pub(super) rows: u64,
    last_row: u32,
    /// Whether the header is written, or the sheet has none.
    is_below_header: bool,
    /// The row after the last one with more than empty texts.
    pub(super) end: u32,
    /// The first row of the footer, which the reader of the CSV skips.
    footer: u32,
    pub(super) times: Times,
    findings: Findings,
    /// The first formula whose result is 0.
    zero_result: Option<Area>,
    /// The first formula without a result.
    missing_result: Option<Area>,
}

impl<'c> Conversion<'c> {
    pub(super) fn new(
        source: &'c Source,
        times: Times,
        skipped: u64,
        footer: u32,
    ) -> Result<Self, InputError> {
        let out = BufWriter::new(tempfile::tempfile().map_err(|error| spool_error(source.name(), error))?);
        let (findings, zero_result, missing_result) = (Findings::default(), None, None);
        Ok(Self {
            source,
            out,
            bytes: 0,
            skipped,
            rows: 0,
            last_row: 0,
            is_below_header: !source.table().options.names.is_empty(),
            end: 0,
            footer,
            times,
            findings,
            zero_result,
            missing_result,
        })
    }

    /// Writes the cells of at most so many `rows`. `merged` is sorted.
    pub(super) fn run(
        &mut self,
        cells: &mut Cells<'_, '_>,
        merged: &[Area],
        rows: u64,
    ) -> Result<(), InputError> {
        let (mut merges, mut row) = (Merges::new(merged), Vec::<Cell<'_>>::new());
        let (mut last, mut row_bytes) = (None, 0);
        while self.rows < rows
            && let Some(cell) = cells.next()?
        {
            // A name in the header may be merged with a row above it.
            if u64::from(cell.row) < self.skipped {
                if !matches!(cell.value, Value::Missing) && !cell.value.is_blank() {
                    merges.begin(&cell);
                }
                self.check_row(merges.held_bytes)?;
                continue;
            }
            let place = Some((cell.row, cell.column));
            if cell.row >= MAX_ROWS || cell.column as usize >= MAX_COLUMNS || place <= last {
                return Err(damaged(self.source, "a cell is out of place"));
            }
            last = place;
            if row.first().is_some_and(|first| first.row != cell.row) {
                self.write_row(&mut row, &mut merges)?;
                row_bytes = 0;
            }
            row_bytes += cell.value.text_bytes();
            self.check_row(row_bytes)?;
            row.push(cell);
        }
        self.write_row(&mut row, &mut merges)
    }

    /// Refuses a formula without a result, and a 0 that may only stand in for one.
    pub(super) fn refuse_uncalculated(&self, is_uncalculated: bool) -> Result<(), InputError> {
        if let Some(cell) = self.missing_result {
            return Err(self
                .no_result(cell, "a formula without one: open the workbook in a spreadsheet, and save it"));
        }
        let is_doubtful = is_uncalculated && !self.source.table().options.allow_zero_formulas;
        let Some(cell) = self.zero_result.filter(|_| is_doubtful) else { return Ok(()) };
        let error = self.no_result(cell, "0, which programs store for a formula that they do not calculate");
        let advice =
            Message::new("recalculate all formulas in a spreadsheet and save it, or if 0 is right, ");
        Err(error.advising(advice + Advice::AllowZeroFormulas))
    }

    pub(super) fn finish(self) -> Result<(File, Findings), InputError> {
        let text = self.out.into_inner().map_err(|error| spool_error(self.source.name(), error.into()))?;
        Ok((text, self.findings))
    }

    fn no_result(&self, cell: Area, found: &str) -> InputError {
        self.source.error(u64::from(cell.top) + 1, Fault::value(format!("a result in {cell}"), found))
    }

    fn is_comment(&self, cell: &Cell<'_>) -> bool {
        match (&cell.value, self.source.table().options.comment.as_deref()) {
            (Value::Text(text), Some(prefix)) => {
                cell.column == 0 && !prefix.is_empty() && text.starts_with(prefix)
            }
            _ => false,
        }
    }

    fn check_row(&self, bytes: usize) -> Result<(), InputError> {
        match bytes {
            0..=MAX_LINE => Ok(()),
            _ => Err(too_large(self.source, "the characters of a row", MAX_LINE as u64)),
        }
    }

    /// Writes and removes the cells of a row.
    fn write_row<'b>(
        &mut self,
        cells: &mut Vec<Cell<'b>>,
        merges: &mut Merges<'_, 'b>,
    ) -> Result<(), InputError> {
        let Some(row) = cells.first().map(|cell| cell.row) else { return Ok(()) };
        // A row without values of its own only makes the one above it higher.
        let has_values = !cells.iter().all(|cell| cell.value.is_blank());
        if has_values {
            merges.fill(row, cells);
            self.end = row + 1;
        }
        let is_header = !self.is_below_header && has_values && !self.is_comment(&cells[0]);
        let (line_ends, mut last_column) = ((row - self.last_row) as usize, 0);
        let mut text = vec![b'\n'; line_ends];
        for cell in cells.drain(..) {
            text.resize(text.len() + (cell.column - last_column) as usize, b',');
            last_column = cell.column;
            self.write_cell(&cell, &mut text);
            self.check_row(text.len() - line_ends)?;
            if !cell.value.is_blank()
                && let Some(area) = merges.begin(&cell)
                && area.right > area.left
                && self.is_below_header
                && row < self.footer
            {
                self.findings.add(Oddity::MergedColumns, &cell, || area.to_string());
            }
        }
        if is_header {
            // The name of a column is no value for the rows that it covers.
            merges.close();
            self.is_below_header = true;
        }
        (self.rows, self.last_row, self.bytes) = (self.rows + 1, row, self.bytes + text.len() as u64);
        if self.bytes > MAX_SHEET_BYTES {
            return Err(too_large(self.source, "the characters of its cells", MAX_SHEET_BYTES));
        }
        self.out.write_all(&text).map_err(|error| spool_error(self.source.name(), error))
    }

    fn write_cell(&mut self, cell: &Cell<'_>, out: &mut Vec<u8>) {
        let place = Area::of_cell(cell.row, cell.column);
        let text = match cell.value {
            Value::Text(ref text) => quoted(text),
            Value::Error(ref text) => quoted(text),
            // A footer must not affect the other rows.
            Value::Number(value, _) if cell.row >= self.footer => plain(value),
            _ if cell.row >= self.footer => "0".to_owned(),
            Value::Bool(value) => value.to_string(),
            Value::Number(value, format) => {
                if cell.is_result && value == 0.0 {
                    self.zero_result.get_or_insert(place);
                }
                self.number(cell, value, format)
            }
            Value::Missing => {
                self.missing_result.get_or_insert(place);
                "0".to_owned()
            }
        };
        out.extend_from_slice(text.as_bytes());
    }

    fn number(&mut self, cell: &Cell<'_>, value: f64, format: &NumberFormat) -> String {
        if *format == NumberFormat::Time
            && !self.source.table().options.keep_hidden_dates
            && let Some(text) = long_time(value)
        {
            self.findings.add(Oddity::LongTime, cell, || text.clone());
            return text;
        }
        match format {
            NumberFormat::Number => plain(value),
            // A name must stay that of its field.
            NumberFormat::Padded(_) if !self.is_below_header => plain(value),
            NumberFormat::Padded(_) => {
                let mut text = plain(value);
                let sign = usize::from(text.starts_with('-'));
                let zeros = format.zeros(value, text.find('.').unwrap_or(text.len()) - sign);
                if zeros > 0 && is_decimal(&text[sign..]) {
                    text.insert_str(sign, &"0".repeat(zeros));
                }
                text
            }
            NumberFormat::Date | NumberFormat::Time | NumberFormat::DateOrTime | NumberFormat::Duration => {
                self.times.text(value, format, cell.column).unwrap_or_else(|| {
                    self.findings.add(Oddity::NoDate, cell, || plain(value));
                    plain(value)
                })
            }
        }
    }
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

fn plain(value: f64) -> String {
    if value.fract() == 0.0 && value.abs() <= EXACT {
        (value as i64).to_string()
    } else {
        zmij::Buffer::new().format(value).to_owned()
    }
}

fn is_decimal(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

/// Returns the number in an unquoted cell of a sheet, if its format has added zeros to it.
#[inline]
pub(in crate::ingest) fn without_zeros(cell: &str) -> Option<String> {
    let (sign, digits) = cell.split_at(usize::from(cell.starts_with('-')));
    if !matches!(digits.as_bytes(), [b'0', b'0'..=b'9', ..]) || !is_decimal(digits) {
        return None;
    }
    let digits = digits.trim_start_matches('0');
    Some(format!("{sign}{}{digits}", if digits.is_empty() || digits.starts_with('.') { "0" } else { "" }))
}
