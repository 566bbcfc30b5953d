//! Limits the number of snapshots in an entry.

use super::Bases;
use crate::identifiers::Version;
use crate::log::entry::{LogEntry, SnapshotReference};

/// Adds the snapshot `new` to `entry`, and drops another one if there are more than [`LogEntry::SNAPSHOTS`].
///
/// Without the dropped snapshot, each kept version can still be reached from an older one by at most [`LogEntry::SNAPSHOT_REACH`] deltas and across
/// no break. Of the candidates, the one that leaves the smallest gap goes, so snapshots are further apart the older they are. If there is no
/// candidate, the oldest snapshot goes and the floor rises to the next one. If a pin keeps the floor from rising, the oldest snapshot above it goes. That
/// leaves one gap of versions that no new host can load, which begins at the pin and grows away from it.
///
/// Snapshots that targets need are never dropped. If there are too many of them, the entry is too long and cannot be encoded.
///
/// The blob of a dropped snapshot stays in the store until retention deletes its version.
pub(super) fn with_snapshot(entry: LogEntry, new: SnapshotReference) -> LogEntry {
    let mut all = entry.snapshots.clone();
    all.retain(|known| known.version != new.version);
    all.insert(all.partition_point(|known| known.version < new.version), new);
    let mut floor = entry.floor;
    if all.len() > LogEntry::SNAPSHOTS {
        let needed = needed(&all, new.version, &entry);
        if let Some(place) = smallest_gap(&all, &needed) {
            all.remove(place);
        } else if !needed[0] && entry.oldest_needed() >= all[1].version {
            all.remove(0);
            floor = floor.max(all[0].version);
        } else if let Some(place) = (1..all.len() - 1).find(|place| !needed[*place]) {
            all.remove(place);
        }
    }
    LogEntry { snapshots: all, floor, ..entry }
}

impl LogEntry {
    /// Tells whether the entry has no room for another snapshot, so that each new one costs the oldest versions.
    pub(crate) fn is_at_capacity(&self) -> bool {
        let all = &self.snapshots;
        all.len() >= Self::SNAPSHOTS && smallest_gap(all, &needed(all, Version::NONE, self)).is_none()
    }

    /// Returns where the history begins if the limit of snapshots may have cut it off: after the newest gap,
    /// which outlasts its pin, or else at the oldest snapshot. An entry does not show a gap after a break.
    pub(crate) fn start_of_limited_history(&self) -> Option<Version> {
        let mut versions = self.snapshots.iter().map(|snapshot| snapshot.version);
        let oldest = versions.next()?;
        let after_gap = versions
            .rfind(|version| !Bases::without_breaks(Version(version.0.saturating_sub(1))).are_in(self));
        after_gap.or(self.is_at_capacity().then_some(oldest))
    }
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
    fn no_gap_is_wider_than_the_reach_of_deltas_r6() {
        let wide = |place: u64| 1 + place * 129;
        let one_close = tail((0..64).map(|place| if place < 63 { wide(place) } else { wide(62) + 1 }), &[]);
        assert_eq!(dropped(&one_close, wide(63)).0, [wide(62) + 1]);
        let all_wide = tail((0..64).map(wide), &[wide(64)]);
        assert_eq!(dropped(&all_wide, wide(64)), (vec![1], wide(1)), "the floor rises");
        let pinned = tail((0..64).map(wide), &[5, wide(64)]);
        assert_eq!(dropped(&pinned, wide(64)), (vec![wide(1)], 1), "a pin keeps the floor from rising");
    }

    #[test]
    fn the_snapshot_of_a_break_stays_r6() {
        let mut full = tail((1..=64).map(|place| place * 10), &[650]);
        full.snapshots[1].begins = true;
        assert_eq!(dropped(&full, 650), (vec![30], 10));
    }

    /// Two years with a version each minute. At least the last 8,000 versions are always kept.
    #[test]
    fn every_kept_version_can_be_reached_r6() {
        let mut entry = tail([1].into_iter(), &[1]);
        for version in (33..1_000_000).step_by(32) {
            entry.targets[0].manifest = Some(manifest(version));
            entry = with_snapshot(entry, snapshot(version));
            let versions = versions(&entry);
            assert!(versions.len() <= LogEntry::SNAPSHOTS && versions[0] == entry.floor.0);
            assert!(versions.windows(2).all(|pair| pair[1] - pair[0] <= LogEntry::SNAPSHOT_REACH));
            assert!(
                version < 8000 || version - versions[0] >= 8000 || versions[0] == 1,
                "{version}: {versions:?}"
            );
        }
    }

    /// Three days with a version a second. Background snapshots are not evenly spaced.
    #[test]
    fn each_pin_leaves_one_gap_just_above_it_r6() {
        for pins in [&[5][..], &[5, 40_000]] {
            let (mut entry, mut version) = (tail([1].into_iter(), &[1, 1, 1]), 1);
            while version < 260_000 {
                version += 128 + version % 7;
                for (place, target) in entry.targets.iter_mut().enumerate() {
                    target.manifest =
                        Some(manifest(pins.get(place).map_or(version, |pin| version.min(*pin))));
                }
                entry = with_snapshot(entry, snapshot(version));
                let versions = versions(&entry);
                for gap in versions.windows(2).filter(|pair| pair[1] - pair[0] > LogEntry::SNAPSHOT_REACH) {
                    assert!(pins.iter().any(|pin| (gap[0]..gap[1]).contains(pin)), "{versions:?}");
                }
            }
            let start = entry.start_of_limited_history().unwrap().0;
            assert!((7_500..9_000).contains(&(version - start)), "{start}");
            assert_eq!(entry.floor.0, 1);
            entry.targets.drain(..pins.len());
            assert_eq!(entry.start_of_limited_history(), Some(Version(start)), "the gap outlasts the pins");
        }
    }

    #[test]
    fn a_full_list_limits_the_history_only_if_no_snapshot_is_redundant() {
        let start =
            |step: u64| tail((1..=64).map(|place| place * step), &[64 * step]).start_of_limited_history();
        assert_eq!((start(128), start(129)), (None, Some(Version(129))));
    }

    #[test]
    fn snapshots_of_targets_are_not_dropped_above_the_limit() {
        let full = tail(1..=64, &(1..=65).collect::<Vec<_>>());
        assert_eq!(with_snapshot(full, snapshot(65)).snapshots.len(), 65);
    }
}
