//! Numbers, bools and enums of all widths as *ranks*: unsigned integers with the same order.
//!
//! Each comparison is then a range of ranks, and a scan runs the same few instructions for all types and operators.

use hollowcast::schema::Type;
use hollowcast::state::Floor;
use hollowcast::wire::StructReader;

use super::Operator;

/// Converts the bits of a type to ranks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scale {
    /// The sign bit; 0 for a type without a sign.
    sign: u64,
    /// The sign bit of a float; 0 for other types.
    float_sign: u64,
}

impl Scale {
    pub(super) fn of(value_type: &Type) -> Self {
        let sign = match value_type {
            Type::Int8 => 1 << 7,
            Type::Int16 => 1 << 15,
            Type::Int32 | Type::Float32 => 1 << 31,
            Type::Int64 | Type::Float64 => 1 << 63,
            _ => 0,
        };
        Self { sign, float_sign: if matches!(value_type, Type::Float32 | Type::Float64) { sign } else { 0 } }
    }

    /// Returns the rank of a value. Both zeros of floats have the same rank, and NaNs lie beyond the infinities.
    #[inline(always)]
    pub(super) fn rank(self, bits: u64) -> u64 {
        let flipped = bits ^ self.sign;
        std::hint::select_unpredictable(bits & self.float_sign == 0, flipped, self.sign.wrapping_sub(flipped))
    }
}

/// A number in the data section of a struct.
#[derive(Clone, Copy, Debug)]
pub(super) struct Number {
    word: u32,
    shift: u32,
    mask: u64,
    default: u64,
    scale: Scale,
}

impl Number {
    /// Describes the `width` bits at `offset`, which is in units of the width.
    pub(super) fn new(offset: u32, width: u32, default: u64, scale: Scale) -> Self {
        let first_bit = u64::from(offset) * u64::from(width);
        let mask = u64::MAX.unbounded_shr(64 - width);
        Self { word: (first_bit / 64) as u32, shift: (first_bit % 64) as u32, mask, default, scale }
    }

    #[inline(always)]
    pub(super) fn rank(&self, at: StructReader<'_>) -> u64 {
        self.scale.rank(((at.data_word(self.word) >> self.shift) & self.mask) ^ self.default)
    }

    /// Returns the test whether the rank is among `ranks`, unless the number is a float.
    pub(super) fn word_test(&self, ranks: Ranks) -> Option<WordTest> {
        let Self { word, shift, mask, default, scale } = *self;
        let inside = match ranks.first.saturating_add(ranks.span).min(mask).checked_sub(ranks.first) {
            Some(span) => WordTest {
                word,
                mask: mask << shift,
                flip: (default ^ scale.sign) << shift,
                first: ranks.first << shift,
                span: span << shift,
            },
            None => WordTest::NEVER,
        };
        (scale.float_sign == 0).then(|| if ranks.is_inside { inside } else { inside.negated() })
    }
}

/// Compares an integer, bool or enum at its place in a word. Unlike a [`Number`] with its [`Ranks`], two such tests fit into the registers of a loop.
#[derive(Clone, Copy, Debug)]
pub(super) struct WordTest {
    word: u32,
    mask: u64,
    flip: u64,
    /// The beginning of a range that may wrap around.
    first: u64,
    span: u64,
}

impl WordTest {
    pub(super) const ALWAYS: Self = Self { word: 0, mask: 0, flip: 0, first: 0, span: 0 };
    const NEVER: Self = Self { first: 1, ..Self::ALWAYS };

    fn negated(self) -> Self {
        let first = self.first.wrapping_add(self.span).wrapping_add(1);
        (!self.span).checked_sub(1).map_or(Self::NEVER, |span| Self { first, span, ..self })
    }

    #[inline(always)]
    pub(super) fn holds(self, at: StructReader<'_>) -> bool {
        self.accepts(at.data_word(self.word))
    }

    #[inline(always)]
    fn accepts(self, word: u64) -> bool {
        ((word & self.mask) ^ self.flip).wrapping_sub(self.first) <= self.span
    }
}

/// A range of ranks, or all ranks outside of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ranks {
    first: u64,
    /// The distance from the first rank to the last.
    span: u64,
    is_inside: bool,
}

impl Ranks {
    pub(super) const ALL: Self = Self { first: 0, span: u64::MAX, is_inside: true };
    pub(super) const NONE: Self = Self::ALL.others();

