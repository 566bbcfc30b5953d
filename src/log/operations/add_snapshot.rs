//! A snapshot is added to a version after its commit.

use super::thinning::with_snapshot;
use super::{Operation, check_kept, tail_of};
use crate::identifiers::{DatasetId, Nonce};
use crate::log::entry::{EntryKind, LogEntry, SnapshotReference};
use crate::log::error::LogError;

/// Adds a snapshot of a kept version to the log, unless the version has one. Any process may do so; versions and targets do not change.
#[derive(Clone, Debug)]
pub struct AddSnapshot {
    /// The dataset.
    pub dataset: DatasetId,
    /// The snapshot. Its blob is in the store already.
    pub snapshot: SnapshotReference,
    /// The snapshot of the same version that it replaces, because that blob has been deleted.
    pub replaces: Option<SnapshotReference>,
}

impl Operation for AddSnapshot {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        check_kept(self.snapshot.version, tail)?;
        let known = tail.snapshots.iter().find(|known| known.version == self.snapshot.version);
        if known.is_some_and(|known| Some(*known) != self.replaces) {
            return Ok(None);
        }
        let next = LogEntry { kind: EntryKind::Snapshot, ..tail.clone() };
        Ok(Some(with_snapshot(next, self.snapshot)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::identifiers::{Attempt, ContentHash, Version};
    use crate::log::entry::Target;
    use crate::log::entry::tests::{entry, manifest, nonce};

    fn add(version: u64) -> AddSnapshot {
        let snapshot = SnapshotReference {
            version: Version(version),
            attempt: Attempt(70),
            hash: ContentHash([8; 16]),
            bytes: 7,
            begins: false,
        };
        AddSnapshot { dataset: entry().dataset, snapshot, replaces: None }
    }

    /// The example has versions 5 to 9.
    #[test]
    fn only_the_snapshots_change_r1() {
        let tail = LogEntry { snapshots: Vec::new(), ..entry() };
        for version in [5, 7, 9] {
            let add = add(version);
            let next = add.apply(Some(&tail), nonce(5)).unwrap();
            let snapshots = vec![add.snapshot];
            assert_eq!(next, Some(LogEntry { kind: EntryKind::Snapshot, snapshots, ..tail.clone() }));
        }
    }

    #[test]
    fn a_new_snapshot_replaces_another_one_in_a_full_list() {
        let snapshot = |version: u64| SnapshotReference { version: Version(version), ..add(7).snapshot };
        let snapshots: Vec<_> = (0..LogEntry::SNAPSHOTS as u64).map(|at| snapshot(100 + at)).collect();
        let tail = LogEntry {
            floor: Version(1),
            latest: Some(manifest(200)),
            targets: vec![Target { manifest: Some(manifest(200)), ..entry().targets[0].clone() }],
            snapshots,
            ..entry()
        };
        for version in [50, 180] {
            let add = add(version);
            let next = add.apply(Some(&tail), nonce(5)).unwrap().unwrap();
            assert_eq!((next.snapshots.len(), next.floor), (LogEntry::SNAPSHOTS, tail.floor));
            assert!(next.snapshots.contains(&add.snapshot));
        }
        assert_eq!(add(150).apply(Some(&tail), nonce(5)).unwrap(), None, "the version has a snapshot");
    }

    #[test]
    fn a_deleted_snapshot_is_replaced_only_once() {
        let deleted = SnapshotReference { attempt: Attempt(69), ..add(7).snapshot };
        let tail = LogEntry { snapshots: vec![deleted], ..entry() };
        let replace = AddSnapshot { replaces: Some(deleted), ..add(7) };
        let next = replace.apply(Some(&tail), nonce(5)).unwrap().unwrap();
        assert_eq!(next.snapshots, [replace.snapshot]);
        assert_eq!(replace.apply(Some(&next), nonce(6)).unwrap(), None);
    }

    #[test]
    fn a_snapshot_of_a_version_that_is_not_kept_is_refused_r6() {
        let mut tail = entry();
        for (version, at) in [(4, Some(&tail)), (10, Some(&tail)), (7, None)] {
            let error = add(version).apply(at, nonce(5)).unwrap_err();
            assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
        }
        tail.dataset = DatasetId([1; 16]);
        let error = add(7).apply(Some(&tail), nonce(5)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Conflict, "{error}");
    }
}
