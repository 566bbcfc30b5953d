//! The record that stands for a packed row which cannot be unpacked.
//!
//! Rows lend their records without a `Result`. Each pointer of this one is an error, and it has every key, so
//! that it is never taken for a missing record. Code that may read only numbers must check for it.

use super::{StructReader, WireError};

/// More than a packed row can have.
const POINTERS: u16 = 2048;
/// A kind of pointer that no record may contain.
const CAPABILITY: u64 = 3;

/// The message of the damaged record.
#[allow(clippy::large_stack_arrays, reason = "it is built at compile time")]
static MESSAGE: [u64; 1 + POINTERS as usize] = {
    let mut message = [CAPABILITY; _];
    message[0] = (POINTERS as u64) << 48;
    message
};

impl StructReader<'_> {
    /// Returns the record that stands for a damaged row.
    pub(crate) fn damaged() -> Self {
        Self::within(&MESSAGE, 1, u32::from(POINTERS) << 16)
    }

    /// Tells whether this stands for a packed row that cannot be unpacked.
    #[inline(always)]
    pub(crate) fn is_damaged(self) -> bool {
        self.pointer_words() == POINTERS
            && self.data_words() == 0
            && self.segment().get(self.start() as usize) == Some(&CAPABILITY)
    }

    /// Returns the record, or fails if it stands for a packed row that cannot be unpacked.
    #[inline(always)]
    pub fn undamaged(self) -> Result<Self, WireError> {
        if self.is_damaged() { Err(WireError::DamagedRow) } else { Ok(self) }
    }
}
