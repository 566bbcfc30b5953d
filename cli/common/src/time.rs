//! Times as values of flags.

use std::time::Duration;

/// Parses a time that is longer than zero.
pub fn positive_time(text: &str) -> Result<Duration, &'static str> {
    let time = humantime::parse_duration(text).ok().filter(|time| !time.is_zero());
    time.ok_or("expected a time above zero, such as 500ms, 10s or 5m")
}
