//! Copies records that are arrays as objects, and finds the headers among them.

use std::ops::Range;

use hollowcast::advice::{Advice, Message};

use super::scanner::Scanner;
use super::walker::{Walker, decoded, encoded};
use crate::ingest::bytes::{Fault, InputError, TextOptions, shown};
use crate::ingest::rows::{Source, is_usual_heading};
use crate::internal::shell::quoted;

/// The names of members beside the rows that hold their header.
const HEADER_MEMBERS: [&str; 5] = ["columns", "column_names", "fields", "header", "headers"];

/// Gives the values of arrays the names from the options.
pub(super) struct RowCopier<'a> {
    names: &'a [String],
    /// The names as JSON.
    written_names: Vec<String>,
    /// The places of the values of the current row in its copy.
    cells: Vec<Range<usize>>,
    /// Whether an earlier row was the header.
    has_header: bool,
}

/// How the texts of a row compare with the given names.
#[derive(Clone, Copy)]
struct Likeness {
    /// The number of names that the row has.
    found: usize,
    /// The number of those that it has in their places.
    in_place: usize,
}

impl Likeness {
    fn is_reordered(self) -> bool {
        self.found > 1 && self.in_place < self.found
    }
}

impl<'a> RowCopier<'a> {
    pub(super) fn new(source: &'a Source) -> Self {
        let names = &source.table().options.names;
        Self {
            names,
            written_names: names.iter().map(|name| encoded(name)).collect(),
            cells: Vec::new(),
            has_header: false,
        }
    }

    pub(super) fn has_names(&self) -> bool {
        !self.names.is_empty()
    }

    /// Copies the next array as an object. Returns `false` for a header, which is no record.
    pub(super) fn copy(
        &mut self,
        scanner: &mut Scanner<'_>,
        is_first: bool,
        copy: &mut Vec<u8>,
    ) -> Result<bool, InputError> {
        let line = scanner.line;
        let mut row = scanner.enter()?.expect("the scanner is at an array");
        self.cells.clear();
        while scanner.next_in(&mut row)? {
            let Some(name) = self.written_names.get(self.cells.len()) else {
                scanner.pass_value(None)?;
                continue;
            };
            copy.push(if row.count == 1 { b'{' } else { b',' });
            copy.extend(name.bytes().chain(*b":"));
            let start = copy.len();
            scanner.pass_value(Some(copy))?;
            self.cells.push(start..copy.len());
        }
        copy.push(b'}');
        let is_short = (1..self.names.len() as u64).contains(&row.count);
        if row.count != self.names.len() as u64 && !(is_short && scanner.source.table().options.short_rows) {
            let expected = format!("{} values, one for each name", self.names.len());
            let fault = Fault::syntax(scanner.column, expected, row.count.to_string());
            let error = scanner.source.error(scanner.line, fault);
            let advice = Message::new("if rows leave out their last values, ") + Advice::ShortRows;
            return Err(if is_short { error.advising(advice) } else { error });
        }
        let begins_with = |name: &String| copy[self.cells[0].clone()].eq_ignore_ascii_case(name.as_bytes());
        if !is_first && (self.names.len() == 1 || !self.written_names.iter().any(begins_with)) {
            return Ok(true);
        }
        let cells: Vec<_> = self.cells.iter().map(|cell| &copy[cell.clone()]).collect();
        self.is_record(&cells, is_first, scanner.source, line)
    }

    /// Refuses a header that differs from the names, because the values could move to other fields.
    fn is_record(
        &mut self,
        cells: &[&[u8]],
        is_first: bool,
        source: &Source,
        line: u64,
    ) -> Result<bool, InputError> {
        let is_text = |cell: &&[u8]| cell.starts_with(b"\"");
        let texts: Vec<_> = cells.iter().copied().map(text_of).collect();
        let likeness = self.likeness(&texts);
        let has_all_names = likeness.found == self.names.len() && cells.iter().any(is_text);
        let may_be_header = has_all_names || is_first && cells.iter().all(is_text);
        if has_all_names && !likeness.is_reordered() {
            self.has_header = true;
        } else if may_be_header && likeness.found > 1 {
            return Err(other_header(source, line, &texts));
        } else if may_be_header
            && (likeness.found > 0 || self.has_header && texts.iter().any(|text| is_usual_heading(text)))
        {
            refuse_other_header(source, line, &texts)?;
        }
        Ok(!has_all_names)
    }

    /// Moves past a value beside the records, and compares it with the names if it may be their header.
    pub(super) fn pass_beside(&self, walker: &mut Walker<'_>) -> Result<(), InputError> {
        let scanner = &mut walker.scanner;
        let member = walker.above.last().map_or_default(|level| scanner.name_in(&level.container));
        let is_header = self.has_names() && HEADER_MEMBERS.iter().any(|name| is_same(name, &member));
        if !is_header || scanner.peek()? != Some(b'[') {
            return scanner.skip_value();
        }
        let (line, mut texts) = (scanner.line, Vec::new());
        let mut list = scanner.enter()?.expect("the scanner is at an array");
        while scanner.next_in(&mut list)? {
            let (is_kept, mut text) =
                (scanner.peek()? == Some(b'"') && texts.len() < self.names.len(), Vec::new());
            if is_kept {
                scanner.pass_value(Some(&mut text))?;
                texts.push(decoded(&text));
            } else {
                scanner.skip_value()?;
            }
        }
        if texts.len() != self.names.len() || list.count != texts.len() as u64 {
            return Ok(());
        }
        // With other names, the user has chosen to rename the columns.
        if self.likeness(&texts).is_reordered() {
            return Err(other_header(scanner.source, line, &texts));
        }
        Ok(())
    }

    fn likeness(&self, texts: &[String]) -> Likeness {
        Likeness {
            found: self.names.iter().filter(|name| texts.iter().any(|text| is_same(name, text))).count(),
            in_place: self.names.iter().zip(texts).filter(|(name, text)| is_same(name, text)).count(),
        }
    }
}

fn other_header(source: &Source, line: u64, texts: &[String]) -> InputError {
    let (names, texts) = (source.table().options.names.join(","), texts.join(","));
    let error = source.error(line, Fault::value(format!("the header {}", shown(&names)), shown(&texts)));
    let advice = Message::new("if the columns have moved or have other names, ") + Advice::Names;
    error.advising(advice + format!(" {}", quoted(&texts)))
}

/// Refuses a first row that may be a record or a header, unless it has the given names.
pub(super) fn refuse_other_header(source: &Source, line: u64, texts: &[String]) -> Result<(), InputError> {
    let TextOptions { names, all_rows, .. } = &source.table().options;
    let has_names =
        texts.len() == names.len() && names.iter().zip(texts).all(|(one, other)| is_same(one, other));
    if has_names || *all_rows {
        return Ok(());
    }
    Err(other_header(source, line, texts).advising(Message::new("if it is a record, ") + Advice::AllRows))
}

/// Returns a string without its quotes and escapes, and any other value as it is written.
fn text_of(cell: &[u8]) -> String {
    if cell.starts_with(b"\"") { decoded(cell) } else { String::from_utf8_lossy(cell).into() }
}

fn is_same(name: &str, text: &str) -> bool {
    name.trim().eq_ignore_ascii_case(text.trim())
}
