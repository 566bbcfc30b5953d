//! Waits for a state, such as one that contains the caller's own change.

use std::sync::Arc;
use std::time::Duration;

use super::source_position::SourcePosition;
use super::{Consumer, ConsumerError, HoldReason};
use crate::consumer::internals::ConsumerInternals;
use crate::environment::backoff;
use crate::error::{Error, ErrorKind, Result};
use crate::state::State;

/// The first pause is short, because the version is often on its way.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
/// A long wait costs four requests a second.
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// The shortest pause for a dataset in a folder.
const SHORTEST_LOCAL_PAUSE: Duration = Duration::from_millis(2);
/// The pauses for a dataset in a folder lengthen a wait by this fraction of it.
const LOCAL_PAUSES_PER_WAIT: u32 = 256;
/// The limit of [`Consumer::wait_for_position`].
const LONGEST_WAIT: Duration = Duration::from_secs(60);

impl Consumer {
    /// Returns the current state as soon as `is_wanted` accepts it.
    ///
    /// The consumer reads the log several times a second meanwhile, so this is quick without a bus too. Failed refreshes are repeated. There is
    /// no time limit; the future can be dropped at any time.
    ///
    /// # Errors
    /// `Conflict` at once if a pin, a held-back version, or a rollout that is halted or taken back keeps the consumer at a state that is not wanted. A
    /// running rollout is waited for.
    pub async fn wait_until(&self, mut is_wanted: impl FnMut(&State) -> bool) -> Result<Arc<State>> {
        let (clock, mut pauses) = (&self.shared.environment.clock, backoff(FIRST_PAUSE, LONGEST_PAUSE));
        let (began, _unpaced) = (clock.monotonic(), Arc::clone(&self.shared.waiters));
        if self.hold().is_some_and(|hold| hold.reason != HoldReason::RollingOut) && !is_wanted(&self.read()) {
            // The hold may have ended since the last poll.
            let _ = self.refresh_in_background().await;
        }
        loop {
            let refreshed = self.shared.refreshed.notified();
            let (obstacle, state) = (self.obstacle(), self.state());
            if is_wanted(&state) {
                return Ok(state);
            }
            if let Some(reason) = obstacle {
                return Err(ConsumerError::Held { version: state.version(), reason }.into());
            }
            let pause = match self.shared.is_local {
                true => (clock.monotonic().saturating_sub(began) / LOCAL_PAUSES_PER_WAIT)
                    .clamp(SHORTEST_LOCAL_PAUSE, LONGEST_PAUSE),
                false => pauses.next().unwrap_or(LONGEST_PAUSE),
            };
            // Each refresh wakes all waiters, so their number does not multiply the requests.
            tokio::select! {
                biased;
                () = refreshed => (),
                () = clock.sleep(pause) => drop(self.refresh_in_background()),
            }
        }
    }

    /// Returns a state that contains a write to the source of the dataset, as soon as there is one. It waits as [`Consumer::wait_until`], for at most a minute.
    ///
    /// `position` is a token of the key-value store, such as `5f3a91c2:1:42`, or an LSN such as `0/16B3748`. PostgreSQL returns that for
    /// `SELECT pg_logical_emit_message(true, 'hollowcast', '')`; run it after the commit.
    ///
    /// # Errors
    /// - `Invalid` for any other text, for a dataset with another source, and for a token from before a restore.
    /// - `Conflict` at once if the consumer is held before the write, for example by a pin.
    /// - `Unavailable` when the time is over.
    pub async fn wait_for_position(&self, position: &str) -> Result<Arc<State>> {
        self.wait_for_position_within(position, LONGEST_WAIT).await
    }

    /// Runs [`Consumer::wait_for_position`] with another time limit.
    pub async fn wait_for_position_within(&self, position: &str, limit: Duration) -> Result<Arc<State>> {
        let wanted: SourcePosition = position.parse()?;
        let decided = async {
            let _unpaced = Arc::clone(&self.shared.waiters);
            if wanted.is_in(&self.read()).is_err() {
                // The source may have published its first version since the last poll.
                let _ = self.refresh_in_background().await;
                self.settled().await;
            }
            self.wait_until(|state| wanted.is_in(state).unwrap_or(true)).await
        };
        let state = tokio::select! {
            biased;
            state = decided => state?,
            () = self.shared.environment.clock.sleep(limit) => self.state(),
        };
        if wanted.is_in(&state)? {
            return Ok(state);
        }
        let (position, version) = (position.trim(), state.version());
        let facts = format!(
            "position {position} has not arrived within {limit:?}, and the consumer is at version {version}"
        );
        let advice = "check that the producer runs and refuses no version (see its log), and that the position is from its source";
        Err(Error::new(ErrorKind::Unavailable, format!("{facts}; {advice}")))
    }

    /// Refreshes in a task of its own, unless a refresh is running.
    fn refresh_in_background(&self) -> tokio::task::JoinHandle<()> {
        let shared = Arc::clone(&self.shared);
        tokio::spawn(async move {
            if shared.follower.try_lock().is_ok() {
                shared.try_refresh(None).await;
            }
        })
    }

    /// The reason why the consumer does not move to new versions.
    fn obstacle(&self) -> Option<String> {
        if self.pinned().is_some() {
            return Some("this program pinned it; call `Consumer::unpin`".to_owned());
        }
        let hold = self.hold()?;
        let (deed, remedy) = match hold.reason {
            HoldReason::RollingOut => return None,
            HoldReason::Pinned => ("pinned it", "release it with `hollowcast unpin URL VERSION`"),
            HoldReason::HeldBack => {
                ("held a newer version back", "release it with `hollowcast unpin URL VERSION`")
            }
            HoldReason::Halted => ("halted a rollout", "see `hollowcast rollout status`"),
            HoldReason::TakenBack => {
                ("aborted the rollout of a newer version", "see `hollowcast rollout status`")
            }
        };
        let why = if hold.why.is_empty() { String::new() } else { format!(" ({})", hold.why) };
        Some(format!("{} {deed}{why}; {remedy}", hold.by))
    }
}
