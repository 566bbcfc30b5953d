//! Passes the bytes of one request to a decoder.

use std::ops::Range;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use futures::TryStreamExt;
use memmap2::MmapMut;
use tokio::sync::mpsc;

use super::error::TransferError;
use crate::segment::map_zeros;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName};

/// The size of a buffer: one huge page.
const BUFFER_BYTES: u64 = 2 << 20;

/// What allows a request: a permit of its download, and its memory.
type Permits = Arc<dyn Send + Sync>;

/// The pieces of one range, in order.
pub(super) type Pieces = mpsc::UnboundedReceiver<Piece>;

/// Bytes of a request. Its permits are returned when all of them are dropped.
pub(super) struct Piece {
    pub(super) bytes: Bytes,
    permits: Permits,
}

impl Piece {
    pub(super) fn slice(&self, range: Range<usize>) -> Self {
        Self { bytes: self.bytes.slice(range), permits: Arc::clone(&self.permits) }
    }
}

/// Sends the bytes of `range` to the decoder while they arrive. If the request fails, the rest is read with retries.
pub(super) async fn fetch_range(
    dataset: Dataset,
    name: ObjectName,
    range: Range<u64>,
    permits: impl Send + Sync + 'static,
    decoder: mpsc::UnboundedSender<Piece>,
) -> Result<(), TransferError> {
    let _request = dataset.traffic.open_request();
    let mut pieces = dataset.pieces(&name, range.clone());
    let mut backlog = Backlog { decoder, permits: Arc::new(permits), missing: range, buffer: None };
    while let Ok(Some(bytes)) = pieces.try_next().await {
        backlog.push(bytes);
    }
    // A failed request must not count as running while its retry waits for the throttle.
    drop(pieces);
    backlog.flush();
    if !backlog.missing.is_empty() {
        backlog.send(dataset.get_range(&name, backlog.missing.clone()).await?);
    }
    Ok(())
}

/// Copies the bytes that have to wait for the decoder into mapped memory. The buffers of the HTTP client would stay with the allocator for good.
struct Backlog {
    decoder: mpsc::UnboundedSender<Piece>,
    permits: Permits,
    missing: Range<u64>,
    /// With the number of filled bytes.
    buffer: Option<(MmapMut, usize)>,
}

impl Backlog {
    fn push(&mut self, mut bytes: Bytes) {
        while !bytes.is_empty() {
            let is_decoder_behind = Arc::strong_count(&self.permits) > 1;
            let wanted = self.missing.end.saturating_sub(self.missing.start).min(BUFFER_BYTES) as usize;
            if self.buffer.is_none() && is_decoder_behind && bytes.len() < wanted {
                self.buffer = map_zeros(wanted).ok().map(|memory| (memory, 0));
            }
            let Some((memory, filled)) = &mut self.buffer else {
                self.missing.start += bytes.len() as u64;
                return self.send(bytes);
            };
            let length = bytes.len().min(memory.len() - *filled);
            bytes.copy_to_slice(&mut memory[*filled..][..length]);
            *filled += length;
            self.missing.start += length as u64;
            if *filled == memory.len() {
                self.flush();
            }
        }
    }

    fn flush(&mut self) {
        if let Some((memory, filled)) = self.buffer.take() {
            self.send(Bytes::from_owner(memory).slice(..filled));
        }
    }

    fn send(&self, bytes: Bytes) {
        // If the decoder has failed, it ends all requests.
        let _ = self.decoder.send(Piece { bytes, permits: Arc::clone(&self.permits) });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_that_wait_leave_the_buffers_of_the_client() {
        let (decoder, mut received) = mpsc::unbounded_channel();
        let mut backlog = Backlog { decoder, permits: Arc::new(()), missing: 7..4_000_000, buffer: None };
        let all = b"eleven long".repeat(250_000);
        all.chunks(100_000).for_each(|piece| backlog.push(Bytes::copy_from_slice(piece)));
        backlog.flush();
        let pieces: Vec<_> = std::iter::from_fn(|| Some(received.try_recv().ok()?.bytes)).collect();
        assert_eq!((pieces.len(), backlog.missing), (3, 2_750_007..4_000_000));
        assert!(pieces.concat() == all);
    }
}
