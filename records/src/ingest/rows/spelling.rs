//! The ways in which people and programs spell numbers and bools.
//!
//! The *plain* spelling is that of JSON. Other spellings of bools count only where a bool is expected.

use hollowcast::schema::TimeUnit;

use super::json_lines::Number;
use super::{ShortNumber, is_error_cell};
use crate::ingest::bytes::TextOptions;

/// The largest number of significant digits that a `Float64` tells apart.
const FLOAT_DIGITS: usize = 17;

const SECOND_NANOSECONDS: i128 = 1_000_000_000;

/// The spelling of all cells of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) enum Reading {
    Numbers(Mark),
    /// Dates in this pattern.
    Dates(&'static str),
}

/// The character between the whole part of a number and its fraction. The other one may separate thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) enum Mark {
    Point,
    Comma,
}

impl Mark {
    /// Returns the mark that the options state.
    pub(in crate::ingest) fn given(options: &TextOptions) -> Option<Self> {
        options.decimal_comma.then_some(Self::Comma).or(options.thousands.then_some(Self::Point))
    }

    /// Returns the plain spelling of a cell, if it is a number with this mark.
    pub(in crate::ingest) fn plain(self, cell: &str) -> Option<String> {
        match self {
            Self::Point => without_thousands(cell).or_else(|| respelled(cell)),
            Self::Comma => {
                from_decimal_comma(cell).or_else(|| respelled(cell).filter(|_| !cell.contains('.')))
            }
        }
    }
}

/// The type of a cell by its text alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) enum CellKind {
    Null,
    Bool,
    Integer { negative: bool, magnitude: u64 },
    Float,
    Text,
}

impl CellKind {
    /// Detects the type of a cell. `01234` and `+1` are text, and so are numbers that are out of range.
    #[inline(always)]
    pub(in crate::ingest) fn of(cell: &str) -> Self {
        match cell.as_bytes() {
            [] => Self::Null,
            b"true" | b"True" | b"TRUE" | b"false" | b"False" | b"FALSE" => Self::Bool,
            [b'-' | b'0'..=b'9', ..] => match ShortNumber::parse(cell) {
                Some(number) => Self::of_short(number),
                None => Number::parse(cell).map_or(Self::Text, Self::of_number),
            },
            _ => Self::Text,
        }
    }

    #[inline]
    pub(in crate::ingest) fn of_short(number: ShortNumber) -> Self {
        match number.decimals {
            0 => Self::Integer { negative: number.has_minus && number.digits > 0, magnitude: number.digits },
            _ => Self::Float,
        }
    }

    #[inline(never)]
    fn of_number(number: Number<'_>) -> Self {
        match number.integer() {
            Some(integer) => Self::Integer { negative: integer.negative, magnitude: integer.magnitude },
            None if number.is_integer() || number.float64().is_none() => Self::Text,
            None => Self::Float,
        }
    }

    pub(in crate::ingest) fn is_number(self) -> bool {
        matches!(self, Self::Integer { .. } | Self::Float)
    }
}

/// Whether the first letter and the length of a cell show that it is text which no other field could hold.
#[inline]
pub(in crate::ingest) fn is_clearly_text(cell: &str) -> bool {
    /// For each first byte, the length of the bool or float that may begin with it.
    const KEYWORD_LENGTHS: [u8; 256] = {
        let mut lengths = [0; 256];
        (lengths[b't' as usize], lengths[b'T' as usize]) = (4, 4);
        (lengths[b'f' as usize], lengths[b'F' as usize]) = (5, 5);
        (lengths[b'N' as usize], lengths[b'I' as usize]) = (3, 8);
        lengths
    };
    let Some(&first) = cell.as_bytes().first() else { return false };
    first > b'9' && cell.len() != usize::from(KEYWORD_LENGTHS[usize::from(first)])
}

/// Whether a cell begins as `2026-01-31` does. It is no number, because a minus follows a digit.
#[inline]
pub(in crate::ingest) fn begins_like_date(cell: &str) -> bool {
    matches!(cell.as_bytes(), [b'0'..=b'9', _, _, b'0'..=b'9', b'-', ..])
}

/// Returns the plain spelling of a bool, if the cell has another one: that of databases, of people, or of Excel in some languages.
#[inline]
pub(in crate::ingest) fn plain_bool(cell: &str) -> Option<&'static str> {
    if matches!(cell, "" | "true" | "false") {
        return None;
    }
    let is_one_of = |words: [&str; 10]| words.iter().any(|word| word.eq_ignore_ascii_case(cell.trim()));
    if is_one_of(["true", "t", "yes", "y", "on", "1", "wahr", "vrai", "verdadero", "vero"]) {
        return Some("true");
    }
    is_one_of(["false", "f", "no", "n", "off", "0", "falsch", "faux", "falso", "falskt"]).then_some("false")
}

