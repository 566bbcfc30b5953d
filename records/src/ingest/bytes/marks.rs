//! Finds the bytes that have a meaning in CSV, with vector instructions.

/// The number of bytes that are compared at once.
const BLOCK: usize = 64;

/// The number of marks that one word holds, from any place on.
pub(in crate::ingest) const WINDOW: usize = 56;

/// The places of three bytes in a text, as a bit for each of its bytes.
///
/// Cells are short, so a search for the end of each would spend most of its time in starting.
pub(in crate::ingest) struct Marks {
    /// Ends with at least eight bytes of ones, which stop each search.
    bits: Vec<u8>,
}

impl Marks {
    /// Marks the line ends, and `other`.
    pub(in crate::ingest) fn of(text: &[u8], other: u8) -> Self {
        let (blocks, rest) = text.as_chunks::<BLOCK>();
        let mut last = [b'\n'; BLOCK];
        last[..rest.len()].copy_from_slice(rest);
        let mut bits = Vec::with_capacity(blocks.len() + 2);
        bits.extend(blocks.iter().map(|block| bits_of(block, other)));
        bits.extend([bits_of(&last, other), [u8::MAX; 8]]);
        Self { bits: bits.into_flattened() }
    }

    /// Returns the marks of the [`WINDOW`] bytes from `at` on, which must not exceed the length of the text.
    #[inline]
    pub(in crate::ingest) fn window(&self, at: usize) -> u64 {
        let bytes = self.bits[at / 8..].first_chunk().expect("the bits end with ones");
        (u64::from_le_bytes(*bytes) >> (at % 8)) & ((1 << WINDOW) - 1)
    }

    /// Returns the first marked place from `at` on, or else the length of the text. `at` must not exceed that.
    #[inline]
    pub(in crate::ingest) fn next(&self, mut at: usize) -> usize {
        loop {
            match self.window(at) {
                0 => at += WINDOW,
                bits => return at + bits.trailing_zeros() as usize,
            }
        }
    }
}

/// Has no branches, so that the compiler turns the comparisons into vector instructions on every processor.
#[inline]
#[expect(clippy::needless_bitwise_bool, reason = "a lazy operator is a branch")]
fn bits_of(block: &[u8; BLOCK], other: u8) -> [u8; 8] {
    let mut flags = [0; BLOCK];
    for (flag, byte) in flags.iter_mut().zip(block) {
        *flag = u8::from((*byte == other) | (*byte == b'\n') | (*byte == b'\r'));
    }
    let mut bits = [0; 8];
    for (bits, flags) in bits.iter_mut().zip(flags.as_chunks().0) {
        // The product has the lowest bit of each byte in its highest byte.
        *bits = (u64::from_le_bytes(*flags).wrapping_mul(0x0102_0408_1020_4080) >> 56) as u8;
    }
    bits
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn marks_are_where_a_plain_search_finds_them(text in "([,;\r\né]|a{0,150}){0,8}") {
            let (text, marks) = (text.as_bytes(), Marks::of(text.as_bytes(), b','));
            for at in 0..=text.len() {
                let expected = memchr::memchr3(b',', b'\r', b'\n', &text[at..]);
                prop_assert_eq!(marks.next(at), expected.map_or(text.len(), |found| at + found));
            }
        }
    }
}
