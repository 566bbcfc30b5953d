//! The fingerprint of the records in one rows section.
//!
//! It is most of the work of verifying a snapshot. The loader computes it for each section that arrives, while it fetches the others.

use crate::format::sections::packed::{PackedRows, StaysPlain, UnpackedRow, Wanted};
use crate::format::sections::rows::RowList;
use crate::format::sections::shard::{Populated, ShardRows};
use crate::identifiers::{Fingerprint, TypeId};
use crate::wire::{StructReader, WireError, gather, prefetch_values, record_hash};
use crate::workers::give_way;

/// The values of a row lie anywhere in the section, so they are prefetched this many rows before they are read.
pub(super) const ROWS_AHEAD: u32 = 8;

/// Adds the fingerprints of all records of type `type_id` in the message `words`. Returns `None` if they cannot be read.
pub(super) fn of_section(words: &[u64], type_id: TypeId) -> Option<Fingerprint> {
    let ShardRows { rows, populated } = ShardRows::open(words).ok()?;
    of_rows(words, &rows, &populated, type_id).ok()
}

/// Adds the fingerprints of all records of type `type_id`. An error comes with the slot of its record.
pub(super) fn of_rows(
    words: &[u64],
    rows: &RowList,
    populated: &Populated,
    type_id: TypeId,
) -> Result<Fingerprint, (u32, WireError)> {
    let (mut sum, mut message) = (Fingerprint::default(), Vec::new());
    for slot in 0..rows.len() {
        give_way();
        if slot + ROWS_AHEAD < rows.len() {
            prefetch_values(rows.row(words, slot + ROWS_AHEAD));
        }
        if populated.get(words, slot) {
            message.clear();
            gather(rows.row(words, slot), &mut message).map_err(|error| (slot, error))?;
            sum = sum.plus(Fingerprint::of_record(type_id, record_hash(&message)));
        }
    }
    Ok(sum)
}

/// As [`of_rows`], for packed rows.
pub(super) fn of_packed_rows(rows: &PackedRows, type_id: TypeId) -> Result<Fingerprint, (u32, WireError)> {
    let mut sum = PackedSum::new(rows, type_id);
    for slot in 0..rows.len() {
        sum.add(slot).map_err(|error| (slot, error))?;
    }
    Ok(sum.fingerprint())
}

/// [Verifies](PackedRows::verify) rows that this process has packed from the message `plain`, and adds their
/// fingerprints in the same pass.
pub(super) fn of_own_packed_rows(
    rows: &PackedRows,
    plain: &[u64],
    type_id: TypeId,
) -> Result<Fingerprint, StaysPlain> {
    let (mut sum, mut scratch) = (Fingerprint::default(), Vec::new());
    rows.verify(plain, |row| {
        sum = sum.plus(Fingerprint::of_record(type_id, record_hash(row.canonical(&mut scratch))));
    })?;
    Ok(sum)
}

/// The fingerprint of some slots of a packed section.
pub(super) struct PackedSum<'r> {
    rows: &'r PackedRows,
    type_id: TypeId,
    sum: Fingerprint,
    row: UnpackedRow,
    message: Vec<u64>,
}

impl<'r> PackedSum<'r> {
    pub(super) fn new(rows: &'r PackedRows, type_id: TypeId) -> Self {
        Self { rows, type_id, sum: Fingerprint::default(), row: UnpackedRow::default(), message: Vec::new() }
    }

    /// Adds the record in `slot`, and returns it. An unused slot adds nothing, but must unpack too, because lookups
    /// read it.
    #[inline]
    pub(super) fn add(&mut self, slot: u32) -> Result<StructReader<'_>, WireError> {
        give_way();
        self.rows.unpack_in_order(slot, &Wanted::ALL, &mut self.row).map_err(|_| WireError::DamagedRow)?;
        self.message.clear();
        gather(self.row.reader(), &mut self.message)?;
        if self.rows.is_populated(slot) {
            self.sum = self.sum.plus(Fingerprint::of_record(self.type_id, record_hash(&self.message)));
        }
        Ok(self.row.reader())
    }

    pub(super) fn fingerprint(&self) -> Fingerprint {
        self.sum
    }
}
