//! Reads and writes dates and times in the forms of ISO 8601 and SQL, in the proleptic Gregorian calendar.
//!
//! `chrono` has the calendar. Texts are read here, because its parser accepts leap seconds and refuses `24:00:00`.

use std::fmt::Write;

use arrayvec::ArrayString;
use chrono::{Datelike, NaiveDate};

use super::TimeUnit;

const SECOND: i64 = 1_000_000_000;
/// The length of a day in nanoseconds.
pub(super) const DAY: i64 = 86_400 * SECOND;
/// The days from 1 January -262143 to 31 December 262142, counted from 1970.
const CALENDAR: std::ops::RangeInclusive<i64> = -96_465_292..=95_026_236;
/// The number of 1 January 1970 among the days of `chrono`, which start with the year 1.
const FIRST_OF_1970: i64 = 719_163;
/// The days of 400 years, after which the calendar repeats.
const ERA: i64 = 146_097;

/// A date or time as text.
pub(crate) type Spelling = ArrayString<40>;

/// A date with a time of day.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    /// Since 1970.
    pub(super) days: i64,
    /// Since midnight.
    pub(super) nanoseconds: i64,
}

impl Moment {
    /// Returns the moment so many nanoseconds after 1970; `None` outside the calendar.
    pub(crate) fn at(nanoseconds: i128) -> Option<Self> {
        let days = i64::try_from(nanoseconds.div_euclid(DAY.into())).ok()?;
        let nanoseconds = (nanoseconds - i128::from(days) * i128::from(DAY)) as i64;
        CALENDAR.contains(&days).then_some(Self { days, nanoseconds })
    }

    /// Reads a date, which may go on with a time and an offset. Returns the moment, in UTC if there is an offset, and the offset in seconds.
    pub(crate) fn parse(text: &str) -> Option<(Self, Option<i64>)> {
        let mut rest = Rest(text.trim_ascii().as_bytes());
        let days = rest.date()?;
        let (time, offset) =
            if rest.take(b"Tt ").is_some() { (rest.time()?, rest.offset()) } else { (0, None) };
        let time = time - offset.unwrap_or(0) * SECOND;
        let moment = Self { days: days + time.div_euclid(DAY), nanoseconds: time.rem_euclid(DAY) };
        (rest.0.is_empty() && CALENDAR.contains(&moment.days)).then_some((moment, offset))
    }

    pub(crate) fn since_1970(self) -> i128 {
        i128::from(self.days) * i128::from(DAY) + i128::from(self.nanoseconds)
    }

    pub(super) fn date(self) -> Spelling {
        let date = NaiveDate::from_num_days_from_ce_opt((self.days + FIRST_OF_1970) as i32);
        let mut out = Spelling::new();
        write!(out, "{}", date.expect("a moment is within the calendar")).expect("a date fits");
        out
    }

    pub(crate) fn timestamp(self, is_utc: bool) -> Spelling {
        let mut out = self.date();
        out.push('T');
        out.push_str(&time_of_day(self.nanoseconds));
        out.push_str(if is_utc { "Z" } else { "" });
        out
    }
}

/// Reads a time of day up to `24:00:00`, in nanoseconds.
pub(super) fn parse_time(text: &str) -> Option<i64> {
    let mut rest = Rest(text.trim_ascii().as_bytes());
    rest.time().filter(|_| rest.0.is_empty())
}

/// Spells a time of day with 0, 3, 6 or 9 decimal places.
pub(super) fn time_of_day(nanoseconds: i64) -> Spelling {
    let (seconds, fraction, mut out) = (nanoseconds / SECOND, nanoseconds % SECOND, Spelling::new());
    push_digits(seconds / 3600, 2, &mut out);
    for part in [seconds / 60 % 60, seconds % 60] {
        out.push(':');
        push_digits(part, 2, &mut out);
    }
    if fraction > 0 {
        let unit = TimeUnit::of(fraction);
        out.push('.');
        push_digits(fraction / unit.nanoseconds(), 3 * unit as u32, &mut out);
    }
    out
}

/// Returns whether a text is the beginning of a timestamp up to its hour, such as `2026-03`.
pub(super) fn is_beginning(text: &str) -> bool {
    let fits = |(byte, form): (u8, u8)| if form == b'0' { byte.is_ascii_digit() } else { byte == form };
    [4, 7, 13].contains(&text.len()) && text.bytes().zip(*b"0000-00-00T00").all(fits)
}

