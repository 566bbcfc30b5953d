//! Collects the sections of a blob and creates its header.

use std::collections::HashMap;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use zstd::stream::write::Encoder;
use zstd::zstd_safe::compress_bound;

use super::super::error::{Flaw, FormatError, ensure};
use super::super::header::{
    self, BlobDescription, BlobHeader, Codec, MAX_SECTION_LENGTH, SECTION_ALIGNMENT, SectionEntry, SectionId,
    SectionKind,
};
use super::super::manifest::BlobReference;
use super::super::preamble::{
    BLOB_FORMAT_VERSION, MAX_HEADER_LENGTH, PACKED_FORMAT_VERSION, PATCHES_FORMAT_VERSION, PREAMBLE_LENGTH,
    Preamble,
};
use super::finished::{FinishedBlob, Piece};
use super::packing_cost::PackingCost;
use super::range_cut::RangeCut;
use super::staged::StagedSection;
use super::temporary_file::{RangeWriter, TemporaryFile};
use crate::digest::{Digest, with_annex, write_pairs};
use crate::identifiers::{ContentHash, TypeId};
use crate::segment::WordBuffer;
use crate::workers::Spares;

/// The least number of bytes that pay for a zstd block with a table of codes of its own.
const BLOCK_BYTES: usize = 256;
/// The length of the header of a zstd block.
const BLOCK_HEADER_BYTES: usize = 3;
/// The number of pieces of a section that are compressed to estimate all of it.
const SAMPLES: usize = 16;
/// The length of each of these pieces.
const SAMPLE_BYTES: usize = 8 << 10;

/// The compression of sections in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    /// No compression.
    Plain,
    /// Compression with zstd.
    Zstd {
        /// Compression level, 1 to 19. Level 1 halves records at about half a gigabyte a second and core; higher levels gain little.
        level: i32,
    },
}

impl Default for Compression {
    /// Returns zstd with level 1.
    fn default() -> Self {
        Self::Zstd { level: 1 }
    }
}

impl Compression {
    /// Estimates the length of a section in a blob, from a sample.
    pub(crate) fn stored_length(self, plain: &[u8]) -> u64 {
        let Self::Zstd { level } = self else { return plain.len() as u64 };
        let pieces = plain.chunks(plain.len().div_ceil(SAMPLES).max(SAMPLE_BYTES));
        let mut sample = Vec::new();
        for piece in pieces {
            // The start of a section is not typical of it: hashes do not compress, while wide and sparse rows do.
            let length = piece.len().min(SAMPLE_BYTES);
            sample.extend_from_slice(&piece[(piece.len() - length) / 2..][..length]);
        }
        let compressed = zstd::bulk::compress(&sample, level).map_or(sample.len(), |bytes| bytes.len());
        plain.len() as u64 * compressed as u64 / sample.len() as u64
    }
}

/// Options of a [`BlobWriter`].
#[derive(Clone, Debug, Default)]
pub struct BlobWriterOptions {
    /// The compression of sections. Default: zstd with level 1.
    pub compression: Compression,
    /// Folder of the temporary file, which grows to the size of the blob. Default: the system's folder for temporary files.
    pub temporary_folder: Option<PathBuf>,
    /// Whether the header has the digests of the sections, as in a signed dataset. Default: no.
    pub digests: bool,
    /// Set for the blobs of a task, which have one range of one type.
    pub cut: Option<RangeCut>,
    /// Whether the shards of a snapshot are packed. Default: no.
    pub packs_rows: bool,
}

/// Collects the sections of a blob, from many threads at once.
#[derive(Debug)]
pub struct BlobWriter {
    pub(crate) cut: Option<RangeCut>,
    pub(crate) packs_rows: bool,
    compression: Compression,
    packing_cost: PackingCost,
    has_digests: bool,
    file: TemporaryFile,
    sections: Mutex<Vec<EncodedSection>>,
    /// For compressed sections.
    buffers: Spares<WordBuffer>,
}

#[derive(Debug)]
struct EncodedSection {
    /// The offset is set when the blob is finished.
    entry: SectionEntry,
    /// Position in the temporary file.
    position: u64,
    /// The hash of the bytes at that position.
    stored_hash: u64,
    digest: Option<Digest>,
}

