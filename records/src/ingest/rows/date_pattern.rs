//! Reads dates and times in a spelling that the user states, such as `%d %B %Y`.

use chrono::format::{Fixed, Item, Numeric, Parsed, StrftimeItems};
use chrono::{Datelike, NaiveDateTime, NaiveTime, TimeDelta};
use hollowcast::schema::{Logical, TimeUnit};

use crate::ingest::bytes::{Fault, shown};

/// The spelling of a date, a time or a timestamp, in the notation of `strftime`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DatePattern {
    /// As the user has written it.
    pub(crate) written: String,
    /// As `chrono` needs it.
    pattern: String,
    pub(crate) label: Logical,
}

impl DatePattern {
    /// Reads a type such as `date(%d %B %Y)`. Returns `None` for a type without a pattern.
    pub(crate) fn of_type(name: &str) -> Option<Result<Self, String>> {
        let (kind, written) = name.strip_suffix(')')?.split_once('(').filter(|(_, it)| it.contains('%'))?;
        let pattern = Self::new(&kind.to_ascii_lowercase(), written);
        Some(pattern.map_err(|expected| format!("expected {expected}; found {name}")))
    }

    fn new(kind: &str, written: &str) -> Result<Self, &'static str> {
        // As in Python, `.%f` is a fraction of a second, and `%z` may be `Z`.
        let pattern = written.replace(".%f", "%.f").replace("%:z", "%#z").replace("%z", "%#z");
        let items: Vec<_> = StrftimeItems::new(&pattern).collect();
        let has = |parts: &[Numeric]| {
            items.iter().any(|it| matches!(it, Item::Numeric(part, _) if parts.contains(part)))
        };
        if items.contains(&Item::Error)
            || items.contains(&Item::Fixed(Fixed::TimezoneName))
            || has(&[Numeric::Nanosecond])
        {
            return Err("a pattern of parts such as %Y, %m, %B, %d, %H, %M, %S, .%f and %z");
        }
        let halves = [Item::Fixed(Fixed::UpperAmPm), Item::Fixed(Fixed::LowerAmPm)];
        if has(&[Numeric::Hour12]) && !items.iter().any(|it| halves.contains(it)) {
            return Err("a pattern with %p for AM or PM beside %I, or with %H");
        }
        let is_count = has(&[Numeric::Timestamp]);
        let has_year = is_count || has(&[Numeric::Year, Numeric::YearMod100, Numeric::IsoYear]);
        let has_zone = is_count || pattern.contains("%#z");
        let unit = if pattern.contains("9f") { TimeUnit::Nanosecond } else { TimeUnit::Microsecond };
        let label = match kind {
            "date" | "timestamp" if !has_year => return Err("a pattern with a year, such as %d.%m.%Y"),
            "time" if has_year || has_zone => {
                return Err("a pattern without a year and a zone, or the type timestamp");
            }
            "date" => Logical::Date,
            "time" => Logical::Time(unit),
            "timestamp" => Logical::Timestamp { unit, zone: has_zone.then(|| "UTC".into()) },
            _ => return Err("date, time or timestamp before a pattern"),
        };
        Ok(Self { written: written.to_owned(), pattern, label })
    }

    /// Returns a value in the spelling of ISO 8601.
    pub(crate) fn plain(&self, text: &str) -> Result<String, Fault> {
        self.read(text.trim()).ok_or_else(|| {
            let kind = match self.label {
                Logical::Date => "date, without a time of day,",
                Logical::Time(_) => "time",
                _ => "timestamp",
            };
            Fault::value(format!("a valid {kind} in the spelling {}", self.written), shown(text))
        })
    }

    fn read(&self, text: &str) -> Option<String> {
        let mut parts = Parsed::new();
        chrono::format::parse(&mut parts, text, StrftimeItems::new(&self.pattern)).ok()?;
        // Each setter fails if the text has another value.
        if parts.timestamp().is_none() {
            if parts.hour_mod_12().is_none() && !matches!(self.label, Logical::Time(_)) {
                let _ = parts.set_hour(0);
            }
            let _ = parts.set_minute(0);
            if parts.month().is_some() {
                let _ = parts.set_day(1);
            }
        }
        if matches!(self.label, Logical::Time(_)) {
            return Some(parts.to_naive_time().ok()?.to_string());
        }
        let local: NaiveDateTime = parts.to_naive_datetime_with_offset(parts.offset().unwrap_or(0)).ok()?;
        // `%Y` would read 26 as a year of the first century.
        if local.year() < 1000 && !text.contains(&format!("{:04}", local.year())) {
            return None;
        }
        // `%s` would read milliseconds as a time in the far future.
        if local.year() > 9999 {
            return None;
        }
        match &self.label {
            Logical::Timestamp { zone: Some(_), .. } => {
                let utc = local.checked_sub_signed(TimeDelta::seconds(parts.offset().unwrap_or(0).into()))?;
                Some(format!("{utc}Z"))
            }
            Logical::Timestamp { .. } => Some(local.to_string()),
            _ => (local.time() == NaiveTime::MIN).then(|| local.date().to_string()),
        }
    }
}
