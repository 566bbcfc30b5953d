//! The schema of the next version: the schema of the dataset, extended by a given schema or by new columns.

use hollowcast::progress::Progress;
use hollowcast::schema::infer::{Inference, ObjectShape, Observed, conform, infer};
use hollowcast::schema::{Compatibility, Schema};
use hollowcast::{Error, ErrorKind, Result};

use super::error::{MissingColumns, SchemaBreak};
use super::summary::summary;
use super::types::TypeInput;
use super::{InputOptions, OptionsError, reading};
use crate::ingest::{InputError, observe};

/// Combines the schema of the dataset with a given one. An incompatible schema replaces the stored one if `accept_break` is set.
///
/// # Errors
/// `Invalid` if the schemas are incompatible and `accept_break` is not set.
pub fn combine(stored: Option<Schema>, given: Schema, accept_break: bool) -> Result<Schema> {
    let Some(stored) = stored else { return Ok(given) };
    match stored.compatibility(&given) {
        Compatibility::Same => Ok(stored),
        Compatibility::Extends(both) => Ok(both),
        Compatibility::Break(_) if accept_break => Ok(given),
        Compatibility::Break(reasons) => Err(SchemaBreak { reasons }.into()),
    }
}

/// Finds the schema for input files.
pub(super) struct SchemaSearch<'s> {
    pub(super) types: &'s [TypeInput],
    pub(super) options: &'s InputOptions,
    pub(super) progress: &'s dyn Progress,
    /// Receives messages about inferred types and new columns.
    pub(super) notice: &'s dyn Fn(&str),
}

impl SchemaSearch<'_> {
    /// Returns the known schema, extended by new columns of the files. A given schema is not extended.
    ///
    /// If the files do not match the schema and a break is accepted, a new schema is inferred, with the keys of the known schema.
    pub(super) fn find(&self, known: Option<Schema>) -> Result<Schema> {
        match self.extend(known.clone(), known.as_ref()) {
            Err(error) if self.may_break() && is_mismatch(&error) => {
                (self.notice)(&format!(
                    "{error}\naccepting a break: inferring a new schema from the files alone"
                ));
                self.extend(None, known.as_ref())
            }
            schema => schema,
        }
    }

    /// Whether an inferred schema may replace the known one.
    fn may_break(&self) -> bool {
        self.options.accept_break && !self.options.has_given_schema
    }

    /// Extends `schema` by new columns of the files. Types without a key in the options have the key in `known`.
    fn extend(&self, mut schema: Option<Schema>, known: Option<&Schema>) -> Result<Schema> {
        let mut new_types = Vec::new();
        let bytes_read = reading("inspecting the files", self.types, self.progress)?;
        for input in self.types.iter().filter(|input| !input.sources.is_empty()) {
            let records = observe(&input.sources, &bytes_read)?;
            let is_new = schema.as_ref().is_none_or(|known| known.find_type(&input.name).is_none());
            if let (Some(given), true) = (&schema, self.options.has_given_schema) {
                self.conform(input, &records, given)?;
            } else if is_new && !records.side.seen() {
                return Err(InputError::NoRecords { files: input.file_names().join(", ") }.into());
            } else if is_new || !records.members().is_empty() {
                let inference = self.infer(input, &records, schema.as_ref(), known)?;
                new_types.extend(is_new.then_some(&input.name));
                schema = Some(inference.schema);
            }
        }
        let nothing = || OptionsError("the dataset has no version to delete from".to_owned());
        let schema = schema.ok_or_else(nothing)?;
        for index in new_types.iter().filter_map(|name| schema.find_type(name)) {
            (self.notice)(&format!("inferred schema: {}", summary(&schema, index)));
        }
        if !new_types.is_empty() {
            (self.notice)("`hollowcast schema` prints it in full");
        }
        Ok(schema)
    }

    fn conform(&self, input: &TypeInput, records: &ObjectShape, schema: &Schema) -> Result<()> {
        let files = input.file_names();
        let observed = Observed { type_name: &input.name, key: &input.key, records, files: &files };
        let missing = conform(&observed, schema)?;
        // A file without records may have no columns.
        if records.members().is_empty() { Ok(()) } else { self.refuse_missing(input, &missing) }
    }

    fn infer(
        &self,
        input: &TypeInput,
        records: &ObjectShape,
        schema: Option<&Schema>,
        known: Option<&Schema>,
    ) -> Result<Inference> {
        let (files, key) = (input.file_names(), input.key_or_known(known));
        let observed = Observed { type_name: &input.name, key: &key, records, files: &files };
        let inference = infer(&observed, schema)?;
        self.refuse_missing(input, &inference.missing_columns)?;
        for column in &inference.new_columns {
            (self.notice)(&format!("new column {column} of {} becomes a field", input.name));
        }
        for column in &inference.waiting_columns {
            (self.notice)(&format!(
                "column {column} of {} has no values yet, so it has no field",
                input.name
            ));
        }
        Ok(inference)
    }

    fn refuse_missing(&self, input: &TypeInput, missing: &[String]) -> Result<()> {
        let may_lack = self.options.allow_missing || (self.options.has_changes && !input.names_columns());
        if missing.is_empty() || may_lack {
            return Ok(());
        }
        let (type_name, columns) = (input.name.clone(), missing.join(", "));
        Err(MissingColumns { type_name, columns }.into())
    }
}

/// Whether the files do not match the schema, so that another schema may.
fn is_mismatch(error: &Error) -> bool {
    error.kind() == ErrorKind::Invalid && error.downcast_ref::<OptionsError>().is_none()
}
