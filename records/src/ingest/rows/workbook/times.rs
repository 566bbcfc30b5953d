//! Writes dates, times and durations, which a sheet has as numbers of days, as in ISO 8601.

use std::collections::HashSet;

use super::format::NumberFormat;

const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// The number of the day after 9999-12-31.
const END_OF_DAYS: u64 = 2_958_466;

/// Ten years. A larger number in the format of a time is a timestamp.
const LONGEST_DURATION_DAYS: u64 = 3653;

/// The number of 1904-01-01, which is day 0 of the other date system.
pub(super) const FIRST_OF_1904: u64 = 1462;

/// What is known about the dates of a sheet.
#[derive(Default)]
pub(super) struct Times {
    pub(super) is_1904: bool,
    /// The columns in which a date was written without a time.
    pub(super) with_dates: HashSet<u32>,
    /// The columns whose dates have a time of day.
    pub(super) with_times: HashSet<u32>,
}

impl Times {
    /// Returns `2026-03-04`, `2026-03-04T05:06:07`, `05:06:07` or `PT36H15M0S`; `None` for a number outside the calendar.
    pub(super) fn text(&mut self, days: f64, format: &NumberFormat, column: u32) -> Option<String> {
        let is_time = matches!(format, NumberFormat::Time | NumberFormat::DateOrTime);
        // Only the system of 1904 shows negative times.
        let is_negative_time = self.is_1904 && is_time && days < 0.0;
        if *format == NumberFormat::Duration || is_negative_time {
            return (days.abs() < (u64::MAX / DAY_MS) as f64).then(|| duration(days));
        }
        let (day, ms) = (milliseconds(days) / DAY_MS, milliseconds(days) % DAY_MS);
        let number = day + if self.is_1904 { FIRST_OF_1904 } else { 0 };
        if days < 0.0 || days.is_nan() || number >= END_OF_DAYS {
            return None;
        }
        let time = time(ms);
        if number == 0 || (day == 0 && is_time) {
            return Some(time);
        }
        if ms == 0 && !self.with_times.contains(&column) {
            self.with_dates.insert(column);
            return Some(date(number));
        }
        self.with_times.insert(column);
        Some(format!("{}T{time}", date(number)))
    }
}

/// Spells a time of a day or more: the end of the day, a duration such as a sum of hours, or the time of a timestamp. `None` for less.
pub(super) fn long_time(days: f64) -> Option<String> {
    let ms = milliseconds(days);
    match ms / DAY_MS {
        0 | END_OF_DAYS.. => None,
        _ if ms == DAY_MS => Some(time(ms)),
        1..LONGEST_DURATION_DAYS => Some(duration(days)),
        _ => Some(time(ms % DAY_MS)),
    }
}

fn time(ms: u64) -> String {
    format!("{:02}:{:02}:{:02}{}", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60, fraction(ms))
}

/// Returns the date of a day, where 1 is 1900-01-01. Excel takes 1900 for a leap year.
fn date(number: u64) -> String {
    let leap_days_before = |year: u64| (year - 1) / 4 - (year - 1) / 100 + (year - 1) / 400;
    let new_year = |year: u64| {
        1 + 365 * (year - 1900) + leap_days_before(year) - leap_days_before(1900) + u64::from(year > 1900)
    };
    let mut year = 1900 + (number - 1) / 366;
    while new_year(year + 1) <= number {
        year += 1;
    }
    let february = new_year(year + 1) - new_year(year) - (365 - 28);
    let (mut month, mut day) = (1, number - new_year(year) + 1);
    for length in [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30] {
        if day <= length {
            break;
        }
        (month, day) = (month + 1, day - length);
    }
    format!("{year:04}-{month:02}-{day:02}")
}

/// Returns `PT36H15M0S`.
fn duration(days: f64) -> String {
    let (sign, ms) = (if days < 0.0 { "-" } else { "" }, milliseconds(days.abs()));
    format!("{sign}PT{}H{}M{}{}S", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60, fraction(ms))
}

fn milliseconds(days: f64) -> u64 {
    (days * DAY_MS as f64).round() as u64
}

fn fraction(ms: u64) -> String {
    if ms.is_multiple_of(1000) { String::new() } else { format!(".{:03}", ms % 1000) }
}
