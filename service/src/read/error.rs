//! Errors of reads, each with its HTTP status.

use std::time::Duration;

use axum::http::StatusCode;
use hollowcast::{ErrorKind, Part};
use hollowcast_records::filter::FilterError;

/// A read that has no answer.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReadError {
    /// No dataset has this name.
    #[error("there is no dataset {name}; this service has {known}")]
    UnknownDataset {
        /// The name.
        name: String,
        /// The names of all datasets.
        known: String,
    },
    /// The dataset has no version yet, or the first one is still being loaded.
    #[error("{dataset} is not loaded yet: {reason}")]
    NotLoaded {
        /// The name of the dataset.
        dataset: String,
        /// The error of the last refresh, or the current step.
        reason: String,
    },
    /// The version does not exist or is no longer kept.
    #[error("{dataset} has no version {version}; it has versions {oldest} to {newest}")]
    UnknownVersion {
        /// The name of the dataset.
        dataset: String,
        /// The version.
        version: u64,
        /// The oldest kept version.
        oldest: u64,
        /// The newest version.
        newest: u64,
    },
    /// The version has no such record type.
    #[error("version {version} has no type {name}; it has {known}")]
    UnknownType {
        /// The version.
        version: u64,
        /// The name.
        name: String,
        /// The names of all types.
        known: String,
    },
    /// No kept version has a record with this key.
    #[error("no kept version has a record of type {type_name} with the key {key}")]
    UnknownKey {
        /// The record type.
        type_name: String,
        /// The key.
        key: String,
    },
    /// A key belongs to a part that this service does not hold.
    #[error(
        "in version {version}, {} of {type_name} belongs to partition {part}, and this service holds partition {held}: ask a service with partition {part}",
        if parts.len() > 1 { "a key" } else { "this key" }
    )]
    #[non_exhaustive]
    ForeignKey {
        /// The record type.
        type_name: String,
        /// The version, whose seed decides the part of a key.
        version: u64,
        /// The part of this service.
        held: Part,
        /// The part of the first foreign key.
        part: Part,
        /// The part of each key of the request.
        parts: Vec<Part>,
    },
    /// The answer needs records of a type of which this service holds only one partition.
    #[error("{0}")]
    OnlyPart(String),
    /// A parameter has a wrong form, such as text for the key of a type with numbers.
    #[error("{0}")]
    Invalid(String),
    /// A filter, order or selection is wrong.
    #[error(transparent)]
    Filter(#[from] FilterError),
    /// A search that cannot be answered in part has run out of time.
    #[error(
        "only {searched} of {total} records were searched in time: try again, or use filters instead of words"
    )]
    TooSlow {
        /// Number of records that were searched.
        searched: u64,
        /// Number of records of the type.
        total: u64,
    },
    /// A body or an answer needs more memory than all of them together may have.
    #[error("this request needs more than {mebibytes} MiB of memory: ask for fewer records at a time")]
    TooLarge {
        /// The memory for all of them.
        mebibytes: usize,
    },
    /// Other requests hold the memory that this one needs.
    #[error(
        "other requests are using the memory that this one needs: try again in a few seconds, or ask for fewer records at a time"
    )]
    NoMemory,
    /// Two older versions are loaded and in use.
    #[error(
        "two older versions are in use already, which is the most that this service loads: try again in a few seconds"
    )]
    TooManyVersions,
    /// A write that the client waits for has not arrived in time.
    #[error("{0}")]
    NotArrived(String),
    /// A pin or a stopped rollout keeps a write from the service.
    #[error("{0}")]
    Held(String),
    /// So many clients wait for their writes that more would crowd out other requests.
    #[error("too many requests are waiting for their writes: try again in a few seconds")]
    TooManyWaits,
    /// The token of the request has the right `read` to the dataset, but not `history`.
    #[error(
        "this token reads only the current version of {dataset}: other versions, differences and the fleet need the permission `history`"
    )]
    OnlyCurrent {
        /// The name of the dataset.
        dataset: String,
    },
    /// The store did not answer.
    #[error("the store is not available: {0}; the current version can still be read")]
    Unavailable(String),
    /// Stored or loaded data is damaged, or the service has a defect.
    #[error("{0}")]
    Damaged(String),
    /// No kept version was published by the time that the request names.
    #[error("{0}")]
    NoVersionAtTime(String),
}

impl ReadError {
    /// Returns the error for a name that is not among the `known` ones.
    pub(super) fn no_dataset(name: &str, known: &[String]) -> Self {
        let name = name.to_owned();
        match known {
            [] => Self::NotLoaded { dataset: name, reason: "no dataset has been found".to_owned() },
            _ => Self::UnknownDataset { name, known: known.join(", ") },
        }
    }

    /// Returns the HTTP status.
    #[must_use]
    pub fn status(&self) -> StatusCode {
        match self {
            Self::UnknownDataset { .. }
            | Self::UnknownVersion { .. }
            | Self::NoVersionAtTime(_)
            | Self::UnknownType { .. }
            | Self::UnknownKey { .. } => StatusCode::NOT_FOUND,
            Self::Invalid(_) | Self::Filter(_) => StatusCode::BAD_REQUEST,
            Self::TooSlow { .. } | Self::NotArrived(_) => StatusCode::GATEWAY_TIMEOUT,
            Self::OnlyCurrent { .. } => StatusCode::FORBIDDEN,
            Self::ForeignKey { .. } => StatusCode::MISDIRECTED_REQUEST,
            Self::OnlyPart(_) => StatusCode::NOT_IMPLEMENTED,
            Self::Held(_) => StatusCode::CONFLICT,
            Self::TooLarge { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            Self::NotLoaded { .. }
            | Self::TooManyVersions
            | Self::TooManyWaits
            | Self::NoMemory
            | Self::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
            Self::Damaged(_) => StatusCode::INTERNAL_SERVER_ERROR,
        }
    }

    /// Returns the time after which another try can succeed, for the header `Retry-After`.
    #[must_use]
    pub(crate) fn retry_after(&self) -> Option<Duration> {
        (self.status() == StatusCode::SERVICE_UNAVAILABLE).then_some(Duration::from_secs(5))
    }
}

impl From<hollowcast::Error> for ReadError {
    fn from(error: hollowcast::Error) -> Self {
        match error.kind() {
            ErrorKind::Invalid => Self::Invalid(error.to_string()),
            ErrorKind::Corrupt | ErrorKind::Untrusted | ErrorKind::Internal => {
                Self::Damaged(error.to_string())
            }
            _ => Self::Unavailable(error.to_string()),
        }
    }
}
