//! The section table of a blob.

use std::fmt;

use crate::identifiers::{ContentHash, TypeId};
use crate::part::Part;

/// The content of a section. The numbers are those of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SectionKind {
    /// Rows of a shard, in a snapshot. Packed ones have an [`unpacked_length`](SectionEntry::unpacked_length), and
    /// are stored under a number of their own.
    Rows = 1,
    /// Perfect hash of a shard, in a snapshot.
    Keys = 2,
    /// Added, changed and removed records, in a delta or reverse delta.
    Changes = 3,
    /// The same as changed fields, in a delta.
    Patches = 4,
}

impl SectionKind {
    pub(crate) fn from_stored(stored: u16) -> Option<Self> {
        [Self::Rows, Self::Keys, Self::Changes, Self::Patches].into_iter().find(|kind| *kind as u16 == stored)
    }
}

impl fmt::Display for SectionKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Rows => "rows",
            Self::Keys => "keys",
            Self::Changes => "changes",
            Self::Patches => "patches",
        })
    }
}

/// The encoding of a stored section. The numbers are those of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Codec {
    /// Uncompressed, aligned to [`SECTION_ALIGNMENT`](super::SECTION_ALIGNMENT).
    Plain = 0,
    /// A zstd frame with a window of at most 8 MiB.
    Zstd = 1,
}

impl Codec {
    pub(crate) fn from_stored(stored: u16) -> Option<Self> {
        [Self::Plain, Self::Zstd].into_iter().find(|codec| *codec as u16 == stored)
    }
}

/// Identifies a section within its blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SectionId {
    /// The type of the records.
    pub type_id: TypeId,
    /// The content of the section.
    pub kind: SectionKind,
    /// Number of this part. It contains the key hashes whose upper log2(`parts`) bits are this number.
    pub part: u32,
    /// Number of parts of this kind and type, a power of two.
    pub parts: u32,
}

impl SectionId {
    /// Returns the key hashes of a section from a verified header.
    pub(crate) fn range(self) -> Part {
        Part::any(self.part, self.parts)
    }
}

impl fmt::Display for SectionId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { type_id, kind, part, parts } = self;
        write!(out, "{kind} of type {:016x}, part {part} of {parts}", type_id.0)
    }
}

/// An entry of the section table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SectionEntry {
    /// Identifies the section.
    pub id: SectionId,
    /// Encoding of the stored bytes.
    pub codec: Codec,
    /// Offset of the first stored byte in the blob.
    pub offset: u64,
    /// Number of stored bytes.
    pub stored_length: u64,
    /// Number of decoded bytes.
    pub plain_length: u64,
    /// Hash of the decoded bytes.
    pub hash: ContentHash,
    /// Set if the decoded bytes are packed rows: about the length of the rows section that they unpack to.
    pub unpacked_length: Option<u64>,
}

impl SectionEntry {
    /// Returns the offset of the first byte after the section.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.offset + self.stored_length
    }

    /// Returns the bytes that the section takes on a host. Packed rows count with both of their forms.
    pub(crate) fn host_bytes(&self) -> u64 {
        self.plain_length + self.unpacked_length.unwrap_or(0)
    }
}
