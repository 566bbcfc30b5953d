//! Decides when a version gets a snapshot (keeps semantics 11).

use crate::format::{MAX_LINKS, Manifest};
use crate::log::SnapshotReference;

/// The number of versions after which a snapshot is due. It limits what a new consumer fetches besides the snapshot.
pub const DEFAULT_SNAPSHOT_EVERY: u64 = 32;

/// The deltas of a tiny dataset may reach this size, or half of its snapshot if that is less. They consist mostly of
/// their headers, so a quarter would give nearly every second version a snapshot, and no start would be faster.
const TINY_DELTAS_BYTES: u64 = 4 << 10;

/// Tells when a snapshot of the next version is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SnapshotDue {
    Always,
    /// If the delta of the version is larger than this number of bytes.
    BeyondDelta(u64),
}

impl SnapshotDue {
    /// A snapshot is due with the first version, after `every` versions, and if the deltas since the last snapshot
    /// exceed a quarter of its size.
    ///
    /// Patches count like whole rows, because a new consumer has to expand them.
    pub(super) fn after(latest: Option<&Manifest>, snapshots: &[SnapshotReference], every: u64) -> Self {
        let Some(latest) = latest else { return Self::Always };
        let at_or_before = snapshots.iter().filter(|snapshot| snapshot.version <= latest.version);
        let Some(last) = at_or_before.max_by_key(|snapshot| snapshot.version) else { return Self::Always };
        let next = latest.version.next();
        if next.0 - last.version.0 >= every.clamp(1, MAX_LINKS as u64) {
            return Self::Always;
        }
        let Some(spent) = latest.expanded_lengths_after(last.version).sum::<Option<u64>>() else {
            return Self::Always;
        };
        let limit = (last.bytes / 4).max(TINY_DELTAS_BYTES.min(last.bytes / 2));
        Self::BeyondDelta(limit.saturating_sub(spent))
    }

    /// Like [`SnapshotDue::after`], but only if the snapshot cannot be built later.
    pub(super) fn at_the_limit(latest: Option<&Manifest>, snapshots: &[SnapshotReference]) -> Self {
        match Self::after(latest, snapshots, MAX_LINKS as u64) {
            Self::Always => Self::Always,
            Self::BeyondDelta(_) => Self::BeyondDelta(u64::MAX),
        }
    }

    /// Tells whether a snapshot is due for a version whose delta has `delta_bytes`.
    pub(super) fn is_due(self, delta_bytes: u64) -> bool {
        match self {
            Self::Always => true,
            Self::BeyondDelta(limit) => delta_bytes > limit,
        }
    }
}

/// The bytes with which a delta counts: its own, or those by which it shrinks the dataset. Without a snapshot, a host that has room for the new
/// version could reach it only through the large one.
pub(super) fn weight(delta_bytes: u64, reverse_bytes: u64) -> u64 {
    delta_bytes.max(reverse_bytes.saturating_sub(delta_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::samples::manifest;
    use crate::identifiers::{ContentHash, Version};

    /// The policy after the version `latest`, if only the first version has a snapshot.
    fn due(latest: u64, bytes: u64, every: u64) -> SnapshotDue {
        let snapshot = SnapshotReference {
            version: Version(1),
            attempt: manifest(1).attempt,
            bytes,
            hash: ContentHash([0; 16]),
            begins: true,
        };
        SnapshotDue::after(Some(&manifest(latest)), &[snapshot], every)
    }

    #[test]
    fn snapshots_are_never_more_than_256_versions_apart_semantics_11() {
        assert!(matches!(due(255, 1 << 40, u64::MAX), SnapshotDue::BeyondDelta(_)));
        assert_eq!(due(256, 1 << 40, u64::MAX), SnapshotDue::Always);
        assert_eq!(due(2, 1 << 40, 0), SnapshotDue::Always);
    }

    /// The delta of sample version `n` has 1000 + `n` bytes.
    #[test]
    fn deltas_may_grow_to_a_quarter_of_a_snapshot_semantics_11() {
        let before = 1002 + 1003 + 1004;
        assert_eq!(due(4, 20_000, 32), SnapshotDue::BeyondDelta(5000 - before));
        assert_eq!(due(4, 10_000, 32), SnapshotDue::BeyondDelta(4096 - before));
        assert_eq!(due(4, 7000, 32), SnapshotDue::BeyondDelta(3500 - before));
        assert_eq!(due(4, 2 * before, 32), SnapshotDue::BeyondDelta(0));
        assert!(SnapshotDue::BeyondDelta(10).is_due(11) && !SnapshotDue::BeyondDelta(10).is_due(10));
        assert_eq!(SnapshotDue::after(None, &[], 32), SnapshotDue::Always);
        assert_eq!(SnapshotDue::after(Some(&manifest(4)), &[], 32), SnapshotDue::Always);
    }
}
