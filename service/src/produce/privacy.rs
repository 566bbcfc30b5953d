//! Keeps the values of omitted columns out of the errors that the service stores with the dataset.
//!
//! Everyone who can read the dataset can read these errors, and `status` and the web pages show them. Any part of an
//! error may quote a file: without its header, even the names of the columns are values. So for a type with omitted
//! columns, the stored text is built anew from the file, the line and the kind of error. The log has the whole error.

use std::collections::BTreeSet;

use hollowcast::Error;
use hollowcast::internal::producer::Remembered;
use hollowcast::producer::ProducerError;
use hollowcast::schema::infer::InferenceError;
use hollowcast_records::ingest::InputError;

use super::command::CommandError;
use super::configuration::SourceConfiguration;
use super::source::SourceInput;

const WITHHELD: &str = "the details may quote omitted columns, so only the producer's log has them";

/// Which errors of one attempt to publish may be stored in full.
#[derive(Default)]
pub(super) struct Privacy {
    has_omissions: bool,
    /// The files of the types that omit nothing.
    public_files: BTreeSet<String>,
    /// The names of all files, for errors that name none.
    files: String,
}

impl Privacy {
    pub(super) fn new(
        source: &SourceConfiguration,
        remembered: &Remembered,
        input: Option<&SourceInput>,
    ) -> Self {
        let (files, remembered) =
            (input.map_or(&[][..], |it| &it.files.sources), &remembered.omissions.columns);
        let has_omissions = !source.omit.is_empty() || remembered.has_fields();
        let types: BTreeSet<_> = files.iter().filter_map(|file| file.type_name.as_deref()).collect();
        let omits_nothing = |name: &str| {
            let is_for_other = |option: &String| {
                option.split_once('=').is_some_and(|(it, _)| it != name && types.contains(it))
            };
            source.omit.iter().all(is_for_other) && remembered.get(name).is_none_or(BTreeSet::is_empty)
        };
        let (public, private): (Vec<_>, Vec<_>) = files.iter().partition(|file| {
            file.type_name.as_deref().or(source.type_name.as_deref()).is_some_and(omits_nothing)
        });
        // The sheets of one workbook may belong to different types.
        let mut public_files: BTreeSet<_> = public.iter().map(|file| file.value.name().to_owned()).collect();
        public_files.retain(|name| private.iter().all(|file| file.value.name() != name));
        Self {
            has_omissions: has_omissions && (input.is_none() || !private.is_empty()),
            public_files,
            files: input.map_or_else(|| "the source".to_owned(), |input| input.name.clone()),
        }
    }

    /// Returns the text to store for input that is invalid.
    pub(super) fn refusal(&self, error: &Error) -> String {
        let found = match (error.downcast_ref(), error.downcast_ref()) {
            (Some(error), _) => outline_of(error),
            (_, Some(InferenceError::Value { file, line, .. })) => {
                Some((file, Some(*line), "a value does not fit its field"))
            }
            _ => None,
        };
        let (file, line, kind) =
            found.unwrap_or((&self.files, None, "the input does not fit the dataset or the settings"));
        if !self.has_omissions || found.is_some() && self.public_files.contains(file) {
            return error.to_string();
        }
        let line = line.map_or_default(|line| format!(":{line}"));
        format!("{file}{line}: {kind}; {WITHHELD}")
    }

    /// Returns the text to store for a failure of the source or the store. Only the messages of a command can quote
    /// records.
    pub(super) fn failure(&self, error: &Error) -> String {
        match error.downcast_ref() {
            Some(CommandError::Failed { status, advice, .. }) if self.has_omissions => {
                format!("source.command failed with {status}{advice}; {WITHHELD}")
            }
            _ => error.to_string(),
        }
    }
}

/// Returns the file, the line and the kind of an error.
fn outline_of(error: &InputError) -> Option<(&String, Option<u64>, &'static str)> {
    Some(match error {
        InputError::Advised { error, .. } => return outline_of(error),
        InputError::Syntax { file, line, .. } => (file, Some(*line), "the syntax is invalid"),
        InputError::Value { file, line, .. } => (file, Some(*line), "a row or a value is invalid"),
        InputError::TooLong { file, line, .. } => (file, Some(*line), "a record is too long"),
        InputError::Refused { file, line, source } => match source.downcast_ref() {
            Some(ProducerError::Duplicate { .. }) => (file, Some(*line), "two records have the same key"),
            _ => (file, Some(*line), "a record is invalid"),
        },
        InputError::Damaged { file, .. } => (file, None, "the compressed data is damaged"),
        InputError::Workbook { file, .. } => (file, None, "the workbook cannot be read"),
        InputError::Foreign { file, .. } => (file, None, "the format cannot be read"),
        InputError::Ambiguous { file, .. } => (file, None, "the delimiter is ambiguous"),
        InputError::Empty { file } | InputError::NoRecords { files: file } => {
            (file, None, "there are no records")
        }
        _ => return None,
    })
}
