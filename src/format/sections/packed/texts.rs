//! Reads one text of many neighbouring rows, without building their messages.

use std::ops::Range;

use arrayvec::ArrayVec;

use super::bits::{low, peek};
use super::fields::{Field, Lane};
use super::unpack::split_lead;
use super::{BLOCK_SLOTS, PackedRows, header};
use crate::wire::{ElementSize, list_pointer};

/// The most texts that are decoded before the first is passed on. A processor stalls if it reads a text right after it
/// has written the overlapping tokens.
const GROUP: usize = 64;
/// A group ends when its texts exceed this size. It is also the limit for a single text.
const GROUP_BYTES: usize = 4 << 10;
/// The most bytes that a token stands for.
const TOKEN_BYTES: usize = 7;

/// The texts of a group. It has room for a last text, and for all 8 bytes of its last token.
type Buffer = [u8; 2 * GROUP_BYTES + 8];

/// The areas of a packed section that lead to the texts at one pointer.
pub(crate) struct TextReader<'p> {
    pub(super) section: &'p PackedRows,
    pub(super) blocks: &'p [u32],
    pub(super) offsets: &'p [u8],
    pub(super) offset_bits: u32,
    pub(super) bytes: &'p [u8],
    pub(super) tables: &'p [u64],
    /// The data words and the pointers that precede the text in a row.
    pub(super) lanes: &'p [Lane],
    pub(super) earlier: &'p [Field],
    pub(super) field: &'p Field,
    pub(super) tokens: &'p [u64],
}

impl TextReader<'_> {
    /// Passes each used slot among `slots` to `each`, in order and with its text, which is valid UTF-8.
    ///
    /// The text is `None` if it is null, long, damaged or unusual in any other way. The caller then unpacks the row.
    #[inline]
    pub(crate) fn for_each<E>(
        &self,
        slots: Range<u32>,
        mut each: impl FnMut(u32, Option<&[u8]>) -> Result<(), E>,
    ) -> Result<(), E> {
        let (populated, mut buffer) = (self.section.populated(), [0_u8; size_of::<Buffer>()]);
        let mut slots = slots.filter(|slot| populated[*slot as usize / 64] >> (slot % 64) & 1 == 1);
        loop {
            let (mut ends, mut length) = (ArrayVec::<_, GROUP>::new(), 0);
            while !ends.is_full()
                && length <= GROUP_BYTES
                && let Some(slot) = slots.next()
            {
                let end = self.decode(slot as usize, &mut buffer, length);
                length = end.unwrap_or(length);
                ends.push((slot, end));
            }
            if ends.is_empty() {
                return Ok(());
            }
            let (is_ascii, mut start) = (buffer[..length].is_ascii(), 0);
            for &(slot, end) in &ends {
                let text = end.map(|end| &buffer[std::mem::replace(&mut start, end)..end]);
                each(slot, text.filter(|text| is_ascii || str::from_utf8(text).is_ok()))?;
            }
        }
    }

    /// Writes the text in `slot` to `buffer` from `start` on, and returns its end.
    #[inline(always)]
    fn decode(&self, slot: usize, buffer: &mut Buffer, start: usize) -> Option<usize> {
        let mut bit = self.first_bit_of_text(slot)?;
        let word = self.field.header.read(self.bytes, &mut bit, self.tables).ok()?;
        let count = low(word, header::COUNT_BITS) as usize;
        match word >> header::COUNT_BITS & 7 {
            header::TEXT if count <= GROUP_BYTES / TOKEN_BYTES => {
                let (width, mut end) = (self.field.token_bits, start);
                for _ in 0..count {
                    let token = *self.tokens.get(low(peek(self.bytes, bit).ok()?, width) as usize)?;
                    buffer.get_mut(end..end + 8)?.copy_from_slice(&token.to_le_bytes());
                    end += (token >> 56) as usize & TOKEN_BYTES;
                    bit += width as usize;
                }
                Some(end)
            }
            header::SHARED => {
                let text = self.shared_text(count).filter(|text| text.len() <= GROUP_BYTES)?;
                buffer[start..][..text.len()].copy_from_slice(text);
                Some(start + text.len())
            }
            _ => None,
        }
    }

    #[inline(always)]
    fn first_bit_of_text(&self, slot: usize) -> Option<usize> {
        let offset = low(peek(self.offsets, slot * self.offset_bits as usize).ok()?, self.offset_bits);
        let row = 8 * (*self.blocks.get(slot / BLOCK_SLOTS)? as usize + offset as usize);
        let bit = self.lanes.iter().try_fold(row, |bit, lane| lane.code.skip(self.bytes, bit)).ok()?;
        if self.earlier.is_empty() {
            return Some(bit);
        }
        self.section.unpacker(&mut Vec::new()).skip(self.earlier, bit).ok()
    }

    /// Returns the shared value at word `at` of the tables, if it is a text.
    fn shared_text(&self, at: usize) -> Option<&[u8]> {
        let (lead, rest) = self.tables.get(at..)?.split_first()?;
        let (pointer, words) = split_lead(*lead);
        let length = (pointer >> 35) as u32;
        let bytes: &[u8] = bytemuck::cast_slice(rest.get(..words)?);
        let text = bytes.get(..length as usize)?.strip_suffix(&[0])?;
        (pointer == list_pointer(ElementSize::Byte, length)).then_some(text)
    }
}
