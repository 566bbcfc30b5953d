//! The name of a section.

use std::fmt;

use crate::identifiers::ContentHash;

/// Names a section by its content, including the frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SectionName {
    /// xxh3-128 of the bytes; for a process with keys, the first half of their digest.
    pub hash: ContentHash,
    /// Number of bytes.
    pub length: u64,
}

impl SectionName {
    const SEGMENT: &str = ".seg";

    /// Hashes `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self { hash: ContentHash::of(bytes), length: bytes.len() as u64 }
    }

    /// Returns the name of the section's file.
    pub(super) fn segment_file(self) -> String {
        format!("{self}{}", Self::SEGMENT)
    }

    /// Returns the path of the section's file in a state directory.
    pub(crate) fn relative_path(self) -> String {
        format!("segments/{}", self.segment_file())
    }

    /// Returns the name of the seal's file.
    pub(super) fn seal_file(self) -> String {
        format!("{self}.seal")
    }

    /// Parses the name of a section's file.
    pub(super) fn of_segment_file(file: &str) -> Option<Self> {
        Self::parse(file.strip_suffix(Self::SEGMENT)?)
    }

    /// Parses a printed name.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (hash, length) = text.split_once('-')?;
        let hash = ContentHash(u128::from_str_radix(hash, 16).ok()?.to_be_bytes());
        let name = Self { hash, length: length.parse().ok()? };
        (name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for SectionName {
    /// Writes `<32 hex digits>-<length>`.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}-{}", self.hash, self.length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// xxh3-128 of no bytes, from the published test vectors.
    const EMPTY: &str = "99aa06d3014798d86001c324468d497f-0";

    #[test]
    fn a_name_is_hash_and_length() {
        let name = SectionName::of(b"");
        assert_eq!(name.to_string(), EMPTY);
        assert_eq!(SectionName::parse(EMPTY), Some(name));
        assert_eq!(SectionName::of_segment_file(&name.segment_file()), Some(name));
        assert_eq!(SectionName::of_segment_file(&name.seal_file()), None);
    }

    #[test]
    fn other_texts_are_not_names() {
        for text in [
            "",
            "99aa06d3014798d86001c324468d497f",
            "99aa06d3014798d86001c324468d497f-",
            "99aa06d3014798d86001c324468d497f-00",
            "99AA06D3014798D86001C324468D497F-0",
            "9aa06d3014798d86001c324468d497f-0",
            "99aa06d3014798d86001c324468d497f-18446744073709551616",
            "99aa06d3014798d86001c324468d497f-0 ",
        ] {
            assert_eq!(SectionName::parse(text), None, "{text}");
        }
    }
}
