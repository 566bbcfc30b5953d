//! Retention raises the floor.

use super::{Operation, tail_of};
use crate::identifiers::{DatasetId, Nonce, Version};
use crate::log::entry::{EntryKind, LogEntry};
use crate::log::error::LogError;

/// Raises the floor. Versions below it may be deleted as soon as the entry is in the log (rule R6).
///
/// The floor is a version with a snapshot that is not newer than any target, so each kept version can be reached by deltas.
#[derive(Clone, Debug)]
pub(crate) struct RaiseFloor {
    /// The dataset.
    pub dataset: DatasetId,
    /// The oldest version to keep. The new floor may be an older one.
    pub keep_from: Version,
}

impl RaiseFloor {
    /// Returns the new floor, or that of `tail` if it cannot be raised.
    #[must_use]
    pub(crate) fn allowed(&self, tail: &LogEntry) -> Version {
        let needed = tail.oldest_needed().min(self.keep_from);
        let snapshots = tail.snapshots.iter().map(|snapshot| snapshot.version);
        let highest = snapshots.filter(|version| *version <= needed).max();
        // A floor at version 1 would not allow any deletion.
        highest.filter(|floor| *floor > tail.floor.max(Version(1))).unwrap_or(tail.floor)
    }
}

impl Operation for RaiseFloor {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        let floor = self.allowed(tail);
        if floor == tail.floor {
            return Ok(None);
        }
        let mut snapshots = tail.snapshots.clone();
        snapshots.retain(|snapshot| snapshot.version >= floor);
        let mut rollout = tail.rollout.clone();
        // The objection of a consumer can quote records, and every later entry would repeat it.
        if let Some(ended) = rollout.as_mut().filter(|rollout| rollout.version.version < floor) {
            ended.why.clear();
        }
        Ok(Some(LogEntry { kind: EntryKind::Floor, floor, snapshots, rollout, ..tail.clone() }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::entry::tests::{entry, manifest, nonce};
    use crate::log::entry::{SnapshotReference, Target};

    fn raise(keep_from: u64) -> RaiseFloor {
        RaiseFloor { dataset: entry().dataset, keep_from: Version(keep_from) }
    }

    fn snapshot(version: u64) -> SnapshotReference {
        SnapshotReference { version: Version(version), ..entry().snapshots[0] }
    }

    /// An entry with versions 10 to 90, these snapshots, and the newest version and these as targets.
    fn tail(snapshots: &[u64], targets: &[u64]) -> LogEntry {
        let newest = Target { ring: String::new(), manifest: Some(manifest(90)), hold: None };
        let ring = |(number, version): (usize, &u64)| Target {
            ring: format!("ring {number}"),
            manifest: (*version > 0).then(|| manifest(*version)),
            ..entry().targets[1].clone()
        };
        LogEntry {
            latest: Some(manifest(90)),
            targets: [newest].into_iter().chain(targets.iter().enumerate().map(ring)).collect(),
            snapshots: snapshots.iter().map(|version| snapshot(*version)).collect(),
            floor: Version(10),
            ..entry()
        }
    }

    fn floor(tail: &LogEntry, keep_from: u64) -> Option<u64> {
        raise(keep_from).apply(Some(tail), nonce(5)).unwrap().map(|next| next.floor.0)
    }

    #[test]
    fn the_floor_is_the_last_snapshot_before_all_needed_versions_r6() {
        let snapshots = [10, 30, 50, 70];
        for (targets, keep_from, expected) in [
            (&[][..], 80, Some(70)),
            (&[], 70, Some(70)),
            (&[], 69, Some(50)),
            (&[], u64::MAX, Some(70)),
            (&[], 29, None),
            (&[55], 80, Some(50)),
            (&[55, 30], 80, Some(30)),
            (&[29], 80, None),
            (&[0], 80, None),
        ] {
            let found = floor(&tail(&snapshots, targets), keep_from);
            assert_eq!(found, expected, "targets {targets:?}, kept from {keep_from}");
        }
        assert_eq!(floor(&tail(&[], &[]), 80), None, "without a snapshot");
        let young = LogEntry { floor: Version::NONE, ..tail(&[1, 30], &[]) };
        assert_eq!((floor(&young, 29), floor(&young, 30)), (None, Some(30)));
    }

    #[test]
    fn the_floor_never_falls_and_nothing_else_changes_r1_r6() {
        let tail = tail(&[10, 30, 50], &[55]);
        let next = raise(40).apply(Some(&tail), nonce(5)).unwrap().unwrap();
        let expected = LogEntry {
            kind: EntryKind::Floor,
            floor: Version(30),
            snapshots: vec![snapshot(30), snapshot(50)],
            ..tail.clone()
        };
        assert_eq!(next, expected);
        assert_eq!(raise(20).apply(Some(&next), nonce(6)).unwrap(), None);
        assert!(next.encode().is_ok());
    }
}
