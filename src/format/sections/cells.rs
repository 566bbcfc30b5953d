//! A hashed [run](super::index) without keys, for keys that seldom repeat.
//!
//! In place of groups, each bucket has a `u32` **cell** for each of its rows, in ascending order of the rows. The
//! lowest bits of a cell are the number of its row, and the others are the lowest bits of the hash of its key. A
//! cell only suggests a row: a search compares the key with the field of the record.

/// The most rows of a run of cells. It leaves five bits for the hash.
const MOST_ROWS: u64 = 1 << 27;

/// How the bits of the cells in a run are divided.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CellLayout {
    pub(crate) row_bits: u32,
}

impl CellLayout {
    /// Returns `None` if there are too many rows.
    pub(crate) fn for_rows(rows: u64) -> Option<Self> {
        (rows <= MOST_ROWS).then(|| Self { row_bits: rows.next_power_of_two().ilog2() })
    }

    #[inline(always)]
    pub(crate) fn cell(self, hash: u64, row: u32) -> u32 {
        (hash as u32) << self.row_bits | row
    }

    /// Returns the bits of the hash in a cell, and its row.
    #[inline(always)]
    pub(crate) fn split(self, cell: [u8; 4]) -> (u32, u32) {
        let cell = u32::from_le_bytes(cell);
        (cell >> self.row_bits, cell & !(u32::MAX << self.row_bits))
    }

    /// Returns the row of a cell, if its key may have this hash.
    #[inline(always)]
    pub(crate) fn row(self, cell: u32, hash: u64) -> Option<u32> {
        Some(cell ^ self.cell(hash, 0)).filter(|row| row >> self.row_bits == 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_gets_the_bits_that_rows_do_not_need() {
        let bits = [1, 2, 3, 4096, 4097, 1 << 27, (1 << 27) + 1];
        let bits = bits.map(|rows| CellLayout::for_rows(rows).map(|layout| layout.row_bits));
        assert_eq!(bits, [Some(0), Some(1), Some(2), Some(12), Some(13), Some(27), None]);
        let layout = CellLayout { row_bits: 12 };
        assert_eq!(layout.cell(0x1234_5678_9ABC_DEF0, 0x123), 0xCDEF_0123);
        assert_eq!(layout.split([0x23, 0x01, 0xEF, 0xCD]), (0xC_DEF0, 0x123));
        assert_eq!(layout.row(0xCDEF_0123, 0xC_DEF0), Some(0x123));
        assert_eq!(layout.row(0xCDEF_0123, 0xC_DEF1), None);
    }
}
