//! A producer commits a version.

use super::claim::fenced;
use super::thinning::with_snapshot;
use super::{Operation, RollbackHold};
use crate::identifiers::{Epoch, Nonce, Version};
use crate::log::entry::{
    EntryKind, Hold, HoldReason, LogEntry, ManifestReference, Rollout, SnapshotReference,
};
use crate::log::error::LogError;
use crate::log::plan::Staging;

/// Makes a version the newest one (rule R3). Rings without a hold move to it, unless it is held back or begins a rollout (rule R8).
#[derive(Clone, Debug)]
pub struct Commit {
    /// The epoch of the producer.
    pub epoch: Epoch,
    /// The nonce of the producer's claim.
    pub holder: Nonce,
    /// The version that the new one is based on; `None` for the first version.
    pub parent: Option<ManifestReference>,
    /// The new version. Its manifest and blobs are in the store already.
    pub manifest: ManifestReference,
    /// The snapshot of the new version, if it has one.
    pub snapshot: Option<SnapshotReference>,
    /// Holds the new version back: all rings without a hold get this one and stay where they are.
    pub hold_back: Option<Hold>,
    /// How the version reaches the rings, unless it is held back.
    pub staging: Staging,
    /// The hold with which the version ends, if it is a rollback.
    pub rollback: Option<RollbackHold>,
}

impl Operation for Commit {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let version = self.manifest.version;
        let parent = self.parent.map_or(Version::NONE, |parent| parent.version);
        assert_eq!(version, parent.next(), "versions have no gaps");
        assert!(
            self.snapshot.is_none_or(|snapshot| snapshot.version == version),
            "a snapshot of this version"
        );
        let tail = tail.ok_or(LogError::NoDataset)?;
        if tail.latest == Some(self.manifest) {
            return Ok(None);
        }
        if (tail.epoch, tail.holder) != (self.epoch, self.holder) {
            return Err(fenced(self.epoch, tail));
        }
        if tail.latest != self.parent {
            return Err(tail.conflict_with(parent));
        }
        Ok(Some(self.next(tail)))
    }
}

impl Commit {
    fn next(&self, tail: &LogEntry) -> LogEntry {
        let mut next = LogEntry { kind: EntryKind::Commit, latest: Some(self.manifest), ..tail.clone() };
        match &self.hold_back {
            Some(hold) => hold_back(&mut next, hold),
            None if self.rollback.is_none() => self.release(&mut next),
            None => {}
        }
        if let Some(rollback) = &self.rollback {
            rollback.place(&mut next);
        }
        match self.snapshot {
            Some(snapshot) => with_snapshot(next, snapshot),
            None => next,
        }
    }

    fn release(&self, next: &mut LogEntry) {
        use HoldReason::{Halted, RollingOut, TakenBack};
        let (has_tries, holds_back) = match &next.rollout {
            Some(last) => (last.taken_back < Rollout::TRIES, last.holds_back),
            None => (true, false),
        };
        let may_retry = has_tries && !holds_back;
        match (next.common_hold(), &self.staging) {
            (None, Staging::ByPolicy) if next.policy.is_some() => next.begin(next.policy.clone()),
            (None, Staging::Plan(plan)) => next.begin(Some(plan.clone())),
            (Some(TakenBack), Staging::Plan(plan)) if may_retry => next.begin(Some(plan.clone())),
            (Some(TakenBack), Staging::ByPolicy) if may_retry => next.begin(next.next_plan()),
            (Some(RollingOut | Halted), Staging::Now) if !holds_back => next.gather(next.latest, None),
            _ => {}
        }
        for target in next.targets.iter_mut().filter(|target| target.hold.is_none()) {
            target.manifest = next.latest;
        }
    }
}

