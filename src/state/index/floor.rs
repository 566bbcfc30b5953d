//! Places a number with a fraction among integers.

/// The largest integer that is not above a number.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Floor {
    /// The integer. A number beyond this type gets its nearest value.
    pub integer: i128,
    /// Whether the number is above the integer.
    pub has_fraction: bool,
}

impl Floor {
    /// Returns `None` for NaN.
    pub(super) fn of(number: f64) -> Option<Self> {
        (!number.is_nan())
            .then(|| Self { integer: number.floor() as i128, has_fraction: number > number.floor() })
    }

    /// Reads a number. Without an exponent, it loses no digit.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        match whole.parse::<i128>() {
            Ok(whole) if fraction.bytes().all(|byte| byte.is_ascii_digit()) => {
                let has_fraction = fraction.bytes().any(|digit| digit != b'0');
                let integer = whole.saturating_sub((has_fraction && text.starts_with('-')).into());
                Some(Self { integer, has_fraction })
            }
            _ => Self::of(text.parse().ok()?),
        }
    }
}
