//! Errors of compactions.

use crate::error::{Classify, ErrorKind};
use crate::state::{ApplyError, ContentError, EncodeError, OpenError};

/// An error of a compaction. The state stays as it was.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CompactionError {
    #[error("cannot write the compacted state: {0}")]
    Encode(#[from] EncodeError),
    #[error("the compacted state cannot be opened: {0}; please report this")]
    Open(#[from] OpenError),
    #[error("the compacted changes cannot be applied: {0}; please report this")]
    Apply(#[from] ApplyError),
    #[error("the compacted state has other records: {0}; please report this")]
    Content(#[from] ContentError),
    #[error("the compaction panicked: {what}; please report this")]
    Panicked { what: String },
}

impl Classify for CompactionError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Encode(error) => error.kind(),
            _ => ErrorKind::Internal,
        }
    }
}
