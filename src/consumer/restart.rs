//! The start of a consumer whose host has a recorded state (keeps semantics 24).
//!
//! A short job exits soon after its start, and takes its background work with it. So the start itself waits for what
//! the next run must not find undone, but never for a store that is down:
//!
//! 1. It refreshes, for as long as the store makes progress. A slow store would otherwise keep short jobs at their
//!    version forever.
//! 2. It runs the compaction that is due, because the steps of the recorded state would otherwise grow with each run.
//!
//! One limit covers both. When it ends, the start returns with the state that it has, and the work continues in the
//! background.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::Shared;
use super::following::then_yield;
use crate::loader::DueTables;
use crate::state::internals::StateInternals;
use crate::workers;

/// The longest time for which a restart downloads and compacts.
pub(super) const LONGEST_RESTART: Duration = Duration::from_secs(30);
/// A refresh has stalled when its requests have brought no byte for this time.
const STALL: Duration = Duration::from_secs(5);
/// The number of looks at a refresh during [`STALL`].
const LOOKS: u32 = 25;

/// How long a restart waits.
#[derive(Clone, Copy)]
pub(super) struct RestartLimits {
    pub(super) longest: Duration,
    /// Whether it also waits for a compaction.
    pub(super) compacts: bool,
}

impl Shared {
    /// Refreshes the recorded state within `limits`. Returns the rest of the work, which tells whether the refresh has
    /// succeeded.
    pub(super) async fn restart(self: &Arc<Self>, limits: RestartLimits) -> BoxFuture<'static, bool> {
        let mut deadline = self.environment.clock.sleep(limits.longest);
        let mut refresh = workers::awaited(Arc::clone(self).first_refresh()).boxed();
        let ended = tokio::select! {
            biased;
            is_refreshed = &mut refresh => Ok(is_refreshed),
            problem = self.stall() => Err(problem),
            () = &mut deadline => Err("takes long"),
        };
        let is_refreshed = match ended {
            Ok(is_refreshed) => is_refreshed,
            Err(problem) => {
                let version = self.state.load().version();
                tracing::warn!(%version, "the first refresh {problem}; serving the recorded version until it succeeds");
                return then_yield(refresh).boxed();
            }
        };
        if is_refreshed && limits.compacts {
            let mut compaction = workers::awaited(Arc::clone(self).compact_at_start()).boxed();
            tokio::select! {
                biased;
                () = &mut compaction => {}
                // Dropping it could cut off a message to a reader in another process.
                () = deadline => return then_yield(compaction.map(|()| true)).boxed(),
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

    /// Waits until the refresh has stalled, and says how. Time without a request, as for checks and indexes, does not count.
    async fn stall(&self) -> &'static str {
        let traffic = &self.compactor.loader.dataset().traffic;
        let (mut before, mut idle_looks) = (traffic.progress(), 0);
        while idle_looks < LOOKS {
            self.environment.clock.sleep(STALL / LOOKS).await;
            if traffic.is_refused() {
                return "cannot connect to the store";
            }
            let progress = traffic.progress();
            idle_looks = if progress.is_some() && progress == before { idle_looks + 1 } else { 0 };
            before = progress;
        }
        "has stalled"
    }

    /// The scheduler repeats a compaction that fails here.
    async fn compact_at_start(self: Arc<Self>) {
        self.purge_at_start().boxed().await;
        let thresholds = self.compactor.thresholds_for(&self.state.load());
        // A pinned version gains no steps.
        let follows_log = self.pinned.load().is_none();
        if follows_log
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
