//! Keeps a shortest time between two new versions.

use std::ops::RangeInclusive;
use std::time::Duration;

use futures::FutureExt;

use super::Follower;
use crate::format::ManifestReference;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::{Hold, HoldReason, LogEntry, SnapshotReference};

/// The pace of a consumer. Its times are on the monotonic clock.
#[derive(Default)]
pub(super) struct Pace {
    /// Zero for a consumer that takes each version at once.
    pub(super) interval: Duration,
    /// The earliest time of the next new version.
    pub(super) due: Duration,
    /// Whether the last refresh has left a new version for that time.
    pub(super) is_waiting: bool,
    /// The snapshots of delayed versions that are known to be no rollbacks.
    pub(super) ordinary: Vec<SnapshotReference>,
}

impl Follower {
    /// The time at which the consumer takes the version that its pace has delayed; `None` if there is none.
    pub(in crate::consumer) fn paced_until(&self) -> Option<Duration> {
        self.pace.is_waiting.then_some(self.pace.due)
    }

    /// Tells whether a new version would come too early.
    pub(super) fn is_early(&self) -> bool {
        self.now() < self.pace.due
    }

    /// Tells whether `target` is only newer, and the consumer was not told to leave its version.
    pub(super) async fn can_wait(&mut self, entry: &LogEntry, target: &ManifestReference) -> bool {
        let Some(served) = self.own().map(|own| own.state.version()) else { return false };
        let hold = self.identity.target(entry).hold.as_ref();
        let is_ordered =
            hold.is_some_and(|hold| matches!(hold.reason, HoldReason::Pinned | HoldReason::TakenBack));
        // The served version was taken back, and the next rollout began before the consumer looked.
        let is_skipped = entry
            .rollout
            .as_ref()
            .is_some_and(|rollout| rollout.before.version < served && served < rollout.version.version);
        target.version > served
            && !is_ordered
            && !hold.is_some_and(Hold::follows_rollback)
            && !is_skipped
            && !self.has_wrong_snapshot()
            && !self.position.is_pinned()
            && !self.has_rollback(entry, served.next()..=target.version).boxed().await
    }

    /// Tells whether one of `versions` is a rollback. Each rollback has a snapshot, so the manifests of other versions are not fetched.
    async fn has_rollback(&mut self, entry: &LogEntry, versions: RangeInclusive<Version>) -> bool {
        let chain = Chain::at(self.loader.dataset(), entry.clone());
        self.pace.ordinary.retain(|known| entry.snapshots.contains(known));
        for snapshot in &entry.snapshots {
            if !versions.contains(&snapshot.version) || self.pace.ordinary.contains(snapshot) {
                continue;
            }
            let manifest = async { chain.manifest(&chain.find(Some(snapshot.version)).await?).await };
            match manifest.await {
                Ok(manifest) if manifest.restores.is_some() => return true,
                Ok(_) => self.pace.ordinary.push(*snapshot),
                // The next refresh asks again.
                Err(error) => tracing::warn!(%error, "cannot tell whether a delayed version is a rollback"),
            }
        }
        false
    }
}
