//! Errors of the bus.

use std::io;
use std::path::PathBuf;

use hollowcast::ErrorKind;
use hollowcast::error::Classify;

/// An error of a [`NatsBus`](crate::NatsBus).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NatsError {
    /// The URL is invalid.
    #[error(
        "invalid URL of a NATS bus, {url}: {reason}; expected nats://HOST[:PORT][/BUCKET][?PARAMETER=VALUE]"
    )]
    Url {
        /// The URL without login and parameters.
        url: String,
        /// The invalid part.
        reason: String,
    },
    /// A file cannot be used.
    #[error("cannot use {path}, the file for `{parameter}` of the NATS bus: {source}")]
    File {
        /// The parameter of the URL that names the file, or whose variable does.
        parameter: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Cause.
        source: io::Error,
    },
    /// No server can be reached, or none accepts the login.
    #[error("NATS cannot be reached: {cause}")]
    Unreachable {
        /// The servers and their errors.
        cause: String,
    },
    /// The bucket did not confirm an announcement, for example while a cluster elects a leader. Consumers may have received it.
    #[error("NATS at {address} did not confirm the announcement within {seconds} s")]
    Unconfirmed {
        /// The servers.
        address: String,
        /// Time that was waited.
        seconds: u64,
    },
    /// The server forbids an operation.
    #[error("NATS refused the request: {reason}")]
    Refused {
        /// The answer of the server.
        reason: String,
    },
    /// The bucket is missing.
    #[error(
        "the NATS bucket {bucket} cannot be created: {reason}; create it with `nats kv add {bucket} --max-bucket-size=8MiB`, and with --replicas=3 in a cluster"
    )]
    NoBucket {
        /// Name of the bucket.
        bucket: String,
        /// The answer of the server.
        reason: String,
    },
    /// No server answers for the bucket.
    #[error(
        "the bucket {bucket} does not answer on NATS at {address}: it has no leader, does not exist yet, lacks allow_direct, or is beyond a leaf node; see `nats kv info {bucket}`, and connect to the servers that have it"
    )]
    #[non_exhaustive]
    BucketUnavailable {
        /// The servers.
        address: String,
        /// Name of the bucket.
        bucket: String,
    },
}

impl Classify for NatsError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Url { .. } | Self::File { .. } => ErrorKind::Invalid,
            Self::Unreachable { .. }
            | Self::Unconfirmed { .. }
            | Self::Refused { .. }
            | Self::BucketUnavailable { .. }
            | Self::NoBucket { .. } => ErrorKind::Unavailable,
        }
    }
}
