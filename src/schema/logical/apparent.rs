//! Recognises times, numbers and addresses in fields of plain text, for errors and notes.

use std::collections::BTreeSet;
use std::net::IpAddr;

use chrono::{Datelike, NaiveDate, NaiveTime};

use super::time::{Moment, parse_time};
use crate::advice::command_line::quoted;

/// Common spellings of dates, besides that of ISO 8601.
const DATES: [&str; 17] = [
    "%d.%m.%Y",
    "%m/%d/%Y",
    "%d/%m/%Y",
    "%m-%d-%Y",
    "%d-%m-%Y",
    "%Y/%m/%d",
    "%Y.%m.%d",
    "%Y-%m-%d",
    "%d %b %Y",
    "%d %B %Y",
    "%d-%b-%Y",
    "%b %d, %Y",
    "%B %d, %Y",
    "%d.%m.%y",
    "%m/%d/%y",
    "%d/%m/%y",
    "%d-%b-%y",
];
const TIMES: [&str; 6] = ["%H:%M", "%H:%M:%S", "%H:%M:%S.%f", "%H:%M:%S %z", "%I:%M %p", "%I:%M:%S %p"];
/// No longer text is taken for a time, number or address.
const LONGEST_BYTES: usize = 64;

/// The type that the values of a text field seem to have.
#[derive(Clone, Debug)]
pub struct ApparentType {
    name: String,
    /// Whether all values fit it.
    fits_all: bool,
    /// The spelling with the day before the month, if that fits as many values.
    day_first: Option<String>,
}

impl ApparentType {
    /// Common spellings of dates, in the notation of `strftime`.
    pub const DATES: [&str; 17] = DATES;
    /// The number of records to take a sample from.
    pub const SAMPLED_RECORDS: usize = 1024;
    /// The number of values in a sample.
    const SAMPLED_VALUES: usize = 64;

    /// Returns the narrowest type that fits the most of the first texts, if it fits at least half of the distinct ones.
    pub fn of(texts: impl IntoIterator<Item = String>) -> Option<Self> {
        let texts = texts.into_iter().filter(|text| !text.is_empty());
        let sample: BTreeSet<_> = texts.take(Self::SAMPLED_VALUES).collect();
        let mut counts: Vec<(String, usize)> = Vec::new();
        for name in sample.iter().flat_map(|text| types_of(text.trim())) {
            match counts.iter_mut().find(|(known, _)| *known == name) {
                Some((_, count)) => *count += 1,
                None => counts.push((name, 1)),
            }
        }
        let most = counts.iter().map(|(_, count)| *count).max().filter(|most| 2 * most >= sample.len())?;
        let mut best = counts.into_iter().filter(|(_, count)| *count == most).map(|(name, _)| name);
        let name = best.next()?;
        let day_first = best.find(|other| name.contains("(%m") && other.contains("(%d"));
        Some(Self { name, fits_all: most == sample.len(), day_first })
    }

    /// Returns the type as `--column` takes it.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Tells whether all values are dates such as `2026-03-04`, whose letters have the order of time.
    #[must_use]
    pub fn is_iso_date(&self) -> bool {
        self.fits_all && self.name == "date"
    }

    /// Explains why a range over these columns is unreliable, and names the options that correct it.
    #[must_use]
    pub fn range_problem(&self, columns: &[String]) -> String {
        let (verb, pronoun) = if columns.len() == 1 { ("has", "it is") } else { ("have", "they are") };
        let options: Vec<_> = columns.iter().map(|column| option(column, &self.name)).collect();
        let other = self.day_first.as_ref().map(|name| format!(" (or {name} if the day comes first)"));
        let other = other.or_else(|| {
            (self.name == "decimal")
                .then(|| " (or bytes(utf8) for codes of one length, to keep leading zeros)".to_owned())
        });
        format!(
            "{} {verb} the type Text, so {pronoun} compared letter by letter, and 9 is above 10; publish with {}{}",
            columns.join(" and "),
            options.join(" "),
            other.unwrap_or_default()
        )
    }

    /// Explains that addresses in a column are taken for prefixes of texts. Returns `None` for other values.
    #[must_use]
    pub fn prefix_problem(&self, column: &str) -> Option<String> {
        matches!(self.name(), "ip" | "network").then(|| {
            format!(
                "{column} has the type Text, so its values are prefixes of strings, not networks; \
                 give the column the type network with {}",
                option(column, "network")
            )
        })
    }
}

/// Explains why a column of bytes that is stored as `Text` has no ranges, and names the options that correct it.
#[must_use]
pub fn base64_problem(column: &str) -> String {
    let option = option(column, "Data");
    let remedy = format!("publish all records with {option}, and with --drop-type for their type");
    format!("{column} is stored as base64, which lacks the order of its bytes; {remedy}")
}

/// Returns `--column` as a shell takes it.
fn option(column: &str, type_name: &str) -> String {
    format!("--column {}", quoted(&format!("{column}={type_name}")))
}

/// Returns the types that a text fits, the narrowest first.
fn types_of(text: &str) -> Vec<String> {
    let has_only = |signs: &[u8]| text.bytes().all(|byte| byte.is_ascii_digit() || signs.contains(&byte));
    let is_address = |text: &str| text.parse::<IpAddr>().is_ok();
    let names: &[&str] = match text {
        _ if text.len() > LONGEST_BYTES || !text.bytes().any(|byte| byte.is_ascii_digit()) => &[],
        // Fields of numbers refuse leading zeros.
        _ if text.len() > 1 && text.starts_with('0') && has_only(b"") => &["decimal"],
        _ if text.parse::<i64>().is_ok() => &["Int64", "Float64", "decimal"],
        _ if has_only(b"") => &["decimal"],
        _ if text.parse::<f64>().is_ok() || text.contains(',') && has_only(b"-,.") => &["Float64", "decimal"],
        _ if is_address(text) => &["ip", "network"],
        _ if text.split_once('/').is_some_and(|(address, _)| is_address(address)) => &["network"],
        _ if Moment::parse(text).is_some() && text.contains(':') => &["timestamp"],
        _ if Moment::parse(text).is_some() => &["date", "timestamp", "date(%Y-%m-%d)"],
        _ if has_only(b":") && text.matches(':').count() == 2 => match parse_time(text) {
            Some(_) => &["time", "duration(s)"],
            None => &["duration(s)"],
        },
        _ if has_only(b":.") && matches!(text.matches(':').count(), 1 | 2) => &["time"],
        _ => return patterns_of(text),
    };
    names.iter().map(|&name| name.to_owned()).collect()
}

/// Returns the types with a pattern that a date or time fits.
fn patterns_of(text: &str) -> Vec<String> {
    let time_of = |text: &str| TIMES.into_iter().find(|time| NaiveTime::parse_from_str(text, time).is_ok());
    let dates = DATES.into_iter().filter_map(|date| {
        let (_, rest) =
            NaiveDate::parse_and_remainder(text, date).ok().filter(|(day, _)| day.year() >= 1000)?;
        if rest.is_empty() {
            return Some(format!("date({date})"));
        }
        let time = rest.strip_prefix([' ', 'T'])?;
        Some(format!("timestamp({date}{}{})", rest.strip_suffix(time)?, time_of(time)?))
    });
    dates.chain(time_of(text).map(|time| format!("time({time})"))).collect()
}
