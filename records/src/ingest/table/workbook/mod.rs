//! Converts a sheet of an Excel workbook to CSV in a temporary file, which both passes read.
//!
//! A workbook is a zip [`Package`] of XML parts. The [`Book`] has what its sheets share, [`Cells`] reads a sheet, and a [`Conversion`] writes it. The crate
//! `calamine` would tell neither the format of a cell nor whether formulas were calculated, and does not bound its memory.

mod area;
mod book;
mod cells;
mod choice;
mod conversion;
mod format;
mod merges;
mod notes;
mod package;
mod part;
mod strict;
mod times;

use std::collections::HashSet;
use std::fmt::Display;
use std::fs::File;

use crate::ingest::source::Meter;
use crate::ingest::{InputError, Source};
use book::Book;
use cells::Cells;
pub(in crate::ingest) use choice::TypeNames;
use conversion::Conversion;
pub(super) use conversion::without_zeros;
use notes::Findings;
pub(in crate::ingest) use package::{MAX_ENTRIES, stated_parts};
use package::{MAX_SHEET_BYTES, Package, too_large};
use times::Times;

/// The largest number of cells that get the value of a merged range.
const MAX_FILLED_CELLS: u64 = 1 << 24;

/// A sheet as CSV. A row has the line of its number, and ends with its last value.
#[derive(Debug)]
pub(in crate::ingest) struct Sheet {
    pub(in crate::ingest) text: File,
    pub(super) name: String,
    /// The other visible sheets, unless the user has chosen this one.
    pub(super) ignored: Vec<String>,
    findings: Findings,
}

impl Sheet {
    /// Converts the sheet that the options name, or else the first visible one with cells. `file` is that of `source`.
    pub(in crate::ingest) fn of(source: &Source, file: File, meter: &Meter<'_>) -> Result<Self, InputError> {
        let mut package = Package::open(source, file, meter)?;
        let (book, links) = Book::read(&mut package)?;
        let (mut tabs, mut bytes) = (choice::candidates(source, &book.tabs)?.into_iter(), 0u64);
        loop {
            let tab = tabs.next().ok_or_else(|| damaged(source, "it has no visible sheet"))?;
            let path = links.path(tab);
            bytes = bytes.saturating_add(package.part(&path)?.size);
            if bytes > MAX_SHEET_BYTES {
                return Err(too_large(source, "its sheets", MAX_SHEET_BYTES));
            }
            let conversion = convert(&mut package, &book, &path)?;
            if conversion.rows > 0 || tabs.len() == 0 {
                let (text, findings) = conversion.finish()?;
                let ignored = tabs.map(|tab| tab.name.clone()).collect();
                return Ok(Self { text, name: tab.name.clone(), ignored, findings });
            }
        }
    }
}

/// Converts a sheet. It is read again if its end changes the meaning of earlier cells.
fn convert<'p>(package: &mut Package<'p>, book: &Book, path: &str) -> Result<Conversion<'p>, InputError> {
    let (source, mut merged, mut with_times) = (package.source, Vec::new(), HashSet::new());
    let footer_rows = u32::try_from(source.table().options.skip_footer).unwrap_or(u32::MAX);
    let mut footer = None;
    loop {
        let times = Times { is_1904: book.is_1904, with_times, ..Times::default() };
        let mut conversion = Conversion::new(source, times, footer.unwrap_or(u32::MAX))?;
        let mut cells = Cells::new(book, package.part(path)?);
        conversion.run(&mut cells, &merged)?;
        // Only a whole column tells dates from times that fall on midnight.
        let has_mixed_dates = !conversion.times.with_dates.is_disjoint(&conversion.times.with_times);
        if footer_rows > 0 && footer.is_none() {
            footer = Some(conversion.end.saturating_sub(footer_rows));
            conversion.times.with_times.clear();
        } else if merged.len() == cells.merged.len() && !has_mixed_dates {
            return conversion.refuse_uncalculated(cells.is_uncalculated).map(|()| conversion);
        }
        (merged, with_times) = (cells.merged, conversion.times.with_times);
        merged.sort_unstable();
        let filled = merged.iter().map(|area| conversion.rows.min((area.bottom - area.top).into()));
        if filled.sum::<u64>() > MAX_FILLED_CELLS {
            return Err(exceeded(source, "the rows of its merged ranges", MAX_FILLED_CELLS));
        }
    }
}

fn refused(source: &Source, problem: String) -> InputError {
    InputError::Workbook { file: source.name().to_owned(), problem }
}

fn damaged(source: &Source, reason: impl Display) -> InputError {
    // The parser may quote a whole tag.
    let reason: String = reason.to_string().chars().take(200).collect();
    refused(source, format!("it is damaged or of another format ({reason}); save it again as .xlsx"))
}

fn exceeded(source: &Source, what: &str, limit: impl Display) -> InputError {
    refused(source, format!("{what} exceed the limit of {limit}; save the sheet as CSV"))
}
