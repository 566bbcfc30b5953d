//! Errors of stores.

use std::ffi::OsStr;
use std::io;
use std::path::PathBuf;

use super::answer::Cause;
use super::failure::Failure;
use crate::error::{Classify, ErrorKind, without_secrets};

/// An error of a store.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The object does not exist.
    #[error("{object} does not exist; it may have been deleted")]
    NotFound {
        /// The object.
        object: String,
        /// The error of the store.
        source: Cause,
    },
    /// The bucket does not exist.
    #[error("{object}: there is no such bucket or container; create it, or correct the URL or the endpoint")]
    NoBucket {
        /// The object.
        object: String,
        /// The error of the store.
        source: Cause,
    },
    /// The name of a dataset is invalid.
    #[error("{dataset:?} is not a valid name for a dataset: {source}")]
    DatasetPath {
        /// The name.
        dataset: String,
        /// The reason.
        source: object_store::path::Error,
    },
    /// The store refuses the request, and a retry would not help.
    #[error("the store refused the request for {object}: {}", with_reason(advice, source))]
    Refused {
        /// The object.
        object: String,
        /// The reason and a remedy.
        advice: &'static str,
        /// The error of the store.
        source: Cause,
    },
    /// The store is full.
    #[error("no space left to write {object}; free some space and try again: {source}")]
    Full {
        /// The object.
        object: String,
        /// The error of the store.
        source: Cause,
    },
    /// The store does not answer, or answers with a transient error.
    #[error("the store did not serve {object} in {tries} tries: {source}")]
    Unavailable {
        /// The object.
        object: String,
        /// The number of tries.
        tries: u32,
        /// The last error of the store.
        source: Cause,
    },
    /// The task of the request ended early.
    #[error("the request for {object} was aborted; unless the runtime is shutting down, please report this")]
    Lost {
        /// The object.
        object: String,
        /// The error of the store.
        source: Cause,
    },
    /// The object is larger than its kind allows.
    #[error("{object} has {found} bytes, expected at most {limit}; it was not written by Hollowcast")]
    TooLarge {
        /// The object.
        object: String,
        /// The largest valid length in bytes.
        limit: u64,
        /// The length in bytes.
        found: u64,
    },
    /// The object is shorter than expected.
    #[error(
        "{object} ends at byte {found}, expected at least {expected} bytes; it was truncated or replaced"
    )]
    Truncated {
        /// The object.
        object: String,
        /// The end of the requested range.
        expected: u64,
        /// The length of the object.
        found: u64,
    },
    /// The store cannot keep two writers from overwriting each other. See [`Writers`](super::Writers).
    #[error(
        "{store} cannot be used by several writers: {finding}; use a server that supports conditional writes (create if \
         absent); `hollowcast mirror` copies a dataset there"
    )]
    Unsupported {
        /// The store.
        store: String,
        /// The result of the test.
        finding: String,
    },
    /// The test of the store had no clear result.
    #[error(
        "the test of {store} had no clear result in {rounds} rounds; try again when the store answers reliably"
    )]
    Unclear {
        /// The store.
        store: String,
        /// The number of test rounds.
        rounds: u32,
    },
    /// The text is not the URL of a dataset.
    #[error("{url:?}: {advice}")]
    Url {
        /// The text, without login and query if it is the URL of a cloud.
        url: String,
        /// The reason and a remedy.
        advice: &'static str,
    },
    /// The kind of store is not part of this build.
    #[error("{url}: this program was built without the feature `{feature}`, which this kind of store needs")]
    NotBuilt {
        /// The URL.
        url: String,
        /// The feature of the crate.
        feature: &'static str,
    },
    /// The store has no such option.
    #[error("{option:?} is not an option of {cloud}; {advice}")]
    Option {
        /// The name of the option.
        option: String,
        /// The kind of store.
        cloud: &'static str,
        /// The usual options.
        advice: &'static str,
    },
    /// The options or variables of the store are not valid.
    #[error("{url} cannot be used with these options and variables: {source}")]
    Settings {
        /// The URL.
        url: String,
        /// The reason.
        source: Cause,
    },
    /// The path is not valid for a folder.
    #[error("{folder:?} is not a valid path: {source}")]
    Folder {
        /// The path.
        folder: PathBuf,
        /// The error of the system.
        source: io::Error,
    },
}

/// Appends the server's reason, because logs and other languages show an error without its sources.
fn with_reason(advice: &str, source: &Cause) -> String {
    let reason = source.to_string();
    if reason.contains(advice) { reason } else { format!("{advice}: {reason}") }
}

impl Classify for StoreError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NotFound { .. } | Self::NoBucket { .. } => ErrorKind::NotFound,
            Self::Refused { .. }
            | Self::Unsupported { .. }
            | Self::DatasetPath { .. }
            | Self::Url { .. }
            | Self::NotBuilt { .. }
            | Self::Option { .. }
            | Self::Settings { .. }
            | Self::Folder { .. } => ErrorKind::Invalid,
            Self::Full { .. } | Self::Unavailable { .. } | Self::Unclear { .. } => ErrorKind::Unavailable,
            Self::Lost { .. } => ErrorKind::Internal,
            Self::TooLarge { .. } | Self::Truncated { .. } => ErrorKind::Corrupt,
        }
    }
}

impl StoreError {
    /// The error for a text that is not the URL of a dataset.
    pub(super) fn url(text: impl AsRef<OsStr>, advice: &'static str) -> Self {
        let text = text.as_ref().to_string_lossy();
        let is_path = text.starts_with("file:") || !text.contains("://");
        Self::Url { url: if is_path { text.into_owned() } else { without_secrets(&text) }, advice }
    }

    /// The error for an option of a local folder.
    pub(super) fn no_options(option: &str) -> Self {
        Self::Option { option: option.to_owned(), cloud: "a local folder", advice: "omit it" }
    }

    /// Whether the credentials or the user lack a right.
    #[must_use]
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::Refused { source, .. } if Failure::of(source.error()).is_denied())
    }

    /// Whether the object does not exist.
    #[must_use]
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::NotFound { .. })
    }
}

/// Methods of [`StoreError`] that only Hollowcast's own crates use.
pub trait NewStoreError {
    /// The error for `object` after `tries` tries, the last of which failed with `source`.
    #[must_use]
    fn new(object: String, tries: u32, source: object_store::Error) -> Self;
}

impl NewStoreError for StoreError {
    fn new(object: String, tries: u32, source: object_store::Error) -> Self {
        let (failure, source) = (Failure::of(&source), Cause::from(source));
        match failure {
            Failure::Absent => Self::NotFound { object, source },
            Failure::NoBucket => Self::NoBucket { object, source },
            Failure::Refused(advice) | Failure::NoCredentials(advice) => {
                Self::Refused { object, advice, source }
            }
            Failure::Full => Self::Full { object, source },
            Failure::Lost => Self::Lost { object, source },
            Failure::Exists | Failure::Transient => Self::Unavailable { object, tries, source },
        }
    }
}
