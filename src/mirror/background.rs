//! Copies the snapshots that a tail need not wait for, one at a time, while rounds go on.
//!
//! A copy outlasts the rounds, because a steady stream of versions would otherwise restart it for ever. It is no task of
//! its own: the mirror polls it beside all that it waits for, so it ends with the mirror.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};

use futures::FutureExt;
use futures::future::BoxFuture;

use super::versions::{self, Copied, Missing};
use super::{AFTER_DAMAGE, CONFIRMATION};
use crate::log::{LogEntry, SnapshotReference};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The snapshots that the tail of the mirror names and that it lacks, and the copy of one of them.
#[derive(Default)]
pub(super) struct Background(Mutex<State>);

#[derive(Default)]
struct State {
    lacking: Vec<SnapshotReference>,
    /// The future returns `None` after a failure and a pause.
    running: Option<(SnapshotReference, BoxFuture<'static, Option<Copied>>)>,
    /// What no round has reported yet.
    copied: Copied,
}

impl Background {
    /// Returns the tail `own` with only the snapshots that the mirror has.
    pub(super) fn stored_of(&self, own: &LogEntry) -> LogEntry {
        let (state, mut stored) = (self.lock(), own.clone());
        stored.snapshots.retain(|snapshot| !state.lacking.contains(snapshot));
        stored
    }

    /// Drops a copy that `tail` has no use for, and waits for one that it must not lack.
    pub(super) async fn settle(&self, tail: &LogEntry, needed: &[Missing]) {
        let Some(running) = self.running() else { return };
        if !tail.snapshots.contains(&running) {
            self.lock().running = None;
        } else if needed.iter().any(|missing| missing.snapshot() == Some(running)) {
            self.ended().await;
        }
    }

    /// Notes what a new tail is `lacking`, and starts to copy `next` unless a copy is running. Returns what was copied
    /// since the last call.
    pub(super) fn resume(
        &self,
        [from, to]: [&Dataset; 2],
        lacking: Vec<SnapshotReference>,
        next: Option<Missing>,
    ) -> Copied {
        let (mut state, from, to) = (self.lock(), from.clone(), to.clone());
        state.lacking = lacking;
        if let Some(next) = next.filter(|_| state.running.is_none()) {
            state.running = next.snapshot().map(|snapshot| (snapshot, copy(from, to, next).boxed()));
        }
        std::mem::take(&mut state.copied)
    }

    /// The snapshot that is being copied.
    pub(super) fn running(&self) -> Option<SnapshotReference> {
        self.lock().running.as_ref().map(|(snapshot, _)| *snapshot)
    }

    /// Runs `work`, and lets the copy go on meanwhile.
    pub(super) async fn beside<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        poll_fn(|context| {
            let _ = self.poll(context);
            work.as_mut().poll(context)
        })
        .await
    }

    /// Waits until no copy is running.
    pub(super) async fn ended(&self) {
        poll_fn(|context| self.poll(context)).await;
    }

    fn poll(&self, context: &mut Context<'_>) -> Poll<()> {
        let state = &mut *self.lock();
        let Some((snapshot, copy)) = &mut state.running else { return Poll::Ready(()) };
        if let Some(copied) = ready!(copy.poll_unpin(context)) {
            state.lacking.retain(|lacking| lacking != snapshot);
            state.copied.add(copied);
        }
        state.running = None;
        Poll::Ready(())
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A failure stops no round, because new hosts can start without the snapshot.
async fn copy(from: Dataset, to: Dataset, snapshot: Missing) -> Option<Copied> {
    let error = match versions::copy(&from, &to, vec![snapshot], &()).await {
        Ok(copied) => return Some(copied),
        Err(error) => error,
    };
    tracing::warn!(%error, "a snapshot of {from} cannot be copied; trying again");
    from.environment().clock.sleep(if error.is_loss() { AFTER_DAMAGE } else { CONFIRMATION }).await;
    None
}
