//! Collects the changes for the next version.

use std::time::Duration;

use anyhow::{Context, Result};
use futures::TryStreamExt;
use futures::stream::BoxStream;
use tokio::time::{Instant, timeout_at};

use super::{Batch, ChangeSource, Health};

/// With this many bytes of changes in memory, a version is published before the interval has passed.
const MAX_PENDING_BYTES: usize = 64 << 20;
/// The time after which an idle feed asks its source for a new description, such as one with a further type.
const IDLE: Duration = Duration::from_secs(1);

impl<S: ChangeSource> Batch<S> {
    pub(super) fn empty(position: S::Position) -> Self {
        Self { changes: Vec::new(), position, bytes: 0, writes: 0, behind: 0 }
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= MAX_PENDING_BYTES
    }

    pub(super) fn append(&mut self, next: Self) {
        self.changes.extend(next.changes);
        self.bytes += next.bytes;
        self.writes += next.writes;
        (self.position, self.behind) = (next.position, next.behind);
    }

    /// Receives changes until `due`, and then those that have already arrived. Without any, it waits a while longer for the first one.
    ///
    /// Returns whether there were writes.
    pub(super) async fn collect(
        &mut self,
        batches: &mut BoxStream<'static, Result<Self>>,
        due: Instant,
        health: &Health,
    ) -> Result<bool> {
        let (mut deadline, known) = (Instant::now() + IDLE, self.writes);
        while !self.is_full()
            && let Ok(next) = timeout_at(deadline, batches.try_next()).await
        {
            self.append(next?.context("the stream of changes has ended")?);
            if self.writes > known {
                deadline = due;
                health.lags(self.writes + self.behind);
            }
        }
        Ok(self.writes > known)
    }
}
