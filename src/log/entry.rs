//! An entry of the control log.

mod check;
mod decode;
mod encode;
#[cfg(test)]
pub(super) mod tests;

use std::time::SystemTime;

use bytes::Bytes;

use crate::format::MAX_LINKS;
use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Nonce, Sequence, Version};
pub use crate::store::ManifestReference;
use crate::store::ObjectName;

/// An entry of the control log, which contains the complete control state.
///
/// The fields before `kind` identify the entry. Those from `kind` on are the control state: a writer copies everything that it does not change.
#[derive(Clone, Debug, PartialEq, Eq)]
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
    /// Signatures of the entry. This release writes none.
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
    /// A ring was pinned.
    Pin,
    /// A ring was unpinned.
    Unpin,
    /// Retention raised the floor.
    Floor,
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
}

/// The version that the consumers of a ring use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// The name of the ring. Ring "" contains all consumers whose ring has no target of its own.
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
}

/// Keeps a ring at a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hold {
    /// The kind of the hold.
    pub reason: HoldReason,
    /// The author. For information only.
    pub by: String,
    /// The author's explanation.
    pub why: String,
}

/// The kind of a [`Hold`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HoldReason {
    /// An operator pinned the ring.
    Pinned,
    /// A producer committed a newer version and held it back.
    HeldBack,
}

/// A signature of an entry's bytes without signatures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signature {
    /// Identifies the key.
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
    /// The only supported version of the format.
    pub const FORMAT_VERSION: u32 = 1;
    /// The maximum length of a stored entry in bytes.
    pub const LIMIT: u64 = 64 * 1024;
    /// The number of previous entries that an entry names.
    pub const RECENT: usize = 256;
    /// The maximum number of snapshots in an entry.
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
