//! Reports of cycles.

use std::fmt;
use std::time::Duration;

use super::Verdict;
use crate::error::Error;
use crate::format::ManifestReference;
use crate::format::sections::changes::ChangeCounts;
use crate::identifiers::Version;

/// The result of a cycle.
#[derive(Clone, Debug)]
pub enum CycleOutcome {
    /// A new version was published.
    Published(Box<Publication>),
    /// Nothing changed, so this is still the newest version. [`Version::NONE`] if there is none.
    Unchanged(Version),
}

impl CycleOutcome {
    /// The newest version after the cycle.
    #[must_use]
    pub fn version(&self) -> Version {
        match self {
            Self::Published(publication) => publication.version,
            Self::Unchanged(version) => *version,
        }
    }
}

/// A published version.
#[derive(Clone, Debug)]
pub struct Publication {
    /// The version.
    pub version: Version,
    /// The name and the hash of its manifest.
    pub manifest: ManifestReference,
    /// For each type its name, its number of records, and how many of them changed.
    pub types: Vec<(String, u64, ChangeCounts)>,
    /// The types of the previous version that it no longer has.
    pub dropped_types: Vec<String>,
    /// Sizes of its blobs.
    pub bytes: PublishedBytes,
}

/// Sizes of the blobs of a version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PublishedBytes {
    /// The snapshot, if the version was published with one.
    pub snapshot: Option<u64>,
    /// The delta; `None` for the first version and after a break.
    pub delta: Option<u64>,
    /// The reverse delta.
    pub reverse: Option<u64>,
}

/// Receives a report of every step of every cycle, for logs and metrics.
///
/// The cycle waits for the call, so it must return quickly. A panic is logged and counted
/// ([`Producer::listener_panics`](super::Producer::listener_panics)) and has no other effect (keeps semantics 13). To stop a cycle, add a
/// [`Validator`](super::Validator).
pub trait CycleListener: Send + Sync {
    /// A cycle reached a step.
    fn reached(&self, event: &CycleEvent<'_>);
}

/// A step of a cycle, with its duration.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct CycleEvent<'e> {
    /// The kind of the cycle.
    pub kind: CycleKind,
    /// The step.
    pub step: CycleStep<'e>,
    /// Time since the step before.
    pub took: Duration,
    /// Time since the cycle began.
    pub elapsed: Duration,
}

/// The kind of a cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CycleKind {
    /// States all records.
    Full,
    /// States changes.
    Incremental,
    /// Publishes the content of this older version.
    Rollback(Version),
}

/// The steps of a cycle, in this order. Each cycle ends with one of the last four.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum CycleStep<'e> {
    /// The cycle begins.
    Begun,
    /// The producer has the newest version in memory, and for a rollback also the older one.
    Restored {
        /// The newest version, which the next one builds on.
        parent: Version,
    },
    /// All records or changes are stated.
    Populated,
    /// The changes are found, encoded, and verified. A cycle without changes skips this step and the next ones.
    Prepared {
        /// For each type its name and its numbers of changed records.
        changes: &'e [(String, ChangeCounts)],
        /// Sizes of the blobs to upload.
        bytes: PublishedBytes,
    },
    /// All validators have judged the version. If one of them objects, the cycle fails next.
    Validated {
        /// The results, in the order in which the validators were added.
        verdicts: &'e [Verdict],
    },
    /// Blobs and manifest are in the store.
    Uploaded {
        /// Sizes of the blobs.
        bytes: PublishedBytes,
    },
    /// The log names the version, so consumers can see it.
    Committed {
        /// The version.
        version: Version,
    },
    /// The cycle has published and announced a version.
    Published(&'e Publication),
    /// The cycle found no changes, so this is still the newest version.
    Unchanged(Version),
    /// The cycle failed.
    Failed {
        /// The stage that failed.
        stage: CycleStage,
        /// The reason.
        error: &'e Error,
    },
    /// The cycle was cancelled, or its closure panicked. Reported when the next cycle begins or the producer is dropped.
    Abandoned {
        /// The stage that was not completed.
        stage: CycleStage,
    },
}

/// The work between two steps of a cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CycleStage {
    /// Loads the newest version. Takes time only after a conflict and for a rollback.
    Restore,
    /// Runs the closure that states records.
    Populate,
    /// Finds the changes, encodes them, and verifies the result.
    Prepare,
    /// Runs the validators.
    Validate,
    /// Uploads blobs and manifest.
    Upload,
    /// Appends the version to the log.
    Commit,
    /// Announces the version to consumers.
    Announce,
}

impl fmt::Display for CycleStage {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Restore => "restore",
            Self::Populate => "populate",
            Self::Prepare => "prepare",
            Self::Validate => "validate",
            Self::Upload => "upload",
            Self::Commit => "commit",
            Self::Announce => "announce",
        })
    }
}
