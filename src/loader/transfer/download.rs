//! Downloads blobs.

use std::mem::take;
use std::ops::Range;
use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Bytes, BytesMut};
use futures::future::{BoxFuture, try_join};
use futures::stream::FuturesUnordered;
use futures::{StreamExt, TryStreamExt, stream};
use tokio::sync::{Semaphore, mpsc};

use super::budget::Lease;
use super::decode::BatchDecoder;
use super::early::EarlyRanges;
use super::error::TransferError;
use super::plan::{Batch, batches, holds};
use super::range::{Piece, Pieces, fetch_range};
use super::{Requests, SectionSink};
use crate::format::{BlobHeader, BlobReference, PREAMBLE_LENGTH, SectionEntry, head_length, known_digest};
use crate::segment::short_lived_bytes;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName};
use crate::workers;

/// The most bytes of an announced delta that are read before its length is known. They are outside of the budget.
pub(crate) const READ_AHEAD_LENGTH: u64 = 1 << 20;
/// Maximum number of pieces that are decoded at a time.
const PIECES: usize = 256;
/// Maximum number of ranges of one batch in memory. One decoder cannot keep up with more connections.
const RANGES_AHEAD: usize = 8;

/// A blob in the store whose header was fetched and verified.
pub(crate) struct RemoteBlob {
    pub(super) dataset: Dataset,
    pub(in crate::loader) name: ObjectName,
    object: Arc<str>,
    header: Arc<BlobHeader>,
    /// The first bytes of the blob: the header, and possibly some sections.
    pub(super) head: Bytes,
    requests: Requests,
    /// The memory of `head`, if that is the whole blob.
    _lease: Option<Lease>,
    /// The requests for the rest of the blob, if they were sent with that for the header. The first fetch takes them.
    early: Mutex<Option<EarlyRanges>>,
}

