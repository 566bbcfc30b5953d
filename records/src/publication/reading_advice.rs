//! Tells the user where the options do not fit the files: the path of records, omitted columns, and words for null.

use std::collections::{BTreeMap, BTreeSet};

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::producer::Remembered;
use hollowcast::schema::Schema;
use hollowcast::schema::infer::ObjectShape;
use hollowcast::{Error, ErrorKind, Result};

use super::column::has_member;
use super::types::TypeInput;
use super::untyped_columns::null_advice;
use super::{InputOptions, OptionsError};
use crate::ingest::{Format, Source, Suggestion, fits_key};
use crate::internal::shell::quoted;

/// Number of files of an archive in which the key is looked for.
const EXAMINED_FILES: usize = 64;

/// A longer error about a whole document is left out if the records are likely to be inside it.
const UNLIKELY_ERROR_BYTES: usize = 160;

impl TypeInput {
    /// Looks for records inside the objects of JSON. Refuses objects without the key that clearly have some.
    pub(super) fn find_wrapped(
        &self,
        key: &[String],
        records: &ObjectShape,
        may_be_document: bool,
    ) -> Result<Option<Suggestion>> {
        let missing = key.iter().find(|column| !has_member(records, column));
        let are_lines = self.sources.iter().any(|source| source.given_format == Some(Format::JsonLines));
        let are_documents = !are_lines && records.side.count <= self.sources.len() as u64;
        let is_suspect =
            self.is_json() && records.side.seen() && (missing.is_some() || may_be_document && are_documents);
        let source = self.sources.get(records.side.first.file as usize);
        let Some(source) = source.filter(|source| is_suspect && source.records_path().is_none()) else {
            return Ok(None);
        };
        let found = Suggestion::of(source).filter(|found| are_documents || found.has_key);
        match (found, missing) {
            (Some(found), Some(column)) if found.is_likely => {
                let facts = Message::new(format!("{}: the key `{column}` is missing; ", source.name()));
                Err(Error::advising(ErrorKind::Invalid, facts + found.advice))
            }
            (found, None) if !key.is_empty() => {
                Ok(found.filter(|it| it.is_likely && (it.has_key || it.is_root)))
            }
            (found, _) => Ok(found),
        }
    }

    /// Adds what the files show to an error of inference. A likely cause comes first, because the error's own advice would hide it.
    pub(super) fn explain(&self, error: Error, records: &ObjectShape, wrapped: Option<&Suggestion>) -> Error {
        let null =
            (self.is_json() && wrapped.is_none()).then(|| null_advice(&error, &self.sources)).flatten();
        let needs_key = error.message().advice().any(|advice| *advice == Advice::NoKey);
        let advice_of =
            |it: &Suggestion| if needs_key { it.advice_with_key.clone() } else { it.advice.clone() };
        let message = match (null, wrapped) {
            (Some(null), _) => null + "; otherwise: " + error.message(),
            (None, Some(wrapped)) if wrapped.is_likely => {
                let problem =
                    if needs_key { format!("{} needs a key", self.name).into() } else { error.message() };
                if problem.to_string().len() > UNLIKELY_ERROR_BYTES {
                    Message::new("the document cannot be read as one record; ") + advice_of(wrapped)
                } else {
                    advice_of(wrapped) + "; otherwise: " + problem
                }
            }
            (None, Some(wrapped)) => error.message() + "; but " + advice_of(wrapped),
            (None, None) => match self.nested_key(records).or_else(|| self.key_in_parent(records)) {
                Some(advice) => error.message() + advice,
                None => return self.naming_members(error),
            },
        };
        self.naming_members(error.with_message(message))
    }

    /// Shows how to read one file of an archive, if possible one that has the key.
    pub(super) fn archive_advice(&self) -> Option<String> {
        let files = &self.sources[self.sources.iter().position(|it| it.origin.archive_advice.is_some())?..];
        let example = files.iter().take(EXAMINED_FILES).find(|file| fits_key(file)).unwrap_or(&files[0]);
        Some(files[0].origin.archive_advice.clone()? + quoted(example.name()).as_str())
    }

    /// Adds the files of an archive to an error, because they may be different tables. That comes first if the key fits only some.
    pub(super) fn naming_members(&self, error: Error) -> Error {
        let Some(advice) = (error.kind() == ErrorKind::Invalid).then(|| self.archive_advice()).flatten()
        else {
            return error;
        };
        let fitting: BTreeSet<_> = self.sources.iter().take(EXAMINED_FILES).map(fits_key).collect();
        let message = match fitting.len() {
            1 => error.message() + format!("; {advice}"),
            _ => Message::new(advice) + "; otherwise: " + error.message(),
        };
        error.with_message(message)
    }

    pub(super) fn refuse_omitted_key(&self, key: &[String]) -> Result<(), OptionsError> {
        match key.iter().find(|column| self.sources.iter().any(|source| source.omits(column))) {
            Some(column) => {
                Err(OptionsError(format!("{column} is in the key of {}, so it cannot be omitted", self.name)))
            }
            None => Ok(()),
        }
    }
}

/// Returns notes on the options that had no effect on the files, which must have been read.
///
/// A new type is refused if a column to omit is missing, because a typing error would publish that column.
pub(super) fn unused_options(
    types: &[TypeInput],
    options: &InputOptions,
    known: Option<&Schema>,
    remembered: &Remembered,
) -> Result<Vec<Message>> {
    let sources = || types.iter().flat_map(|input| &input.sources);
    let mut notes = Vec::new();
    for column in missing_omissions(types).filter(|column| !remembered.knows_column(column)) {
        let problem = format!("the files have no column `{column}` to omit: check its spelling");
        if types.iter().any(|input| known.is_none_or(|known| known.find_type(&input.name).is_none())) {
            return Err(OptionsError(problem).into());
        }
        notes.push(problem.into());
    }
    let ignores_nulls =
        |source: &Source| source.is_json() && !source.has_json_nulls() && source.origin.partition.is_empty();
    if let Some(word) =
        options.nulls.first().filter(|_| sources().next().is_some() && sources().all(ignores_nulls))
    {
        notes.push(
            Message::new(format!("{word:?} stands for null only in tables; for JSON, "))
                + Advice::JsonNull(word.clone()),
        );
    }
    Ok(notes)
}

pub(super) fn missing_omissions(types: &[TypeInput]) -> impl Iterator<Item = &str> {
    let mut omitted = BTreeMap::<_, bool>::new();
    for (column, is_seen) in types.iter().flat_map(|input| &input.sources).flat_map(Source::given_omissions) {
        *omitted.entry(column).or_default() |= is_seen;
    }
    omitted.into_iter().filter(|(_, is_seen)| !is_seen).map(|(column, _)| column)
}
