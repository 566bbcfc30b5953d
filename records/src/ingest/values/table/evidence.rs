//! What the cells of a column show: their types, and the first cell of each sort that bears on how they are read.

use std::net::Ipv4Addr;

use hollowcast::internal::prelude::*;
use hollowcast::schema::infer::{Place, Shape};

use super::column::Column;
use super::dates::{Patterns, is_iso_date};
use super::stray_rows::Table;
use crate::ingest::rows::{
    Cell, CellKind, DigitCheck, Form, Kind, Mark, Reading, begins_like_date, is_clearly_text, is_code,
    is_dressed_number, is_error_cell, is_null_among_numbers, is_null_of_database, is_null_word, is_shortened,
    is_too_precise, may_be_grouped, without_apostrophe,
};

/// Number of characters that are kept of a cell, which is more than a message shows.
pub(super) const SAMPLE_LENGTH: usize = 48;

/// A column with more words than this is free text, unless they are all the same.
pub(super) const FEW_WORDS: u64 = 8;

/// A cell for a message.
#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) line: u64,
    pub(super) text: String,
}

impl Sample {
    #[cold]
    pub(super) fn new(line: u64, text: &str) -> Self {
        Self { line, text: text.chars().take(SAMPLE_LENGTH).collect() }
    }
}

/// A sort of cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sort {
    /// It does not have the expected kind.
    Misfit,
    /// A number only with a decimal point.
    Point,
    /// A number only with a decimal comma.
    Comma,
    /// A number that has another value with each mark, such as `1.340`.
    Either,
    /// Such a number in needless quotes, which is how `export` marks a decimal point.
    Marked,
    /// A number that has more than digits.
    Fraction,
    /// A number with a needless zero, such as `1.10`.
    Padded,
    /// A number whose digits a float would change.
    Rounded,
    /// A number such as `12E3`, which no program writes.
    Code,
    /// A number such as `4.00638E+12`.
    Shortened,
    /// A number such as `$19.99` or `19%`.
    Dressed,
    /// A text such as `N/A`, which is null among numbers.
    Null,
    /// Another text that may stand for null, such as `-`.
    Placeholder,
    /// `NULL` or `\N` without quotes.
    DatabaseNull,
    /// A text such as `#REF!`.
    Error,
    /// A date in another spelling than that of ISO 8601.
    Date,
    /// A date that has two readings.
    TwoDates,
    /// A date whose patterns do not fit the dates above it.
    OtherDate,
    /// A text that only begins like a date of ISO 8601.
    Timestamp,
    /// A cell with digits that does not even begin like such a date.
    Undated,
    /// A cell such as `'02134`, whose apostrophe may be the mark of an export for spreadsheets.
    Apostrophe,
    /// Such a cell in needless quotes, which is how that export writes it.
    QuotedApostrophe,
    /// A text that is none of these.
    Word,
}

/// The cells of a column.
#[derive(Clone, Debug, Default)]
pub(super) struct Seen {
    pub(super) shape: Shape,
    samples: [Option<Box<Sample>>; Sort::Word as usize + 1],
    /// The shortest cell of digits in a field of text.
    pub(super) shortest: Option<Sample>,
    /// The number of texts that are numbers in another spelling than the plain one.
    pub(super) spelled: u64,
    /// How many of those have only digits, but are texts in a sheet.
    pub(super) whole_texts: u64,
    /// A bit for the length of each number that has only digits and spaces, as identifiers have. Other numbers set bit 0.
    pub(super) spaced: u64,
    pub(super) dates: u64,
    /// The patterns that fit all dates which are not spelled as in ISO 8601.
    pub(super) patterns: Patterns,
    pub(super) has_iso_date: bool,
    pub(super) words: u64,
    /// Whether the words differ, or one is a code such as `007`.
    pub(super) has_other_words: bool,
    /// A bit for each number of decimals in a column of floats.
    pub(super) decimals: u64,
    /// Whether one more cell that is clearly text would only be counted.
    is_free_text: bool,
    digit_check: DigitCheck,
}

impl Seen {
    pub(super) fn new(digit_check: DigitCheck) -> Self {
        Self { digit_check, ..Self::default() }
    }

    /// Returns the first cell of a sort.
    pub(super) fn first(&self, sort: Sort) -> Option<&Sample> {
        self.samples[sort as usize].as_deref()
    }

    #[inline]
    fn keep(&mut self, sort: Sort, line: u64, text: &str) {
        self.samples[sort as usize].get_or_insert_with(|| Box::new(Sample::new(line, text)));
    }

    #[inline]
    pub(super) fn add(&mut self, table: Table<'_>, column: &Column, cell: &Cell<'_>, place: Place) {
        match cell.form {
            Form::Plain | Form::Quoted if self.counts(&cell.text) => {
                let Shape { text, no_integer, no_float, .. } = &mut self.shape;
                (text.count, no_integer.count, no_float.count) =
                    (text.count + 1, no_integer.count + 1, no_float.count + 1);
            }
            // Only a column of numbers has such cells, and each integer fits it.
            Form::Number(number) if number.decimals == 0 => {
                self.shape.observe_integer(number.has_minus && number.digits > 0, number.digits, place);
            }
            _ => self.inspect(table, column, cell, place),
        }
    }