impl BlobWriter {
    /// Creates a writer without sections.
    ///
    /// Fails with [`FormatError::Refused`] for an invalid compression level, and with [`FormatError::Temporary`] if the temporary file cannot be
    /// created.
    pub fn new(options: &BlobWriterOptions) -> Result<Self, FormatError> {
        if let Compression::Zstd { level } = options.compression {
            // Higher levels need windows that readers refuse.
            ensure((1..=19).contains(&level), || Flaw::new("with this zstd level", "1 to 19", level))
                .map_err(Flaw::refused)?;
        }
        let file = TemporaryFile::new(options.temporary_folder.as_deref())?;
        Ok(Self {
            cut: options.cut,
            packs_rows: options.packs_rows,
            compression: options.compression,
            packing_cost: PackingCost::default(),
            has_digests: options.digests,
            file,
            sections: Mutex::default(),
            buffers: Spares::new(),
        })
    }

    /// Adds a section with the bytes `plain`.
    pub fn add_section(&self, id: SectionId, plain: &[u8]) -> Result<(), FormatError> {
        self.add_streams(id, plain, &[])
    }

    /// Adds a section whose bytes change their nature at the ascending offsets `starts`.
    pub fn add_streams(&self, id: SectionId, plain: &[u8], starts: &[usize]) -> Result<(), FormatError> {
        self.add_hashed(id, (plain, ContentHash::of(plain)), starts)
    }

    /// As [`BlobWriter::add_streams`], for bytes with their hash.
    pub(crate) fn add_hashed(
        &self,
        id: SectionId,
        hashed: (&[u8], ContentHash),
        starts: &[usize],
    ) -> Result<(), FormatError> {
        self.add(id, hashed, starts, self.compression, None)
    }

    /// Adds the packed form of a rows section that has `unpacked_length` bytes.
    ///
    /// It is compressed only if that saves a tenth, because each host pays for decompressing it.
    pub fn add_packed(&self, id: SectionId, packed: &[u8], unpacked_length: u64) -> Result<(), FormatError> {
        let with_padding = packed.len() as u64 + SECTION_ALIGNMENT;
        let saves_a_tenth = 10 * self.compression.stored_length(packed) <= 9 * with_padding;
        let compression = if saves_a_tenth { self.compression } else { Compression::Plain };
        self.add(id, (packed, ContentHash::of(packed)), &[], compression, Some(unpacked_length))
    }

    /// Samples the plain form of a packed section, so that [`BlobWriter::finish`] can tell if it is much smaller.
    pub(crate) fn sample_plain_rows(&self, plain: &[u8]) {
        // A task has only one range of one type, so it cannot judge the snapshot.
        if self.cut.is_none() {
            self.packing_cost.add(self.compression.stored_length(plain));
        }
    }

    fn add(
        &self,
        id: SectionId,
        (plain, hash): (&[u8], ContentHash),
        starts: &[usize],
        compression: Compression,
        unpacked_length: Option<u64>,
    ) -> Result<(), FormatError> {
        let plain_length = plain.len() as u64;
        ensure(plain_length <= MAX_SECTION_LENGTH, || {
            Flaw::new(id, format!("at most {MAX_SECTION_LENGTH} bytes"), plain_length)
        })
        .map_err(Flaw::refused)?;
        let (codec, stored) =
            self.encode(plain, starts, compression).map_err(|error| self.file.error(error))?;
        let stored_length = stored.written();
        let entry = SectionEntry { id, codec, offset: 0, stored_length, plain_length, hash, unpacked_length };
        let digest = self.has_digests.then(|| Digest::of(plain));
        let section = EncodedSection { entry, position: stored.start, stored_hash: stored.hash(), digest };
        self.sections.lock().unwrap_or_else(PoisonError::into_inner).push(section);
        Ok(())
    }

    fn encode(
        &self,
        plain: &[u8],
        starts: &[usize],
        compression: Compression,
    ) -> io::Result<(Codec, RangeWriter<'_>)> {
        match compression {
            Compression::Plain => {
                let mut out = self.file.reserve(plain.len() as u64);
                out.write_all(plain)?;
                Ok((Codec::Plain, out))
            }
            // One call is a tenth faster than a stream.
            Compression::Zstd { level } if starts.is_empty() => {
                let needed = compress_bound(plain.len()).div_ceil(8);
                let spare = self.buffers.take().filter(|spare| spare.len() >= needed);
                // The margin suffices for the other shards of the type.
                let mut words = spare.map_or_else(|| WordBuffer::zeroed(needed + needed / 8), Ok)?;
                let buffer = bytemuck::cast_slice_mut::<u64, u8>(&mut words);
                let length = zstd::bulk::compress_to_buffer(plain, buffer, level)?;
                let mut out = self.file.reserve(length as u64);
                out.write_all(&buffer[..length])?;
                self.buffers.put(words);
                Ok((Codec::Zstd, out))
            }
            Compression::Zstd { level } => {
                let out = self
                    .file
                    .reserve((compress_bound(plain.len()) + BLOCK_HEADER_BYTES * starts.len()) as u64);
                let mut encoder = Encoder::new(out, level)?;
                encoder.set_pledged_src_size(Some(plain.len() as u64))?;
                let mut written = 0;
                for &start in starts {
                    if start - written >= BLOCK_BYTES {
                        encoder.write_all(&plain[written..start])?;
                        encoder.flush()?;
                        written = start;
                    }
                }
                encoder.write_all(&plain[written..])?;
                Ok((Codec::Zstd, encoder.finish()?))
            }
        }
    }

