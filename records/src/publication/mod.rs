//! Publishes files as a version.
//!
//! A [`Publisher`] takes all steps, for the command line, the producer service and Python alike.
//!
//! [`Input`] is a set of open files. [`Input::prepare`] groups them by type and finds their schema: that of the dataset, extended by new columns, or an
//! inferred one. [`Records::publish`] then publishes their records, for which it reads the files again if it must. [`Checks`] are the usual checks of a new version,
//! and [`Rules`] those of its values. An [`Edit`] changes single records without a file.

mod checks;
pub(crate) mod column;
pub(crate) mod declarations;
pub(crate) mod declared;
mod deletes;
mod draft;
mod edit;
mod error;
pub(crate) mod fed;
mod fills;
mod fitting_keys;
mod key_advice;
mod known;
mod labels;
mod losses;
mod members;
mod omissions;
pub(crate) mod origin;
mod partitions;
pub(crate) mod proposal;
mod publisher;
mod reading_advice;
mod records;
mod references;
mod remedies;
mod rollback;
mod row_count;
mod rules;
mod schema;
pub(crate) mod stored;
mod stored_records;
mod summary;
#[cfg(test)]
mod tests;
mod types;
mod untyped_columns;

use std::path::PathBuf;

use hollowcast::advice::Message;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{Caveats, Remembered};
use hollowcast::internal::unfilled::{AllowMissing, FieldNames, fields_of};
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast::schema::Schema;
use hollowcast::schema::infer::InferenceError;
use hollowcast::{Result, State};

use crate::ingest::{EncodeOptions, Source, typed};
use known::{known_schema, refuse_new_types, refuse_references};
use losses::LossCheck;
use omissions::{VersionOmissions, unused_inclusions};
use schema::{FoundSchema, SchemaSearch};
use stored_records::NewestRecords;
use types::TypeInput;

pub use checks::{Checks, CountLimit, OfType};
pub use column::ColumnType;
pub(crate) use declarations::Declarations;
pub use draft::{Draft, Receipt};
pub use edit::Edit;
pub use error::OptionsError;
pub use fed::{fed_by, mark_fed, refuse_fed};
pub(crate) use origin::Origin;
pub use publisher::Publisher;
pub use records::Records;
pub use references::Reference;
pub use rollback::Rollback;
pub use rules::{MaxFieldChange, MaxRemoved, NoOverlap, Require, Rules, Unique};
pub use stored::obey_stored_rules;
pub use typed::{Typed, TypedKey, TypedPath};

/// Files to publish as a version.
#[derive(Debug)]
pub struct Input {
    /// Files with records.
    pub sources: Vec<Typed<Source>>,
    /// Files with keys to remove, if the input consists of changes.
    pub deletes: Vec<Typed<PathBuf>>,
}

/// The meaning of the records in files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Content {
    /// All records of their types.
    #[default]
    Complete,
    /// Records that are added, or replace those with their keys.
    Upserts,
    /// Records that are added, or change some fields of those with their keys.
    Merges,
}

/// Options for reading an [`Input`].
#[derive(Clone, Debug, Default)]
// The options are independent of each other.
#[allow(clippy::struct_excessive_bools)]
pub struct InputOptions {
    /// The meaning of the records.
    pub content: Content,
    /// The type of files without a type.
    pub type_name: Option<String>,
    /// The key columns of new types.
    pub keys: Vec<TypedKey>,
    /// Allows new types without a key.
    pub no_key: bool,
    /// Types of columns, instead of inferred ones.
    pub columns: Vec<ColumnType>,
    /// Types that the input itself declares for its columns. They apply only to new fields, and `columns` prevail.
    pub declared_columns: Vec<ColumnType>,
    /// Cells of a table that stand for null, besides the empty one: `NA` in all columns, or `people=NA` in one.
    pub nulls: Vec<String>,
    /// The schema of the files, instead of an inferred one.
    pub schema: Option<Schema>,
    /// Types to remove. A type that has files is replaced, with its fields.
    pub drop_types: Vec<String>,
    /// Allows new types in an existing dataset.
    pub new_type: bool,
    /// Allows new columns in changes. Complete files may always have some.
    pub new_column: bool,
    /// Allows complete files to widen fields that cannot hold their values.
    pub widen: bool,
    /// Allows files without all columns of their type, but neither a rename nor an emptied column.
    pub allow_missing: bool,
    /// The fields that may lose their values in any way, as `[TYPE=]FIELD`.
    pub allow_missing_fields: Vec<String>,
    /// Allows files that do not match the dataset to get a new schema.
    pub accept_break: bool,
}

