//! A rollback ends held (keeps R8, semantics 21).

use super::{Operation, tail_of};
use crate::identifiers::{DatasetId, Nonce, Version};
use crate::log::entry::{EntryKind, Hold, LogEntry, ManifestReference, Target};
use crate::log::error::LogError;
use crate::log::ring::EVERYONE;

/// Begins the remark that a rollback adds to the explanation of a hold which it leaves in place.
const KEPT: &str = "(still held after the rollback in version ";

/// Moves everyone to the version with the restored records, and holds them there. Any rollout ends.
///
/// It is part of the [`Commit`](super::Commit) of that version, so no crash can separate the two. It is an operation of
/// its own if the newest version has these records already.
#[derive(Clone, Debug)]
pub struct RollbackHold {
    /// The dataset.
    pub dataset: DatasetId,
    /// The version with the restored records.
    pub manifest: ManifestReference,
    /// The older version that has them too.
    pub restored: Version,
    /// The hold that everyone gets.
    pub hold: Hold,
    /// Whether everyone stays where they are.
    pub is_held_back: bool,
}

impl Operation for RollbackHold {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        if tail.latest != Some(self.manifest) {
            return Err(tail.conflict_with(self.manifest.version));
        }
        let mut next = LogEntry { kind: EntryKind::Pin, ..tail.clone() };
        self.place(&mut next);
        Ok((next.targets != tail.targets).then_some(next))
    }
}

impl RollbackHold {
    /// A pin or a review at other records stays. The remark makes it a new hold, which only a version can end.
    pub(super) fn place(&self, next: &mut LogEntry) {
        let Target { manifest, hold, .. } = next.target(EVERYONE).clone();
        let is_elsewhere = next.target(EVERYONE).version() != self.restored;
        match hold.filter(|hold| hold.is_chosen() && (is_elsewhere || self.is_held_back)) {
            Some(hold) => {
                let own = hold.why.split(KEPT).next().unwrap_or_default().trim_end();
                let why = format!("{own} {KEPT}{})", self.manifest.version).trim_start().to_owned();
                next.gather(manifest, Some(Hold { why, ..hold }));
            }
            None if self.is_held_back => next.gather(manifest, Some(self.hold.clone())),
            None => next.gather(Some(self.manifest), Some(self.hold.clone())),
        }
    }
}
