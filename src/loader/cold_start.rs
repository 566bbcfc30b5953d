//! Tests whether a host without a state could load a version. Nothing is stored.

use std::sync::Arc;

use futures::{FutureExt, StreamExt, TryStreamExt, stream};

use super::LoadError;
use super::chain::manifest_of;
use super::plan::plan;
use super::transfer::{Discard, RemoteBlob, Requests, TransferError, TransferOptions};
use crate::error::Result;
use crate::format::{BlobReference, ManifestReference};
use crate::log::LogEntry;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, REQUESTS};

/// Most headers are shorter.
const HEAD_BYTES: u64 = 64 << 10;

/// Reads the routes to `target` until one is sound. Of a route above `limit_bytes`, only the header and the end of each blob are read.
///
/// Returns whether the route was read in full.
pub async fn try_cold_start(
    dataset: &Dataset,
    entry: &LogEntry,
    target: &ManifestReference,
    limit_bytes: u64,
) -> Result<bool> {
    let manifest = manifest_of(dataset, entry.dataset, target).await?;
    let (requests, mut failure) = (&Requests::new(&TransferOptions::default(), Arc::new(())), None);
    for route in plan(None, None, &manifest, &entry.snapshots, entry.floor) {
        let is_full = route.bytes() <= limit_bytes;
        let reads: Vec<_> =
            route.blobs().map(|blob| read(dataset, blob, is_full, requests).boxed()).collect();
        match stream::iter(reads).buffered(REQUESTS).try_collect::<()>().await {
            Ok(()) => return Ok(is_full),
            Err(error) => failure = failure.or(Some(error)),
        }
    }
    Err(failure.unwrap_or_else(|| LoadError::NoRoute { version: target.version }.into()))
}

async fn read(dataset: &Dataset, blob: &BlobReference, is_full: bool, requests: &Requests) -> Result<()> {
    let read = async {
        let remote = RemoteBlob::open(dataset, blob, HEAD_BYTES, requests).await?;
        if is_full {
            remote.fetch(remote.header().sections(), &Arc::new(Discard)).await?;
        } else {
            dataset.get_range(&remote.name, blob.length.saturating_sub(1)..blob.length).await?;
        }
        Ok::<_, TransferError>(())
    };
    read.await.map_err(|error| LoadError::for_object(&blob.name, error))
}
