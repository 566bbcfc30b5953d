//! Finds all options that a refused file needs, by following the advice of each error until the file can be read.
//!
//! Nothing is published. The options include guesses, so the user gets them together with their result.
//! A guess only adds an option: it never changes a given one, and never leaves out a file.
//! If the rows or cells of a table have two readings, the user gets that refusal instead of options.

mod attempt;
mod command_line;

use std::cell::RefCell;
use std::sync::Arc;

use hollowcast::Result;
use hollowcast::advice::{Advice, Message, Term};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Field, Type};
use hollowcast::tools::json::JsonPrinter;

use super::key_advice::KeySample;
use super::{Input, Records, Typed};
use crate::ingest::{
    ENTRIES, Expected, Format, InputError, Source, Suggestion, key_field, row_names, skipped_members,
};
use attempt::Amendment;
pub use attempt::Attempt;
pub use command_line::FlagAndValue;

/// The largest number of attempts.
const MAX_ATTEMPTS: usize = 12;

/// A file with more records gets no proposal, which bounds time and memory.
const MAX_RECORDS: usize = 500_000;

/// A file with more bytes, once it is decompressed, gets no proposal: reading it several times would delay the error.
const MAX_BYTES: u64 = 64 << 20;

/// Number of skipped parts of a file that a proposal names.
const SHOWN: usize = 10;

/// Opens a file, or the files of an archive.
type Open<'a> = &'a dyn Fn() -> Result<Vec<Typed<Source>>>;

/// Options with which all records of a file were read as a first version.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Proposal {
    /// The options to add. Empty if the file has two readings, which the note then names.
    pub options: Vec<FlagAndValue>,
    /// The number of different records.
    pub records: usize,
    /// The number of rows that equal an earlier one.
    pub repeated: usize,
    /// The first record, as JSON.
    pub first: String,
    /// The refusal on which only the user can decide.
    pub note: Option<Message>,
    /// The members of the document that are not read. A long list ends with `…`.
    pub skipped: Vec<String>,
}

impl Proposal {
    /// Returns `None` if the `given` options read the file, or if no others were found. Blocks.
    #[must_use]
    pub fn find(mut given: Attempt, open: Open<'_>) -> Option<Self> {
        let sources = given.sources(open).ok()?;
        let first = sources.first().filter(|first| first.value.format() != Format::Parquet)?;
        sources
            .iter()
            .try_fold(MAX_BYTES, |left, source| left.checked_sub(source.value.plain_size(left + 1)?))?;
        if given.options.type_name.is_none() && first.type_name.is_none() {
            given.advise(Advice::Term(Term::Type("Item".to_owned())));
        } else if given.options.no_key || !given.key().is_empty() {
            let sample = given.prepare(open).and_then(|(records, _)| sample_of(&records));
            let fits = |it: KeySample| {
                it.distinct() == it.records && it.best(given.key()).as_deref() == Some(given.key())
            };
            if sample.is_ok_and(|sample| given.key().is_empty() || fits(sample)) {
                return None;
            }
        }
        // Inference would join different tables in JSON without an error.
        let may_join = sources.len() == 1 || sources.iter().all(|source| !source.value.is_json());
        let mut found = may_join.then(|| given.search(open))??;
        if found.skipped.len() > SHOWN {
            found.skipped.splice(SHOWN.., ["…".to_owned()]);
        }
        Some(found)
    }

    fn undecided(note: Message) -> Self {
        Self { note: Some(note.on_one_line()), ..Self::default() }
    }
}

impl Attempt {
    fn search(mut self, open: Open<'_>) -> Option<Proposal> {
        let mut seeks_key = !self.has_given_key();
        let source = self.sources(open).ok()?.into_iter().next()?.value;
        // No option reads a document that has an entry for each column.
        if source.is_json() && Suggestion::of(&source).is_some_and(|it| it.advice.advice().next().is_none()) {
            return None;
        }
        if seeks_key {
            self.set_key(Vec::new());
        }
        for _ in 0..MAX_ATTEMPTS {
            let result = match self.prepare(open) {
                Ok((records, notes)) if self.follow_notes(&records, &notes) => continue,
                result => result.and_then(|(records, _)| {
                    self.rules.refuse_misfits(&records.schema)?;
                    Ok((sample_of(&records)?, records))
                }),
            };
            let (sample, records) = match result {
                Ok(found) => Some(found).filter(|(sample, ..)| sample.is_complete && sample.records > 0)?,
                Err(error)
                    if !source.is_json()
                        && matches!(error.downcast_ref(), Some(InputError::Advised { .. })) =>
                {
                    return Some(Proposal::undecided(error.message()));
                }
                Err(error) => {
                    self.follow_error(&error.message(), &source)?;
                    continue;
                }
            };
            let key = if seeks_key || !self.key().is_empty() { sample.best(self.key()) } else { None };
            let key = key.unwrap_or_default();
            if key == self.key() {
                return self.into_proposal(&sample, &records);
            } else if self.has_given_key() {
                return None;
            }
            // The names of members would otherwise move to the first column of the new key.
            let (input, schema) = (&records.types[0], &records.schema);
            let field = key_field(&input.sources[0]);
            let is_moved = key.first().map_or("key", String::as_str) != field;
            if is_moved
                && input.sources[0].records_path().is_some()
                && input.field_in(schema, field).is_some()
            {
                self.advise(Advice::RecordsKey(field.to_owned()));
            }
            self.set_key(key);
            seeks_key = false;
        }
        None
    }

