//! The conditions that [`State::all_where`](crate::State::all_where) takes.

use std::cmp::Ordering;
use std::ops::{Bound, Range, RangeBounds, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive};

use crate::wire::mapping::exact;

/// The values of a field that [`State::all_where`](crate::State::all_where) asks for.
///
/// That is a range of any integers or floats, a string, or a bool.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no condition for a field",
    note = "pass a range of numbers such as `1990..2000` or `7..=7`, a string, or a bool"
)]
pub trait FieldCondition {
    #[doc(hidden)]
    fn asked(&self) -> Asked<'_>;
}

/// A [`FieldCondition`] without its Rust type.
#[derive(Clone, Copy)]
#[allow(missing_docs)]
pub enum Asked<'c> {
    Numbers(Bound<Amount>, Bound<Amount>),
    Text(&'c str),
    Bool(bool),
}

/// A number of any type.
#[derive(Clone, Copy)]
#[allow(missing_docs)]
pub enum Amount {
    Integer(i128),
    Float(f64),
}

impl Amount {
    /// Compares without rounding. NaN has no order.
    pub(super) fn compare(self, other: Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Integer(own), Self::Integer(other)) => Some(own.cmp(&other)),
            (Self::Float(own), Self::Float(other)) => own.partial_cmp(&other),
            // A float that equals the rounded integer has no fraction.
            (Self::Integer(own), Self::Float(other)) => {
                Some((own as f64).partial_cmp(&other)?.then(own.cmp(&(other as i128))))
            }
            (Self::Float(_), Self::Integer(_)) => other.compare(self).map(Ordering::reverse),
        }
    }
}

/// A type that the ends of a range can have.
#[diagnostic::on_unimplemented(
    message = "a condition cannot have a range of `{Self}`",
    note = "use a range of integers or floats; `State::range` finds other ranges by a sorted index"
)]
pub trait RangeEnd: Copy {
    /// Returns the number.
    fn amount(self) -> Amount;
}

macro_rules! integers {
    ($($own:ty),+) => {$(
        impl RangeEnd for $own {
            #[allow(clippy::cast_lossless, clippy::useless_conversion, clippy::unnecessary_fallible_conversions)]
            fn amount(self) -> Amount {
                i128::try_from(self).map_or(Amount::Float(self as f64), Amount::Integer)
            }
        }
    )+};
}

integers!(i8, i16, i32, i64, i128, isize, u8, u16, u32, u64, u128, usize);

impl RangeEnd for f32 {
    fn amount(self) -> Amount {
        Amount::Float(exact::widened(self))
    }
}

impl RangeEnd for f64 {
    fn amount(self) -> Amount {
        Amount::Float(self)
    }
}

macro_rules! ranges {
    ($($own:ty),+) => {$(
        impl<N: RangeEnd> FieldCondition for $own {
            fn asked(&self) -> Asked<'_> {
                let amount = |bound: Bound<&N>| bound.map(|end| end.amount());
                Asked::Numbers(amount(self.start_bound()), amount(self.end_bound()))
            }
        }
    )+};
}

ranges!(Range<N>, RangeInclusive<N>, RangeFrom<N>, RangeTo<N>, RangeToInclusive<N>, (Bound<N>, Bound<N>));

impl FieldCondition for RangeFull {
    fn asked(&self) -> Asked<'_> {
        Asked::Numbers(Bound::Unbounded, Bound::Unbounded)
    }
}

impl FieldCondition for str {
    fn asked(&self) -> Asked<'_> {
        Asked::Text(self)
    }
}

impl FieldCondition for String {
    fn asked(&self) -> Asked<'_> {
        Asked::Text(self)
    }
}

impl FieldCondition for bool {
    fn asked(&self) -> Asked<'_> {
        Asked::Bool(*self)
    }
}

impl<C: FieldCondition + ?Sized> FieldCondition for &C {
    fn asked(&self) -> Asked<'_> {
        C::asked(self)
    }
}
