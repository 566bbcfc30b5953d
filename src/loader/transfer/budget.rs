//! The memory that the downloads of all datasets share.
//!
//! Each Tokio runtime has a budget of its own, because a runtime that is not running would never return its part. A holder of a [`Lease`] never
//! depends on getting another one, so downloads cannot deadlock.

use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use crate::store::Store;
use crate::workers::{self, Registry};

/// If all leases are this old, their stores count as stalled, and another store may exceed the budget by one lease.
const STALLED: Duration = Duration::from_secs(2);

/// The two parts of the budget.
#[derive(Clone, Copy, Debug)]
pub(super) enum Lane {
    /// An eighth, for small refreshes.
    Small,
    /// The rest, for snapshots and large deltas.
    Large,
}

/// The memory of one lane.
#[derive(Default)]
struct Pool {
    bytes: u64,
    grants: Mutex<Vec<Grant>>,
    returned: Notify,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Grant {
    store: usize,
    bytes: u64,
    since: Instant,
}

/// The access of one store to a lane.
pub(super) struct DownloadBudget {
    pool: Arc<Pool>,
    store: usize,
    /// Serves the downloads of the store in the order of their arrival.
    queue: tokio::sync::Mutex<()>,
}

/// Memory that returns to the budget when this is dropped.
pub(super) struct Lease {
    pool: Arc<Pool>,
    grant: Grant,
}

impl DownloadBudget {
    /// Returns the access of `store` to the budget of the current runtime, which has `total_bytes`.
    pub(super) fn of(store: &Store, lane: Lane, total_bytes: u64) -> Arc<Self> {
        static POOLS: Registry<Pool> = Registry::new();
        static BUDGETS: Registry<DownloadBudget> = Registry::new();
        // All stores of one bucket have the same throttle.
        let store = Arc::as_ptr(&store.throttle).addr();
        // Simulated processes share a runtime, and each has its own store.
        let name =
            format!("{} {lane:?} {:?}", Handle::current().id(), workers::is_simulated().then_some(store));
        let bytes = match lane {
            Lane::Small => total_bytes / 8,
            Lane::Large => total_bytes - total_bytes / 8,
        };
        let pool = POOLS.share(&name, Pool { bytes, ..Pool::default() });
        BUDGETS.share(&format!("{name} {store}"), Self { pool, store, queue: tokio::sync::Mutex::new(()) })
    }

    /// Waits until the least of the `wanted` bytes are free, and takes as many as it can.
    pub(super) async fn lease(&self, wanted: RangeInclusive<u64>) -> Lease {
        let _turn = self.queue.lock().await;
        loop {
            let returned = self.pool.returned.notified();
            if let Some(lease) = self.try_lease(&wanted) {
                return lease;
            }
            let _ = timeout(STALLED, returned).await;
        }
    }

    fn try_lease(&self, wanted: &RangeInclusive<u64>) -> Option<Lease> {
        let (store, now, mut grants) = (self.store, Instant::now(), self.pool.grants());
        let free = self.free_bytes(&grants);
        let must_wait = |grant: &Grant| grant.store == store || now - grant.since < STALLED;
        if free < *wanted.start() && grants.iter().any(must_wait) {
            return None;
        }
        Some(self.grant(&mut grants, free.clamp(*wanted.start(), *wanted.end())))
    }

    /// Takes a lease of each of these sizes, if all of them are free and no download of the store waits.
    pub(super) fn try_lease_all(&self, sizes: &[u64]) -> Option<Vec<Lease>> {
        let _turn = self.queue.try_lock().ok()?;
        let mut grants = self.pool.grants();
        if self.free_bytes(&grants) < sizes.iter().sum::<u64>() {
            return None;
        }
        Some(sizes.iter().map(|bytes| self.grant(&mut grants, *bytes)).collect())
    }

    fn free_bytes(&self, grants: &[Grant]) -> u64 {
        let all: u64 = grants.iter().map(|grant| grant.bytes).sum();
        let own: u64 = grants.iter().filter(|grant| grant.store == self.store).map(|grant| grant.bytes).sum();
        // A store leaves a sixth of what it could have, so that others can go on if it stalls.
        (self.pool.bytes.saturating_sub(all - own) / 6 * 5).saturating_sub(own)
    }

    fn grant(&self, grants: &mut Vec<Grant>, bytes: u64) -> Lease {
        let grant = Grant { store: self.store, bytes, since: Instant::now() };
        grants.push(grant);
        Lease { pool: Arc::clone(&self.pool), grant }
    }
}

impl Pool {
    fn grants(&self) -> MutexGuard<'_, Vec<Grant>> {
        self.grants.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Lease {
    pub(super) fn bytes(&self) -> u64 {
        self.grant.bytes
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let mut grants = self.pool.grants();
        let at = grants.iter().position(|grant| *grant == self.grant).expect("a lease has a grant");
        grants.swap_remove(at);
        drop(grants);
        self.pool.returned.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    /// The large lane has 700 bytes, and the small one 100.
    fn lease(store: &Store, lane: Lane, wanted: RangeInclusive<u64>) -> Option<Lease> {
        DownloadBudget::of(store, lane, 800).lease(wanted).now_or_never()
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_leaves_memory_to_small_refreshes_and_to_other_stores() {
        let (store, other) = (Store::memory(), Store::memory());
        let first = lease(&store, Lane::Large, 10..=500).unwrap();
        let second = lease(&store, Lane::Large, 10..=500).unwrap();
        assert_eq!((first.bytes(), second.bytes()), (500, 80));
        assert!(lease(&store, Lane::Large, 1..=1).is_none());
        assert_eq!(lease(&store, Lane::Small, 10..=500).unwrap().bytes(), 80);
        assert_eq!(lease(&other, Lane::Large, 10..=500).unwrap().bytes(), 100);
        drop(first);
        assert!(lease(&store, Lane::Large, 500..=500).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_goes_on_with_one_lease_while_stalled_ones_have_all_memory() {
        let (stalled, store) = (Store::memory(), Store::memory());
        let _held = lease(&stalled, Lane::Large, 900..=900).expect("a single request may exceed the budget");
        assert!(lease(&store, Lane::Large, 10..=50).is_none());
        let budget = DownloadBudget::of(&store, Lane::Large, 800);
        let first = timeout(10 * STALLED, budget.lease(10..=50)).await.unwrap();
        assert!(timeout(10 * STALLED, budget.lease(10..=50)).await.is_err());
        drop(first);
        assert_eq!(lease(&store, Lane::Large, 10..=50).unwrap().bytes(), 10);
    }

    #[tokio::test(start_paused = true)]
    async fn several_leases_are_taken_together_or_not_at_all() {
        let store = Store::memory();
        let budget = DownloadBudget::of(&store, Lane::Large, 800);
        assert!(budget.try_lease_all(&[300, 281]).is_none());
        let mut leases = budget.try_lease_all(&[300, 280]).unwrap();
        assert!(budget.try_lease_all(&[1]).is_none());
        leases.pop();
        assert_eq!(lease(&store, Lane::Large, 10..=500).unwrap().bytes(), 280);
    }

    #[test]
    fn a_runtime_does_not_wait_for_another() {
        let store = Store::memory();
        let runtime = |()| tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let runtimes = [(); 2].map(runtime);
        let leases = runtimes
            .each_ref()
            .map(|runtime| runtime.block_on(async { lease(&store, Lane::Large, 500..=500) }));
        assert!(leases.iter().all(Option::is_some));
    }
}
