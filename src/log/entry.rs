//! An entry of the control log.

mod check;
mod decode;
mod encode;
pub(crate) mod rollout;
#[cfg(test)]
pub(super) mod tests;

use std::time::SystemTime;

use bytes::Bytes;

use super::error::LogError;
use super::plan::Plan;
use super::ring::Place;
use crate::format::{BlobReference, MAX_LINKS};
use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Nonce, Sequence, Version};
pub use crate::store::ManifestReference;
use crate::store::ObjectName;
pub use rollout::{Rollout, RolloutState};

/// An entry of the control log, which contains the complete control state.
///
/// The fields before `kind` identify the entry. Those from `kind` on are the control state: a writer copies everything that it does not change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogEntry {
    /// The random identity of the dataset, chosen by entry 1.
    pub dataset: DatasetId,
    /// The number of the entry.
    pub sequence: Sequence,
    /// A random number by which the writer recognises its entry.
    pub nonce: Nonce,
    /// The time of the append by the writer's clock, in whole milliseconds. For information only.
    pub at: SystemTime,
    /// The name of the writer. For information only.
    pub writer: String,
    /// Why the entry was appended. For information only, and mostly empty: versions and holds have messages of their own.
    pub message: String,
    /// The nonces of the previous entries, newest first: the last [`LogEntry::RECENT`], or all if there are fewer.
    pub recent: Vec<Nonce>,
    /// The hash of the previous entry's stored bytes; `None` for entry 1.
    pub previous: Option<ContentHash>,
    /// The signature that the stored entry has, if any. It is verified only by a process with a trust file.
    pub signatures: Vec<Signature>,
    /// The operation that led to this entry.
    pub kind: EntryKind,
    /// The current epoch. Each claim begins the next one.
    pub epoch: Epoch,
    /// The nonce of the claim that began the epoch.
    pub holder: Nonce,
    /// The newest version; `None` before the first.
    pub latest: Option<ManifestReference>,
    /// The target of each ring, in ascending order of ring. Ring "" is always present.
    pub targets: Vec<Target>,
    /// Snapshots of kept versions, in ascending order of version; at most [`LogEntry::SNAPSHOTS`].
    pub snapshots: Vec<SnapshotReference>,
    /// The oldest version that is kept.
    pub floor: Version,
    /// The plan that every commit follows.
    pub policy: Option<Plan>,
    /// The latest rollout.
    pub rollout: Option<Rollout>,
}

/// The operation that led to an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EntryKind {
    /// A producer claimed the dataset.
    Claim,
    /// A producer committed a version.
    Commit,
    /// A snapshot was added to a version.
    Snapshot,
    /// A ring was pinned, or a rollback that published nothing held everyone.
    Pin,
    /// A ring was unpinned.
    Unpin,
    /// Retention raised the floor.
    Floor,
    /// The policy was set or removed.
    Policy,
    /// A person started a rollout. A commit, an unpin and an advance can begin one too.
    Begin,
    /// A rollout reached its next ring, or its end.
    Advance,
    /// A rollout was halted.
    Halt,
    /// A rollout was taken back.
    Back,
}

/// Identifies a snapshot by version, attempt and hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct SnapshotReference {
    /// The version that the snapshot contains.
    pub version: Version,
    /// The attempt that created the snapshot.
    pub attempt: Attempt,
    /// The hash of the blob.
    pub hash: ContentHash,
    /// The length of the blob in bytes.
    pub bytes: u64,
    /// Whether the version is a break: no delta leads to it, so no older snapshot leads to later versions.
    pub begins: bool,
}

impl SnapshotReference {
    /// Returns the name of the blob.
    #[must_use]
    pub fn name(&self) -> ObjectName {
        ObjectName::Snapshot { version: self.version, attempt: self.attempt }
    }

    /// Returns a reference to the blob.
    pub(crate) fn blob(&self) -> BlobReference {
        BlobReference { name: self.name().to_string(), length: self.bytes, hash: self.hash }
    }
}

/// The version that the consumers of a ring use.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Target {
    /// A name, or a share such as `10%`. Ring "" contains all consumers that follow no other target.
    pub ring: String,
    /// The version; `None` before the first.
    pub manifest: Option<ManifestReference>,
    /// Keeps the ring at this version. Without a hold, the ring follows [`LogEntry::latest`].
    pub hold: Option<Hold>,
}

