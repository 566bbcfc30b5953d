//! Packed rows: a second, smaller form of the shards, which a snapshot has or a host derives (docs/internals/packed-rows.md).
//!
//! Code that must not wait for the disk unpacks a [`Row`]. If that fails, the plain row answers, or else a record
//! that is [an error](StructReader::undamaged).

mod buffer;
mod column;
pub(crate) mod columns;
mod deferred;
mod keys;
mod packing;
mod published;
mod reader;
mod unpacking;

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

pub use buffer::RowBuffer;
pub(super) use buffer::with_buffer;
pub(super) use column::Column;
pub use columns::ColumnOwner;
use columns::Columns;
pub(super) use deferred::SnapshotFacts;
pub(super) use keys::KeptBytes;
pub(super) use packing::{pack_and_verify, store_packed};
pub(crate) use published::{PublishedRows, RowWatchers};
pub use reader::TableReader;
pub(crate) use unpacking::{UnpackError, unpack_all};

use super::base::Shard;
use super::{Row, Section, State, Table};
use crate::format::sections::packed::{PackedRows, UnpackedRow, Wanted};
use crate::segment::Segment;
use crate::state::packed::columns::StateColumns;
use crate::wire::{StructReader, WireError, prefetch_values};

/// The packed form of a shard.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) section: Arc<Section>,
    pub(super) rows: PackedRows,
    /// The pointers that lead to the key.
    pub(super) key: Wanted,
    columns: Columns,
}

impl<'s> Row<'s> {
    /// Unpacks the row into `buffer`. Returns false if it must be read in place.
    #[inline(always)]
    pub(super) fn unpack(self, wanted: &Wanted, buffer: &mut UnpackedRow) -> bool {
        let (records, slot) = self.place();
        records.packed().is_some_and(|packed| {
            packed.rows.unpack(slot, wanted, buffer).is_ok() || self.replace_damaged(buffer)
        })
    }

    /// Puts the record that is an error into `buffer`. Returns false if the plain row can answer instead.
    #[cold]
    #[inline(never)]
    fn replace_damaged(self, buffer: &mut UnpackedRow) -> bool {
        if let Some(published) = &self.place().0.published {
            published.note_unreadable_row();
        }
        buffer.mark_as_damaged();
        self.lacks_plain_form()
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

    /// As [`Row::read_pointers`], for a loop over neighbouring rows.
    #[inline(always)]
    pub(super) fn read_in_order(self, wanted: &Wanted, buffer: &'s mut UnpackedRow) -> StructReader<'s> {
        let (records, slot) = self.place();
        let Some(packed) = records.packed() else { return self.reader() };
        if packed.rows.unpack_in_order(slot, wanted, buffer).is_ok() || self.replace_damaged(buffer) {
            buffer.reader()
        } else {
            self.reader()
        }
    }

    #[inline(never)]
    fn with_unpacked<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        with_buffer(|buffer| read(self.read_pointers(wanted, buffer)))
    }
}

/// Methods of [`Row`] that only Hollowcast's own crates use.
pub trait PackedRow {
    /// Tells whether the record has a packed form, so that reading it in place may wait for the disk.
    #[must_use]
    fn is_packed(&self) -> bool;

    /// Returns a value that tells the rows of a state apart, without reading them. Rows of one section sort in their order.
    #[must_use]
    fn identity(&self) -> (usize, u32);

    /// Tells whether [`Row::reader`] would first unpack the whole shard.
    #[must_use]
    fn lacks_plain_form(&self) -> bool;

    /// Passes the record to `read` if it passes `test`, for a loop over neighbouring or prefetched rows.
    ///
    /// The test sees at least the `tested` pointers. The `wanted` ones are unpacked in the same pass, if it holds.
    fn read_if<R, E: From<WireError>>(
        self,
        tested: &Wanted,
        test: impl Fn(StructReader<'_>) -> Result<bool, E>,
        wanted: &Wanted,
        read: impl FnMut(StructReader<'_>) -> R,
    ) -> Result<Option<R>, E>;

    /// Passes the whole record to `read`.
    fn with_record<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R;

    /// Passes a record to `read` that has at least the `wanted` pointers.
    fn with_pointers<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R;

    /// As [`Row::with_pointers`], for a scan. It prefers the plain row, which is faster, but never creates one.
    fn with_scanned<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R;

    /// As [`Row::with_scanned`], for the whole record.
    fn with_whole<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R;

    /// Passes a record to `read` that has at least the key.
    fn with_key<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R;

    /// Begins to load the values of a plain row. A packed row has them within itself.
    fn prefetch_values(&self);
}

impl PackedRow for Row<'_> {
    #[inline(always)]
    fn is_packed(&self) -> bool {
        self.place().0.packed().is_some()
    }

    fn identity(&self) -> (usize, u32) {
        let (records, slot) = self.place();
        (std::ptr::from_ref(records).addr(), slot)
    }

    #[inline]
    fn lacks_plain_form(&self) -> bool {
        self.place().0.section_if_present().is_none()
    }

    #[inline(always)]
    fn read_if<R, E: From<WireError>>(
        self,
        tested: &Wanted,
        test: impl Fn(StructReader<'_>) -> Result<bool, E>,
        wanted: &Wanted,
        mut read: impl FnMut(StructReader<'_>) -> R,
    ) -> Result<Option<R>, E> {
        let (records, slot) = self.place();
        let unpacked = records.packed().and_then(|packed| {
            with_buffer(|buffer| {
                let mut verdict = Ok(false);
                let passes = |record: StructReader<'_>| {
                    verdict = test(record);
                    matches!(verdict, Ok(true))
                };
                match packed.rows.unpack_in_order_if(slot, tested, passes, wanted, buffer) {
                    Ok(()) => Some(verdict.map(|holds| holds.then(|| read(buffer.reader())))),
                    Err(_) => self.replace_damaged(buffer).then(|| Err(WireError::DamagedRow.into())),
                }
            })
        });
        if let Some(answer) = unpacked {
            return answer;
        }
        let record = self.reader().undamaged()?;
        Ok(test(record)?.then(|| read(record)))
    }

    #[inline(always)]
    fn with_record<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        self.with_pointers(&Wanted::ALL, read)
    }

    #[inline(always)]
    fn with_pointers<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        if self.is_packed() { self.with_unpacked(wanted, read) } else { read(self.reader()) }
    }