impl InputOptions {
    fn allowed_missing(&self) -> AllowMissing {
        AllowMissing::new(self.allow_missing, &self.allow_missing_fields)
    }

    fn encode_options(&self) -> EncodeOptions<'static> {
        // The search for the schema has refused numbers in the text fields that these options do not concern.
        let converts_to_text = self.widen || !self.columns.is_empty();
        EncodeOptions { converts_to_text, ..EncodeOptions::default() }
    }
}

impl Input {
    /// Finds the schema of the files. `stored` is the schema of the dataset; `None` before the first version.
    ///
    /// `notice` receives messages for the user about inferred types and new columns.
    ///
    /// # Errors
    /// `Invalid` if a file cannot be read or does not match the schema, and for wrong options (see [`OptionsError`]).
    pub fn prepare(
        self,
        options: &InputOptions,
        stored: Option<&Schema>,
        progress: &dyn Progress,
        notice: &dyn Fn(&str),
    ) -> Result<Records> {
        self.prepare_with_advice(options, stored, progress, &|message| notice(&message.to_string()))
    }

    /// Runs [`Input::prepare`] for a front end that [words the advice](Message::worded) in notices.
    pub fn prepare_with_advice(
        self,
        options: &InputOptions,
        stored: Option<&Schema>,
        progress: &dyn Progress,
        notice: &dyn Fn(Message),
    ) -> Result<Records> {
        self.prepare_known(options, known_schema(stored, options)?, (stored, None, None), progress, notice)
    }

    /// Runs [`Input::prepare_with_advice`]. With the `newest` version, files may lack the fields that it does not fill.
    fn prepare_after(
        self,
        options: &InputOptions,
        (newest, remembered): (Option<&State>, &Remembered),
        progress: &dyn Progress,
        notice: &dyn Fn(Message),
    ) -> Result<Records> {
        let stored = newest.map(|newest| &**newest.schema());
        let before = (stored, newest, Some(remembered));
        self.prepare_known(options, known_schema(stored, options)?, before, progress, notice)
    }

    /// Runs [`Input::prepare_after`] with declared types. Unless options ask for inference, the files are not inspected.
    fn prepare_declared(
        self,
        declarations: &Declarations,
        options: &InputOptions,
        (stored, newest): (Option<&Schema>, Option<&State>),
        progress: &dyn Progress,
        notice: &dyn Fn(Message),
    ) -> Result<Records> {
        let infers = options.new_column || !options.keys.is_empty() || !options.columns.is_empty();
        let may_widen = |name: &String| {
            let is_of_type =
                |file: &Typed<Source>| file.type_name.as_ref().or(options.type_name.as_ref()) == Some(name);
            options.widen && !infers && self.sources.iter().any(is_of_type)
        };
        let (schema, widened) = declarations.continuing(
            known_schema(stored, options)?.as_ref(),
            options.accept_break,
            &may_widen,
        )?;
        let infers = infers || options.widen && widened.is_empty();
        // Records leave out their nulls, so the declarations tell which fields are lost, not the files.
        let mut options = InputOptions { new_type: true, allow_missing: true, ..options.clone() };
        let files = Self { sources: self.sources, deletes: Vec::new() };
        let mut records = if infers {
            let declared = schema.types().iter().flat_map(|known| fields_of(&schema, &known.name));
            let declared: Vec<_> = declared.map(|field| field.name).collect();
            let mut records =
                files.prepare_known(&options, Some(schema), (stored, newest, None), progress, notice)?;
            records.caveats.included.iter_mut().for_each(|included| included.extend(&declared));
            records
        } else {
            options.schema = Some(schema.clone());
            let mut types = TypeInput::group(files, &options, Some(&schema))?;
            for input in &mut types {
                input.index_in(&schema)?;
                input.expect(&options, Some(&schema), stored);
                input.choose_partitions(&options, Some(&schema), notice);
                input.note_on_unchecked_parts().into_iter().for_each(notice);
            }
            refuse_references(&schema, &options.drop_types)?;
            Records { types, origin: None, omissions: None, caveats: Caveats::default(), schema, options }
        };
        records.options.drop_types.extend(widened);
        declarations.describe(&mut records);
        let is_empty = |source: &Source| source.size().is_ok_and(|size| size == 0);
        if stored.is_none() && records.types.iter().flat_map(|input| &input.sources).all(is_empty) {
            records.types.iter_mut().for_each(|input| input.has_only_schema = true);
        }
        self.deletes.iter().try_for_each(|file| records.delete_objects(file))?;
        Ok(records)
    }

