//! Measures the expansions of a delta with patches, by which routes are planned and snapshots become due.

use super::Preparation;
use crate::format::{FinishedBlob, SectionKind};
use crate::state::Expansion;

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
            length += self.blobs.compression.stored_length(expansion.section().segment().section_bytes());
        }
        Some(length.max(delta.length()))
    }
}
