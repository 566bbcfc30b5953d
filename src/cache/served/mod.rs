//! The last served state of a dataset, so that a restart needs no network (keeps semantics 24).
//!
//! A [`ServedState`] names the sections of a state. If the state directory still has them, a consumer restores the state without replaying a chain of
//! deltas. It is written after each refresh. Its sections are sealed, or else its base has a note in `checks/`.
//! Processes with different URLs, rings, types or parts write different files (keeps
//! semantics 22).

mod codec;
mod file;
mod records;

use std::collections::BTreeMap;
use std::time::SystemTime;

use super::SectionName;
use crate::identifiers::{DatasetId, Fingerprint, KeySeed, Sequence, Version};
use crate::store::ManifestReference;
pub(super) use file::choice_of;
pub(crate) use records::Records;

/// The last served state of a dataset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedState {
    /// The dataset.
    pub dataset: DatasetId,
    /// The ring of the consumer. Places, fallbacks and tools have names of their own, with a control character.
    pub ring: String,
    /// The log entry that made this version the target.
    pub sequence: Sequence,
    /// The manifest of the served version.
    pub manifest: ManifestReference,
    /// When the log last confirmed this version as the target, with a precision of milliseconds.
    pub confirmed_at: SystemTime,
    /// Seed of the key hashes.
    pub key_seed: KeySeed,
    /// The encoded schema.
    pub schema: Vec<u8>,
    /// Tags of the version.
    pub tags: BTreeMap<String, String>,
    /// The list of unfilled fields, as JSON.
    pub unfilled: Option<String>,
    /// Whether the dataset has packed snapshots.
    pub has_packed_snapshots: bool,
    /// The loaded types.
    pub types: Vec<ServedType>,
}

/// The sections of a type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedType {
    /// Name of the type. That of a partial type is followed by U+0001 and the part.
    pub name: String,
    /// Number of records.
    pub record_count: u64,
    /// Fingerprint of the records.
    pub fingerprint: Fingerprint,
    /// The shards of the base; empty if the type is newer than the base.
    pub base: Vec<ServedShard>,
    /// The steps of the overlay, in the order in which they were applied.
    pub overlay: Vec<ServedStep>,
}

/// The sections of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServedShard {
    /// The rows.
    pub rows: SectionName,
    /// The perfect hash.
    pub keys: SectionName,
}

/// The sections of an applied delta or reverse delta.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedStep {
    /// The version before the step.
    pub from: Version,
    /// The version after the step.
    pub to: Version,
    /// Fingerprint of the type after the step.
    pub fingerprint_after: Fingerprint,
    /// The parts of the changes.
    pub changes: Vec<SectionName>,
    /// The slot bits of the base after the step. Only the first step has them, after a compaction; otherwise a restart computes them.
    pub slots: Option<SectionName>,
}

impl ServedState {
    /// Stands between the ring and the name in the key of a fallback. No name of a ring has a control character.
    const FALLBACK: &'static str = "\u{1}before ";

    /// Returns the key of the state that the consumer `name` served before its last move forward.
    pub(crate) fn fallback_key(ring: &str, name: &str) -> String {
        format!("{ring}{}{name}", Self::FALLBACK)
    }

    pub(super) fn is_fallback(&self) -> bool {
        self.ring.contains(Self::FALLBACK)
    }

    /// Returns the oldest version whose rows the sections may have.
    pub(crate) fn oldest_version(&self) -> Version {
        let steps = self.types.iter().flat_map(|recorded| &recorded.overlay);
        steps.map(|step| step.from.min(step.to)).fold(self.manifest.version, Version::min)
    }

    /// Returns all sections of the state.
    pub fn sections(&self) -> impl Iterator<Item = SectionName> {
        self.types.iter().flat_map(|part| {
            let base = part.base.iter().flat_map(|shard| [shard.rows, shard.keys]);
            let steps = part.overlay.iter().flat_map(|step| step.changes.iter().copied().chain(step.slots));
            base.chain(steps)
        })
    }
}

#[cfg(test)]
pub(super) mod tests;
