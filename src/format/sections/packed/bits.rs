//! Strings of bits, lowest bit first.

use super::Damage;

/// The number of valid bits that [`peek`] returns at least.
pub(super) const PEEKED_BITS: u32 = 57;
/// The most bits that [`BitWriter::put`] takes at a time.
pub(super) const PUT_BITS: u32 = 56;
/// The room that a full [`BitWriter`] gains.
const GROWTH_BYTES: usize = 1 << 10;

/// Returns the number of bits that `number` needs.
pub(super) fn width_of(number: u64) -> u32 {
    number.bit_width()
}

/// Returns the lowest `width` bits of `word`, for a width below 64.
#[inline(always)]
pub(super) fn low(word: u64, width: u32) -> u64 {
    word & ((1 << width) - 1)
}

/// Returns the bits from bit `at` on. Fails within the last 7 bytes.
#[inline(always)]
pub(super) fn peek(bytes: &[u8], at: usize) -> Result<u64, Damage> {
    let window = bytes.get(at / 8..at / 8 + 8).and_then(<[u8]>::first_chunk).ok_or(Damage)?;
    Ok(u64::from_le_bytes(*window) >> (at % 8))
}

/// Returns the `width` bits from bit `at` on, for a width of 32 to 64.
#[inline]
pub(super) fn wide(bytes: &[u8], at: usize, width: u32) -> Result<u64, Damage> {
    Ok(low(peek(bytes, at)?, 32) | low(peek(bytes, at + 32)?, width - 32) << 32)
}

/// A growing string of bits.
#[derive(Default)]
pub(super) struct BitWriter {
    /// The string, followed by room with any content.
    buffer: Vec<u8>,
    /// The number of complete bytes.
    length: usize,
    /// The fewer than 8 bits after them.
    rest: u64,
    rest_bits: u32,
}

impl BitWriter {
    pub(super) fn clear(&mut self) {
        (self.length, self.rest, self.rest_bits) = (0, 0, 0);
    }

    /// Appends `value`, which must fit into `width` bits, for a width of up to [`PUT_BITS`].
    ///
    /// It always stores a whole word, because no processor could predict when one is full.
    #[inline(always)]
    pub(super) fn put(&mut self, value: u64, width: u32) {
        let (word, bits) = (self.rest | value << self.rest_bits, self.rest_bits + width);
        self.store(self.length, word);
        self.length += bits as usize / 8;
        (self.rest, self.rest_bits) = (word >> (bits / 8 * 8), bits % 8);
    }

    /// Appends the numbers of tokens, four at a time. Each must fit into `width` bits, which are at most 14.
    #[inline(always)]
    pub(super) fn put_tokens(&mut self, numbers: &[u16], width: u32) {
        for group in numbers.chunks(4) {
            let value = group.iter().rfold(0, |later, number| later << width | u64::from(*number));
            self.put(value, width * group.len() as u32);
        }
    }

    /// As [`BitWriter::put`], for a width of 32 to 64.
    pub(super) fn put_wide(&mut self, value: u64, width: u32) {
        self.put(low(value, 32), 32);
        self.put(value >> 32, width - 32);
    }

    /// Returns the number of bits.
    #[inline]
    pub(super) fn len(&self) -> usize {
        8 * self.length + self.rest_bits as usize
    }

    /// Returns the bits from bit `start` on and their number, if they are at most 32.
    pub(super) fn since(&self, start: usize) -> Option<(u32, u8)> {
        let width = Some(self.len() - start).filter(|width| *width <= 32)?;
        Some((low(peek(&self.buffer, start).ok()?, width as u32) as u32, width as u8))
    }

    /// Ends the string with 8 zero bytes. Returns its number of bytes without them.
    #[inline]
    pub(super) fn finish(&mut self) -> usize {
        self.put(0, (8 - self.rest_bits) % 8);
        self.store(self.length, 0);
        self.length
    }

    /// Returns the bytes of a finished string, with the zeros.
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        &self.buffer[..self.length + 8]
    }

    #[inline(always)]
    fn store(&mut self, at: usize, word: u64) {
        match self.buffer.get_mut(at..at + 8) {
            Some(bytes) => bytes.copy_from_slice(&word.to_le_bytes()),
            None => self.grow_and_store(at, word),
        }
    }

    #[cold]
    fn grow_and_store(&mut self, at: usize, word: u64) {
        self.buffer.resize(at + GROWTH_BYTES, 0);
        self.buffer[at..at + 8].copy_from_slice(&word.to_le_bytes());
    }
}
