//! Prints numbers with stores of a fixed size, which need no call of `memcpy`.

use crate::json_text::put_first;

const EIGHT_DIGITS: u64 = 100_000_000;
/// Turns eight bytes from 0 to 9 into digits.
const ZEROS: u64 = u64::from_le_bytes([b'0'; 8]);

#[inline(always)]
pub(super) fn write_unsigned(number: u64, out: &mut Vec<u8>) {
    if number < EIGHT_DIGITS {
        return write_short(number, out);
    }
    let upper = number / EIGHT_DIGITS;
    if upper < EIGHT_DIGITS {
        write_short(upper, out);
    } else {
        write_short(upper / EIGHT_DIGITS, out);
        write_eight_digits(upper % EIGHT_DIGITS, out);
    }
    write_eight_digits(number % EIGHT_DIGITS, out);
}

#[inline(always)]
pub(super) fn write_signed(number: i64, out: &mut Vec<u8>) {
    put_first(b"-", usize::from(number < 0), out);
    write_unsigned(number.unsigned_abs(), out);
}

/// A `Float32` or `Float64`.
pub(super) trait Float: zmij::Float + Into<f64> + Copy {
    /// Below this, all numbers with two decimals are different floats, so each is the shortest spelling of its float.
    const TWO_DECIMALS_BELOW: f64;

    /// Returns the float that is nearest to `hundredths` / 100.
    fn of_hundredths(hundredths: i64) -> Self;
}

impl Float for f32 {
    const TWO_DECIMALS_BELOW: f64 = 1e4;

    #[inline(always)]
    fn of_hundredths(hundredths: i64) -> Self {
        hundredths as Self / 100.0
    }
}

impl Float for f64 {
    const TWO_DECIMALS_BELOW: f64 = 1e13;

    #[inline(always)]
    fn of_hundredths(hundredths: i64) -> Self {
        hundredths as Self / 100.0
    }
}

/// Appends the shortest spelling of a finite float. Prices and ratings have at most two decimals, and need no search.
#[inline(always)]
pub(super) fn write_float<F: Float>(value: F, out: &mut Vec<u8>) {
    let wide: f64 = value.into();
    let hundredths = (wide.abs() * 100.0 + 0.5) as i64;
    let nearest: f64 = F::of_hundredths(hundredths).into();
    if wide.abs() >= F::TWO_DECIMALS_BELOW || nearest.to_bits() != wide.abs().to_bits() {
        return write_any_float(value, out);
    }
    put_first(b"-", usize::from(wide.is_sign_negative()), out);
    let (whole, decimals) = (hundredths as u64 / 100, (hundredths as u64 % 100) as u8);
    write_unsigned(whole, out);
    let (first, second) = (decimals / 10, decimals % 10);
    put_first(&[b'.', b'0' + first, b'0' + second, 0], 2 + usize::from(second != 0), out);
}

#[inline(never)]
fn write_any_float<F: Float>(value: F, out: &mut Vec<u8>) {
    out.extend_from_slice(zmij::Buffer::new().format_finite(value).as_bytes());
}

/// Appends a number below 10^8.
#[inline(always)]
fn write_short(number: u64, out: &mut Vec<u8>) {
    if number < 10 {
        return out.push(b'0' + number as u8);
    }
    let digits = digits(number);
    let zeros = digits.trailing_zeros() / 8;
    put_first(&((digits | ZEROS) >> (8 * zeros)).to_le_bytes(), 8 - zeros as usize, out);
}

#[inline(always)]
fn write_eight_digits(number: u64, out: &mut Vec<u8>) {
    out.extend_from_slice(&(digits(number) | ZEROS).to_le_bytes());
}

/// Returns the eight digits of a number below 10^8 as bytes from 0 to 9, the first in the lowest.
///
/// Each step halves all groups of digits at once. Its product and shift divide by 100, or by 10.
#[inline(always)]
fn digits(number: u64) -> u64 {
    let fours = (number / 10_000) | (number % 10_000) << 32;
    let hundreds = ((fours * 10_486) >> 20) & 0x7F_0000_007F;
    let twos = hundreds | (fours - 100 * hundreds) << 16;
    let tens = ((twos * 103) >> 10) & 0xF_000F_000F_000F;
    tens | (twos - 10 * tens) << 8
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn written(write: impl FnOnce(&mut Vec<u8>)) -> String {
        let mut out = b"[".to_vec();
        write(&mut out);
        String::from_utf8(out.split_off(1)).unwrap()
    }

    fn assert_shortest(value: impl Float) {
        assert_eq!(written(|out| write_float(value, out)), zmij::Buffer::new().format_finite(value));
    }

    #[test]
    fn integers_around_each_power_of_ten_have_all_digits() {
        let numbers = (0..20).map(|power| 10_u64.pow(power)).flat_map(|ten| [ten - 1, ten, ten + 1]);
        for number in numbers.chain([u64::MAX]) {
            assert_eq!(written(|out| write_unsigned(number, out)), number.to_string());
        }
        assert_eq!(written(|out| write_signed(i64::MIN, out)), i64::MIN.to_string());
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5000))]

        #[test]
        fn integers_are_those_of_the_standard_library(bits: i64, shift in 0..64_u32) {
            prop_assert_eq!(written(|out| write_signed(bits >> shift, out)), (bits >> shift).to_string());
        }

        #[test]
        fn floats_with_two_decimals_and_their_neighbours_are_shortest(bits: i64, shift in 0..64_u32) {
            let wide = (bits >> shift) as f64 / 100.0;
            [wide, -wide, wide.next_up()].into_iter().for_each(assert_shortest);
            [wide as f32, (wide as f32).next_up()].into_iter().for_each(assert_shortest);
        }
    }
}
