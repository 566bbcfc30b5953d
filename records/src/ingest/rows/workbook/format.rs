//! Finds out what a number format says about the meaning of a number.

use std::cmp::Ordering;

/// The number of characters of a code that count. Excel allows no more.
const CODE_LENGTH: usize = 255;

/// The meaning of a number format.
#[derive(Debug, PartialEq)]
pub(super) enum NumberFormat {
    Number,
    /// A number with leading zeros, such as a postal code. The first section that takes a number counts.
    Padded(Box<[Padding]>),
    /// A date, with or without a time.
    Date,
    /// A time of day.
    Time,
    /// A built-in format that is a date in some languages, and a time in others.
    DateOrTime,
    Duration,
}

/// The leading zeros of one section of a format.
#[derive(Debug, PartialEq)]
pub(super) struct Padding {
    condition: Option<Condition>,
    /// The zeros that are written before each number.
    prefix: usize,
    /// The least number of digits before the point.
    digits: usize,
}

/// The results of a comparison with `bound` for which a section applies.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Condition {
    orders: &'static [Ordering],
    bound: f64,
}

/// A part of a code between semicolons.
#[derive(Default)]
struct Section {
    /// The code in lower case, without literal text and brackets.
    symbols: String,
    /// The literal text before the first digit.
    prefix: String,
    condition: Option<Condition>,
    /// Whether it has a unit in brackets, such as `[h]`.
    is_elapsed: bool,
}

impl NumberFormat {
    /// Returns a format of ECMA-376, part 1, 18.8.30. Those from 27 to 36 and from 50 to 58 are East Asian, and the later ones Thai.
    pub(super) fn built_in(id: u32) -> &'static Self {
        match id {
            46 | 79 => &Self::Duration,
            34 | 35 | 52 | 53 | 55 | 56 => &Self::DateOrTime,
            18..=21 | 32 | 33 | 45 | 47 | 75 | 76 | 78 | 80 => &Self::Time,
            14..=17 | 22 | 27..=31 | 36 | 50 | 51 | 54 | 57 | 58 | 71..=74 | 77 | 81 => &Self::Date,
            _ => &Self::Number,
        }
    }

    pub(super) fn of(code: &str) -> Self {
        let sections = sections(code);
        if let Some(temporal) = sections[0].temporal() {
            return temporal;
        }
        // Without conditions, the sections are for positive numbers, negative ones, zero and text.
        let numeric = &sections[..sections.iter().take(3).take_while(|it| !it.symbols.contains('@')).count()];
        let padding = |(at, section): (usize, &Section)| {
            let orders: Option<&'static [Ordering]> = match (at, numeric.len()) {
                (0, 2) => Some(&[Ordering::Greater, Ordering::Equal]),
                (0, 3) => Some(&[Ordering::Greater]),
                (1, 3) => Some(&[Ordering::Less]),
                _ => None,
            };
            section.padding(orders.map(|orders| Condition { orders, bound: 0.0 }))
        };
        let paddings: Box<[_]> = numeric.iter().enumerate().map(padding).collect();
        if paddings.iter().any(|it| it.prefix > 0 || it.digits > 1) {
            Self::Padded(paddings)
        } else {
            Self::Number
        }
    }

    /// Returns the number of zeros before a value that has so many digits before its point.
    pub(super) fn zeros(&self, value: f64, digits: usize) -> usize {
        let Self::Padded(paddings) = self else { return 0 };
        let holds =
            |it: Condition| value.partial_cmp(&it.bound).is_some_and(|order| it.orders.contains(&order));
        let padding = paddings.iter().find(|padding| padding.condition.is_none_or(holds));
        padding.map_or(0, |padding| padding.prefix + padding.digits.saturating_sub(digits))
    }
}

