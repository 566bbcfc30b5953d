//! The values of one field in one packed shard, in a form that is tested 64 rows at a time.
//!
//! Each slot has a *code*: 0 for null, and else a number from 1 on that is in the order of the values. The codes are
//! stored in *planes*. Plane `n` has bit `n` of each code, so a comparison takes one instruction for a word of a plane.

use crate::format::sections::packed::{PackedRows, UnpackedRow, Wanted};
use crate::state::base::BLOCKS_PER_TASK;
use crate::state::scan::{Block, ColumnField, ColumnTest, ColumnValue, Scale};
use crate::wire::rank::partition_point;

/// The most bits of a code.
const MOST_BITS: u32 = 32;
/// The most decimal places of floats that get a column.
const MOST_PLACES: usize = 15;
/// A `Float64` has all integers below this one.
const EXACT_DIGITS: f64 = (1_u64 << 53) as f64;

/// A bit for each slot of a part.
type Bits = [u64; BLOCKS_PER_TASK as usize];

/// The codes of all slots of a shard, also of those that are dead in some versions.
pub(in crate::state) struct Column {
    /// The planes one after the other, from that of the lowest bit on.
    planes: Box<[u64]>,
    /// The number of words in a plane.
    blocks: usize,
    steps: Steps,
    /// The step that has the code 1.
    first_step: u64,
    /// The highest code.
    last_code: u64,
}

/// Numbers the values that a column can hold, in their order and without gaps.
#[derive(Clone, Copy)]
enum Steps {
    /// Each rank is a step.
    Ranks,
    /// Each integer stands for the float that is nearest to its quotient by a power of ten.
    Decimals { scale: Scale, divisor: f64 },
}

impl Column {
    /// Reads `field` in all rows. Returns `None` if its values do not suit a column, or if a row is damaged.
    pub(super) fn build(rows: &PackedRows, field: &ColumnField) -> Option<Self> {
        let (wanted, mut row) = (Wanted::only(field.pointer()), UnpackedRow::default());
        let mut values = vec![None; rows.len() as usize];
        for slot in (0..rows.len()).filter(|slot| rows.is_populated(*slot)) {
            rows.unpack_in_order(slot, &wanted, &mut row).ok()?;
            values[slot as usize] = field.rank(row.reader()).ok()?;
        }
        let floats = match field.value {
            ColumnValue::Number(number) => Some(number.scale).filter(|scale| scale.has_floats()),
            ColumnValue::Text { .. } => None,
        };
        Self::of_ranks(values, floats)
    }

    /// Encodes the rank of each slot. `floats` is their scale, if they are floats.
    fn of_ranks(mut values: Vec<Option<u64>>, floats: Option<Scale>) -> Option<Self> {
        let steps = floats.map_or(Some(Steps::Ranks), |scale| Steps::of_floats(scale, &values))?;
        for value in values.iter_mut().flatten() {
            *value = steps.step(*value)?;
        }
        let first_step = values.iter().flatten().copied().min().unwrap_or(0);
        let last_step = values.iter().flatten().copied().max().unwrap_or(0);
        let last_code = (last_step - first_step).checked_add(1).filter(|code| code.ilog2() < MOST_BITS)?;
        let blocks = values.len().div_ceil(64);
        let mut planes = vec![0; (last_code.ilog2() as usize + 1) * blocks].into_boxed_slice();
        for (block, values) in values.chunks(64).enumerate() {
            let mut codes = [0; 64];
            for (code, value) in codes.iter_mut().zip(values) {
                *code = value.map_or(0, |step| step - first_step + 1);
            }
            transpose(&mut codes);
            planes[block..].iter_mut().step_by(blocks).zip(codes).for_each(|(word, bits)| *word = bits);
        }
        Some(Self { planes, blocks, steps, first_step, last_code })
    }