    /// Adds a section without its bytes. The finished blob must be [joined](FinishedBlob::joined_from).
    pub(crate) fn add_staged(&self, staged: &StagedSection) {
        let section =
            EncodedSection { entry: staged.entry, position: 0, stored_hash: 0, digest: staged.digest };
        self.sections.lock().unwrap_or_else(PoisonError::into_inner).push(section);
    }

    /// Creates the blob from `description` and the added sections.
    ///
    /// Sections are ordered by the types of the description, then by kind and part. Fails with [`FormatError::Refused`] if description and sections
    /// do not match or exceed a limit of the format.
    pub fn finish(self, description: &BlobDescription) -> Result<FinishedBlob, FormatError> {
        let mut sections = self.sections.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some(cut) = self.cut {
            sections.iter_mut().for_each(|section| section.entry.id = cut.within_range(section.entry.id));
        }
        sort(&mut sections, description);
        let mut entries: Vec<SectionEntry> = sections.iter().map(|section| section.entry).collect();
        header::check(description, &entries)?;
        self.packing_cost.log_if_high(&entries);
        let pairs = sections.iter().filter_map(|section| Some((section.entry.hash, section.digest?)));
        let annex = self.has_digests.then(|| write_pairs(pairs.collect()));
        let encode = |entries: &[SectionEntry]| match &annex {
            Some(annex) => with_annex(&header::encode(description, entries), annex),
            None => header::encode(description, entries),
        };
        let header_length = encode(&entries).len() as u64;
        ensure(header_length <= MAX_HEADER_LENGTH, || {
            Flaw::new("a header", format!("at most {MAX_HEADER_LENGTH} bytes"), header_length)
        })
        .map_err(Flaw::refused)?;
        let length = place(&mut entries, PREAMBLE_LENGTH as u64 + header_length);
        let header = encode(&entries);
        let version = format_version(&entries);
        let head = [&Preamble::of(description.kind, &header).encode_as(version), header.as_slice()].concat();

        let mut out = self.file.reserve(head.len() as u64);
        out.write_all(&head).map_err(|error| self.file.error(error))?;
        let mut pieces =
            vec![Piece { offset: 0, length: head.len() as u64, position: out.start, hash: out.hash() }];
        pieces.extend(sections.iter().zip(&entries).map(|(section, entry)| Piece {
            offset: entry.offset,
            length: entry.stored_length,
            position: section.position,
            hash: section.stored_hash,
        }));
        let reference = BlobReference { name: "a new blob".to_owned(), length, hash: ContentHash::of(&head) };
        let header = BlobHeader::parse(&head, &reference).expect("a written header is valid");
        Ok(FinishedBlob::new(header, self.has_digests.then(|| Digest::of(&head)), pieces, self.file))
    }
}

/// Returns the oldest format that has all these sections.
fn format_version(entries: &[SectionEntry]) -> u32 {
    if entries.iter().any(|entry| entry.unpacked_length.is_some()) {
        PACKED_FORMAT_VERSION
    } else if entries.iter().any(|entry| entry.id.kind == SectionKind::Patches) {
        PATCHES_FORMAT_VERSION
    } else {
        BLOB_FORMAT_VERSION
    }
}

fn sort(sections: &mut [EncodedSection], description: &BlobDescription) {
    let ids = description.types.iter().map(|transition| TypeId::of(&transition.name));
    let places: HashMap<TypeId, usize> = ids.zip(0..).collect();
    sections.sort_by_key(|section| {
        let id = section.entry.id;
        (places.get(&id.type_id).copied(), id.kind, id.part)
    });
}

/// Sets the offsets of the sections and returns the length of the blob.
fn place(entries: &mut [SectionEntry], header_end: u64) -> u64 {
    let mut end = header_end;
    for entry in entries {
        entry.offset = match entry.codec {
            Codec::Plain => end.next_multiple_of(SECTION_ALIGNMENT),
            Codec::Zstd => end,
        };
        end = entry.end();
    }
    end
}
