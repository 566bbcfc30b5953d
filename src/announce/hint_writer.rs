//! Writes the hints of a producer, which may publish faster than its store replaces an object.

use std::time::Duration;

use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::{Announcement, announce_in_store, within_limit};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;
use crate::tasks;

/// The longest time that a cycle waits for its hint. A healthy store needs less, so that even a producer that is dropped leaves its hint.
const CYCLE_WAIT: Duration = Duration::from_millis(500);

/// Writes `hints/announced` in the background, until it is dropped. Of the announcements that wait, only the newest is written.
pub(crate) struct HintWriter {
    dataset: Dataset,
    /// The newest announcement with its number, counted from 1.
    newest: watch::Sender<Option<(u64, Announcement)>>,
    progress: watch::Receiver<Progress>,
    count: u64,
    _task: AbortOnDropHandle<()>,
}

#[derive(Default)]
struct Progress {
    /// The number of the last announcement that was written or given up.
    done: u64,
    /// The monotonic time from which the store accepts the next one.
    free_at: Duration,
}

impl HintWriter {
    /// Must be called within a tokio runtime.
    pub(crate) fn start(dataset: &Dataset) -> Self {
        let ((newest, wanted), (reporter, progress)) =
            (watch::channel(None), watch::channel(Progress::default()));
        let task = tasks::spawn(
            "hint writer",
            (dataset.clone(), wanted, reporter),
            |(dataset, wanted, reporter)| Box::pin(run(dataset, wanted, reporter)),
        );
        Self { dataset: dataset.clone(), newest, progress, count: 0, _task: task }
    }

    /// Has `announcement` written. Waits a moment for that, unless it has to queue behind another one.
    pub(crate) async fn write(&mut self, announcement: Announcement) {
        let is_free = {
            let progress = self.progress.borrow();
            progress.done == self.count && progress.free_at <= self.dataset.environment().clock.monotonic()
        };
        self.count += 1;
        self.newest.send_replace(Some((self.count, announcement)));
        if is_free {
            self.wait(CYCLE_WAIT).await;
        }
    }

    /// Waits until the newest announcement is written, but no longer than `patience`.
    pub(crate) async fn wait(&mut self, patience: Duration) {
        let count = self.count;
        tokio::select! {
            biased;
            _ = self.progress.wait_for(|progress| progress.done == count) => (),
            () = self.dataset.environment().clock.sleep(patience) => (),
        }
    }
}

async fn run(
    dataset: &Dataset,
    wanted: &mut watch::Receiver<Option<(u64, Announcement)>>,
    progress: &watch::Sender<Progress>,
) {
    let (clock, interval) = (&dataset.environment().clock, dataset.store().write_interval);
    // A panic may have interrupted the last write.
    wanted.mark_changed();
    while wanted.changed().await.is_ok() {
        let Some((done, announcement)) = wanted.borrow_and_update().clone() else { continue };
        within_limit(dataset, &announcement, announce_in_store(dataset, &announcement)).await;
        progress.send_replace(Progress { done, free_at: clock.monotonic() + interval });
        if !interval.is_zero() {
            clock.sleep(interval).await;
        }
    }
}
