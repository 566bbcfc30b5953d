//! Compares a finished packed section with the rows that it was made of (keeps semantics 8).
//!
//! The packer does not check its own output. This pass reads each row as a consumer will, through the directory of the
//! section, so it finds wrong bits as well as wrong offsets. No packed section may be used before it has passed.

use super::row_packer::{ROWS_AHEAD, target_of};
use super::{PackedRows, StaysPlain, UnpackedRow, Wanted};
use crate::format::sections::shard::ShardRows;
use crate::wire::{EMPTY_STRUCT, StructReader, are_equal, prefetch_values};
use crate::workers::give_way;

/// The bits of a pointer that hold its distance.
const DISTANCE_BITS: u64 = 0xFFFF_FFFC;

impl PackedRows {
    /// Unpacks each slot once, and fails unless it equals the same slot of the rows section with the message `plain`.
    ///
    /// `visit` gets the record of each used slot.
    pub(crate) fn verify(
        &self,
        plain: &[u64],
        mut visit: impl FnMut(&UnpackedRow),
    ) -> Result<(), StaysPlain> {
        let ShardRows { rows, populated } = ShardRows::open(plain).map_err(|_| StaysPlain::Irregular)?;
        if (self.len(), self.width()) != (rows.len(), rows.width()) {
            return Err(StaysPlain::Irregular);
        }
        let mut unpacked = UnpackedRow::default();
        for slot in 0..rows.len() {
            give_way();
            if slot + ROWS_AHEAD < rows.len() {
                prefetch_values(rows.row(plain, slot + ROWS_AHEAD));
            }
            let is_used = self.is_populated(slot);
            let is_equal = is_used == populated.get(plain, slot)
                && self.unpack_in_order(slot, &Wanted::ALL, &mut unpacked).is_ok()
                && is_unpacked_row(rows.row(plain, slot), unpacked.words());
            if !is_equal {
                return Err(StaysPlain::Irregular);
            }
            if is_used {
                visit(&unpacked);
            }
        }
        Ok(())
    }
}

/// Tells whether `unpacked` has the data and the subtrees of `row`.
///
/// The unpacker puts each subtree directly before the next one, so none needs to be walked to find its end.
#[inline(always)]
fn is_unpacked_row(row: StructReader<'_>, unpacked: &[u64]) -> bool {
    let first_pointer = 1 + usize::from(row.data_words());
    let mut end = unpacked.len();
    for (index, stored) in row.pointer_section().iter().enumerate().rev() {
        let own = unpacked[first_pointer + index];
        if (own ^ stored) & !DISTANCE_BITS != 0 || (own == 0) != (*stored == 0) {
            return false;
        }
        if own == 0 || own == EMPTY_STRUCT {
            continue;
        }
        let start = target_of(own, first_pointer + index);
        let stored_start = target_of(*stored, row.pointer_at(index as u32) as usize);
        let stored_words = row.segment().get(stored_start..stored_start + end - start);
        if !stored_words.is_some_and(|words| are_equal(words, &unpacked[start..end])) {
            return false;
        }
        end = start;
    }
    are_equal(&unpacked[1..first_pointer], row.data_section())
}
