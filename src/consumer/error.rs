//! Errors of consumers.

use crate::cache::CacheError;
use crate::error::{Classify, Error, ErrorKind};
use crate::identifiers::{Sequence, Version};
use crate::part::Part;
use crate::tasks::Panic;

/// An error of a consumer.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConsumerError {
    /// The dataset does not exist, or has no version yet.
    #[error("{dataset} has no version yet; publish a first version, or check the path")]
    NoVersion {
        /// The dataset.
        dataset: String,
    },
    /// A type was chosen that the dataset does not have.
    #[error("the dataset has no type {name}; it has {known}")]
    NoSuchType {
        /// The type that was chosen.
        name: String,
        /// The types of the newest version.
        known: String,
    },
    /// A part was chosen, but no type to hold in part.
    #[error("partition {part} was chosen without a type; name the types to partition")]
    NoPartialType {
        /// The part.
        part: Part,
    },
    /// The handles of this consumer cannot read a version, because its schema is incompatible, or the version does not fit one of its indexes.
    #[error(
        "this program cannot read version {version}: {reason}; the consumer stays at its version until the program or the dataset is updated"
    )]
    Incompatible {
        /// The version.
        version: Version,
        /// The difference.
        reason: String,
    },
    /// A version failed a test of [`ConsumerBuilder::accept`](super::ConsumerBuilder::accept), or a function of
    /// [`ConsumerBuilder::derive`](super::ConsumerBuilder::derive).
    #[error("this program refuses version {version}: {reason}")]
    Refused {
        /// The version.
        version: Version,
        /// The error or the panic of the test or function, and the way on.
        reason: String,
    },
    /// The process died twice while it loaded a version, or soon after it showed it.
    #[error(
        "this program avoids version {version}, because it died twice while loading it or within a minute of serving it; publish a corrected version, or update the program; if the version was not the cause, see docs/fleet.md"
    )]
    Fatal {
        /// The version.
        version: Version,
    },
    /// A newer state was waited for, but the consumer is held at its version.
    #[error("the consumer stays at version {version}, because {reason}")]
    Held {
        /// The current version.
        version: Version,
        /// The pin or the hold.
        reason: String,
    },
    /// The log ends before an entry that the consumer has followed, so it does not confirm the consumer's version.
    #[error(
        "the log ends at entry {found}, but this consumer has followed entry {followed}; it stays at its version, and follows the shorter log only if that entry stays missing, as after a restore from a backup"
    )]
    LogBehind {
        /// The newest entry in the store.
        found: Sequence,
        /// The last entry that the consumer has followed.
        followed: Sequence,
    },
    /// A refresh or an announcement watcher panicked.
    #[error("a refresh panicked: {message}; the state stays in use, and the refresh is repeated")]
    Panicked {
        /// The message of the panic.
        message: String,
    },
}

impl ConsumerError {
    /// Tells whether `error` means that this program does not use a version.
    pub(super) fn is_refusal(error: &Error) -> bool {
        matches!(
            error.downcast_ref(),
            Some(Self::Incompatible { .. } | Self::Refused { .. } | Self::Fatal { .. })
        ) || matches!(error.downcast_ref(), Some(CacheError::TooSmall { .. }))
    }

    pub(super) fn panicked(panic: Panic) -> Self {
        Self::Panicked { message: panic.message }
    }
}

impl Classify for ConsumerError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NoVersion { .. } => ErrorKind::NotFound,
            Self::NoSuchType { .. }
            | Self::NoPartialType { .. }
            | Self::Incompatible { .. }
            | Self::Refused { .. }
            | Self::Fatal { .. } => ErrorKind::Invalid,
            Self::Held { .. } | Self::LogBehind { .. } => ErrorKind::Conflict,
            Self::Panicked { .. } => ErrorKind::Internal,
        }
    }
}
