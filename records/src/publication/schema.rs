//! The schema of the next version: the known schema, extended by the types and columns of the files.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use hollowcast::advice::{Advice, Message, Term};
use hollowcast::internal::prelude::*;
use hollowcast::internal::schema::SchemaParts;
use hollowcast::progress::Progress;
use hollowcast::schema::infer::{
    Inference, InferenceOptions, ObjectShape, Observed, conform_with_advice, infer_with_labels,
};
use hollowcast::schema::{DeclaredType, Schema};
use hollowcast::{Error, ErrorKind, Result, State};

use super::error::Mismatch;
use super::fills::fill_notes;
use super::key_advice::key_advice;
use super::labels::{label_notes, rounding_notes};
use super::losses::LossCheck;
use super::reading_advice::{missing_omissions, unused_options};
use super::stored_records::NewestRecords;
use super::summary::{INFERRED, summary};
use super::types::TypeInput;
use super::untyped_columns::naming_all;
use super::{ColumnType, Content, InputOptions, OptionsError, reading};
use crate::ingest::{
    ChunkCache, Format, InputError, Outlook, Remarks, Restater, Source, StoredRecords, joined, observe_each,
    observe_partitions,
};

/// Finds the schema for input files.
pub(super) struct SchemaSearch<'s> {
    pub(super) types: &'s [TypeInput],
    pub(super) options: &'s InputOptions,
    /// The schema of the dataset. Types without a key in the options keep their key from it.
    pub(super) stored: Option<&'s Schema>,
    pub(super) newest: Option<&'s State>,
    pub(super) losses: LossCheck<'s>,
    pub(super) progress: &'s dyn Progress,
    /// Receives messages about inferred types and new columns.
    pub(super) notice: &'s dyn Fn(Message),
}

/// The schema of the files.
pub(super) struct FoundSchema {
    pub(super) schema: Schema,
    /// The types that have widened fields.
    pub(super) widened: Vec<String>,
    /// The new types whose files have a schema, but no records.
    pub(super) empty: Vec<String>,
}