fn hold_back(next: &mut LogEntry, hold: &Hold) {
    if next.common_hold().is_some_and(HoldReason::is_of_rollout)
        && let Some(rollout) = &mut next.rollout
    {
        rollout.holds_back = true;
    }
    for target in &mut next.targets {
        target.hold.get_or_insert_with(|| hold.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::identifiers::{Attempt, ContentHash};
    use crate::log::entry::tests::{entry, manifest, nonce};

    fn commit(tail: &LogEntry) -> Commit {
        Commit {
            epoch: tail.epoch,
            holder: tail.holder,
            parent: tail.latest,
            manifest: manifest(tail.latest_version().0 + 1),
            snapshot: None,
            hold_back: None,
            staging: Staging::ByPolicy,
            rollback: None,
        }
    }

    fn applied(commit: &Commit, tail: &LogEntry) -> LogEntry {
        commit.apply(Some(tail), nonce(5)).unwrap().unwrap()
    }

    fn refusal(commit: &Commit, tail: &LogEntry) -> ErrorKind {
        commit.apply(Some(tail), nonce(5)).unwrap_err().kind()
    }

    #[test]
    fn a_commit_moves_the_newest_version_and_rings_without_a_hold_r1_r8() {
        let tail = entry();
        let commit = commit(&tail);
        let mut expected =
            LogEntry { kind: EntryKind::Commit, latest: Some(commit.manifest), ..tail.clone() };
        expected.targets[0].manifest = Some(commit.manifest);
        assert!(tail.targets[1..].iter().all(|target| target.hold.is_some()), "the example has held rings");
        assert_eq!(applied(&commit, &tail), expected);
    }

    #[test]
    fn a_commit_that_is_held_back_holds_rings_where_they_are_r8() {
        let tail = entry();
        let hold = Hold { reason: HoldReason::HeldBack, by: "etl".to_owned(), why: "look first".to_owned() };
        let commit = Commit { hold_back: Some(hold.clone()), ..commit(&tail) };
        let mut expected =
            LogEntry { kind: EntryKind::Commit, latest: Some(commit.manifest), ..tail.clone() };
        expected.targets[0].hold = Some(hold);
        assert_eq!(applied(&commit, &tail), expected);
    }

    #[test]
    fn a_commit_adds_its_snapshot() {
        let tail = entry();
        let snapshot = SnapshotReference {
            version: tail.latest_version().next(),
            attempt: Attempt(1),
            hash: ContentHash([3; 16]),
            bytes: 9,
            begins: false,
        };
        let next = applied(&Commit { snapshot: Some(snapshot), ..commit(&tail) }, &tail);
        assert_eq!(next.snapshots.split_last(), Some((&snapshot, &tail.snapshots[..])));
    }

    #[test]
    fn a_producer_of_another_epoch_or_claim_is_fenced_r3() {
        let tail = entry();
        for (epoch, holder) in [
            (Epoch(tail.epoch.0 - 1), tail.holder),
            (Epoch(tail.epoch.0 + 1), tail.holder),
            (tail.epoch, nonce(99)),
        ] {
            let commit = Commit { epoch, holder, ..commit(&tail) };
            assert_eq!(refusal(&commit, &tail), ErrorKind::Fenced);
        }
    }

    #[test]
    fn a_version_with_another_parent_is_a_conflict_r3() {
        let tail = entry();
        let same_number = ManifestReference { attempt: Attempt(99), ..tail.latest.expect("has versions") };
        let older = manifest(tail.latest_version().0 - 1);
        for parent in [Some(same_number), Some(older), None] {
            let version = parent.map_or(1, |parent| parent.version.0 + 1);
            let attempted = ManifestReference { attempt: Attempt(77), ..manifest(version) };
            let commit = Commit { parent, manifest: attempted, ..commit(&tail) };
            assert_eq!(refusal(&commit, &tail), ErrorKind::Conflict);
        }
    }

    /// Even if another producer owns the dataset by now.
    #[test]
    fn a_committed_version_is_not_committed_again() {
        let tail = entry();
        let commit = commit(&tail);
        let mut next = applied(&commit, &tail);
        assert_eq!(commit.apply(Some(&next), nonce(6)).unwrap(), None);
        next.epoch = Epoch(next.epoch.0 + 1);
        assert_eq!(commit.apply(Some(&next), nonce(6)).unwrap(), None);
    }
}
