//! Turns the words of a row into bits.

use super::bits::BitWriter;
use super::model::{FieldCoder, Model};
use super::unpack::Elements;
use super::value::{Value, empty_elements, movable};
use super::{MAX_ROW_WORDS, StaysPlain, header};
use crate::format::sections::rows::RowList;
use crate::segment::prefetch;
use crate::wire::{StructReader, prefetch_values};

/// The number of places for [`Repeated`] values.
const REPEATED_PLACES: usize = 1 << 14;
/// The values of a row are prefetched this many rows before they are read.
pub(super) const ROWS_AHEAD: u32 = 4;

/// Packs the rows of one shard, one after another.
pub(super) struct RowPacker<'a> {
    plain: &'a [u64],
    rows: RowList,
    model: &'a Model<'a>,
    /// The last row.
    pub(super) bits: BitWriter,
    /// By a hash of their pointers.
    repeated: Vec<Repeated>,
    /// The largest target of a row's pointer so far. Values are stored in the order of their first rows.
    last_target: usize,
    tokens: Vec<u16>,
    /// How many more words the row may have. An element without bits counts as a word.
    words_left: usize,
}

/// The bits of a value that several rows point to.
///
/// A rows section stores a frequent value once, so its place identifies it, and it need not be packed again.
#[derive(Clone, Copy, Default)]
struct Repeated {
    /// As if it were in word 0.
    pointer: u64,
    bits: u32,
    field: u16,
    width: u8,
    /// What it takes from [`RowPacker::words_left`].
    words: u8,
}

impl<'a> RowPacker<'a> {
    pub(super) fn new(plain: &'a [u64], rows: RowList, model: &'a Model<'a>) -> Self {
        let (bits, tokens) = Default::default();
        let repeated = vec![Repeated::default(); REPEATED_PLACES];
        Self { plain, rows, model, bits, repeated, last_target: 0, tokens, words_left: 0 }
    }

    /// Packs the row in `slot` into `bits`. Returns its number of bytes.
    pub(super) fn pack(&mut self, slot: u32) -> Result<usize, StaysPlain> {
        if slot + ROWS_AHEAD < self.rows.len() {
            self.prefetch(self.rows.row(self.plain, slot + ROWS_AHEAD));
        }
        let (row, width) = (self.rows.row(self.plain, slot), self.rows.width());
        self.bits.clear();
        self.words_left =
            MAX_ROW_WORDS - 1 - usize::from(width.data_words) - usize::from(width.pointer_words);
        let record = &self.model.coders[0];
        self.data(record, row.data_section());
        for index in 0..u32::from(width.pointer_words) {
            self.pointer_of_row(record.children.start + index as usize, row.pointer_at(index) as usize)?;
        }
        Ok(self.bits.finish())
    }

    #[inline(always)]
    fn prefetch(&self, row: StructReader<'_>) {
        prefetch_values(row);
        for (at, pointer) in (row.pointer_at(0) as usize..).zip(row.pointer_section()) {
            // All values that are not repeated have the first place, which needs no branch.
            let is_repeated = target_of(*pointer, at) <= self.last_target;
            prefetch(&self.repeated[usize::from(is_repeated) * place_of(absolute_pointer(*pointer, at))]);
        }
    }

    /// As [`RowPacker::pointer`], but remembers the bits of a short value that an earlier row has too.
    #[inline(always)]
    fn pointer_of_row(&mut self, number: usize, at: usize) -> Result<(), StaysPlain> {
        let (field, stored) = (&self.model.coders[number], self.plain[at]);
        if stored == 0 {
            return self.pointer(field, at);
        }
        if target_of(stored, at) > self.last_target {
            self.last_target = target_of(stored, at);
            return self.value(field, at);
        }
        let pointer = absolute_pointer(stored, at);
        let known = self.repeated[place_of(pointer)];
        if (known.pointer, usize::from(known.field)) == (pointer, number) {
            self.bits.put(known.bits.into(), known.width.into());
            return self.spend(known.words.into());
        }
        let (start, words_before) = (self.bits.len(), self.words_left);
        self.value(field, at)?;
        if let (Some((bits, width)), Ok(words)) =
            (self.bits.since(start), u8::try_from(words_before - self.words_left))
        {
            self.repeated[place_of(pointer)] = Repeated { pointer, bits, field: number as u16, width, words };
        }
        Ok(())
    }

