//! Decodes and verifies the sections of a blob.

use std::io::{self, Write};
use std::sync::Arc;

use xxhash_rust::xxh3::Xxh3;
use zstd::stream::raw::{DParameter, Decoder, Operation};

use super::error::{Flaw, FormatError};
use super::header::{Codec, SectionEntry};
use crate::digest::Digest;
use crate::identifiers::ContentHash;
use crate::segment::{WordBuffer, short_lived_bytes};

/// Number of decompressed bytes that are written at a time. Linux can give a file huge pages if it is written in aligned pieces of this size.
const BUFFER_LENGTH: usize = 2 << 20;
/// Log2 of the largest accepted window. It limits the memory that a zstd frame can demand to 8 MiB.
const MAX_WINDOW_LOG: u32 = 23;

/// Decodes one section into a writer, with one buffer of memory.
///
/// It never writes more bytes than the section table allows. Only [`SectionDecoder::finish`] tells whether they were right.
pub struct SectionDecoder<W: Write> {
    object: Arc<str>,
    entry: SectionEntry,
    out: W,
    frame: Option<Frame>,
    hasher: Xxh3,
    /// Replaces the hash for a process with keys.
    digest: Option<(Digest, Box<blake3::Hasher>)>,
    stored: u64,
    plain: u64,
}

struct Frame {
    decoder: Decoder<'static>,
    buffer: WordBuffer,
    /// The number of bytes in `buffer` that are not written yet.
    filled: usize,
    ended: bool,
}

impl<W: Write> SectionDecoder<W> {
    /// Creates a decoder for the section `entry` of the blob `object` that writes to `out`.
    pub fn new(object: &Arc<str>, entry: SectionEntry, out: W) -> Result<Self, FormatError> {
        let failed =
            |source| FormatError::Output { object: object.to_string(), offset: entry.offset, source };
        let frame = match entry.codec {
            Codec::Plain => None,
            Codec::Zstd => Some(Frame::new(entry.plain_length).map_err(failed)?),
        };
        Ok(Self {
            object: Arc::clone(object),
            entry,
            out,
            frame,
            hasher: Xxh3::new(),
            digest: None,
            stored: 0,
            plain: 0,
        })
    }

    /// Verifies the section by `digest` instead of its hash, if there is one.
    pub(crate) fn with_digest(self, digest: Option<Digest>) -> Self {
        Self { digest: digest.map(|digest| (digest, Box::default())), ..self }
    }

    /// Decodes the next stored bytes.
    ///
    /// Fails with [`FormatError::Corrupt`] for invalid bytes or more bytes than the table allows, and with [`FormatError::Output`] if the writer
    /// fails. After an error the decoder must not be used again.
    pub fn push(&mut self, stored: &[u8]) -> Result<(), FormatError> {
        self.stored += stored.len() as u64;
        if self.stored > self.entry.stored_length {
            let found = format!("{} or more", self.stored);
            return Err(self.corrupt("the stored length", self.entry.stored_length, found));
        }
        let Some(mut frame) = self.frame.take() else { return self.emit(stored) };
        self.decode(&mut frame, stored)?;
        self.frame = Some(frame);
        Ok(())
    }

    /// Verifies that the section was complete and had the right hash. Returns the writer without flushing it.
    pub fn finish(self) -> Result<W, FormatError> {
        let SectionEntry { stored_length, plain_length, hash, .. } = self.entry;
        if self.stored != stored_length {
            return Err(self.corrupt("the stored length", stored_length, self.stored));
        }
        if self.frame.as_ref().is_some_and(|frame| !frame.ended) {
            return Err(self.corrupt("the zstd frame", "complete", "cut off"));
        }
        if self.plain != plain_length {
            return Err(self.corrupt("the plain length", plain_length, self.plain));
        }
        if let Some((expected, hasher)) = &self.digest {
            let found = Digest(hasher.finalize().into());
            if found != *expected {
                return Err(self.corrupt("the digest of the plain bytes", expected, found));
            }
            return Ok(self.out);
        }
        let found = ContentHash(self.hasher.digest128().to_be_bytes());
        if found != hash {
            return Err(self.corrupt("the hash of the plain bytes", hash, found));
        }
        Ok(self.out)
    }

    fn decode(&mut self, frame: &mut Frame, mut stored: &[u8]) -> Result<(), FormatError> {
        let buffer = bytemuck::cast_slice_mut::<u64, u8>(&mut frame.buffer);
        while !frame.ended {
            let status = frame
                .decoder
                .run_on_buffers(stored, &mut buffer[frame.filled..])
                .map_err(|error| self.corrupt("the zstd frame", "decodable", error))?;
            stored = &stored[status.bytes_read..];
            frame.ended = status.remaining == 0;
            frame.filled += status.bytes_written;
            if frame.ended || frame.filled == buffer.len() {
                self.emit(&buffer[..std::mem::take(&mut frame.filled)])?;
            } else if stored.is_empty() {
                return Ok(());
            }
        }
        if stored.is_empty() {
            return Ok(());
        }
        Err(self.corrupt("the end of the zstd frame", "the end of the section", "more bytes"))
    }

    fn emit(&mut self, plain: &[u8]) -> Result<(), FormatError> {
        self.plain += plain.len() as u64;
        if self.plain > self.entry.plain_length {
            let found = format!("{} or more", self.plain);
            return Err(self.corrupt("the plain length", self.entry.plain_length, found));
        }
        match &mut self.digest {
            Some((_, hasher)) => _ = hasher.update(plain),
            None => self.hasher.update(plain),
        }
        self.out.write_all(plain).map_err(|source| FormatError::Output {
            object: self.object.to_string(),
            offset: self.entry.offset,
            source,
        })
    }

    fn corrupt(&self, what: &str, expected: impl ToString, found: impl ToString) -> FormatError {
        Flaw::new(format!("{what} of {}", self.entry.id), expected, found).at(&self.object, self.entry.offset)
    }
}

impl SectionEntry {
    /// The highest result of [`SectionEntry::decoder_bytes`].
    pub(crate) const MOST_DECODER_BYTES: u64 = 2 * BUFFER_LENGTH as u64;

    /// Estimates the memory of a [`SectionDecoder`]: its buffer, and the window of zstd, which is as large at the usual levels.
    pub(crate) fn decoder_bytes(&self) -> u64 {
        match self.codec {
            Codec::Plain => 0,
            Codec::Zstd => 2 * self.plain_length.min(BUFFER_LENGTH as u64),
        }
    }
}

impl Frame {
    fn new(plain_length: u64) -> io::Result<Self> {
        let mut decoder = Decoder::new()?;
        decoder.set_parameter(DParameter::WindowLogMax(MAX_WINDOW_LOG))?;
        // One more byte shows a section that is too long.
        let length = plain_length.saturating_add(1).min(BUFFER_LENGTH as u64) as usize;
        let buffer = WordBuffer::zeroed(short_lived_bytes(length).div_ceil(8))?;
        Ok(Self { decoder, buffer, filled: 0, ended: false })
    }
}

#[cfg(test)]
mod tests;