impl Target {
    /// Returns the number of the version; [`Version::NONE`] before the first.
    #[must_use]
    pub fn version(&self) -> Version {
        self.manifest.map_or(Version::NONE, |manifest| manifest.version)
    }

    /// Whether an operator pinned the ring.
    #[must_use]
    pub fn is_pinned(&self) -> bool {
        self.hold.as_ref().is_some_and(|hold| hold.reason == HoldReason::Pinned)
    }
}

/// Keeps a ring at a version.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Hold {
    /// The kind of the hold.
    pub reason: HoldReason,
    /// The author. For information only.
    pub by: String,
    /// The author's explanation.
    pub why: String,
}

impl Hold {
    /// Begins the explanation of [`Hold::after_rollback`].
    const AFTER_ROLLBACK: &str = "later versions wait after the rollback to version ";
    /// The log stores this text in its place. It marks that kind of hold, so it never changes.
    const STORED_AFTER_ROLLBACK: &str = "complete records follow the rollback to version ";

    /// The hold with which the rollback to `restored` ends.
    pub(crate) fn after_rollback(by: String, restored: Version) -> Self {
        Self { reason: HoldReason::HeldBack, by, why: format!("{}{restored}", Self::AFTER_ROLLBACK) }
    }

    /// Whether a person has asked for this hold, with a pin or for a review.
    pub(crate) fn is_chosen(&self) -> bool {
        !self.reason.is_of_rollout() && !self.follows_rollback()
    }

    /// Whether a rollback has caused this hold, and nobody has asked for it.
    pub(crate) fn follows_rollback(&self) -> bool {
        self.reason == HoldReason::HeldBack && self.why.starts_with(Self::AFTER_ROLLBACK)
    }
}

/// The kind of a [`Hold`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HoldReason {
    /// An operator pinned the ring.
    Pinned,
    /// A producer committed a newer version and held it back, or a rollback holds all later versions.
    HeldBack,
    /// A rollout is running. It may have reached the ring or not.
    RollingOut,
    /// A rollout was halted.
    Halted,
    /// A rollout was taken back.
    TakenBack,
}

impl HoldReason {
    /// The name in the status of a consumer, such as `held-back`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Pinned => "pinned",
            Self::HeldBack => "held-back",
            Self::RollingOut => "rolling-out",
            Self::Halted => "halted",
            Self::TakenBack => "taken-back",
        }
    }

    /// Whether a rollout holds the ring.
    #[must_use]
    pub fn is_of_rollout(self) -> bool {
        matches!(self, Self::RollingOut | Self::Halted | Self::TakenBack)
    }
}

/// The signature of a stored entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Signature {
    /// The public key.
    pub key: Vec<u8>,
    /// The signature.
    pub bytes: Vec<u8>,
}

/// An entry with its stored bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEntry {
    /// The entry.
    pub entry: LogEntry,
    /// The stored bytes.
    pub bytes: Bytes,
}

impl StoredEntry {
    /// Returns the hash of the stored bytes.
    #[must_use]
    pub fn hash(&self) -> ContentHash {
        ContentHash::of(&self.bytes)
    }

    /// Tells whether this entry was appended to `before`.
    #[must_use]
    pub fn follows(&self, before: &Self) -> bool {
        self.entry.sequence.0 == before.entry.sequence.0 + 1
            && self.entry.previous == Some(before.hash())
            && self.entry.recent == before.entry.recent_of_next()
    }
}

impl LogEntry {
    /// The format of entries that have nothing to do with rollouts.
    pub const FORMAT_VERSION: u32 = 1;
    /// The format of all other entries.
    pub const STAGED_FORMAT_VERSION: u32 = 2;
    /// The maximum length of a stored entry in bytes. Every consumer reads each entry.
    pub const LIMIT: u64 = 64 * 1024;
    /// The number of previous entries that an entry names.
    /// By them, a writer that was paused finds out whether its entry counts.
    pub const RECENT: usize = 256;
    /// The maximum number of snapshots in an entry. It keeps the entry small.
    pub const SNAPSHOTS: usize = 64;
    /// The maximum number of deltas between two snapshots, because manifests list no more of them.
    pub const SNAPSHOT_REACH: u64 = MAX_LINKS as u64;

    /// Returns the name of the stored object.
    #[must_use]
    pub fn name(&self) -> ObjectName {
        ObjectName::LogEntry(self.sequence)
    }

