//! The versions for which the state directory had no room, and the rules for trying them again.
//!
//! Each try downloads the version, so a consumer waits until there is more room, another route, or much time
//! has passed.

use std::time::Duration;

use crate::cache::CacheError;
use crate::format::ManifestReference;
use crate::log::SnapshotReference;

/// The number of versions that are remembered: a target, and the version before its rollout.
const REMEMBERED: usize = 2;
/// A version is tried again after this time at the latest, because nothing shows that a quota was raised.
const RETRY: Duration = Duration::from_secs(3600);

/// A try to load a version that ended for lack of space.
pub(super) struct FailedLoad {
    pub(super) target: ManifestReference,
    pub(super) cause: CacheError,
    /// An estimate of the space that the version needs.
    pub(super) needed_bytes: u64,
    /// The free space after the try.
    pub(super) free_bytes: u64,
    /// The snapshots that the log named. Another one may be a smaller route.
    pub(super) snapshots: Vec<SnapshotReference>,
    /// The time on the monotonic clock.
    pub(super) at: Duration,
}

/// A version that did not fit.
pub(super) struct OversizedVersion {
    pub(super) load: FailedLoad,
    /// The free bytes with which another try may succeed.
    awaited_bytes: u64,
}

impl OversizedVersion {
    /// Tells whether `free_bytes` are worth another try.
    pub(super) fn may_fit(&self, free_bytes: u64) -> bool {
        free_bytes >= self.awaited_bytes
    }
}

/// The versions that did not fit, the latest first.
#[derive(Default)]
pub(super) struct OversizedVersions {
    versions: Vec<OversizedVersion>,
}

impl OversizedVersions {
    /// Remembers a failed load. A program that `has_garbage_collector` frees its states late.
    pub(super) fn remember(&mut self, load: FailedLoad, has_garbage_collector: bool) {
        // The collector may have unmapped files only just now, which is worth one more try.
        let may_have_freed_late = has_garbage_collector && self.find(&load.target).is_none();
        let awaited_bytes = if load.free_bytes < load.needed_bytes || may_have_freed_late {
            load.needed_bytes
        } else {
            // The estimate was too low. The ups and downs of a shared disk must not cause a download each.
            load.free_bytes.saturating_add(load.needed_bytes / 4 + 1)
        };
        self.forget(&load.target);
        self.versions.insert(0, OversizedVersion { load, awaited_bytes });
        self.versions.truncate(REMEMBERED);
    }

    pub(super) fn forget(&mut self, target: &ManifestReference) {
        self.versions.retain(|version| version.load.target != *target);
    }

    /// Returns `target` if only more room would be a reason to try it again. The log names `snapshots` now.
    pub(super) fn waiting_for_room(
        &self,
        target: &ManifestReference,
        snapshots: &[SnapshotReference],
        now: Duration,
    ) -> Option<&OversizedVersion> {
        let version = self.find(target)?;
        let has_new_route = snapshots
            .iter()
            .any(|snapshot| snapshot.version <= target.version && !version.load.snapshots.contains(snapshot));
        (now < version.load.at + RETRY && !has_new_route).then_some(version)
    }

    fn find(&self, target: &ManifestReference) -> Option<&OversizedVersion> {
        self.versions.iter().find(|version| version.load.target == *target)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifiers::{Attempt, ContentHash, Version};

    fn target(version: u64) -> ManifestReference {
        ManifestReference { version: Version(version), attempt: Attempt(1), hash: ContentHash([0; 16]) }
    }

    fn snapshot(version: u64) -> SnapshotReference {
        let (version, hash) = (Version(version), ContentHash([0; 16]));
        SnapshotReference { version, attempt: Attempt(1), hash, bytes: 1, begins: false }
    }

    /// A load that needs 1,000 bytes, while the log names the snapshot of version 1.
    fn load(version: u64, free_bytes: u64) -> FailedLoad {
        FailedLoad {
            target: target(version),
            cause: CacheError::NoDefaultPath,
            needed_bytes: 1000,
            free_bytes,
            snapshots: vec![snapshot(1)],
            at: Duration::ZERO,
        }
    }

    /// The least free space with which `version` is tried again.
    fn awaited(versions: &OversizedVersions, version: u64) -> Option<u64> {
        let waiting = versions.waiting_for_room(&target(version), &[snapshot(1)], Duration::ZERO)?;
        (0..10_000).find(|bytes| waiting.may_fit(*bytes))
    }

    #[test]
    fn a_version_waits_for_the_space_that_it_needs() {
        let mut versions = OversizedVersions::default();
        versions.remember(load(5, 999), false);
        assert_eq!((awaited(&versions, 5), awaited(&versions, 6)), (Some(1000), None));
        versions.forget(&target(5));
        assert_eq!(awaited(&versions, 5), None);
    }

    #[test]
    fn a_low_estimate_waits_for_a_quarter_more() {
        let mut versions = OversizedVersions::default();
        versions.remember(load(5, 1200), false);
        assert_eq!(awaited(&versions, 5), Some(1451));
    }

    #[test]
    fn a_garbage_collector_gets_one_more_try() {
        let mut versions = OversizedVersions::default();
        versions.remember(load(5, 1200), true);
        assert_eq!(awaited(&versions, 5), Some(1000));
        versions.remember(load(5, 1200), true);
        assert_eq!(awaited(&versions, 5), Some(1451));
    }

    #[test]
    fn an_hour_or_a_new_route_ends_the_wait() {
        let mut versions = OversizedVersions::default();
        versions.remember(load(5, 0), false);
        let waits = |newest, seconds| {
            let snapshots = [snapshot(1), snapshot(newest)];
            versions.waiting_for_room(&target(5), &snapshots, Duration::from_secs(seconds)).is_some()
        };
        assert!(waits(1, 3599) && !waits(1, 3600));
        assert!(waits(6, 0) && !waits(5, 0));
    }

    #[test]
    fn the_two_latest_versions_are_remembered() {
        let mut versions = OversizedVersions::default();
        for version in [5, 6, 5, 7] {
            versions.remember(load(version, 0), false);
        }
        assert_eq!([5, 6, 7].map(|version| awaited(&versions, version).is_some()), [true, false, true]);
    }
}
