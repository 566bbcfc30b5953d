//! The slot bits of a base. They are stored in state directories and not in blobs.
//!
//! The first bit of a slot is set if its record was replaced or removed, the second if a hash of the compacted step
//! maps to the slot. Slots are counted over all shards. The section only saves time: without it, the bits are computed
//! from the hashes of the step.

use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use crate::segment::Words;

const BITS: u16 = 0;

/// Writes `Slots { bits @0 :List(UInt64); }` with two bits for each slot, the lowest first.
pub(crate) fn write_slots(bits: impl ExactSizeIterator<Item = u64>) -> Result<Words, SectionError> {
    let mut section = SectionBuilder::new(&[], 1, bits.len());
    section.u64_list(BITS, bits)?;
    Ok(section.finish())
}

/// Returns the bits of `slots` slots. `words` is the message of the section.
pub(crate) fn slots_bits(words: &[u64], slots: u64) -> Result<&[u64], SectionError> {
    let bits = SectionReader::new(words)?.u64_list(BITS)?.words;
    let expected = (2 * slots).div_ceil(64);
    if bits.len() as u64 != expected {
        return Err(inconsistent("words of slot bits", expected, bits.len()));
    }
    if !slots.is_multiple_of(32) && bits.last().is_some_and(|last| last >> (2 * slots % 64) != 0) {
        return Err(inconsistent("slot bits after the last slot", "clear", "set"));
    }
    Ok(bits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bits_are_read_back() {
        for (slots, bits) in [(0, &[][..]), (1, &[3]), (32, &[u64::MAX]), (33, &[1, 2]), (64, &[0, 1 << 63])]
        {
            let framed = write_slots(bits.iter().copied()).unwrap();
            assert_eq!(slots_bits(&framed[1..], slots).unwrap(), bits);
        }
    }

    #[test]
    fn bits_for_another_number_of_slots_are_refused() {
        for (slots, bits) in [(0, &[0][..]), (1, &[4]), (33, &[0]), (33, &[0, 4]), (64, &[0; 3])] {
            let framed = write_slots(bits.iter().copied()).unwrap();
            let error = slots_bits(&framed[1..], slots).unwrap_err();
            assert!(matches!(error, SectionError::Inconsistent { .. }), "{error}");
        }
    }
}
