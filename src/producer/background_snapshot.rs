//! Builds snapshots while cycles go on (keeps semantics 11).

use std::sync::Arc;

use futures::FutureExt;
use tokio_util::task::AbortOnDropHandle;

use super::Producer;
use super::snapshot_builder::{AddedSnapshot, SnapshotBuilder};
use super::snapshot_policy::SnapshotDue;
use crate::error::Result;
use crate::state::CompactionError;
use crate::{tasks, workers};

/// The task that builds a snapshot, if there is one. Dropping it cancels the task.
#[derive(Default)]
pub(super) struct BackgroundSnapshot(Option<AbortOnDropHandle<Result<AddedSnapshot>>>);

impl BackgroundSnapshot {
    /// Waits for the task and returns its result, or `None` if there is no task.
    async fn join(&mut self) -> Option<Result<AddedSnapshot>> {
        let joined = self.0.as_mut()?.await;
        self.0 = None;
        joined.ok()
    }

    /// Waits for the task.
    pub(super) async fn finish(mut self) {
        if let Some(Err(error)) = self.join().await {
            tracing::warn!(%error, "the background snapshot failed");
        }
    }
}

impl Producer {
    /// Tells whether a snapshot is due within the cycle, and whether one is due in the background afterwards.
    pub(super) fn snapshot_due(&self, is_requested: bool) -> (SnapshotDue, Option<SnapshotDue>) {
        if is_requested {
            return (SnapshotDue::Always, None);
        }
        let (manifest, snapshots) = (self.newest.manifest.as_deref(), &self.entry.snapshots);
        let due = SnapshotDue::after(manifest, snapshots, self.settings.snapshot_every);
        match self.settings.background_snapshots {
            true => (SnapshotDue::at_the_limit(manifest, snapshots), Some(due)),
            false => (due, None),
        }
    }

    /// Starts to build a snapshot of the newest version, unless one is being built.
    pub(super) fn begin_background_snapshot(&mut self) {
        let Some(loaded) = self.newest.loaded().filter(|_| self.background_snapshot.0.is_none()) else {
            return;
        };
        let mut builder = SnapshotBuilder {
            log: self.log.clone(),
            loader: self.loader.clone().with_progress(Arc::new(())),
            blobs: self.settings.blobs.clone(),
            compression: self.settings.background_compression,
        };
        let task = tokio::spawn(async move {
            // Compressing a section can take seconds, for which cycles must not wait.
            let threads = workers::OwnThreads::beside_pool(loaded.state.disk_bytes())?;
            let build = async {
                // If a file is damaged, the next cycle restores the newest version.
                let (state, segments) = (Arc::clone(&loaded.state), builder.loader.segments().clone());
                workers::run(move || state.recheck(&segments)).await?;
                builder.build_of(&loaded, None).await
            };
            tasks::catch("snapshot", threads.scope(Box::pin(build))).await?
        });
        self.background_snapshot.0 = Some(AbortOnDropHandle::new(task));
    }

    /// Takes over a finished background snapshot, which makes the producer's own state more compact too.
    pub(super) async fn take_background_snapshot(&mut self) {
        let built = match self.background_snapshot.join().now_or_never().flatten() {
            Some(Ok(built)) => built,
            Some(Err(error)) => {
                tracing::warn!(%error, "the background snapshot failed; the next version starts another one");
                return;
            }
            None => return,
        };
        if built.entry.sequence > self.entry.sequence {
            self.entry.snapshots = built.entry.snapshots;
        }
        let (state, segments) = (Arc::clone(&self.newest.state), self.loader.segments().clone());
        let compacted = workers::run(move || {
            let compaction = built.compaction.caught_up(&state, &segments)?;
            Ok::<_, CompactionError>(compaction.finish(&state))
        });
        match compacted.await {
            Ok(Some(state)) => self.newest.state = Arc::new(state),
            Ok(None) => (),
            Err(error) => tracing::warn!(%error, "the state of the producer cannot be compacted"),
        }
    }
}
