//! The first state of a consumer: the one that its host has recorded, or else one from the store.

use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::start::{FIRST_RETRY, LONGEST_RETRY};
use super::{SHORTEST_REFRESH, Wait};
use crate::announce::AnnouncementWatcher;
use crate::consumer::follower::Follower;
use crate::environment::{Environment, backoff};
use crate::error::{ErrorKind, Result};
use crate::keys::TrustError;
use crate::log::LogError;

/// How long a start tries to get a first state.
#[derive(Clone, Copy)]
pub(super) struct FirstLimit {
    /// On the monotonic clock.
    deadline: Option<Duration>,
    /// Whether the deadline also ends a running refresh.
    ends_refresh: bool,
}

impl FirstLimit {
    pub(super) fn new(wait: Wait, begun: Duration, waits_for_download: bool) -> Self {
        let longest = match wait {
            Wait::Forever => Duration::MAX,
            Wait::AtMost(longest) => longest,
            Wait::Never => Duration::ZERO,
        };
        let deadline = begun.checked_add(longest).filter(|_| longest != Duration::MAX);
        Self { deadline, ends_refresh: !longest.is_zero() && !waits_for_download }
    }

    fn left(self, environment: &Environment) -> Option<Duration> {
        self.deadline.map(|deadline| deadline.saturating_sub(environment.clock.monotonic()))
    }

    /// Waits until running work has to end.
    fn end(self, environment: &Environment) -> BoxFuture<'static, ()> {
        match self.left(environment).filter(|_| self.ends_refresh) {
            Some(left) => environment.clock.sleep(left.max(SHORTEST_REFRESH)),
            None => future::pending().boxed(),
        }
    }
}

/// Loads the recorded state, if the host has one. Fails only if the time ends during its indexes or tests.
pub(super) async fn recorded_state(
    follower: &mut Follower,
    limit: FirstLimit,
    environment: &Environment,
) -> Result<()> {
    let time_is_over = limit.end(environment);
    let ended = tokio::select! {
        biased;
        resumed = follower.warm_start() => Some(resumed),
        () = time_is_over => None,
    };
    match ended {
        Some(Err(error)) => {
            tracing::warn!(%error, "the recorded state cannot be used; starting from the store");
        }
        None if !follower.has_state() => {
            let failed = Err(follower.start_takes_too_long());
            follower.conclude(&failed).await;
            return failed.map(drop);
        }
        _ => {}
    }
    Ok(())
}

/// Refreshes until there is a state. Returns whether it is a recorded one after all.
pub(super) async fn first_state(
    follower: &mut Follower,
    watcher: &mut dyn AnnouncementWatcher,
    limit: FirstLimit,
    environment: &Environment,
) -> Result<bool> {
    let (mut pauses, mut is_first_try) = (backoff(FIRST_RETRY, LONGEST_RETRY), true);
    loop {
        let time_is_over = limit.end(environment);
        let ended = tokio::select! {
            biased;
            refreshed = follower.refresh(false) => Some(refreshed),
            () = time_is_over => None,
        };
        let refreshed = ended.unwrap_or_else(|| Err(follower.start_takes_too_long()));
        follower.conclude(&refreshed).await;
        let Err(error) = refreshed else { return Ok(false) };
        if std::mem::take(&mut is_first_try) && follower.start_despite_deaths().boxed().await {
            return Ok(true);
        }
        let is_no_version = match error.downcast_ref() {
            // A cache may not have the pinned version yet.
            Some(LogError::NoVersion { version, latest, .. }) => !follower.is_web() || version < latest,
            _ => matches!(error.downcast_ref(), Some(TrustError::BeforeSigning { .. })),
        };
        let is_transient = match error.kind() {
            ErrorKind::NotFound | ErrorKind::Unavailable => !is_no_version,
            // A proxy may have cut a file, or answered with an error under the status 200.
            ErrorKind::Corrupt => follower.is_web(),
            _ => false,
        };
        let left = limit.left(environment);
        if !is_transient || left.is_some_and(|left| left.is_zero()) {
            return Err(error);
        }
        let pause =
            environment.jitter(pauses.next().unwrap_or(LONGEST_RETRY)).min(left.unwrap_or(Duration::MAX));
        let announcement = tokio::select! {
            biased;
            announcement = watcher.next() => announcement,
            () = environment.clock.sleep(pause) => None,
        };
        if let Some(announcement) = announcement {
            follower.expect(&announcement);
        }
    }
}
