//! Brings a snapshot back into the log for a target or a floor that needs it (keeps R6).

use super::Operation;
use super::thinning::with_snapshot;
use crate::identifiers::{Nonce, Version};
use crate::log::entry::{LogEntry, SnapshotReference};
use crate::log::error::LogError;

/// An operation that needs an older version. Its entry names a snapshot that leads to that version, so that consumers
/// reach their target from the tail alone.
///
/// The base is added for each tail, because a producer may drop it at any time until a ring needs it.
pub(crate) struct WithBase<'o> {
    pub(crate) operation: &'o dyn Operation,
    pub(crate) version: Version,
    /// The newest known snapshot that leads to the version.
    pub(crate) base: Option<SnapshotReference>,
}

impl Operation for WithBase<'_> {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail.map(|tail| tail.with_base(self.version, self.base));
        self.operation.apply(tail.as_ref(), nonce)
    }
}

impl LogEntry {
    /// Returns the newest snapshot of the entry that is not newer than `version`.
    pub(crate) fn base_of(&self, version: Version) -> Option<SnapshotReference> {
        self.snapshots.iter().rfind(|snapshot| snapshot.version <= version).copied()
    }

    /// Tells whether `version` lies in a gap between two snapshots of the entry that deltas may not bridge.
    pub(crate) fn may_need_dropped_base(&self, version: Version) -> bool {
        let around = self.snapshots.split_at(self.snapshots.partition_point(|it| it.version <= version));
        let ([.., below], [above, ..]) = around else { return false };
        below.version < version && (above.version.0 - below.version.0 > Self::SNAPSHOT_REACH || above.begins)
    }

    /// Tells whether a mirror may store this entry before `snapshot`. Nothing can stand in for the first snapshot, or for
    /// that of a break.
    pub(crate) fn may_precede(&self, snapshot: &SnapshotReference) -> bool {
        !snapshot.begins && self.snapshots.first() != Some(snapshot)
    }

    /// Adds `base`, which leads to `version`, unless it is deleted or the entry has a nearer one.
    pub(crate) fn with_base(&self, version: Version, base: Option<SnapshotReference>) -> Self {
        let is_nearer = |base: &SnapshotReference| {
            base.version >= self.floor && self.base_of(version).is_none_or(|own| own.version < base.version)
        };
        base.filter(is_nearer).into_iter().fold(self.clone(), with_snapshot)
    }
}
