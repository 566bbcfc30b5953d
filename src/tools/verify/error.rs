//! Errors of a verification.

use crate::error::{Classify, Error, ErrorKind};
use crate::identifiers::{Fingerprint, Version};
use crate::part::Part;

/// A damaged dataset.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum VerifyError {
    /// More than one object is damaged or missing.
    #[error("{} objects are damaged or missing:{}", errors.len(), listed(errors))]
    Several {
        /// The error of each.
        errors: Vec<Error>,
    },
    /// A log entry was changed after the next one had been appended.
    #[error("{object} is not the entry that {after} was appended to: it was changed after it was written")]
    LogChain {
        /// The entry.
        object: String,
        /// The next entry.
        after: String,
    },
    /// The hash of a log entry differs from the announced one.
    #[error("{object} is not the entry that hints/announced names: one of the two is damaged")]
    NotAsAnnounced {
        /// The entry.
        object: String,
    },
    /// The log ends before the entry that was announced last.
    #[error(
        "{object} is missing, although hints/announced names it: the end of the log was deleted or restored from a backup, or the hint is damaged"
    )]
    LostEnd {
        /// The entry.
        object: String,
    },
    /// A log entry of a kept version was deleted.
    #[error(
        "{object} is missing, although retention keeps it; no version depends on it, but look for a program or a rule of the store that deletes objects"
    )]
    LogGap {
        /// The entry.
        object: String,
    },
    /// A manifest names another parent.
    #[error("{object} does not name {expected} as its parent")]
    Parent {
        /// The manifest.
        object: String,
        /// The manifest of the previous version.
        expected: String,
    },
    /// No blob leads to a version.
    #[error("neither a delta nor a snapshot leads to version {version}")]
    Unreachable {
        /// The version.
        version: Version,
    },
    /// A blob is truncated, or has data after its end.
    #[error("{object} has {found} bytes, expected {expected}")]
    Length {
        /// The blob.
        object: String,
        /// The length in its manifest or in the log.
        expected: u64,
        /// The length in the store.
        found: u64,
    },
    /// A reverse delta does not lead to the previous version.
    #[error("{object} leads to fingerprint {found}, expected {expected}")]
    Reverse {
        /// The blob.
        object: String,
        /// The fingerprint of the previous version.
        expected: Fingerprint,
        /// The fingerprint after the reverse delta.
        found: Fingerprint,
    },
    /// The sums of a part in a manifest are not those of its records.
    #[error(
        "partition {part} of type {type_name} has {} records with fingerprint {}, but {object} states {} with {}; consumers of that partition refuse the version, so publish with 1 partition, and then with {} again",
        found.0, found.1, expected.0, expected.1, part.count()
    )]
    PartSum {
        /// The manifest.
        object: String,
        /// The type.
        type_name: String,
        /// The first part that differs.
        part: Part,
        /// The number of records and the fingerprint in the manifest.
        expected: (u64, Fingerprint),
        /// Those of the records.
        found: (u64, Fingerprint),
    },
}

fn listed(errors: &[Error]) -> String {
    errors.iter().map(|error| format!("\n  {error}")).collect()
}

impl Classify for VerifyError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}
