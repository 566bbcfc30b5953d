//! The memory for bodies of requests and for answers, which no number of clients can exceed.
//!
//! A client decides how long its body or answer holds this memory, so nothing waits for it. When it runs out, slow
//! clients lose their connections, and if that is not enough, the request is refused.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hollowcast_runtime::http::Connection;

use super::ReadError;

/// The memory for answers, from when they are printed until they have been sent.
static ANSWERS: Budget = Budget::new(64 << 20);
/// The memory for bodies of requests. If they shared that of answers, they could leave no room for their own.
static BODIES: Budget = Budget::new(32 << 20);

/// Memory is counted in steps of this size. The first is free, so small requests take no lock and are never refused.
pub(super) const STEP_BYTES: usize = 64 << 10;
/// A client is slow if it has kept a charge waiting for this time.
const PATIENCE: Duration = Duration::from_secs(2);

/// An amount of memory that requests share.
#[derive(Debug)]
struct Budget {
    limit: usize,
    shares: Mutex<BTreeMap<u64, Share>>,
}

/// What a budget knows about a charge.
#[derive(Debug, Default)]
struct Share {
    bytes: usize,
    /// The client that the charge waits for, and since when.
    awaited: Option<(Arc<Connection>, Instant)>,
}

/// The memory that a request holds until it drops this. By default, it is for an answer.
#[derive(Debug)]
pub(crate) struct Charge {
    budget: &'static Budget,
    id: u64,
    bytes: usize,
}

impl Budget {
    const fn new(limit: usize) -> Self {
        Self { limit, shares: Mutex::new(BTreeMap::new()) }
    }

    fn charge(&'static self) -> Charge {
        static IDS: AtomicU64 = AtomicU64::new(0);
        Charge { budget: self, id: IDS.fetch_add(1, Ordering::Relaxed), bytes: 0 }
    }

    fn shares(&self) -> MutexGuard<'_, BTreeMap<u64, Share>> {
        self.shares.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for Charge {
    fn default() -> Self {
        ANSWERS.charge()
    }
}

impl Charge {
    pub(crate) fn for_body() -> Self {
        BODIES.charge()
    }

    /// Counts an answer that cannot be made smaller, such as one record. It fits at least if it is alone.
    pub(crate) fn indivisible(bytes: usize) -> Result<Self, ReadError> {
        let mut charge = Self::default();
        charge.add(bytes.min(ANSWERS.limit)).map(|()| charge)
    }

    /// Takes more bytes, or none after an error.
    pub(crate) fn add(&mut self, bytes: usize) -> Result<(), ReadError> {
        let (limit, total) = (self.budget.limit, self.bytes + bytes);
        if total > limit {
            return Err(ReadError::TooLarge { mebibytes: limit >> 20 });
        }
        let new = counted(total) - counted(self.bytes);
        if new > 0 {
            // Requests of an ordinary size have a reserve that large ones cannot take.
            let room = if total <= limit / 64 { limit + limit / 8 } else { limit };
            let mut shares = self.budget.shares();
            while shares.values().map(|share| share.bytes).sum::<usize>() + new > room {
                let slow = shares.iter().filter_map(|(id, share)| {
                    let (client, since) = share.awaited.as_ref().filter(|_| *id != self.id)?;
                    (since.elapsed() > PATIENCE).then_some((share.bytes, *id, client))
                });
                let (_, id, client) = slow.max_by_key(|(bytes, ..)| *bytes).ok_or(ReadError::NoMemory)?;
                client.close();
                shares.remove(&id);
            }
            shares.entry(self.id).or_default().bytes = counted(total);
        }
        self.bytes = total;
        Ok(())
    }

    /// Notes since when only the client of the current connection keeps this memory in use; `None` if it does not.
    pub(crate) fn wait_for_client(&self, since: Option<Instant>) {
        if counted(self.bytes) > 0
            && let Some(share) = self.budget.shares().get_mut(&self.id)
        {
            share.awaited = Connection::current().zip(since);
        }
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        if counted(self.bytes) > 0 {
            self.budget.shares().remove(&self.id);
        }
    }
}

fn counted(bytes: usize) -> usize {
    bytes.saturating_sub(1) / STEP_BYTES * STEP_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_answer_holds_up_only_other_large_ones() {
        static BUDGET: Budget = Budget::new(64 << 20);
        let answer = |kibibytes: usize| {
            let mut charge = BUDGET.charge();
            charge.add(kibibytes << 10).map(|()| charge).map_err(|error| error.status().as_u16())
        };
        let large = answer(64 << 10).unwrap();
        assert_eq!([1000, 2000, 70_000].map(|size| answer(size).err()), [None, Some(503), Some(413)]);
        let reserve: Vec<_> = (0..100).map_while(|_| answer(1024).ok()).collect();
        assert_eq!((reserve.len(), answer(64).err()), (8, None));
        drop(large);
        assert!(answer(2000).is_ok());
    }
}
