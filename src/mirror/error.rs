//! Errors of mirrors.

use crate::error::{Classify, Error, ErrorKind};
use crate::identifiers::{DatasetId, Sequence, Version};

/// An error of a mirror.
#[derive(Debug, thiserror::Error)]
pub(super) enum MirrorError {
    #[error(
        "{to} must have the name of its source, because trust files and rings depend on it; let its URL end with /{name}"
    )]
    Name { to: String, name: String },
    #[error("{0} cannot be a mirror of itself; name another store or folder")]
    Itself(String),
    #[error(
        "{0} is a dataset and no mirror, so it is left alone; check the order of source and mirror, or delete it to make it a mirror"
    )]
    NoMirror(String),
    #[error("{0} is no mirror, so it needs no promotion; check its URL")]
    NothingToPromote(String),
    #[error("{0} was promoted, and no longer follows its source; stop this mirror")]
    Promoted(String),
    #[error("entry {0} is too far above the log of the mirror; name the highest entry that a host has seen")]
    TooHigh(Sequence),
    #[error("{0} has no log; the mirror keeps its data. Check the URL of the source, or restore it")]
    Empty(String),
    #[error(
        "{from} {difference}; the mirror keeps its data. If the source is right, \
         run `hollowcast mirror FROM TO --accept-replaced` once"
    )]
    Replaced { from: String, difference: Difference },
    #[error(
        "{from} is damaged, so the mirror keeps its data: {source}. If the source has a later snapshot, \
         `hollowcast mirror FROM TO --accept-replaced` leaves out the damaged versions"
    )]
    Damaged { from: String, source: Error },
    #[error("the mirror {to} is damaged: {source}. Delete that object in the mirror, and it is copied again")]
    OwnTail { to: String, source: Error },
    #[error(
        "{0}/mirror/tail is missing or damaged, so nobody can read the mirror over HTTP; run `hollowcast mirror FROM TO`, which writes it again"
    )]
    TailObject(String),
    #[error(
        "{to} lacks objects of version {version}, so it stays a mirror; run `hollowcast mirror FROM TO` to copy them again. If the source is lost, \
         promote with --accept-loss, and publish all records with --accept-break"
    )]
    Incomplete { to: String, version: Version },
    #[error("{0} or its source changed during each try; try again, and run only one mirror process for it")]
    Contention(String),
}

/// Why the log of the source does not continue that of the mirror.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Difference {
    #[error("is dataset {found}, but the mirror has dataset {own}")]
    OtherDataset { found: DatasetId, own: DatasetId },
    #[error(
        "ends at entry {found}, before entry {own} of the mirror: it was restored, or the mirror was written to"
    )]
    Behind { found: Sequence, own: Sequence },
    #[error(
        "does not continue entry {own} of the mirror: it was restored or promoted, or the mirror was written to"
    )]
    Forked { own: Sequence },
}

impl Classify for MirrorError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Name { .. }
            | Self::Itself(_)
            | Self::NoMirror(_)
            | Self::NothingToPromote(_)
            | Self::TooHigh(_) => ErrorKind::Invalid,
            Self::Promoted(_) => ErrorKind::Fenced,
            Self::Empty(_) | Self::Incomplete { .. } => ErrorKind::NotFound,
            Self::Replaced { .. } | Self::Contention(_) => ErrorKind::Conflict,
            Self::Damaged { .. } | Self::OwnTail { .. } | Self::TailObject(_) => ErrorKind::Corrupt,
        }
    }
}

/// Tells whether the source is empty, damaged, replaced or not trusted, so that a person must look at it.
#[must_use]
pub fn is_refusal(error: &Error) -> bool {
    use MirrorError::{Damaged, Empty, Replaced};
    error.kind() == ErrorKind::Untrusted
        || matches!(error.downcast_ref(), Some(Empty(_) | Replaced { .. } | Damaged { .. }))
}
