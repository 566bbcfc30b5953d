//! Copies a blob to another dataset, and verifies it on the way.

use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryFutureExt, TryStreamExt, future, stream};
use object_store::path::Path;

use super::decode::BatchDecoder;
use super::plan::{part_length, ranges};
use super::upload::{AbortOnDrop, PartsError};
use super::{RemoteBlob, Requests, SectionSink, TransferError, TransferOptions};
use crate::format::{BlobReference, SectionEntry};
use crate::progress::Progress;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, aborts};
use crate::workers;

/// The number of parts that are read at a time, and of those that are written. They bound the memory.
const PARTS: usize = 4;

/// Copies `blob`. It appears in `to` only after its header and all its sections were verified. `progress` advances by its length.
pub(crate) async fn copy_blob(
    from: &Dataset,
    to: &Dataset,
    blob: &BlobReference,
    progress: &dyn Progress,
) -> Result<(), TransferError> {
    let options = TransferOptions::default();
    let part = part_length(blob.length, options.range_length);
    let remote = Arc::new(RemoteBlob::open(from, blob, part, &Requests::new(&options, Arc::new(()))).await?);
    let (path, reported) = (to.path(&remote.name), AtomicU64::new(0));
    if blob.length <= part {
        let (verifier, bytes) = (verifier(&remote), remote.head.clone());
        workers::run(move || verifier.push(bytes)?.finish()).await?;
        to.put_mirrored(&path, remote.head.clone()).await?;
        progress.advance(blob.length);
        return Ok(());
    }
    // What an earlier try has reported does not count again.
    let report =
        |sent: u64| progress.advance(sent.saturating_sub(reported.fetch_max(sent, Ordering::Relaxed)));
    let send = || async {
        let parts = verified(Arc::clone(&remote), ranges(0..blob.length, part));
        match upload(to, &path, parts, &report).await {
            Ok(()) => Ok(Ok(())),
            Err(PartsError::Read(error)) => Ok(Err(error)),
            Err(PartsError::Store(error)) => Err(error),
        }
    };
    to.retry(&path, send).await?
}

type Parts = BoxStream<'static, Result<Bytes, TransferError>>;

async fn upload(
    to: &Dataset,
    path: &Path,
    parts: Parts,
    report: &(dyn Fn(u64) + Sync),
) -> Result<(), PartsError> {
    let begun = to.store().client().put_multipart_opts(path, to.cache_control(path).into()).await;
    let mut upload = AbortOnDrop(Some(begun.map_err(PartsError::Store)?));
    let requests = parts.map_err(PartsError::Read).map_ok(|part: Bytes| {
        let length = part.len() as u64;
        upload.get().put_part(part.into()).map_ok(move |()| length).map_err(PartsError::Store)
    });
    let sent = requests.try_buffer_unordered(PARTS).try_fold(0, |sent: u64, length: u64| {
        report(sent + length);
        future::ok(sent + length)
    });
    let sent: future::BoxFuture<'_, Result<u64, PartsError>> = Box::pin(sent);
    let result = match sent.await {
        Ok(_) => upload.get().complete().await.map(drop).map_err(PartsError::Store),
        Err(error) => Err(error),
    };
    if result.is_err() {
        aborts::abort(upload.get()).await;
    }
    upload.0 = None;
    result
}

/// Reads the `ranges`, which cover the blob. The stream ends without an error only if all sections are intact.
fn verified(remote: Arc<RemoteBlob>, ranges: Vec<Range<u64>>) -> Parts {
    let verifier = verifier(&remote);
    let parts: Parts =
        stream::iter(ranges).map(move |range| read(Arc::clone(&remote), range)).buffered(PARTS).boxed();
    let next = |(mut parts, verifier): (Parts, BatchDecoder<Discard>)| async move {
        let Some(part) = parts.try_next().await? else { return verifier.finish().map(|_| None) };
        let bytes = part.clone();
        let verifier = workers::run(move || verifier.push(bytes)).await?;
        Ok(Some((part, (parts, verifier))))
    };
    stream::try_unfold((parts, verifier), next).boxed()
}

/// Takes the header from memory, because a second request could return other bytes than the verified ones.
async fn read(remote: Arc<RemoteBlob>, range: Range<u64>) -> Result<Bytes, TransferError> {
    let held = remote.head.len() as u64;
    let known = remote.head.slice(range.start.min(held) as usize..range.end.min(held) as usize);
    let rest = remote.dataset.get_range(&remote.name, range.start.max(held)..range.end).await?;
    Ok(if known.is_empty() { rest } else { [known, rest].concat().into() })
}

fn verifier(remote: &RemoteBlob) -> BatchDecoder<Discard> {
    let (object, header) = (Arc::from(remote.name.to_string()), Arc::clone(remote.header()));
    let sections = header.sections().to_vec();
    BatchDecoder::new(object, header, 0, sections, Arc::new(Discard), Arc::new(()))
}

/// Drops the decoded bytes, of which only the hashes matter.
pub(crate) struct Discard;

impl SectionSink for Discard {
    type Writer = io::Sink;
    type Output = ();

    fn open(&self, _: &SectionEntry) -> crate::Result<io::Sink> {
        Ok(io::sink())
    }

    fn close(&self, _: &SectionEntry, _: io::Sink) -> crate::Result<()> {
        Ok(())
    }
}
