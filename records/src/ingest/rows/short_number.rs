//! The numbers that most cells have, which are parsed in one loop.

/// A number in the spelling of JSON, without an exponent and with at most 15 digits. A `Float64` represents its digits exactly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) struct ShortNumber {
    /// The number without its sign and its point.
    pub(in crate::ingest) digits: u64,
    pub(in crate::ingest) has_minus: bool,
    /// The number of digits after the point.
    pub(in crate::ingest) decimals: u8,
}

const POWERS_OF_TEN: [f64; 15] =
    [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14];

impl ShortNumber {
    #[inline(always)]
    pub(in crate::ingest) fn parse(cell: &str) -> Option<Self> {
        let has_minus = cell.starts_with('-');
        let bytes = &cell.as_bytes()[usize::from(has_minus)..];
        if bytes.len() > POWERS_OF_TEN.len() {
            return None;
        }
        let (mut digits, mut point) = (0, bytes.len());
        for (at, byte) in bytes.iter().enumerate() {
            match byte {
                b'0'..=b'9' => digits = 10 * digits + u64::from(byte - b'0'),
                b'.' if point == bytes.len() => point = at,
                _ => return None,
            }
        }
        let is_plain = point > 0 && point + 1 != bytes.len() && (bytes[0] != b'0' || point == 1);
        is_plain.then_some(Self { digits, has_minus, decimals: bytes.len().saturating_sub(point + 1) as u8 })
    }

    /// Returns the value of a number without a point.
    #[inline]
    pub(in crate::ingest) fn integer(self) -> Option<i64> {
        let magnitude = self.digits.cast_signed();
        (self.decimals == 0).then_some(if self.has_minus { -magnitude } else { magnitude })
    }

    /// Returns the nearest `Float64`. Both operands are exact, so only the division rounds.
    #[inline]
    pub(in crate::ingest) fn float64(self) -> f64 {
        let magnitude = self.digits.cast_signed() as f64 / POWERS_OF_TEN[usize::from(self.decimals)];
        if self.has_minus { -magnitude } else { magnitude }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2000))]

        #[test]
        fn short_numbers_are_those_of_json(cell in "[-0.]{0,2}[0-9]{0,9}\\.?[0-9]{0,9}|[-+01.e ]{0,4}") {
            let is_json = serde_json::from_str::<f64>(&cell).is_ok() && !cell.contains(['e', ' ']);
            let number = ShortNumber::parse(&cell);
            prop_assert_eq!(number.is_some(), is_json && cell.trim_start_matches('-').len() <= 15);
            if let Some(number) = number {
                prop_assert_eq!(number.integer(), cell.parse().ok());
                prop_assert_eq!(number.float64().to_bits(), cell.parse::<f64>().unwrap().to_bits());
            }
        }
    }
}
