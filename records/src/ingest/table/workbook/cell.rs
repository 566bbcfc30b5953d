//! Writes the value of a cell as CSV: text in quotes, numbers with all their digits, and dates and times as in ISO 8601.

use std::collections::HashSet;

use calamine::{DataRef, ExcelDateTime, ExcelDateTimeType};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// The number of the day after 9999-12-31.
const END_OF_DAYS: f64 = 2_958_466.0;

/// The largest integer below which a float holds every integer.
const EXACT: f64 = (1u64 << 53) as f64;

/// What is known about the dates of a sheet, which are numbers of days.
#[derive(Default)]
pub(super) struct Times {
    pub(super) is_1904: bool,
    /// The columns in which a date was written without a time.
    pub(super) with_dates: HashSet<u32>,
    /// The columns whose dates have a time of day.
    pub(super) with_times: HashSet<u32>,
}

/// Appends a value of `column`.
pub(super) fn write(value: &DataRef<'_>, column: u32, times: &mut Times, out: &mut Vec<u8>) {
    let text = match value {
        DataRef::Empty => return,
        DataRef::SharedString(text) => quoted(text),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => quoted(text),
        DataRef::Error(error) => quoted(&error.to_string()),
        DataRef::Bool(value) => value.to_string(),
        DataRef::Int(value) => value.to_string(),
        DataRef::Float(value) => number(*value),
        DataRef::DateTime(time) if time.is_duration() => duration(time.as_f64()),
        DataRef::DateTime(time) if (0.0..END_OF_DAYS).contains(&time.as_f64()) => {
            times.text(time.as_f64(), column)
        }
        DataRef::DateTime(no_date) => number(no_date.as_f64()),
    };
    out.extend_from_slice(text.as_bytes());
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

fn number(value: f64) -> String {
    if value.fract() == 0.0 && value.abs() <= EXACT {
        (value as i64).to_string()
    } else {
        format!("{value:?}")
    }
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

impl Times {
    /// Returns `2026-03-04`, `2026-03-04T05:06:07`, or `05:06:07` for a time without a day.
    fn text(&mut self, days: f64, column: u32) -> String {
        let (day, ms) = (milliseconds(days) / DAY_MS, milliseconds(days) % DAY_MS);
        let time =
            format!("{:02}:{:02}:{:02}{}", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60, fraction(ms));
        if day == 0 {
            return time;
        }
        let date = ExcelDateTime::new(day as f64, ExcelDateTimeType::DateTime, self.is_1904);
        let (year, month, day, ..) = date.to_ymd_hms_milli();
        let date = format!("{year:04}-{month:02}-{day:02}");
        if ms == 0 && !self.with_times.contains(&column) {
            self.with_dates.insert(column);
            return date;
        }
        self.with_times.insert(column);
        format!("{date}T{time}")
    }
}
