//! Turns the bits of a row into words.

use super::bits::{low, peek, wide};
use super::fields::Field;
use super::{Damage, MAX_ROW_WORDS, Wanted, header};
use crate::format::sections::rows::RowWidth;
use crate::wire::{EMPTY_STRUCT, ElementSize, StructReader, composite_pointer, list_pointer, struct_pointer};

const MAX_DEPTH: u32 = 64;
/// The element size code of a list of pointers.
const POINTERS: u64 = 6;

/// The unpacking of one row.
///
/// Its methods take the position of their first bit, and return the one after their last. Without `WRITES`, they skip.
pub(super) struct Unpacker<'a> {
    fields: &'a [Field],
    tables: &'a [u64],
    bytes: &'a [u8],
    /// The message, followed by room with any content.
    out: &'a mut Vec<u64>,
    end: usize,
    /// How many more words may be written or skipped. This bounds memory and time.
    words_left: usize,
}

/// `count` structs of these widths, one after the other from word `start` on.
#[derive(Clone, Copy)]
pub(super) struct Elements {
    pub(super) start: usize,
    pub(super) count: usize,
    pub(super) data: usize,
    pub(super) pointers: usize,
}

impl Elements {
    pub(super) fn words(self) -> usize {
        self.count * (self.data + self.pointers)
    }

    /// Iterates over the first words of the elements. Empty ones are left out, of which there can be any number.
    #[inline(always)]
    pub(super) fn starts(self) -> impl Iterator<Item = usize> {
        let stride = self.data + self.pointers;
        (0..if stride == 0 { 0 } else { self.count }).map(move |index| self.start + index * stride)
    }
}

impl<'a> Unpacker<'a> {
    #[inline(always)]
    pub(super) fn new(
        fields: &'a [Field],
        tables: &'a [u64],
        bytes: &'a [u8],
        out: &'a mut Vec<u64>,
    ) -> Self {
        Self { fields, tables, bytes, out, end: 0, words_left: MAX_ROW_WORDS }
    }

    /// Unpacks the row at `bit`. Returns the number of words in its message, or 0 if it fails `test`.
    ///
    /// The test runs as soon as the `tested` pointers are there.
    #[inline(always)]
    pub(super) fn row(
        mut self,
        bit: usize,
        width: RowWidth,
        tested: &Wanted,
        test: impl FnOnce(StructReader<'_>) -> bool,
        wanted: &Wanted,
    ) -> Result<usize, Damage> {
        let (data, pointers) = (usize::from(width.data_words), usize::from(width.pointer_words));
        let record = self.fields.first().ok_or(Damage)?;
        let children = self.children(record, pointers)?;
        self.allocate::<true>(1 + data + pointers)?;
        self.out[0] = pointer_to(struct_pointer(width.data_words, width.pointer_words), 0, 1);
        let mut bit = self.data::<true>(record, bit, 1, data)?;
        let tested_end = tested.end().min(pointers);
        for (index, child) in children[..tested_end].iter().enumerate() {
            bit = match tested.contains(index as u16) || wanted.contains(index as u16) {
                true => self.pointer::<true>(child, bit, 1 + data + index, 1)?,
                false => self.pointer::<false>(child, bit, 0, 1)?,
            };
        }
        if !test(StructReader::within(&self.out[..self.end], 1, (self.out[0] >> 32) as u32)) {
            return Ok(0);
        }
        for (index, child) in (tested_end..wanted.end()).zip(&children[tested_end..]) {
            bit = match wanted.contains(index as u16) {
                true => self.pointer::<true>(child, bit, 1 + data + index, 1)?,
                false => self.pointer::<false>(child, bit, 0, 1)?,
            };
        }
        Ok(self.end)
    }

    /// Returns the position after the pointers of a row that have these `fields`, and begin at `bit`.
    pub(super) fn skip(mut self, fields: &[Field], bit: usize) -> Result<usize, Damage> {
        fields.iter().try_fold(bit, |bit, field| self.pointer::<false>(field, bit, 0, 1))
    }

    #[inline(always)]
    fn children(&self, field: &Field, pointers: usize) -> Result<&'a [Field], Damage> {
        self.fields.get(field.children.clone()).and_then(|all| all.get(..pointers)).ok_or(Damage)
    }

