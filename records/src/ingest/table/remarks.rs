//! Tells the user which cells were ambiguous, and which option settles them.

use std::collections::HashSet;

use hollowcast::Error;
use hollowcast::advice::{Advice, Message};
use hollowcast::schema::infer::InferenceError;

use super::Header;
use super::cell_notes::Cells;
use super::column::Column;
use super::expected::{Kind, folded};
use super::findings::Findings;
use super::header_faults::{if_no_header, note_on_header, note_on_replaced_header};
use super::inline_comments::InlineComments;
use super::survey::{Sample, Survey};
use crate::ingest::encoding::utf8_sample;
use crate::ingest::error::shown;
use crate::ingest::json_records::check_header;
use crate::ingest::{InputError, LongNumbers, Source};

/// What the first pass has to say about the text files and workbooks of a type.
#[derive(Debug, Default)]
pub(crate) struct Remarks {
    notes: Vec<Message>,
    /// The notes on rows and cells with two readings, between which only the user can choose.
    pub(crate) doubts: Vec<Message>,
    /// The number of lines above the first record, if a table has further header rows.
    pub(crate) header_lines: Option<u64>,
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

    fn note(&mut self, topic: &'static str, subject: &str, note: Message) {
        if self.subjects.insert((topic, subject.to_owned())) {
            self.notes.push(note);
        }
    }

    fn doubt(&mut self, topic: &'static str, subject: &str, note: Message) {
        let known = self.notes.len();
        self.note(topic, subject, note);
        self.doubts.extend_from_slice(&self.notes[known..]);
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

    /// Adds the notes on the records inside a JSON document, which has just been read.
    pub(in crate::ingest) fn about_document(&mut self, source: &Source) {
        check_header(source);
        for (topic, note) in source.table().findings.take_notes() {
            self.note(topic, "", note);
        }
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

    pub(super) fn about_table(
        &mut self,
        source: &Source,
        header: &Header,
        survey: &Survey,
    ) -> Result<(), InputError> {
        let (file, settings) = (source.name(), source.table());
        let findings = Findings::of(source, header, &survey.outline);
        let (header_lines, note) = findings.further_headers(&survey.columns).unzip();
        self.header_lines = self.header_lines.or(header_lines);
        let further = note.map(|note| ("another header", note));
        let replaced = note_on_replaced_header(source, header)?.map(|note| ("skipped header", note));
        let on_rows = findings.notes(survey.records.side.count);
        for (topic, note) in further.into_iter().chain(on_rows).chain(replaced) {
            self.doubt(topic, "", note);
        }
        if let Some(note) = survey.backslashes.note(source, header.dialect) {
            self.note("escapes", "", note);
        }
        if let Some((comments, cell)) = InlineComments::of(source).zip(survey.inline_comment.as_ref()) {
            self.note("inline comment", "", comments.note(cell));
        }
        let is_in_path = |key: &String| source.origin.partition.iter().any(|column| column.name == *key);
        self.lacks_header |= !header.has_given_names
            && !header.columns.is_empty()
            && !settings.expected.key.iter().all(is_in_path)
            && header.names().all(|name| !settings.expected.has(name));
        if let Some(Column { name, .. }) =
            header.columns.iter().find(|it| it.is_numbered && it.kind.is_none())
        {
            let facts =
                format!("{file}: the header repeats a name, so a column is called {name}; for other names, ");
            let advice = Message::from(Advice::SkipLines(header.line)) + ", and " + Advice::Names;
            let advice = if header.has_given_names { Advice::Names.into() } else { advice };
            self.note("repeated name", name, Message::new(facts) + advice);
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
            self.about_keyless(source, header, survey);
        }
        if let Some(note) = note_on_header(source, header, &survey.columns).filter(|_| header_lines.is_none())
        {
            self.note("header", "", note);
        }
        for (column, word) in settings.nulls.iter().filter_map(|null| null.split_once('=')) {
            if !column.is_empty() && header.names().all(|name| folded(name) != folded(column)) {
                let note =
                    format!("{file} has no column {column}, in which {} could stand for null", shown(word));
                self.note("null", column, note.into());
            }
        }
        self.about_columns(source, header, survey, header_lines);
        let notes = source.sheet()?.into_iter().flat_map(|sheet| sheet.notes(source, header, survey));
        notes.for_each(|(topic, column, note)| self.note(topic, column, note));
        Ok(())
    }

    fn about_columns(
        &mut self,
        source: &Source,
        header: &Header,
        survey: &Survey,
        header_lines: Option<u64>,
    ) {
        let columns = || header.columns.iter().zip(&survey.columns);
        let with_points = columns().filter(|(column, seen)| {
            let has_numbers = column.kind.map_or(seen.texts.value.is_none(), |kind| kind != Kind::Text);
            has_numbers && seen.has_decimal_point && !header.dialect.is_sheet
        });
        let with_points = with_points.map(|(column, _)| column).min_by_key(|column| column.kind.is_none());
        for (column, seen) in columns() {
            let is_explained =
                header_lines.zip(seen.text.as_ref()).is_some_and(|(lines, cell)| cell.line <= lines);
            let cells = Cells { source, header, column, seen, with_points };
            let on_type =
                cells.note_on_type().filter(|_| !is_explained).or_else(|| cells.note_on_changed_digits());
            let advice = || on_type.iter().flat_map(Message::advice);
            let is_null = |advice: &Advice| matches!(advice, Advice::NullWord(_));
            let on_null = cells.note_on_null_text().filter(|_| !advice().any(is_null));
            let readings = advice().filter(|advice| !is_null(advice)).count();
            match on_type.map(|note| cells.with_kept_type(note)) {
                Some(note) if readings > 1 => self.doubt("type", &column.name, note),
                Some(note) => self.note("type", &column.name, note),
                None => {}
            }
            if let Some(note) = on_null {
                self.doubt("null text", &column.name, note);
            }
            let notes = [
                ("plus", cells.note_on_plus()),
                ("null word", cells.note_on_null_word()),
                ("error cell", seen.error.as_ref().and_then(|cell| cells.note_on_error(cell))),
                ("shortened", cells.note_on_shortened_number()),
            ];
            for (topic, note) in notes {
                note.into_iter().for_each(|note| self.note(topic, &column.name, note));
            }
            if let Some(cell) = seen.misfit.clone() {
                let (file, column, problem) =
                    (source.name().to_owned(), column.name.clone(), cells.problem(&cell));
                self.misfits.push(Misfit { file, column, cell, problem });
            }
        }
    }

    /// Reports what a key would have shown.
    fn about_keyless(&mut self, source: &Source, header: &Header, survey: &Survey) {
        let file = source.name();
        if survey.odd_rows.blank > 0 {
            let note =
                format!("{file}: rows of empty cells are no records; it has {}", survey.odd_rows.blank);
            self.note("blank rows", "", note.into());
        }
        if header.has_given_names || header.columns.iter().any(|column| column.kind.is_some()) {
            return;
        }
        let has_delimiter = |cell: &Sample| cell.text.contains([';', '\t', '|']);
        if matches!(&survey.columns[..], [only] if only.text.as_ref().is_some_and(has_delimiter))
            && let Some(advice) = header.if_title(source)
        {
            self.note("header", "", Message::new(format!("{file} has one column; ")) + advice);
        }
    }
}
