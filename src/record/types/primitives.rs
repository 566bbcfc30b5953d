//! Numbers, bools and texts.

use std::num::NonZero;

use crate::record::private::{Mapped, RecordBuilder, Scalar, Scalars, Shape, Source, Target, Uses};
use crate::record::scalar::missed;
use crate::record::{Readable, Value};
use crate::schema::Type;
use crate::wire::mapping::exact;

/// Implements a type of the data section. Its bits are copied if the dataset has the same type.
macro_rules! primitive {
    (
        $own:ty, $stored:ident, $width:expr, $uses:expr;
        bits: $to_bits:expr, $of_bits:expr;
        scalar: $to_scalar:expr, $of_scalar:expr;
        { $($writing:item)* } { $($reading:item)* }
    ) => {
        #[allow(clippy::cast_lossless, clippy::redundant_closure_call)]
        impl Value for $own {
            const USES: Uses = $uses;

            fn shape() -> Shape {
                Shape::Scalar(Type::$stored, None)
            }

            #[inline(always)]
            fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                if !to.node.is_exact {
                    return to.scalar($to_scalar(*self), out);
                }
                to.bits($width, $to_bits(*self), out);
                Ok(())
            }

            fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
                values.push($to_scalar(*self));
                Ok(())
            }

            $($writing)*
        }

        #[allow(clippy::redundant_closure_call)]
        impl<'s> Readable<'s> for $own {
            #[inline(always)]
            fn read(from: Source<'s>) -> Mapped<Self> {
                if from.is_exact() { Ok($of_bits(from.bits($width))) } else { converted(from, $of_scalar) }
            }

            $($reading)*
        }
    };
}

/// Implements `read_list` for numbers, unless the type has its own.
macro_rules! read_list {
    () => {
        #[inline]
        fn read_list(from: Source<'_>) -> Mapped<Vec<Self>> {
            from.numbers()
        }
    };
    ($own:item) => {
        $own
    };
}

macro_rules! integers {
    ($($own:ty, $stored:ident, $width:literal $({ $writing:item $reading:item })?;)+) => {$(
        primitive! {
            $own, $stored, $width, Uses::ALL;
            bits: |value| value as u64 & (u64::MAX >> (64 - $width)), |bits| bits as $own;
            scalar: |value| Scalar::Integer(value as i128), |stored| integer(stored)?.try_into().ok();
            {
                #[inline(always)]
                fn integer_key(&self) -> Option<i128> {
                    Some(*self as i128)
                }

                $(const IS_BYTE: bool = true; $writing)?
            }
            { read_list!($($reading)?); }
        }

        impl Value for NonZero<$own> {
            const USES: Uses = Uses::ALL;

            fn shape() -> Shape {
                <$own>::shape()
            }

            fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                self.get().write(to, out)
            }

            fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
                values.extend(self.get().integer_key().map(Scalar::Integer));
                Ok(())
            }
        }

        impl<'s> Readable<'s> for NonZero<$own> {
            fn read(from: Source<'s>) -> Mapped<Self> {
                Self::new(<$own>::read(from)?).ok_or_else(|| Scalar::Integer(0).is_no::<Self>())
            }
        }
    )+};
}

integers! {
    i8, Int8, 8; i16, Int16, 16; i32, Int32, 32; i64, Int64, 64; isize, Int64, 64;
    u16, UInt16, 16; u32, UInt32, 32; u64, UInt64, 64; usize, UInt64, 64;
    u8, UInt8, 8 {
        fn list_as_bytes(list: &[u8]) -> Option<&[u8]> {
            Some(list)
        }

        fn read_list(from: Source<'_>) -> Mapped<Vec<u8>> {
            Ok(from.bytes()?.into_owned())
        }
    };
}

primitive! {
    bool, Bool, 1, Uses::ALL;
    bits: u64::from, |bits| bits != 0;
    scalar: Scalar::Bool, |stored| if let Scalar::Bool(value) = stored { Some(*value) } else { None };
    {} {}
}

primitive! {
    f64, Float64, 64, Uses::ALL.without_key();
    bits: f64::to_bits, f64::from_bits;
    scalar: Scalar::Float, float;
    {} { read_list!(); }
}

primitive! {
    f32, Float32, 32, Uses::ALL.without_key();
    bits: |value: f32| value.to_bits().into(), |bits| f32::from_bits(bits as u32);
    scalar: Scalar::Float32, |stored| {
        let wide = float(stored)?;
        Some(wide as f32).filter(|rounded| rounded.is_finite() == wide.is_finite())
    };
    {} { read_list!(); }
}

#[inline(never)]
fn converted<T: Value>(from: Source<'_>, convert: impl FnOnce(&Scalar<'_>) -> Option<T>) -> Mapped<T> {
    let stored = from.scalar()?;
    let value = convert(&stored).ok_or_else(|| stored.is_no::<T>())?;
    if let (Scalar::Float(stored), true) = (stored, from.node.is_searched) {
        refuse_rounded(stored, &value)?;
    }
    Ok(value)
}

/// Refuses an `f32` in an index that has the stored float with more digits.
fn refuse_rounded(stored: f64, value: &impl Value) -> Mapped {
    let mut own = Scalars::new();
    value.searched(&mut own)?;
    match own[..] {
        [Scalar::Float32(own)] if !own.is_nan() && exact::widened(own).to_bits() != stored.to_bits() => {
            Err(missed(own, stored, "read it as an f64"))
        }
        _ => Ok(()),
    }
}

fn integer(stored: &Scalar<'_>) -> Option<i128> {
    match stored {
        Scalar::Integer(value) => Some(*value),
        other => exact::whole(float(other)?),
    }
}

fn float(stored: &Scalar<'_>) -> Option<f64> {
    match *stored {
        Scalar::Float(value) => Some(value),
        Scalar::Float32(value) => Some(value.into()),
        Scalar::Integer(value) => Some(value as f64).filter(|float| *float as i128 == value),
        _ => None,
    }
}

impl Value for str {
    const USES: Uses = Uses::ALL;

    fn shape() -> Shape {
        Shape::Scalar(Type::Text, None)
    }

    #[inline(always)]
    fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
        to.text(self, out)
    }

    #[inline]
    fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
        values.push(Scalar::Text(self.into()));
        Ok(())
    }

    #[inline(always)]
    fn text_key(&self) -> Option<&str> {
        Some(self)
    }
}

impl<'s: 'a, 'a> Readable<'s> for &'a str {
    #[inline(always)]
    fn read(from: Source<'s>) -> Mapped<Self> {
        from.text()
    }
}
