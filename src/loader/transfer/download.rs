//! Downloads blobs.

use std::mem::take;
use std::ops::Range;
use std::pin::pin;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use futures::{StreamExt, TryStreamExt, stream};
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::decode::{BatchDecoder, Piece};
use super::error::TransferError;
use super::plan::{Batch, batches, holds};
use super::{Requests, SectionSink};
use crate::format::{BlobHeader, BlobReference, PREAMBLE_LENGTH, SectionEntry, head_length, known_digest};
use crate::store::{Dataset, ObjectName};
use crate::workers;

/// Maximum number of pieces that are decoded at a time.
const PIECES: usize = 256;

/// A blob in the store whose header was fetched and verified.
pub(crate) struct RemoteBlob {
    pub(super) dataset: Dataset,
    pub(in crate::loader) name: ObjectName,
    object: Arc<str>,
    header: Arc<BlobHeader>,
    /// The first bytes of the blob: the header, and possibly some sections.
    pub(super) head: Bytes,
    requests: Requests,
}

impl RemoteBlob {
    /// Fetches the first `first_length` bytes of a blob and verifies its header. A longer header costs a second request.
    ///
    /// # Errors
    /// `NotFound` if the blob does not exist; `Corrupt` if it is truncated or has another hash than `reference`; `Unavailable` if retries do not
    /// help.
    pub(crate) async fn open(
        dataset: &Dataset,
        reference: &BlobReference,
        first_length: u64,
        requests: &Requests,
    ) -> Result<Self, TransferError> {
        let name = ObjectName::parse(&reference.name)
            .ok_or_else(|| TransferError::Name { found: reference.name.clone() })?;
        let _permit = requests.permit().await;
        let first_length = first_length.max(PREAMBLE_LENGTH as u64).min(reference.length);
        let first = dataset.get_range(&name, 0..first_length).await?;
        let header_end = head_length(&first, &reference.name)?.min(reference.length);
        let head = match header_end.checked_sub(first.len() as u64) {
            None | Some(0) => first,
            Some(_) => complete(dataset, &name, first, header_end).await?,
        };
        let header = match dataset.digests() {
            Some(known) => BlobHeader::parse_signed(
                &head,
                reference,
                known_digest(known, reference.hash, &reference.name)?,
            )?,
            None => BlobHeader::parse(&head, reference)?,
        };
        let object = Arc::from(reference.name.as_str());
        let (dataset, header) = (dataset.clone(), Arc::new(header));
        Ok(Self { dataset, name, object, header, head, requests: requests.clone() })
    }

    /// The verified header.
    pub(crate) fn header(&self) -> &Arc<BlobHeader> {
        &self.header
    }

    /// Fetches, decodes and verifies `sections` of this blob. Returns the results of `sink` in the same order.
    ///
    /// Progress advances by the number of stored bytes.
    ///
    /// # Errors
    /// `NotFound` if the blob was deleted; `Corrupt` if a section has another hash than in the header; `Unavailable` if retries do not help; any
    /// error of `sink`.
    ///
    /// # Panics
    /// If a section is not in the header of this blob.
    pub(crate) async fn fetch<S: SectionSink>(
        &self,
        sections: &[SectionEntry],
        sink: &Arc<S>,
    ) -> Result<Vec<S::Output>, TransferError> {
        let all = self.header.sections();
        assert!(sections.iter().all(|section| holds(all, section)), "sections of this blob");
        let batches = batches(all, sections, self.head.len() as u64, self.requests.range_length());
        let fetched = stream::iter(batches).map(|batch| {
            let wanted = batch.sections.iter().map(|at| sections[*at]).collect();
            self.fetch_batch(batch, wanted, sink)
        });
        let outputs: Vec<Vec<(usize, S::Output)>> =
            fetched.buffer_unordered(self.requests.limit()).try_collect().await?;
        let mut outputs: Vec<(usize, S::Output)> = outputs.into_iter().flatten().collect();
        outputs.sort_by_key(|(at, _)| *at);
        Ok(outputs.into_iter().map(|(_, output)| output).collect())
    }

