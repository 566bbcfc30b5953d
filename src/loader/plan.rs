//! Plans the routes from one version to another.

use crate::format::{BlobReference, Manifest, ManifestLink};
use crate::identifiers::Version;
use crate::log::SnapshotReference;

/// The usual length of a compressed section in a blob that has several.
const STORED_SECTION_BYTES: u64 = 8 << 20;

/// Blobs that lead to a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route {
    /// The deltas after the current version, oldest first.
    Forward(Vec<BlobReference>),
    /// The reverse deltas from the current version back, newest first.
    Reverse(Vec<BlobReference>),
    /// A snapshot and the deltas after it.
    Snapshot {
        /// The snapshot.
        snapshot: BlobReference,
        /// The deltas after it, oldest first.
        deltas: Vec<BlobReference>,
    },
    /// None: the state directory has the version.
    Recorded,
}

impl Route {
    /// The blobs in the order in which they are applied.
    pub fn blobs(&self) -> impl Iterator<Item = &BlobReference> {
        let (first, rest) = match self {
            Self::Forward(deltas) | Self::Reverse(deltas) => (None, deltas),
            Self::Snapshot { snapshot, deltas } => (Some(snapshot), deltas),
            Self::Recorded => (None, const { &Vec::new() }),
        };
        first.into_iter().chain(rest)
    }

    /// The length of all blobs in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.blobs().map(|blob| blob.length).sum()
    }

    /// The length of all blobs if none of them had patches. The route must lead to `target`.
    pub(super) fn expanded_bytes(&self, target: &Manifest) -> u64 {
        self.bytes_of_part(target, 1)
    }

    /// Estimates how many of the [expanded bytes](Route::expanded_bytes) one of `count` parts fetches: its share of each blob, but at least a section.
    pub(super) fn bytes_of_part(&self, target: &Manifest, count: u32) -> u64 {
        let share = |length: u64| (length / u64::from(count)).max(length.min(STORED_SECTION_BYTES));
        let last = |deltas: &[BlobReference]| -> u64 {
            let from = Version(target.version.0 - deltas.len() as u64);
            target.expanded_lengths_after(from).flatten().map(share).sum()
        };
        match self {
            Self::Forward(deltas) => last(deltas),
            Self::Snapshot { snapshot, deltas } => share(snapshot.length) + last(deltas),
            Self::Reverse(_) | Self::Recorded => self.blobs().map(|blob| share(blob.length)).sum(),
        }
    }

    /// The name for people: the kind of the first blob.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Forward(_) => "delta",
            Self::Reverse(_) => "reverse delta",
            Self::Snapshot { .. } => "snapshot",
            Self::Recorded => "recorded state",
        }
    }
}

/// Returns all routes from the version `current` to another version, `target`, in the order of their expanded bytes (keeps semantics 16 and R9).
///
/// `current` is `None` if no version is loaded. Blobs that lead to versions below `floor` may have been deleted and are not used.
///
/// Deltas come from the target's manifest, reverse deltas from `newer`, the manifest of the current version, because only this one names them. It is
/// needed only on the way back. Each manifest lists the blobs of the last 256 versions, so planning needs no request.
///
/// A route from a snapshot names up to 256 blobs and is rarely taken, so it is built only when its turn comes.
pub(super) fn plan(
    current: Option<Version>,
    newer: Option<&Manifest>,
    target: &Manifest,
    snapshots: &[SnapshotReference],
    floor: Version,
) -> impl Iterator<Item = Route> + Send {
    // Retention deletes the delta to the floor if it has patches.
    let first_delta = if target.has_patches_to(floor) { floor.next() } else { floor };
    let direct = current.filter(|current| current.next() >= first_delta).and_then(|current| match newer {
        _ if current < target.version => forward(current, target).map(Route::Forward),
        Some(newer) => backward(newer, target.version).map(Route::Reverse),
        None => None,
    });
    let bytes = |snapshot: &SnapshotReference| snapshot.bytes + forward_bytes(snapshot.version, target);
    let mut shorter = snapshots.to_vec();
    shorter.sort_by_cached_key(bytes);
    let direct_bytes = direct.as_ref().map_or(0, |route| route.expanded_bytes(target));
    let longer = shorter.split_off(shorter.partition_point(|snapshot| bytes(snapshot) < direct_bytes));
    let route = move |snapshot: SnapshotReference| from_snapshot(&snapshot, target);
    shorter.into_iter().filter_map(route).chain(direct).chain(longer.into_iter().filter_map(route))
}

