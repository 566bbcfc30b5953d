//! Copies records that are arrays as objects, and finds the headers among them.

use std::ops::Range;

use hollowcast::advice::{Advice, Message};

use super::scanner::Scanner;
use super::walker::{decoded, encoded};
use crate::ingest::error::shown;
use crate::ingest::{Fault, InputError, Source};
use crate::shell::quoted;

/// The topic of the notes on a header whose names are not the given ones.
const OTHER_HEADER: &str = "other header";

/// Gives the values of arrays the names from the options.
pub(super) struct RowCopier<'a> {
    names: &'a [String],
    /// The names as JSON.
    written_names: Vec<String>,
    /// The places of the values of the current row in its copy.
    cells: Vec<Range<usize>>,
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
        Self { names, written_names: names.iter().map(|name| encoded(name)).collect(), cells: Vec::new() }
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
            copy.extend(name.bytes().chain([b':']));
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

    /// Refuses a header that has the names in another order, because the values would move to other fields.
    fn is_record(
        &self,
        cells: &[&[u8]],
        is_first: bool,
        source: &Source,
        line: u64,
    ) -> Result<bool, InputError> {
        let is_text = |cell: &&[u8]| cell.starts_with(b"\"");
        let text =
            |cell: &&[u8]| if is_text(cell) { decoded(cell) } else { String::from_utf8_lossy(cell).into() };
        let texts: Vec<_> = cells.iter().map(text).collect();
        let likeness = self.likeness(&texts);
        let has_all_names = likeness.found == self.names.len() && cells.iter().any(is_text);
        let may_be_header = has_all_names || is_first && cells.iter().all(is_text);
        if may_be_header && likeness.is_reordered() {
            let expected = format!("a record, or the header {}", shown(&self.names.join(",")));
            let error = source.error(line, Fault::value(expected, shown(&texts.join(","))));
            return Err(error.advising(Message::new("if the columns have moved, ") + naming(&texts)));
        }
        if may_be_header && !has_all_names && likeness.found > 0 {
            note_other_header(source, line, &texts);
        }
        Ok(!has_all_names)
    }

    /// Moves past a value beside the records, and notes if it lists the names in another order.
    pub(super) fn pass_beside(&self, scanner: &mut Scanner<'_>) -> Result<(), InputError> {
        if !self.has_names() || scanner.peek()? != Some(b'[') {
            return scanner.pass_value(None);
        }
        let (line, mut texts) = (scanner.line, Vec::new());
        let mut list = scanner.enter()?.expect("the scanner is at an array");
        while scanner.next_in(&mut list)? {
            let (is_kept, mut text) =
                (scanner.peek()? == Some(b'"') && texts.len() < self.names.len(), Vec::new());
            scanner.pass_value(is_kept.then_some(&mut text))?;
            texts.extend(is_kept.then(|| decoded(&text)));
        }
        if texts.len() == self.names.len()
            && list.count == texts.len() as u64
            && self.likeness(&texts).is_reordered()
        {
            let facts = format!(
                "{}:{line}: the list {} has the names of the columns in another order; if it is the header, ",
                scanner.source.name(),
                shown(&texts.join(","))
            );
            scanner.source.table().findings.note("header beside", Message::new(facts) + naming(&texts));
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

/// Notes a first row that looks like a header, unless it has the given names.
pub(super) fn note_other_header(source: &Source, line: u64, texts: &[String]) {
    let names = &source.table().options.names;
    if texts.len() == names.len() && names.iter().zip(texts).all(|(name, text)| is_same(name, text)) {
        return;
    }
    let facts = format!(
        "{}:{line}: the row {} counts as a record, but looks like a header; if it is one, ",
        source.name(),
        shown(&texts.join(","))
    );
    source.table().findings.note(OTHER_HEADER, Message::new(facts) + naming(texts));
}

fn is_same(name: &str, text: &str) -> bool {
    name.trim().eq_ignore_ascii_case(text.trim())
}

fn naming(names: &[String]) -> Message {
    Message::from(Advice::Names) + format!(" {}", quoted(&names.join(",")))
}
