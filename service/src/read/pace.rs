//! How often the service looks for new versions, and takes them.

use std::time::Duration;

use hollowcast::internal::consumer::ConsumerSettings;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use crate::configuration::optional;

/// The table `[refresh]`. A time that is not set has the default of the library.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct RefreshTable {
    /// The time between two polls of the store.
    #[serde(deserialize_with = "interval")]
    pub poll: Option<Duration>,
    /// The time after which the log is read without an announcement.
    #[serde(deserialize_with = "interval")]
    pub poll_log: Option<Duration>,
    /// The shortest time between two new versions.
    #[serde(deserialize_with = "time")]
    pub pace: Option<Duration>,
    /// How long a dataset below a `/*` must be missing before it is retired.
    #[serde(deserialize_with = "interval")]
    pub retire_after: Option<Duration>,
    /// A copy of `ready.max_unconfirmed`. Without that limit, it does not matter why a mirror is unconfirmed.
    #[serde(skip)]
    pub(crate) max_unconfirmed: Option<Duration>,
}

impl RefreshTable {
    /// The longest time between two reads of the log.
    pub(crate) fn unprompted(&self) -> Duration {
        self.settings().poll_options().unwrap_or_default().unprompted
    }

    pub(super) fn settings(&self) -> ConsumerSettings {
        let Self { poll, poll_log, pace, .. } = *self;
        ConsumerSettings { poll, poll_log, pace, ..ConsumerSettings::default() }
    }
}

fn time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    Ok(optional::<humantime_serde::Serde<Duration>, D>(deserializer)?.map(|time| *time))
}

fn interval<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    match time(deserializer)? {
        Some(Duration::ZERO) => Err(D::Error::custom("expected a time above zero, such as 500ms")),
        time => Ok(time),
    }
}