/// Returns the route from `snapshot` to `target`, if deltas lead there.
fn from_snapshot(snapshot: &SnapshotReference, target: &Manifest) -> Option<Route> {
    let deltas = forward(snapshot.version, target)?;
    Some(Route::Snapshot { snapshot: snapshot.blob(), deltas })
}

/// Returns the expanded bytes of the deltas after version `from` that `target` lists.
fn forward_bytes(from: Version, target: &Manifest) -> u64 {
    target.expanded_lengths_after(from).flatten().sum()
}

/// Returns the deltas from version `from` to `target`; `None` if `from` is newer or too old, or there is a break between them.
fn forward(from: Version, target: &Manifest) -> Option<Vec<BlobReference>> {
    if from > target.version {
        return None;
    }
    let own = (target.version > from).then(|| target.delta.clone());
    let links = target.links.iter().filter(|link| link.version > from).map(ManifestLink::delta_reference);
    let mut deltas = own.into_iter().chain(links).collect::<Option<Vec<_>>>()?;
    deltas.reverse();
    (deltas.len() as u64 == target.version.0 - from.0).then_some(deltas)
}

/// Returns the reverse deltas from `current` to the older version `to`, if there are all of them.
fn backward(current: &Manifest, to: Version) -> Option<Vec<BlobReference>> {
    let links =
        current.links.iter().filter(|link| link.version > to).map(ManifestLink::reverse_delta_reference);
    let deltas = std::iter::once(current.reverse_delta.clone()).chain(links).collect::<Option<Vec<_>>>()?;
    (deltas.len() as u64 == current.version.0 - to.0).then_some(deltas)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::LinkedBlob;
    use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, KeySeed};

    /// A manifest in a chain whose deltas have 10 bytes and whose reverse deltas have 20. No delta leads to `breaks`.
    fn manifest(version: u64, oldest_link: u64, breaks: &[u64]) -> Manifest {
        let blob = |version: u64, length| {
            let has_delta = version > 1 && !breaks.contains(&version);
            has_delta.then_some(LinkedBlob { length, hash: ContentHash([version as u8; 16]) })
        };
        let link = |version: u64| ManifestLink {
            version: Version(version),
            attempt: Attempt(version),
            manifest_hash: ContentHash([0; 16]),
            delta: blob(version, 10),
            reverse_delta: blob(version, 20),
        };
        let own = link(version);
        Manifest {
            dataset_id: DatasetId([1; 16]),
            version: Version(version),
            parent: None,
            epoch: Epoch(1),
            attempt: Attempt(version),
            created_at_ms: 0,
            schema_hash: ContentHash([0; 16]),
            key_seed: KeySeed(0),
            types: Vec::new(),
            tags: crate::format::Tags::new(),
            delta: own.delta_reference(),
            reverse_delta: own.reverse_delta_reference(),
            links: (oldest_link..version).rev().map(link).collect(),
            writer: String::new(),
            message: String::new(),
            restores: None,
            patching: crate::format::Patching::default(),
            parts: crate::format::PartSums::default(),
        }
    }

    fn snapshot(version: u64, bytes: u64) -> SnapshotReference {
        SnapshotReference {
            version: Version(version),
            attempt: Attempt(version),
            hash: ContentHash([9; 16]),
            bytes,
            begins: false,
        }
    }

    /// The routes from the version of a manifest.
    fn plan_from(
        current: &Manifest,
        target: &Manifest,
        snapshots: &[SnapshotReference],
        floor: Version,
    ) -> Vec<Route> {
        plan(Some(current.version), Some(current), target, snapshots, floor).collect()
    }

    /// The name and the bytes of each route.
    fn routes(
        current: Option<u64>,
        target: &Manifest,
        snapshots: &[SnapshotReference],
    ) -> Vec<(&'static str, u64)> {
        let newer = current.map(|version| manifest(version, 1, &[]));
        let routes = plan(current.map(Version), newer.as_ref(), target, snapshots, Version::NONE);
        routes.map(|route| (route.name(), route.bytes())).collect()
    }

    #[test]
    fn the_route_with_the_fewest_bytes_comes_first_semantics_16() {
        let target = manifest(9, 1, &[]);
        assert_eq!(routes(Some(6), &target, &[snapshot(1, 500)]), [("delta", 30), ("snapshot", 580)]);
        assert_eq!(routes(Some(2), &target, &[snapshot(8, 40)]), [("snapshot", 50), ("delta", 70)]);
        assert_eq!(
            routes(None, &target, &[snapshot(1, 5), snapshot(9, 99)]),
            [("snapshot", 85), ("snapshot", 99)]
        );
    }

    #[test]
    fn a_snapshot_counts_with_exactly_the_deltas_after_it() {
        let snapshots = [snapshot(6, 1), snapshot(7, 10), snapshot(8, 19), snapshot(9, 28)];
        assert_eq!(
            routes(Some(6), &manifest(9, 1, &[]), &snapshots),
            [("snapshot", 28), ("snapshot", 29), ("delta", 30), ("snapshot", 30), ("snapshot", 31)]
        );
    }

    #[test]
    fn reverse_deltas_come_from_the_manifest_of_the_current_version_r9() {
        let current = manifest(9, 1, &[]);
        let found = plan_from(&current, &manifest(7, 1, &[]), &[], Version::NONE);
        let [Route::Reverse(deltas)] = &found[..] else { panic!("{found:?}") };
        let hashes: Vec<_> = deltas.iter().map(|delta| delta.hash.0[0]).collect();
        assert_eq!(hashes, [9, 8], "newest first, without that of the target");
    }

    #[test]
    fn forward_deltas_are_applied_oldest_first() {
        let found = plan_from(&manifest(5, 1, &[]), &manifest(8, 1, &[]), &[], Version::NONE);
        let names: Vec<_> = found[0].blobs().map(|blob| blob.hash.0[0]).collect();
        assert_eq!(names, [6, 7, 8]);
    }

    #[test]
    fn only_a_snapshot_leads_across_a_break_or_from_a_very_old_version() {
        let broken = manifest(9, 1, &[8]);
        assert_eq!(routes(Some(6), &broken, &[snapshot(8, 100)]), [("snapshot", 110)]);
        assert_eq!(routes(Some(8), &broken, &[snapshot(8, 100)]), [("delta", 10), ("snapshot", 110)]);
        let short = manifest(300, 44, &[]);
        assert_eq!(routes(Some(42), &short, &[]), []);
        assert_eq!(routes(Some(43), &short, &[]), [("delta", 2570)]);
    }

    /// The delta to the floor itself is kept.
    #[test]
    fn deltas_to_versions_below_the_floor_are_not_used_r9() {
        let target = manifest(9, 1, &[]);
        let routes =
            |from, floor| plan_from(&manifest(from, 1, &[]), &target, &[snapshot(5, 500)], Version(floor));
        let names = |routes: Vec<Route>| routes.iter().map(Route::name).collect::<Vec<_>>();
        assert_eq!(names(routes(4, 5)), ["delta", "snapshot"]);
        assert_eq!(names(routes(3, 5)), ["snapshot"]);
    }

    #[test]
    fn a_snapshot_of_a_newer_version_is_not_used() {
        assert_eq!(routes(None, &manifest(3, 1, &[]), &[snapshot(4, 1)]), []);
    }
}