/// Returns the plain spelling of a number such as `+1.5`, `.5`, `5.`, `−3` or `inf`.
fn respelled(cell: &str) -> Option<String> {
    let (sign, digits) = split_sign(cell.trim());
    let plain = match digits.to_ascii_lowercase().as_str() {
        "nan" => return Some("NaN".to_owned()),
        "inf" | "infinity" => return Some(format!("{sign}Infinity")),
        _ if digits.starts_with('.') => format!("{sign}0{digits}"),
        _ => format!("{sign}{}", digits.strip_suffix('.').unwrap_or(digits)),
    };
    Number::parse(&plain).is_some().then_some(plain)
}

fn split_sign(cell: &str) -> (&'static str, &str) {
    match cell.strip_prefix(['-', '−']) {
        Some(digits) => ("-", digits),
        None => ("", cell.strip_prefix('+').filter(|digits| !digits.starts_with('-')).unwrap_or(cell)),
    }
}

/// Returns the length of `5` in `5.0`.
#[inline]
pub(in crate::ingest) fn whole_length(cell: &str) -> Option<usize> {
    let whole = cell.strip_suffix('0')?.trim_end_matches('0').strip_suffix('.')?;
    Number::parse(whole)?.is_integer().then_some(whole.len())
}

/// Whether exactly three digits follow the point of a number, which may then separate thousands.
#[inline]
pub(in crate::ingest) fn has_three_decimals(number: &str) -> bool {
    matches!(number.as_bytes(), [.., b'.', b'0'..=b'9', b'0'..=b'9', b'0'..=b'9'])
}

/// Whether a plain number such as `1.340` could also be a whole number with a point between its thousands.
#[inline]
pub(crate) fn may_be_grouped(number: &str) -> bool {
    let digits = number.trim_start_matches('-');
    has_three_decimals(digits) && digits.len() <= "999.999".len() && !digits.starts_with('0')
}

/// Returns the plain spelling of a number with a decimal comma, such as `1.249,90`, `1 249,90`, `,19` or `1.340`.
fn from_decimal_comma(cell: &str) -> Option<String> {
    let (sign, digits) = split_sign(cell.trim());
    let (whole, fraction) =
        digits.split_once(',').map_or((digits, None), |(whole, rest)| (whole, Some(rest)));
    let whole = if whole.is_empty() && fraction.is_some() { "0" } else { whole };
    let mut plain = sign.to_owned() + &without_groups(whole, &['.', ' ', '\u{a0}', '\u{202f}', '\'', '’'])?;
    if let Some(fraction) = fraction {
        plain.push('.');
        plain.push_str(fraction);
    }
    Number::parse(&plain).is_some().then_some(plain)
}

/// Returns the plain spelling of a number that may have thousands separators and a decimal point, such as `1,234.50` or `1'234`.
pub(in crate::ingest) fn without_thousands(cell: &str) -> Option<String> {
    let (sign, digits) = split_sign(cell.trim());
    let (whole, fraction) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let plain =
        format!("{sign}{}{fraction}", without_groups(whole, &[',', ' ', '\u{a0}', '\u{202f}', '\'', '’'])?);
    Number::parse(&plain).is_some().then_some(plain)
}

/// Returns the number of units in a duration such as `25:10:00` or `PT1M30.5S`, if that number is whole.
pub(crate) fn plain_duration(cell: &str, unit: TimeUnit) -> Option<String> {
    let nanoseconds = clock_duration(cell.trim()).or_else(|| iso_duration(cell.trim()))?;
    let unit = i128::from(unit.nanoseconds());
    (nanoseconds % unit == 0).then(|| (nanoseconds / unit).to_string())
}

/// Returns the nanoseconds of `25:10:00`. `3:45` has none, because it may begin with hours or with minutes.
fn clock_duration(text: &str) -> Option<i128> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, seconds) = rest.split_once(':')?;
    let below_60 = |part: &str| unsigned(part).filter(|number| part.len() == 2 && *number < 60);
    Some((unsigned(hours)? * 3600 + below_60(minutes)? * 60 + below_60(seconds)?) * SECOND_NANOSECONDS)
}

