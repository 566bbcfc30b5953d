//! Writes a packed section.

use std::io::{self, BufWriter, Cursor, Write};
use std::sync::Arc;

use super::bits::{BitWriter, width_of};
use super::model::Model;
use super::reader::directory_words;
use super::row_packer::RowPacker;
use super::{BLOCK_SLOTS, FORMAT, HEAD_WORDS, PackError, PackedRows, ROOT, StaysPlain};
use crate::format::sections::shard::ShardRows;
use crate::segment::{Segment, WordBuffer};
use crate::workers::give_way;

/// The start of each row is kept in memory until the end.
const MAX_SLOTS: u32 = 1 << 21;
/// A section of this size is accepted even if it saves nothing: it costs little, and small tables behave like large ones.
const SMALL_BYTES: usize = 32 << 10;
const PIECE_BYTES: usize = 64 << 10;
/// The number of rows that [`estimate`] packs.
const ESTIMATED_ROWS: u32 = 2048;
/// The bytes of the frame and the head.
const HEAD_BYTES: usize = 8 * (1 + HEAD_WORDS);

/// Packs the rows section with the message `plain`, and writes the packed section with its frame to `out`.
///
/// The first bytes are only known at the end. They are returned, and the caller must write them over the start of `out`.
/// It must then verify the finished section, because the packer does not check its own output.
pub fn pack(plain: &[u64], out: &mut dyn Write) -> Result<[u8; HEAD_BYTES], PackError> {
    let packer = Packer::new(plain)?;
    let (model, slots) = (&packer.model, packer.shard.rows.len());
    let mut out = BufWriter::with_capacity(PIECE_BYTES, out);
    packer.section_bytes(0, 0)?;
    for words in [&[0; 1 + HEAD_WORDS][..], &model.fields, &model.tables] {
        out.write_all(bytemuck::cast_slice(words))?;
    }
    let (mut rows, mut before) = (packer.rows(), BitWriter::default());
    let (mut starts, mut end) = (Vec::<u32>::with_capacity(slots as usize), 0);
    for slot in 0..slots {
        give_way();
        let length = rows.pack(slot)?;
        // An unused slot repeats the row before it.
        if !(slot as usize).is_multiple_of(BLOCK_SLOTS) && rows.bits.bytes() == before.bytes() {
            starts.push(starts[starts.len() - 1]);
            continue;
        }
        starts.push(end as u32);
        end += length;
        packer.section_bytes(end, 0)?;
        out.write_all(&rows.bits.bytes()[..length])?;
        std::mem::swap(&mut rows.bits, &mut before);
    }
    drop((rows, before));
    let blocks = starts.chunks(BLOCK_SLOTS);
    let offset_bits = blocks.map(|own| width_of((own[own.len() - 1] - own[0]).into())).max().unwrap_or(0);
    let words = packer.section_bytes(end, offset_bits)? / 8 - 1;
    out.write_all(&[0; 16][..8 * rows_words(end) - end])?;
    packer.write_directory(&starts, end as u32, offset_bits, &mut out)?;
    out.flush()?;

    let width = packer.shard.rows.width();
    let halves = |lower: usize, upper: usize| lower as u64 | (upper as u64) << 32;
    Ok(bytemuck::cast([
        halves(0, words),
        ROOT,
        halves(FORMAT as usize, slots as usize),
        halves(usize::from(width.data_words) | usize::from(width.pointer_words) << 16, offset_bits as usize),
        halves(model.fields.len(), model.tables.len()),
        halves(rows_words(end), 0),
    ]))
}

/// As [`pack`], into memory. The caller must [verify](PackedRows::verify) the result.
pub(crate) fn pack_in_memory(plain: &[u64]) -> Result<PackedRows, PackError> {
    // The unused part takes no memory.
    let mut framed = WordBuffer::zeroed(most_bytes(plain) / 8)?;
    let mut out = Cursor::new(bytemuck::cast_slice_mut(&mut framed));
    let head = pack(plain, &mut out)?;
    let bytes = out.position();
    out.into_inner()[..HEAD_BYTES].copy_from_slice(&head);
    let segment = Segment::heap(framed, bytes).map_err(|_| StaysPlain::Irregular)?;
    Ok(PackedRows::open(Arc::new(segment)).map_err(|_| StaysPlain::Irregular)?)
}

