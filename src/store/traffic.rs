//! Tells a slow download from a stalled one.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use futures::{StreamExt, TryStreamExt};
use object_store::{GetResult, GetResultPayload};

use super::Dataset;
use crate::identifiers::Sequence;

/// Counts the requests of a dataset and of its clones.
#[derive(Debug, Default)]
pub(crate) struct Traffic {
    /// The requests that are under way, or wait for their next try.
    open_requests: AtomicU64,
    /// The requests that have succeeded, and the pieces of bodies that have arrived.
    arrivals: AtomicU64,
    /// The highest number in the last listing of the log; 0 before the first listing.
    listed: AtomicU64,
}

/// Counts as an open request until it is dropped.
pub(crate) struct OpenRequest<'a>(&'a Traffic);

impl Drop for OpenRequest<'_> {
    fn drop(&mut self) {
        self.0.open_requests.fetch_sub(1, Relaxed);
    }
}

impl Traffic {
    pub(crate) fn open_request(&self) -> OpenRequest<'_> {
        self.open_requests.fetch_add(1, Relaxed);
        OpenRequest(self)
    }

    pub(super) fn note_arrival(&self) {
        self.arrivals.fetch_add(1, Relaxed);
    }

    pub(crate) fn note_listed(&self, tail: Sequence) {
        self.listed.store(tail.0, Relaxed);
    }

    /// Returns the tail that the last listing of the log has shown. Its entry may not have been read yet.
    pub(crate) fn listed(&self) -> Option<Sequence> {
        Some(self.listed.load(Relaxed)).filter(|number| *number > 0).map(Sequence)
    }

    /// Returns `found` with a body whose pieces count as they arrive.
    pub(super) fn watch(self: &Arc<Self>, found: GetResult) -> GetResult {
        let traffic = Arc::clone(self);
        let payload = match found.payload {
            GetResultPayload::Stream(pieces) => {
                GetResultPayload::Stream(pieces.inspect_ok(move |_| traffic.note_arrival()).boxed())
            }
            file @ GetResultPayload::File(..) => file,
        };
        GetResult { payload, ..found }
    }

    /// Returns a number that changes with each arrival, or `None` if no request is open.
    pub(crate) fn progress(&self) -> Option<u64> {
        (self.open_requests.load(Relaxed) > 0).then(|| self.arrivals.load(Relaxed))
    }
}

impl Dataset {
    /// Returns the same dataset, whose requests are counted apart from those of its earlier clones.
    #[must_use]
    pub(crate) fn with_own_traffic(mut self) -> Self {
        self.traffic = Arc::default();
        self
    }
}
