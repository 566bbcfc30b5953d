//! The links of a run of intervals, by which a search skips the intervals that end too early.
//!
//! Entries count from 1, and 0 is none. The *link* of an entry is the nearest earlier one that ends later, so links make a tree. Its *jump* is an
//! ancestor in that tree, as in a skew-binary list. A search thus leaves n nested intervals in about log n steps.

use std::io::{BufWriter, Write};
use std::sync::Arc;

use super::axis::{Probe, inverted_end};
use crate::cache::{CacheError, SectionWriter, SegmentStore};
use crate::format::sections::index::{Buckets, Group};
use crate::identifiers::ContentHash;
use crate::segment::Segment;

/// The most ancestors that are kept in memory. Below them, a new tree begins, whose root is linked to the entry before it.
const DEEPEST: usize = 1 << 15;
/// Linux can map a file with huge pages if it was written in pieces of this size.
const PIECE_BYTES: usize = 2 << 20;

/// A section with a null root, and then a word for each entry: its link, and above that its jump.
#[derive(Clone, Debug)]
pub(super) struct Links {
    pub(super) recipe: ContentHash,
    pub(super) segment: Arc<Segment>,
}

#[derive(Clone, Copy, Default)]
struct Ancestor<'b> {
    inverted_end: &'b [u8],
    entry: u32,
    jump_depth: usize,
}

impl Links {
    /// Writes the section for the intervals in `buckets`.
    pub(super) fn write(buckets: &Buckets, target: &SegmentStore) -> Result<SectionWriter, CacheError> {
        let words = u64::from(buckets.len()) + 1;
        let bytes = 8 * words + 8;
        let mut out = BufWriter::with_capacity(PIECE_BYTES.min(bytes as usize), target.create(bytes)?);
        let mut put = |word: u64| out.write_all(&word.to_le_bytes()).map_err(CacheError::of_section);
        put(words << 32)?;
        put(0)?;
        // The empty end at the bottom is later than all others.
        let (mut ancestors, mut before_tree) = (vec![Ancestor::default()], 0);
        for (entry, group) in (1..).zip(buckets.groups(0..buckets.len())) {
            let inverted_end = inverted_end(group.key);
            while ancestors.len() > 1 && ancestors[ancestors.len() - 1].inverted_end >= inverted_end {
                ancestors.pop();
            }
            if ancestors.len() > DEEPEST {
                ancestors.truncate(1);
                before_tree = entry - 1;
            }
            let parent = ancestors.len() - 1;
            let near = ancestors[parent].jump_depth;
            let far = ancestors[near].jump_depth;
            let jump_depth = if parent - near == near - far { far } else { parent };
            let link = ancestors[parent].entry.max(before_tree);
            put(u64::from(ancestors[jump_depth].entry) << 32 | u64::from(link))?;
            ancestors.push(Ancestor { inverted_end, entry, jump_depth });
        }
        out.into_inner().map_err(|error| CacheError::of_section(error.into_error()))
    }

    /// Returns the last of the first `entries` entries that ends late enough to contain the point, and its group.
    #[inline(always)]
    pub(super) fn reaching<'b>(
        &self,
        buckets: &'b Buckets,
        mut entries: u32,
        probe: &Probe,
    ) -> Option<(u32, Group<'b>)> {
        loop {
            let group = buckets.group(entries.checked_sub(1)?);
            if probe.is_reached_by(group.key) {
                return Some((entries, group));
            }
            let word = *self.segment.words().get(entries as usize)?;
            let (link, jump) = (word as u32, (word >> 32) as u32);
            let may_jump = (1..link).contains(&jump) && !probe.is_reached_by(buckets.group(jump - 1).key);
            entries = if may_jump { jump } else { link }.min(entries - 1);
        }
    }
}
