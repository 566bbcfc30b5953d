//! Transfers blobs and manifests to and from the store.
//!
//! **Upload**: [`upload`] stores a [`FinishedBlob`](crate::format::FinishedBlob) with one request, or in parts if it is large. [`upload_manifest`]
//! stores the manifest that names it.
//!
//! **Download**: [`RemoteBlob::open`] fetches and verifies the header with the first request, which is the only one for a small blob.
//! [`RemoteBlob::fetch`] fetches sections in ranges, several at a time. Each section is decoded and verified while it is written to a
//! [`SectionSink`]. If all sections will be needed, [`early`] requests them together with the header.
//!
//! Memory is bounded by [`TransferOptions`] and by the [`budget`] of all datasets, not by the size of the blobs. Transient errors are retried
//! (semantics 20). Each future can be dropped at any time.

mod budget;
mod copy;
mod decode;
mod download;
mod early;
mod error;
mod limits;
mod manifest;
mod plan;
mod range;
mod requests;
mod sink;
#[cfg(test)]
mod tests;
mod upload;

pub(crate) use copy::{Discard, copy_blob};
pub(crate) use download::{READ_AHEAD_LENGTH, RemoteBlob};
pub(crate) use error::TransferError;
pub(crate) use limits::DownloadLimits;
pub(crate) use manifest::{fetch_manifest, fetch_stored_manifest, upload_manifest};
pub(crate) use requests::Requests;
pub(crate) use sink::SectionSink;
pub(crate) use upload::upload;

/// Limits the requests of a transfer, and with them its memory: up to `requests * range_length` bytes.
///
/// Without these options, uploads use the defaults below, and a refresh sends up to 64 requests of 4 MiB. In both cases, the refreshes of all
/// datasets share 128 MiB of memory, or what the variable `HOLLOWCAST_DOWNLOAD_MEMORY` says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransferOptions {
    /// Maximum number of concurrent requests for the blobs of one refresh, or for one uploaded blob. At least 1. Default: 8.
    /// One request moves 50 to 100 MB/s, so eight fill 5 Gbit/s.
    pub requests: usize,
    /// Maximum length of a request in bytes, at least 1. Larger sections are fetched, and larger blobs are stored, in several requests. Default: 8
    /// MiB. Stores require parts of at least 5 MiB.
    pub range_length: u64,
}

impl TransferOptions {
    pub(super) const DEFAULT: Self = Self { requests: 8, range_length: 8 << 20 };
}

impl Default for TransferOptions {
    fn default() -> Self {
        Self::DEFAULT
    }
}
