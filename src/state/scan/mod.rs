//! Scans that leave the plain rows of packed shards alone, for the filters of this crate and of `hollowcast-records`.
//!
//! A scan takes one [`ScanPart`] of a table at a time, and [selects](ScanPart::select) its live rows. Each condition
//! that suits a column then [narrows](Selection::narrow) the selection, 64 rows at a time. The caller reads the
//! remaining rows with [`Row::read_if`], and tests them itself. Its answers thus do not depend on which shards have
//! columns. `docs/internals/packed-rows.md` describes those.

mod field;
mod selection;

use std::ops::Range;

pub use field::FieldColumns;
pub(super) use selection::Block;
pub use selection::Selection;

use super::base::Shard;
pub use super::packed::ColumnOwner;
use super::records::Records;
use super::{Row, Table};
use crate::index::bits::{SharedBits, ones};
pub use crate::wire::column_field::{ColumnField, ColumnTest, ColumnValue};
pub use crate::wire::rank::{Member, Number, Ranks, Scale};

/// One of [`Table::parts`]: some blocks of 64 slots in a shard, or a section of the overlay.
#[derive(Clone)]
pub struct ScanPart<'s> {
    records: &'s Records,
    blocks: Range<u32>,
    /// `None` in the overlay. Has the number of the shard.
    shard: Option<(usize, &'s Shard)>,
    /// The marks of the table's slots, or those of the section's rows.
    dead: &'s SharedBits,
}

/// Methods of [`Table`] that only Hollowcast's own crates use.
pub trait TableScans {
    /// Tells whether some rows are packed, so that a scan should read [`Table::scan_parts`].
    #[must_use]
    fn has_packed_rows(&self) -> bool;

    /// Returns the same parts as [`Table::parts`], without keeping plain rows in memory or reading them ahead.
    fn scan_parts(&self) -> impl Iterator<Item = ScanPart<'_>>;

    /// Iterates over the rows of [`Table::scan_parts`], in the order of [`Table::rows`].
    fn scan_rows(&self) -> impl Iterator<Item = Row<'_>>;
}

impl TableScans for Table {
    fn has_packed_rows(&self) -> bool {
        self.packed_shards().next().is_some()
    }

    fn scan_parts(&self) -> impl Iterator<Item = ScanPart<'_>> {
        let base = self.base.shards().iter().enumerate().flat_map(move |(number, shard)| {
            let (records, dead) = (&shard.records, &self.slots);
            shard.part_blocks().map(move |blocks| ScanPart {
                records,
                blocks,
                shard: Some((number, shard)),
                dead,
            })
        });
        base.chain(self.overlay.live_sections().map(|(_, live)| ScanPart {
            records: live.section.records(),
            blocks: 0..live.section.len().div_ceil(64),
            shard: None,
            dead: &live.dead,
        }))
    }

    #[inline]
    fn scan_rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.scan_parts().flat_map(|part| part.rows(part.clone().live_blocks()))
    }
}

impl<'s> ScanPart<'s> {
    /// Selects all live rows.
    #[must_use]
    pub fn select(self) -> Selection<'s> {
        Selection::new(self)
    }

    /// Returns a bit for each slot, which is set if the slot has a live row.
    #[inline]
    fn live_blocks(self) -> impl Iterator<Item = u64> {
        let shard = self.shard.map(|(_, shard)| (shard, shard.populated_bits()));
        self.blocks.map(move |block| match shard {
            Some((shard, populated)) => shard.live_in(block, populated, self.dead),
            None => {
                let rows = u64::MAX >> 64u32.saturating_sub(self.records.len() - 64 * block);
                rows & !self.dead.window(64 * u64::from(block))
            }
        })
    }

    /// Iterates over the rows that have a bit in `blocks`.
    #[inline]
    fn rows<B: Iterator<Item = u64>>(&self, blocks: B) -> impl Iterator<Item = Row<'s>> + use<'s, B> {
        let records = self.records;
        self.blocks.clone().zip(blocks).flat_map(
            #[inline(always)]
            move |(block, bits)| ones(bits).map(move |bit| records.row(64 * block + bit as u32)),
        )
    }
}
