//! The header of a blob: which version it creates from which, and where its sections are.

mod check;
mod message;
mod table;
#[cfg(test)]
mod tests;

pub use check::{MAX_PARTS, MAX_SECTION_LENGTH, MAX_SECTIONS, MAX_TYPES, SECTION_ALIGNMENT};
pub(super) use message::encode;
pub use table::{Codec, SectionEntry, SectionId, SectionKind};

use std::collections::HashMap;

use super::digest::{check_digest, missing};
use super::error::{Flaw, FormatError, ensure};
use super::manifest::BlobReference;
use super::message::Tags;
use super::preamble::{BlobKind, PREAMBLE_LENGTH, Preamble, head_length};
use crate::digest::{Digest, annex_of, find_pair};
use crate::identifiers::{ContentHash, DatasetId, Fingerprint, KeySeed, TypeId, Version};

/// Describes the change that a blob contains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobDescription {
    /// Snapshot, delta or reverse delta.
    pub kind: BlobKind,
    /// The dataset of the blob.
    pub dataset_id: DatasetId,
    /// The version that the blob is applied to: [`Version::NONE`] for a snapshot, the newer version for a reverse delta.
    pub from_version: Version,
    /// The version that the blob creates.
    pub to_version: Version,
    /// Seed of all key hashes. A delta can only be applied to a version with the same seed.
    pub key_seed: KeySeed,
    /// The changed types. A snapshot lists all types.
    pub types: Vec<TypeTransition>,
    /// The encoded schema of `to_version`; `None` in a delta that does not change the schema.
    pub schema: Option<Vec<u8>>,
    /// The tags of `to_version`. A reverse delta restores the tags of the older version (semantics 12).
    pub tags: Tags,
}

/// Describes how a blob changes a type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypeTransition {
    /// Name of the type.
    pub name: String,
    /// Fingerprint before the change; zero in a snapshot, and for a new type.
    pub from_fingerprint: Fingerprint,
    /// Fingerprint after the change.
    pub to_fingerprint: Fingerprint,
    /// Number of records after the change.
    pub records: u64,
}

/// The verified header of a blob.
///
/// Sections are within the blob, in ascending order, and do not overlap. Each belongs to a type of the description, and all parts of a kind and type
/// are present. Sections of unknown kinds are skipped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobHeader {
    description: BlobDescription,
    sections: Vec<SectionEntry>,
    hash: ContentHash,
    header_end: u64,
    blob_length: u64,
    /// The digests of the sections by their names; empty unless the header was checked against its own digest.
    digests: HashMap<ContentHash, Digest>,
}

impl BlobHeader {
    /// Parses and verifies the header from `bytes`, the first bytes of the blob that `reference` names. [`head_length`] tells how many bytes are
    /// needed; further bytes are ignored.
    ///
    /// Fails with [`FormatError::Corrupt`] if the bytes do not have the hash of the reference or break a rule of the format, and with
    /// [`FormatError::UnknownFormatVersion`] if a later release wrote the blob in another format.
    pub fn parse(bytes: &[u8], reference: &BlobReference) -> Result<Self, FormatError> {
        let object = reference.name.as_str();
        let length = head_length(bytes, object)?;
        let head = bytes.get(..length as usize).ok_or_else(|| {
            let expected = format!("{length} bytes");
            Flaw::new("the length of preamble and header", expected, bytes.len()).at(object, 0)
        })?;
        let hash = ContentHash::of(head);
        ensure(hash == reference.hash, || Flaw::new("the hash of the blob", reference.hash, hash))
            .map_err(|flaw| flaw.at(object, 0))?;
        let preamble = Preamble::parse(head, object)?;
        read(head, &preamble, reference.length).map_err(|flaw| flaw.at(object, PREAMBLE_LENGTH as u64))
    }

    /// Like [`BlobHeader::parse`], for a process with keys. The hash of each section is replaced by the [name](Digest::name) of its digest.
    pub(crate) fn parse_signed(
        bytes: &[u8],
        reference: &BlobReference,
        digest: Digest,
    ) -> Result<Self, FormatError> {
        let object = reference.name.as_str();
        let head = bytes.get(..head_length(bytes, object)? as usize).unwrap_or(bytes);
        check_digest(head, digest, object)?;
        let mut header = Self::parse(head, reference)?;
        let pairs = annex_of(&head[PREAMBLE_LENGTH..]).unwrap_or_default();
        for section in &mut header.sections {
            let digest = find_pair(pairs, section.hash)
                .ok_or_else(|| missing(section.id).at(object, section.offset))?;
            section.hash = digest.name();
            header.digests.insert(section.hash, digest);
        }
        Ok(header)
    }

    /// Returns the digest that `section` must have, if the header comes from [`BlobHeader::parse_signed`].
    pub(crate) fn digest_of(&self, section: &SectionEntry) -> Option<Digest> {
        self.digests.get(&section.hash).copied()
    }

    /// Returns the description of the change.
    #[must_use]
    pub fn description(&self) -> &BlobDescription {
        &self.description
    }

    /// Returns the section table, in the order of the blob.
    #[must_use]
    pub fn sections(&self) -> &[SectionEntry] {
        &self.sections
    }

    /// Returns the sections of one type, in the order of the blob.
    pub fn sections_of(&self, type_id: TypeId) -> impl Iterator<Item = &SectionEntry> {
        self.sections.iter().filter(move |section| section.id.type_id == type_id)
    }

    /// Returns the hash of the blob: the hash of preamble and header.
    #[must_use]
    pub fn hash(&self) -> ContentHash {
        self.hash
    }

    /// Returns the length of preamble and header, in bytes.
    #[must_use]
    pub fn header_end(&self) -> u64 {
        self.header_end
    }

    /// Returns the length of the whole blob, in bytes.
    #[must_use]
    pub fn blob_length(&self) -> u64 {
        self.blob_length
    }
}

/// Reads and verifies `head`, the preamble and header of a blob with the right hash.
fn read(head: &[u8], preamble: &Preamble, blob_length: u64) -> Result<BlobHeader, Flaw> {
    let header = &head[PREAMBLE_LENGTH..];
    let header_hash = ContentHash::of(header);
    ensure(header_hash == preamble.header_hash, || {
        Flaw::new("the hash of the header", preamble.header_hash, header_hash)
    })?;
    let header_end = preamble.header_end();
    let (description, sections) = message::decode(header, preamble.kind, header_end..blob_length)?;
    check::description(&description)?;
    check::sections(&sections, &description)?;
    Ok(BlobHeader {
        description,
        sections,
        hash: ContentHash::of(head),
        header_end,
        blob_length,
        digests: HashMap::new(),
    })
}

/// Rejects everything that [`BlobHeader::parse`] would reject, before it is written.
pub(super) fn check(description: &BlobDescription, sections: &[SectionEntry]) -> Result<(), FormatError> {
    check::description(description)
        .and_then(|()| check::sections(sections, description))
        .map_err(Flaw::refused)
}
