//! The settings of the read service.

use std::collections::BTreeMap;
use std::env;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use hollowcast::Part;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::check_ring_name;
use hollowcast::schema::TypeFilter;
use humantime_serde::Serde;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::{AccessConfiguration, IndexesConfiguration, PartConfiguration};
use crate::configuration::{Configuration, ConfigurationError, LogConfiguration, TOKEN_VARIABLE, optional};
use crate::http::HttpConfiguration;
use crate::read::{RefreshTable, Source};

/// All settings of the read service. `serve.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct ServeSettings {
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
    /// The longest run of that command; none for 5 minutes. It has a flag, and no key.
    #[serde(skip)]
    pub exec_timeout: Option<Duration>,
    /// The longest time in which requests can end.
    #[serde(with = "humantime_serde")]
    pub shutdown_timeout: Duration,
    /// Options of the store, with the settings for its datasets.
    pub store: BTreeMap<String, String>,
    /// The times between polls, and the pace.
    pub refresh: RefreshTable,
    /// The part that is held of some types.
    pub part: PartConfiguration,
    /// Indexes for filters.
    pub indexes: IndexesConfiguration,
    /// The HTTP server.
    pub http: HttpTable,
    /// Conditions of `/readyz`.
    pub(super) ready: ReadyTable,
    /// The log.
    pub log: LogConfiguration,
}

/// The table `[http]`.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct HttpTable {
    /// The address, the single token and the limits.
    #[serde(flatten)]
    pub server: HttpConfiguration,
    /// Named tokens, TLS, hosts, the access log and the port for monitoring.
    #[serde(flatten)]
    pub access: AccessConfiguration,
}

impl HttpTable {
    /// Checks that the address is loopback, that requests need a token, or that anonymous ones are allowed.
    ///
    /// # Errors
    /// The data would be open by accident. No file is read, because a pipe can be read only once.
    pub fn check_exposure(&self) -> Result<(), ConfigurationError> {
        let has_file = self.server.token_file.is_some() || self.access.tokens_file.is_some();
        self.access.require_choice(self.server.listen, has_file || env::var_os(TOKEN_VARIABLE).is_some())
    }
}

/// The table `[ready]`.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct ReadyTable {
    #[serde(deserialize_with = "max_unconfirmed")]
    pub(super) max_unconfirmed: Option<Serde<Duration>>,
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

impl Configuration for ServeSettings {
    const DEFAULTS: &'static str = include_str!("../../serve.toml");
    const OPENS_DATASETS: bool = true;
}

impl ServeSettings {
    /// Opens the places of all datasets. Reads nothing yet.
    ///
    /// # Errors
    /// There is none, a URL or an option of the store is wrong, the trust file is broken or lacks a dataset, or an index names another dataset.
    pub fn sources(&self) -> Result<Vec<Source>> {
        if self.datasets.is_empty() {
            let reason = "no dataset to follow: pass a URL, or set `datasets` in the configuration file or HOLLOWCAST_DATASETS";
            return Err(ConfigurationError::new("datasets", reason).into());
        }
        let shortest = self.refresh.unprompted().saturating_mul(2);
        if self.ready.max_unconfirmed.as_ref().is_some_and(|limit| **limit < shortest) {
            let shortest = humantime::format_duration(shortest);
            let reason = format!("expected at least {shortest}, twice the time between two reads of the log");
            return Err(ConfigurationError::new("ready.max_unconfirmed", reason).into());
        }
        let options: Vec<_> =
            self.store.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let sources = self.datasets.iter().map(|url| Source::open(url, &options));
        let sources = sources.collect::<hollowcast::Result<Vec<_>>>()?;
        self.indexes.check(&sources)?;
        sources.iter().try_for_each(Source::check_trust)?;
        Ok(sources)
    }

    /// Returns the part that the service holds; `None` if all types are whole.
    pub fn held_part(&self) -> Result<Option<Part>> {
        Ok(self.part.filters(&self.indexes, &self.sources()?)?.values().find_map(TypeFilter::part))
    }

    /// Tells whether the service packs its rows.
    pub fn packs_rows(&self) -> Result<bool> {
        Ok(self.sources()?.first().map_or(Ok(false), |source| source.store().packs_rows())?)
    }

    /// Returns the trust file that the datasets are checked against.
    pub fn trust_file(&self) -> Result<Option<PathBuf>> {
        Ok(self.sources()?.first().and_then(Source::trust_file))
    }
}
