//! Errors of transfers.

use crate::error::{Classify, ErrorKind};
use crate::format::FormatError;
use crate::store::StoreError;

/// An error of a transfer.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TransferError {
    /// An error of the store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The object violates the format.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// A manifest contains an invalid name of a blob.
    #[error("{found} is not the name of a blob; restore the manifest that contains it")]
    Name {
        /// The name.
        found: String,
    },
    /// The temporary file of a finished blob cannot be read.
    #[error("cannot read the temporary file of {object} at offset {offset}: {source}; run the cycle again")]
    Temporary {
        /// The object to store.
        object: String,
        /// The offset in the blob.
        offset: u64,
        /// The error of the system.
        source: std::io::Error,
    },
    /// A staged object is not what its task has written.
    #[error("{object} has other bytes than its task wrote for {section}; build the version again")]
    Altered {
        /// The staged object.
        object: String,
        /// The section.
        section: String,
    },
    /// The sink cannot store a section.
    #[error("cannot store {section} of {object}: {source}")]
    Sink {
        /// The blob.
        object: String,
        /// The section.
        section: String,
        /// The error of the sink.
        source: crate::Error,
    },
    /// The transfer ended before all sections were decoded.
    #[error("the transfer of {object} was cancelled; start it again")]
    Cancelled {
        /// The blob.
        object: String,
    },
}

impl Classify for TransferError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Store(error) => error.kind(),
            Self::Format(error) => error.kind(),
            Self::Name { .. } | Self::Altered { .. } => ErrorKind::Corrupt,
            Self::Temporary { .. } => ErrorKind::Unavailable,
            Self::Sink { source, .. } => source.kind(),
            Self::Cancelled { .. } => ErrorKind::Cancelled,
        }
    }
}
