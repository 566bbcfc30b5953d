//! Tells the user which cells were ambiguous, and which option settles them.

use std::collections::HashSet;

use hollowcast::Error;
use hollowcast::advice::{Advice, Message};
use hollowcast::schema::infer::InferenceError;

use super::Header;
use super::column::Column;
use super::expected::{Kind, folded};
use super::header_faults::is_record;
use super::spelling::{CellKind, from_decimal_comma, has_three_decimals, is_null_word};
use super::survey::{Sample, Seen, Survey};
use crate::ingest::encoding::utf8_sample;
use crate::ingest::error::shown;
use crate::ingest::{InputError, LongNumbers, Source};

/// What the first pass has to say about the text files and workbooks of a type.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    notes: Vec<Message>,
    /// The subjects of the notes. Many files of one kind get each note once.
    subjects: HashSet<(&'static str, String)>,
    misfits: Vec<Misfit>,
    /// The numbers of JSON that a float would round.
    pub(crate) long_numbers: LongNumbers,
}

/// The first cell of a column that its field cannot hold.
#[derive(Debug)]
struct Misfit {
    file: String,
    column: String,
    cell: Sample,
    /// The whole problem, if the cell shows a better remedy than another type.
    problem: Option<Message>,
}

impl Remarks {
    /// Removes and returns the notes.
    pub(crate) fn take_notes(&mut self) -> Vec<Message> {
        std::mem::take(&mut self.notes)
    }

    /// Adds the cell, and its probable cause, to an error of inference about it.
    pub(crate) fn explain(&self, error: Error) -> Error {
        let Some(InferenceError::Value { file, line, field, .. }) = error.downcast_ref() else {
            return error;
        };
        let is_meant = |it: &&Misfit| it.file == *file && it.column == *field && it.cell.line == *line;
        let message = match self.misfits.iter().find(is_meant) {
            Some(Misfit { problem: Some(problem), .. }) => {
                Message::new(format!("{file}:{line}: field {field}: ")) + problem.clone()
            }
            Some(Misfit { cell, .. }) => error.message() + format!("; the cell is {}", shown(&cell.text)),
            None => return error,
        };
        error.with_message(message)
    }

    fn note(&mut self, topic: &'static str, subject: &str, note: Message) {
        if self.subjects.insert((topic, subject.to_owned())) {
            self.notes.push(note);
        }
    }

    /// Warns of a file that seems to be UTF-8, but is read in another encoding.
    pub(in crate::ingest) fn about_encoding(&mut self, source: &Source) -> Result<(), InputError> {
        let Some(encoding) = source.assumed_encoding() else { return Ok(()) };
        if let Some((line, text)) = utf8_sample(source.read(&|_| {})?) {
            let (file, text, name) = (source.name(), shown(&text), encoding.name());
            let facts =
                format!("{file}:{line}: {text} looks like UTF-8, but is read as {name}; if it is UTF-8, ");
            self.note("encoding", "", Message::new(facts) + Advice::Encoding("utf-8".to_owned()));
        }
        Ok(())
    }

    pub(super) fn about_sheets(&mut self, source: &Source) -> Result<(), InputError> {
        if let Some(sheet) = source.sheet()?.filter(|sheet| !sheet.ignored.is_empty()) {
            let others = sheet.ignored.iter().map(|name| shown(name)).collect::<Vec<_>>().join(", ");
            let facts =
                format!("{}: reading the sheet {}, not {others}; ", source.name(), shown(&sheet.name));
            self.note("sheets", &others, Message::new(facts) + Advice::Sheet + " to choose another one");
        }
        Ok(())
    }

    pub(super) fn about_cells(
        &mut self,
        source: &Source,
        header: &Header,
        survey: &Survey,
    ) -> Result<(), InputError> {
        let notes = source.sheet()?.into_iter().flat_map(|sheet| sheet.notes(source, header, survey));
        notes.for_each(|(topic, column, note)| self.note(topic, column, note));
        Ok(())
    }