    /// Fetches and decodes one batch. Returns each result with the place of its section in the list.
    async fn fetch_batch<S: SectionSink>(
        &self,
        batch: Batch,
        wanted: Vec<SectionEntry>,
        sink: &Arc<S>,
    ) -> Result<Vec<(usize, S::Output)>, TransferError> {
        let (object, progress) = (Arc::clone(&self.object), Arc::clone(&self.requests.progress));
        let header = Arc::clone(&self.header);
        let decoder = BatchDecoder::new(object, header, batch.start, wanted, Arc::clone(sink), progress);
        if batch.ranges.is_empty() {
            let head = self.head.clone();
            let decoded = workers::run(move || decoder.push(head)?.finish()).await?;
            return Ok(batch.sections.into_iter().zip(decoded).collect());
        }
        let (send, receive) = mpsc::unbounded_channel();
        let mut decoded = pin!(decode(decoder, receive));
        let decoded = tokio::select! {
            biased;
            fed = self.feed(batch.ranges, send) => {
                fed?;
                decoded.await?
            }
            // The decoder has failed, so no more bytes are needed.
            decoded = &mut decoded => decoded?,
        };
        Ok(batch.sections.into_iter().zip(decoded).collect())
    }

    /// Fetches `ranges` concurrently. `decoder` receives the pieces of each range, in the order of the ranges.
    ///
    /// Permits are taken in the order of the ranges and returned after decoding. A range that waits for the previous one therefore never blocks it,
    /// and memory is bounded.
    async fn feed(
        &self,
        ranges: Vec<Range<u64>>,
        decoder: mpsc::UnboundedSender<Pieces>,
    ) -> Result<(), TransferError> {
        let permitted = stream::iter(ranges).then(|range| {
            let requests = self.requests.clone();
            async move { (range, requests.permit().await) }
        });
        let fetches = permitted.map(|(range, permit)| {
            let (send, receive) = mpsc::unbounded_channel();
            // If the decoder has failed, it ends all requests.
            let _ = decoder.send(receive);
            fetch_range(self.dataset.clone(), self.name, range, permit, send)
        });
        fetches.buffer_unordered(self.requests.limit()).try_collect().await
    }
}

/// The pieces of one range, in order.
type Pieces = mpsc::UnboundedReceiver<Piece>;

/// Sends the bytes of `range` to the decoder while they arrive. If the request fails, the rest is read with retries.
async fn fetch_range(
    dataset: Dataset,
    name: ObjectName,
    range: Range<u64>,
    permit: OwnedSemaphorePermit,
    decoder: mpsc::UnboundedSender<Piece>,
) -> Result<(), TransferError> {
    let (mut arrived, permit) = (range.start, Arc::new(permit));
    let send = |bytes| decoder.send(Piece { bytes, _permit: Arc::clone(&permit) });
    let mut pieces = dataset.pieces(&name, range.clone());
    while let Ok(Some(bytes)) = pieces.try_next().await {
        arrived += bytes.len() as u64;
        let _ = send(bytes);
    }
    if arrived < range.end {
        let _ = send(dataset.get_range(&name, arrived..range.end).await?);
    }
    Ok(())
}

/// Decodes pieces on the thread pool, each time all that have arrived.
async fn decode<S: SectionSink>(
    mut decoder: BatchDecoder<S>,
    mut ranges: mpsc::UnboundedReceiver<Pieces>,
) -> Result<Vec<S::Output>, TransferError> {
    while let Some(mut pieces) = ranges.recv().await {
        let mut arrived = Vec::new();
        while pieces.recv_many(&mut arrived, PIECES).await > 0 {
            let arrived = take(&mut arrived);
            let push = |decoder: BatchDecoder<S>, piece: Piece| decoder.push(piece.bytes);
            decoder = workers::run(move || arrived.into_iter().try_fold(decoder, push)).await?;
        }
    }
    decoder.finish()
}

/// Fetches the bytes from the end of `first` up to `end`, and appends them.
async fn complete(
    dataset: &Dataset,
    name: &ObjectName,
    first: Bytes,
    end: u64,
) -> Result<Bytes, TransferError> {
    let rest = dataset.get_range(name, first.len() as u64..end).await?;
    let mut head = BytesMut::from(first);
    head.extend_from_slice(&rest);
    Ok(head.freeze())
}
