//! Copies records that are arrays as objects, and finds the headers among them.

use std::ops::Range;

use hollowcast::advice::{Advice, Message};

use super::scanner::Scanner;
use super::walker::{Walker, decoded, encoded};
use crate::ingest::error::shown;
use crate::ingest::headings::{is_usual_heading, is_value};
use crate::ingest::{Fault, InputError, Source, is_null_word};
use crate::internal::shell::quoted;

/// The topic of the notes on a header whose names are not the given ones.
const OTHER_HEADER: &str = "other header";

/// The names of members beside the rows that hold their header.
const HEADER_MEMBERS: [&str; 5] = ["columns", "column_names", "fields", "header", "headers"];

/// Gives the values of arrays the names from the options.
pub(super) struct RowCopier<'a> {
    names: &'a [String],
    /// The names as JSON.
    written_names: Vec<String>,
    /// The places of the values of the current row in its copy.
    cells: Vec<Range<usize>>,
    /// The line and the texts of a first row that may be a header with other names. The next row tells.
    doubtful: Option<(u64, Vec<String>)>,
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
            doubtful: None,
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
        if let Some((line, texts)) = self.doubtful.take().filter(|_| !is_first) {
            self.check_row_above(&texts, copy, scanner.source, line)?;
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
            return Err(self.other_header(source, line, &texts));
        } else if may_be_header {
            if likeness.found > 0 {
                note_other_header(source, line, &texts);
            }
            self.doubtful = Some((line, texts));
        }
        Ok(!has_all_names)
    }

    /// Refuses a first row that has a name of a column, and words where the current row has numbers.
    ///
    /// A record can have one of these signs, as `["id","Indonesian"]` and `["basic","free"]` do.
    fn check_row_above(
        &self,
        texts: &[String],
        copy: &[u8],
        source: &Source,
        line: u64,
    ) -> Result<(), InputError> {
        let is_word = |text: &str| !text.is_empty() && !is_value(text) && !is_null_word(text);
        let words = (texts.iter().zip(&self.cells))
            .filter(|(text, cell)| is_word(text) && is_value(&text_of(&copy[cell.start..cell.end])))
            .count();
        let Likeness { found, in_place } = self.likeness(texts);
        // In a pair such as `["name","Assam"]`, no value can have moved.
        let has_name = found > 0 && self.names.len() - in_place > 1;
        if (words > 0 && has_name) || (words > 1 && texts.iter().any(|text| is_usual_heading(text))) {
            return Err(self.other_header(source, line, texts));
        }
        if words > 0 && self.has_header {
            note_other_header(source, line, texts);
        }
        Ok(())
    }

    fn other_header(&self, source: &Source, line: u64, texts: &[String]) -> InputError {
        let expected = format!("the header {}", shown(&self.names.join(",")));
        let error = source.error(line, Fault::value(expected, shown(&texts.join(","))));
        error.advising(Message::new("if the columns have moved or have other names, ") + naming(texts))
    }

    /// Moves past a value beside the records, and compares it with the names if it may be their header.
    pub(super) fn pass_beside(&self, walker: &mut Walker<'_>) -> Result<(), InputError> {
        let scanner = &mut walker.scanner;
        if !self.has_names() || scanner.peek()? != Some(b'[') {
            return scanner.pass_value(None);
        }
        let member = walker.above.last().map(|level| scanner.name_in(&level.container)).unwrap_or_default();
        let is_header = HEADER_MEMBERS.iter().any(|name| is_same(name, &member));
        let (line, mut texts) = (scanner.line, Vec::new());
        let mut list = scanner.enter()?.expect("the scanner is at an array");
        while scanner.next_in(&mut list)? {
            let (is_kept, mut text) =
                (scanner.peek()? == Some(b'"') && texts.len() < self.names.len(), Vec::new());
            scanner.pass_value(is_kept.then_some(&mut text))?;
            texts.extend(is_kept.then(|| decoded(&text)));
        }
        if texts.len() != self.names.len() || list.count != texts.len() as u64 {
            return Ok(());
        }
        let likeness = self.likeness(&texts);
        // With other names, the user may have chosen to rename the columns.
        if is_header && likeness.is_reordered() && likeness.found == texts.len() {
            return Err(self.other_header(scanner.source, line, &texts));
        }
        if likeness.is_reordered() || (is_header && likeness.in_place < texts.len()) {
            let facts = format!(
                "{}:{line}: the list {} differs from the names of the columns; if it is the header, ",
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

/// Returns a string without its quotes and escapes, and any other value as it is written.
fn text_of(cell: &[u8]) -> String {
    if cell.starts_with(b"\"") { decoded(cell) } else { String::from_utf8_lossy(cell).into() }
}

fn is_same(name: &str, text: &str) -> bool {
    name.trim().eq_ignore_ascii_case(text.trim())
}

fn naming(names: &[String]) -> Message {
    Message::from(Advice::Names) + format!(" {}", quoted(&names.join(",")))
}