    /// Returns the size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        size_of_val(&*self.planes) as u64
    }

    /// Applies `test` to the blocks of one part, which begins at block `first`.
    pub(in crate::state) fn narrow(&self, first: usize, blocks: &mut [Block], test: ColumnTest) {
        let ColumnTest { ranks, matches_null, is_hash } = test;
        let count = blocks.len();
        let at_least = |code| self.at_least(code, first, count);
        let from = at_least(self.first_code_unless(|rank| rank < ranks.first));
        let beyond = at_least(self.first_code_unless(|rank| rank <= ranks.first.saturating_add(ranks.span)));
        let all_if = |is_set: bool| if is_set { u64::MAX } else { 0 };
        let (if_inside, if_null, doubts) = (all_if(ranks.is_inside), all_if(matches_null), all_if(is_hash));
        // Null is outside of each range, so it needs a look only if it is treated unlike the values there.
        let present = if matches_null == ranks.is_inside { at_least(1) } else { at_least(0) };
        for (((block, from), beyond), present) in blocks.iter_mut().zip(&from).zip(&beyond).zip(&present) {
            let inside = from & !beyond;
            let matches = (present & !(inside ^ if_inside)) | (!present & if_null);
            block.possible &= matches | (inside & doubts);
            block.certain &= matches & !(inside & doubts);
        }
    }

    /// Returns the first code whose rank fails `is_before`, or else one more than the last.
    fn first_code_unless(&self, is_before: impl Fn(u64) -> bool) -> u64 {
        let codes = 1..i128::from(self.last_code) + 1;
        partition_point(codes, |code| is_before(self.steps.rank(self.first_step + (code - 1)))) as u64
    }

    /// Tells for `count` blocks from `first` on which slots have at least the code `least`.
    fn at_least(&self, least: u64, first: usize, count: usize) -> Bits {
        if least > self.last_code {
            return [0; _];
        }
        // After each plane, this compares the bits so far. Until `least` has a set bit, all codes pass.
        let mut passed: Bits = [u64::MAX; _];
        for (bit, plane) in self.planes.chunks(self.blocks).enumerate().skip(least.trailing_zeros() as usize)
        {
            let words = passed[..count].iter_mut().zip(&plane[first..]);
            match least >> bit & 1 {
                1 => words.for_each(|(passed, word)| *passed &= word),
                _ => words.for_each(|(passed, word)| *passed |= word),
            }
        }
        passed
    }
}

impl Steps {
    /// Returns the steps with the fewest decimal places that have exactly these floats.
    fn of_floats(scale: Scale, ranks: &[Option<u64>]) -> Option<Self> {
        let divisors = std::iter::successors(Some(1.0), |divisor| Some(divisor * 10.0)).take(MOST_PLACES + 1);
        let mut choices = divisors.map(|divisor| Self::Decimals { scale, divisor });
        choices.find(|steps| ranks.iter().flatten().all(|rank| steps.step(*rank).is_some()))
    }

    /// Returns the step that has exactly this rank.
    #[inline]
    fn step(self, rank: u64) -> Option<u64> {
        let Self::Decimals { scale, divisor } = self else { return Some(rank) };
        let digits = (scale.float(rank) * divisor).round();
        let step = (digits as i64 ^ i64::MIN).cast_unsigned();
        (digits.abs() < EXACT_DIGITS && self.rank(step) == rank).then_some(step)
    }

    /// Returns the rank of a step. A later step never has a lower one.
    #[inline]
    fn rank(self, step: u64) -> u64 {
        let Self::Decimals { scale, divisor } = self else { return step };
        scale.rank_of_float((step.cast_signed() ^ i64::MIN) as f64 / divisor)
    }
}

/// Exchanges bit `a` of word `b` with bit `b` of word `a`, by swapping ever smaller squares of bits.
fn transpose(words: &mut [u64; 64]) {
    let mut lower_bits = u64::from(u32::MAX);
    for size in [32, 16, 8, 4, 2, 1] {
        for pair in words.chunks_exact_mut(2 * size) {
            let (earlier, later) = pair.split_at_mut(size);
            for (earlier, later) in earlier.iter_mut().zip(later) {
                let difference = ((*earlier >> size) ^ *later) & lower_bits;
                (*earlier, *later) = (*earlier ^ (difference << size), *later ^ difference);
            }
        }
        lower_bits ^= lower_bits << (size / 2);
    }
}

impl std::fmt::Debug for Column {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "Column {{ bytes: {} }}", self.bytes())
    }
}
