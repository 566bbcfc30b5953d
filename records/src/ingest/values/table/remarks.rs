//! Tells the user what was done to a table, and which cell an error of inference is about.

use std::collections::{BTreeSet, HashSet};

use hollowcast::Error;
use hollowcast::advice::Message;
use hollowcast::schema::infer::InferenceError;

use super::column::Column;
use super::evidence::{Sample, Sort};
use super::stray_rows::{Table, if_no_header};
use super::survey::Survey;
use super::verdict::Cells;
use crate::ingest::bytes::{InputError, shown};
use crate::ingest::rows::{Kind, Source, is_null_word, is_same_name, is_shortened};
use crate::ingest::values::encode::expected_duration;
use crate::ingest::values::long_numbers::LongNumbers;

/// What the first pass has to say about the text files and workbooks of a type.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    notes: Vec<Message>,
    /// The spellings that the dataset is to remember, as `COLUMN=SPELLING`. The decimal mark has the empty name.
    pub(crate) spellings: BTreeSet<String>,
    /// The subjects of the notes. Many files of one kind get each note once.
    subjects: HashSet<(&'static str, String)>,
    misfits: Vec<Misfit>,
    /// Whether the first row of a table has none of the expected names, not even the key.
    lacks_header: bool,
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
            let message = error.message() + "; " + if_no_header();
            return if self.lacks_header { error.with_message(message) } else { error };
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

    fn note(&mut self, (topic, subject): (&'static str, &str), note: Message) {
        if self.subjects.insert((topic, subject.to_owned())) {
            self.notes.push(note);
        }
    }

    /// Adds the notes on the records inside a JSON document, which has just been read.
    pub(in crate::ingest) fn about_document(&mut self, source: &Source) {
        for (topic, note) in source.table().findings.take_notes() {
            self.note((topic, ""), note);
        }
    }

    pub(super) fn about_table(
        &mut self,
        table: Table<'_>,
        all: &[Cells<'_>],
        survey: &Survey,
    ) -> Result<(), InputError> {
        let Table { source, header, .. } = table;
        let (file, settings, sheet) = (source.name(), source.table(), source.sheet()?);
        let mut note = |subject: (&'static str, &str), text: String| self.note(subject, text.into());
        if let Some(sheet) = sheet.filter(|sheet| !sheet.ignored.is_empty()) {
            let others = sheet.ignored.iter().map(|name| shown(name)).collect::<Vec<_>>().join(", ");
            note(
                ("sheets", &*others),
                format!("{file}: reading the sheet {}, not {others}", shown(&sheet.name)),
            );
        }
        let title = sheet.map(|sheet| &sheet.title).or(settings.decided.dialect.get().map(|it| &it.1));
        if let Some(title) = title.and_then(Option::as_deref).map(shown) {
            let place = format!("{file}: the header is in line {}", header.line);
            note(("title", ""), format!("{place}, so the title {title} above it is skipped"));
        }
        if let Some(column) = header.columns.iter().find(|it| it.is_numbered && it.kind.is_none()) {
            let text = format!("{file}: the header repeats a name, so a column is called {}", column.name);
            note(("repeated name", &column.name), text);
        }
        if let Some((line, is_skipped)) = survey.odd_rows.header {
            let result = if is_skipped { "such rows are skipped" } else { "it counts as a record" };
            note(("header", result), format!("{file}:{line}: the row repeats the header, and {result}"));
        }
        if let (true, count @ 1..) = (settings.expected.key.is_empty(), survey.odd_rows.blank) {
            note(("blank rows", ""), format!("{file}: rows of empty cells are no records; it has {count}"));
        }
        for Cells { column: Column { name, kind, .. }, seen, .. } in all {
            let is_stored = *kind == Some(Kind::Float) && !settings.expected.is_given(name);
            if let Some(Sample { line, text }) = seen.first(Sort::Rounded).filter(|_| is_stored) {
                let text =
                    format!("column {name} has floats, so {} in {file}:{line} is rounded", shown(text));
                note(("rounded", name), text);
            }
        }
        for (column, word) in settings.nulls.iter().filter_map(|null| null.split_once('=')) {
            if !column.is_empty()
                && !source.has_in_path(column)
                && !header.names().any(|name| is_same_name(name, column))
            {
                let text = format!("{file} has no column {column}, in which {word:?} could stand for null");
                note(("null", column), text);
            }
        }
        for (topic, column, text) in sheet.iter().flat_map(|it| it.notes(source, |at| header.name_at(at))) {
            note((topic, column), text);
        }
        self.misfits.extend(all.iter().filter_map(|cells| Misfit::of(*cells)));
        self.lacks_header |= !header.has_given_names
            && !header.columns.is_empty()
            && !settings.expected.key.iter().all(|key| source.has_in_path(key))
            && header.names().all(|name| !settings.expected.has(name));
        Ok(())
    }
}

impl Misfit {
    fn of(cells: Cells<'_>) -> Option<Self> {
        let cell = cells.seen.first(Sort::Misfit)?.clone();
        let expected = match cells.column.kind? {
            Kind::Bool => "true or false",
            kind if kind.is_integer() => "an integer",
            _ => "a number",
        };
        let facts = Message::new(format!("expected {expected}, found {}: ", shown(&cell.text)));
        let problem = match cells.column.kind? {
            Kind::Duration(unit) if cell.text.contains([':', 'P']) => {
                Some(format!("expected {}, found {}", expected_duration(unit), shown(&cell.text)).into())
            }
            _ if is_shortened(&cell.text) => Some(
                facts + "a spreadsheet may have rounded a long number; export the file again from its source",
            ),
            _ => is_null_word(&cell.text).then(|| facts + cells.as_null(&cell)),
        };
        Some(Self {
            file: cells.table.source.name().to_owned(),
            column: cells.column.name.clone(),
            cell,
            problem,
        })
    }
}