    pub(super) fn about_table(&mut self, source: &Source, header: &Header, survey: &Survey) {
        let (file, settings) = (source.name(), source.table());
        if let Some(Sample { line, text }) = &survey.total {
            let note = format!(
                "{file}:{line}: the row {} counts as a record; remove it if it is a sum",
                shown(text)
            );
            self.note("total", "", note.into());
        }
        if let Some((line, is_skipped)) = survey.odd_rows.header {
            let result = match is_skipped {
                true => "such rows are skipped; if it is a record, quote it differently from the header",
                false => "it counts as a record; remove it if files were joined",
            };
            self.note(
                "repeated header",
                result,
                format!("{file}:{line}: the row repeats the header, and {result}").into(),
            );
        }
        if settings.expected.key.is_empty() {
            self.about_keyless(file, header, survey);
        }
        for (column, word) in settings.nulls.iter().filter_map(|null| null.split_once('=')) {
            if !column.is_empty() && header.names().all(|name| folded(name) != folded(column)) {
                let note =
                    format!("{file} has no column {column}, in which {} could stand for null", shown(word));
                self.note("null", column, note.into());
            }
        }
        for (column, seen) in header.columns.iter().zip(&survey.columns) {
            let cells = Cells { source, header, column, seen };
            let notes = [("type", cells.note_on_type()), ("null word", cells.note_on_null_word())];
            for (topic, note) in notes {
                note.into_iter().for_each(|note| self.note(topic, &column.name, note));
            }
            if let Some(cell) = seen.misfit.clone() {
                let (file, column, problem) = (file.to_owned(), column.name.clone(), cells.problem(&cell));
                self.misfits.push(Misfit { file, column, cell, problem });
            }
        }
    }

    /// Reports what a key would have shown.
    fn about_keyless(&mut self, file: &str, header: &Header, survey: &Survey) {
        if survey.odd_rows.blank > 0 {
            let note =
                format!("{file}: rows of empty cells are no records; it has {}", survey.odd_rows.blank);
            self.note("blank rows", "", note.into());
        }
        if header.columns.iter().any(|column| column.kind.is_some()) {
            return;
        }
        let has_delimiter = |cell: &Sample| cell.text.contains([';', '\t', '|']);
        if is_record(header.names().take(1).map(String::as_str)) {
            let note = format!("{file}:{}: the names of the columns look like values", header.line);
            self.note("header", "", (note + "; if the header is missing, add it").into());
        } else if matches!(&survey.columns[..], [only] if only.text.as_ref().is_some_and(has_delimiter)) {
            self.note("header", "", Message::new(format!("{file} has one column; ")) + header.if_title());
        }
    }
}

/// The cells of a column in a file.
struct Cells<'c> {
    source: &'c Source,
    header: &'c Header,
    column: &'c Column,
    seen: &'c Seen,
}

