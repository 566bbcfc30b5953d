//! Bitmaps that versions share.

use std::sync::{Arc, LazyLock};

const CHUNK_WORDS: usize = 256;
const CHUNK_BITS: u64 = CHUNK_WORDS as u64 * 64;

type Chunk = [u64; CHUNK_WORDS];

/// The chunk that all bitmaps use until they write to it.
static CLEAR: LazyLock<Arc<Chunk>> = LazyLock::new(|| Arc::new([0; CHUNK_WORDS]));

/// A bitmap of fixed length with cheap clones.
///
/// A clone shares all chunks of 16,384 bits. Setting a bit copies its chunk if the chunk is shared.
#[derive(Clone, Debug)]
pub(crate) struct SharedBits {
    chunks: Vec<Arc<Chunk>>,
    length: u64,
}

impl SharedBits {
    /// Creates a bitmap of `length` clear bits.
    pub(crate) fn new(length: u64) -> Self {
        Self { chunks: vec![Arc::clone(&CLEAR); length.div_ceil(CHUNK_BITS) as usize], length }
    }

    /// Copies the first `length` bits of `words`, which must have no more words than needed.
    pub(crate) fn of_words(length: u64, words: &[u64]) -> Self {
        assert_eq!(words.len() as u64, length.div_ceil(64), "words for {length} bits");
        let mut bits = Self::new(length);
        for (chunk, words) in bits.chunks.iter_mut().zip(words.chunks(CHUNK_WORDS)) {
            if words.iter().any(|word| *word != 0) {
                let mut copy = [0; CHUNK_WORDS];
                copy[..words.len()].copy_from_slice(words);
                *chunk = Arc::new(copy);
            }
        }
        bits
    }

    /// Returns the bits as words, for [`SharedBits::of_words`].
    pub(crate) fn words(&self) -> impl ExactSizeIterator<Item = u64> + Clone + '_ {
        (0..self.length.div_ceil(64) as usize).map(|at| self.word(at as u64 * 64))
    }

    /// Returns the words of `length` bits from bit `start` on. The last word has no other bits set.
    pub(crate) fn range(&self, start: u64, length: u64) -> Vec<u64> {
        let word = |at: u64| self.window(start + at) & u64::MAX >> 64u64.saturating_sub(length - at);
        (0..length).step_by(64).map(word).collect()
    }

    /// Returns the first bit of each of the 64 pairs from bit `start` on.
    #[inline]
    pub(crate) fn firsts_of_pairs(&self, start: u64) -> u64 {
        even_bits(self.window(start)) | even_bits(self.window(start + 64)) << 32
    }

    /// Returns the 64 bits from bit `start` on.
    #[inline]
    pub(crate) fn window(&self, start: u64) -> u64 {
        ((u128::from(self.word(start + 64)) << 64 | u128::from(self.word(start))) >> (start % 64)) as u64
    }

    /// Returns the number of bits.
    pub(crate) fn len(&self) -> u64 {
        self.length
    }

    /// Returns bit `at`; false beyond the end.
    #[inline]
    pub(crate) fn get(&self, at: u64) -> bool {
        self.word(at) >> (at % 64) & 1 == 1
    }

    /// Returns the bits `at` and `at + 1`, the first as the lowest bit. `at` must be even. Bits beyond the end are 0.
    #[inline]
    pub(crate) fn pair(&self, at: u64) -> u64 {
        debug_assert!(at.is_multiple_of(2));
        self.word(at) >> (at % 64) & 0b11
    }

    /// Tells whether both bits of the pair with this number are clear. The pair must exist.
    #[inline(always)]
    #[expect(clippy::verbose_bit_mask, reason = "the mask names the pair")]
    pub(crate) fn is_pair_clear(&self, pair: u64) -> bool {
        let chunk = self.chunks.get((pair / (CHUNK_BITS / 2)) as usize);
        chunk.is_some_and(|chunk| chunk[(pair / 32) as usize % CHUNK_WORDS] >> (2 * pair % 64) & 0b11 == 0)
    }

    #[inline]
    fn word(&self, at: u64) -> u64 {
        let chunk = self.chunks.get((at / CHUNK_BITS) as usize);
        chunk.map_or(0, |chunk| chunk[(at / 64) as usize % CHUNK_WORDS])
    }

    /// Sets bit `at`, which must exist, and returns its previous value.
    pub(crate) fn set(&mut self, at: u64) -> bool {
        assert!(at < self.length, "bit {at} is beyond the end, {}", self.length);
        let chunk = Arc::make_mut(&mut self.chunks[(at / CHUNK_BITS) as usize]);
        let word = &mut chunk[(at / 64) as usize % CHUNK_WORDS];
        let bit = 1 << (at % 64);
        let before = *word & bit != 0;
        *word |= bit;
        before
    }

    /// Iterates over the bits that are set here but clear in `earlier`. Shared chunks are skipped.
    pub(crate) fn set_since<'b>(&'b self, earlier: &'b Self) -> impl Iterator<Item = u64> + 'b {
        let pairs = self.chunks.iter().zip(&earlier.chunks).zip(0u64..);
        pairs.filter(|((chunk, before), _)| !Arc::ptr_eq(chunk, before)).flat_map(
            |((chunk, before), number)| {
                let words = chunk.iter().zip(&**before).zip(number * CHUNK_WORDS as u64..);
                words.flat_map(|((word, before), at)| ones(word & !before).map(move |bit| at * 64 + bit))
            },
        )
    }
}

