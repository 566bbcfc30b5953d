//! Numbers, sizes and times as people read them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use maud::{Html, html};

use crate::read::answers::Time;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Returns the number with commas between thousands.
pub(super) fn number(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (index, digit) in digits.char_indices() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Returns "1 record" or "2 records".
pub(super) fn count(amount: u64, noun: &str) -> String {
    format!("{} {noun}{}", number(amount), if amount == 1 { "" } else { "s" })
}

/// Returns a size in the largest binary unit that it reaches.
pub(super) fn bytes(bytes: u64) -> String {
    let mut size = bytes as f64;
    let mut units = ["B", "KiB", "MiB", "GiB", "TiB"].into_iter();
    let mut unit = units.next().expect("there are units");
    while size >= 1024.0 {
        let Some(larger) = units.next() else { break };
        (size, unit) = (size / 1024.0, larger);
    }
    if unit == "B" { format!("{bytes} B") } else { format!("{size:.1} {unit}") }
}

/// How long a name of a unit is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Units {
    /// "5 h", for tables.
    Short,
    /// "5 hours", for sentences.
    Long,
}

/// The time of a page. All ages of the page are relative to it.
#[derive(Clone, Copy)]
pub(super) struct Clock(pub(super) SystemTime);

impl Clock {
    pub(super) fn now() -> Self {
        Self(SystemTime::now())
    }

    /// Shows the age of `time`, which ticks in the browser.
    pub(super) fn age(self, time: Time, units: Units) -> Html {
        let age = duration(self.0.duration_since(time.0).unwrap_or_default(), units);
        let is_long = units == Units::Long;
        html! { time datetime=(rfc3339(time)) data-age=(if is_long { "long" } else { "short" }) { (age) } }
    }

    /// Shows day and time in UTC, such as "Today 02:10" or "15 Dec 17:15".
    pub(super) fn date(self, time: Time) -> Html {
        html! { time datetime=(rfc3339(time)) { (self.day(time)) " " (&rfc3339(time)[11..16]) } }
    }

    /// Shows day and time within a sentence, such as "today at 02:10" or "on 15 Dec at 17:15".
    pub(super) fn date_in_sentence(self, time: Time) -> Html {
        let day = match self.day(time) {
            day if day.starts_with(|first: char| first.is_ascii_digit()) => format!("on {day}"),
            day => day.to_lowercase(),
        };
        html! { time datetime=(rfc3339(time)) { (day) " at " (&rfc3339(time)[11..16]) } }
    }

    fn day(self, time: Time) -> String {
        let day_number =
            |time: SystemTime| time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs() / (24 * 60 * 60);
        match day_number(self.0).checked_sub(day_number(time.0)) {
            Some(0) => return "Today".to_owned(),
            Some(1) => return "Yesterday".to_owned(),
            _ => {}
        }
        let text = rfc3339(time);
        let month = text[5..7].parse::<usize>().map_or("", |month| MONTHS[month - 1]);
        let day = text[8..10].trim_start_matches('0');
        match text[..4] == rfc3339(Time(self.0))[..4] {
            true => format!("{day} {month}"),
            false => format!("{day} {month} {}", &text[..4]),
        }
    }
}

fn rfc3339(time: Time) -> String {
    humantime::format_rfc3339_seconds(time.0).to_string()
}

/// Returns a duration in one unit, rounded down. `assets/page.js` does the same.
pub(super) fn duration(duration: Duration, units: Units) -> String {
    const MINUTE: u64 = 60;
    const HOUR: u64 = 60 * MINUTE;
    const DAY: u64 = 24 * HOUR;
    let seconds = duration.as_secs();
    // A unit begins at two, so that "119 min" does not become "1 h".
    let (size, short, long) = match seconds {
        0..120 => (1, "s", "second"),
        120..7_200 => (MINUTE, "min", "minute"),
        7_200..172_800 => (HOUR, "h", "hour"),
        172_800..5_184_000 => (DAY, "days", "day"),
        5_184_000..63_072_000 => (30 * DAY, "months", "month"),
        _ => (365 * DAY, "years", "year"),
    };
    match units {
        Units::Short => format!("{} {short}", seconds / size),
        Units::Long => count(seconds / size, long),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Time {
        Time(humantime::parse_rfc3339(text).unwrap())
    }

    #[test]
    fn numbers_and_sizes() {
        assert_eq!(
            [0, 999, 1_000, 28_298, 1_234_567].map(number),
            ["0", "999", "1,000", "28,298", "1,234,567"]
        );
        let sizes = [1_010, 1_024, 3 * 1_024 * 1_024 + 943_719, 5 << 40, 5 << 50].map(bytes);
        assert_eq!(sizes, ["1010 B", "1.0 KiB", "3.9 MiB", "5.0 TiB", "5120.0 TiB"]);
        assert_eq!([1, 2].map(|amount| count(amount, "record")), ["1 record", "2 records"]);
    }

    #[test]
    fn durations_have_one_unit() {
        let short = |seconds| duration(Duration::from_secs(seconds), Units::Short);
        assert_eq!([0, 119, 120, 7_199, 7_200].map(short), ["0 s", "119 s", "2 min", "119 min", "2 h"]);
        assert_eq!([172_800, 55_000_000, 63_072_000].map(short), ["2 days", "21 months", "2 years"]);
        assert_eq!(duration(Duration::from_secs(1), Units::Long), "1 second");
        assert_eq!(duration(Duration::from_secs(5 * 3_600 + 3_599), Units::Long), "5 hours");
    }

    #[test]
    fn days_are_named_relative_to_the_page() {
        let clock = Clock(time("2026-12-17T07:30:00Z").0);
        let day = |text| clock.day(time(text));
        assert_eq!(day("2026-12-17T00:00:00Z"), "Today");
        assert_eq!(day("2026-12-16T23:59:59Z"), "Yesterday");
        assert_eq!(day("2026-12-05T02:10:00Z"), "5 Dec");
        assert_eq!(day("2025-03-17T09:30:00Z"), "17 Mar 2025");
        // The clock of a producer can be ahead.
        assert_eq!(day("2026-12-18T00:00:00Z"), "18 Dec");
        let shown = clock.date_in_sentence(time("2026-12-05T02:10:09Z")).into_string();
        assert_eq!(shown, r#"<time datetime="2026-12-05T02:10:09Z">on 5 Dec at 02:10</time>"#);
    }
}
