//! Turns comparisons of numbers, bools and enums into ranges of [ranks](Scale::rank).

use hollowcast::internal::state::Floor;
use hollowcast::internal::state::scan::{Number, Ranks, Scale};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Type;

use super::Operator;

/// Compares an integer, bool or enum at its place in a word. Unlike a [`Number`] with its [`Ranks`], two such tests
/// fit into the registers of a loop.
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

    /// Returns the test whether the rank of `number` is among `ranks`, unless it is a float.
    pub(super) fn new(number: Number, ranks: Ranks) -> Option<Self> {
        let Number { word, shift, mask, default, scale } = number;
        let inside = match ranks.first.saturating_add(ranks.span).min(mask).checked_sub(ranks.first) {
            Some(span) => Self {
                word,
                mask: mask << shift,
                flip: (default ^ scale.sign) << shift,
                first: ranks.first << shift,
                span: span << shift,
            },
            None => Self::NEVER,
        };
        (!scale.has_floats()).then(|| if ranks.is_inside { inside } else { inside.negated() })
    }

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

/// Returns the ranks for which a comparison with the value `bits` holds. NaN equals NaN, and is neither less nor
/// greater than anything.
pub(super) fn matching_ranks(value_type: &Type, operator: Operator, bits: u64) -> Ranks {
    let scale = Scale::of(value_type);
    let (lowest, highest) = scale.ends();
    let (lowest, highest, value) = (i128::from(lowest), i128::from(highest), i128::from(scale.rank(bits)));
    let is_nan = !(lowest..=highest).contains(&value);
    let equal = if is_nan { Ranks::between(lowest, highest).others() } else { Ranks::between(value, value) };
    match operator {
        Operator::Equal => equal,
        Operator::NotEqual => equal.others(),
        _ if is_nan => Ranks::NONE,
        Operator::Less => Ranks::between(lowest, value - 1),
        Operator::AtMost => Ranks::between(lowest, value),
        Operator::Greater => Ranks::between(value + 1, highest),
        Operator::AtLeast => Ranks::between(value, highest),
        Operator::BeginsWith => unreachable!("only texts and data have a beginning"),
    }
}

/// Returns the integers below or above a number such as 2.5. Returns `None` for other types and operators, and for
/// the text of an integer.
pub(super) fn ranks_beside_fraction(value_type: &Type, operator: Operator, text: &str) -> Option<Ranks> {
    use Type::{Int8, Int16, Int32, Int64, UInt8, UInt16, UInt32, UInt64};
    let has_integers = matches!(value_type, Int8 | Int16 | Int32 | Int64 | UInt8 | UInt16 | UInt32 | UInt64);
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
    Some(Ranks::between(first.max(0), last.min(highest)))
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
                let ranks = matching_ranks(&value_type, operator, bits(right));
                let case = format!("{left:?} {operator:?} {right:?} as {value_type:?}");
                assert_eq!(ranks.contains(rank), expected, "{case}");
                for (offset, default) in (0..64 / width).flat_map(|offset| [(offset, 0), (offset, 5)]) {
                    let number = Number::new(offset, width, default, Scale::of(&value_type));
                    // The other fields of the word have all bits set.
                    let word = !((!(bits(left) ^ default) & number.mask) << number.shift);
                    let accepts = WordTest::new(number, ranks).map(|test| test.accepts(word));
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
