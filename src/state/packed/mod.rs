//! Packed rows: a second, smaller form of the shards, which a snapshot has or a host derives (docs/internals/packed-rows.md).
//!
//! The plain shard stays mapped, so a [`Row`] can always be read in place. Code that must not wait for the disk unpacks the row instead. If that
//! fails, the packed file was damaged after it was verified, and the plain row answers.

mod buffer;
mod deferred;
mod keys;
mod packing;
mod published;
mod reader;

use std::collections::HashSet;
use std::sync::Arc;

pub use buffer::RowBuffer;
pub(super) use buffer::with_buffer;
pub(super) use deferred::SnapshotFacts;
pub(super) use keys::KeptBytes;
pub(crate) use published::PublishedRows;
pub use reader::TableReader;

use super::base::Shard;
use super::{Row, Section, State, Table};
use crate::format::sections::packed::{PackedRows, UnpackedRow, Wanted};
use crate::segment::Segment;
use crate::wire::{StructReader, prefetch_values};

/// The packed form of a shard.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) section: Arc<Section>,
    pub(super) rows: PackedRows,
    /// The pointers that lead to the key.
    pub(super) key: Wanted,
}

impl<'s> Row<'s> {
    /// Tells whether the record has a packed form, so that reading it in place may wait for the disk.
    #[doc(hidden)]
    #[inline(always)]
    #[must_use]
    pub fn is_packed(&self) -> bool {
        self.place().0.packed().is_some()
    }

    /// Returns a value that tells the rows of a state apart, without reading them. Rows of one section sort in their order.
    #[doc(hidden)]
    #[must_use]
    pub fn identity(&self) -> (usize, u32) {
        let (records, slot) = self.place();
        (std::ptr::from_ref(records).addr(), slot)
    }

    /// Unpacks the row into `buffer`. Returns false if it must be read in place.
    #[inline(always)]
    fn unpack(self, wanted: &Wanted, buffer: &mut UnpackedRow) -> bool {
        let (records, slot) = self.place();
        records.packed().is_some_and(|packed| packed.rows.unpack(slot, wanted, buffer).is_ok())
    }

    /// Returns the whole record, in `buffer` if it is packed.
    #[inline]
    pub(crate) fn read(self, buffer: &'s mut UnpackedRow) -> StructReader<'s> {
        self.read_pointers(&Wanted::ALL, buffer)
    }

    /// Returns a record that has at least the `wanted` pointers, in `buffer` if it is packed.
    #[inline(always)]
    pub(super) fn read_pointers(self, wanted: &Wanted, buffer: &'s mut UnpackedRow) -> StructReader<'s> {
        if self.unpack(wanted, buffer) { buffer.reader() } else { self.reader() }
    }

    /// Passes the whole record to `read`.
    #[doc(hidden)]
    #[inline(always)]
    pub fn with_record<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        self.with_pointers(&Wanted::ALL, read)
    }

    /// Passes a record to `read` that has at least the `wanted` pointers.
    #[doc(hidden)]
    #[inline(always)]
    pub fn with_pointers<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        if self.is_packed() { self.with_unpacked(wanted, read) } else { read(self.reader()) }
    }

    /// Passes a record to `read` that has at least the key.
    #[doc(hidden)]
    #[inline(always)]
    pub fn with_key<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        match self.place().0.packed() {
            Some(packed) => self.with_unpacked(&packed.key, read),
            None => read(self.reader()),
        }
    }

    #[inline(never)]
    fn with_unpacked<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        with_buffer(|buffer| read(self.read_pointers(wanted, buffer)))
    }

    /// Begins to load the values of a plain row. A packed row has them within itself.
    #[doc(hidden)]
    #[inline(always)]
    pub fn prefetch_values(&self) {
        if !self.is_packed() {
            prefetch_values(self.reader());
        }
    }
}

impl Table {
    /// Iterates over the shards that have a packed form.
    pub(super) fn packed_shards(&self) -> impl Iterator<Item = (&Shard, &Packed)> {
        self.base.shards().iter().filter_map(|shard| Some((shard, shard.records.packed()?)))
    }
}

impl State {
    /// Returns the bytes of the state that are in memory now, by asking the system. That takes some milliseconds for each gigabyte.
    ///
    /// Unlike [`State::memory_bytes`], this has the pages of plain rows that were read although they are packed, and lacks pages that the system has
    /// dropped. A file that belongs to another user counts in full.
    #[must_use]
    pub fn resident_bytes(&self) -> u64 {
        let changes = self.tables.iter().flat_map(|table| table.overlay.live_sections());
        let changes = changes.map(|(_, live)| &**live.section.records().section().segment());
        let mut seen = HashSet::new();
        let segments =
            self.segments().chain(changes).filter(|segment| seen.insert(std::ptr::from_ref(*segment)));
        segments.map(Segment::resident_bytes).sum()
    }

    /// Returns the size of the state with both forms of its rows.
    pub(crate) fn disk_bytes(&self) -> u64 {
        let packed = self.tables.iter().flat_map(|table| table.packed_shards());
        self.memory_bytes() + packed.map(|(shard, _)| shard.records.plain_bytes()).sum::<u64>()
    }

    /// Iterates over the segments that lookups and refreshes read.
    pub(crate) fn needed_segments(&self) -> impl Iterator<Item = &Segment> {
        let replaced: HashSet<_> =
            self.replaced_rows().map(|section| Arc::as_ptr(section.segment())).collect();
        self.segments().filter(move |segment| !replaced.contains(&std::ptr::from_ref(*segment)))
    }

    /// Iterates over the plain rows that have a packed form.
    fn replaced_rows(&self) -> impl Iterator<Item = &Arc<Section>> {
        let packed = self.tables.iter().flat_map(|table| table.packed_shards());
        packed.filter_map(|(shard, _)| shard.records.section_if_present())
    }
}
