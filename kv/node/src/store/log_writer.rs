//! The thread that writes all Raft logs of a node. Changes that arrive during a sync share the next one.

use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::database::Database;
use crate::panic::catch_blocking;
use crate::{Timed, Tuning};

/// Keys with their new values; `None` removes a key.
pub(super) type Edits = Vec<(Vec<u8>, Option<Vec<u8>>)>;

struct Job {
    edits: Edits,
    done: Box<dyn FnOnce(io::Result<()>) + Send>,
}

#[derive(Clone)]
pub(super) struct LogWriter {
    jobs: mpsc::Sender<Job>,
    syncs: Arc<AtomicU64>,
    /// The start of the sync that is running.
    syncing_since: Arc<Mutex<Option<Instant>>>,
    /// Cancelled when the thread has ended.
    pub(super) ended: CancellationToken,
}

impl LogWriter {
    pub(super) fn start(database: Arc<Database>, tuning: Tuning) -> io::Result<Self> {
        let (jobs, queue) = mpsc::channel();
        let writer = Self {
            jobs,
            syncs: Arc::default(),
            syncing_since: Arc::default(),
            ended: CancellationToken::new(),
        };
        let (syncs, ended) = (Arc::clone(&writer.syncs), writer.ended.clone());
        let syncing_since = Arc::clone(&writer.syncing_since);
        std::thread::Builder::new().name("raft-log".to_owned()).spawn(move || {
            let _ended = ended.drop_guard();
            while let Ok(first) = queue.recv() {
                std::thread::sleep(tuning.sync_delay);
                let began = Instant::now();
                *syncing_since.lock() = Some(began);
                let jobs = std::iter::once(first).chain(queue.try_iter()).collect();
                if catch_blocking("raft-log", || write_together(&database, jobs)).is_err() {
                    return;
                }
                *syncing_since.lock() = None;
                (tuning.timer)(Timed::Sync, began.elapsed());
                syncs.fetch_add(1, Relaxed);
            }
        })?;
        Ok(writer)
    }

    /// Calls `done` when the edits are on disk. Of two edits of a key, the later one counts.
    pub(super) fn submit(&self, edits: Edits, done: impl FnOnce(io::Result<()>) + Send + 'static) {
        if let Err(mpsc::SendError(job)) = self.jobs.send(Job { edits, done: Box::new(done) }) {
            (job.done)(Err(io::Error::other("the thread that writes the log has ended")));
        }
    }

    /// Returns when the edits are on disk.
    pub(super) async fn write(&self, edits: Edits) -> io::Result<()> {
        let (done, result) = tokio::sync::oneshot::channel();
        self.submit(edits, |result| drop(done.send(result)));
        result.await.map_err(io::Error::other)?
    }

    /// The time for which the current sync has been running.
    pub(super) fn sync_wait(&self) -> Duration {
        self.syncing_since.lock().map_or(Duration::ZERO, |began| began.elapsed())
    }

    pub(super) fn syncs(&self) -> u64 {
        self.syncs.load(Relaxed)
    }
}

fn write_together(database: &Database, mut jobs: Vec<Job>) {
    // A batch of fjall has no order, so it must have each key once.
    let mut edits = std::collections::BTreeMap::new();
    edits.extend(jobs.iter_mut().flat_map(|job| job.edits.drain(..)));
    let mut batch = database.batch();
    for (key, value) in edits {
        match value {
            Some(value) => batch.insert(&database.own, key, value),
            None => batch.remove(&database.own, key),
        }
    }
    let result = database.sync(batch).map_err(Arc::new);
    for job in jobs {
        (job.done)(result.clone().map_err(io::Error::other));
    }
}
