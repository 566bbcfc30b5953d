//! Converts decimals, which are counts of units of 10^-scale.

use std::fmt::{Display, Write};

use hollowcast::schema::Logical;

/// A `Float64` keeps the digits of all counts below this.
const SHORT: u128 = 10_u128.pow(f64::DIGITS);

/// The powers of ten that a `Float64` represents exactly.
const POWERS: [f64; 23] = {
    let (mut powers, mut at) = ([1.0; 23], 1);
    while at < powers.len() {
        powers[at] = 10.0 * powers[at - 1];
        at += 1;
    }
    powers
};

/// Replaces `out` by a decimal with all of its places.
pub(super) fn spell(units: &dyn Display, scale: u8, out: &mut String) {
    out.clear();
    write!(out, "{units}").expect("a number can be written to memory");
    if scale > 0 {
        let (sign, scale) = (usize::from(out.starts_with('-')), usize::from(scale));
        while out.len() - sign <= scale {
            out.insert(sign, '0');
        }
        out.insert(out.len() - scale, '.');
    }
}

/// Returns a decimal as a `Float64`, or `None` if that would have other digits.
#[inline]
pub(super) fn float(units: i128, scale: u8) -> Option<f64> {
    let (mut short, mut places) = (units, scale);
    for (zeros, power) in [(8, 100_000_000), (4, 10_000), (1, 10)] {
        while short.unsigned_abs() >= SHORT && places >= zeros && short % power == 0 {
            (short, places) = (short / power, places - zeros);
        }
    }
    match POWERS.get(usize::from(places)) {
        // Both numbers are exact, so the division rounds only once.
        Some(power) if short.unsigned_abs() < SHORT => Some(short as i64 as f64 / power),
        _ if scale == 0 => Some(units as f64).filter(|float| *float as i128 == units),
        _ => long_float(units, scale),
    }
}

fn long_float(units: i128, scale: u8) -> Option<f64> {
    let mut text = String::new();
    spell(&units, scale, &mut text);
    let shortest = text.trim_end_matches('0').trim_end_matches('.');
    text.parse().ok().filter(|float: &f64| {
        Logical::AnyDecimal.normalized(zmij::Buffer::new().format(*float)).is_ok_and(|it| it == shortest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_decimal_is_a_float_only_if_all_digits_stay() {
        let cases = [
            (-5, 2, "-0.05", Some(-0.05)),
            (0, 30, "0.000000000000000000000000000000", Some(0.0)),
            (19_990_000_000_000_000_000, 18, "19.990000000000000000", Some(19.99)),
            (30_000_000_000_000_004, 17, "0.30000000000000004", Some(0.1 + 0.2)),
            (8_888_888_888_888_812, 2, "88888888888888.12", Some(88_888_888_888_888.0 + 0.125)),
            (8_888_888_888_888_813, 2, "88888888888888.13", None),
            (333_333_333_333_333_333, 18, "0.333333333333333333", None),
            (1 << 70, 0, "1180591620717411303424", Some(2_f64.powi(70))),
            ((1 << 53) + 1, 0, "9007199254740993", None),
        ];
        for (units, scale, expected_text, expected) in cases {
            let mut text = String::new();
            spell(&units, scale, &mut text);
            assert_eq!((&text[..], float(units, scale)), (expected_text, expected));
        }
    }
}
