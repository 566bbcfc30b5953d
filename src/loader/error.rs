//! Errors of loading a version.

use std::io;
use std::path::PathBuf;

use super::blob::BlobError;
use crate::error::{Classify, Error, ErrorKind};
use crate::identifiers::{DatasetId, Fingerprint, Version};
use crate::part::Part;

/// An error of loading a version.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LoadError {
    /// The dataset does not exist.
    #[error("there is no dataset at {dataset}; check the path, or publish a first version")]
    NoDataset {
        /// The place of the dataset.
        dataset: String,
    },
    /// The dataset exists but has no version.
    #[error("dataset {dataset} has no version yet; publish a first one")]
    NoVersions {
        /// The place of the dataset.
        dataset: String,
    },
    /// Neither deltas nor a snapshot lead to the version.
    #[error(
        "no route leads to version {version}: the log names neither deltas nor a snapshot that lead to it; over HTTP, \
         read old versions from the bucket instead; otherwise `hollowcast verify` lists the damage"
    )]
    NoRoute {
        /// The version.
        version: Version,
    },
    /// An object that the log or a manifest names does not exist.
    #[error(
        "{object} does not exist, but the log leads to it: it was deleted, or the store lags behind; try again, or restore \
         the object"
    )]
    Missing {
        /// The object.
        object: String,
    },
    /// A blob was damaged a short while ago.
    #[error(
        "{object} was damaged a moment ago and is not fetched again yet; repair it, or publish a version with a snapshot"
    )]
    Refused {
        /// The blob.
        object: String,
    },
    /// A blob does not fit its own description, or the state that it is applied to.
    #[error("{object}: {source}")]
    Blob {
        /// The blob.
        object: String,
        /// The reason.
        source: BlobError,
    },
    /// A section of the recorded state was deleted.
    #[error("section {name} is no longer in the state directory")]
    SectionGone {
        /// The name of the section.
        name: String,
    },
    /// The disk of the state directory is too small for a version, even without the unused sections.
    #[error(
        "no space for version {version} in the state directory {directory}: {source}; it needs {needed_bytes} bytes \
         beside the versions in use: free some space, or configure a state directory on a larger disk"
    )]
    NoSpace {
        /// The version.
        version: Version,
        /// Path of the state directory.
        directory: PathBuf,
        /// The size of the sections that lead to the version.
        needed_bytes: u64,
        /// Tells whether the disk is full or a quota is exhausted.
        source: io::Error,
    },
    /// The manifest has no fingerprint for the part.
    #[error(
        "partition {part} of version {version} cannot be verified, because the version allows {}; the owner of the dataset must publish a \
         version with `parts` set to {} or more, and end any pin of this one (see docs/parts.md)",
        if *allowed > 1 { format!("at most {allowed} partitions") } else { "no partitions".to_owned() },
        part.count()
    )]
    NoPartSums {
        /// The version.
        version: Version,
        /// The part that was asked for.
        part: Part,
        /// The number of parts that the version has fingerprints of.
        allowed: u32,
    },
    /// A manifest belongs to another dataset.
    #[error("{object} belongs to dataset {found}, expected {expected}")]
    OtherDataset {
        /// The manifest.
        object: String,
        /// The dataset of the log.
        expected: DatasetId,
        /// The dataset of the manifest.
        found: DatasetId,
    },
    /// The blobs lead to another version.
    #[error("the blobs lead to version {found}, expected version {expected} of {object}")]
    Version {
        /// The manifest.
        object: String,
        /// The version of the manifest.
        expected: Version,
        /// The version of the state.
        found: Version,
    },
    /// The blobs lead to other records.
    #[error("the blobs lead to fingerprint {found} of type {name}, expected {expected} of {object}")]
    Fingerprint {
        /// The manifest.
        object: String,
        /// The type.
        name: String,
        /// The fingerprint in the manifest.
        expected: Fingerprint,
        /// The fingerprint of the state.
        found: Fingerprint,
    },
}

impl LoadError {
    /// Converts an error of reading `object`. If the object does not exist, the error says that the log leads to it.
    pub(crate) fn for_object(object: &str, error: impl Into<Error>) -> Error {
        let error = error.into();
        if error.kind() == ErrorKind::NotFound {
            Self::Missing { object: object.to_owned() }.into()
        } else {
            error
        }
    }
}

impl Classify for LoadError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NoDataset { .. }
            | Self::NoVersions { .. }
            | Self::NoRoute { .. }
            | Self::SectionGone { .. }
            | Self::Missing { .. } => ErrorKind::NotFound,
            Self::NoPartSums { .. } => ErrorKind::Invalid,
            Self::NoSpace { .. } => ErrorKind::Unavailable,
            Self::Refused { .. }
            | Self::Blob { .. }
            | Self::OtherDataset { .. }
            | Self::Version { .. }
            | Self::Fingerprint { .. } => ErrorKind::Corrupt,
        }
    }
}