/// Returns at least one section.
fn sections(code: &str) -> Vec<Section> {
    let (mut sections, mut section) = (Vec::new(), Section::default());
    let mut letters = code.chars().take(CODE_LENGTH);
    while let Some(letter) = letters.next() {
        match letter {
            ';' => sections.push(std::mem::take(&mut section)),
            '"' => letters.by_ref().take_while(|it| *it != '"').for_each(|it| section.add_literal(it)),
            '\\' => letters.next().into_iter().for_each(|it| section.add_literal(it)),
            // The next character is only a width, or fills the cell.
            '_' | '*' => _ = letters.next(),
            '[' => section.add_bracket(&letters.by_ref().take_while(|it| *it != ']').collect::<String>()),
            _ => section.symbols.push(letter.to_ascii_lowercase()),
        }
    }
    sections.push(section);
    sections
}

impl Section {
    fn has_digits(&self) -> bool {
        self.symbols.contains(['0', '#', '?'])
    }

    fn add_literal(&mut self, letter: char) {
        if !self.has_digits() {
            self.prefix.push(letter);
        }
    }

    fn add_bracket(&mut self, content: &str) {
        use Ordering::{Equal, Greater, Less};
        let is_unit = |unit: char| content.chars().all(|letter| letter.to_ascii_lowercase() == unit);
        self.is_elapsed |= !content.is_empty() && "hmsชนท".chars().any(is_unit);
        let bound = content.trim_start_matches(['<', '=', '>']);
        let orders: &'static [Ordering] = match &content[..content.len() - bound.len()] {
            "<" => &[Less],
            "<=" => &[Less, Equal],
            "=" => &[Equal],
            ">=" => &[Greater, Equal],
            ">" => &[Greater],
            "<>" => &[Less, Greater],
            _ => return,
        };
        self.condition = bound.trim().parse().ok().map(|bound| Condition { orders, bound });
    }

    /// Returns the format, if it is a date, a time or a duration.
    fn temporal(&self) -> Option<NumberFormat> {
        let symbols = self.symbols.replace("am/pm", "h").replace("a/p", "h");
        let has = |parts: &[&str]| parts.iter().any(|part| symbols.contains(part));
        if self.is_elapsed {
            return Some(NumberFormat::Duration);
        }
        // Beside digits, single letters are a unit without its quotes, as in `0.00 USD`.
        let is_clear = has(&["yy", "dd", "h:m", "m:s", "ss.0", ":น", ":ท"]) || symbols.starts_with("s.0");
        if has(&["general", "standard", "g/", "@"]) || (self.has_digits() && !is_clear) {
            return None;
        }
        // Eras, Buddhist years and weekdays in Japanese have letters that words such as `Text` have too.
        let is_word = symbols.contains(|it: char| it.is_ascii_alphabetic() && !"abeghms".contains(it));
        let has_day = has(&["d", "y", "mmm", "ว", "ด", "ป"]) || (!is_word && has(&["e", "g", "bb", "aaa"]));
        match (has_day, has(&["h", "s", "ช", "น", "ท"])) {
            (false, true) => Some(NumberFormat::Time),
            _ => (has_day || has(&["m"])).then_some(NumberFormat::Date),
        }
    }

    fn padding(&self, implied: Option<Condition>) -> Padding {
        let whole = self.symbols.split('.').next().unwrap_or_default();
        // Percentages, exponents, fractions and thousands show other digits than those of the value.
        let is_scaled = self.symbols.trim_end().ends_with(',')
            || ["%", "e+", "e-", "/", ",."].iter().any(|sign| self.symbols.contains(sign));
        let is_prefix = self.has_digits() && self.prefix.bytes().all(|byte| byte == b'0');
        let digits = whole.chars().skip_while(|it| *it != '0').filter(|it| "0#".contains(*it)).count();
        Padding {
            condition: self.condition.or(implied),
            prefix: if is_prefix && !is_scaled { self.prefix.len() } else { 0 },
            digits: if is_scaled { 0 } else { digits },
        }
    }
}
