//! Errors of the control log.

use std::fmt;
use std::time::Duration;

use crate::advice::command_line::quoted;
use crate::advice::{Advice, Message};
use crate::error::{Classify, ErrorKind};
use crate::identifiers::{DatasetId, Epoch, Sequence, Version};
use crate::keys::TrustError;
use crate::store::{ObjectName, StoreError};

/// An error of the control log.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// An error of the store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The state of the rollout does not allow the operation.
    #[error(transparent)]
    Rollout(#[from] RolloutError),
    /// An entry is not trusted, or cannot be signed.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// An object is not a valid log entry or heartbeat.
    #[error(
        "{object} has an invalid {field}: expected {expected}, found {found}; it is damaged or was not written by Hollowcast"
    )]
    Malformed {
        /// The object.
        object: ObjectName,
        /// The invalid field.
        field: &'static str,
        /// The expected value.
        expected: String,
        /// The value in the object.
        found: String,
    },
    /// An object was written by a newer release.
    #[error("{object} has {field} {found}, which this release does not support; use a newer release")]
    Unsupported {
        /// The object.
        object: ObjectName,
        /// The field with the unknown value.
        field: &'static str,
        /// The value.
        found: u64,
    },
    /// The new entry would be too large.
    #[error(
        "{object} would have {found} bytes, at most {limit} are allowed; use fewer rings, or shorter names and reasons"
    )]
    TooLarge {
        /// The entry.
        object: ObjectName,
        /// The length in bytes.
        found: u64,
        /// The maximum length in bytes.
        limit: u64,
    },
    /// The new entry would name too many snapshots, because each one is needed by the target of a ring.
    #[error("{object} would name {found} snapshots, at most {limit} are allowed; unpin some rings")]
    TooManySnapshots {
        /// The entry.
        object: ObjectName,
        /// The number of snapshots.
        found: usize,
        /// The maximum number.
        limit: usize,
    },
    /// The last entry is listed but cannot be read.
    #[error(
        "{object} is listed but does not exist; the dataset was deleted, or the store is a replica that lags behind"
    )]
    Unreadable {
        /// The entry.
        object: ObjectName,
    },
    /// An entry was created but is not listed.
    #[error("{object} was created but is not listed; use a store whose LIST shows every completed write")]
    NotListed {
        /// The entry.
        object: ObjectName,
    },
    /// The dataset does not exist.
    #[error("the dataset has no log; check its name, and whether it was deleted")]
    NoDataset,
    /// The dataset is a mirror.
    #[error(
        "{dataset} is a mirror, which only follows its source; write to the source, or if that is lost, \
         run `hollowcast mirror {} --promote`",
        quoted(.dataset)
    )]
    Mirror {
        /// The place of the dataset.
        dataset: String,
    },
    /// The marker of a mirror cannot be read.
    #[error("{object} is no valid marker of a mirror; it is damaged, or needs a newer release")]
    Marker {
        /// The place of the marker.
        object: String,
    },
    /// The dataset was replaced by another one of the same name.
    #[error(
        "log entry {sequence} belongs to dataset {found}, expected {expected}: the dataset was deleted and created again; \
         check the new one and try again"
    )]
    OtherDataset {
        /// The expected dataset.
        expected: DatasetId,
        /// The dataset of the tail.
        found: DatasetId,
        /// The number of the tail.
        sequence: Sequence,
    },
    /// The dataset was restored from a backup while something was prepared for it.
    #[error(
        "the dataset was restored from a backup meanwhile, and its version {version} may have other content; try again"
    )]
    Restored {
        /// The version that the work was for.
        version: Version,
    },
    /// The version does not exist, or is no longer kept (rule R6).
    #[error("there is no version {version}: those from {oldest} to {latest} are kept")]
    NoVersion {
        /// The requested version.
        version: Version,
        /// The oldest kept version.
        oldest: Version,
        /// The newest version.
        latest: Version,
    },
    /// The ring has no target of its own.
    #[error("ring \"{ring}\" has no target of its own in log entry {sequence}; check its name")]
    NoRing {
        /// The requested ring.
        ring: String,
        /// The number of the tail.
        sequence: Sequence,
    },
    /// Another producer owns the dataset now (rule R3).
    #[error(
        "epoch {own} of this producer is over: log entry {sequence} by {writer} is of epoch {found}; stop the producer, or let \
         it stand by"
    )]
    Fenced {
        /// The epoch of this producer.
        own: Epoch,
        /// The epoch of the tail.
        found: Epoch,
        /// The number of the tail.
        sequence: Sequence,
        /// The writer of the tail.
        writer: String,
    },
    /// The new version is not based on the newest version (rule R3).
    #[error(
        "version {attempted} is based on version {parent}, but the newest version is another one: version {found} in log \
         entry {sequence} by {writer}; restore it and run the cycle again"
    )]
    Conflict {
        /// The version to commit.
        attempted: Version,
        /// Its parent.
        parent: Version,
        /// The newest version.
        found: Version,
        /// The number of the tail.
        sequence: Sequence,
        /// The writer of the tail.
        writer: String,
    },
    /// Another producer claimed the dataset first.
    #[error("{}", Message::of(self))]
    Overtaken {
        /// The number of the tail.
        sequence: Sequence,
        /// The writer of the tail.
        writer: String,
    },
    /// The owner of the dataset is alive.
    #[error("{}", Message::of(self))]
    Live {
        /// Process and host of the owner, or its name in the log if it has not written a heartbeat yet.
        owner: String,
        /// The age of the last sign of life.
        seen_ago: Duration,
    },
    /// It is unknown whether an entry became part of the log.
    #[error(
        "it is unknown whether {object} became part of the log; read the log, or restore the newest version, to find out"
    )]
    OutcomeUnknown {
        /// The entry.
        object: ObjectName,
        /// The last error of the store; `None` if so many entries were appended since that the tail no longer tells.
        source: Option<Box<StoreError>>,
    },
    /// Other writers were always first.
    #[error(
        "other writers were first {rounds} times in a row; try again, and find out who appends to the log so often"
    )]
    Contention {
        /// The number of tries.
        rounds: u32,
    },
}

