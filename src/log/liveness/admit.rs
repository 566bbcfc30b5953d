//! Decides whether a producer may claim a dataset that has an owner.

use std::time::{Duration, SystemTime};

use super::heartbeat::Heartbeat;
use super::process::ProcessIdentity;
use super::{HEARTBEAT_TIMEOUT, HEARTBEAT_WATCH, ended};
use crate::identifiers::Nonce;
use crate::log::entry::{EntryKind, LogEntry};
use crate::log::error::LogError;
use crate::log::tail::Tail;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The time between two observations of log and heartbeat. A takeover follows within this time.
const OBSERVATION_INTERVAL: Duration = Duration::from_secs(1);

/// Decides what a new producer does if the dataset has a live owner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TakeoverPolicy {
    /// Fails with [`ErrorKind::Conflict`](crate::ErrorKind).
    #[default]
    Refuse,
    /// Waits until the owner is gone. Fails like `Refuse` after the given time, if there is one.
    Wait(Option<Duration>),
    /// Takes over at once.
    TakeOver,
}

/// Waits until the dataset may be claimed, as described in [`super`]. Returns the holder to fence, or `None` if there is no log yet.
///
/// # Errors
/// [`LogError::Live`] if the owner is alive and `policy` does not allow to wait or take over.
pub(in crate::log) async fn admit(
    tail: &mut Tail,
    policy: TakeoverPolicy,
) -> Result<Option<Nonce>, LogError> {
    let dataset = tail.dataset().clone();
    let clock = &dataset.environment().clock;
    let own_process = ProcessIdentity::own();
    let started = clock.monotonic();
    let (mut observed, mut unchanged_since) = (None, started);
    loop {
        let (found, heartbeat) = tokio::join!(tail.find(), Heartbeat::find(&dataset));
        let Some(entry) = found?.map(|found| found.entry.clone()) else { return Ok(None) };
        if policy == TakeoverPolicy::TakeOver || ended::contains(entry.holder) {
            return Ok(Some(entry.holder));
        }
        let heartbeat = match heartbeat? {
            Some(heartbeat) if heartbeat.holder == entry.holder => Some(heartbeat),
            // The owner may have written its first one after the request.
            _ => Heartbeat::find(&dataset).await?,
        };
        let now = clock.monotonic();
        let observation = Some((entry.sequence, heartbeat.clone()));
        let has_changed = observed.is_some() && observed != observation;
        if observed != observation {
            (observed, unchanged_since) = (observation, now);
        }
        let heartbeat = heartbeat.filter(|heartbeat| heartbeat.holder == entry.holder);
        let has_ended = heartbeat.as_ref().is_some_and(|heartbeat| heartbeat.process.has_ended(&own_process));
        let owner = owner_state(&entry, heartbeat.as_ref(), has_ended, clock.now());
        let (patience, gives_up) = match policy {
            TakeoverPolicy::Wait(limit) => {
                (HEARTBEAT_TIMEOUT, limit.is_some_and(|limit| now.saturating_sub(started) >= limit))
            }
            _ => (HEARTBEAT_WATCH, owner == OwnerState::Alive || has_changed),
        };
        if owner == OwnerState::Gone || now.saturating_sub(unchanged_since) >= patience {
            return Ok(Some(entry.holder));
        }
        if gives_up {
            return Err(live(&entry, heartbeat.as_ref(), clock.now()));
        }
        clock.sleep(OBSERVATION_INTERVAL).await;
    }
}

/// Returns the tail of the log if the dataset has a live owner.
pub(crate) async fn tail_if_owned(dataset: &Dataset) -> Result<Option<LogEntry>, LogError> {
    let mut tail = Tail::new(dataset.clone());
    match admit(&mut tail, TakeoverPolicy::Refuse).await {
        Err(LogError::Live { .. }) => Ok(tail.known().map(|known| known.entry.clone())),
        admitted => admitted.map(|_| None),
    }
}

#[derive(Debug, PartialEq, Eq)]
enum OwnerState {
    Gone,
    Alive,
    /// Only a change of log or heartbeat can show that the owner is alive.
    Unclear,
}

/// Judges the owner of the dataset by the tail of the log and its own last heartbeat.
fn owner_state(
    tail: &LogEntry,
    heartbeat: Option<&Heartbeat>,
    has_ended: bool,
    now: SystemTime,
) -> OwnerState {
    let Some(heartbeat) = heartbeat else {
        let is_starting = tail.kind == EntryKind::Claim && difference(tail.at, now) <= HEARTBEAT_TIMEOUT;
        return if is_starting { OwnerState::Alive } else { OwnerState::Gone };
    };
    if heartbeat.stopped || has_ended {
        OwnerState::Gone
    } else if difference(heartbeat.at, now) <= HEARTBEAT_TIMEOUT {
        OwnerState::Alive
    } else {
        OwnerState::Unclear
    }
}

fn live(tail: &LogEntry, heartbeat: Option<&Heartbeat>, now: SystemTime) -> LogError {
    match heartbeat {
        Some(Heartbeat { process, at, .. }) => LogError::Live {
            owner: format!("process {} on {}", process.id, process.host),
            seen_ago: difference(*at, now),
        },
        None => LogError::Live { owner: tail.writer.clone(), seen_ago: difference(tail.at, now) },
    }
}

/// The difference of two times. Either can be the later one, because the clocks of two hosts differ.
fn difference(left: SystemTime, right: SystemTime) -> Duration {
    right.duration_since(left).unwrap_or_else(|later| later.duration())
}

#[cfg(test)]
mod tests {
    use super::super::heartbeat::tests::heartbeat;
    use super::*;
    use crate::log::entry::tests::entry;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn the_heartbeat_shows_whether_the_owner_is_alive() {
        let running = Heartbeat { stopped: false, ..heartbeat() };
        let at = running.at;
        for (heartbeat, has_ended, now, expected) in [
            (&running, false, at, OwnerState::Alive),
            (&running, false, at + HEARTBEAT_TIMEOUT, OwnerState::Alive),
            (&running, false, at + HEARTBEAT_TIMEOUT + SECOND, OwnerState::Unclear),
            (&running, false, at - HEARTBEAT_TIMEOUT, OwnerState::Alive),
            (&running, false, at - HEARTBEAT_TIMEOUT - SECOND, OwnerState::Unclear),
            (&running, true, at, OwnerState::Gone),
            (&heartbeat(), false, at, OwnerState::Gone),
        ] {
            let found = owner_state(&entry(), Some(heartbeat), has_ended, now);
            assert_eq!(found, expected, "{heartbeat:?}, ended: {has_ended}, at {now:?}");
        }
    }

    #[test]
    fn an_owner_without_a_heartbeat_is_alive_only_after_a_recent_claim() {
        let at = entry().at;
        let state = |kind, now| owner_state(&LogEntry { kind, ..entry() }, None, false, now);
        assert_eq!(state(EntryKind::Claim, at + HEARTBEAT_TIMEOUT), OwnerState::Alive);
        assert_eq!(state(EntryKind::Claim, at + HEARTBEAT_TIMEOUT + SECOND), OwnerState::Gone);
        assert_eq!(state(EntryKind::Commit, at), OwnerState::Gone);
    }
}
