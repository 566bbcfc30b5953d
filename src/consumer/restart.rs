//! The start of a consumer whose host has a recorded state (keeps semantics 24).
//!
//! A short job exits soon after its start, and takes its background work with it. So the start itself waits for what
//! the next run must not find undone, but never for a store that is down:
//!
//! 1. It reads the log, for a second at most.
//! 2. If the log names another version, it waits for that version while the download makes progress. It does the same
//!    if the second has only sufficed for a listing that shows another entry, because a slow store would otherwise
//!    keep short jobs at their version forever.
//! 3. It runs the compaction that is due, because the steps of the recorded state would otherwise grow with each run.
//!
//! When a limit ends, the start returns with the state that it has, and the work continues in the background.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::Shared;
use super::following::then_yield;
use crate::format::ManifestReference;
use crate::identifiers::Sequence;
use crate::loader::DueTables;
use crate::state::internals::StateInternals;

/// The longest time for which a restart downloads and compacts.
pub(super) const LONGEST_RESTART: Duration = Duration::from_secs(30);
/// A download has stalled when its requests have brought no byte for this time.
const STALL: Duration = Duration::from_secs(3);
/// The number of looks at a download during [`STALL`].
const LOOKS: u32 = 6;

/// How long a restart waits. Both times count from the beginning of the first refresh.
#[derive(Clone, Copy)]
pub(super) struct RestartLimits {
    pub(super) log: Duration,
    /// The limit for another version. With `None`, the start waits neither for that nor for a compaction.
    pub(super) download: Option<Duration>,
}

impl Shared {
    /// Refreshes the recorded state within `limits`. Returns the rest of the work, which tells whether the refresh has
    /// succeeded.
    pub(super) async fn restart(self: &Arc<Self>, limits: RestartLimits) -> BoxFuture<'static, bool> {
        let clock = &self.environment.clock;
        let (download_ends, compaction_ends) =
            (clock.sleep(limits.download.unwrap_or_default()), clock.sleep(LONGEST_RESTART));
        let (recorded, seen) = {
            let follower = self.follower.lock().await;
            (follower.loaded().expect("there is a recorded state").reference, follower.seen())
        };
        let mut refresh = Arc::clone(self).first_refresh().boxed();
        let mut is_refreshed = tokio::select! {
            biased;
            is_refreshed = &mut refresh => Some(is_refreshed),
            () = clock.sleep(limits.log) => None,
        };
        if is_refreshed.is_none() {
            let mut problem = Some("takes long");
            if limits.download.is_some_and(|limit| limit > limits.log) && self.is_behind(&recorded, seen) {
                tokio::select! {
                    biased;
                    has_moved = &mut refresh => {
                        (is_refreshed, problem) = (Some(has_moved), (!has_moved).then_some("has failed"));
                    }
                    () = self.stall() => problem = Some("has stalled"),
                    () = download_ends => {}
                }
            }
            if let Some(problem) = problem {
                let version = self.state.load().version();
                tracing::warn!(%version, "the first refresh {problem}; serving the recorded version until it succeeds");
            }
        }
        let Some(is_refreshed) = is_refreshed else { return then_yield(refresh).boxed() };
        if is_refreshed && limits.download.is_some() {
            let mut compaction = Arc::clone(self).compact_at_start().boxed();
            tokio::select! {
                biased;
                () = &mut compaction => {}
                // Dropping it could cut off a message to a reader in another process.
                () = compaction_ends => return then_yield(compaction.map(|()| true)).boxed(),
            }
        }
        future::ready(is_refreshed).boxed()
    }

    async fn first_refresh(self: Arc<Self>) -> bool {
        // On a crowded disk, a refresh compacts before it reads the log, which would look like an outage.
        if self.is_crowded(0) {
            self.follower.lock().await.look_at_log().await;
        }
        self.try_refresh(None).await
    }

    /// Tells whether the log names another version than the `recorded` one.
    ///
    /// Until its tail is read, it counts as doing so if a listing has shown another tail than the entry `seen`.
    fn is_behind(&self, recorded: &ManifestReference, seen: Sequence) -> bool {
        let has_moved = match self.entry.load().as_deref() {
            Some(entry) => self.identity.target(entry).manifest.is_some_and(|target| target != *recorded),
            None => self.compactor.loader.dataset().traffic.listed().is_some_and(|tail| tail != seen),
        };
        has_moved && self.pinned.load().is_none()
    }

    /// Waits until the download has stalled. Time without a request, as for checks and indexes, does not count.
    async fn stall(&self) {
        let traffic = &self.compactor.loader.dataset().traffic;
        let (mut before, mut idle_looks) = (traffic.progress(), 0);
        while idle_looks < LOOKS {
            self.environment.clock.sleep(STALL / LOOKS).await;
            let progress = traffic.progress();
            idle_looks = if progress.is_some() && progress == before { idle_looks + 1 } else { 0 };
            before = progress;
        }
    }

    /// The scheduler repeats a compaction that fails here.
    async fn compact_at_start(self: Arc<Self>) {
        let thresholds = self.compactor.thresholds_for(&self.state.load());
        // The state of a consumer that has pinned itself is not recorded.
        let is_recorded = self.pinned.load().is_none();
        if is_recorded
            && self.state.load().is_compaction_due_at_start(&thresholds)
            && self.state.load().is_intact()
        {
            let _turn = self.compactor.turn.lock().await;
            if let Err(error) = self.compact_with_room(DueTables::AtStart(thresholds)).await {
                tracing::info!(%error, "the state is compacted later");
            }
        }
    }
}