    /// Counts a text that shows nothing new. Returns whether the cell is one.
    #[inline]
    fn counts(&mut self, text: &str) -> bool {
        if self.is_free_text {
            is_clearly_text(text) && !is_null_of_database(text) || begins_like_date(text)
        } else if self.has_iso_date && is_iso_date(text) {
            self.dates += 1;
            true
        } else {
            let is_same = self.words > 0
                && is_clearly_text(text)
                && self.first(Sort::Word).is_some_and(|it| it.text == text);
            self.words += u64::from(is_same);
            is_same
        }
    }

    fn inspect(&mut self, table: Table<'_>, column: &Column, cell: &Cell<'_>, place: Place) {
        let (text, line, expected) = (cell.value(), place.line, column.kind);
        let kind = match cell.form {
            Form::Text if !text.is_empty() => CellKind::Text,
            Form::Number(number) => CellKind::of_short(number),
            _ => CellKind::of(text),
        };
        let is_infinite = || matches!(text, "NaN" | "Infinity" | "-Infinity");
        let fits = match kind {
            CellKind::Null => return self.shape.observe_null(place),
            CellKind::Bool => {
                self.shape.observe_bool(place);
                expected == Some(Kind::Bool)
            }
            CellKind::Integer { negative, magnitude } => {
                self.shape.observe_integer(negative, magnitude, place);
                expected != Some(Kind::Bool)
            }
            CellKind::Float => {
                self.shape.observe_float(place);
                self.shape.observe_digits(text);
                self.add_float(table, expected, cell, line);
                expected.is_some_and(Kind::has_fractions)
            }
            CellKind::Text
                if expected.is_none()
                    && matches!(column.reading, Some(Reading::Numbers(_)))
                    && is_infinite() =>
            {
                return self.shape.observe_float(place);
            }
            CellKind::Text => {
                self.shape.observe_text(text, place);
                if expected.is_some() && without_apostrophe(text).is_some() {
                    self.keep(Sort::Apostrophe, line, text);
                    if table.is_exact(cell) && text.trim_end() == text {
                        self.keep(Sort::QuotedApostrophe, line, text);
                    }
                }
                let fits = expected.is_some_and(Kind::has_fractions) && is_infinite();
                if !fits {
                    self.add_text(table, expected, cell, line);
                }
                fits
            }
        };
        match expected {
            Some(Kind::Text) if !self.is_free_text || text.starts_with(|it: char| it.is_ascii_digit()) => {
                self.add_to_texts(text, line);
            }
            None | Some(Kind::Text | Kind::Unchecked | Kind::Date | Kind::Other) => {}
            Some(_) if fits => {}
            Some(_) => self.keep(Sort::Misfit, line, text),
        }
    }

    #[inline]
    fn add_float(&mut self, table: Table<'_>, expected: Option<Kind>, cell: &Cell<'_>, line: u64) {
        let text = &*cell.text;
        self.keep(Sort::Fraction, line, text);
        // The numbers of a sheet have no spelling.
        if self.first(Sort::Point).is_none() && !table.header.dialect.is_sheet {
            let sort = match may_be_grouped(text) {
                true if table.is_exact(cell) => Sort::Marked,
                true => Sort::Either,
                false => Sort::Point,
            };
            self.keep(sort, line, text);
        }
        if matches!(expected, None | Some(Kind::Float))
            && (is_too_precise(text) || self.digit_check.changes(text))
        {
            self.keep(Sort::Rounded, line, text);
        }
        self.add_decimals(text, line);
    }

    #[inline]
    fn add_decimals(&mut self, text: &str, line: u64) {
        let decimals = text.bytes().rev().take_while(u8::is_ascii_digit).count();
        if text[..text.len() - decimals].ends_with('.') {
            self.decimals |= 1 << decimals.min(63);
            if decimals > 1 && text.ends_with('0') {
                self.keep(Sort::Padded, line, text);
            }
        } else if is_shortened(text) {
            self.keep(Sort::Shortened, line, text);
        } else if is_code(text) {
            self.keep(Sort::Code, line, text);
        }
    }

