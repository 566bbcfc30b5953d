//! Measures the expansions of a delta with patches, by which routes are planned and snapshots become due.

use super::Preparation;
use crate::format::{Compression, FinishedBlob, SectionKind};
use crate::state::Expansion;

/// The number of pieces of a section that are compressed to estimate all of it.
const SAMPLES: usize = 16;
/// The length of each of these pieces.
const SAMPLE_BYTES: usize = 8 << 10;

impl Preparation {
    /// Shares the verified expansions of `delta` with the host. Returns about the length that it would have with them in place of its patches.
    pub(super) fn share_and_measure(&self, expansions: Vec<Expansion>, delta: &FinishedBlob) -> Option<u64> {
        if expansions.is_empty() {
            return None;
        }
        let patches = delta.header().sections().iter().filter(|entry| entry.id.kind == SectionKind::Patches);
        let mut length = delta.length() - patches.map(|entry| entry.stored_length).sum::<u64>();
        for expansion in expansions {
            expansion.share(&self.segments);
            length += stored_length(expansion.section().segment().section_bytes(), self.blobs.compression);
        }
        Some(length.max(delta.length()))
    }
}

/// Estimates the length of a section in a blob. To compress all of it would take as long as to write the patches.
fn stored_length(plain: &[u8], compression: Compression) -> u64 {
    let Compression::Zstd { level } = compression else { return plain.len() as u64 };
    let pieces = plain.chunks(plain.len().div_ceil(SAMPLES).max(SAMPLE_BYTES));
    let sample = pieces.map(|piece| &piece[..piece.len().min(SAMPLE_BYTES)]).collect::<Vec<_>>().concat();
    let compressed = zstd::bulk::compress(&sample, level).map_or(sample.len(), |bytes| bytes.len());
    plain.len() as u64 * compressed as u64 / sample.len() as u64
}
