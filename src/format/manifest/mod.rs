//! The manifest of a version.
//!
//! A version exists as soon as a log entry names its manifest. A manifest repeats the links of its ancestors. A consumer can therefore plan a route
//! between any of the last 256 versions after one request, and needs no other manifest to fetch the deltas.

mod check;
mod message;
mod parts;
mod patching;
#[cfg(test)]
mod tests;

use super::error::{Flaw, FormatError};
use super::message::{MAX_TAGS, Tags};
use super::sections::changes::ChangeCounts;
use crate::digest::{KnownDigests, with_annex};
use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Fingerprint, KeySeed, Version};
pub use crate::store::ManifestReference;
use crate::store::ObjectName;
pub use parts::PartSums;
pub(crate) use parts::RangeSums;
pub use patching::{Deltas, Patching};

/// Maximum length of a manifest, in bytes. One is fetched with every version; most are below 40 KiB.
pub const MAX_MANIFEST_LENGTH: usize = 1 << 20;
/// Maximum number of ancestors that a manifest links. Snapshots are at least as frequent, so longer routes are never needed.
pub const MAX_LINKS: usize = 256;
/// The version of the manifest format that this release reads and writes.
pub const MANIFEST_FORMAT_VERSION: u32 = 1;

/// Describes one version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// The dataset of the version.
    pub dataset_id: DatasetId,
    /// The described version.
    pub version: Version,
    /// The previous version; `None` for the first version.
    pub parent: Option<ManifestReference>,
    /// Epoch of the producer that created the version.
    pub epoch: Epoch,
    /// The attempt that created the version. The names of all objects of the version contain it.
    pub attempt: Attempt,
    /// Time of creation in milliseconds since 1970-01-01 UTC. Informational.
    pub created_at_ms: u64,
    /// Hash of the encoded schema.
    pub schema_hash: ContentHash,
    /// Seed of all key hashes.
    pub key_seed: KeySeed,
    /// All types of the version.
    pub types: Vec<TypeSummary>,
    /// Tags of the version.
    pub tags: Tags,
    /// The delta from the parent to this version; `None` for the first version and after a break.
    pub delta: Option<BlobReference>,
    /// The delta from this version to the parent; `None` for the first version and after a break.
    pub reverse_delta: Option<BlobReference>,
    /// The ancestors without a gap, parent first; see [`Manifest::child_links`].
    pub links: Vec<ManifestLink>,
    /// User and host of the producer, for people. Empty if the manifest has none.
    pub writer: String,
    /// Why the version was published, for people. Empty if nobody said it.
    pub message: String,
    /// The version whose content a rollback published again; `None` for other versions.
    pub restores: Option<Version>,
    /// Whether the next deltas have patches, and what the earlier ones expand to.
    pub patching: Patching,
    /// Into how many parts consumers may split a type, and the fingerprints of these parts.
    pub parts: PartSums,
}

/// Identifies a blob by name and hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobReference {
    /// Name of the object in the dataset.
    pub name: String,
    /// Length of the blob, in bytes.
    pub length: u64,
    /// Hash of preamble and header.
    pub hash: ContentHash,
}

/// Describes a type of a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypeSummary {
    /// Name of the type.
    pub name: String,
    /// Number of records.
    pub records: u64,
    /// Fingerprint of the records.
    pub fingerprint: Fingerprint,
    /// How many records changed since the parent; all are added after a break. `None` if the manifest has no counts.
    pub changes: Option<ChangeCounts>,
}

/// Links to an ancestor. The names of its objects are derived from version and attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManifestLink {
    /// Version of the ancestor.
    pub version: Version,
    /// The attempt that created it.
    pub attempt: Attempt,
    /// Hash of its stored manifest.
    pub manifest_hash: ContentHash,
    /// The delta from its parent to the ancestor; `None` for the first version and after a break.
    pub delta: Option<LinkedBlob>,
    /// The delta from the ancestor to its parent; `None` for the first version and after a break.
    pub reverse_delta: Option<LinkedBlob>,
}

