//! A complete blob before it is uploaded.

use std::fmt;
use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::super::header::BlobHeader;
use super::super::manifest::BlobReference;
use super::staged::StagedSection;
use super::temporary_file::TemporaryFile;
use crate::digest::{Digest, KnownDigests};
use crate::identifiers::ContentHash;

/// Fewer bytes than these are copied, because a mapping would take longer.
const MAPPED_BYTES: u64 = 256 << 10;

/// A complete blob in a temporary file. Cheap to clone; any part can be read from any thread.
#[derive(Clone)]
pub struct FinishedBlob(Arc<Content>);

struct Content {
    header: BlobHeader,
    /// Of preamble and header, if the sections have digests.
    digest: Option<Digest>,
    /// Preamble and header, then the sections. Bytes between two pieces are padding.
    pieces: Vec<Piece>,
    file: TemporaryFile,
    /// See [`FinishedBlob::staged`].
    staged: Vec<StagedSection>,
}

/// A range of the blob, and its position in the temporary file.
pub(super) struct Piece {
    pub(super) offset: u64,
    pub(super) length: u64,
    pub(super) position: u64,
    /// The hash of the whole piece, when it was written.
    pub(super) hash: u64,
}

impl Piece {
    fn end(&self) -> u64 {
        self.offset + self.length
    }
}

impl FinishedBlob {
    pub(super) fn new(
        header: BlobHeader,
        digest: Option<Digest>,
        pieces: Vec<Piece>,
        file: TemporaryFile,
    ) -> Self {
        Self(Arc::new(Content { header, digest, pieces, file, staged: Vec::new() }))
    }

    /// Notes where the bytes of all sections are. The blob must be new, and all its sections [staged](super::BlobWriter::add_staged).
    pub(crate) fn joined_from(mut self, mut staged: Vec<StagedSection>) -> Self {
        let content = Arc::get_mut(&mut self.0).expect("a new blob has no clone");
        staged.sort_unstable_by_key(|section| section.entry.id);
        let place = |id| staged.binary_search_by_key(&id, |section| section.entry.id).expect("it was added");
        content.staged = content.header.sections().iter().map(|entry| staged[place(entry.id)]).collect();
        content.pieces.truncate(1);
        self
    }

    /// Returns the source of each section of a joined blob, in the order of the header. Such a blob reads as zeros after its header.
    pub(crate) fn staged(&self) -> &[StagedSection] {
        &self.0.staged
    }

    /// Makes the digest of the blob known, for the manifest or the log entry that will name it.
    pub(crate) fn vouch(&self, known: Option<&KnownDigests>) {
        if let Some(known) = known {
            let digest = self.0.digest.expect("a writer with keys writes digests");
            known.add(self.0.header.description().to_version, self.hash(), digest);
        }
    }

    /// Returns the hash of the blob: the hash of its preamble and header.
    #[must_use]
    pub fn hash(&self) -> ContentHash {
        self.0.header.hash()
    }

    /// Returns the length of the blob, in bytes.
    #[must_use]
    pub fn length(&self) -> u64 {
        self.0.header.blob_length()
    }

    /// Returns the header of the blob.
    #[must_use]
    pub fn header(&self) -> &BlobHeader {
        &self.0.header
    }

    /// Returns a reference to this blob when it is stored as `name`.
    #[must_use]
    pub fn reference(&self, name: impl Into<String>) -> BlobReference {
        BlobReference { name: name.into(), length: self.length(), hash: self.hash() }
    }

    /// Fills `bytes` with the bytes of the blob at `offset`. Fails only if the temporary file cannot be read.
    ///
    /// # Panics
    ///
    /// If the blob has fewer bytes.
    pub fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        let end = offset + bytes.len() as u64;
        assert!(end <= self.length(), "a read within the blob");
        bytes.fill(0);
        self.pieces_within(offset..end).try_for_each(|piece| {
            let target = &mut bytes[(piece.offset - offset) as usize..][..piece.length as usize];
            self.0.file.read_at(piece.position, target)
        })
    }

    /// Fails if the temporary file no longer has the bytes that were written to it (keeps semantics 24).
    pub(crate) fn ensure_intact(&self) -> io::Result<()> {
        for piece in &self.0.pieces {
            if self.0.file.hash_at(piece.position, piece.length)? != piece.hash {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "it was damaged, so check the disk"));
            }
        }
        Ok(())
    }

    /// Returns the bytes at `range` in several chunks, of which the large ones are mapped. Fails and panics as [`FinishedBlob::read_at`].
    pub(crate) fn chunks(&self, range: Range<u64>) -> io::Result<Vec<Bytes>> {
        let copy = |range: Range<u64>| {
            let mut bytes = vec![0; (range.end - range.start) as usize];
            self.read_at(range.start, &mut bytes).map(|()| Bytes::from(bytes))
        };
        let (mut chunks, mut done) = (Vec::new(), range.start);
        for piece in self.pieces_within(range.clone()).filter(|piece| piece.length >= MAPPED_BYTES) {
            // What cannot be mapped is copied.
            if let Ok(mapped) = self.0.file.map(piece.position, piece.length as usize) {
                chunks.extend([copy(done..piece.offset)?, mapped]);
                done = piece.end();
            }
        }
        chunks.push(copy(done..range.end)?);
        chunks.retain(|chunk| !chunk.is_empty());
        Ok(chunks)
    }

    /// Returns the pieces, cut to `range`.
    fn pieces_within(&self, range: Range<u64>) -> impl Iterator<Item = Piece> {
        let Range { start, end } = range;
        let first = self.0.pieces.partition_point(|piece| piece.end() <= start);
        self.0.pieces[first..].iter().take_while(move |piece| piece.offset < end).map(move |piece| {
            let offset = piece.offset.max(start);
            Piece {
                offset,
                length: piece.end().min(end) - offset,
                position: piece.position + (offset - piece.offset),
                ..*piece
            }
        })
    }
}

impl fmt::Debug for FinishedBlob {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_tuple("FinishedBlob").field(&self.0.header).finish()
    }
}

#[cfg(test)]
mod tests {
    use crate::format::samples::{blob, snapshot_sections};
    use crate::format::{BlobKind, Compression};

    #[test]
    fn a_flipped_bit_in_any_piece_of_the_temporary_file_is_found_semantics_24() {
        let blob = blob(BlobKind::Snapshot, Compression::Zstd { level: 1 }, &snapshot_sections(3000));
        for piece in &blob.0.pieces {
            blob.ensure_intact().unwrap();
            blob.0.file.flip_bit(piece.position + piece.length - 1);
            assert!(blob.ensure_intact().unwrap_err().to_string().contains("damaged"));
            blob.0.file.flip_bit(piece.position + piece.length - 1);
        }
    }
}
