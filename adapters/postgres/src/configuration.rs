//! The table `[postgres]` of the configuration.

use std::time::Duration;

use hollowcast::internal::cache::{StateDirectoryOptions, StateSetting};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

/// A slot of an idle table may retain this much, so a lower limit would cause copies without end.
const LOWEST_LIMIT_BYTES: u64 = 64 << 20;

/// The table `[postgres]` of the configuration. `produce.toml` explains the keys.
// Without `Debug`, because the URL may contain a password.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PostgresConfiguration {
    /// The database, as a URL or a string of keywords of libpq.
    pub url: String,
    /// The publication whose tables are published.
    pub publication: String,
    /// The tables of the publication that are left out.
    #[serde(default)]
    pub exclude_tables: Vec<String>,
    /// The shortest time between two versions.
    #[serde(with = "humantime_serde")]
    pub interval: Duration,
    /// The time between two copies; none to copy only in doubt.
    #[serde(deserialize_with = "optional_time")]
    pub copy_every: Option<Duration>,
    /// The bytes of WAL beyond which the slot is dropped; none for no limit.
    #[serde(deserialize_with = "optional_limit")]
    pub max_retained_wal: Option<u64>,
}

fn optional_time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    use humantime_serde::re::humantime::parse_duration;

    let text = String::deserialize(deserializer)?;
    match (!text.is_empty()).then(|| parse_duration(&text)).transpose().map_err(D::Error::custom)? {
        Some(Duration::ZERO) => Err(D::Error::custom("expected a time above zero, or \"\" for never")),
        time => Ok(time),
    }
}

fn optional_limit<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let text = String::deserialize(deserializer)?;
    // Sizes are spelled like the budget of the state directory.
    let size = StateSetting::parse("budget", &text).map_err(D::Error::custom)?;
    match size.applied(StateDirectoryOptions::default()).budget_bytes {
        _ if text.is_empty() => Ok(None),
        ..LOWEST_LIMIT_BYTES => Err(D::Error::custom("expected at least 64MiB, or \"\" for no limit")),
        bytes => Ok(Some(bytes)),
    }
}
