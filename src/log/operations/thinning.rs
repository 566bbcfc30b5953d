//! Limits the number of snapshots in an entry.

use crate::identifiers::Version;
use crate::log::entry::{LogEntry, SnapshotReference};

/// Adds the snapshot `new` to `entry`, and drops another one if there are more than [`LogEntry::SNAPSHOTS`].
///
/// If possible, the entry still leads to each version that it led to: from an older snapshot, by at most [`LogEntry::SNAPSHOT_REACH`] deltas and across
/// no break. Of these candidates, the one that leaves the smallest gap goes, so snapshots are further apart the older they are. If there is no
/// candidate, the oldest snapshot above the floor goes. Readers then find it in the entries of the versions that it leads to.
///
/// Snapshots that targets need are never dropped. If there are too many of them, the entry is too long and cannot be encoded.
///
/// The blob of a dropped snapshot stays in the store until retention deletes its version.
pub(super) fn with_snapshot(entry: LogEntry, new: SnapshotReference) -> LogEntry {
    let mut all = entry.snapshots.clone();
    all.retain(|known| known.version != new.version);
    all.insert(all.partition_point(|known| known.version < new.version), new);
    if all.len() > LogEntry::SNAPSHOTS {
        let needed = needed(&all, new.version, &entry);
        let oldest = || (1..all.len() - 1).find(|place| !needed[*place]);
        if let Some(place) = smallest_gap(&all, &needed).or_else(oldest) {
            all.remove(place);
        }
    }
    LogEntry { snapshots: all, ..entry }
}

/// Marks the snapshots that must stay: the new one, and the one from which a new consumer reaches each target by deltas.
fn needed(all: &[SnapshotReference], new: Version, entry: &LogEntry) -> Vec<bool> {
    let mut needed: Vec<bool> = all.iter().map(|known| known.version == new).collect();
    for version in entry.needed_versions() {
        let base = all.partition_point(|known| known.version <= version).checked_sub(1);
        base.into_iter().for_each(|base| needed[base] = true);
    }
    needed
}

/// Finds the redundant snapshot that leaves the smallest gap. The first and the last one must stay.
fn smallest_gap(all: &[SnapshotReference], needed: &[bool]) -> Option<usize> {
    let places = (1..all.len() - 1).filter(|place| !needed[*place] && is_redundant(all, *place));
    places.min_by_key(|place| gap_without(all, *place))
}

/// The number of versions between the neighbours of the snapshot at `place`.
fn gap_without(all: &[SnapshotReference], place: usize) -> u64 {
    all[place + 1].version.0 - all[place - 1].version.0
}

