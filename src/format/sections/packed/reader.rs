//! Opens a packed section, and finds its rows.

use std::ops::Range;
use std::sync::Arc;

use super::bits::{low, peek};
use super::fields::{self, Field};
use super::texts::TextReader;
use super::unpack::Unpacker;
use super::{BLOCK_SLOTS, Damage, FORMAT, HEAD_WORDS, ROOT, UnpackedRow, Wanted};
use crate::format::sections::message::{SectionError, inconsistent};
use crate::format::sections::rows::RowWidth;
use crate::segment::{Segment, prefetch};
use crate::wire::StructReader;

const MAX_SLOTS: usize = 1 << 25;

/// The packed rows of a shard.
#[derive(Debug)]
pub struct PackedRows {
    segment: Arc<Segment>,
    slots: u32,
    width: RowWidth,
    offset_bits: u32,
    fields: Vec<Field>,
    tables: Range<usize>,
    rows: Range<usize>,
    blocks: Range<usize>,
    offsets: Range<usize>,
    populated: Range<usize>,
}

/// Returns the number of words in the areas `blocks`, `offsets` and `populated`.
pub(super) fn directory_words(slots: usize, offset_bits: u32) -> [usize; 3] {
    let blocks = slots.div_ceil(BLOCK_SLOTS) + 1;
    [blocks.div_ceil(2), (slots * offset_bits as usize).div_ceil(64) + 1, slots.div_ceil(64)]
}

impl PackedRows {
    /// Opens a packed section. Checks its head and its fields; a row is checked when it is unpacked.
    pub fn open(segment: Arc<Segment>) -> Result<Self, SectionError> {
        let words = segment.words();
        let wrong = |what| inconsistent(what, format!("packed rows of format {FORMAT}"), "damaged");
        let &[ROOT, first, second, third, rows] = words.first_chunk().ok_or_else(|| wrong("the head"))?
        else {
            return Err(wrong("the root"));
        };
        let (slots, offset_bits) = ((first >> 32) as u32, (second >> 32) as u32);
        if first as u32 != FORMAT || slots as usize > MAX_SLOTS || offset_bits > 32 {
            return Err(wrong("the head"));
        }
        let mut end = HEAD_WORDS;
        let mut next = |words: usize| {
            end += words;
            end - words..end
        };
        let [fields, tables, rows] = [third, third >> 32, rows].map(|words| next(words as u32 as usize));
        let [blocks, offsets, populated] = directory_words(slots as usize, offset_bits).map(next);
        if populated.end != words.len() {
            return Err(inconsistent("words of packed rows", populated.end, words.len()));
        }
        if !slots.is_multiple_of(64) && words[populated.end - 1] >> (slots % 64) != 0 {
            return Err(inconsistent("populated bits beyond the last slot", "clear", "set"));
        }
        let fields = fields::parse(&words[fields], tables.len()).ok_or_else(|| wrong("a field"))?;
        let width = RowWidth { data_words: second as u16, pointer_words: (second >> 16) as u16 };
        Ok(Self { segment, slots, width, offset_bits, fields, tables, rows, blocks, offsets, populated })
    }

