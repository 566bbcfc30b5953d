//! Errors of cycles.

use super::Verdict;
use super::staged_records::StageError;
use crate::advice::message::MessageInternals;
use crate::advice::{Advice, Message, Wording, command_line};
use crate::cache::CacheError;
use crate::error::internals::ErrorInternals;
use crate::error::{Classify, ErrorKind};
use crate::format::FormatError;
use crate::identifiers::{Fingerprint, Version};
use crate::state::{EncodeError, OpenError, StepError};
use crate::unfilled::FieldsByType;

/// The reason why a cycle failed. Nothing was published, and the producer can run the next cycle.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProducerError {
    /// The dataset does not have this type.
    #[error("the dataset has no type {type_name}; add it to the producer's schema")]
    UnknownType {
        /// The type.
        type_name: String,
    },
    /// A record of a type without a key was to be deleted by its key.
    #[error("type {type_name} has no key, so single records cannot be deleted; run a full cycle")]
    Keyless {
        /// The type.
        type_name: String,
    },
    /// A full cycle states two records with the same key.
    #[error("type {type_name} has two records with the key {key}; keys must be unique")]
    Duplicate {
        /// The type.
        type_name: String,
        /// The fields of the key, separated by commas.
        key: String,
    },
    /// A record violates the schema or a limit.
    #[error("invalid record of type {type_name}: {reason}")]
    Record {
        /// The type.
        type_name: String,
        /// The problem, and the field that has it.
        reason: String,
    },
    /// A full cycle keeps the records of a type whose fields get logical types, so that nothing would check their values.
    #[error(
        "a field of type {type_name} gets a logical type, but its records are kept unchecked; publish them too"
    )]
    Relabelled {
        /// The type.
        type_name: String,
    },
    /// A record was refused, but the closure ignored the error.
    #[error("a record was refused, but the closure did not return the error; return it to see the reason")]
    RefusedRecord,
    /// A full cycle states no records of a type that had some.
    #[error("{}", Message::of(self))]
    Emptied {
        /// The type.
        type_name: String,
        /// Its number of records in the newest version.
        records: u64,
    },
    /// A break without records.
    #[error("{}", Message::of(self))]
    NothingStated,
    /// A cycle drops all types.
    #[error(
        "the last type of a dataset cannot be dropped; publish another type with this version, or delete the dataset"
    )]
    NoTypeLeft,
    /// A manifest has no room for the fingerprints of all parts of all types.
    #[error("{}", Message::of(self))]
    TooManyParts {
        /// The chosen number of parts.
        parts: u32,
        /// The number of types.
        types: usize,
        /// The largest number of parts that fits.
        most: u32,
    },
    /// A manifest has no room for the tags of the version beside those that the dataset passes on.
    #[error(
        "the version has no room for its unpopulated fields, words for null and spellings; pass fewer tags"
    )]
    TooManyTags,
    /// The log was deleted while the producer was running.
    #[error(
        "the log of dataset {dataset} has been deleted; start a new producer to create the dataset again"
    )]
    LogGone {
        /// The dataset.
        dataset: String,
    },
    /// Validators objected to the version.
    #[error("{}", Message::of(self))]
    Refused(Vec<Verdict>),
    /// The version would have to be a break, which was not accepted.
    #[error("{}", Message::of(self))]
    Break {
        /// All incompatibilities of the schemas, or the unreadable version.
        reason: String,
    },
    /// Blobs of the newest version are damaged or missing.
    #[error("{}", Message::of(self))]
    Unreadable {
        /// The version.
        version: Version,
        /// The problem.
        source: crate::Error,
    },
    /// An incremental cycle cannot be a break.
    #[error("{reason}; publish all records in a full cycle that accepts a breaking change")]
    BreakByChanges {
        /// The reason for the break.
        reason: String,
    },
    /// The records cannot be encoded, for example because two keys have the same hash under all seeds.
    #[error(transparent)]
    Encode(#[from] EncodeError),
    /// The state directory failed.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// A blob cannot be written.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// The encoded delta or reverse delta cannot be applied.
    #[error("the encoded delta cannot be applied: {0}; please report this")]
    SelfCheck(StepError),
    /// The reverse delta does not restore the version before.
    #[error("the reverse delta leads to fingerprint {found}, expected {expected}; please report this")]
    NotReversible {
        /// Fingerprint of the version before.
        expected: Fingerprint,
        /// Fingerprint after the reverse delta.
        found: Fingerprint,
    },
    /// The encoded snapshot does not contain the new version.
    #[error("the encoded snapshot is not the new version: {0}; please report this")]
    Snapshot(#[from] OpenError),
}

impl ProducerError {
    /// Keeps the verdicts with findings.
    pub(super) fn refused(verdicts: Vec<Verdict>) -> crate::Error {
        let lost = lost_fields(&verdicts);
        let error =
            crate::Error::from(Self::Refused(verdicts.into_iter().filter(|it| !it.passed()).collect()));
        if lost.has_fields() { error.losing(lost) } else { error }
    }

    /// Returns the findings if checks refused the content of the version as a whole; `None` for any other error.
    #[must_use]
    pub fn findings(&self) -> Option<Vec<String>> {
        self.worded_findings(command_line)
    }

    /// Returns the findings as everyone who can read the dataset may see them.
    pub(super) fn stored_findings(&self, wording: Wording) -> Option<Vec<String>> {
        const WITHHELD: &str = "omitted columns: the files have new columns beside omitted ones; only the writer's own error names them";
        match self {
            Self::Refused(verdicts)
                if verdicts.iter().flat_map(|it| &it.findings).any(|it| it.is_private) =>
            {
                Some(vec![WITHHELD.to_owned()])
            }
            _ => self.worded_findings(wording),
        }
    }

    fn worded_findings(&self, wording: Wording) -> Option<Vec<String>> {
        let findings = match self {
            Self::Refused(verdicts) => findings(verdicts).collect(),
            Self::Emptied { .. } | Self::NothingStated => vec![Message::of(self)],
            _ => return None,
        };
        Some(findings.into_iter().map(|finding| finding.worded(wording).to_string()).collect())
    }

    pub(super) fn record(type_name: &str, reason: impl ToString) -> Self {
        Self::Record { type_name: type_name.to_owned(), reason: reason.to_string() }
    }

    /// `key` is the key of the record as text.
    pub(super) fn stage(type_name: &str, key: &str, error: StageError) -> Self {
        match error {
            StageError::Duplicate => Self::Duplicate { type_name: type_name.to_owned(), key: key.to_owned() },
            StageError::Spool(error) => Self::Cache(error),
            error => Self::record(type_name, error),
        }
    }

    /// Tells whether another key seed may help.
    pub(super) fn is_collision(&self) -> bool {
        matches!(self, Self::Encode(error) if error.is_collision())
    }
}

/// Returns the fields whose loss the findings refuse.
pub(super) fn lost_fields(verdicts: &[Verdict]) -> FieldsByType {
    verdicts.iter().flat_map(|verdict| &verdict.findings).flat_map(super::Finding::lost_fields).collect()
}

/// Returns each finding with the name of its validator.
pub(super) fn findings(verdicts: &[Verdict]) -> impl Iterator<Item = Message> {
    verdicts.iter().flat_map(|verdict| {
        verdict.findings.iter().map(|finding| Message::new(&verdict.validator) + ": " + finding.message())
    })
}

impl Classify for ProducerError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Encode(error) => error.kind(),
            Self::Cache(error) => error.kind(),
            Self::Unreadable { source, .. } => source.kind(),
            Self::Format(error) => error.kind(),
            Self::SelfCheck(_) | Self::NotReversible { .. } | Self::Snapshot(_) => ErrorKind::Internal,
            _ => ErrorKind::Invalid,
        }
    }

    fn advised(&self) -> Option<Message> {
        Some(match self {
            Self::Emptied { type_name, records } => {
                let facts = format!("type {type_name} had {records} records and the cycle states none");
                Message::new(facts) + "; publish them too, or " + Advice::AllowEmpty + " to remove them"
            }
            Self::NothingStated => {
                Message::new("the cycle states no records; ")
                    + Advice::AllowEmpty
                    + " to publish an empty dataset"
            }
            Self::Refused(verdicts) => {
                let heading = Message::new("the version was refused by validators:");
                findings(verdicts).fold(heading, |lines, finding| lines + "\n  " + finding.into_data())
            }
            Self::Duplicate { .. } => Message::new(self.to_string()).into_data(),
            Self::TooManyParts { parts, types, most } => {
                let facts =
                    format!("a manifest has no room for {parts} partitions of each of {types} types; ");
                Message::new(facts) + Advice::Parts(*most) + ", or move some types to another dataset"
            }
            Self::Break { reason } => {
                Message::new(reason) + "; " + Advice::AcceptBreak + " to publish a full snapshot"
            }
            Self::Unreadable { version, source } => {
                let facts = format!("the newest version, {version}, cannot be read: ");
                Message::new(facts)
                    + source.message()
                    + "; "
                    + Advice::AcceptBreak
                    + " to continue without it"
            }
            _ => return None,
        })
    }
}
