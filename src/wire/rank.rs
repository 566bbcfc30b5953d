//! Numbers, bools and enums of all widths as *ranks*: unsigned integers with the same order.
//!
//! Each comparison is then a range of ranks, and a scan runs the same few instructions for all types and operators.

use std::ops::Range;

use super::StructReader;
use crate::schema::Type;

/// Converts the bits of a type to ranks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scale {
    /// The sign bit; 0 for a type without a sign.
    pub sign: u64,
    /// The sign bit of a float; 0 for other types.
    float_sign: u64,
}

impl Scale {
    /// Returns the scale of a number, bool or enum.
    #[must_use]
    pub fn of(value_type: &Type) -> Self {
        let sign = match value_type {
            Type::Int8 => 1 << 7,
            Type::Int16 => 1 << 15,
            Type::Int32 | Type::Float32 => 1 << 31,
            Type::Int64 | Type::Float64 => 1 << 63,
            _ => 0,
        };
        Self { sign, float_sign: if matches!(value_type, Type::Float32 | Type::Float64) { sign } else { 0 } }
    }

    /// Tells whether the values are floats.
    #[must_use]
    pub fn has_floats(self) -> bool {
        self.float_sign != 0
    }

    /// Returns the rank of a value. Both zeros of floats have the same rank, and NaNs lie beyond the infinities.
    #[inline(always)]
    #[must_use]
    pub fn rank(self, bits: u64) -> u64 {
        let flipped = bits ^ self.sign;
        std::hint::select_unpredictable(bits & self.float_sign == 0, flipped, self.sign.wrapping_sub(flipped))
    }

    /// Returns the lowest and the highest rank that is no NaN.
    #[must_use]
    pub fn ends(self) -> (u64, u64) {
        match self.has_floats() {
            true => (self.rank_of_float(f64::NEG_INFINITY), self.rank_of_float(f64::INFINITY)),
            false => (0, u64::MAX),
        }
    }

    /// Returns the rank of the nearest float. The scale must have floats.
    #[inline]
    pub(crate) fn rank_of_float(self, value: f64) -> u64 {
        self.rank(if self.sign == 1 << 31 { (value as f32).to_bits().into() } else { value.to_bits() })
    }

    /// Returns the value of a rank. The scale must have floats.
    #[inline]
    #[must_use]
    pub fn float(self, rank: u64) -> f64 {
        let bits = rank.abs_diff(self.sign) | if rank < self.sign { self.sign } else { 0 };
        if self.sign == 1 << 31 { f32::from_bits(bits as u32).into() } else { f64::from_bits(bits) }
    }
}

/// A number in the data section of a struct.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Number {
    /// The data word that has the number.
    pub word: u32,
    /// The position of its lowest bit in that word.
    pub shift: u32,
    /// Has a bit for each of its bits, from bit 0 on.
    pub mask: u64,
    /// The bits of its default.
    pub default: u64,
    /// The scale of its type.
    pub scale: Scale,
}

impl Number {
    /// Describes the `width` bits at `offset`, which is in units of the width.
    #[must_use]
    pub fn new(offset: u32, width: u32, default: u64, scale: Scale) -> Self {
        let first_bit = u64::from(offset) * u64::from(width);
        let mask = u64::MAX.unbounded_shr(64 - width);
        Self { word: (first_bit / 64) as u32, shift: (first_bit % 64) as u32, mask, default, scale }
    }

    /// Tells whether the number has its default in a struct.
    #[inline]
    #[must_use]
    pub fn is_default(&self, at: StructReader<'_>) -> bool {
        (at.data_word(self.word) >> self.shift) & self.mask == 0
    }

    /// Returns the rank of the number in a struct.
    #[inline(always)]
    #[must_use]
    pub fn rank(&self, at: StructReader<'_>) -> u64 {
        self.scale.rank(((at.data_word(self.word) >> self.shift) & self.mask) ^ self.default)
    }
}

/// A member of a union, such as the value of an optional number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// The offset of the discriminant, in units of 16 bits.
    pub offset: u32,
    /// The value that selects this member.
    pub discriminant: u16,
}

impl Member {
    /// Tells whether a struct has this member.
    #[inline(always)]
    #[must_use]
    pub fn is_active(self, at: StructReader<'_>) -> bool {
        at.u16(self.offset) == self.discriminant
    }
}

/// A range of ranks, or all ranks outside of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ranks {
    /// The first rank of the range.
    pub first: u64,
    /// The distance from the first rank to the last.
    pub span: u64,
    /// False for the ranks outside of the range.
    pub is_inside: bool,
}

impl Ranks {
    /// Every rank.
    pub const ALL: Self = Self { first: 0, span: u64::MAX, is_inside: true };
    /// No rank.
    pub const NONE: Self = Self::ALL.others();

    /// Returns the ranks from `first` to `last`, with both. There are none if `last` is lower.
    #[must_use]
    pub fn between(first: i128, last: i128) -> Self {
        u64::try_from(last - first).map_or(Self::NONE, |span| Self {
            first: first as u64,
            span,
            is_inside: true,
        })
    }

    /// Returns all other ranks.
    #[must_use]
    pub const fn others(self) -> Self {
        Self { is_inside: !self.is_inside, ..self }
    }

    /// Tells whether `rank` is one of these.
    #[inline(always)]
    #[must_use]
    pub fn contains(&self, rank: u64) -> bool {
        (rank.wrapping_sub(self.first) <= self.span) == self.is_inside
    }
}

/// Returns the first number in `range` that fails `is_before`, or else its end. All later ones must fail too.
///
/// The numbers must fit into 64 bits without a sign, but the end may be one more.
pub(crate) fn partition_point(mut range: Range<i128>, is_before: impl Fn(u64) -> bool) -> i128 {
    while !range.is_empty() {
        let middle = range.start + ((range.end - range.start) >> 1);
        range = if is_before(middle as u64) { middle + 1..range.end } else { range.start..middle };
    }
    range.start
}
