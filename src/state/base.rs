//! The base of a table: the shards of one snapshot.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::ShardedSections;
use super::records::Records;
use super::row::Row;
use super::rows_fingerprint;
use super::section::Section;
use crate::cache::ServedShard;
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::PackedRows;
use crate::format::sections::shard::{Populated, ShardKeys, ShardRows};
use crate::format::sections::sharding::Sharding;
use crate::identifiers::{Fingerprint, KeyHash, TypeId};
use crate::index::bits::{SharedBits, ones};
use crate::segment::SegmentBytes;
use crate::wire::WireError;

/// Number of blocks of 64 slots that a thread of a parallel scan reads at least.
pub(super) const BLOCKS_PER_TASK: u32 = 64;

/// The shards of one type in a snapshot. A type that was added after the snapshot has none.
#[derive(Debug, Default)]
pub(crate) struct Base {
    sharding: Sharding,
    shards: Vec<Shard>,
    slots: u64,
    records: u64,
    /// Whether its consumer packs rows. The shards of an empty base cannot tell.
    pub(super) wants_packing: AtomicBool,
}

/// The rows of one shard and the perfect hash that finds them.
#[derive(Debug)]
pub(crate) struct Shard {
    pub(crate) records: Records,
    pub(crate) keys_section: Arc<Section>,
    pub(super) keys: ShardKeys,
    pub(super) pilots: SegmentBytes,
    /// Holds only while the rows are not packed.
    pub(super) populated: Populated,
    /// The number of slots in all shards before this one.
    pub(crate) first_slot: u64,
}

/// The number of a slot, counted over all shards of the base.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Slot(pub(crate) u64);

impl Base {
    /// Opens the sections of all shards, in shard order.
    pub(crate) fn open(sections: Vec<ShardedSections>) -> Result<Self, BaseError> {
        let sharding = Sharding::of_parts(sections.len() as u32).ok_or(BaseError::Parts(sections.len()))?;
        let mut shards = Vec::with_capacity(sections.len());
        let mut slots = 0;
        for (rows_section, keys_section) in sections {
            let (records, populated) = Records::of_shard(rows_section)?;
            let keys = ShardKeys::open(keys_section.words())?;
            if keys.slots() != records.len() {
                return Err(BaseError::Slots { rows: records.len(), keys: keys.slots() });
            }
            let pilots = SegmentBytes::new(Arc::clone(keys_section.segment()), keys.pilots())
                .expect("`ShardKeys::open` found the pilots within the section");
            let first_slot = slots;
            slots += u64::from(keys.slots());
            shards.push(Shard { records, keys_section, keys, pilots, populated, first_slot });
        }
        let records = shards.iter().map(Shard::count).sum();
        Ok(Self { sharding, shards, slots, records, ..Self::default() })
    }

    /// Returns the number of slots.
    pub(crate) fn slots(&self) -> u64 {
        self.slots
    }

    /// Returns the number of records, dead ones included.
    pub(crate) fn records(&self) -> u64 {
        self.records
    }

    pub(crate) fn shards(&self) -> &[Shard] {
        &self.shards
    }

    /// Tells whether slots and fingerprint are checked only after the base was opened.
    pub(super) fn defers_check(&self) -> bool {
        self.shards.iter().any(|shard| shard.records.defers_check())
    }

    /// Returns the names of the sections, as a recorded state has them.
    pub(super) fn section_names(&self) -> Vec<ServedShard> {
        let names =
            |shard: &Shard| ServedShard { rows: shard.records.name(), keys: shard.keys_section.name() };
        self.shards.iter().map(names).collect()
    }

    /// Returns the shards whose hash range overlaps that of `shard` in the sharding `other`.
    pub(crate) fn overlapping(&self, other: Sharding, shard: u32) -> Range<usize> {
        let shards = self.sharding.overlapping(other, shard);
        let end = (shards.end as usize).min(self.shards.len());
        (shards.start as usize).min(end)..end
    }

    pub(crate) fn sharding(&self) -> Sharding {
        self.sharding
    }

    /// Returns the slot of `hash` with its row, which may hold another key. `None` if the shard has no slots.
    #[inline(always)]
    pub(crate) fn find(&self, hash: KeyHash) -> Option<(Slot, Row<'_>)> {
        // The same as `Sharding::shard`, in fewer instructions.
        let shard = self.shards.get(((u128::from(hash.0) * self.shards.len() as u128) >> 64) as usize)?;
        let slot = shard.home(hash);
        let row = shard.records.get(slot)?;
        Some((Slot(shard.first_slot + u64::from(slot)), row))
    }

    /// Returns the slot of `hash`.
    pub(crate) fn slot(&self, hash: KeyHash) -> Option<Slot> {
        self.find(hash).map(|(slot, _)| slot)
    }

    /// Returns the row in `slot`.
    pub(crate) fn row(&self, slot: Slot) -> Row<'_> {
        let shard = &self.shards[self.shards.partition_point(|shard| shard.first_slot <= slot.0) - 1];
        shard.records.row((slot.0 - shard.first_slot) as u32)
    }
}

impl Shard {
    /// Returns the size of rows and keys in bytes, in the form that lookups read.
    pub(crate) fn bytes(&self) -> u64 {
        let rows = self.records.packed().map_or_else(|| self.records.section(), |packed| &packed.section);
        rows.name().length + self.keys_section.name().length
    }