/// Packs the rows section with the message `plain`, and verifies the result. Returns the section with its frame.
pub fn pack_to_words(plain: &[u64]) -> Result<Vec<u64>, PackError> {
    let packed = pack_in_memory(plain)?;
    packed.verify(plain, |_| ())?;
    Ok(bytemuck::cast_slice(packed.segment().section_bytes()).to_vec())
}

/// Estimates the bytes that [`pack`] would write, from some rows that are spread over the shard.
pub fn estimate(plain: &[u64]) -> Result<u64, StaysPlain> {
    let packer = Packer::new(plain)?;
    let mut row_packer = packer.rows();
    let ShardRows { rows, populated } = packer.shard;
    let slots = (0..rows.len()).step_by((rows.len() / ESTIMATED_ROWS + 1) as usize);
    let count = slots.len().max(1);
    let bytes = slots.map(|slot| row_packer.pack(slot)).sum::<Result<usize, _>>()?;
    let offset_bits = width_of((bytes * BLOCK_SLOTS / count) as u64);
    Ok(packer.section_bytes(bytes * populated.count(plain) as usize / count, offset_bits)? as u64)
}

/// Returns the largest size of a packed section, with its frame, that is worth having instead of `plain`.
fn most_bytes(plain: &[u64]) -> usize {
    SMALL_BYTES.max(size_of_val(plain) / 4 * 3)
}

/// Returns the words of the area `rows`, with its padding.
fn rows_words(bytes: usize) -> usize {
    bytes.div_ceil(8) + 1
}

/// Packs the rows of one shard.
struct Packer<'a> {
    plain: &'a [u64],
    shard: ShardRows,
    model: Model<'a>,
}

impl<'a> Packer<'a> {
    fn new(plain: &'a [u64]) -> Result<Self, StaysPlain> {
        let shard = ShardRows::open(plain).map_err(|_| StaysPlain::Irregular)?;
        if shard.rows.len() > MAX_SLOTS {
            return Err(StaysPlain::TooManySlots);
        }
        let model = Model::learn(plain, &shard)?;
        Ok(Self { plain, shard, model })
    }

    fn rows(&self) -> RowPacker<'_> {
        RowPacker::new(self.plain, self.shard.rows, &self.model)
    }

    /// Returns the size of the section with its frame. Fails if that is too large.
    fn section_bytes(&self, row_bytes: usize, offset_bits: u32) -> Result<usize, StaysPlain> {
        let directory: usize = directory_words(self.shard.rows.len() as usize, offset_bits).iter().sum();
        let words = self.model.fields.len() + self.model.tables.len() + rows_words(row_bytes) + directory;
        let bytes = HEAD_BYTES + 8 * words;
        if bytes <= most_bytes(self.plain) { Ok(bytes) } else { Err(StaysPlain::SavesTooLittle) }
    }

    fn write_directory(
        &self,
        starts: &[u32],
        end: u32,
        offset_bits: u32,
        out: &mut impl Write,
    ) -> io::Result<()> {
        let [blocks, offsets, populated] = directory_words(starts.len(), offset_bits);
        let firsts = starts.iter().copied().step_by(BLOCK_SLOTS).chain([end, 0]);
        firsts.take(2 * blocks).try_for_each(|first| out.write_all(&first.to_le_bytes()))?;
        let mut bits = BitWriter::default();
        for block in starts.chunks(BLOCK_SLOTS) {
            block.iter().for_each(|start| bits.put((start - block[0]).into(), offset_bits));
        }
        // The area has whole words, and ends with one of zeros.
        bits.put_wide(0, 64);
        bits.finish();
        out.write_all(&bits.bytes()[..8 * offsets])?;
        let mut words = (0..populated as u32).map(|block| self.shard.populated.block(self.plain, block));
        words.try_for_each(|word| out.write_all(&word.to_le_bytes()))
    }
}
