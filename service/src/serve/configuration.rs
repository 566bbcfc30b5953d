//! The configuration of the read service.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hollowcast::rollout::check_ring_name;
use humantime_serde::Serde;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::{AccessConfiguration, IndexesConfiguration, PartConfiguration};
use crate::configuration::{
    Configuration, ConfigurationError, LogConfiguration, StateConfiguration, optional,
};
use crate::http::HttpConfiguration;

/// The configuration of the read service. `serve.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
pub struct ServeConfiguration {
    /// URLs of datasets, or of all below a place.
    pub datasets: Vec<String>,
    /// The URL of the message bus.
    #[serde(deserialize_with = "optional")]
    pub bus: Option<String>,
    /// The state directory; none for the default one.
    #[serde(deserialize_with = "optional")]
    pub state_dir: Option<PathBuf>,
    /// The ring; empty for none.
    #[serde(deserialize_with = "ring")]
    pub ring: String,
    /// The name in the fleet; empty for none.
    pub name: String,
    /// The command that runs after each refresh.
    #[serde(deserialize_with = "optional")]
    pub exec: Option<String>,
    /// The longest time in which requests can end.
    #[serde(with = "humantime_serde")]
    pub shutdown_timeout: Duration,
    /// Options of the store.
    pub store: BTreeMap<String, String>,
    /// Indexes for filters.
    pub indexes: IndexesConfiguration,
    /// The HTTP server.
    pub http: HttpConfiguration,
    /// Conditions of `/readyz`.
    pub ready: ReadyConfiguration,
    /// The log.
    pub log: LogConfiguration,
}

/// The table `[ready]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
pub struct ReadyConfiguration {
    /// The longest time since the store confirmed a version; none for any time.
    #[serde(deserialize_with = "max_unconfirmed")]
    pub max_unconfirmed: Option<Serde<Duration>>,
}

/// The settings for which [`ServeConfiguration`] has no field. [`Configuration::load_with`] reads both.
#[derive(Clone, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct ServeAdditions {
    /// The longest run of the command of `exec`; none for 5 minutes. It has a flag, and no key.
    #[serde(skip)]
    pub exec_timeout: Option<Duration>,
    /// Named tokens, TLS, hosts, the access log and the port for monitoring.
    pub http: AccessConfiguration,
    /// The part that is held of some types.
    pub part: PartConfiguration,
    pub(super) state: StateConfiguration,
    pub(super) ready: ReadyAdditions,
}

#[derive(Clone, Debug, Default, Deserialize)]
pub(super) struct ReadyAdditions {
    pub(super) all_datasets: bool,
}

/// The shortest limit. Consumers read the log every minute, so that all instances would leave service again and again with a shorter one.
const MIN_UNCONFIRMED: Duration = Duration::from_secs(120);

fn max_unconfirmed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Serde<Duration>>, D::Error> {
    match optional::<Serde<Duration>, D>(deserializer)? {
        Some(limit) if *limit < MIN_UNCONFIRMED => {
            Err(D::Error::custom("expected at least 2m, because the store is asked only every minute"))
        }
        limit => Ok(limit),
    }
}

fn ring<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let ring = String::deserialize(deserializer)?;
    check_ring_name(&ring).map(|()| ring).map_err(D::Error::custom)
}

impl Configuration for ServeConfiguration {
    const DEFAULTS: &'static str = include_str!("../../serve.toml");
    const OPENS_DATASETS: bool = true;

    /// Refuses the keys of [`AccessConfiguration`], because a service that ignored them would be open to all, and those of [`PartConfiguration`].
    fn load(file: Option<&Path>) -> Result<Self, ConfigurationError> {
        let (configuration, additions) = Self::load_with::<ServeAdditions>(file)?;
        if additions.http != AccessConfiguration::default() {
            let reason = "tokens_file, tls, hosts, access_log and operations_listen need a program that calls `load_with` and `serve_with`";
            return Err(ConfigurationError::new("http", reason));
        }
        if additions.part.count > 0 {
            let reason = "a part needs a program that calls `load_with` and `serve_with`";
            return Err(ConfigurationError::new("part", reason));
        }
        Ok(configuration)
    }
}