impl Cells<'_> {
    fn cite(&self, cell: &Sample) -> String {
        format!("{} in {}:{}", shown(&cell.text), self.source.name(), cell.line)
    }

    fn typed(&self, to: &str) -> Advice {
        Advice::ColumnType { column: self.column.name.clone(), to: to.to_owned() }
    }

    /// Whether a cell is another number, or one at all, with a decimal comma.
    fn needs_decimal_comma(&self, cell: &Sample) -> bool {
        !self.header.has_decimal_comma()
            && cell.text.contains([',', '.', ' ', '\u{a0}', '\u{202f}'])
            && cell.text.trim() == cell.text
            && from_decimal_comma(&cell.text).is_some()
    }

    fn note_on_type(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let begin = |facts: String| Message::new(format!("column {name} {facts}"));
        let is_given = self.source.table().expected.is_given(name);
        let has_numbers = !seen.has_words && (self.header.has_semicolons() || !seen.shape.text.seen());
        if let Some(cell) = seen.thousands(self.header).filter(|_| !is_given && has_numbers) {
            let facts = match kind {
                None if self.header.has_semicolons() => "stays Text, because the point of",
                Some(Kind::Integer) if self.header.has_semicolons() => return None,
                Some(Kind::Bool | Kind::Text) => return None,
                _ => "has numbers, but the point of",
            };
            let facts = begin(format!("{facts} {} may separate thousands; if so, ", self.cite(cell)));
            let facts = facts + Advice::DecimalComma;
            return Some(if *kind == Some(Kind::Decimal) {
                facts
            } else {
                facts + "; if not, " + self.typed("Float64")
            });
        }
        match (kind, &seen.too_precise, &seen.text) {
            (Some(Kind::Float), Some(cell), _) if !is_given => {
                let facts =
                    begin(format!("has floats, so {} is rounded; to keep all digits, ", self.cite(cell)));
                Some(facts + self.typed("Text") + " and widen the field")
            }
            (Some(_), ..) => None,
            (None, Some(cell), _) if !seen.has_words => {
                let facts = begin(format!("is Text, because a float would round {}; ", self.cite(cell)));
                Some(facts + self.typed("Float64") + " to accept that")
            }
            (None, _, Some(cell)) => Some(begin(String::new()) + self.why_text(cell)?),
            (None, _, None) => {
                let facts = match (&seen.twins, &seen.code) {
                    (Some([first, second]), _) => {
                        format!("{} and {} become the same number", shown(&first.text), self.cite(second))
                    }
                    (None, Some(cell)) if !seen.shape.boolean.seen() => {
                        format!("{} becomes a number", self.cite(cell))
                    }
                    _ => return None,
                };
                Some(begin(format!("has floats, so {facts}; if they are codes, ")) + self.typed("Text"))
            }
        }
    }

    /// Explains why a new column is text although its cells look like numbers. `cell` is its first text.
    fn why_text(&self, cell: &Sample) -> Option<Message> {
        let (shape, cited) = (&self.seen.shape, self.cite(cell));
        let facts = Message::new(format!("is Text because of cells such as {cited}; "));
        if !self.seen.has_words && self.needs_decimal_comma(cell) {
            return Some(facts + "if they are numbers with a decimal comma, " + decimal_comma_for(cell));
        }
        if !self.seen.has_words && self.header.dialect.is_sheet && CellKind::of(&cell.text).is_number() {
            let to = if cell.text.contains('.') { "Float64" } else { "Int64" };
            return Some(facts + "if they are numbers that the sheet stores as text, " + self.typed(to));
        }
        if shape.text.count < shape.integer.count + shape.float.count {
            let facts = Message::new(format!("has mostly numbers, but is Text because of {cited}; "));
            if cell.text.starts_with('0') && cell.text.bytes().all(|byte| byte.is_ascii_digit()) {
                return Some(facts + "that suits codes; to get numbers, write them without leading zeros");
            }
            return Some(
                facts + "write a plain number there, or if that cell stands for no value, " + Advice::Null,
            );
        }
        // Telephone numbers and long codes are digits too.
        let is_code = cell.text.trim_start_matches('+').bytes().all(|byte| byte.is_ascii_digit());
        if is_null_word(&cell.text) && shape.integer.count + shape.float.count > 0 {
            return Some(facts + "if they stand for no value, " + Advice::NullWord(cell.text.clone()));
        }
        (!self.seen.has_words && !is_code)
            .then(|| facts + "to get numbers, write plain ones such as -1249.90")
    }

    /// Warns of a word for null that may be a value: NA is also Namibia.
    fn note_on_null_word(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let cell = seen.null_word.as_ref()?;
        let is_text = kind.map_or(seen.shape.text.seen(), |kind| kind == Kind::Text);
        let is_for_all = self.source.table().nulls.contains(&cell.text);
        (is_text && is_for_all && cell.text.chars().all(char::is_alphanumeric)).then(|| {
            let facts =
                format!("column {name} has texts, and {} becomes null; if it is a text, ", self.cite(cell));
            Message::new(facts)
                + Advice::NullWord(format!("COLUMN={}", cell.text))
                + " for each other column instead"
        })
    }

    fn problem(&self, cell: &Sample) -> Option<Message> {
        let expected = match self.column.kind? {
            Kind::Bool => "true or false",
            Kind::Integer => "an integer",
            Kind::Float | Kind::Decimal | Kind::Text => "a number",
        };
        let facts = Message::new(format!("expected {expected}, found {}: ", shown(&cell.text)));
        if is_null_word(&cell.text) {
            return Some(facts + "if it stands for no value, " + Advice::NullWord(cell.text.clone()));
        }
        if self.column.kind == Some(Kind::Bool) {
            return None;
        }
        let is_number = CellKind::of(&cell.text).is_number();
        if self.needs_decimal_comma(cell) && !is_number {
            return Some(facts + "if the file has decimal commas, " + decimal_comma_for(cell));
        }
        let is_thousands = cell.text.ends_with(".000") || self.seen.thousands(self.header).is_some();
        (is_number && has_three_decimals(&cell.text) && is_thousands && !self.header.has_decimal_comma())
            .then(|| {
                let facts = facts + "if the point separates thousands, " + Advice::DecimalComma;
                facts + "; if not, " + self.typed("Float64") + " and widen the field"
            })
    }
}

/// Advises the option, with a warning if it would turn a number such as `1,250` into a thousandth.
fn decimal_comma_for(cell: &Sample) -> Message {
    let is_ambiguous = cell.text.rsplit_once(',').is_some_and(|(_, digits)| digits.len() == 3);
    let warning =
        if is_ambiguous { "; if the comma separates thousands, save the file without it" } else { "" };
    Message::from(Advice::DecimalComma) + warning
}