    /// Reads `words` data words into the zeros at word `at`.
    #[inline(always)]
    fn data<const WRITES: bool>(
        &mut self,
        field: &Field,
        mut bit: usize,
        at: usize,
        words: usize,
    ) -> Result<usize, Damage> {
        let (bytes, tables) = (self.bytes, self.tables);
        let out = if WRITES { &mut self.out[at..at + words] } else { &mut [] };
        for lane in field.lanes.iter().take_while(|lane| usize::from(lane.word) < words) {
            let value = lane.code.read(bytes, &mut bit, tables)?;
            if WRITES {
                out[usize::from(lane.word)] |= value << lane.shift;
            }
        }
        Ok(bit)
    }

    /// Reads a pointer into the zero at word `at`, and appends its subtree.
    #[inline(always)]
    fn pointer<const WRITES: bool>(
        &mut self,
        field: &Field,
        mut bit: usize,
        at: usize,
        depth: u32,
    ) -> Result<usize, Damage> {
        let word = field.header.read(self.bytes, &mut bit, self.tables)?;
        let (count, start) = (low(word, header::COUNT_BITS) as usize, self.end);
        let pointer = match word >> header::COUNT_BITS & 7 {
            header::NULL => return Ok(bit),
            header::TEXT | header::DATA if !WRITES => return Ok(bit + count * field.token_bits as usize),
            header::SHARED if !WRITES => return Ok(bit),
            kind @ (header::TEXT | header::DATA) => {
                let length = self.text(field, bit, count)? + usize::from(kind == header::TEXT);
                self.claim::<true>(length.div_ceil(8))?;
                bit += count * field.token_bits as usize;
                list_pointer(ElementSize::Byte, length as u32)
            }
            header::SHARED => {
                let (lead, rest) = self.tables.get(count..).and_then(<[u64]>::split_first).ok_or(Damage)?;
                let (pointer, words) = split_lead(*lead);
                let words = rest.get(..words).ok_or(Damage)?;
                self.claim::<true>(words.len())?;
                self.room(start, words.len()).copy_from_slice(words);
                pointer
            }
            header::VERBATIM => return self.verbatim::<WRITES>(bit, at),
            _ => return self.object::<WRITES>(field, bit, at, depth, word),
        };
        self.out[at] = pointer_to(pointer, at, start);
        Ok(bit)
    }

    /// Reads the struct or list with the header `word`.
    fn object<const WRITES: bool>(
        &mut self,
        field: &Field,
        mut bit: usize,
        at: usize,
        depth: u32,
        word: u64,
    ) -> Result<usize, Damage> {
        let (count, kind) = (low(word, header::COUNT_BITS), word >> header::COUNT_BITS & 7);
        let (upper, start) = (word >> 32, self.end);
        let (data, pointers) = (usize::from(upper as u16), (upper >> 16) as usize);
        let list = 1 | upper << 32 | count << 35;
        let (pointer, elements) = match (kind, upper) {
            (header::STRUCT, _) => (upper << 32, Elements { start, count: 1, data, pointers }),
            (header::STRUCTS, _) => {
                let elements = Elements { start: start + 1, count: count as usize, data, pointers };
                (composite_pointer(elements.words() as u32), elements)
            }
            (_, POINTERS) => (list, Elements { start, count: count as usize, data: 0, pointers: 1 }),
            (_, ..POINTERS) => {
                let count = ElementSize::words_by_code(upper, count as u32) as usize;
                (list, Elements { start, count, data: 1, pointers: 0 })
            }
            _ => return Err(Damage),
        };
        let children =
            self.children(field, elements.pointers).ok().filter(|_| depth <= MAX_DEPTH).ok_or(Damage)?;
        self.allocate::<WRITES>(elements.start - start + elements.words())?;
        if WRITES {
            self.out[at] = pointer_to(pointer, at, start);
            if kind == header::STRUCTS {
                self.out[start] = count << 2 | upper << 32;
            }
        }
        for element in elements.starts() {
            bit = self.data::<WRITES>(field, bit, element, elements.data)?;
            for (index, child) in children.iter().enumerate() {
                bit = self.pointer::<WRITES>(child, bit, element + elements.data + index, depth + 1)?;
            }
        }
        Ok(bit)
    }