    /// Returns the section.
    #[must_use]
    pub fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Returns the number of slots, including unused ones.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.slots
    }

    /// Tells whether there are no slots.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.slots == 0
    }

    /// Returns the width of a row.
    #[must_use]
    pub fn width(&self) -> RowWidth {
        self.width
    }

    /// Returns a bit for each slot, lowest first, which is set if the slot is used.
    #[inline]
    #[must_use]
    pub fn populated(&self) -> &[u64] {
        self.area(&self.populated)
    }

    /// Begins to load the row in `slot` into the cache.
    #[inline]
    pub fn prefetch(&self, slot: u32) {
        let _ = self.prefetch_in_block(slot as usize);
        let offset = self.area::<u8>(&self.offsets).get(slot as usize * self.offset_bits as usize / 8);
        offset.into_iter().for_each(prefetch);
    }

    /// Unpacks the data words and the `wanted` pointers of the row in `slot`. After an error, `row` is an empty struct.
    pub fn unpack(&self, slot: u32, wanted: &Wanted, row: &mut UnpackedRow) -> Result<(), Damage> {
        self.unpack_if(slot, &Wanted::NONE, |_| true, wanted, row).map(drop)
    }

    /// Unpacks the `tested` pointers, and in the same pass the `wanted` ones if the record passes `test`.
    ///
    /// Returns whether it has passed. Otherwise `row` is an empty struct.
    #[inline(always)]
    pub fn unpack_if(
        &self,
        slot: u32,
        tested: &Wanted,
        test: impl FnOnce(StructReader<'_>) -> bool,
        wanted: &Wanted,
        row: &mut UnpackedRow,
    ) -> Result<bool, Damage> {
        let words = row.fill(
            #[inline(always)]
            |out| {
                let block = self.prefetch_in_block(slot as usize)?;
                self.unpacker(out).row(self.first_bit(block, slot)?, self.width, tested, test, wanted)
            },
        )?;
        Ok(words > 0)
    }

    /// As [`PackedRows::unpack`], for a loop over neighbouring slots, which needs no prefetching.
    #[inline(always)]
    pub(crate) fn unpack_in_order(
        &self,
        slot: u32,
        wanted: &Wanted,
        row: &mut UnpackedRow,
    ) -> Result<(), Damage> {
        self.unpack_in_order_if(slot, &Wanted::NONE, |_| true, wanted, row)
    }

    /// As [`PackedRows::unpack_if`], for a loop over neighbouring slots.
    #[inline(always)]
    pub(crate) fn unpack_in_order_if(
        &self,
        slot: u32,
        tested: &Wanted,
        test: impl FnOnce(StructReader<'_>) -> bool,
        wanted: &Wanted,
        row: &mut UnpackedRow,
    ) -> Result<(), Damage> {
        row.fill(
            #[inline(always)]
            |out| {
                let [block, _] = self.block(slot as usize)?;
                let bit = self.first_bit(block as usize, slot)?;
                self.unpacker(out).row(bit, self.width, tested, test, wanted)
            },
        )
        .map(drop)
    }

    /// As [`Segment::is_part_intact`], for the tables that all rows share.
    pub(crate) fn are_tables_intact(&self) -> bool {
        self.segment.is_part_intact(self.area::<u8>(&self.tables))
    }

    /// As [`Segment::is_part_intact`], for the row in `slot` and the part of the directory that leads to it.
    pub(crate) fn is_row_intact(&self, slot: u32) -> bool {
        let (block, bits) = (slot as usize / BLOCK_SLOTS, self.offset_bits as usize);
        let (Ok([first, end]), next_block) = (self.block(slot as usize), (block + 1) * BLOCK_SLOTS) else {
            return false;
        };
        let start_of = |slot| self.first_bit(first as usize, slot).map(|bit| bit / 8);
        let Ok(start) = start_of(slot) else { return false };
        // The writer stores rows in the order of their slots. An unused slot shares the bytes of the row before it.
        let later = slot + 1..self.slots.min(next_block as u32);
        let offsets = slot as usize * bits / 8..(later.end as usize * bits).div_ceil(8);
        let end = later.flat_map(start_of).find(|later| *later > start).unwrap_or(end as usize);
        self.segment.is_part_intact(&self.area::<u32>(&self.blocks)[block..block + 2])
            && self.segment.is_part_intact(&self.area::<u8>(&self.offsets)[offsets])
            && self.area::<u8>(&self.rows).get(start..end).is_some_and(|row| self.segment.is_part_intact(row))
    }

    /// Returns a reader of the texts at one pointer, or `None` if the rows lack that pointer.
    pub(crate) fn text_reader(&self, pointer: usize) -> Option<TextReader<'_>> {
        let record = self.fields.first()?;
        let pointers = self.fields.get(record.children.clone())?.get(..self.width.pointer_words as usize)?;
        let (field, tables) = (pointers.get(pointer)?, self.area(&self.tables));
        Some(TextReader {
            section: self,
            blocks: self.area(&self.blocks),
            offsets: self.area(&self.offsets),
            offset_bits: self.offset_bits,
            bytes: self.area(&self.rows),
            tables,
            lanes: &record.lanes[..record.lanes.partition_point(|lane| lane.word < self.width.data_words)],
            earlier: &pointers[..pointer],
            field,
            tokens: tables.get(field.tokens.clone())?,
        })
    }

    #[inline(always)]
    pub(super) fn unpacker<'a>(&'a self, out: &'a mut Vec<u64>) -> Unpacker<'a> {
        Unpacker::new(&self.fields, self.area(&self.tables), self.area(&self.rows), out)
    }

    /// Returns the position of the row in `slot`, whose block begins at byte `block`.
    #[inline(always)]
    fn first_bit(&self, block: usize, slot: u32) -> Result<usize, Damage> {
        let offset = peek(self.area(&self.offsets), slot as usize * self.offset_bits as usize)?;
        Ok(8 * (block + low(offset, self.offset_bits) as usize))
    }

    /// Returns the first byte of the block of `slot`, and that of the next block.
    #[inline(always)]
    fn block(&self, slot: usize) -> Result<[u32; 2], Damage> {
        let blocks =
            self.area::<u32>(&self.blocks).get(slot / BLOCK_SLOTS..).filter(|_| slot < self.slots as usize);
        blocks.and_then(<[u32]>::first_chunk).copied().ok_or(Damage)
    }

    /// Returns the first byte of the block of `slot`. Guesses the place of the row, so that it loads beside its offset.
    #[inline(always)]
    fn prefetch_in_block(&self, slot: usize) -> Result<usize, Damage> {
        let [first, end] = self.block(slot)?;
        let guess = first as usize + end.saturating_sub(first) as usize * (slot % BLOCK_SLOTS) / BLOCK_SLOTS;
        let rows = self.area::<u8>(&self.rows);
        for line in 0..3 {
            rows.get((guess + 64 * line).wrapping_sub(32)).into_iter().for_each(prefetch);
        }
        Ok(first as usize)
    }

    #[inline(always)]
    fn area<T: bytemuck::Pod>(&self, words: &Range<usize>) -> &[T] {
        bytemuck::cast_slice(&self.segment.words()[words.clone()])
    }
}
