//! Reads the dates of a workbook that Excel has saved as "Strict Open XML".
//!
//! They are texts with the errors of binary arithmetic, such as `10:59:59.9999999999984025`. As numbers, they get the spelling of all other dates.

use chrono::{NaiveDate, NaiveTime, Timelike};

use super::format::NumberFormat;
use super::times::FIRST_OF_1904;

const DAY_SECONDS: f64 = 86_400.0;

/// The number of 1900-02-29, which only Excel knows.
const FALSE_LEAP_DAY: i64 = 60;

/// Returns the number of days and the meaning of a date, a time or a duration in ISO 8601. `None` if the date system has no such number.
pub(super) fn days(text: &str, is_1904: bool) -> Option<(f64, &'static NumberFormat)> {
    if let Some(length) = text.strip_prefix("PT") {
        return Some((duration(length)?, &NumberFormat::Duration));
    }
    if let Some(length) = text.strip_prefix("-PT") {
        return Some((-duration(length)?, &NumberFormat::Duration));
    }
    let (date, time) = match text.split_once('T') {
        Some((date, time)) => (date, part_of_day(time)?),
        None if text.contains(':') => return Some((part_of_day(text)?, &NumberFormat::Time)),
        None => (text, 0.0),
    };
    let day = (date.parse::<NaiveDate>().ok()? - NaiveDate::from_ymd_opt(1899, 12, 31)?).num_days();
    let day = u64::try_from(day + i64::from(day >= FALSE_LEAP_DAY)).ok()?;
    let day = day.checked_sub(if is_1904 { FIRST_OF_1904 } else { 0 })?;
    Some((day as f64 + time, &NumberFormat::Date))
}

fn part_of_day(text: &str) -> Option<f64> {
    let time = text.parse::<NaiveTime>().ok()?;
    Some((f64::from(time.num_seconds_from_midnight()) + f64::from(time.nanosecond()) / 1e9) / DAY_SECONDS)
}

/// Returns the days of `36H15M0.000S`.
fn duration(text: &str) -> Option<f64> {
    let (hours, rest) = text.split_once('H')?;
    let (minutes, seconds) = rest.strip_suffix('S')?.split_once('M')?;
    let number = |digits: &str| digits.parse::<f64>().ok();
    Some((number(hours)? * 3600.0 + number(minutes)? * 60.0 + number(seconds)?) / DAY_SECONDS)
}