    /// Writes the bytes of `count` tokens and 8 zeros after the message. Returns the number of those bytes.
    #[inline(always)]
    fn text(&mut self, field: &Field, mut bit: usize, count: usize) -> Result<usize, Damage> {
        let (bytes, width) = (self.bytes, field.token_bits);
        let tokens = self.tables.get(field.tokens.clone()).ok_or(Damage)?;
        let out: &mut [u8] = bytemuck::cast_slice_mut(self.room(self.end, count.min(self.words_left) + 1));
        let mut put = |at: usize, word: u64| {
            out.get_mut(at..at + 8).map(|bytes| bytes.copy_from_slice(&word.to_le_bytes())).ok_or(Damage)
        };
        let mut length = 0;
        for _ in 0..count {
            let token = *tokens.get(low(peek(bytes, bit)?, width) as usize).ok_or(Damage)?;
            put(length, token)?;
            length += (token >> 56 & 7) as usize;
            bit += width as usize;
        }
        put(length, 0)?;
        Ok(length)
    }

    #[cold]
    fn verbatim<const WRITES: bool>(&mut self, bit: usize, at: usize) -> Result<usize, Damage> {
        let ((pointer, words), start) = (split_lead(wide(self.bytes, bit, 64)?), self.end);
        self.allocate::<WRITES>(words)?;
        if WRITES {
            self.out[at] = pointer_to(pointer, at, start);
            for index in 0..words {
                self.out[start + index] = wide(self.bytes, bit + 64 * (1 + index), 64)?;
            }
        }
        Ok(bit + 64 * (1 + words))
    }

    /// Appends `words` zeros.
    #[inline(always)]
    fn allocate<const WRITES: bool>(&mut self, words: usize) -> Result<(), Damage> {
        let start = self.end;
        self.claim::<WRITES>(words)?;
        if WRITES {
            self.room(start, words).fill(0);
        }
        Ok(())
    }

    /// Makes the message `words` longer.
    #[inline(always)]
    fn claim<const WRITES: bool>(&mut self, words: usize) -> Result<(), Damage> {
        self.words_left = self.words_left.checked_sub(words).ok_or(Damage)?;
        if WRITES {
            self.end += words;
        }
        Ok(())
    }

    #[inline(always)]
    fn room(&mut self, start: usize, words: usize) -> &mut [u64] {
        if self.out.len() < start + words {
            grow(self.out, start + words);
        }
        &mut self.out[start..start + words]
    }
}

#[cold]
fn grow(out: &mut Vec<u64>, words: usize) {
    out.resize(words.max(64), 0);
}

/// Returns the pointer without its distance, and the number of words of the subtree.
#[inline(always)]
pub(super) fn split_lead(lead: u64) -> (u64, usize) {
    (lead & !0xFFFF_FFFC, (lead as u32 >> 2) as usize)
}

/// Adds the distance from word `at` to the later word `start` to `pointer`.
#[inline(always)]
pub(super) fn pointer_to(pointer: u64, at: usize, start: usize) -> u64 {
    if pointer == 0 { EMPTY_STRUCT } else { pointer | ((start - at - 1) as u64) << 2 }
}
