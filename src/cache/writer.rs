//! Writes a section to the state directory or to the heap.

use std::io::{self, Seek, Write};
use std::os::unix::fs::FileExt;

use tempfile::NamedTempFile;

use super::{CacheError, Charge, SectionName, StateDirectory, with_room};
use crate::segment::{Segment, WordBuffer};

/// Writes the bytes of one section. Dropping it removes them.
pub struct SectionWriter(Sink);

enum Sink {
    File(StateDirectory, NamedTempFile),
    Heap { words: WordBuffer, written: usize },
}

impl SectionWriter {
    pub(super) fn to_file(directory: StateDirectory, file: NamedTempFile) -> Self {
        Self(Sink::File(directory, file))
    }

    pub(super) fn to_heap(expected_length: u64) -> Result<Self, CacheError> {
        let words = WordBuffer::zeroed(expected_length.div_ceil(8) as usize)
            .map_err(|source| CacheError::Memory { bytes: expected_length, source })?;
        Ok(Self(Sink::Heap { words, written: 0 }))
    }

    /// Replaces the first bytes, which have been written already.
    pub(crate) fn overwrite_start(&mut self, bytes: &[u8]) -> io::Result<()> {
        match &mut self.0 {
            Sink::File(_, file) => file.as_file().write_all_at(bytes, 0),
            Sink::Heap { words, .. } => bytemuck::cast_slice_mut::<u64, u8>(words).write_all(bytes),
        }
    }

    /// Ends writing and maps the section. If another process has written the same section, its file is used instead.
    ///
    /// `name` is the name of the written bytes if the caller has verified them. Otherwise they are hashed.
    ///
    /// # Errors
    /// [`CacheError::Segment`] if the bytes are not a section.
    pub fn finish(self, name: Option<SectionName>) -> Result<UnsealedSection, CacheError> {
        match self.0 {
            Sink::File(directory, file) => directory.add(file, name),
            Sink::Heap { words, written } => {
                let segment = Segment::heap(words, written as u64)?;
                Ok(UnsealedSection::new(segment, PendingSeal::none()))
            }
        }
    }
}

impl Write for SectionWriter {
    /// # Panics
    /// If a section on the heap gets more bytes than expected.
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.0 {
            Sink::File(directory, file) => with_room(Some(directory), || {
                #[cfg(test)]
                super::tests::small_disk::admit(file.path(), bytes.len())?;
                let charge = Charge::to(directory.limit());
                if directory.limit().is_some() {
                    charge.add(file.stream_position()?, bytes.len() as u64)?;
                }
                file.write(bytes)
            }),
            Sink::Heap { words, written } => {
                let target = &mut bytemuck::cast_slice_mut::<u64, u8>(words)[*written..];
                target[..bytes.len()].copy_from_slice(bytes);
                *written += bytes.len();
                Ok(bytes.len())
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A section whose bytes are complete, but whose structure has not been verified.
#[derive(Debug)]
pub struct UnsealedSection {
    segment: Segment,
    seal: PendingSeal,
}

impl UnsealedSection {
    pub(super) fn new(segment: Segment, seal: PendingSeal) -> Self {
        Self { segment, seal }
    }

    /// Returns the section, and the seal to set after it was verified.
    #[must_use]
    pub fn split(self) -> (Segment, PendingSeal) {
        (self.segment, self.seal)
    }

    /// Seals a section that does not need to be verified.
    ///
    /// # Errors
    /// As [`PendingSeal::seal`].
    pub fn seal(self) -> Result<Segment, CacheError> {
        self.seal.seal()?;
        Ok(self.segment)
    }
}

/// Seals a section after its structure was verified. Does nothing for a section on the heap.
#[derive(Clone, Debug)]
pub struct PendingSeal(Option<(StateDirectory, SectionName)>);

impl PendingSeal {
    pub(super) fn of(directory: StateDirectory, name: SectionName) -> Self {
        Self(Some((directory, name)))
    }

    pub(super) fn none() -> Self {
        Self(None)
    }

    /// Returns the name of the section in the state directory.
    pub(crate) fn name(&self) -> Option<SectionName> {
        self.0.as_ref().map(|(_, name)| *name)
    }

    /// As [`PendingSeal::seal`], but only logs a failure: a section without a seal is verified again.
    pub(crate) fn seal_if_possible(self) {
        if let Err(error) = self.seal() {
            tracing::warn!(%error, "cannot seal a section; the next start will verify it again");
        }
    }

    /// Marks the section as verified for all processes of the host.
    ///
    /// # Errors
    /// [`CacheError`] if the seal cannot be written.
    pub fn seal(self) -> Result<(), CacheError> {
        self.0.map_or(Ok(()), |(directory, name)| directory.write_seal(name))
    }
}
