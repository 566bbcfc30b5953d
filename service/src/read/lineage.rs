//! The manifests that the numbers of versions stand for in the current log (keeps semantics 35).
//!
//! After a restore from a backup or a repair, a number can stand for another version. So the service identifies the
//! versions in its memory by their manifests, and asks this module which manifest a request means. Each answer is
//! checked against a log entry, so it does not matter when, or whether, the consumer reports a replacement.

use std::collections::VecDeque;

use hollowcast::identifiers::Nonce;
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::log::LogEntry;

/// The number of manifests that are remembered. That is enough for all versions of a dataset that can be in memory.
const REMEMBERED: usize = 16;

/// Some manifests in the history of one log entry.
#[derive(Default)]
pub(super) struct Lineage {
    /// Identifies that entry.
    nonce: Option<Nonce>,
    /// The most recently used first.
    manifests: VecDeque<ManifestReference>,
}

impl Lineage {
    /// Returns the manifest of `version` in the history of `entry`, if it is known without a request.
    pub(super) fn find(&mut self, entry: &LogEntry, version: u64) -> Option<ManifestReference> {
        self.follow(entry);
        let named = entry.targets.iter().filter_map(|target| target.manifest).chain(entry.latest);
        let found = named.chain(self.manifests.iter().copied()).find(|known| known.version.0 == version)?;
        self.add(entry, found);
        Some(found)
    }

    /// Notes that `manifest` is in the history of `entry`.
    pub(super) fn add(&mut self, entry: &LogEntry, manifest: ManifestReference) {
        self.follow(entry);
        self.manifests.retain(|known| *known != manifest);
        self.manifests.push_front(manifest);
        self.manifests.truncate(REMEMBERED);
    }

    /// Forgets all manifests, unless `entry` continues the history that they belong to.
    fn follow(&mut self, entry: &LogEntry) {
        if !self.nonce.replace(entry.nonce).is_some_and(|known| entry.builds_on(known)) {
            self.manifests.clear();
        }
    }
}