/// Returns bytes in the order of time for a stored date or timestamp that begins with a sign.
pub(super) fn signed_sort_key(stored: &[u8]) -> Vec<u8> {
    let mut rest = Rest(stored);
    let Some(year) = rest.year() else { return b"!".to_vec() };
    // `-` is before the digits, and `:` after them.
    let year = if year < 0 { format!("-{:06}", 1_000_000 + year) } else { format!(":{year:06}") };
    [year.as_bytes(), rest.0].concat()
}

fn push_digits(mut number: i64, width: u32, out: &mut Spelling) {
    let mut digits = [0; 9];
    for digit in digits[..width as usize].iter_mut().rev() {
        (*digit, number) = (b'0' + (number % 10) as u8, number / 10);
    }
    digits[..width as usize].iter().for_each(|digit| out.push(char::from(*digit)));
}

/// The part of a text that is not read yet.
#[derive(Clone, Copy)]
struct Rest<'t>(&'t [u8]);

impl<'t> Rest<'t> {
    /// Reads one of these bytes.
    fn take(&mut self, any: &[u8]) -> Option<u8> {
        let (first, rest) = self.0.split_first().filter(|(first, _)| any.contains(first))?;
        self.0 = rest;
        Some(*first)
    }

    fn digits(&mut self, most: usize) -> &'t [u8] {
        let length = self.0.iter().take(most).take_while(|byte| byte.is_ascii_digit()).count();
        self.0.split_off(..length).unwrap_or_default()
    }

    /// Reads a number of `least` to `most` digits.
    fn number(&mut self, least: usize, most: usize) -> Option<i64> {
        Some(self.digits(most)).filter(|digits| digits.len() >= least).map(value)
    }

    fn below_60(&mut self) -> Option<i64> {
        self.number(2, 2).filter(|number| *number < 60)
    }

    fn year(&mut self) -> Option<i64> {
        let is_negative = self.take(b"+-") == Some(b'-');
        self.number(4, 6).map(|year| if is_negative { -year } else { year })
    }

    fn date(&mut self) -> Option<i64> {
        let year = self.year()?;
        let month = self.take(b"-").and(self.number(2, 2))?;
        let day = self.take(b"-").and(self.number(2, 2))?;
        // The year may be one that `chrono` lacks, if an offset brings the moment back into the calendar.
        let date = NaiveDate::from_ymd_opt(year.rem_euclid(400) as i32, month as u32, day as u32)?;
        Some(year.div_euclid(400) * ERA + i64::from(date.num_days_from_ce()) - FIRST_OF_1970)
    }

    fn time(&mut self) -> Option<i64> {
        let hours = self.number(1, 2)?;
        let mut time = (hours * 60 + self.take(b":").and(self.below_60())?) * 60 * SECOND;
        if self.take(b":").is_some() {
            time += self.below_60()? * SECOND;
            if self.take(b".,").is_some() {
                let places = Some(self.digits(9)).filter(|places| !places.is_empty())?;
                time += value(places) * 10_i64.pow(9 - places.len() as u32);
                while self.take(b"0").is_some() {}
            }
        }
        (time <= DAY).then_some(time)
    }

    /// Reads an offset from UTC in seconds. Reads nothing if there is no valid one.
    fn offset(&mut self) -> Option<i64> {
        let mut rest = Self(self.0.trim_ascii_start());
        let mut seconds = 0;
        if matches!(rest.0, b"Z" | b"z" | b"UTC") {
            rest.0 = &[];
        } else {
            let sign = if rest.take(b"+-")? == b'-' { -1 } else { 1 };
            seconds = sign * 3600 * rest.number(2, 2).filter(|hours| *hours < 24)?;
            for unit in [60, 1] {
                if !rest.0.is_empty() {
                    rest.take(b":");
                    seconds += sign * unit * rest.below_60()?;
                }
            }
        }
        *self = rest;
        Some(seconds)
    }
}

fn value(digits: &[u8]) -> i64 {
    digits.iter().fold(0, |number, digit| number * 10 + i64::from(digit - b'0'))
}
