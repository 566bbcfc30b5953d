//! Holds of readers, as the log tells them.

use std::collections::BTreeSet;

use hollowcast::internal::log::{self, LogEntry, Target};

use super::answers::{Event, EventKind, Hold, HoldReason, Rollout, Time};

impl HoldReason {
    /// Returns the words for people.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Pinned => "pinned",
            Self::HeldBack => "held back",
            Self::RollingOut => "rolling out",
            Self::Halted => "halted",
            Self::TakenBack => "aborted",
        }
    }

    pub(crate) fn is_of_rollout(self) -> bool {
        !matches!(self, Self::Pinned | Self::HeldBack)
    }
}

/// Returns the hold of a ring, if there is one.
pub(super) fn hold_of(target: &Target) -> Option<Hold> {
    let hold = target.hold.as_ref()?;
    Some(Hold {
        ring: target.ring.clone(),
        version: target.version().0,
        by: hold.by.clone(),
        why: hold.why.clone(),
        reason: match hold.reason {
            log::HoldReason::Pinned => HoldReason::Pinned,
            log::HoldReason::HeldBack => HoldReason::HeldBack,
            log::HoldReason::RollingOut => HoldReason::RollingOut,
            log::HoldReason::Halted => HoldReason::Halted,
            log::HoldReason::TakenBack => HoldReason::TakenBack,
        },
        is_held_back: hold.reason == log::HoldReason::HeldBack,
    })
}

/// Returns the holds and rollouts that began, changed or ended with each of the entries, which are in the order of the log.
pub(super) fn events(entries: &[LogEntry]) -> Vec<Event> {
    entries.windows(2).flat_map(|pair| events_between(&pair[0], &pair[1])).collect()
}

fn events_between(before: &LogEntry, after: &LogEntry) -> Vec<Event> {
    let rings: BTreeSet<&str> =
        before.targets.iter().chain(&after.targets).map(|target| target.ring.as_str()).collect();
    let events = rings.into_iter().filter_map(|ring| {
        let own = |entry: &LogEntry| entry.targets.iter().find(|target| target.ring == ring).cloned();
        let hold = |entry: &LogEntry| {
            own(entry).as_ref().and_then(hold_of).filter(|hold| !hold.reason.is_of_rollout())
        };
        let what = match (hold(before), hold(after)) {
            (before, Some(hold)) if before.as_ref() != Some(&hold) => EventKind::Held { hold, until: None },
            (Some(_), None) => EventKind::Released {
                ring: ring.to_owned(),
                version: after.target(ring).version().0,
                by: after.writer.clone(),
            },
            _ => return None,
        };
        Some(Event { at: Time::from(after.at), what })
    });
    events.chain(rollout_between(before, after)).collect()
}

fn rollout_between(before: &LogEntry, after: &LogEntry) -> Option<Event> {
    let [earlier, rollout] = [before, after].map(|entry| entry.rollout.as_ref().map(Rollout::from));
    let rollout = rollout.filter(|rollout| Some(rollout) != earlier.as_ref())?;
    Some(Event { at: after.at.into(), what: EventKind::Rollout(rollout) })
}

/// Adds the end of each hold to `events`, which are in the order of time.
pub(super) fn add_ends(events: &mut [Event]) {
    for index in 0..events.len() {
        let (earlier, later) = events.split_at_mut(index + 1);
        if let EventKind::Held { hold, until } = &mut earlier[index].what {
            *until = later.iter().find(|event| ring_of(event) == Some(&hold.ring)).map(|event| event.at);
        }
    }
}

fn ring_of(event: &Event) -> Option<&String> {
    match &event.what {
        EventKind::Held { hold, .. } => Some(&hold.ring),
        EventKind::Released { ring, .. } => Some(ring),
        EventKind::Published(_) | EventKind::Rollout(_) | EventKind::Refused(_) => None,
    }
}
