//! How a word is stored: a tag that chooses a bin, and the distance from the base of that bin.

use super::Damage;
use super::bits::{PEEKED_BITS, low, peek, wide};

pub(super) const MAX_TAG_BITS: u32 = 3;
const BINS: usize = 1 << MAX_TAG_BITS;
pub(super) const CODE_WORDS: usize = 2 * BINS;

/// The kind of a bin whose numbers are the words themselves.
pub(super) const INTEGER: u8 = 0;
/// The kind of a bin whose numbers are indexes in the tables.
pub(super) const LISTED: u8 = 1;
/// The first kind of a bin whose numbers are the digits of a `Float64`. Each further kind has one more decimal place.
pub(super) const DECIMAL: u8 = 2;
pub(super) const POWERS_OF_TEN: [f64; 16] =
    [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15];

/// Returns the bits of the `Float64` that `digits` stand for in a bin of the decimal kind `kind`.
#[inline]
pub(super) fn decimal(digits: u64, kind: u8) -> u64 {
    (digits as i64 as f64 / POWERS_OF_TEN[usize::from(kind - DECIMAL) % POWERS_OF_TEN.len()]).to_bits()
}

/// The 2^`width` numbers from `base` on.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Bin {
    pub(super) base: u64,
    pub(super) tag_bits: u8,
    pub(super) width: u8,
    pub(super) kind: u8,
    /// The sum of `tag_bits` and `width`, for which the next number waits.
    pub(super) bits: u8,
}

impl Bin {
    pub(super) fn new(base: u64, tag_bits: u8, width: u8, kind: u8) -> Self {
        Self { base, tag_bits, width, kind, bits: tag_bits + width }
    }

    pub(super) fn words(self) -> [u64; 2] {
        [self.base, u64::from_le_bytes([self.tag_bits, self.width, self.kind, 0, 0, 0, 0, 0])]
    }
}

/// The bin for each value of the next three bits.
#[derive(Debug)]
pub(super) struct Code([Bin; BINS]);

impl Code {
    /// Returns `None` if a bin exceeds a limit.
    pub(super) fn parse(words: &[u64; CODE_WORDS]) -> Option<Self> {
        let mut bins = [Bin::default(); BINS];
        for (bin, [base, form]) in bins.iter_mut().zip(words.as_chunks().0) {
            let [tag_bits, width, kind, ..] = form.to_le_bytes();
            let is_known = kind < DECIMAL + POWERS_OF_TEN.len() as u8;
            let is_valid = u32::from(tag_bits) <= MAX_TAG_BITS && width <= 64 && is_known;
            *bin = is_valid.then(|| Bin::new(*base, tag_bits, width, kind))?;
        }
        Some(Self(bins))
    }

    /// Returns the position after the word at bit `at` of `bytes`.
    #[inline(always)]
    pub(super) fn skip(&self, bytes: &[u8], at: usize) -> Result<usize, Damage> {
        Ok(at + usize::from(self.0[peek(bytes, at)? as usize % BINS].bits))
    }

    /// Reads the word at bit `at` of `bytes`, and advances `at`.
    #[inline(always)]
    pub(super) fn read(&self, bytes: &[u8], at: &mut usize, tables: &[u64]) -> Result<u64, Damage> {
        let window = peek(bytes, *at)?;
        let bin = &self.0[window as usize % BINS];
        let distance = match u32::from(bin.bits) <= PEEKED_BITS {
            true => low(window >> bin.tag_bits, bin.width.into()),
            false => wide(bytes, *at + usize::from(bin.tag_bits), bin.width.into())?,
        };
        *at += usize::from(bin.bits);
        let number = bin.base.wrapping_add(distance);
        match bin.kind {
            INTEGER => Ok(number),
            LISTED => tables.get(number as usize).copied().ok_or(Damage),
            kind => Ok(decimal(number, kind)),
        }
    }
}
