//! Requests all bytes of a blob together with its header, which saves a round trip.
//!
//! The sections are not known yet, so the blob is cut into ranges of equal length. Their bytes wait in memory until the
//! header tells which batches they belong to.

use std::ops::Range;

use futures::TryStreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::{Mutex, mpsc};
use tokio_util::task::AbortOnDropHandle;

use super::Requests;
use super::budget::Lease;
use super::error::TransferError;
use super::plan::ranges;
use super::range::{Piece, Pieces, fetch_range};
use crate::format::SectionEntry;
use crate::store::{Dataset, ObjectName};

/// The length of a request. All of them run at once, so shorter ones end sooner.
const EARLY_RANGE_BYTES: u64 = 2 << 20;

/// Passes the bytes on while they arrive, and ends with the first request that fails.
type Forwarding = BoxFuture<'static, Result<(), TransferError>>;

/// The requests for a blob. They end when this is dropped.
pub(super) struct EarlyRanges {
    ranges: Vec<EarlyRange>,
    decoders: Decoders,
}

struct EarlyRange {
    range: Range<u64>,
    pieces: Pieces,
    request: AbortOnDropHandle<Result<(), TransferError>>,
}

/// The memory for decoding early ranges.
///
/// The ranges hold memory while they wait for a decoder. That cannot deadlock, because one decoder was leased with them.
pub(super) struct Decoders {
    reserved: Mutex<Lease>,
    requests: Requests,
}

impl EarlyRanges {
    /// Requests `bytes` of the blob `name`. Returns `None` unless the limits allow all requests at once.
    pub(super) fn request(
        dataset: &Dataset,
        name: ObjectName,
        bytes: Range<u64>,
        requests: &Requests,
    ) -> Option<Self> {
        let length = requests.range_length().min(EARLY_RANGE_BYTES);
        if bytes.is_empty() || (bytes.end - bytes.start).div_ceil(length) > requests.limit() as u64 {
            return None;
        }
        let ranges = ranges(bytes, length);
        let permits: Vec<_> = ranges.iter().map(|_| requests.try_permit()).collect::<Option<_>>()?;
        let lengths = ranges.iter().map(|range| range.end - range.start);
        let mut leases = requests.try_lease_all(lengths.chain([SectionEntry::MOST_DECODER_BYTES]))?;
        let decoders = Decoders { reserved: Mutex::new(leases.pop()?), requests: requests.clone() };
        let ranges = ranges.into_iter().zip(permits.into_iter().zip(leases)).map(|(range, permits)| {
            let (send, pieces) = mpsc::unbounded_channel();
            let request = tokio::spawn(fetch_range(dataset.clone(), name, range.clone(), permits, send));
            EarlyRange { range, pieces, request: AbortOnDropHandle::new(request) }
        });
        Some(Self { ranges: ranges.collect(), decoders })
    }

    /// Divides the bytes among `spans`, and cancels the requests that none of them needs.
    ///
    /// Returns the future that passes the bytes on, the pieces of each span, range by range, and the memory for decoding them.
    pub(super) fn divide(
        self,
        spans: &[Range<u64>],
    ) -> (Forwarding, Vec<mpsc::UnboundedReceiver<Pieces>>, Decoders) {
        let (senders, receivers): (Vec<_>, Vec<_>) = spans.iter().map(|_| mpsc::unbounded_channel()).unzip();
        let forwarded = FuturesUnordered::new();
        for early in self.ranges {
            let mut targets = Vec::new();
            for (span, sender) in spans.iter().zip(&senders) {
                if span.start < early.range.end && early.range.start < span.end {
                    let (send, pieces) = mpsc::unbounded_channel();
                    sender.send(pieces).expect("the receiver is alive");
                    targets.push((span.clone(), send));
                }
            }
            if !targets.is_empty() {
                forwarded.push(early.forward(targets));
            }
        }
        (Box::pin(forwarded.try_collect::<()>()), receivers, self.decoders)
    }
}

impl EarlyRange {
    /// Sends each target the bytes within its span.
    ///
    /// The targets stay open until the request has ended. After a failure, their decoders would otherwise go on with the
    /// next range, and report a damaged blob.
    async fn forward(
        mut self,
        targets: Vec<(Range<u64>, mpsc::UnboundedSender<Piece>)>,
    ) -> Result<(), TransferError> {
        let mut offset = self.range.start;
        while let Some(piece) = self.pieces.recv().await {
            let piece_end = offset + piece.bytes.len() as u64;
            for (span, target) in &targets {
                let (start, end) = (span.start.max(offset), span.end.min(piece_end));
                if start < end {
                    // If the decoder has failed, it ends all requests.
                    let _ = target.send(piece.slice((start - offset) as usize..(end - offset) as usize));
                }
            }
            offset = piece_end;
        }
        match self.request.await {
            Ok(ended) => ended,
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            // The runtime is shutting down, and will drop this future too.
            Err(_) => std::future::pending().await,
        }
    }
}

impl Decoders {
    /// Awaits `decoding` as soon as the reserved decoder is free, or the budget has `bytes` for another one.
    pub(super) async fn run<T>(&self, bytes: u64, decoding: impl Future<Output = T>) -> T {
        let _memory = tokio::select! {
            biased;
            reserved = self.reserved.lock() => (Some(reserved), None),
            lease = self.requests.lease(bytes..=bytes) => (None, lease),
        };
        decoding.await
    }
}