/// Returns the nanoseconds of a duration of ISO 8601, whose parts may have their own signs, as in Java.
///
/// A day has 24 hours. Months and years have no fixed length, so they must be 0.
fn iso_duration(text: &str) -> Option<i128> {
    let signed = |sign: &str, number: i128| if sign.is_empty() { number } else { -number };
    let (sign, rest) = split_sign(text);
    let rest = rest.strip_prefix('P')?;
    let (mut halves, mut sum) = (<[&str; 2]>::from(rest.split_once('T').unwrap_or((rest, ""))), None);
    for (half, letter, seconds) in [
        (0, 'Y', 0),
        (0, 'M', 0),
        (0, 'W', 604_800),
        (0, 'D', 86_400),
        (1, 'H', 3600),
        (1, 'M', 60),
        (1, 'S', 1),
    ] {
        let Some((number, later)) = halves[half].split_once(letter) else { continue };
        let (sign, digits) = split_sign(number);
        let (whole, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, "0"));
        let fraction = unsigned(fraction)? * 10_i128.pow(9_usize.checked_sub(fraction.len())? as u32);
        let count =
            Some(unsigned(whole)? * SECOND_NANOSECONDS + fraction).filter(|it| seconds > 0 || *it == 0)?;
        *sum.get_or_insert(0) += signed(sign, count * seconds);
        halves[half] = later;
    }
    sum.filter(|_| halves == ["", ""]).map(|sum| signed(sign, sum))
}

fn unsigned(digits: &str) -> Option<i128> {
    digits.parse::<u64>().ok().filter(|_| !digits.starts_with('+')).map(i128::from)
}

/// Removes the marks between groups of three digits. Returns `None` if a mark is elsewhere.
fn without_groups(whole: &str, marks: &[char]) -> Option<String> {
    let Some((first, later)) = whole.split_once(marks) else { return Some(whole.to_owned()) };
    let is_digits = |group: &str| group.bytes().all(|byte| byte.is_ascii_digit());
    let is_grouped = (1..=3).contains(&first.len())
        && is_digits(first)
        && later.split(marks).all(|group| group.len() == 3 && is_digits(group));
    is_grouped.then(|| whole.replace(marks, ""))
}

/// Whether a `Float64` would round a number to fewer digits, or to zero.
#[inline]
pub(in crate::ingest) fn is_too_precise(number: &str) -> bool {
    let digits = || number.split(['e', 'E']).next().unwrap_or(number).trim_matches(['-', '0', '.']);
    let rest = number.trim_end_matches(|it: char| it.is_ascii_digit());
    let may_vanish = rest.ends_with('-') && number.len() > rest.len() + 2;
    number.len() > FLOAT_DIGITS + 1 && digits().bytes().filter(u8::is_ascii_digit).count() > FLOAT_DIGITS
        || may_vanish && !digits().is_empty() && number.parse::<f64>().is_ok_and(|float| float == 0.0)
}

/// Whether a text is a number for people: with a currency, a per cent sign or a remark, or with the minus of accountants.
pub(in crate::ingest) fn is_dressed_number(text: &str) -> bool {
    let currencies = ["EUR", "USD", "GBP", "CHF", "JPY", "kr", "zł", "R$"];
    let bare = currencies
        .iter()
        .find_map(|it| text.strip_prefix(it).or_else(|| text.strip_suffix(it)))
        .unwrap_or(text);
    let bare = bare.trim_matches(|it: char| it.is_whitespace() || "$€£¥₹%()-−<>~*".contains(it));
    bare != text
        && bare.contains(|it: char| it.is_ascii_digit())
        && Mark::Point.plain(bare).or_else(|| Mark::Comma.plain(bare)).is_some()
}

/// Whether databases write this text for null in columns of all types.
#[inline]
pub(crate) fn is_null_of_database(text: &str) -> bool {
    matches!(text, "NULL" | "\\N")
}

/// Whether a text is null in a column of numbers. `-` is not, because the formats of accountants show 0 that way.
pub(in crate::ingest) fn is_null_among_numbers(text: &str) -> bool {
    ["NULL", "\\N", "NA", "N/A"].iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Whether programs or people write this text for a missing value.
pub(crate) fn is_null_word(text: &str) -> bool {
    let words = [
        "n.a.", "<NA>", "NaN", "none", "nil", "-", "--", "–", "—", "?", ".", "..", "(null)", "[NULL]",
        "<null>",
    ];
    is_error_cell(text)
        || is_null_among_numbers(text)
        || words.iter().any(|word| word.eq_ignore_ascii_case(text))
}
