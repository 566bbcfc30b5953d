//! Reuses the strings of short texts, which often repeat in lists of structs.

use pyo3::prelude::*;
use pyo3::types::PyString;

/// A full cache takes about 120 kB.
const SLOTS: usize = 1024;
const LONGEST_BYTES: usize = 24;

/// The strings that were made last for one state. A text has one slot, and replaces what is there.
#[derive(Default)]
pub(crate) struct StringCache {
    /// Empty until the first use.
    slots: Vec<Option<(ShortText, Py<PyString>)>>,
}

impl StringCache {
    /// Returns the string of a text. Fails unless it is UTF-8.
    #[inline(always)]
    pub(crate) fn string<'py>(&mut self, py: Python<'py>, bytes: &[u8]) -> PyResult<Bound<'py, PyString>> {
        let Some(text) = ShortText::new(bytes) else { return PyString::from_bytes(py, bytes) };
        let slot = text.slot();
        if let Some(Some((cached, string))) = self.slots.get(slot)
            && *cached == text
        {
            return Ok(string.bind(py).clone());
        }
        let string = PyString::from_bytes(py, bytes)?;
        self.slots.resize_with(SLOTS, || None);
        self.slots[slot] = Some((text, string.clone().unbind()));
        Ok(string)
    }
}

/// All bytes of a text in three words, which may overlap. These compare faster than a slice.
#[derive(PartialEq)]
struct ShortText {
    first: u64,
    middle: u64,
    last: u64,
    length: usize,
}

impl ShortText {
    #[inline(always)]
    fn new(bytes: &[u8]) -> Option<Self> {
        let length = bytes.len();
        let word = |start: usize| bytes[start..].first_chunk().copied().map(u64::from_le_bytes);
        match length {
            0..8 => {
                let first = bytes.iter().fold(0, |bits, byte| (bits << 8) | u64::from(*byte));
                Some(Self { first, middle: 0, last: 0, length })
            }
            8..=LONGEST_BYTES => {
                Some(Self { first: word(0)?, middle: word(length / 2 - 4)?, last: word(length - 8)?, length })
            }
            _ => None,
        }
    }

    /// Fibonacci hashing. A collision costs only a new string.
    #[inline(always)]
    fn slot(&self) -> usize {
        let mixed = self.first ^ self.middle.rotate_left(21) ^ self.last.rotate_left(42);
        (mixed.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> (u64::BITS - SLOTS.ilog2())) as usize
    }
}
