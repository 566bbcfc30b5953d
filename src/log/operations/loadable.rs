//! Keeps rings out of the gaps that thinning leaves above a pin (keeps R6).

use super::Operation;
use crate::format::Manifest;
use crate::identifiers::{Nonce, Version};
use crate::log::entry::LogEntry;
use crate::log::error::LogError;

/// The versions from whose snapshots a new host can load `version`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bases {
    oldest: Version,
    version: Version,
}

impl Bases {
    /// Follows the deltas that `manifest` lists back to a break.
    #[must_use]
    pub fn of(manifest: &Manifest) -> Self {
        let deltas = match manifest.is_break() {
            true => 0,
            false => 1 + manifest.links.iter().take_while(|link| !link.is_break()).count() as u64,
        };
        Self::within(deltas, manifest.version)
    }

    /// For a version whose manifest is not known. Assumes that there is no break before it.
    pub(crate) fn without_breaks(version: Version) -> Self {
        Self::within(1 + LogEntry::SNAPSHOT_REACH, version)
    }

    fn within(deltas: u64, version: Version) -> Self {
        Self { oldest: Version(version.0.saturating_sub(deltas)), version }
    }

    /// Tells whether `entry` names a snapshot of one of the versions.
    #[must_use]
    pub fn are_in(self, entry: &LogEntry) -> bool {
        entry.snapshots.iter().any(|snapshot| (self.oldest..=self.version).contains(&snapshot.version))
    }

    /// Refuses a version that lies in a gap of `entry`.
    pub(crate) fn check(self, entry: &LogEntry) -> Result<(), LogError> {
        let later = entry.snapshots.iter().find(|snapshot| snapshot.version > self.version);
        match later.filter(|_| !self.are_in(entry)) {
            Some(later) => Err(LogError::InGap { version: self.version, next: later.version }),
            None => Ok(()),
        }
    }
}

/// An operation that moves a ring to an older version. It is refused if a new host could not load that version.
///
/// The check is repeated for each tail, because a producer may drop the snapshot at any time until the ring needs it.
pub(crate) struct IfLoadable<'o> {
    pub(crate) operation: &'o dyn Operation,
    pub(crate) bases: Bases,
}

impl Operation for IfLoadable<'_> {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let next = self.operation.apply(tail, nonce)?;
        next.iter().try_for_each(|next| self.bases.check(next))?;
        Ok(next)
    }
}
