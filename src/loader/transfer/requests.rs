//! The limits of a download.

use std::ops::RangeInclusive;
use std::sync::Arc;

use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use super::budget::{DownloadBudget, Lane, Lease};
use super::{DownloadLimits, TransferOptions};
use crate::loader::Route;
use crate::progress::Progress;
use crate::store::Store;

/// Deltas of up to this size in total are a small refresh, which does not wait for the memory of large downloads.
const SMALL_REFRESH_BYTES: u64 = 8 << 20;
/// The least memory that a request counts with, for the buffers of its connection. So the budget also limits the number of connections.
const CONNECTION_BYTES: u64 = 256 << 10;

/// Limits the concurrent requests of a download, and reports its progress. Clones share the limit.
#[derive(Clone)]
pub(crate) struct Requests {
    options: TransferOptions,
    permits: Arc<Semaphore>,
    /// Locked while a request waits for memory, so that datasets take turns however many requests each has.
    budget: Option<Arc<Mutex<Arc<DownloadBudget>>>>,
    /// See [`Requests::needing_all_bytes`].
    needs_all_bytes: bool,
    /// Whether the route has several blobs.
    is_long: bool,
    pub(super) progress: Arc<dyn Progress>,
}

impl Requests {
    /// Applies the limits in `options`.
    pub(crate) fn new(options: &TransferOptions, progress: Arc<dyn Progress>) -> Self {
        let (options, permits) = (options.clone(), Arc::new(Semaphore::new(options.requests.max(1))));
        Self { options, permits, budget: None, needs_all_bytes: false, is_long: false, progress }
    }

    /// Applies `limits` to the blobs of `route`, within the memory that all datasets share. Their futures must be polled until they are dropped.
    pub(crate) fn of_route(
        route: &Route,
        store: &Store,
        limits: &DownloadLimits,
        progress: Arc<dyn Progress>,
    ) -> Self {
        let is_long = route.blobs().count() > 1;
        let is_small = !matches!(route, Route::Snapshot { .. }) && route.bytes() <= SMALL_REFRESH_BYTES;
        let budget =
            DownloadBudget::of(store, if is_small { Lane::Small } else { Lane::Large }, limits.memory_bytes);
        Self { budget: Some(Arc::new(Mutex::new(budget))), is_long, ..Self::new(&limits.options, progress) }
    }

    /// Sets whether all sections of each blob will be fetched. Their requests then do not wait for its header.
    pub(crate) fn needing_all_bytes(self, needs_all_bytes: bool) -> Self {
        Self { needs_all_bytes, ..self }
    }

    pub(crate) fn needs_all_bytes(&self) -> bool {
        self.needs_all_bytes
    }

    /// Tells whether an earlier process may have fetched some blobs of this download before it exited.
    pub(crate) fn may_be_resumed(&self) -> bool {
        self.is_long && !self.needs_all_bytes
    }

    /// Takes the memory for requests of these lengths, if this download has a budget and need not wait.
    pub(super) fn try_lease_all(&self, lengths: impl Iterator<Item = u64>) -> Option<Vec<Lease>> {
        let sizes: Vec<_> = lengths.map(|length| length.max(CONNECTION_BYTES)).collect();
        let budget = self.budget.as_ref()?.try_lock().ok()?;
        budget.try_lease_all(&sizes)
    }

    /// Waits for memory, if this download has a budget. A caller that holds a lease or a permit must not depend on it.
    pub(super) async fn lease(&self, bytes: RangeInclusive<u64>) -> Option<Lease> {
        let budget = self.budget.as_ref()?.lock().await;
        Some(
            Box::pin(budget.lease(CONNECTION_BYTES.max(*bytes.start())..=CONNECTION_BYTES.max(*bytes.end())))
                .await,
        )
    }

    /// The maximum number of concurrent requests.
    pub(crate) fn limit(&self) -> usize {
        self.options.requests.max(1)
    }

    /// The maximum length of a request in bytes.
    pub(crate) fn range_length(&self) -> u64 {
        self.options.range_length.max(1)
    }

    /// Allows another request, if that needs no waiting.
    pub(super) fn try_permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.permits).try_acquire_owned().ok()
    }

    /// Waits until another request is allowed.
    pub(super) async fn permit(&self) -> OwnedSemaphorePermit {
        let permits = Arc::clone(&self.permits);
        permits.acquire_owned().await.expect("the semaphore is never closed")
    }
}