impl SchemaSearch<'_> {
    /// Returns the known schema, extended by new columns of the files. A given schema is not extended.
    ///
    /// If the files do not match the schema and a break is accepted, a new schema is inferred.
    pub(super) fn find(&self, known: Option<Schema>) -> Result<FoundSchema> {
        let mut remarks = Remarks::default();
        let shapes = self.observe(known.as_ref(), &mut remarks)?;
        let may_break = self.options.accept_break && self.options.schema.is_none();
        match self.extend(known, &shapes).map_err(|error| remarks.explain(error)) {
            Err(error) if may_break && is_mismatch(&error) => {
                self.tell(error.message());
                self.tell("accepting a breaking change: inferring a new schema from the files alone");
                self.extend(None, &shapes)
            }
            schema => schema,
        }
    }

    /// Reads the files of each type. Refuses the type of a column that none of them has.
    fn observe(
        &self,
        known: Option<&Schema>,
        remarks: &mut Remarks,
    ) -> Result<Vec<(&TypeInput, ObjectShape)>> {
        let bytes_read = reading("inspecting the files", self.types, self.progress)?;
        let inputs = self.types.iter().filter(|input| !input.sources.is_empty());
        let keeps_schema = known == self.stored;
        let may_replace = self.options.widen || self.options.accept_break;
        let cache = LazyCell::new(ChunkCache::on_disk);
        let shapes = inputs.map(|input| {
            let given: Vec<_> = self.options.columns.iter().map(|given| &given.column[..]).collect();
            let record = known
                .and_then(|known| Some((known, known.record_type(known.find_type(&input.name)?).structure)));
            let restater = keeps_schema.then(|| self.restater(input)).flatten();
            for source in
                input.sources.iter().filter(|source| restater.is_none() && source.is_worth_caching())
            {
                cache.iter().for_each(|cache| cache.attach(source));
            }
            let stored = self.newest.and_then(|newest| NewestRecords::of(input, newest));
            let outlook = Outlook {
                record,
                key: &input.key_or_known(self.stored),
                given: &given,
                may_replace,
                // Changes may have no new columns.
                adds_empty: self.options.content == Content::Complete
                    || self.options.new_column
                    || record.is_none(),
                reads_all: false,
                notice: &|note| self.tell(note),
                restater: restater.as_ref(),
                stored: stored.as_ref().map(|stored| stored as &dyn StoredRecords),
            };
            input.refuse_omitted_key(outlook.key)?;
            input
                .sources
                .iter()
                .filter_map(|source| source.origin.note.clone())
                .for_each(|note| self.tell(note));
            let files = observe_each(&input.sources, &outlook, &bytes_read, remarks);
            remarks.take_notes().into_iter().for_each(|note| self.tell(note.into_data()));
            input.spellings.get_or_init(|| std::mem::take(&mut remarks.spellings));
            input.long_numbers.get_or_init(|| std::mem::take(&mut remarks.long_numbers));
            let mut files = files.map_err(|error| input.naming_members(error.into()))?;
            if let Some(restatement) = restater.and_then(|restater| restater.finish(files.len())) {
                input.restatement.get_or_init(|| restatement);
            }
            observe_partitions(&input.sources, &mut files);
            input.rows.get_or_init(|| files.iter().map(|file| file.side.count).sum());
            self.losses.refuse_narrow(input, &files, known.filter(|_| !may_replace))?;
            input.files.get_or_init(|| files.clone());
            Ok((input, input.records.get_or_init(|| joined(files)).clone()))
        });
        let shapes = shapes.collect::<Result<Vec<_>>>()?;
        let is_unused =
            |given: &&ColumnType| !shapes.iter().any(|(input, records)| given.is_in(&input.name, records));
        let unused = self.options.columns.iter().find(is_unused);
        if unused.is_some() || missing_omissions(self.types).next().is_some() {
            // Without the path of the records, all their columns seem to be misspelled.
            for (input, records) in &shapes {
                let wrapped = input
                    .find_wrapped(&input.key_or_known(known), records, true)
                    .map_err(|error| input.naming_members(error))?;
                if let Some(wrapped) = wrapped.filter(|_| unused.is_some()) {
                    self.tell(wrapped.advice);
                }
            }
        }
        unused_options(self.types, self.options, known, self.losses.remembered)?
            .into_iter()
            .for_each(|note| self.tell(note));
        fill_notes(self.types, known)?.into_iter().for_each(|note| self.tell(note));
        if let Some(ColumnType { column, .. }) = unused {
            let problem = Message::from(Term::ColumnOption)
                + format!(" names `{column}`, but the ")
                + Term::Files
                + " have no such column: check its spelling";
            let (error, path) = (OptionsError::advising(problem), column.replace("[]", ""));
            let is_stored = known
                .is_some_and(|known| self.types.iter().any(|input| input.field_in(known, &path).is_some()));
            return Err(if is_stored { error.caused_by_input() } else { error });
        }
        Ok(shapes)
    }

    /// Prepares to compare complete files with the newest version while they are inspected.
    fn restater(&self, input: &TypeInput) -> Option<Restater<'_>> {
        let is_restated = self.options.content == Content::Complete
            && input.sources.iter().all(|source| source.format() != Format::Parquet);
        Restater::new(self.newest.filter(|_| is_restated)?, &input.name, self.options.encode_options())
    }

    /// Extends `schema` by the types and columns of the files.
    fn extend(&self, schema: Option<Schema>, shapes: &[(&TypeInput, ObjectShape)]) -> Result<FoundSchema> {
        // A given schema stays whole, because it does not change.
        let inferred = shapes.iter().filter(|_| self.options.schema.is_none());
        let inferred: Vec<_> = inferred.map(|(input, _)| input.name.as_str()).collect();
        let mut parts = SchemaParts::new(schema, &inferred)?;
        let (mut new_types, mut widened, mut empty) = (Vec::new(), Vec::new(), Vec::new());
        for (input, records) in shapes {
            let schema = parts.of_type(&input.name);
            let is_new = schema.as_ref().is_none_or(|known| known.find_type(&input.name).is_none());
            // Changes are often a single record.
            let may_be_document =
                is_new || self.options.content == Content::Complete && self.options.schema.is_none();
            let wrapped = input.find_wrapped(&input.key_or_known(schema.as_ref()), records, may_be_document);
            let wrapped = wrapped.map_err(|error| input.naming_members(error))?;
            let explain = |error| input.explain(error, records, wrapped.as_ref());
            if let (Some(given), Some(_)) = (&*schema, &self.options.schema) {
                self.conform(input, records, given).map_err(explain)?;
            } else if is_new && !records.side.seen() && !declares_types(input, records) {
                return Err(InputError::NoRecords { files: input.file_names().join(", ") }.into());
            } else if is_new || !records.members().is_empty() {
                let inference = self.infer(input, records, schema.as_ref()).map_err(explain)?;
                let is_open = is_new && !input.sources.iter().any(Source::takes_all_rows);
                if let Some(wrapped) = wrapped.filter(|wrapped| is_open && wrapped.is_likely) {
                    let facts = format!("a whole document would become one record of {}; ", input.name);
                    let message =
                        Message::new(facts) + wrapped.advice + "; if it is a record, " + Advice::AllRows;
                    return Err(Error::advising(ErrorKind::Invalid, message));
                }
                self.report(&input.name, &inference);
                new_types.extend(is_new.then_some(&input.name));
                empty.extend((is_new && !records.side.seen()).then(|| input.name.clone()));
                widened.extend(inference.widened_columns.first().map(|_| input.name.clone()));
                *schema = Some(inference.schema);
            }
        }
        let nothing =
            || OptionsError("the dataset has no version to change; publish its records first".to_owned());
        let schema = parts.join()?.ok_or_else(nothing)?;
        for (input, _) in shapes {
            rounding_notes(input, self.options, &schema, self.stored)?
                .into_iter()
                .for_each(|note| self.tell(note));
        }
        for index in new_types.iter().filter_map(|name| schema.find_type(name)) {
            self.tell(format!("{INFERRED}{}", summary(&schema, index)));
        }
        if !new_types.is_empty() {
            self.tell(Advice::ShowSchema);
        }
        Ok(FoundSchema { schema, widened, empty })
    }

    fn conform(&self, input: &TypeInput, records: &ObjectShape, schema: &Schema) -> Result<()> {
        let files = input.file_names();
        let observed = Observed { type_name: &input.name, key: &input.key, records, files: &files };
        conform_with_advice(&observed, schema)
            .map_err(|error| self.suggest_fill(input, error, Some(schema)))?;
        self.losses.refuse_missing(input, records, schema, &[])
    }

    /// Adds the option for a renamed column to an error that the rename may have caused.
    fn suggest_fill(&self, input: &TypeInput, error: Error, known: Option<&Schema>) -> Error {
        let Some(records) = input.records.get().filter(|_| self.newest.is_some()) else { return error };
        let is_filled = |field: &str| !self.losses.remembered.unfilled.contains(&input.name, field);
        input.suggest_fill(error, (records, known), is_filled)
    }

    fn infer(&self, input: &TypeInput, records: &ObjectShape, schema: Option<&Schema>) -> Result<Inference> {
        let InputOptions { columns, declared_columns, widen, no_key, .. } = self.options;
        let (files, key) = (input.file_names(), input.key_or_known(self.stored.filter(|_| !no_key)));
        let observed = Observed { type_name: &input.name, key: &key, records, files: &files };
        let declared = declared_columns.iter().filter(|declared| !declared.has_field(&input.name, schema));
        let columns = declared.chain(columns).filter(|given| given.is_in(&input.name, records));
        // The last type of a column counts.
        let mut last: BTreeMap<_, _> = columns.map(|given| (&given.column, given)).collect();
        last.retain(|_, given| !given.lacks_zone(records));
        let is_new = schema.is_none_or(|known| known.find_type(&input.name).is_none());
        let labels: Vec<_> =
            last.values().filter_map(|given| Some((given.column.clone(), given.label.clone()?))).collect();
        let columns = last.values().map(|given| (given.column.clone(), given.value_type.clone()));
        let mut columns: Vec<_> = columns.collect();
        if is_new {
            let mut texts = self.stored_texts(input, records);
            texts.retain(|text| columns.iter().all(|(given, _)| given != text));
            columns.extend(texts.into_iter().map(|column| (column, DeclaredType::Text)));
        }
        let options = InferenceOptions { columns, widen: *widen };
        let inference = match infer_with_labels(&observed, schema, &options, &labels) {
            Err(error) if is_new => return Err(naming_all(error, &observed, schema, options, labels)),
            inference => inference.map_err(|error| self.suggest_fill(input, error, schema))?,
        };
        self.refuse_forgotten_key(input, &inference.schema)?;
        self.refuse_new(input, &inference.new_columns)
            .map_err(|error| self.suggest_fill(input, error, schema))?;
        self.losses.refuse_missing(input, records, &inference.schema, &inference.new_columns)?;
        label_notes(&input.name, &inference, self.options.content)?
            .into_iter()
            .for_each(|note| self.tell(note));
        Ok(inference)
    }

    /// Returns the CSV columns that the dataset has as text. They stay text if their type is replaced, so that `1.10` does not become `1.1`.
    fn stored_texts(&self, input: &TypeInput, records: &ObjectShape) -> Vec<String> {
        let has_cells =
            |name: &&str| records.members().iter().any(|column| column.name == *name && column.shape.cells);
        input.stored_texts(self.stored).filter(has_cells).map(str::to_owned).collect()
    }

    fn tell(&self, notice: impl Into<Message>) {
        (self.notice)(notice.into().on_one_line());
    }

    fn report(&self, name: &str, inference: &Inference) {
        for column in &inference.new_columns {
            self.tell(format!("new column {column} of {name} becomes a field"));
        }
        for (column, value_type) in &inference.widened_columns {
            self.tell(format!("column {column} of {name} is widened to {value_type}"));
        }
        if !inference.widened_columns.is_empty() {
            self.tell(format!(
                "{name} is replaced, so all its records count as added; `hollowcast diff` shows the changes"
            ));
        }
        if let Some(note) = empty_columns_note(name, &inference.waiting_columns) {
            self.tell(note);
        }
    }

    fn refuse_forgotten_key(&self, input: &TypeInput, schema: &Schema) -> Result<()> {
        let is_stored = self.stored.is_some_and(|stored| stored.find_type(&input.name).is_some());
        if is_stored || self.options.no_key || !input.key_or_known(Some(schema)).is_empty() {
            return Ok(());
        }
        let problem = Message::new(format!("{} needs a key: name its columns with ", input.name))
            + Term::KeyOption
            + ", or "
            + Advice::NoKey
            + " if records are never looked up; "
            + key_advice(input, schema)?;
        Err(OptionsError::advising(problem))
    }

    /// Refuses new columns in changes, where a typing error would become a field that all later files need.
    fn refuse_new(&self, input: &TypeInput, new: &[String]) -> Result<()> {
        if new.is_empty() || self.options.new_column || self.options.content == Content::Complete {
            return Ok(());
        }
        Err(Mismatch::NewColumns { type_name: input.name.clone(), columns: new.join(", ") }.into())
    }
}

/// Names the columns that get no field because they have no values.
fn empty_columns_note(name: &str, columns: &[String]) -> Option<String> {
    const LISTED_COLUMNS: usize = 20;
    let (count, listed) = (columns.len(), columns[..columns.len().min(LISTED_COLUMNS)].join(", "));
    let rest = if count > LISTED_COLUMNS { ", …" } else { "" };
    match count {
        0 => None,
        1 => Some(format!("column {listed} of {name} has no values yet, so it has no field")),
        _ => Some(format!(
            "{count} columns of {name} have no values yet, so they have no fields: {listed}{rest}"
        )),
    }
}

/// Whether the files have columns whose types are known without a record.
fn declares_types(input: &TypeInput, records: &ObjectShape) -> bool {
    !records.members().is_empty() && input.sources.iter().all(|source| source.format() == Format::Parquet)
}

/// Whether the files do not match the schema, so that another schema may.
fn is_mismatch(error: &Error) -> bool {
    error.kind() == ErrorKind::Invalid && error.downcast_ref::<OptionsError>().is_none()
}
