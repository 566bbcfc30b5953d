//! Lookups that unpack a row once, and only the pointers that the caller wants.
//!
//! They take two steps. [`Table::probable_row`] finds a row without unpacking it. If that row is packed, its key is
//! compared while it is unpacked for the caller.

use super::packed::with_buffer;
use super::{Row, Table};
use crate::format::sections::packed::{Damage, UnpackedRow, Wanted};
use crate::schema::{Field, Schema};
use crate::state::packed::PackedRow;
use crate::wire::{StructReader, add_pointers};

/// Where [`Table::unpack_by_key`] has found a record.
pub(super) enum Found<'t> {
    InBuffer,
    /// The row has the key, and is yet to be read.
    InRow(Row<'t>),
}

impl Table {
    /// Reads the record with `key`, given its [probable row](Table::probable_row).
    #[inline]
    pub(super) fn read_probable<'b>(
        &'b self,
        row: Row<'b>,
        key: &[u8],
        wanted: &Wanted,
        buffer: &'b mut UnpackedRow,
    ) -> Option<StructReader<'b>> {
        Some(match self.unpack_by_key(row, key, wanted, buffer)? {
            Found::InBuffer => buffer.reader(),
            Found::InRow(row) => row.read_pointers(wanted, buffer),
        })
    }

    /// Unpacks the [probable row](Table::probable_row) of `key` if it has that key, and otherwise searches on.
    pub(super) fn unpack_by_key<'t>(
        &'t self,
        row: Row<'t>,
        key: &[u8],
        wanted: &Wanted,
        buffer: &mut UnpackedRow,
    ) -> Option<Found<'t>> {
        let (records, slot) = row.place();
        let Some(packed) = records.packed() else { return Some(Found::InRow(row)) };
        let has_key = |record: StructReader<'_>| self.keys.matches(record, key);
        match packed.rows.unpack_if(slot, &packed.key, has_key, wanted, buffer) {
            Ok(true) => Some(Found::InBuffer),
            Ok(false) => self.row_behind_packed(key).map(Found::InRow),
            // The ordinary lookup decides what becomes of a damaged row.
            Err(Damage) => self.get_other(key).map(Found::InRow),
        }
    }
}

/// Methods of [`Table`] that only Hollowcast's own crates use.
pub trait WantedReads {
    /// Returns the pointers of the key and of these fields of the record itself.
    #[must_use]
    fn wanted<'f>(&self, schema: &Schema, fields: impl IntoIterator<Item = &'f Field>) -> Wanted;

    /// Passes the record that [`Table::get_bytes`] finds to `read`. It has at least the `wanted` pointers.
    fn read_by_key<R>(
        &self,
        key: &[u8],
        wanted: &Wanted,
        read: impl FnOnce(StructReader<'_>) -> R,
    ) -> Option<R>;

    /// As [`Table::read_by_key`] for each key in turn, but faster. Stops at the first error of `each`.
    fn read_by_keys<E>(
        &self,
        keys: impl IntoIterator<Item: AsRef<[u8]>>,
        wanted: &Wanted,
        each: impl FnMut(Option<StructReader<'_>>) -> Result<(), E>,
    ) -> Result<(), E>;
}

impl WantedReads for Table {
    fn wanted<'f>(&self, schema: &Schema, fields: impl IntoIterator<Item = &'f Field>) -> Wanted {
        let mut pointers: Vec<_> = self.keys.pointers().collect();
        for field in fields {
            add_pointers(schema, &field.kind, &mut pointers);
        }
        Wanted::only(pointers)
    }

    #[inline]
    fn read_by_key<R>(
        &self,
        key: &[u8],
        wanted: &Wanted,
        read: impl FnOnce(StructReader<'_>) -> R,
    ) -> Option<R> {
        let row = self.probable_row(key)?;
        if !row.is_packed() {
            return Some(read(row.reader()));
        }
        with_buffer(|buffer| self.read_probable(row, key, wanted, buffer).map(read))
    }

    fn read_by_keys<E>(
        &self,
        keys: impl IntoIterator<Item: AsRef<[u8]>>,
        wanted: &Wanted,
        mut each: impl FnMut(Option<StructReader<'_>>) -> Result<(), E>,
    ) -> Result<(), E> {
        with_buffer(|buffer| {
            self.for_each_probable_row(keys, |key, row| {
                each(row.and_then(|row| self.read_probable(row, key, wanted, buffer)))
            })
        })
    }
}