/// Moves the bits 0, 2, 4 … of `word` into its lower half.
#[inline]
fn even_bits(mut word: u64) -> u64 {
    word &= 0x5555_5555_5555_5555;
    word = (word | word >> 1) & 0x3333_3333_3333_3333;
    word = (word | word >> 2) & 0x0F0F_0F0F_0F0F_0F0F;
    word = (word | word >> 4) & 0x00FF_00FF_00FF_00FF;
    word = (word | word >> 8) & 0x0000_FFFF_0000_FFFF;
    (word | word >> 16) & 0xFFFF_FFFF
}

/// Iterates over the numbers of all set bits.
#[inline]
pub(crate) fn ones(mut word: u64) -> impl Iterator<Item = u64> {
    std::iter::from_fn(move || {
        let lowest = (word != 0).then(|| u64::from(word.trailing_zeros()))?;
        word &= word - 1;
        Some(lowest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_does_not_change_with_the_original() {
        let mut new = SharedBits::new(200_000);
        assert!(!new.set(70_000));
        let old = new.clone();
        assert!(!new.set(70_001));
        assert!(!new.set(199_999));
        assert!(new.set(70_000), "it was set before");
        assert_eq!((old.get(70_000), old.get(70_001), old.get(199_999)), (true, false, false));
        assert_eq!((new.get(70_000), new.get(70_001), new.get(199_999)), (true, true, true));
        assert_eq!((new.pair(70_000), old.pair(70_000)), (0b11, 0b01));
    }

    #[test]
    fn bits_beyond_the_end_are_clear() {
        let bits = SharedBits::new(0);
        assert!(!bits.get(0) && !bits.get(u64::MAX));
        assert_eq!(bits.pair(2), 0);
    }

    #[test]
    fn the_first_bits_of_pairs_are_found_from_any_pair_on() {
        let mut bits = SharedBits::new(CHUNK_BITS + 100);
        (0..bits.len()).filter(|at| at * at % 7 == 1 || at % 11 == 0).for_each(|at| _ = bits.set(at));
        for start in (CHUNK_BITS - 200..bits.len()).step_by(2) {
            let expected = (0..64).map(|pair| u64::from(bits.get(start + 2 * pair)) << pair);
            assert_eq!(bits.firsts_of_pairs(start), expected.sum::<u64>(), "{start}");
        }
    }

    #[test]
    fn clear_chunks_are_shared() {
        let mut bits = SharedBits::new(10 * CHUNK_BITS);
        bits.set(3 * CHUNK_BITS);
        assert!(Arc::ptr_eq(&bits.chunks[0], &bits.chunks[9]));
        assert!(!Arc::ptr_eq(&bits.chunks[0], &bits.chunks[3]));
    }

    #[test]
    fn of_words_reverses_words() {
        for length in [0, 1, 63, 64, 65, CHUNK_BITS, 3 * CHUNK_BITS + 70] {
            let mut bits = SharedBits::new(length);
            let set: Vec<u64> = [0, 64, 2 * CHUNK_BITS + 5]
                .into_iter()
                .filter(|at| *at < length)
                .chain(length.checked_sub(1))
                .collect();
            for at in &set {
                bits.set(*at);
            }
            let words: Vec<u64> = bits.words().collect();
            let again = SharedBits::of_words(length, &words);
            assert!((0..length).all(|at| again.get(at) == set.contains(&at)), "{length}");
        }
        let again = SharedBits::of_words(3 * CHUNK_BITS, &[0; 3 * CHUNK_WORDS]);
        assert!(Arc::ptr_eq(&again.chunks[0], &again.chunks[2]), "clear chunks are shared");
    }

    #[test]
    fn set_since_returns_the_new_bits() {
        let mut earlier = SharedBits::new(3 * CHUNK_BITS);
        for at in [0, 70, CHUNK_BITS + 5] {
            earlier.set(at);
        }
        let mut later = earlier.clone();
        for at in [1, 63, 64, 70, 71, 3 * CHUNK_BITS - 1] {
            later.set(at);
        }
        let since: Vec<u64> = later.set_since(&earlier).collect();
        assert_eq!(since, [1, 63, 64, 71, 3 * CHUNK_BITS - 1]);
        assert_eq!(earlier.set_since(&later).count(), 0);
        let all: Vec<u64> = later.set_since(&SharedBits::new(3 * CHUNK_BITS)).collect();
        assert_eq!(all, [0, 1, 63, 64, 70, 71, CHUNK_BITS + 5, 3 * CHUNK_BITS - 1]);
    }
}
