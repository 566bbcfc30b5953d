//! Decodes the sections of a batch.

use std::sync::Arc;

use bytes::{Buf, Bytes};

use super::error::TransferError;
use super::sink::SectionSink;
use crate::format::{BlobHeader, SectionDecoder, SectionEntry};
use crate::progress::Progress;

/// Decodes the sections of a batch into a sink, piece by piece.
pub(super) struct BatchDecoder<S: SectionSink> {
    object: Arc<str>,
    header: Arc<BlobHeader>,
    /// In ascending order of offset.
    sections: Vec<SectionEntry>,
    sink: Arc<S>,
    progress: Arc<dyn Progress>,
    /// The offset of the next byte in the blob.
    offset: u64,
    /// The section that is incomplete.
    current: Option<SectionDecoder<S::Writer>>,
    /// The results of the complete sections.
    outputs: Vec<S::Output>,
}

impl<S: SectionSink> BatchDecoder<S> {
    /// Starts at `offset` of the blob `object`. `sections` are in ascending order of offset.
    pub(super) fn new(
        object: Arc<str>,
        header: Arc<BlobHeader>,
        offset: u64,
        sections: Vec<SectionEntry>,
        sink: Arc<S>,
        progress: Arc<dyn Progress>,
    ) -> Self {
        Self { object, header, sections, sink, progress, offset, current: None, outputs: Vec::new() }
    }

    /// Decodes the next bytes of the blob. Skips bytes that belong to no section.
    pub(super) fn push(mut self, mut bytes: Bytes) -> Result<Self, TransferError> {
        while let Some(section) = self.sections.get(self.outputs.len()).copied() {
            let padding = section.offset.saturating_sub(self.offset).min(bytes.len() as u64);
            bytes.advance(padding as usize);
            self.offset += padding;
            if self.offset < section.offset {
                break;
            }
            let mut decoder = match self.current.take() {
                Some(decoder) => decoder,
                None => self.begin(&section)?,
            };
            let length = (section.end() - self.offset).min(bytes.len() as u64);
            decoder.push(&bytes.split_to(length as usize))?;
            self.offset += length;
            self.progress.advance(length);
            if self.offset < section.end() {
                self.current = Some(decoder);
                break;
            }
            let output = self.sink.close(&section, decoder.finish()?);
            self.outputs.push(output.map_err(|source| self.failed(&section, source))?);
        }
        Ok(self)
    }

    /// Returns the results in the order of the sections, or [`TransferError::Cancelled`] if bytes are missing.
    pub(super) fn finish(self) -> Result<Vec<S::Output>, TransferError> {
        if self.outputs.len() < self.sections.len() {
            return Err(TransferError::Cancelled { object: self.object.to_string() });
        }
        Ok(self.outputs)
    }

    fn begin(&self, section: &SectionEntry) -> Result<SectionDecoder<S::Writer>, TransferError> {
        let writer = self.sink.open(section).map_err(|source| self.failed(section, source))?;
        Ok(SectionDecoder::new(&self.object, *section, writer)?.with_digest(self.header.digest_of(section)))
    }

    fn failed(&self, section: &SectionEntry, source: crate::Error) -> TransferError {
        TransferError::Sink { object: self.object.to_string(), section: section.id.to_string(), source }
    }
}
