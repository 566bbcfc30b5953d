//! Reads, writes and orders decimals of any length.

use std::iter::repeat_n;

use smallvec::SmallVec;

/// The most digits before the point, and after it. An exponent could otherwise turn a short text into a huge one.
const MAX_DIGITS: usize = 1000;

/// The values of a decimal that are no numbers.
pub(super) const SPECIAL: [&str; 3] = ["-Infinity", "Infinity", "NaN"];

/// A decimal as its digits.
#[derive(Debug)]
pub(super) struct Decimal {
    is_negative: bool,
    /// In ASCII, without zeros before the first digit of the whole part and after the last one of the fraction.
    digits: SmallVec<u8, 48>,
    /// Number of digits before the point.
    pub(super) whole: usize,
}

impl Decimal {
    /// Reads a number such as `-19.90`, `.5` or `1e-7`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let text = text.trim_ascii();
        let (number, exponent) = match text.split_once(['e', 'E']) {
            Some((number, exponent)) => (number, exponent.parse::<i16>().ok()?),
            None => (text, 0),
        };
        let unsigned = number.strip_prefix(['+', '-']).unwrap_or(number);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let all = || whole.bytes().chain(fraction.bytes());
        if all().next().is_none() || !all().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let zeros = all().take_while(|digit| *digit == b'0').count();
        let significant = all().count() - all().rev().take_while(|digit| *digit == b'0').count();
        let Some(length) = significant.checked_sub(zeros).filter(|length| *length > 0) else {
            return Some(Self { is_negative: false, digits: SmallVec::new(), whole: 0 });
        };
        let point = whole.len() as i64 - zeros as i64 + i64::from(exponent);
        if point.max(length as i64 - point) > MAX_DIGITS as i64 {
            return None;
        }
        let (before, whole) = ((-point).max(0) as usize, point.max(0) as usize);
        let digits = repeat_n(b'0', before).chain(all().skip(zeros).take(length));
        let digits = digits.chain(repeat_n(b'0', whole.saturating_sub(length))).collect();
        Some(Self { is_negative: number.starts_with('-'), digits, whole })
    }

    /// Returns the number of digits after the point, without trailing zeros.
    pub(super) fn places(&self) -> usize {
        self.digits.len() - self.whole
    }

    /// Iterates over the digits with `scale` places, which is at least [`Decimal::places`].
    fn scaled(&self, scale: usize) -> impl Iterator<Item = u8> {
        self.digits.iter().copied().chain(repeat_n(b'0', scale - self.places()))
    }

    /// Returns the number times 10 to the power of `scale`; `None` beyond 128 bits.
    pub(super) fn count(&self, scale: usize) -> Option<i128> {
        let sign = if self.is_negative { -1 } else { 1 };
        let append = |count: i128, digit| count.checked_mul(10)?.checked_add(sign * i128::from(digit - b'0'));
        self.scaled(scale).try_fold(0, append)
    }

    /// Iterates over the characters of the number with `scale` places.
    pub(super) fn spelling(&self, scale: usize) -> impl Iterator<Item = char> {
        let head = [(self.is_negative, b'-'), (self.whole == 0, b'0')];
        let head = head.into_iter().filter_map(|(is_needed, byte)| is_needed.then_some(byte));
        let fraction = (scale > 0).then_some(b'.').into_iter().chain(self.scaled(scale).skip(self.whole));
        head.chain(self.scaled(scale).take(self.whole)).chain(fraction).map(char::from)
    }
}

/// Appends `count` divided by 10 to the power of `scale`.
pub(super) fn spell(count: i128, scale: usize, out: &mut String) {
    let mut buffer = itoa::Buffer::new();
    let digits = buffer.format(count.unsigned_abs());
    let (whole, fraction) = digits.split_at(digits.len().saturating_sub(scale));
    out.extend([if count < 0 { "-" } else { "" }, if whole.is_empty() { "0" } else { whole }]);
    if scale > 0 {
        out.push('.');
        out.extend(repeat_n('0', scale - fraction.len()));
        out.push_str(fraction);
    }
}

/// Returns bytes in the order of the numbers: a letter for the sign, the length of the whole part, and the digits. NaN is last.
pub(super) fn sort_key(stored: &str) -> Vec<u8> {
    let Some(Decimal { is_negative, digits, whole }) = Decimal::parse(stored) else {
        return [if stored == "-Infinity" { b"A" } else { b"D" }, stored.as_bytes()].concat();
    };
    let magnitude = [1000, 100, 10, 1].map(|unit| b'0' + (whole / unit % 10) as u8).into_iter().chain(digits);
    if is_negative {
        // The longer of two numbers with the same beginning is the lower one.
        b"B".iter().copied().chain(magnitude.map(|digit| b'9' - digit + b'0')).chain(*b"~").collect()
    } else {
        b"C".iter().copied().chain(magnitude).collect()
    }
}
