//! Sections that a task has stored, and that its driver copies into a blob without decoding them.

use std::io;

use xxhash_rust::xxh3::Xxh3;

use super::super::header::SectionEntry;
use super::super::preamble::PREAMBLE_LENGTH;
use super::{FinishedBlob, RangeCut};
use crate::digest::{Digest, annex_of, find_pair};
use crate::identifiers::ContentHash;
use crate::store::ObjectName;

/// The number of bytes that are read at a time to hash them.
const BUFFER_BYTES: u64 = 1 << 20;

/// A section in a staged object.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StagedSection {
    pub(crate) object: ObjectName,
    /// Has the id for the joined blob, and the offset in the staged object.
    pub(crate) entry: SectionEntry,
    /// Of the plain bytes, in a signed dataset.
    pub(crate) digest: Option<Digest>,
    pub(crate) stored_hash: ContentHash,
}

impl FinishedBlob {
    /// Describes the sections of the range of `cut`, for when this blob is stored as `object`.
    pub(crate) fn staged_as(
        &self,
        object: ObjectName,
        cut: RangeCut,
        is_signed: bool,
    ) -> io::Result<Vec<StagedSection>> {
        let mut head = vec![0; self.header().header_end() as usize];
        self.read_at(0, &mut head)?;
        let digests = annex_of(&head[PREAMBLE_LENGTH..]).filter(|_| is_signed);
        let sections = self.header().sections_of(cut.type_id).map(|entry| {
            Ok(StagedSection {
                object,
                entry: SectionEntry { id: cut.within_type(entry.id), ..*entry },
                digest: digests.and_then(|pairs| find_pair(pairs, entry.hash)),
                stored_hash: self.stored_hash(entry)?,
            })
        });
        sections.collect()
    }

    fn stored_hash(&self, entry: &SectionEntry) -> io::Result<ContentHash> {
        let (mut hasher, mut buffer) = (Xxh3::new(), Vec::new());
        for offset in (entry.offset..entry.end()).step_by(BUFFER_BYTES as usize) {
            buffer.resize(BUFFER_BYTES.min(entry.end() - offset) as usize, 0);
            self.read_at(offset, &mut buffer)?;
            hasher.update(&buffer);
        }
        Ok(ContentHash(hasher.digest128().to_be_bytes()))
    }
}
