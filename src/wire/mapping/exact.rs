//! Conversions of numbers that fail instead of rounding.

use std::str::FromStr;

use crate::schema::{Logical, TimeUnit};

/// The nanoseconds of a second.
pub(crate) const SECOND: i128 = 1_000_000_000;

/// Returns the logical type that counts nanoseconds since 1970.
pub(crate) fn instant() -> Logical {
    Logical::Timestamp { unit: TimeUnit::Nanosecond, zone: Some("UTC".into()) }
}

/// Returns the float whose shortest text is this decimal.
pub(crate) fn float<F: FromStr + zmij::Float + Copy>(decimal: &str) -> Option<F> {
    let decimal = Logical::AnyDecimal.normalized(decimal).ok()?;
    decimal.parse().ok().filter(|float: &F| {
        Logical::AnyDecimal.normalized(zmij::Buffer::new().format(*float)).is_ok_and(|it| it == decimal)
    })
}

/// Returns a decimal without a fraction.
pub(crate) fn integer(decimal: &str) -> Option<i128> {
    Logical::AnyDecimal.normalized(decimal).ok()?.parse().ok()
}

/// Returns a float without a fraction.
#[cfg(feature = "derive")]
pub(crate) fn whole(value: f64) -> Option<i128> {
    (value.fract() == 0.0 && value.abs() < 1e38).then_some(value as i128)
}

/// Widens a float through its shortest text, so that 0.1 stays 0.1.
#[cfg(feature = "derive")]
pub(crate) fn widened(value: f32) -> f64 {
    let wide = zmij::Buffer::new().format(value).parse().ok();
    wide.filter(|wide: &f64| (*wide as f32).to_bits() == value.to_bits()).unwrap_or(value.into())
}

/// Returns a duration in a coarser unit.
pub(crate) fn units(nanoseconds: i128, unit: TimeUnit) -> Option<i128> {
    let unit = i128::from(unit.nanoseconds());
    (nanoseconds % unit == 0).then_some(nanoseconds / unit)
}

/// Splits a duration that is not negative into seconds and nanoseconds.
pub(crate) fn seconds(nanoseconds: i128) -> Option<(u64, u32)> {
    Some((nanoseconds.div_euclid(SECOND).try_into().ok()?, (nanoseconds % SECOND) as u32))
}