    fn into_proposal(mut self, sample: &KeySample, records: &Records) -> Option<Proposal> {
        // A first row with unnamed columns may be a title.
        let columns = records.types[0].records.get()?.members();
        if !records.types[0].is_json() && columns.iter().skip(1).any(|column| column.name.is_empty()) {
            return None;
        }
        let (repeated, mut first) = (sample.records - sample.distinct(), Vec::new());
        if repeated > 0 && !self.key().is_empty() {
            self.advise(Advice::Duplicates);
        }
        let (structure, record) =
            (records.schema.types().first()?.structure, StructReader::root(&sample.first).ok()?);
        JsonPrinter::new(&records.schema).print(structure, record, &mut first).ok()?;
        let first = String::from_utf8(first).ok()?;
        let skipped = skipped_members(&records.types[0].sources[0], SHOWN + 1).ok()?;
        let (options, records) = (self.added_options(), sample.distinct());
        (!options.is_empty()).then_some(Proposal { options, records, repeated, first, note: None, skipped })
    }

    fn sources(&self, open: Open<'_>) -> Result<Vec<Typed<Source>>> {
        let mut expected = Expected::default();
        expected.key = self.key().to_vec();
        let expected = Arc::new(expected);
        let with_options = |Typed { type_name, mut value }: Typed<Source>| {
            value.expect(Arc::clone(&expected));
            Typed { type_name, value: value.delimited_by(self.delimiter).with_options(&self.text) }
        };
        Ok(open()?.into_iter().map(with_options).collect())
    }

    fn prepare(&self, open: Open<'_>) -> Result<(Records, Vec<Message>)> {
        let (input, notes) =
            (Input { sources: self.sources(open)?, deletes: Vec::new() }, RefCell::new(Vec::new()));
        let records =
            input.prepare_with_advice(&self.options, None, &(), &|note| notes.borrow_mut().push(note))?;
        Ok((records, notes.into_inner()))
    }

    /// Follows the advice on where a document has its records.
    fn follow_path(&mut self, message: &Message, source: &Source) -> Option<()> {
        let mut all = message.advice().skip_while(|advice| !matches!(advice, Advice::Records(_)));
        self.advise(all.next()?.clone())?;
        for advice in all {
            match advice {
                Advice::Omit(_) | Advice::RecordsKey(_) => self.advise(advice.clone()),
                Advice::Names => {
                    self.amend(Amendment::Names(row_names(source, self.text.records.as_ref()?)?))
                }
                _ => break,
            };
        }
        Some(())
    }

    /// Without advice that helps, this gives up a guessed key, and then the fields of JSON.
    fn follow_error(&mut self, message: &Message, source: &Source) -> Option<()> {
        if self.follow_path(message, source).is_some() || self.follow(message).is_some() {
            return Some(());
        }
        if !self.key().is_empty() && !self.has_given_key() {
            self.set_key(Vec::new());
            return Some(());
        }
        let path = self.text.records.as_deref()?;
        let advice = Advice::Records(format!("{path}{ENTRIES}"));
        (source.is_json() && !path.ends_with(ENTRIES)).then(|| self.advise(advice))?
    }

    /// Follows the notes on wrapped records and on maps. Returns whether an option was added.
    fn follow_notes(&mut self, records: &Records, notes: &[Message]) -> bool {
        let (before, input) = (self.amendments.len(), &records.types[0]);
        let is_document = input.is_json() && self.text.records.is_none() && input.rows.get() == Some(&1);
        if let Some(found) = is_document.then(|| Suggestion::of(&input.sources[0])).flatten() {
            self.follow_path(&found.advice, &input.sources[0]);
        }
        let is_struct = |it: &Field| matches!(it.value_type(), Some(Type::Struct(_)));
        let fields = &records.schema.structure(records.schema.types()[0].structure).fields;
        if input.sources[0].records_path().is_some_and(|path| path.ends_with(ENTRIES))
            && fields.get(1).is_some_and(is_struct)
        {
            self.advise(Advice::ColumnType { column: "value".to_owned(), to: "map".to_owned() });
        }
        for note in notes {
            if let [advice @ Advice::ColumnType { column, to }] = note.advice().collect::<Vec<_>>()[..]
                && to == "map"
                && !self.key().iter().any(|it| it.starts_with(column))
            {
                self.advise(advice.clone());
            }
        }
        self.amendments.len() > before
    }
}

fn sample_of(records: &Records) -> Result<KeySample> {
    KeySample::of(&records.types[0], &records.schema, MAX_RECORDS)
}