    fn add_text(&mut self, table: Table<'_>, expected: Option<Kind>, cell: &Cell<'_>, line: u64) {
        let text = &*cell.text;
        let is_bare = cell.form != Form::Quoted || table.header.dialect.is_sheet;
        if is_error_cell(text) {
            self.keep(Sort::Error, line, text);
        } else if is_shortened(text) {
            self.keep(Sort::Shortened, line, text);
        // With escapes, null is already decoded, so what remains was meant as a text.
        } else if is_null_of_database(text) && is_bare && !table.header.dialect.has_escapes {
            self.keep(Sort::DatabaseNull, line, text);
        }
        if self.is_free_text {
            return;
        }
        if is_null_among_numbers(text) {
            self.keep(Sort::Null, line, text);
        } else if is_iso_date(if expected == Some(Kind::Date) { text.trim_ascii() } else { text }) {
            (self.dates, self.has_iso_date) = (self.dates + 1, true);
        } else if self.add_number(expected, cell, line) || self.add_date(text, line) {
        } else if is_null_word(text) || cell.is_blank() {
            self.keep(Sort::Placeholder, line, text);
        } else if is_dressed_number(text) {
            self.keep(Sort::Dressed, line, text);
        } else {
            self.keep(Sort::Word, line, text);
            self.words += 1;
            self.has_other_words |=
                text.contains(char::is_numeric) || self.first(Sort::Word).is_some_and(|it| it.text != text);
            let may_be_text = expected.is_none_or(|kind| !kind.is_number() && kind != Kind::Bool);
            self.is_free_text =
                may_be_text && self.has_other_words && self.words > FEW_WORDS && self.shape.no_integer.seen();
        }
    }

    /// Returns whether a text is a number in some spelling.
    fn add_number(&mut self, expected: Option<Kind>, cell: &Cell<'_>, line: u64) -> bool {
        let text = &*cell.text;
        let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || byte == b' ');
        // Telephone numbers, ordinals, addresses and codes of many digits are texts, unless a field says otherwise.
        let is_code = text.strip_prefix('+').is_some_and(is_digits)
            || text.ends_with('.')
            || text.parse::<Ipv4Addr>().is_ok()
            || is_digits(text) && !text.contains(' ') && !CellKind::of(text).is_number();
        if is_code && (is_digits(text) || !expected.is_some_and(Kind::is_number)) {
            return false;
        }
        match (Mark::Point.plain(text), Mark::Comma.plain(text)) {
            (None, None) => return false,
            (Some(_), None) => self.keep(Sort::Point, line, text),
            (None, Some(_)) => self.keep(Sort::Comma, line, text),
            (point, comma) if point != comma => self.keep(Sort::Either, line, text),
            _ => {}
        }
        if text.bytes().all(|byte| byte.is_ascii_digit()) {
            self.whole_texts += 1;
        } else if text.contains(|it: char| it.is_ascii_digit()) {
            self.keep(Sort::Fraction, line, text);
            self.add_decimals(text, line);
        }
        self.spaced |= if is_digits(text) && text.contains(' ') { 1 << text.len().min(63) } else { 1 };
        self.spelled += 1;
        true
    }

    /// Returns whether a text is a date in one of the usual patterns.
    fn add_date(&mut self, text: &str, line: u64) -> bool {
        // Most dates are like those above them, so the other patterns are rarely tried.
        let mut readings = [self.patterns, Patterns::default()].into_iter().map(|it| it.reading(text));
        let Some((patterns, differ)) = readings.find(|(patterns, _)| patterns.iter().next().is_some()) else {
            return false;
        };
        self.keep(Sort::Date, line, text);
        self.dates += 1;
        self.patterns.narrow(patterns);
        if self.patterns.iter().next().is_none() {
            self.keep(Sort::OtherDate, line, text);
        } else if differ {
            self.keep(Sort::TwoDates, line, text);
        }
        true
    }

    /// Notes what would be unusual in a field of text that has only digits, or only dates.
    fn add_to_texts(&mut self, text: &str, line: u64) {
        if self.shortest.as_ref().is_none_or(|it| text.len() < it.text.len())
            && text.bytes().all(|it| it.is_ascii_digit())
        {
            self.shortest = Some(Sample::new(line, text));
        }
        if begins_like_date(text) && text.len() > "2026-01-31".len() {
            self.keep(Sort::Timestamp, line, text);
        } else if self.first(Sort::Undated).is_none()
            && !is_iso_date(text)
            && text.contains(|it: char| it.is_ascii_digit())
        {
            self.keep(Sort::Undated, line, text);
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        let words = self.first(Sort::Word).zip(later.first(Sort::Word));
        self.has_other_words |=
            later.has_other_words || words.is_some_and(|(one, other)| one.text != other.text);
        self.patterns.narrow(later.patterns);
        if let Some(date) = later
            .first(Sort::OtherDate)
            .or(later.first(Sort::Date))
            .filter(|_| self.patterns.iter().next().is_none())
        {
            self.keep(Sort::OtherDate, date.line, &date.text);
        }
        for (first, later) in self.samples.iter_mut().zip(later.samples) {
            *first = first.take().or(later);
        }
        self.shortest =
            self.shortest.take().into_iter().chain(later.shortest).min_by_key(|cell| cell.text.len());
        self.shape.merge(later.shape);
        self.spelled += later.spelled;
        self.whole_texts += later.whole_texts;
        self.spaced |= later.spaced;
        self.dates += later.dates;
        self.has_iso_date |= later.has_iso_date;
        self.words += later.words;
        self.decimals |= later.decimals;
    }

    /// Returns the number of cells that are numbers in any spelling.
    pub(super) fn numbers(&self) -> u64 {
        self.shape.integer.count + self.shape.float.count + self.spelled
    }
}
