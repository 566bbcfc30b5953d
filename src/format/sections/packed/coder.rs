//! Writes words in a code.

use std::hint::select_unpredictable;

use hashbrown::HashMap;

use super::bits::{BitWriter, PUT_BITS};
use super::code::{Bin, DECIMAL, INTEGER, LISTED, POWERS_OF_TEN, decimal};

/// Writes each word in the shortest bin that has it.
pub(super) struct Coder {
    /// The bits and their number for each listed word.
    listed: HashMap<u64, (u32, u32)>,
    /// The bins for all other words, the shortest first. One of them takes any word.
    bins: Vec<TaggedBin>,
    has_decimals: bool,
}

/// A [`Bin`] as a writer needs it.
#[derive(Clone, Copy)]
struct TaggedBin {
    bin: Bin,
    tag: u8,
    /// The largest distance from the base.
    most: u64,
}

impl TaggedBin {
    fn new((tag, bin): (u8, Bin)) -> Self {
        Self { bin, tag, most: ((1_u128 << bin.width) - 1) as u64 }
    }

    /// Returns the distance of `word` from the base, if the bin has it. `index` is its place in the tables.
    #[inline(always)]
    fn distance(&self, word: u64, index: Option<u64>) -> Option<u64> {
        let number = match self.bin.kind {
            INTEGER => word,
            LISTED => index?,
            kind => digits(word, kind)?,
        };
        Some(number.wrapping_sub(self.bin.base)).filter(|distance| *distance <= self.most)
    }

    /// Returns the tag and the distance together, if they have at most 64 bits.
    #[inline(always)]
    fn bits(&self, distance: u64) -> u64 {
        u64::from(self.tag) | distance << self.bin.tag_bits
    }
}

impl Coder {
    /// Takes the bins with their tags, and the listed words with their indexes in the tables.
    pub(super) fn new(bins: Vec<(u8, Bin)>, listed: impl Iterator<Item = (u64, u64)>) -> Self {
        let mut bins: Vec<_> = bins.into_iter().map(TaggedBin::new).collect();
        bins.sort_by_key(|own| own.bin.bits);
        let listed = listed.filter_map(|(word, index)| {
            let (own, distance) = shortest(&bins, word, Some(index));
            // A longer bin is not a listed one, so the word finds it again.
            (own.bin.bits <= 32).then(|| (word, (own.bits(distance) as u32, own.bin.bits.into())))
        });
        let listed = listed.collect();
        bins.retain(|own| own.bin.kind != LISTED);
        Self { listed, has_decimals: bins.iter().any(|own| own.bin.kind >= DECIMAL), bins }
    }

    #[inline(always)]
    pub(super) fn put(&self, word: u64, out: &mut BitWriter) {
        if !self.listed.is_empty()
            && let Some((bits, width)) = self.listed.get(&word)
        {
            return out.put((*bits).into(), *width);
        }
        let (own, distance) =
            if self.has_decimals { shortest(&self.bins, word, None) } else { self.shortest_integer(word) };
        if u32::from(own.bin.bits) <= PUT_BITS {
            return out.put(own.bits(distance), own.bin.bits.into());
        }
        out.put(own.tag.into(), own.bin.tag_bits.into());
        out.put_wide(distance, own.bin.width.into());
    }

    /// As [`shortest`], without a branch that depends on the word.
    #[inline(always)]
    fn shortest_integer(&self, word: u64) -> (&TaggedBin, u64) {
        let (mut best, others) = self.bins.split_last().expect("a bin takes any word");
        for own in others.iter().rev() {
            best = select_unpredictable(word.wrapping_sub(own.bin.base) <= own.most, own, best);
        }
        (best, word.wrapping_sub(best.bin.base))
    }
}

/// Returns the first of `bins` that has `word`, and the distance in it.
fn shortest(bins: &[TaggedBin], word: u64, index: Option<u64>) -> (&TaggedBin, u64) {
    bins.iter().find_map(|own| Some((own, own.distance(word, index)?))).expect("a bin takes any word")
}

/// Returns the number that stands for exactly the bits of `word` in a decimal bin.
#[inline]
pub(super) fn digits(word: u64, kind: u8) -> Option<u64> {
    // Integers look like subnormal floats, with which processors are slow.
    let float = Some(f64::from_bits(word)).filter(|float| float.is_normal() || word == 0)?;
    let digits = (float * POWERS_OF_TEN[usize::from(kind - DECIMAL)] + 0.5f64.copysign(float)) as i64 as u64;
    (decimal(digits, kind) == word).then_some(digits)
}