    /// Returns the number of records, dead ones included.
    fn count(&self) -> u64 {
        match &self.records.published {
            Some(published) => {
                published.rows().populated().iter().map(|bits| u64::from(bits.count_ones())).sum()
            }
            None => self.populated.count(self.records.words()),
        }
    }

    /// Returns the slot of `hash` within this shard; 0 if the shard has no slots.
    #[inline]
    pub(crate) fn home(&self, hash: KeyHash) -> u32 {
        self.keys.function(self.pilots.bytes()).slot(hash.0)
    }

    /// Iterates over the populated slots that are not dead in `bits`, the slot bits of a table.
    #[inline]
    pub(crate) fn rows<'s>(&'s self, bits: &'s SharedBits) -> impl Iterator<Item = (Slot, Row<'s>)> {
        self.rows_in(0..self.records.len().div_ceil(64), bits)
    }

    /// Splits [`Shard::rows`] into parts. Many types have only one shard, so the threads of a scan share it.
    pub(crate) fn parts<'s>(
        &'s self,
        bits: &'s SharedBits,
    ) -> impl Iterator<Item = impl Iterator<Item = Row<'s>>> {
        self.part_blocks().map(move |blocks| self.rows_in(blocks, bits).map(|(_, row)| row))
    }

    /// Returns the blocks of 64 slots that each of [`Shard::parts`] has.
    pub(super) fn part_blocks(&self) -> impl Iterator<Item = Range<u32>> + use<> {
        let end = self.records.len().div_ceil(64);
        (0..end).step_by(BLOCKS_PER_TASK as usize).map(move |start| start..end.min(start + BLOCKS_PER_TASK))
    }

    #[inline]
    fn rows_in<'s>(
        &'s self,
        blocks: Range<u32>,
        bits: &'s SharedBits,
    ) -> impl Iterator<Item = (Slot, Row<'s>)> {
        let populated = self.begin_scan();
        let slots = blocks.flat_map(
            #[inline(always)]
            move |block| {
                let first = 64 * u64::from(block);
                ones(self.live_in(block, populated, bits)).map(move |bit| first + bit)
            },
        );
        slots.map(|slot| (Slot(self.first_slot + slot), self.records.row(slot as u32)))
    }

    /// Returns the slots of a block that are set in `populated`, and not dead in `bits`.
    #[inline(always)]
    pub(super) fn live_in(&self, block: u32, populated: &[u64], bits: &SharedBits) -> u64 {
        let dead = bits.firsts_of_pairs(2 * (self.first_slot + 64 * u64::from(block)));
        Populated::block_in(populated, self.records.len(), block) & !dead
    }

    /// Returns [`Shard::populated_bits`]. Choosing them once keeps the loop of a scan small enough to be inlined.
    #[inline(never)]
    fn begin_scan(&self) -> &[u64] {
        if self.records.packed().is_some() {
            self.records.read_ahead();
        }
        self.populated_bits()
    }

    /// Returns the words that begin with the bits of the populated slots.
    pub(super) fn populated_bits(&self) -> &[u64] {
        match self.records.packed() {
            Some(packed) => packed.rows.populated(),
            None => &self.records.words()[self.populated.first_byte() / 8..],
        }
    }

    /// Returns the fingerprint of the records, which are of type `type_id`. An error comes with the slot of its record.
    pub(crate) fn fingerprint(&self, type_id: TypeId) -> Result<Fingerprint, (u32, WireError)> {
        let records = &self.records;
        if let Some(rows) = self.rows_to_unpack_for_fingerprint() {
            return rows_fingerprint::of_packed_rows(rows, type_id);
        }
        let published = records.packed().filter(|_| records.published.is_some());
        if let Some(known) = published.and_then(|packed| packed.section.fingerprint()) {
            return Ok(known);
        }
        let compute = || {
            let ShardRows { rows, populated } =
                ShardRows::open(records.words()).expect("it was opened before");
            rows_fingerprint::of_rows(records.words(), &rows, &populated, type_id)
        };
        records.section().fingerprint().map_or_else(compute, Ok)
    }

    /// Returns the packed rows, if the fingerprint can only be computed by unpacking them.
    pub(super) fn rows_to_unpack_for_fingerprint(&self) -> Option<&PackedRows> {
        let records = &self.records;
        let published = records.packed().filter(|_| records.published.is_some());
        let unknown = published.filter(|packed| packed.section.fingerprint().is_none())?;
        (records.defers_check() || records.section_if_present().is_none()).then_some(&unknown.rows)
    }

    /// Tells whether `slot` holds a record of its own. Unused slots hold a copy of another record.
    #[inline]
    pub(crate) fn populated(&self, slot: u32) -> bool {
        match self.records.packed() {
            Some(packed) => packed.rows.is_populated(slot),
            None => self.populated.get(self.records.words(), slot),
        }
    }
}

/// An error while opening the shards of a base.
#[derive(Debug, thiserror::Error)]
pub enum BaseError {
    #[error("expected a power of two of shards, found {0}")]
    Parts(usize),
    #[error("a rows section has {rows} slots, its keys section has {keys}")]
    Slots { rows: u32, keys: u32 },
    #[error(transparent)]
    Section(#[from] SectionError),
}
