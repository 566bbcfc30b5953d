//! States the records of files in a cycle.

use std::collections::HashSet;
use std::sync::Mutex;

use hollowcast::Result;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Caveats;
use hollowcast::internal::state::RowComparison;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::internal::wire::{StructReader, key_text};
use hollowcast::producer::{
    ChangeWriter, CycleOptions, CycleOutcome, DryRun, Producer, ProducerError, Standby, Writer,
};
use hollowcast::progress::Progress;
use hollowcast::schema::Schema;
use hollowcast::state::{State, Table};

use super::error::Mismatch;
use super::omissions::VersionOmissions;
use super::origin::Copied;
use super::types::TypeInput;
use super::{Content, InputOptions, reading};
use crate::ingest::{BytesRead, Delivery, EncodeOptions, InputError, KeepRow, deliver_distinct};

/// The records of an [`Input`](super::Input) or an [`Edit`](super::Edit), ready to be published.
#[derive(Debug)]
pub struct Records {
    pub(super) types: Vec<TypeInput>,
    /// A version of another dataset, whose records take the place of files.
    pub(super) origin: Option<Copied>,
    /// `None` if the records come from no columns, so that the dataset keeps its omissions.
    pub(super) omissions: Option<VersionOmissions>,
    pub(super) caveats: Caveats,
    pub(super) schema: Schema,
    pub(super) options: InputOptions,
}

impl Records {
    /// The schema that was found for the records.
    #[must_use]
    pub fn schema(&self) -> &Schema {
        &self.schema
    }

    /// Whether the records are all of their types, or changes.
    #[must_use]
    pub fn content(&self) -> Content {
        self.options.content
    }

    /// Publishes complete types, or changes of types. Types without a file do not change. The producer gets the schema of the records.
    ///
    /// # Errors
    /// As [`Producer::cycle`]. Errors in files name the file and the line.
    pub async fn publish(
        &self,
        producer: &mut Producer,
        options: CycleOptions,
        progress: &dyn Progress,
    ) -> Result<CycleOutcome> {
        let options = self.cycle_options(options)?;
        let is_outdated = |own: &VersionOmissions| own.remembered.version != Some(producer.version());
        let now = match self.omissions.as_ref().is_some_and(is_outdated) {
            true => Some(producer.remembered().await?),
            false => None,
        };
        producer.set_omissions(self.omissions.as_ref().map(|own| own.next(now.as_ref())));
        producer.set_lacking_fields(self.lacking());
        producer.set_caveats(self.caveats.clone());
        producer.set_schema(self.schema.clone());
        let outcome = Box::pin(self.run_cycle(producer, options, progress)).await;
        producer.set_omissions(None);
        let dataset = producer.dataset().clone();
        match outcome {
            // The producer has named the readers in its own refusals.
            Err(error) if error.downcast_ref::<ProducerError>().is_none() => {
                Err(Demand::name_in(error, &dataset).await)
            }
            done => done,
        }
    }

    async fn run_cycle(
        &self,
        producer: &mut Producer,
        options: CycleOptions,
        progress: &dyn Progress,
    ) -> Result<CycleOutcome> {
        match self.options.content {
            Content::Complete => {
                let outcome = producer.cycle_with(options, |writer| self.state_all(writer, progress)).await;
                let outcome = outcome.map_err(|error| self.name_empty_files(error))?;
                self.report_equal_rows(producer.state());
                Ok(outcome)
            }
            _ => producer.incremental_with(options, |writer| self.state_changes(writer, progress)).await,
        }
    }

    /// Returns the result that [`Records::publish`] would have.
    ///
    /// # Errors
    /// As [`Standby::dry_run`].
    pub async fn dry_run(
        &self,
        standby: &mut Standby,
        options: CycleOptions,
        progress: &dyn Progress,
    ) -> Result<DryRun> {
        self.describe_to(standby);
        let options = self.cycle_options(options)?;
        match self.options.content {
            Content::Complete => {
                let run = standby.dry_run(options, |writer| self.state_all(writer, progress)).await;
                let run = run.map_err(|error| self.name_empty_files(error))?;
                self.report_equal_rows(&run.after);
                Ok(run)
            }
            _ => match standby
                .dry_run_incremental(options, |writer| self.state_changes(writer, progress))
                .await
            {
                Err(error) => Err(Demand::name_in(error, &standby.dataset().clone()).await),
                done => done,
            },
        }
    }

    /// Gives a producer the schema of the records, the fields that they lack, and the columns that they omit.
    pub(super) fn describe_to(&self, standby: &mut Standby) {
        standby.set_schema(self.schema.clone());
        standby.set_lacking_fields(self.lacking());
        standby.set_caveats(self.caveats.clone());
        standby.set_omissions(self.omissions.as_ref().map(|own| own.next(None)));
    }

    fn lacking(&self) -> FieldsByType {
        let of_files = |input: &TypeInput| Some((input.name.clone(), input.lacking.as_ref()?.fields.clone()));
        match &self.origin {
            Some(origin) => origin.lacking.clone(),
            None => FieldsByType(self.types.iter().filter_map(of_files).collect()),
        }
    }

    /// Describes the keys to remove that `state` does not have, which mostly means that their file has the wrong format.
    pub fn absent_keys(&self, state: &State) -> impl Iterator<Item = String> {
        self.types.iter().filter_map(|TypeInput { name, deletes, .. }| {
            let table = state.table(name)?;
            let mut absent = deletes.iter().filter(|key| table.get_bytes(key).is_none());
            let first = key_text(table.keys().kinds(), absent.next()?);
            Some(format!(
                "{name} lacks {} of the {} keys to remove, such as `{first}`",
                absent.count() + 1,
                deletes.len()
            ))
        })
    }