/// Whether the previous snapshot leads to all versions that the one at `place` leads to.
fn is_redundant(all: &[SnapshotReference], place: usize) -> bool {
    !all[place].begins && gap_without(all, place) <= LogEntry::SNAPSHOT_REACH
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifiers::{Attempt, ContentHash};
    use crate::log::entry::Target;
    use crate::log::entry::tests::{entry, manifest};

    fn snapshot(version: u64) -> SnapshotReference {
        let (attempt, hash) = (Attempt(version), ContentHash([1; 16]));
        SnapshotReference { version: Version(version), attempt, hash, bytes: 1, begins: false }
    }

    /// An entry with these snapshots and targets, and the floor at the first snapshot.
    fn tail(snapshots: impl Iterator<Item = u64>, targets: &[u64]) -> LogEntry {
        let target = |version: &u64| Target {
            manifest: (*version > 0).then(|| manifest(*version)),
            ..entry().targets[0].clone()
        };
        let snapshots: Vec<_> = snapshots.map(snapshot).collect();
        let floor = snapshots.first().map_or(Version::NONE, |first| first.version);
        LogEntry { targets: targets.iter().map(target).collect(), snapshots, floor, ..entry() }
    }

    fn versions(entry: &LogEntry) -> Vec<u64> {
        entry.snapshots.iter().map(|snapshot| snapshot.version.0).collect()
    }

    /// Adds a snapshot of version `new`. Returns the dropped snapshots and the new floor.
    fn dropped(tail: &LogEntry, new: u64) -> (Vec<u64>, u64) {
        let next = with_snapshot(tail.clone(), snapshot(new));
        let left = versions(&next);
        assert!(left.contains(&new), "the new snapshot is in the list");
        (versions(tail).into_iter().filter(|version| !left.contains(version)).collect(), next.floor.0)
    }

    #[test]
    fn no_snapshot_is_dropped_below_the_limit() {
        assert_eq!(versions(&with_snapshot(tail([].into_iter(), &[]), snapshot(1))), [1]);
        let some = tail([1, 9].into_iter(), &[]);
        assert_eq!(versions(&with_snapshot(some, snapshot(5))), [1, 5, 9]);
    }

    #[test]
    fn the_oldest_redundant_snapshot_is_dropped_r6() {
        let full = |targets: &[u64]| tail((1..=64).map(|place| place * 10), targets);
        assert_eq!(dropped(&full(&[650]), 650), (vec![20], 10));
        assert_eq!(dropped(&full(&[29, 650]), 650), (vec![30], 10), "target 29 needs the snapshot of 20");
        assert_eq!(dropped(&full(&[650]), 15), (vec![20], 10), "the smallest gap is from 15 to 30");
    }

    /// The snapshots are 129 versions apart. Without one of them, 258 deltas would be necessary.
    #[test]
    fn the_oldest_snapshot_above_the_floor_goes_if_none_is_redundant_r6() {
        let wide = |place: u64| 1 + place * 129;
        let one_close = tail((0..64).map(|place| if place < 63 { wide(place) } else { wide(62) + 1 }), &[]);
        assert_eq!(dropped(&one_close, wide(63)).0, [wide(62) + 1]);
        let all_wide = tail((0..64).map(wide), &[wide(64)]);
        assert_eq!(dropped(&all_wide, wide(64)), (vec![wide(1)], 1), "the floor stays");
        let pinned = tail((0..64).map(wide), &[wide(1) + 5, wide(64)]);
        assert_eq!(dropped(&pinned, wide(64)), (vec![wide(2)], 1), "a pin keeps its snapshot");
    }

    #[test]
    fn the_snapshot_of_a_break_stays_r6() {
        let mut full = tail((1..=64).map(|place| place * 10), &[650]);
        full.snapshots[1].begins = true;
        assert_eq!(dropped(&full, 650), (vec![30], 10));
    }

    /// Three days with a version a second, and a pin. Background snapshots are not evenly spaced.
    #[test]
    fn the_tail_leads_to_the_floor_to_each_target_and_to_the_recent_versions_r6() {
        const PIN: u64 = 40_000;
        let (mut entry, mut version) = (tail([1].into_iter(), &[1, 1]), 1);
        while version < 260_000 {
            version += 128 + version % 7;
            entry.targets[0].manifest = Some(manifest(version));
            entry.targets[1].manifest = Some(manifest(version.min(PIN)));
            entry = with_snapshot(entry, snapshot(version));
            assert!(entry.snapshots.len() <= LogEntry::SNAPSHOTS && entry.floor == Version(1));
            let recent = (version.saturating_sub(7_000).max(1)..=version).step_by(50);
            for wanted in [1, version.min(PIN)].into_iter().chain(recent) {
                let base = entry.base_of(Version(wanted)).unwrap().version.0;
                assert!(wanted - base <= LogEntry::SNAPSHOT_REACH, "{wanted}: {:?}", versions(&entry));
            }
        }
    }

    #[test]
    fn snapshots_of_targets_are_not_dropped_above_the_limit() {
        let full = tail(1..=64, &(1..=65).collect::<Vec<_>>());
        assert_eq!(with_snapshot(full, snapshot(65)).snapshots.len(), 65);
    }
}
