//! The rules of valid entries, checked before an entry is written and after it is read.

use super::{HoldReason, LogEntry, RolloutState};
use crate::identifiers::{MAX_NUMBER, Version};
use crate::small_message::MessageFault;

/// Returns the first violated rule.
pub(super) fn check(entry: &LogEntry) -> Result<(), MessageFault> {
    check_chain(entry)?;
    check_targets(entry)?;
    check_rollout(entry)?;
    check_snapshots(entry)
}

/// Refuses numbers that no writer reaches by counting.
pub(super) fn check_numbers(entry: &LogEntry) -> Result<(), MessageFault> {
    let counters = [("sequence", entry.sequence.0), ("epoch", entry.epoch.0)];
    let manifests = entry.targets.iter().filter_map(|target| target.manifest).chain(entry.latest);
    let versions = manifests.map(|manifest| ("version", manifest.version.0));
    let lengths = entry.snapshots.iter().map(|snapshot| ("length of a snapshot", snapshot.bytes));
    let mut numbers = counters.into_iter().chain(versions).chain(lengths);
    match numbers.find(|(_, number)| !(1..=MAX_NUMBER).contains(number)) {
        Some((field, found)) => {
            Err(MessageFault::new(field, format!("1 to {MAX_NUMBER}"), found.to_string()))
        }
        None => Ok(()),
    }
}

fn check_chain(entry: &LogEntry) -> Result<(), MessageFault> {
    let Some(before) = entry.sequence.0.checked_sub(1) else {
        return Err(MessageFault::new("sequence", "1 or more", "0"));
    };
    let expected = before.min(LogEntry::RECENT as u64);
    if entry.recent.len() as u64 != expected {
        return Err(MessageFault::new(
            "recent",
            format!("{expected} nonces"),
            entry.recent.len().to_string(),
        ));
    }
    if entry.previous.is_some() != (before > 0) {
        let (expected, found) = if before > 0 { ("a hash", "none") } else { ("none", "a hash") };
        return Err(MessageFault::new("previous", expected, found));
    }
    if entry.epoch.0 == 0 {
        return Err(MessageFault::new("epoch", "1 or more", "0"));
    }
    Ok(())
}

fn check_targets(entry: &LogEntry) -> Result<(), MessageFault> {
    if entry.targets.first().is_none_or(|target| !target.ring.is_empty()) {
        return Err(MessageFault::new("targets", "ring \"\" first", "another ring or none"));
    }
    if !entry.targets.is_sorted_by(|left, right| left.ring < right.ring) {
        return Err(MessageFault::new("targets", "rings in ascending order, each once", "another order"));
    }
    for target in &entry.targets {
        let version = target.version();
        let found = || format!("version {version} for ring \"{}\"", target.ring);
        if target.hold.is_none() && target.manifest != entry.latest {
            let expected = format!("the newest version {} without a hold", entry.latest_version());
            return Err(MessageFault::new("target", expected, found()));
        }
        if version > entry.latest_version() || (version < entry.floor && !version.is_none()) {
            let expected = format!("a version from {} to {}", entry.floor, entry.latest_version());
            return Err(MessageFault::new("target", expected, found()));
        }
    }
    Ok(())
}

fn check_rollout(entry: &LogEntry) -> Result<(), MessageFault> {
    let hold = entry.targets[0].hold.as_ref().map(|hold| hold.reason);
    let state = entry.rollout.as_ref().map(|rollout| rollout.state);
    let agrees = match hold {
        Some(HoldReason::RollingOut) => state == Some(RolloutState::Running),
        Some(HoldReason::Halted) => state == Some(RolloutState::Halted),
        Some(HoldReason::TakenBack) => state == Some(RolloutState::TakenBack),
        _ => entry.active_rollout().is_none(),
    };
    if !agrees {
        return Err(MessageFault::new(
            "rollout",
            format!("the state of the hold {hold:?}"),
            format!("{state:?}"),
        ));
    }
    let Some(rollout) = &entry.rollout else { return Ok(()) };
    let stages = rollout.plan.stages().len();
    if rollout.reached >= stages {
        return Err(MessageFault::new(
            "rollout",
            format!("a stage below {stages}"),
            rollout.reached.to_string(),
        ));
    }
    let oldest = if rollout.is_active() { entry.floor } else { Version::NONE };
    let (before, version, latest) = (rollout.before.version, rollout.version.version, entry.latest_version());
    if ![oldest, before, version, latest].is_sorted() {
        let expected = format!("ascending versions from {oldest} to {latest}");
        return Err(MessageFault::new("rollout", expected, format!("{before} and {version}")));
    }
    Ok(())
}

fn check_snapshots(entry: &LogEntry) -> Result<(), MessageFault> {
    if entry.floor > entry.latest_version() {
        let expected = format!("at most the newest version {}", entry.latest_version());
        return Err(MessageFault::new("floor", expected, entry.floor.to_string()));
    }
    if !entry.snapshots.is_sorted_by(|left, right| left.version < right.version) {
        return Err(MessageFault::new(
            "snapshots",
            "versions in ascending order, each once",
            "another order",
        ));
    }
    let allowed = entry.floor..=entry.latest_version();
    match entry.snapshots.iter().find(|snapshot| !allowed.contains(&snapshot.version)) {
        Some(invalid) => {
            let expected = format!("versions from {} to {}", allowed.start(), allowed.end());
            Err(MessageFault::new("snapshots", expected, invalid.version.to_string()))
        }
        None => Ok(()),
    }
}
