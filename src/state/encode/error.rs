//! Errors of encoding.

use crate::cache::CacheError;
use crate::error::{Classify, ErrorKind};
use crate::format::FormatError;
use crate::format::sections::message::SectionError;
use crate::format::sections::shard::ShardError;
use crate::state::RowError;

/// An error while writing records as sections.
#[derive(Debug, thiserror::Error)]
pub enum EncodeError {
    #[error(
        "type {type_name}: the keys {first} and {second} have one hash under all key seeds that were tried; \
         publish again, or remove one of the records"
    )]
    Collision { type_name: String, first: String, second: String },
    #[error("cannot index type {type_name}: {error}; publish again to try other key seeds")]
    Shard { type_name: String, error: ShardError },
    #[error("cannot write a record of type {type_name}: {error}")]
    Record { type_name: String, error: RowError },
    #[error("writing type {type_name} was cancelled")]
    Cancelled { type_name: String },
    #[error(transparent)]
    Cache(#[from] CacheError),
    #[error(transparent)]
    Format(#[from] FormatError),
    #[error(transparent)]
    Section(#[from] SectionError),
}

impl EncodeError {
    pub(crate) fn shard(type_name: &str, error: ShardError) -> Self {
        match error {
            ShardError::Rows(error) => Self::Section(error),
            error @ ShardError::Keys(_) => Self::Shard { type_name: type_name.to_owned(), error },
        }
    }

    pub(crate) fn record(type_name: &str, error: impl Into<RowError>) -> Self {
        Self::Record { type_name: type_name.to_owned(), error: error.into() }
    }

    /// Tells whether another key seed may help.
    pub(crate) fn is_collision(&self) -> bool {
        matches!(self, Self::Collision { .. } | Self::Shard { .. })
    }
}

impl Classify for EncodeError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Collision { .. } | Self::Shard { .. } | Self::Record { .. } => ErrorKind::Invalid,
            Self::Cancelled { .. } => ErrorKind::Cancelled,
            Self::Cache(error) => error.kind(),
            Self::Format(error) => error.kind(),
            Self::Section(error) => error.kind(),
        }
    }
}
