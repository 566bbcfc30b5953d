//! Converts a sheet of an Excel workbook to CSV in a temporary file, which both passes read.
//!
//! A workbook is a zip [`Package`] of XML parts. The [`Book`] has what its sheets share, [`Cells`] reads a sheet, and a [`Conversion`] writes it. The crate
//! `calamine` 0.41 tells the format of a cell, but not whether formulas were calculated, and does not bound its memory.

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
use std::io::{Read, Seek};

use hollowcast::advice::{Advice, Message};

use super::{Candidate, DETECTION_BYTES, Meter, SEARCHED_ROWS, Source, find_header, spool_error};
use crate::ingest::bytes::{Dialect, InputError, shown, sifted};
use book::Book;
use cells::Cells;
pub(in crate::ingest) use choice::TypeNames;
use conversion::Conversion;
pub(in crate::ingest) use conversion::without_zeros;
use notes::Findings;
use package::{MAX_SHEET_BYTES, Package, too_large};
use times::Times;

/// The largest number of cells that get the value of a merged range.
const MAX_FILLED_CELLS: u64 = 1 << 24;

/// A sheet as CSV. A row has the line of its number, and ends with its last value.
#[derive(Debug)]
pub(in crate::ingest) struct Sheet {
    pub(in crate::ingest) text: File,
    pub(in crate::ingest) name: String,
    /// The other visible sheets, unless the user has chosen this one.
    pub(in crate::ingest) ignored: Vec<String>,
    /// The first text above the header, which is skipped.
    pub(in crate::ingest) title: Option<String>,
    findings: Findings,
}

impl Sheet {
    /// Converts the sheet that the options name, or else the visible one that has the columns of the key.
    ///
    /// If none has them, it is the first with cells. `file` is that of `source`.
    pub(in crate::ingest) fn of(source: &Source, file: File, meter: &Meter<'_>) -> Result<Self, InputError> {
        let mut package = Package::open(source, file, meter)?;
        let (book, links) = Book::read(&mut package)?;
        let (tabs, mut bytes) = (choice::candidates(source, &book.tabs)?, 0u64);
        let (mut with_key, mut with_cells) = (Vec::new(), None);
        for (at, tab) in tabs.iter().enumerate() {
            let path = links.path(tab);
            bytes = bytes.saturating_add(package.part(&path)?.size);
            if bytes > MAX_SHEET_BYTES {
                return Err(too_large(source, "its sheets", MAX_SHEET_BYTES));
            }
            let (has_cells, header) = search(&mut package, &book, &path)?;
            with_cells = with_cells.or(has_cells.then_some(at));
            with_key.extend(header.map(|header| (at, header)));
        }
        if let [(first, _), (second, _), ..] = with_key[..] {
            let (first, second) = (shown(&tabs[first].name), shown(&tabs[second].name));
            let error =
                refused(source, format!("both sheets {first} and {second} have the columns of the key"));
            return Err(error.advising(Message::from(Advice::Sheet) + " to choose one"));
        }
        let chosen = with_key.first().map(|(at, _)| *at).or(with_cells).unwrap_or(0);
        let tab = tabs.get(chosen).ok_or_else(|| damaged(source, "it has no visible sheet"))?;
        let (title, skipped) = match with_key.first() {
            Some((_, header)) => (header.title(source)?, header.line - 1),
            None => (None, source.table().options.skip_lines),
        };
        let (text, findings) = convert(&mut package, &book, &links.path(tab), skipped)?.finish()?;
        let ignored =
            tabs.iter().filter(|other| other.name != tab.name).map(|other| other.name.clone()).collect();
        Ok(Self { text, name: tab.name.clone(), ignored, title, findings })
    }
}

/// Converts the first rows of a sheet. Returns whether it has cells, and its header.
fn search(
    package: &mut Package<'_>,
    book: &Book,
    path: &str,
) -> Result<(bool, Option<Candidate>), InputError> {
    let (source, options) = (package.source, &package.source.table().options);
    let mut conversion = Conversion::new(source, Times::default(), options.skip_lines, u32::MAX)?;
    conversion.run(&mut Cells::new(book, package.part(path)?), &[], SEARCHED_ROWS as u64)?;
    let (has_cells, (mut file, _), mut text) = (conversion.rows > 0, conversion.finish()?, Vec::new());
    let read = file.rewind().and_then(|()| {
        sifted(Box::new(file), Dialect::SHEET, options).take(DETECTION_BYTES).read_to_end(&mut text)
    });
    read.map_err(|error| spool_error(source.name(), error))?;
    Ok((has_cells, find_header(source, &text, std::iter::once(Dialect::SHEET))))
}

/// Converts a sheet. It is read again if its end changes the meaning of earlier cells.
fn convert<'p>(
    package: &mut Package<'p>,
    book: &Book,
    path: &str,
    skipped: u64,
) -> Result<Conversion<'p>, InputError> {
    let (source, mut merged, mut with_times) = (package.source, Vec::new(), HashSet::new());
    let footer_rows = u32::try_from(source.table().options.skip_footer).unwrap_or(u32::MAX);
    let mut footer = None;
    loop {
        let times = Times { is_1904: book.is_1904, with_times, ..Times::default() };
        let mut conversion = Conversion::new(source, times, skipped, footer.unwrap_or(u32::MAX))?;
        let mut cells = Cells::new(book, package.part(path)?);
        conversion.run(&mut cells, &merged, u64::MAX)?;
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