    /// Refuses a key to remove that `state` does not have, if it looks like a quoted cell or like JSON. Its record would stay.
    pub(super) fn refuse_misread_keys(&self, state: &State) -> Result<()> {
        for TypeInput { name, deletes, .. } in &self.types {
            let Some(table) = state.table(name) else { continue };
            let absent = deletes.iter().filter(|key| table.get_bytes(key).is_none());
            let mut texts = absent.map(|key| key_text(table.keys().kinds(), key));
            if let Some(key) = texts.find(|key| key.starts_with(['"', '{'])) {
                return Err(Mismatch::MisreadKey { type_name: name.clone(), key }.into());
            }
        }
        Ok(())
    }

    /// Checks the files against the options of a cycle, and adds the types to drop.
    fn cycle_options(&self, mut options: CycleOptions) -> Result<CycleOptions> {
        if self.options.content == Content::Complete && !options.allow_empty {
            self.types.iter().try_for_each(TypeInput::refuse_empty_part)?;
        }
        for input in self.types.iter().filter(|input| input.has_only_schema) {
            if !options.allow_empty {
                return Err(Mismatch::OnlySchema { files: input.file_names().join(", ") }.into());
            }
            // Without a record, only a tag makes a version.
            options.tags.insert(format!("empty.{}", input.name), "true".to_owned());
            options.publish_tags = true;
        }
        options.drop_types.extend_from_slice(&self.options.drop_types);
        Ok(options)
    }

    /// States all records of the types that have files.
    fn state_all(&self, writer: &Writer, progress: &dyn Progress) -> Result<()> {
        if let Some(origin) = &self.origin {
            return origin.copy(writer, progress);
        }
        let targets = self.types.iter().map(|input| writer.type_index(&input.name));
        let targets = targets.collect::<Result<Vec<_>>>()?;
        writer.carry_over_all_but(&targets);
        let bytes_read = reading("reading the files", &self.types, progress)?;
        let (schema, options) = (writer.parent().schema(), self.options.encode_options());
        for (input, index) in self.types.iter().zip(targets) {
            let add = |words: &[u64]| writer.add_words(index, words);
            let (comparison, keep) = (RowComparison::new(writer.parent(), index), writer.row_keeper(index));
            let stored = comparison.as_ref().zip(keep.as_ref().map(|keep| keep as &KeepRow<'_>));
            if let Some((stored, restatement)) = stored.zip(input.restatement.get())
                && restatement.applies_to(schema, stored.0)
            {
                restatement
                    .deliver(&input.sources, stored, &bytes_read, &add)
                    .map_err(|error| input.with_remedy(error, schema))?;
                continue;
            }
            let delivery =
                stored.map_or(Delivery::AtOnce, |(comparison, keep)| Delivery::Compared(comparison, keep));
            let note =
                deliver_distinct(&input.sources, (schema, index), delivery, options, &bytes_read, &add);
            note.map_err(|error| input.with_remedy(error, schema))?.inspect(|note| (input.notice.0)(note));
        }
        self.types.iter().try_for_each(TypeInput::ensure_listed)
    }

    fn state_changes(&self, writer: &ChangeWriter, progress: &dyn Progress) -> Result<()> {
        let bytes_read = reading("reading the files", &self.types, progress)?;
        self.types.iter().try_for_each(|input| self.change_type(input, writer, &bytes_read))?;
        self.types.iter().try_for_each(TypeInput::ensure_listed)
    }

    /// States the records to add, replace or merge, and the keys to remove.
    fn change_type(
        &self,
        input: &TypeInput,
        writer: &ChangeWriter,
        bytes_read: &BytesRead<'_>,
    ) -> Result<()> {
        let (parent, index) = (writer.parent(), writer.type_index(&input.name)?);
        let merge_into = parent.table(&input.name).filter(|_| self.options.content == Content::Merges);
        let merged = merge_into.map(MergedKeys::new).transpose()?;
        let upsert = |words: &[u64]| {
            merged.iter().try_for_each(|merged| merged.add(words))?;
            writer.upsert_words(index, words)
        };
        let options = EncodeOptions {
            merge_into,
            needs_all_fields: !self.options.allowed_missing().any_lacking,
            ..self.options.encode_options()
        };
        let schema = parent.schema();
        let note = deliver_distinct(
            &input.sources,
            (schema, index),
            Delivery::InOrder,
            options,
            bytes_read,
            &upsert,
        );
        note.map_err(|error| input.with_remedy(error, schema))?.inspect(|note| (input.notice.0)(note));
        input.deletes.iter().try_for_each(|key| writer.delete_bytes(index, key))
    }
}

/// The keys of a merge. Each record is merged into the stored one, so a second record with the same key would undo the first.
struct MergedKeys<'t> {
    table: &'t Table,
    /// The hashes of the keys so far, and a buffer for the next key.
    keys: Mutex<(HashSet<ContentHash>, Vec<u8>)>,
}

impl<'t> MergedKeys<'t> {
    fn new(table: &'t Table) -> Result<Self, InputError> {
        match table.keys().is_keyless() {
            true => Err(InputError::Keyless { type_name: table.name().to_owned() }),
            false => Ok(Self { table, keys: Mutex::default() }),
        }
    }

    fn add(&self, record: &[u64]) -> Result<()> {
        let (hashes, key) = &mut *self.keys.lock().expect("no thread panics");
        key.clear();
        self.table.keys().write_bytes(StructReader::root(record)?, key)?;
        if hashes.insert(ContentHash::of(key)) {
            return Ok(());
        }
        Err(Mismatch::MergedTwice { key: key_text(self.table.keys().kinds(), key) }.into())
    }
}
