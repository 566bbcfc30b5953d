//! Complaints about a version. They run beside the requests, and the reader's `leave` must not overtake them.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::hello::number;
use crate::consumer::Consumer;
use crate::consumer::internals::ConsumerInternals;
use crate::identifiers::Version;

/// The most complaints that queue. A reader may complain about each of its own requests, but only the first complaint counts.
const MOST_COMPLAINTS: u32 = 64;
/// How long a reader that leaves waits for the consumer to show the version of its complaint.
const PATIENCE: Duration = Duration::from_secs(1);

/// Takes the lines `problem VERSION TEXT` of a reader.
pub(super) struct Complaints {
    queue: mpsc::Sender<Complaint>,
    /// Each complaint holds a permit until the consumer has it.
    open: Arc<Semaphore>,
}

pub(super) struct Complaint {
    version: Version,
    text: String,
    _permit: OwnedSemaphorePermit,
}

impl Complaints {
    /// Also returns the queue for [`report`].
    pub(super) fn new() -> (Self, mpsc::Receiver<Complaint>) {
        let (queue, complaints) = mpsc::channel(MOST_COMPLAINTS as usize);
        (Self { queue, open: Arc::new(Semaphore::new(MOST_COMPLAINTS as usize)) }, complaints)
    }

    /// Queues a complaint, unless the line is malformed or the queue is full.
    pub(super) fn add(&self, line: &[String]) {
        if let (Ok(version), Some(text)) = (number(line).map(Version), line.get(2).cloned())
            && let Ok(permit) = Arc::clone(&self.open).try_acquire_owned()
        {
            let _ = self.queue.try_send(Complaint { version, text, _permit: permit });
        }
    }

    /// Waits until the consumer has all complaints.
    pub(super) async fn flush(&self) {
        let _ = tokio::time::timeout(PATIENCE, self.open.acquire_many(MOST_COMPLAINTS)).await;
    }
}

/// Passes the complaints to the consumer, unless it has moved on to another version.
pub(super) async fn report(consumer: &Consumer, mut complaints: mpsc::Receiver<Complaint>) {
    while let Some(complaint) = complaints.recv().await {
        // The reader shows a version a moment before the consumer does.
        if consumer.read().version() != complaint.version {
            consumer.settled().await;
        }
        if consumer.read().version() == complaint.version {
            consumer.report_problem(&complaint.text);
        }
    }
}