    /// Extends the `known` schema by the types and columns of the files.
    ///
    /// Without what the dataset remembers, the records say nothing about unfilled fields and omitted columns.
    fn prepare_known(
        self,
        options: &InputOptions,
        known: Option<Schema>,
        (stored, newest, remembered): (Option<&Schema>, Option<&State>, Option<&Remembered>),
        progress: &dyn Progress,
        notice: &dyn Fn(Message),
    ) -> Result<Records> {
        // A file without a type may replace a type that is dropped.
        let all_types = if options.schema.is_some() { known.as_ref() } else { stored.or(known.as_ref()) };
        let mut types = TypeInput::group(self, options, all_types)?;
        if let Some(stored) = stored.filter(|_| !options.new_type) {
            let in_files = types.iter().filter(|input| !input.sources.is_empty()).map(|input| &input.name);
            let in_schema = options.schema.iter().flat_map(Schema::types).map(|given| &given.name);
            refuse_new_types(stored, in_files.chain(in_schema))?;
        }
        let nothing = Remembered::default();
        let losses = LossCheck { options, stored, newest, remembered: remembered.unwrap_or(&nothing) };
        for input in &mut types {
            input.recall_omissions(&losses.remembered.omissions, stored)?;
            input.refuse_wrong_fills()?;
            input.recall_spellings(options, &losses.remembered.omissions);
        }
        types.iter_mut().for_each(|input| input.expect(options, known.as_ref(), stored));
        types.iter_mut().for_each(|input| input.choose_partitions(options, known.as_ref(), notice));
        types.iter().filter_map(TypeInput::note_on_unchecked_parts).for_each(notice);
        let search = SchemaSearch { types: &types, options, stored, newest, losses, progress, notice };
        let FoundSchema { schema, widened, empty } = search.find(known).map_err(on_one_line)?;
        types.iter_mut().for_each(|input| input.has_only_schema = empty.contains(&input.name));
        refuse_references(&schema, &options.drop_types)?;
        types.iter_mut().try_for_each(|input| input.read_deletes(&schema))?;
        if let Some(key) = types.iter().find_map(|input| NewestRecords::of(input, newest?)?.padded_deletion())
        {
            let problem =
                format!("the dataset has the key to remove {key:?} only without its spaces: remove them");
            return Err(hollowcast::Error::new(hollowcast::ErrorKind::Invalid, problem));
        }
        types.iter_mut().for_each(|input| losses.need_zeroed(input, &schema));
        let mut included = FieldNames::default();
        types.iter().for_each(|input| included.extend(input.omissions.inclusions()));
        let included = options.schema.is_none().then_some(included);
        let fills = types.iter().flat_map(|input| {
            input
                .fills()
                .iter()
                .map(|fill| (Some(input.name.clone()), fill.field.clone(), fill.column.clone()))
        });
        let mut caveats = Caveats { included, can_fill: true, fills: fills.collect(), ..Caveats::default() };
        let omissions = remembered.map(|remembered| {
            let mut all = Vec::new();
            for input in types.iter_mut().filter(|input| !input.sources.is_empty()) {
                for note in losses.default_notes(input, &schema) {
                    notice(Message::new(note).on_one_line().into_data());
                }
                losses.settle(input, &schema, &mut caveats);
                input.settle_omissions();
                all.push(input.omissions.clone());
            }
            unused_inclusions(&types, remembered)
                .into_iter()
                .for_each(|it| notice(Message::new(it).on_one_line()));
            VersionOmissions { remembered: remembered.clone(), types: all }
        });
        let mut options = options.clone();
        options.drop_types.extend(widened);
        Ok(Records { types, origin: None, omissions, caveats, schema, options })
    }
}

/// Escapes the names from files in an error. Those that inference quotes are no secrets.
fn on_one_line(error: hollowcast::Error) -> hollowcast::Error {
    let message = error.message().on_one_line();
    let is_about_values = error.downcast_ref::<InferenceError>().is_some();
    error.with_message(if is_about_values { message.into_data() } else { message })
}

/// Begins a stage that reads all files. The returned function reports the bytes that were read.
fn reading<'p>(
    name: &str,
    types: &[TypeInput],
    progress: &'p dyn Progress,
) -> Result<impl Fn(u64) + Sync + 'p> {
    let total = types.iter().flat_map(|input| &input.sources).map(Source::size).sum::<Result<u64, _>>()?;
    progress.stage(Stage { name, unit: Unit::Bytes, total: Some(total) });
    Ok(|bytes| progress.advance(bytes))
}