    #[inline(always)]
    fn data(&mut self, field: &FieldCoder<'a>, data: &[u64]) {
        for lane in &field.lanes {
            let Some(word) = data.get(lane.word) else { break };
            lane.coder.put(word >> lane.shift & lane.mask, &mut self.bits);
        }
    }

    fn elements(&mut self, field: &FieldCoder<'a>, elements: Elements) -> Result<(), StaysPlain> {
        let children = &self.model.coders[field.children.start..][..elements.pointers];
        for start in elements.starts() {
            self.data(field, &self.plain[start..start + elements.data]);
            for (at, child) in (start + elements.data..).zip(children) {
                self.pointer(child, at)?;
            }
        }
        Ok(())
    }

    /// Packs the pointer in word `at`, with its subtree.
    #[inline(always)]
    fn pointer(&mut self, field: &FieldCoder<'a>, at: usize) -> Result<(), StaysPlain> {
        if self.plain[at] != 0 {
            return self.value(field, at);
        }
        field.header.put(header::NULL, &mut self.bits);
        Ok(())
    }

    /// Packs a pointer that is not null.
    fn value(&mut self, field: &FieldCoder<'a>, at: usize) -> Result<(), StaysPlain> {
        if !field.shared.is_empty() {
            let own = movable(self.plain, at)?;
            if let Some(header) = field.shared.get(&own) {
                field.header.put(*header, &mut self.bits);
                return self.spend(own.1.len());
            }
        }
        let value = Value::at(self.plain, at)?;
        match value {
            Value::Bytes(kind, bytes)
                if bytes.len() <= 8 * self.words_left
                    && field.tokens.cut(bytes, &mut self.tokens).is_some() =>
            {
                self.spend((bytes.len() + usize::from(kind == header::TEXT)).div_ceil(8))?;
                field.header.put(header::of(kind, self.tokens.len(), 0), &mut self.bits);
                self.bits.put_tokens(&self.tokens, field.tokens.bits());
                Ok(())
            }
            Value::Object(word, elements)
                if elements.data <= field.data_words
                    && elements.pointers <= field.children.len()
                    && elements.count >> header::COUNT_BITS == 0 =>
            {
                self.spend(
                    elements.words() + usize::from(word >> header::COUNT_BITS & 7 == header::STRUCTS),
                )?;
                self.spend(value.empty_elements())?;
                field.header.put(word, &mut self.bits);
                self.elements(field, elements)
            }
            _ => self.verbatim(field, at),
        }
    }

    #[cold]
    fn verbatim(&mut self, field: &FieldCoder<'a>, at: usize) -> Result<(), StaysPlain> {
        let (lead, words) = movable(self.plain, at)?;
        self.spend(words.len())?;
        self.spend(empty_elements((lead, words))?)?;
        field.header.put(header::of(header::VERBATIM, 0, 0), &mut self.bits);
        [lead].iter().chain(words).for_each(|word| self.bits.put_wide(*word, 64));
        Ok(())
    }

    fn spend(&mut self, words: usize) -> Result<(), StaysPlain> {
        self.words_left = self.words_left.checked_sub(words).ok_or(StaysPlain::RowTooLarge)?;
        Ok(())
    }
}

/// Returns the pointer in word `at` as it would be in word 0.
#[inline(always)]
fn absolute_pointer(pointer: u64, at: usize) -> u64 {
    pointer >> 32 << 32 | u64::from((pointer as u32).wrapping_add((at as u32) << 2))
}

/// Returns the index in [`RowPacker::repeated`] for an absolute pointer.
#[inline(always)]
fn place_of(pointer: u64) -> usize {
    (pointer.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> (u64::BITS - REPEATED_PLACES.ilog2())) as usize
}

/// Returns the first word of the target of the pointer in word `at`.
#[inline(always)]
pub(super) fn target_of(pointer: u64, at: usize) -> usize {
    (absolute_pointer(pointer, at + 1) as u32 >> 2) as usize
}