    #[inline(always)]
    fn with_scanned<R>(self, wanted: &Wanted, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        if self.lacks_plain_form() { self.with_unpacked(wanted, read) } else { read(self.reader()) }
    }

    #[inline(always)]
    fn with_whole<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        self.with_scanned(&Wanted::ALL, read)
    }

    #[inline(always)]
    fn with_key<R>(self, read: impl FnOnce(StructReader<'_>) -> R) -> R {
        match self.place().0.packed() {
            Some(packed) => self.with_unpacked(&packed.key, read),
            None => read(self.reader()),
        }
    }

    #[inline(always)]
    fn prefetch_values(&self) {
        if !self.is_packed() {
            prefetch_values(self.reader());
        }
    }
}

impl Table {
    /// Iterates over the shards whose packed rows came first.
    fn published_shards(&self) -> impl Iterator<Item = &PublishedRows> {
        self.base.shards().iter().filter_map(|shard| shard.records.published.as_deref())
    }

    /// Lets the shards whose packed files were found to be damaged tell the consumer, which replaces the state.
    pub(super) fn report_damaged_shards(&self) {
        for published in self.published_shards().filter(|rows| rows.packed_section().segment().is_damaged()) {
            published.verify_hash();
        }
    }

    /// Iterates over the shards that have a packed form.
    pub(super) fn packed_shards(&self) -> impl Iterator<Item = (&Shard, &Packed)> {
        self.base.shards().iter().filter_map(|shard| Some((shard, shard.records.packed()?)))
    }
}

/// Methods of [`Table`] that only Hollowcast's own crates use.
pub trait PackedTable {
    /// Tells whether reading all rows in place would first unpack shards.
    #[must_use]
    fn lacks_plain_rows(&self) -> bool;
}

impl PackedTable for Table {
    fn lacks_plain_rows(&self) -> bool {
        self.published_shards().any(|published| published.plain_if_present().is_none())
    }
}

impl State {
    /// Returns the bytes of the state that are in memory now, by asking the system. That takes some milliseconds for each gigabyte.
    ///
    /// Unlike [`State::memory_bytes`], this has the columns that filters have built, and the pages of plain rows that
    /// were read although they are packed. It lacks pages that the system has dropped.
    /// A file that belongs to another user counts in full.
    #[must_use]
    pub fn resident_bytes(&self) -> u64 {
        let changes = self.tables.iter().flat_map(|table| table.overlay.live_sections());
        let changes = changes.map(|(_, live)| &**live.section.records().section().segment());
        let mut seen = HashSet::new();
        let segments =
            self.segments().chain(changes).filter(|segment| seen.insert(std::ptr::from_ref(*segment)));
        segments.map(Segment::resident_bytes).sum::<u64>() + self.column_bytes()
    }

    /// Returns the size of the state with all forms of its rows that the host has.
    pub(crate) fn disk_bytes(&self) -> u64 {
        self.memory_bytes() + self.replaced_rows().map(|section| section.name().length).sum::<u64>()
    }

    /// Tells whether the version must be loaded anew: its snapshot is wrong, or one of its files is damaged.
    pub(crate) fn has_wrong_rows(&self) -> bool {
        self.has_failed_check() || self.has_damaged_file()
    }

    /// Lets the packed shards tell `watchers` of a damaged file, and of a call that borrows a plain row.
    pub(crate) fn report_to(&self, watchers: &RowWatchers) {
        for published in self.tables.iter().flat_map(|table| table.published_shards()) {
            published.report_to(watchers);
        }
    }

    /// Returns the plain rows of the tables that were scanned since the last call.
    pub(crate) fn take_scanned_rows(&self) -> Vec<&Segment> {
        let scanned = self.tables.iter().filter(|table| table.was_scanned.swap(false, Relaxed));
        let shards = scanned.flat_map(|table| table.base.shards());
        shards.filter_map(|shard| Some(&**shard.records.section_if_present()?.segment())).collect()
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