/// A linked delta. Its name is derived from the link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkedBlob {
    /// Length of the blob, in bytes.
    pub length: u64,
    /// Hash of preamble and header.
    pub hash: ContentHash,
}

impl LinkedBlob {
    fn reference(self, name: ObjectName) -> BlobReference {
        BlobReference { name: name.to_string(), length: self.length, hash: self.hash }
    }
}

impl From<&BlobReference> for LinkedBlob {
    fn from(blob: &BlobReference) -> Self {
        Self { length: blob.length, hash: blob.hash }
    }
}

impl ManifestLink {
    /// Returns a reference to the manifest of the ancestor.
    #[must_use]
    pub fn manifest_reference(&self) -> ManifestReference {
        ManifestReference { version: self.version, attempt: self.attempt, hash: self.manifest_hash }
    }

    /// Returns a reference to the delta from its parent to the ancestor.
    #[must_use]
    pub fn delta_reference(&self) -> Option<BlobReference> {
        let from = Version(self.version.0.checked_sub(1)?);
        Some(self.delta?.reference(ObjectName::Delta { from, to: self.version, attempt: self.attempt }))
    }

    /// Returns a reference to the reverse delta from the ancestor to its parent.
    #[must_use]
    pub fn reverse_delta_reference(&self) -> Option<BlobReference> {
        let to = Version(self.version.0.checked_sub(1)?);
        Some(self.reverse_delta?.reference(ObjectName::ReverseDelta {
            from: self.version,
            to,
            attempt: self.attempt,
        }))
    }

    /// Tells whether no delta leads to this version, so that it is only reached by snapshot.
    #[must_use]
    pub fn is_break(&self) -> bool {
        self.delta.is_none()
    }
}

/// Fails if `text` is too long for a manifest. Producers check their texts early, because a manifest is written at the end of a cycle.
pub(crate) fn ensure_storable(what: &str, text: &str) -> Result<(), FormatError> {
    super::message::check_text(what, text).map_err(Flaw::refused)
}

impl Manifest {
    /// The tag that lists the fields which the version does not fill. The state lacks it.
    pub const UNWRITTEN_TAG: &'static str = "hollowcast.unwritten";

    /// The tag that release 0.2.4 gives a version whose producer has declared its fields.
    const DECLARED_TAG: &'static str = "hollowcast.declared";

    /// The tag that marks a version whose dataset has packed snapshots. Every writer passes it on.
    const PACKED_TAG: &'static str = "hollowcast.packed";

    /// The tag that marks a version without dangling references. Its value is the attempt, so a copy has no effect.
    const NO_DANGLING_TAG: &'static str = "hollowcast.no_dangling";

    /// Tells whether the writer has found that the version has no dangling references.
    pub(crate) fn has_checked_references(&self) -> bool {
        self.tags.get(Self::NO_DANGLING_TAG) == Some(&self.attempt.to_string())
    }

    /// Notes the result of the check, unless there is no room for another tag.
    pub(crate) fn set_checked_references(&mut self, are_checked: bool) {
        self.tags.remove(Self::NO_DANGLING_TAG);
        if are_checked && self.tags.len() < MAX_TAGS {
            self.tags.insert(Self::NO_DANGLING_TAG.to_owned(), self.attempt.to_string());
        }
    }

    /// Tells whether the owner has chosen packed snapshots, for this version and the next ones.
    #[must_use]
    pub fn has_packed_snapshots(&self) -> bool {
        self.tags.contains_key(Self::PACKED_TAG)
    }

    pub(crate) fn set_packed_snapshots(&mut self, are_packed: bool) {
        self.tags.remove(Self::PACKED_TAG);
        self.tags.extend(are_packed.then(|| (Self::PACKED_TAG.to_owned(), "true".to_owned())));
    }

