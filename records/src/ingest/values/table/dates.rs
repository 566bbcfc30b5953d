//! The usual spellings of dates.

use chrono::{Datelike, NaiveDate};
use hollowcast::internal::schema::ApparentType;

/// A set of the usual patterns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Patterns {
    /// A bit for each pattern that is not in the set, so that the default has all.
    excluded: u32,
}

impl Patterns {
    /// Returns those of the patterns that read a cell, and whether they give different dates.
    pub(super) fn reading(self, cell: &str) -> (Self, bool) {
        let (mut found, mut first, mut differ) = (Self { excluded: u32::MAX }, None, false);
        // Trying all patterns takes long, so codes and timestamps leave here.
        let numbers = cell.split(|it: char| !it.is_ascii_digit()).filter(|digits| !digits.is_empty());
        if !(6..=20).contains(&cell.len()) || !(2..=3).contains(&numbers.count()) {
            return (found, false);
        }
        for (at, pattern) in
            ApparentType::DATES.into_iter().enumerate().filter(|(at, _)| self.excluded & (1 << at) == 0)
        {
            if let Some(date) = read_date(cell, pattern) {
                found.excluded &= !(1 << at);
                differ |= *first.get_or_insert(date) != date;
            }
        }
        (found, differ)
    }

    /// Keeps the patterns that `other` has too.
    pub(super) fn narrow(&mut self, other: Self) {
        self.excluded |= other.excluded;
    }

    pub(super) fn iter(self) -> impl Iterator<Item = &'static str> {
        let all = ApparentType::DATES.into_iter().enumerate();
        all.filter(move |(at, _)| self.excluded & (1 << at) == 0).map(|(_, pattern)| pattern)
    }
}

/// Reads a date in one of the usual patterns.
pub(super) fn read_date(cell: &str, pattern: &str) -> Option<NaiveDate> {
    let is_possible = match pattern {
        // `1.2.10` and `2026.1.5` are versions.
        "%d.%m.%y" => cell.len() == 8,
        "%Y.%m.%d" => cell.len() == 10,
        _ => !pattern.ends_with("%y") || cell.bytes().rev().take(2).all(|byte| byte.is_ascii_digit()),
    };
    let date = NaiveDate::parse_from_str(cell, pattern).ok()?;
    // `%Y` would read 26 as a year of the first century.
    (is_possible && (1000..=9999).contains(&date.year())).then_some(date)
}

/// Whether a text has the form of `2026-01-31`.
#[inline]
pub(super) fn is_iso_date(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'..=b'9', _, _, b'0'..=b'9', b'-', _, _, b'-', _, b'0'..=b'9'])
}