    /// Returns the ranks for which a comparison with the value `bits` holds. NaN equals NaN, and is neither less nor greater than anything.
    pub(super) fn new(value_type: &Type, operator: Operator, bits: u64) -> Self {
        let scale = Scale::of(value_type);
        let rank = |bits| i128::from(scale.rank(bits));
        let infinities = |infinity| (rank(infinity | scale.sign), rank(infinity));
        let (lowest, highest) = match value_type {
            Type::Float32 => infinities(u64::from(f32::INFINITY.to_bits())),
            Type::Float64 => infinities(f64::INFINITY.to_bits()),
            _ => (0, i128::from(u64::MAX)),
        };
        let value = rank(bits);
        let is_nan = !(lowest..=highest).contains(&value);
        let equal =
            if is_nan { Self::between(lowest, highest).others() } else { Self::between(value, value) };
        match operator {
            Operator::Equal => equal,
            Operator::NotEqual => equal.others(),
            _ if is_nan => Self::NONE,
            Operator::Less => Self::between(lowest, value - 1),
            Operator::AtMost => Self::between(lowest, value),
            Operator::Greater => Self::between(value + 1, highest),
            Operator::AtLeast => Self::between(value, highest),
            Operator::BeginsWith => unreachable!("only texts and data have a beginning"),
        }
    }

    /// Returns the integers below or above a number such as 2.5. Returns `None` for other types and operators, and for the text of an integer.
    pub(super) fn beside_fraction(value_type: &Type, operator: Operator, text: &str) -> Option<Self> {
        use Type::{Int8, Int16, Int32, Int64, UInt8, UInt16, UInt32, UInt64};
        let has_integers =
            matches!(value_type, Int8 | Int16 | Int32 | Int64 | UInt8 | UInt16 | UInt32 | UInt64);
        let floor = Floor::parse(text).filter(|_| has_integers && text.parse::<i128>().is_err())?;
        let highest = i128::from(u64::MAX);
        let below = floor.integer.saturating_add(Scale::of(value_type).sign.into()).clamp(-2, highest + 1);
        let above = below + i128::from(floor.has_fraction);
        let (first, last) = match operator {
            Operator::Less => (0, above - 1),
            Operator::AtMost => (0, below),
            Operator::Greater => (below + 1, highest),
            Operator::AtLeast => (above, highest),
            Operator::Equal | Operator::NotEqual | Operator::BeginsWith => return None,
        };
        Some(Self::between(first.max(0), last.min(highest)))
    }

    pub(super) fn between(first: i128, last: i128) -> Self {
        u64::try_from(last - first).map_or(Self::NONE, |span| Self {
            first: first as u64,
            span,
            is_inside: true,
        })
    }

    const fn others(self) -> Self {
        Self { is_inside: !self.is_inside, ..self }
    }

    #[inline(always)]
    pub(super) fn contains(&self, rank: u64) -> bool {
        (rank.wrapping_sub(self.first) <= self.span) == self.is_inside
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks all pairs of `values` against the operators of Rust.
    fn check<T: PartialOrd + Copy + std::fmt::Debug>(value_type: Type, values: &[T], bits: fn(T) -> u64) {
        let (width, is_float) =
            (8 * size_of::<T>() as u32, matches!(value_type, Type::Float32 | Type::Float64));
        let is_nan = |value: T| value.partial_cmp(&value).is_none();
        for (left, right) in values.iter().flat_map(|left| values.iter().map(|right| (*left, *right))) {
            let is_equal = left == right || is_nan(left) && is_nan(right);
            for (operator, expected) in [
                (Operator::Equal, is_equal),
                (Operator::NotEqual, !is_equal),
                (Operator::Less, left < right),
                (Operator::AtMost, left <= right),
                (Operator::Greater, left > right),
                (Operator::AtLeast, left >= right),
            ] {
                let rank = Scale::of(&value_type).rank(bits(left));
                let ranks = Ranks::new(&value_type, operator, bits(right));
                let case = format!("{left:?} {operator:?} {right:?} as {value_type:?}");
                assert_eq!(ranks.contains(rank), expected, "{case}");
                for (offset, default) in (0..64 / width).flat_map(|offset| [(offset, 0), (offset, 5)]) {
                    let number = Number::new(offset, width, default, Scale::of(&value_type));
                    // The other fields of the word have all bits set.
                    let word = !((!(bits(left) ^ default) & number.mask) << number.shift);
                    let accepts = number.word_test(ranks).map(|test| test.accepts(word));
                    assert_eq!(accepts, (!is_float).then_some(expected), "{case} at {offset}");
                }
            }
        }
    }

    #[test]
    fn ranks_compare_like_numbers() {
        check(Type::Int8, &[i8::MIN, -1, 0, 1, i8::MAX], |value| value.cast_unsigned().into());
        check(Type::Int16, &[i16::MIN, -1, 0, 1, i16::MAX], |value| value.cast_unsigned().into());
        check(Type::Int32, &[i32::MIN, -1, 0, 1, i32::MAX], |value| value.cast_unsigned().into());
        check(Type::Int64, &[i64::MIN, -1, 0, 1, i64::MAX], i64::cast_unsigned);
        check(Type::UInt16, &[0, 1, 1 << 15, u16::MAX], u64::from);
        check(Type::UInt64, &[0, 1, 1 << 63, u64::MAX], |value| value);
        let floats =
            [0.0, 1e-45, 1.5, f32::MAX, f32::INFINITY, f32::NAN].map(|value| [value, -value]).concat();
        check(Type::Float32, &floats, |value| value.to_bits().into());
        check(Type::Float64, &floats, |value| f64::from(value).to_bits());
    }
}
