//! Runs searches, batches and comparisons apart from the threads that answer requests, as many as fit into memory.
//!
//! No client can hold this memory, so requests wait for it, in the order of their arrival and without a thread.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use super::ReadError;

/// The memory for long work, such as scans.
pub(super) const WORK_BYTES: usize = 32 << 20;
static LONG: Semaphore = Semaphore::const_new(WORK_BYTES);
/// The least that long work is charged, for its thread and its buffers.
pub(super) const LONG_BYTES: usize = 2 << 20;
/// Work that needs at most so much memory has places of its own, so that it never waits behind scans.
const QUICK_BYTES: usize = 512 << 10;
static QUICK: Semaphore = Semaphore::const_new(32);
/// The longest wait for memory, which is half of the default time for a request.
const LONGEST_WAIT: Duration = Duration::from_secs(5);

/// One run of a job, with the memory that it was given.
pub(crate) struct Worker {
    bytes: usize,
    /// The memory that the job has asked for.
    needed: AtomicUsize,
    /// Lives as long as somebody waits for the result.
    pub(super) request: Weak<()>,
}

impl Worker {
    /// Runs `job` as soon as `bytes` are free, and holds them until it has stopped. A job that needs more than all the
    /// memory runs alone.
    pub(crate) async fn run<T: Send + 'static, E: From<ReadError> + Send + 'static>(
        mut bytes: usize,
        mut job: impl FnMut(&Self) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
        let (request, latest) = (Arc::new(()), Instant::now() + LONGEST_WAIT);
        loop {
            let turn;
            (bytes, turn) = if bytes <= QUICK_BYTES {
                (QUICK_BYTES, QUICK.acquire_many(1))
            } else {
                let bytes = bytes.clamp(LONG_BYTES, WORK_BYTES);
                (bytes, LONG.acquire_many(bytes as u32))
            };
            let memory = timeout_at(latest, turn).await.map_err(|_| ReadError::NoMemory)?;
            let worker = Self { bytes, needed: 0.into(), request: Arc::downgrade(&request) };
            // The memory returns with the result, so results cannot pile up while the threads of requests are busy.
            let run = move || (job(&worker), worker.needed.into_inner(), job, memory);
            match tokio::task::spawn_blocking(run).await {
                Ok((_, needed, again, _)) if needed > bytes => (bytes, job) = (needed, again),
                Ok((result, ..)) => return result,
                Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                // The runtime is shutting down and drops this future as well.
                Err(_) => return std::future::pending().await,
            }
        }
    }

    /// Fails unless the worker has `bytes`. The job then runs again, when it has them.
    pub(super) fn need(&self, bytes: usize) -> Result<(), ReadError> {
        let bytes = bytes.min(WORK_BYTES);
        self.needed.fetch_max(bytes, Relaxed);
        if bytes > self.bytes { Err(ReadError::NoMemory) } else { Ok(()) }
    }

    /// Fails if nobody waits for the result, because the request has timed out or its client has left.
    pub(crate) fn check(&self) -> hollowcast::Result<()> {
        match self.request.strong_count() {
            0 => Err(hollowcast::Error::new(hollowcast::ErrorKind::Unavailable, "the request has ended")),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc::unbounded_channel;
    use tokio::time::timeout;

    use super::*;
    use crate::waiting::PATIENCE;

    #[tokio::test]
    async fn a_job_gets_the_memory_that_it_asks_for_and_holds_it_until_it_has_stopped() {
        let (tell, mut told) = unbounded_channel();
        let request = tokio::spawn(Worker::run(0, move |worker| {
            worker.need(usize::MAX)?;
            let begun = Instant::now();
            tell.send((false, LONG.available_permits())).unwrap();
            while worker.check().is_ok() && begun.elapsed() < PATIENCE {
                std::thread::yield_now();
            }
            tell.send((worker.check().is_err(), LONG.available_permits())).unwrap();
            Ok::<_, ReadError>(())
        }));
        assert_eq!(timeout(PATIENCE, told.recv()).await.unwrap(), Some((false, 0)));
        assert_eq!(Worker::run(0, |_| Ok::<_, ReadError>(7)).await.unwrap(), 7);
        request.abort();
        assert_eq!(timeout(PATIENCE, told.recv()).await.unwrap(), Some((true, 0)));
    }
}