    /// Returns the tags to show in a list of versions.
    #[must_use]
    pub fn listed_tags(&self) -> Tags {
        let mut tags = self.tags.clone();
        let lists = || {
            super::list_tag::FORMER.iter().chain(&super::SPELLINGS).chain([&super::OMITTED, &super::UNFILLED])
        };
        tags.retain(|tag, _| !lists().any(|list| list.owns(tag)));
        tags.remove(Self::DECLARED_TAG);
        tags.remove(Self::PACKED_TAG);
        tags.remove(Self::NO_DANGLING_TAG);
        tags
    }

    /// Tells whether no delta leads to this version, so that it is only reached by snapshot. True for the first version.
    #[must_use]
    pub fn is_break(&self) -> bool {
        self.delta.is_none()
    }

    /// Returns the links for the manifest of the next version: to this version, whose stored manifest has the hash `own_hash`, and to its ancestors
    /// down to `floor`, at most [`MAX_LINKS`].
    #[must_use]
    pub fn child_links(&self, own_hash: ContentHash, floor: Version) -> Vec<ManifestLink> {
        let all = std::iter::once(self.link(own_hash)).chain(self.links.iter().cloned());
        all.take_while(|link| link.version >= floor).take(MAX_LINKS).collect()
    }

    /// Returns the link to this version, whose stored manifest has the hash `own_hash`.
    pub(crate) fn link(&self, own_hash: ContentHash) -> ManifestLink {
        ManifestLink {
            version: self.version,
            attempt: self.attempt,
            manifest_hash: own_hash,
            delta: self.delta.as_ref().map(LinkedBlob::from),
            reverse_delta: self.reverse_delta.as_ref().map(LinkedBlob::from),
        }
    }

    /// Returns the stored bytes.
    ///
    /// Fails with [`FormatError::Refused`] if the manifest breaks a rule or exceeds [`MAX_MANIFEST_LENGTH`].
    pub fn encode(&self) -> Result<Vec<u8>, FormatError> {
        check::manifest(self).map_err(Flaw::refused)?;
        let bytes = message::encode(self);
        check::length(bytes.len()).map_err(Flaw::refused)?;
        Ok(bytes)
    }

    /// Like [`Manifest::encode`], with the digests of all objects that it names.
    pub(crate) fn encode_signed(&self, known: &KnownDigests) -> Result<Vec<u8>, FormatError> {
        let bytes = with_annex(&self.encode()?, &known.pairs(self.references()));
        check::length(bytes.len()).map_err(Flaw::refused)?;
        Ok(bytes)
    }

    /// Lists the hashes of the manifests and blobs that it names, with their versions.
    pub(crate) fn references(&self) -> impl Iterator<Item = (Version, ContentHash)> {
        let own = self.delta.iter().chain(&self.reverse_delta).map(|blob| (self.version, blob.hash));
        let linked = self.links.iter().flat_map(|link| {
            let blobs = link.delta.into_iter().chain(link.reverse_delta).map(|blob| blob.hash);
            blobs.chain([link.manifest_hash]).map(|hash| (link.version, hash))
        });
        own.chain(linked).chain(self.parent.map(|parent| (parent.version, parent.hash)))
    }

    /// Decodes and verifies the manifest that `reference` names.
    ///
    /// Fails with [`FormatError::Corrupt`] if `bytes` have another hash, describe another version or break a rule, and with
    /// [`FormatError::UnknownFormatVersion`] if a later release wrote them in another format. Unknown fields are ignored.
    pub fn decode(bytes: &[u8], reference: &ManifestReference) -> Result<Self, FormatError> {
        let object = reference.name().to_string();
        let corrupt = |flaw: Flaw| flaw.at(&object, 0);
        check::length(bytes.len()).map_err(corrupt)?;
        check::hash(bytes, reference.hash).map_err(corrupt)?;
        let message = super::message::open(bytes).map_err(corrupt)?;
        message::check_format_version(&message, &object)?;
        let manifest = message::decode(&message).map_err(corrupt)?;
        check::identity(&manifest, reference.version).map_err(corrupt)?;
        check::manifest(&manifest).map_err(corrupt)?;
        Ok(manifest)
    }
}
