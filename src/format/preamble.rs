//! The first 64 bytes of a blob.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 8 | magic `89 48 43 42 0d 0a 1a 0a`: a byte outside ASCII, `HCB`, and line ends that a transfer in text mode would change |
//! | 8 | 4 | format version: 1, 2 with patches, or 3 with packed rows |
//! | 12 | 4 | kind: 1 snapshot, 2 delta, 3 reverse delta |
//! | 16 | 8 | offset of the header, 64 |
//! | 24 | 8 | length of the header in bytes, a multiple of 8 |
//! | 32 | 16 | xxh3-128 of the header, big-endian |
//! | 48 | 16 | zero |
//!
//! Numbers are little-endian. Magic, format version, offset and length have the same place in all format versions. A reader can therefore check the
//! hash of a blob first, and tell a newer format from a damaged blob.

use super::error::{Flaw, FormatError};
use crate::identifiers::ContentHash;

/// Length of the preamble, in bytes.
pub const PREAMBLE_LENGTH: usize = 64;
/// The format version of a blob without patches or packed rows.
pub const BLOB_FORMAT_VERSION: u32 = 1;
/// The format version of a blob with patches. Readers of version 1 refuse it, and would otherwise skip the patches.
pub(crate) const PATCHES_FORMAT_VERSION: u32 = 2;
/// The format version of a snapshot with packed rows. A reader that lacks it refuses it by name.
pub(crate) const PACKED_FORMAT_VERSION: u32 = 3;
/// Maximum length of a header, in bytes: room for [`MAX_SECTIONS`](super::MAX_SECTIONS) and a schema.
pub const MAX_HEADER_LENGTH: u64 = 32 << 20;

const MAGIC: [u8; 8] = *b"\x89HCB\r\n\x1a\n";
const MAGIC_AT: usize = 0;
const VERSION_AT: usize = 8;
const KIND_AT: usize = 12;
const HEADER_OFFSET_AT: usize = 16;
const HEADER_LENGTH_AT: usize = 24;
const HEADER_HASH_AT: usize = 32;
const RESERVED_AT: usize = 48;

/// The kind of a blob. The numbers are those of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BlobKind {
    /// Creates a version from nothing.
    Snapshot = 1,
    /// Creates a version from the previous one.
    Delta = 2,
    /// Creates a version from the next one.
    ReverseDelta = 3,
}

impl BlobKind {
    fn from_stored(stored: u32) -> Option<Self> {
        [Self::Snapshot, Self::Delta, Self::ReverseDelta].into_iter().find(|kind| *kind as u32 == stored)
    }
}

/// The preamble of a blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Preamble {
    /// Snapshot, delta or reverse delta.
    pub kind: BlobKind,
    /// Length of the header, in bytes.
    pub header_length: u64,
    /// Hash of the header.
    pub header_hash: ContentHash,
}

impl Preamble {
    /// Creates the preamble of a blob with this `header`.
    #[must_use]
    pub fn of(kind: BlobKind, header: &[u8]) -> Self {
        Self { kind, header_length: header.len() as u64, header_hash: ContentHash::of(header) }
    }

    /// Returns the offset of the first byte after the header.
    #[must_use]
    pub fn header_end(&self) -> u64 {
        PREAMBLE_LENGTH as u64 + self.header_length
    }

    /// Returns the stored bytes for a blob without patches.
    #[must_use]
    pub fn encode(&self) -> [u8; PREAMBLE_LENGTH] {
        self.encode_as(BLOB_FORMAT_VERSION)
    }

    pub(super) fn encode_as(&self, format_version: u32) -> [u8; PREAMBLE_LENGTH] {
        let mut bytes = [0; PREAMBLE_LENGTH];
        let mut put = |at: usize, field: &[u8]| bytes[at..at + field.len()].copy_from_slice(field);
        put(MAGIC_AT, &MAGIC);
        put(VERSION_AT, &format_version.to_le_bytes());
        put(KIND_AT, &(self.kind as u32).to_le_bytes());
        put(HEADER_OFFSET_AT, &(PREAMBLE_LENGTH as u64).to_le_bytes());
        put(HEADER_LENGTH_AT, &self.header_length.to_le_bytes());
        put(HEADER_HASH_AT, &self.header_hash.0);
        bytes
    }

    /// Parses the preamble from `bytes`, the first bytes of the blob `object`.
    ///
    /// Fails with [`FormatError::UnknownFormatVersion`] for a blob of a later release, and with [`FormatError::Corrupt`] for other bytes.
    pub fn parse(bytes: &[u8], object: &str) -> Result<Self, FormatError> {
        let header_length = head_length(bytes, object)? - PREAMBLE_LENGTH as u64;
        let version = u32::from_le_bytes(field(bytes, VERSION_AT));
        if ![BLOB_FORMAT_VERSION, PATCHES_FORMAT_VERSION, PACKED_FORMAT_VERSION].contains(&version) {
            return Err(FormatError::UnknownFormatVersion {
                object: object.to_owned(),
                found: version,
                supported: PACKED_FORMAT_VERSION,
            });
        }
        let corrupt = |at: usize, flaw: Flaw| flaw.at(object, at as u64);
        let kind = u32::from_le_bytes(field(bytes, KIND_AT));
        let kind = BlobKind::from_stored(kind)
            .ok_or_else(|| corrupt(KIND_AT, Flaw::new("the kind of the blob", "1, 2 or 3", kind)))?;
        let reserved = u128::from_le_bytes(field(bytes, RESERVED_AT));
        if reserved != 0 {
            return Err(corrupt(RESERVED_AT, Flaw::new("the reserved part", 0, format!("{reserved:#x}"))));
        }
        Ok(Self { kind, header_length, header_hash: ContentHash(field(bytes, HEADER_HASH_AT)) })
    }
}