impl RemoteBlob {
    /// Fetches the first `first_length` bytes of a blob, unless some were read ahead, and verifies its header. A longer header costs a second request.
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
        let first_length = first_length.max(PREAMBLE_LENGTH as u64).min(reference.length);
        let bytes = short_lived_bytes(first_length as usize) as u64;
        let lease = requests.lease(bytes..=bytes).await;
        let _permit = requests.permit().await;
        let early = match requests.needs_all_bytes() {
            true => EarlyRanges::request(dataset, name, first_length..reference.length, requests),
            false => None,
        };
        let first = match dataset.take_head(&name, first_length.min(READ_AHEAD_LENGTH)).await {
            Some(ahead) => ahead.slice(..ahead.len().min(reference.length as usize)),
            None => dataset.get_range(&name, 0..first_length).await?,
        };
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
        // Any other blob will wait for more memory, and must hold none meanwhile.
        let lease = lease.filter(|_| head.len() as u64 == reference.length);
        let (requests, early) = (requests.clone(), Mutex::new(early));
        Ok(Self { dataset, name, object, header, head, requests, _lease: lease, early })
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
        let wanted = |batch: &Batch| batch.sections.iter().map(|at| sections[*at]).collect();
        let batches: Vec<_> = batches.into_iter().map(|batch| (wanted(&batch), batch)).collect();
        let early = self.early.lock().unwrap_or_else(PoisonError::into_inner).take();
        let outputs: Vec<Decoded<S>> = if let Some(early) = early {
            self.decode_early(early, batches, sink).await?
        } else {
            let fetched = stream::iter(batches).map(|(wanted, batch)| self.fetch_batch(batch, wanted, sink));
            fetched.buffer_unordered(self.requests.limit()).try_collect().await?
        };
        let mut outputs: Decoded<S> = outputs.into_iter().flatten().collect();
        outputs.sort_by_key(|(at, _)| *at);
        Ok(outputs.into_iter().map(|(_, output)| output).collect())
    }

    /// Decodes batches from the bytes that were requested with the header.
    fn decode_early<'a, S: SectionSink>(
        &'a self,
        early: EarlyRanges,
        batches: Vec<(Vec<SectionEntry>, Batch)>,
        sink: &'a Arc<S>,
    ) -> BoxFuture<'a, Result<Vec<Decoded<S>>, TransferError>> {
        Box::pin(async move {
            let spans: Vec<_> = batches.iter().map(|(_, batch)| batch.span()).collect();
            let (forwarding, pieces, decoders) = early.divide(&spans);
            let decoding = FuturesUnordered::new();
            for ((wanted, batch), pieces) in batches.into_iter().zip(pieces) {
                let (decoders, bytes) = (&decoders, decoder_bytes(&wanted));
                decoding.push(async move {
                    if batch.ranges.is_empty() {
                        return self.fetch_batch(batch, wanted, sink).await;
                    }
                    let decoder = self.decoder(&batch, wanted, sink);
                    let decoded = decoders.run(bytes, decode(decoder, self.held(&batch), pieces)).await?;
                    Ok::<Decoded<S>, TransferError>(batch.sections.into_iter().zip(decoded).collect())
                });
            }
            // The error of a request comes first, because the decoders then lack bytes.
            let ((), decoded) = try_join(forwarding, decoding.try_collect::<Vec<_>>()).await?;
            Ok(decoded)
        })
    }

    fn decoder<S: SectionSink>(
        &self,
        batch: &Batch,
        wanted: Vec<SectionEntry>,
        sink: &Arc<S>,
    ) -> BatchDecoder<S> {
        let (object, progress) = (Arc::clone(&self.object), Arc::clone(&self.requests.progress));
        BatchDecoder::new(object, Arc::clone(&self.header), batch.start, wanted, Arc::clone(sink), progress)
    }

    /// Returns the bytes of `batch` that came with the header.
    fn held(&self, batch: &Batch) -> Bytes {
        self.head.slice(self.head.len().min(batch.start as usize)..)
    }

    /// Fetches and decodes one batch.
    async fn fetch_batch<S: SectionSink>(
        &self,
        batch: Batch,
        wanted: Vec<SectionEntry>,
        sink: &Arc<S>,
    ) -> Result<Decoded<S>, TransferError> {
        let decoder_bytes = decoder_bytes(&wanted);
        let decoder = self.decoder(&batch, wanted, sink);
        if batch.ranges.is_empty() {
            let head = self.head.clone();
            let decoded = workers::run(move || decoder.push(head)?.finish()).await?;
            return Ok(batch.sections.into_iter().zip(decoded).collect());
        }
        let range_bytes = batch.ranges[0].end - batch.ranges[0].start;
        let most = batch.ranges.len().min(RANGES_AHEAD).min(self.requests.limit()) as u64;
        let lease =
            self.requests.lease(decoder_bytes + range_bytes..=decoder_bytes + most * range_bytes).await;
        let ahead = lease.as_ref().map_or(most, |lease| (lease.bytes() - decoder_bytes) / range_bytes);
        let held = self.held(&batch);
        let (send, receive) = mpsc::unbounded_channel();
        let mut decoded = pin!(decode(decoder, held, receive));
        let decoded = tokio::select! {
            biased;
            fed = self.feed(batch.ranges, ahead as usize, send) => {
                fed?;
                decoded.await?
            }
            // The decoder has failed, so no more bytes are needed.
            decoded = &mut decoded => decoded?,
        };
        Ok(batch.sections.into_iter().zip(decoded).collect())
    }

    /// Fetches `ranges`, up to `ahead` at a time. `decoder` receives the pieces of each range, in the order of the ranges.
    ///
    /// Permits are taken in the order of the ranges and returned after decoding. A range that waits for the previous one therefore never blocks it,
    /// and memory is bounded.
    async fn feed(
        &self,
        ranges: Vec<Range<u64>>,
        ahead: usize,
        decoder: mpsc::UnboundedSender<Pieces>,
    ) -> Result<(), TransferError> {
        let ahead = Arc::new(Semaphore::new(ahead));
        let permitted = stream::iter(ranges).then(|range| {
            let (requests, ahead) = (self.requests.clone(), Arc::clone(&ahead));
            async move {
                let memory = ahead.acquire_owned().await.expect("the semaphore is never closed");
                (range, [memory, requests.permit().await])
            }
        });
        let fetches = permitted.map(|(range, permits)| {
            let (send, receive) = mpsc::unbounded_channel();
            // If the decoder has failed, it ends all requests.
            let _ = decoder.send(receive);
            fetch_range(self.dataset.clone(), self.name, range, permits, send)
        });
        fetches.buffer_unordered(self.requests.limit()).try_collect().await
    }
}

/// The results of a batch, each with the place of its section in the list of wanted ones.
type Decoded<S> = Vec<(usize, <S as SectionSink>::Output)>;

/// Estimates the memory for decoding `sections` one after the other.
fn decoder_bytes(sections: &[SectionEntry]) -> u64 {
    sections.iter().map(SectionEntry::decoder_bytes).max().unwrap_or(0)
}

/// Decodes the `held` bytes and then the pieces on the thread pool, each time all that have arrived.
async fn decode<S: SectionSink>(
    mut decoder: BatchDecoder<S>,
    held: Bytes,
    mut ranges: mpsc::UnboundedReceiver<Pieces>,
) -> Result<Vec<S::Output>, TransferError> {
    if !held.is_empty() {
        decoder = workers::run(move || decoder.push(held)).await?;
    }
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