/// The reason why an operation on a rollout is refused. Texts describe the latest rollout.
#[derive(Debug)]
pub enum RolloutError {
    /// The log names no rollout.
    None,
    /// Neither the caller nor the log has a plan.
    NoPlan,
    /// No ring is held.
    NothingWaits(Version),
    /// A person holds all rings.
    Pinned(Version),
    /// A rollout is running or halted.
    Active(String),
    /// The version was taken back, and was not named by its number.
    TakenBack(Version),
    /// An unpin could release withdrawn data.
    Unconfirmed {
        /// The ring.
        ring: String,
        /// The version at which it is held.
        served: Version,
        /// The version that it would get.
        newest: Version,
        /// Why the unpin does not cover that version.
        reason: String,
    },
    /// The rollout has ended.
    Over(String),
    /// Another decision was first (rule R11).
    MovedOn(String),
}

impl RolloutError {
    fn message(&self) -> Message {
        match self {
            Self::None => {
                Message::new("the dataset has no rollout; ") + Advice::PublishWithPlan + " to begin one"
            }
            Self::NoPlan => Message::new("the dataset has no policy; ") + Advice::NamePlan,
            Self::NothingWaits(version) => {
                Message::new(format!("everyone has version {version}, the newest; "))
                    + Advice::PublishHeldBack
                    + " to start a rollout by hand"
            }
            Self::Pinned(version) => {
                Message::new(format!("consumers are pinned to version {version}; "))
                    + Advice::UnpinWithPlan
                    + " to release them ring by ring"
            }
            Self::Active(rollout) => {
                let facts =
                    format!("{rollout}; move it with `hollowcast rollout promote` or `rollout back`, or ");
                Message::new(facts) + Advice::UnpinNow + " to give everyone the newest version"
            }
            Self::TakenBack(version) => Message::new(format!("version {version} was aborted")),
            Self::Unconfirmed { ring, served, newest, reason } => {
                let who = match ring.as_str() {
                    "" => "consumers stay".to_owned(),
                    ring => format!("ring {ring} stays"),
                };
                let check = |command| format!("check it with `{command}`, and if version {newest} is good");
                let condition = match *served {
                    Version::NONE => check(format!("hollowcast export URL --version {newest}")),
                    _ if served == newest => "if the source is fixed".to_owned(),
                    _ => check(format!("hollowcast diff URL {served} {newest}")),
                };
                Message::new(format!("{who} at version {served}, because {reason}; {condition}, "))
                    + Advice::Unpin { ring: ring.clone(), version: *newest }
            }
            Self::Over(rollout) => Message::new(format!(
                "{rollout} already; `hollowcast rollout start` begins another one, and `hollowcast pin` moves everyone to a version"
            )),
            Self::MovedOn(rollout) => Message::new(format!(
                "another decision was first: {rollout} now; look at `hollowcast rollout status`, and decide again"
            )),
        }
    }
}

impl fmt::Display for RolloutError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.message(), out)
    }
}

impl std::error::Error for RolloutError {}

impl LogError {
    /// The number of the entry, if the error is that it is too long to be read.
    pub(crate) fn oversized_entry(&self) -> Option<Sequence> {
        let Self::Store(StoreError::TooLarge { object, .. }) = self else { return None };
        object.rsplit('/').next()?.parse().ok().map(Sequence)
    }

    /// Describes the owner without advice, if the error is that it is alive.
    #[must_use]
    pub fn live_producer(&self) -> Option<String> {
        let Self::Live { owner, seen_ago } = self else { return None };
        Some(format!("another producer is live: {owner}, last seen {} s ago", seen_ago.as_secs()))
    }

    /// Whether the store had no space for an entry.
    pub(crate) fn is_full(&self) -> bool {
        matches!(self, Self::Store(StoreError::Full { .. }))
    }
}

impl Classify for LogError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Store(error) => error.kind(),
            Self::Trust(error) => error.kind(),
            Self::NoDataset | Self::NoVersion { .. } | Self::NoRing { .. } => ErrorKind::NotFound,
            Self::Malformed { .. } | Self::Marker { .. } => ErrorKind::Corrupt,
            Self::Rollout(RolloutError::NoPlan)
            | Self::Mirror { .. }
            | Self::Unsupported { .. }
            | Self::TooLarge { .. }
            | Self::TooManySnapshots { .. } => ErrorKind::Invalid,
            Self::Unreadable { .. } | Self::NotListed { .. } | Self::OutcomeUnknown { .. } => {
                ErrorKind::Unavailable
            }
            Self::Fenced { .. } => ErrorKind::Fenced,
            Self::Rollout(_)
            | Self::OtherDataset { .. }
            | Self::Restored { .. }
            | Self::Conflict { .. }
            | Self::Overtaken { .. }
            | Self::Live { .. }
            | Self::Contention { .. } => ErrorKind::Conflict,
        }
    }

    fn advised(&self) -> Option<Message> {
        let facts = match self {
            Self::Trust(error) => return error.advised(),
            Self::Rollout(error) => return Some(error.message()),
            Self::Overtaken { sequence, writer } => {
                format!("{writer} claimed the dataset first, with log entry {sequence}; ")
            }
            _ => format!("{}; let it finish, ", self.live_producer()?),
        };
        Some(Message::new(facts) + Advice::WaitOrTakeOver)
    }
}
