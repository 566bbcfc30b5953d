//! What all texts of a column have in common, so that advice on one of them suits the others.

use std::net::IpAddr;

use super::expected::Kind;
use super::rows::{Cell, Form};
use super::spelling::{
    CellKind, from_decimal_comma, from_typed_decimal_comma, is_null_word, plain_number, without_thousands,
};
use super::survey::Sample;

/// Number of different words for null that are kept. Further ones count as values.
const MAX_NULL_WORDS: usize = 8;

/// Number of digits that a float always keeps.
const EXACT_DIGITS: usize = 15;

/// A way to read a text that an option turns on.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reading {
    Integer,
    /// A number that no float rounds.
    Float,
    Decimal,
    DecimalComma,
    /// Decimal commas in a column whose type is known.
    TypedDecimalComma,
    Thousands,
    Address,
}

impl Reading {
    const ALL: [Self; 7] = [
        Self::Integer,
        Self::Float,
        Self::Decimal,
        Self::DecimalComma,
        Self::TypedDecimalComma,
        Self::Thousands,
        Self::Address,
    ];

    fn reads(self, text: &str) -> bool {
        match self {
            Self::Integer => matches!(CellKind::of(text), CellKind::Integer { .. }),
            Self::Float => {
                (Self::Decimal.reads(text) || Self::TypedDecimalComma.reads(text))
                    && text.bytes().filter(u8::is_ascii_digit).count() <= EXACT_DIGITS
            }
            Self::Decimal => CellKind::of(plain_number(text).as_deref().unwrap_or(text)).is_number(),
            Self::DecimalComma => from_decimal_comma(text).is_some(),
            Self::TypedDecimalComma => from_typed_decimal_comma(text).is_some(),
            Self::Thousands => without_thousands(text).is_some(),
            Self::Address => text.parse::<IpAddr>().is_ok(),
        }
    }
}

/// A word such as `NULL` that the options leave a text.
#[derive(Clone, Debug)]
pub(super) struct NullWord {
    pub(super) first: Sample,
    /// Whether a cell has it without quotes.
    pub(super) is_bare: bool,
    /// Whether a cell has it in quotes, by which many programs mark a real text.
    pub(super) is_quoted: bool,
}

/// The texts of a column: words for null, and values.
#[derive(Clone, Debug, Default)]
pub(super) struct Texts {
    pub(super) null_words: Vec<NullWord>,
    /// The first value.
    pub(super) value: Option<Sample>,
    has_other_values: bool,
    /// For each reading, whether it fails for a value.
    fails: [bool; Reading::ALL.len()],
}

impl Texts {
    /// A field of texts needs no other reading, so none is tried.
    pub(super) fn new(expected: Option<Kind>) -> Self {
        Self { fails: [expected == Some(Kind::Text); Reading::ALL.len()], ..Self::default() }
    }

    /// Whether adding a date, or a text that begins with a byte above the digits, would change nothing.
    #[inline]
    pub(super) fn covers(&self, text: &str) -> bool {
        let may_be_null = (text.len() <= 4 && text.starts_with(['N', 'n', '<', '?', '\\', '–']))
            || (text.len() == 6 && text.starts_with(['[', '<']));
        let is_settled = self.has_other_values && self.fails == [true; Reading::ALL.len()];
        (is_settled && !may_be_null) || self.value.as_ref().is_some_and(|value| value.text == text)
    }

    pub(super) fn add(&mut self, line: u64, cell: &Cell<'_>) {
        let (text, is_quoted) = (&*cell.text, cell.form == Form::Quoted);
        if is_null_word(text) {
            self.add_null_word(line, text, !is_quoted, is_quoted);
        } else {
            self.add_value(line, text);
        }
    }

    fn add_null_word(&mut self, line: u64, text: &str, is_bare: bool, is_quoted: bool) {
        if let Some(known) = self.null_words.iter_mut().find(|known| known.first.text == text) {
            known.is_bare |= is_bare;
            known.is_quoted |= is_quoted;
        } else if self.null_words.len() < MAX_NULL_WORDS {
            self.null_words.push(NullWord { first: Sample::new(line, text), is_bare, is_quoted });
        } else {
            self.add_value(line, text);
        }
    }

    fn add_value(&mut self, line: u64, text: &str) {
        let first = self.value.get_or_insert_with(|| Sample::new(line, text));
        self.has_other_values = self.has_other_values || first.text != text;
        for (fails, reading) in self.fails.iter_mut().zip(Reading::ALL) {
            *fails = *fails || !reading.reads(text);
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        for NullWord { first, is_bare, is_quoted } in later.null_words {
            self.add_null_word(first.line, &first.text, is_bare, is_quoted);
        }
        if let Some(value) = later.value {
            self.add_value(value.line, &value.text);
        }
        self.has_other_values |= later.has_other_values;
        for (fails, later) in self.fails.iter_mut().zip(later.fails) {
            *fails |= later;
        }
    }

    /// Whether a reading suits all values.
    pub(super) fn allow(&self, reading: Reading) -> bool {
        !self.fails[reading as usize]
    }

    /// Whether all texts may stand for null: the usual words, and one more without digits, such as `unknown`.
    pub(super) fn may_be_null(&self) -> bool {
        !self.has_other_values
            && self.value.as_ref().is_none_or(|value| !value.text.contains(char::is_numeric))
    }
}
