//! Tells whether a replica is fit to answer reads and to lead.

use std::time::Duration;

use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::{Error, Result};
use tokio::time::Instant;

use super::Replica;

/// A replica is stuck if it has work, and makes no progress for this long.
const STUCK_AFTER: Duration = Duration::from_secs(10);

/// Measures how long a replica has been behind without any progress.
#[derive(Default)]
pub(super) struct Stall {
    committed: u64,
    /// The applied entry, and since when the replica is known to lack the next.
    waiting: Option<(u64, Instant)>,
}

impl Stall {
    fn observe(&mut self, committed: u64, applied: u64) {
        self.committed = self.committed.max(committed);
        self.waiting.take_if(|(entry, _)| *entry != applied);
        if applied < self.committed {
            self.waiting.get_or_insert_with(|| (applied, Instant::now()));
        }
    }

    fn duration(&self, applied: u64) -> Duration {
        self.waiting
            .filter(|(entry, _)| *entry == applied)
            .map_or(Duration::ZERO, |(_, since)| since.elapsed())
    }
}

impl Replica {
    /// Notes that the group has committed an entry.
    pub(crate) fn note_committed(&self, entry: u64) {
        self.stall.lock().observe(entry, self.machine.applied_entry());
    }

    /// Notes a part of a snapshot, which is progress although no entry is applied.
    pub(crate) fn note_snapshot_part(&self) {
        self.stall.lock().waiting = None;
    }

    /// Says why the replica is damaged or stuck, in words that follow its name.
    pub(crate) fn problem(&self) -> Option<String> {
        if let Some(reason) = self.machine.damage() {
            return Some(format!("is damaged: its tables cannot be read ({reason})"));
        }
        let sync_wait = self.log.sync_wait();
        if sync_wait > STUCK_AFTER {
            return Some(format!(
                "is stuck: a sync of its disk has been running for {} s",
                sync_wait.as_secs()
            ));
        }
        let stall = self.stall.lock().duration(self.machine.applied_entry());
        (stall > STUCK_AFTER)
            .then(|| format!("is stuck: it is behind, and has applied nothing for {} s", stall.as_secs()))
    }

    /// Fails if the replica knows that its values are outdated, so that the client asks another one.
    pub(crate) fn require_readable(&self) -> Result<()> {
        let is_stalled = || self.stall.lock().duration(self.machine.applied_entry()) > STUCK_AFTER;
        let reason = if !self.machine.is_voter() {
            "is new, and does not vote yet"
        // Without a majority, there may be no better replica.
        } else if self.has_majority() && (self.is_catching_up() || is_stalled()) {
            "is catching up"
        } else {
            return Ok(());
        };
        Err(Error::unavailable(format!("the replica of {} {reason}", group_name(self.group))))
    }

    /// The reason why this replica could not stand in for another one.
    pub(crate) fn obstacle(&self) -> Option<String> {
        let reason = if let Some(problem) = self.problem() {
            problem
        } else if self.catch_up_to.get().is_none() || !self.has_majority() {
            "has no contact with a majority".to_owned()
        } else if self.is_catching_up() {
            "is catching up".to_owned()
        } else {
            return None;
        };
        Some(format!("the replica of {} {reason}", group_name(self.group)))
    }

    /// Tells whether the replica lacks entries that were committed before its start.
    fn is_catching_up(&self) -> bool {
        self.catch_up_to.get().is_some_and(|goal| self.machine.applied_entry() < *goal)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_time_behind_and_without_progress_counts() {
        let mut stall = Stall::default();
        for (committed, applied, seconds) in [(5, 5, 0), (6, 5, 1), (9, 5, 2), (9, 6, 1), (9, 9, 0)] {
            stall.observe(committed, applied);
            tokio::time::advance(Duration::from_secs(1)).await;
            assert_eq!(stall.duration(applied).as_secs(), seconds, "{applied} of {committed}");
        }
    }
}
