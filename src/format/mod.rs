//! Blobs and manifests: the immutable objects of a dataset, from plain structs to bytes and back.
//!
//! A **blob** carries a snapshot, a delta or a reverse delta:
//!
//! ```text
//! 0    preamble, 64 bytes          magic, kind, length and hash of the header
//! 64   header                      which version becomes which, section table
//!      section, section, …         uncompressed sections start on a multiple of 4096
//! ```
//!
//! The hash of a blob covers preamble and header, and the header contains the hashes of the sections. A reader that knows the hash of a blob can
//! therefore fetch any single section and verify every byte. [`BlobWriter`] collects sections from many threads and returns a [`FinishedBlob`].
//! [`BlobHeader`] is parsed from the first bytes of a stored blob. [`SectionDecoder`] decompresses and verifies a section.
//!
//! A **[`Manifest`]** describes one version and links to its ancestors, so that a consumer can plan a route after one request.
//!
//! Each number is checked before it is used. Invalid bytes cause a [`FormatError`] that names object and offset, never a panic, and never use more
//! memory or disk than the [limits](self#constants) allow. `docs/internals/format.md` specifies the format.

mod blob;
mod digest;
mod error;
mod header;
mod list_tag;
mod manifest;
mod message;
mod preamble;
#[cfg(test)]
pub(crate) mod samples;
mod section;
pub(crate) mod sections;

pub(crate) use blob::RangeCut;
pub(crate) use blob::StagedSection;
pub use blob::{BlobWriter, BlobWriterOptions, Compression, FinishedBlob};
pub(crate) use digest::{check_digest, known_digest};
pub use error::FormatError;
pub use header::{
    BlobDescription, BlobHeader, Codec, MAX_PARTS, MAX_SECTION_LENGTH, MAX_SECTIONS, MAX_TYPES,
    SECTION_ALIGNMENT, SectionEntry, SectionId, SectionKind, TypeTransition,
};
pub use list_tag::UNFILLED;
pub(crate) use list_tag::{OMITTED, SPELLINGS};
pub use manifest::{
    BlobReference, Deltas, LinkedBlob, MANIFEST_FORMAT_VERSION, MAX_LINKS, MAX_MANIFEST_LENGTH, Manifest,
    ManifestLink, ManifestReference, PartSums, Patching, TypeSummary,
};
pub(crate) use manifest::{RangeSums, ensure_storable};
pub use message::{MAX_TAGS, MAX_TEXT_LENGTH, Tags};
pub use preamble::{
    BLOB_FORMAT_VERSION, BlobKind, MAX_HEADER_LENGTH, PREAMBLE_LENGTH, Preamble, head_length,
};
pub use section::SectionDecoder;