/// Returns the length of preamble and header, in bytes, from the first bytes of the blob `object`. The hash of a blob is the hash of these bytes.
///
/// Fails with [`FormatError::Corrupt`] if the bytes do not start a blob, or if the header is longer than [`MAX_HEADER_LENGTH`].
pub fn head_length(bytes: &[u8], object: &str) -> Result<u64, FormatError> {
    let corrupt = |at: usize, flaw: Flaw| Err(flaw.at(object, at as u64));
    if bytes.len() < PREAMBLE_LENGTH {
        let expected = format!("at least {PREAMBLE_LENGTH} bytes");
        return corrupt(0, Flaw::new("the length of the blob", expected, bytes.len()));
    }
    let magic: [u8; 8] = field(bytes, MAGIC_AT);
    if magic != MAGIC {
        return corrupt(MAGIC_AT, Flaw::new("the magic", format!("{MAGIC:02x?}"), format!("{magic:02x?}")));
    }
    let offset = u64::from_le_bytes(field(bytes, HEADER_OFFSET_AT));
    if offset != PREAMBLE_LENGTH as u64 {
        return corrupt(HEADER_OFFSET_AT, Flaw::new("the offset of the header", PREAMBLE_LENGTH, offset));
    }
    let length = u64::from_le_bytes(field(bytes, HEADER_LENGTH_AT));
    if length == 0 || length > MAX_HEADER_LENGTH || !length.is_multiple_of(8) {
        let expected = format!("a multiple of 8, above 0 and at most {MAX_HEADER_LENGTH}");
        return corrupt(HEADER_LENGTH_AT, Flaw::new("the length of the header", expected, length));
    }
    Ok(PREAMBLE_LENGTH as u64 + length)
}

/// Returns the `N` bytes at `at` of a preamble whose length [`head_length`] has checked.
fn field<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    *bytes[at..].first_chunk().expect("fields are within the preamble")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};

    fn sample() -> Preamble {
        Preamble { kind: BlobKind::Delta, header_length: 0x1238, header_hash: ContentHash([7; 16]) }
    }

    #[test]
    fn fields_have_the_documented_offsets() {
        let bytes = sample().encode();
        assert_eq!(bytes[0..8], [0x89, b'H', b'C', b'B', 0x0d, 0x0a, 0x1a, 0x0a]);
        assert_eq!(bytes[8..12], [1, 0, 0, 0]);
        assert_eq!(bytes[12..16], [2, 0, 0, 0]);
        assert_eq!(bytes[16..24], [64, 0, 0, 0, 0, 0, 0, 0]);
        assert_eq!(bytes[24..32], [0x38, 0x12, 0, 0, 0, 0, 0, 0]);
        assert_eq!(bytes[32..48], [7; 16]);
        assert_eq!(bytes[48..64], [0; 16]);
    }

    #[test]
    fn every_kind_is_read_back() {
        for kind in [BlobKind::Snapshot, BlobKind::Delta, BlobKind::ReverseDelta] {
            let preamble = Preamble { kind, ..sample() };
            assert_eq!(Preamble::parse(&preamble.encode(), "blob").unwrap(), preamble);
        }
    }

    #[test]
    fn another_format_version_is_named() {
        let mut bytes = sample().encode();
        bytes[8] = 9;
        let error = Preamble::parse(&bytes, "deltas/1-2").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().starts_with("deltas/1-2: unknown format version 9"), "{error}");
    }

    #[test]
    fn an_invalid_field_is_named() {
        for (at, value, what) in
            [(0, 0, "magic"), (12, 9, "kind"), (16, 1, "offset of the header"), (50, 1, "reserved")]
        {
            let mut bytes = sample().encode();
            bytes[at] = value;
            let error = Preamble::parse(&bytes, "blob").unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Corrupt);
            assert!(error.to_string().contains(what), "{error}");
        }
    }

    #[test]
    fn the_header_length_is_limited() {
        for length in [0, 12, MAX_HEADER_LENGTH + 8, u64::MAX] {
            let bytes = Preamble { header_length: length, ..sample() }.encode();
            assert!(
                Preamble::parse(&bytes, "blob").unwrap_err().to_string().contains("length of the header")
            );
        }
        let longest = Preamble { header_length: MAX_HEADER_LENGTH, ..sample() };
        assert_eq!(Preamble::parse(&longest.encode(), "blob").unwrap(), longest);
    }

    #[test]
    fn a_short_preamble_is_refused() {
        let bytes = sample().encode();
        for length in 0..PREAMBLE_LENGTH {
            assert_eq!(Preamble::parse(&bytes[..length], "blob").unwrap_err().kind(), ErrorKind::Corrupt);
        }
    }
}
