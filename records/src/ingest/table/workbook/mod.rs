//! Converts a sheet of an Excel workbook to CSV in a temporary file, which both passes read.

mod cell;
mod limits;

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};

use calamine::{DataRef, Reader, SheetType, SheetVisible, Xlsx};
use hollowcast::advice::Advice;

use super::MAX_COLUMNS;
use crate::ingest::error::shown;
use crate::ingest::source::{Meter, spool_error};
use crate::ingest::{Fault, InputError, Source};
use cell::Times;
use limits::MAX_SHEET_BYTES;

/// The largest number of rows that Excel allows.
const MAX_ROWS: u32 = 1 << 20;

type Workbook = Xlsx<BufReader<File>>;

/// A sheet as CSV. A row has the line of its number, and ends with its last value.
#[derive(Debug)]
pub(in crate::ingest) struct Sheet {
    pub(in crate::ingest) text: File,
    pub(super) name: String,
    /// The other visible sheets, unless the user has chosen this one.
    pub(super) ignored: Vec<String>,
}

impl Sheet {
    /// Converts the sheet that the options name, or else the first visible one with cells. `file` is that of `source`.
    pub(in crate::ingest) fn of(source: &Source, file: File, meter: &Meter<'_>) -> Result<Self, InputError> {
        // calamine may panic on a damaged file.
        let convert = AssertUnwindSafe(|| Self::convert(source, file, meter));
        catch_unwind(convert).unwrap_or_else(|_| Err(damaged(source, "the reader failed")))
    }

    fn convert(source: &Source, file: File, meter: &Meter<'_>) -> Result<Self, InputError> {
        limits::check(source, &file, meter)?;
        let mut workbook = Xlsx::new(BufReader::new(file)).map_err(|error| damaged(source, error))?;
        let mut names = candidates(source, &workbook)?.into_iter();
        loop {
            let name = names.next().ok_or_else(|| damaged(source, "it has no visible sheet"))?;
            let mut conversion = Conversion::new(source, meter, HashSet::new())?;
            conversion.run(&mut workbook, &name)?;
            // Only a whole column tells dates from times that fall on midnight.
            if !conversion.times.with_dates.is_disjoint(&conversion.times.with_times) {
                conversion = Conversion::new(source, meter, conversion.times.with_times)?;
                conversion.run(&mut workbook, &name)?;
            }
            if conversion.bytes > 0 || names.len() == 0 {
                let text =
                    conversion.out.into_inner().map_err(|error| spool_error(source.name(), error.into()))?;
                return Ok(Self { text, name, ignored: names.collect() });
            }
        }
    }
}

/// Returns the names of the sheets that may be meant.
fn candidates(source: &Source, workbook: &Workbook) -> Result<Vec<String>, InputError> {
    let sheets = workbook.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
    let Some(wanted) = &source.table().options.sheet else {
        let visible = sheets.filter(|sheet| sheet.visible == SheetVisible::Visible);
        return Ok(visible.map(|sheet| sheet.name.clone()).collect());
    };
    // Excel ignores the letter case of these names.
    if let Some(sheet) = sheets.clone().find(|sheet| sheet.name.to_lowercase() == wanted.to_lowercase()) {
        return Ok(vec![sheet.name.clone()]);
    }
    let names = sheets.map(|sheet| shown(&sheet.name)).collect::<Vec<_>>().join(", ");
    let error = refused(source, format!("it has no sheet {}, only {names}", shown(wanted)));
    Err(error.advising(hollowcast::advice::Message::from(Advice::Sheet) + " with one of these names"))
}

/// Writes the cells of a sheet.
struct Conversion<'c> {
    source: &'c Source,
    meter: &'c Meter<'c>,
    out: BufWriter<File>,
    bytes: u64,
    times: Times,
    /// Row and column of the last cell that was written.
    last: Option<(u32, u32)>,
}

impl<'c> Conversion<'c> {
    fn new(source: &'c Source, meter: &'c Meter<'c>, with_times: HashSet<u32>) -> Result<Self, InputError> {
        let out = BufWriter::new(tempfile::tempfile().map_err(|error| spool_error(source.name(), error))?);
        Ok(Self { source, meter, out, bytes: 0, times: Times { with_times, ..Times::default() }, last: None })
    }

    fn run(&mut self, workbook: &mut Workbook, sheet: &str) -> Result<(), InputError> {
        let (source, mut text) = (self.source, Vec::new());
        self.times.is_1904 = workbook.has_1904_epoch();
        let mut cells = workbook.worksheet_cells_reader(sheet).map_err(|error| damaged(source, error))?;
        while let Some(cell) =
            cells.next_cell_with_formula_metadata().map_err(|error| damaged(source, error))?
        {
            self.meter.advance(0).map_err(|error| source.read_error(0, error))?;
            let (row, column) = cell.pos;
            match (&cell.value, &cell.formula) {
                _ if u64::from(row) < source.table().options.skip_lines => continue,
                (DataRef::Empty, None) => continue,
                (DataRef::Empty, Some(_)) => {
                    let found = "a formula without one: open the workbook in a spreadsheet, and save it";
                    let fault = Fault::value(format!("a value in column {}", u64::from(column) + 1), found);
                    return Err(source.error(u64::from(row) + 1, fault));
                }
                _ if row >= MAX_ROWS || column as usize >= MAX_COLUMNS || Some(cell.pos) <= self.last => {
                    return Err(damaged(source, "a cell is out of place"));
                }
                _ => {}
            }
            let (last_row, last_column) = self.last.replace(cell.pos).unwrap_or_default();
            text.clear();
            text.resize((row - last_row) as usize, b'\n');
            text.resize(text.len() + (column - if row == last_row { last_column } else { 0 }) as usize, b',');
            cell::write(&cell.value, column, &mut self.times, &mut text);
            self.bytes += text.len() as u64;
            if self.bytes > MAX_SHEET_BYTES {
                return Err(limits::exceeded(source, "the text of its cells", MAX_SHEET_BYTES));
            }
            self.out.write_all(&text).map_err(|error| spool_error(source.name(), error))?;
        }
        Ok(())
    }
}

fn refused(source: &Source, problem: String) -> InputError {
    InputError::Workbook { file: source.name().to_owned(), problem }
}

fn damaged(source: &Source, reason: impl std::fmt::Display) -> InputError {
    refused(source, format!("it is damaged or of another format ({reason}); save it again as .xlsx"))
}

/// Returns the error of a read: the file is damaged, unless reading was stopped.
fn unreadable(source: &Source, meter: &Meter<'_>, error: io::Error) -> InputError {
    meter.advance(0).map_or_else(|stopped| source.read_error(0, stopped), |()| damaged(source, error))
}
