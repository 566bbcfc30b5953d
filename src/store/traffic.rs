//! Tells a slow download from a stalled one.

use std::error::Error;
use std::io;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, PoisonError};

use futures::{StreamExt, TryStreamExt};
use object_store::{GetResult, GetResultPayload};

use super::Dataset;

/// Counts the requests of a dataset and of its clones.
#[derive(Debug, Default)]
pub(crate) struct Traffic {
    /// The requests that are under way, or wait for their next try.
    open_requests: AtomicU64,
    /// The requests that have succeeded, and the pieces of bodies that have arrived.
    arrivals: AtomicU64,
    /// Whether the last try of a request could not connect.
    is_refused: AtomicBool,
    /// The error of the last try that has failed.
    last_failure: Mutex<Option<String>>,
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
        self.is_refused.store(false, Relaxed);
    }

    /// Notes a try that will be repeated.
    pub(super) fn note_failure(&self, error: &object_store::Error) {
        use io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkUnreachable};
        let causes = std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
        let mut kinds = causes.filter_map(|cause| cause.downcast_ref().map(io::Error::kind));
        let is_refused =
            kinds.any(|kind| matches!(kind, ConnectionRefused | HostUnreachable | NetworkUnreachable));
        self.is_refused.store(is_refused, Relaxed);
        *self.last_failure.lock().unwrap_or_else(PoisonError::into_inner) = Some(error.to_string());
    }

    /// Tells whether the store is known to be down, and not just slow.
    pub(crate) fn is_refused(&self) -> bool {
        self.is_refused.load(Relaxed)
    }

    pub(crate) fn last_failure(&self) -> Option<String> {
        self.last_failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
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
