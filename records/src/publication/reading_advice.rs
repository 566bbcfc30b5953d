//! Tells the user where the options do not fit the files: the path of records, omitted columns, and words for null.

use std::collections::BTreeMap;

use hollowcast::advice::{Advice, Message};
use hollowcast::schema::Schema;
use hollowcast::schema::infer::{InferenceError, ObjectShape};
use hollowcast::{Error, ErrorKind, Result};

use super::column::has_member;
use super::types::TypeInput;
use super::{InputOptions, OptionsError};
use crate::ingest::{Format, Source, Suggestion, null_advice};

impl TypeInput {
    /// Looks for records inside the objects of JSON. Refuses objects without the key that clearly have some.
    pub(super) fn find_wrapped(
        &self,
        key: &[String],
        records: &ObjectShape,
        is_new: bool,
    ) -> Result<Option<Suggestion>> {
        let missing = key.iter().find(|column| !has_member(records, column));
        let are_lines = self.sources.iter().any(|source| source.given_format == Some(Format::JsonLines));
        let are_documents = !are_lines && records.side.count <= self.sources.len() as u64;
        let is_suspect =
            self.is_json() && records.side.seen() && (missing.is_some() || is_new && are_documents);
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
    pub(super) fn explain(&self, error: Error, wrapped: Option<&Suggestion>) -> Error {
        let null = match error.downcast_ref() {
            Some(InferenceError::Value { file, field, .. }) if self.is_json() && wrapped.is_none() => {
                self.sources.iter().find(|source| source.name() == file).and_then(|it| null_advice(it, field))
            }
            _ => None,
        };
        let message = match (null, wrapped) {
            (Some(null), _) => null + "; otherwise: " + error.message(),
            (None, Some(wrapped)) if wrapped.is_likely => {
                wrapped.advice.clone() + "; otherwise: " + error.message()
            }
            (None, Some(wrapped)) => error.message() + "; but " + wrapped.advice.clone(),
            (None, None) => return self.naming_members(error),
        };
        self.naming_members(error.with_message(message))
    }

    pub(super) fn archive_advice(&self) -> Option<&String> {
        self.sources.iter().find_map(|source| source.origin.archive_advice.as_ref())
    }

    /// Adds the files of an archive to an error, because they may be different tables.
    pub(super) fn naming_members(&self, error: Error) -> Error {
        let Some(advice) = self.archive_advice().filter(|_| error.kind() == ErrorKind::Invalid) else {
            return error;
        };
        let message = error.message() + format!("; {advice}");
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
) -> Result<Vec<Message>> {
    let sources = || types.iter().flat_map(|input| &input.sources);
    let (mut notes, mut omitted) = (Vec::new(), BTreeMap::<_, bool>::new());
    sources()
        .flat_map(Source::omitted)
        .for_each(|(column, is_seen)| *omitted.entry(column).or_default() |= is_seen);
    for (column, _) in omitted.into_iter().filter(|(_, is_seen)| !is_seen) {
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