    /// Tells whether this is the entry with `nonce`, or names it among the previous ones.
    #[must_use]
    pub fn builds_on(&self, nonce: Nonce) -> bool {
        self.nonce == nonce || self.recent.contains(&nonce)
    }

    /// Tells whether one of the two entries builds on the other. Returns `None` if they are too far apart to tell.
    pub(crate) fn shares_history(&self, other: &Self) -> Option<bool> {
        let (earlier, later) = if self.sequence <= other.sequence { (self, other) } else { (other, self) };
        let is_near = later.sequence.0 - earlier.sequence.0 <= later.recent.len() as u64;
        is_near.then(|| later.builds_on(earlier.nonce))
    }

    /// Lists the versions that the entry names itself: the newest, the targets, and those of the latest rollout.
    pub(crate) fn named_versions(&self) -> impl Iterator<Item = ManifestReference> {
        let of_rollout = self.rollout.iter().flat_map(|rollout| [rollout.before, rollout.version]);
        self.targets.iter().filter_map(|target| target.manifest).chain(self.latest).chain(of_rollout)
    }

    /// Returns the error for a writer that took `parent` for the newest version.
    pub(crate) fn conflict_with(&self, parent: Version) -> LogError {
        let (found, sequence, writer) = (self.latest_version(), self.sequence, self.writer.clone());
        LogError::Conflict { attempted: parent.next(), parent, found, sequence, writer }
    }

    /// Returns [`LogEntry::recent`] of the next entry.
    pub(super) fn recent_of_next(&self) -> Vec<Nonce> {
        std::iter::once(self.nonce).chain(self.recent.iter().copied()).take(Self::RECENT).collect()
    }

    /// Returns the target of `ring`: its own, or that of ring "".
    #[must_use]
    pub fn target(&self, ring: &str) -> &Target {
        let own = self.targets.iter().find(|target| target.ring == ring);
        own.or(self.targets.first()).expect("an entry has the target of ring \"\"")
    }

    /// Returns the version at which everyone is pinned, apart from rings with a pin of their own.
    pub(crate) fn pinned_version(&self) -> Option<Version> {
        Some(self.target("")).filter(|everyone| everyone.is_pinned()).map(Target::version)
    }

    /// Returns the version at which everyone stays because a person has pinned, aborted or rolled back.
    pub(crate) fn fallback_version(&self) -> Option<Version> {
        let everyone = self.target("");
        let hold = everyone.hold.as_ref()?;
        let is_aborted =
            hold.reason == HoldReason::TakenBack && self.rollout.as_ref().is_some_and(|last| last.holds_back);
        (everyone.is_pinned() || is_aborted || hold.follows_rollback()).then(|| everyone.version())
    }

    /// Returns the target of a consumer: that of its named ring, else that of the smallest share that contains its place.
    #[must_use]
    pub fn target_of(&self, ring: &str, place: Place) -> &Target {
        let named = self.target(ring);
        if !named.ring.is_empty() {
            return named;
        }
        let shares = self.targets.iter().filter(|target| Place::end_of(&target.ring) > Some(place));
        shares.min_by_key(|target| Place::end_of(&target.ring)).unwrap_or(named)
    }

    /// Lists the versions that must stay loadable: the targets, and the version that an active rollout can go back to (rule R6).
    pub(crate) fn needed_versions(&self) -> impl Iterator<Item = Version> {
        let of_rollout =
            self.active_rollout().map(|rollout| [rollout.before.version, rollout.version.version]);
        self.targets.iter().map(Target::version).chain(of_rollout.into_iter().flatten())
    }

    /// Returns the oldest of the versions that must stay loadable.
    pub(crate) fn oldest_needed(&self) -> Version {
        self.needed_versions().min().unwrap_or(Version::NONE)
    }

    /// Returns the number of versions before the newest that retention cannot delete because of holds.
    #[must_use]
    pub fn held_versions(&self) -> u64 {
        self.latest_version().0 - self.oldest_needed().max(self.oldest_version()).0
    }

    /// Returns the number of the newest version; [`Version::NONE`] before the first.
    #[must_use]
    pub fn latest_version(&self) -> Version {
        self.latest.map_or(Version::NONE, |latest| latest.version)
    }

    /// Returns the number of the oldest kept version; [`Version::NONE`] before the first.
    #[must_use]
    pub fn oldest_version(&self) -> Version {
        self.floor.max(Version(1)).min(self.latest_version())
    }
}
