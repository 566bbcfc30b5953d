//! Turns a whole packed section back into a rows section.

use super::{PackedRows, ROOT, UnpackedRow, Wanted};
use crate::format::MAX_SECTION_LENGTH;
use crate::format::sections::message::{SectionBuilder, SectionError, inconsistent};
use crate::format::sections::rows::RowWriter;
use crate::format::sections::shard::{ROWS_POPULATED, ROWS_RECORDS};
use crate::segment::Words;

const MAX_SECTION_WORDS: u64 = MAX_SECTION_LENGTH / 8;
/// The most rows by which the plain size is estimated.
const SAMPLED_ROWS: u32 = 128;

/// The rows section that a packed section stands for.
#[derive(Debug)]
pub struct PlainSection {
    /// The section with its frame.
    pub framed: Words,
    /// The first slot that cannot be unpacked. Reading a pointer of such a row is an error.
    pub damaged_slot: Option<u32>,
}

impl PackedRows {
    /// Tells a packed section from the other kinds, by its message `words`.
    #[must_use]
    pub fn is_packed(words: &[u64]) -> bool {
        words.first() == Some(&ROOT)
    }

    /// Fails unless a section has room for the rows, without the values that they point to.
    pub fn check_plain_size(&self) -> Result<(), SectionError> {
        let words = u64::from(self.len()) * self.width().words();
        if words > MAX_SECTION_WORDS {
            return Err(inconsistent(
                "words of unpacked rows",
                format!("at most {MAX_SECTION_WORDS}"),
                words,
            ));
        }
        Ok(())
    }

    /// Estimates the size of the plain rows from a sample, as if they shared no values.
    pub(crate) fn estimate_plain_bytes(&self) -> u64 {
        let slots = (0..self.len()).step_by(self.len().div_ceil(SAMPLED_ROWS).max(1) as usize);
        let (count, mut row) = (slots.len().max(1) as u64, UnpackedRow::default());
        let words_of =
            |slot| self.unpack(slot, &Wanted::ALL, &mut row).map_or(0, |()| row.words().len() as u64 - 1);
        (8 * slots.map(words_of).sum::<u64>() * u64::from(self.len()) / count).min(MAX_SECTION_LENGTH)
    }

    /// Unpacks all rows. `expected_bytes` is a hint for the size. Fails only as [`PackedRows::check_plain_size`].
    ///
    /// A damaged row is no error here, because a consumer may serve the other rows already.
    pub fn to_plain(&self, expected_bytes: usize) -> Result<PlainSection, SectionError> {
        self.check_plain_size()?;
        let mut section = SectionBuilder::new(&[], 2, expected_bytes / 8);
        let mut rows = RowWriter::new(&mut section, ROWS_RECORDS, self.len(), self.width())?;
        let (mut row, mut before) = (UnpackedRow::default(), UnpackedRow::default());
        let mut damaged_slot = None;
        for slot in 0..self.len() {
            let has_room = section.words_mut().len() as u64 <= MAX_SECTION_WORDS;
            let is_unpacked = has_room && self.unpack(slot, &Wanted::ALL, &mut row).is_ok();
            // An unused slot repeats the row before it, and shares its values.
            let is_copy = slot > 0 && !self.is_populated(slot) && row.words() == before.words();
            if is_unpacked && is_copy && damaged_slot.is_none() {
                rows.repeat(&mut section, slot - 1, slot);
            } else if !is_unpacked || rows.put_record(&mut section, slot, row.reader()).is_err() {
                damaged_slot.get_or_insert(slot);
                if self.unpack(slot, &Wanted::NONE, &mut row).is_ok() {
                    rows.put_record(&mut section, slot, row.reader())?;
                }
                rows.mark_as_damaged(&mut section, slot);
            }
            std::mem::swap(&mut row, &mut before);
        }
        let populated: &[u8] = bytemuck::cast_slice(self.populated());
        section.data(ROWS_POPULATED, &populated[..self.len().div_ceil(8) as usize])?;
        Ok(PlainSection { framed: section.finish(), damaged_slot })
    }

    /// Tells whether `slot`, which must exist, holds a record of its own.
    #[inline]
    #[must_use]
    pub fn is_populated(&self, slot: u32) -> bool {
        self.populated()[slot as usize / 64] >> (slot % 64) & 1 == 1
    }
}
