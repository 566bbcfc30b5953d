//! The released configuration of the read service. Its structs cannot get more fields, so it is a layer over [`ServeSettings`].

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hollowcast::Part;
use hollowcast::announce::Bus;
use hollowcast::store::SETTING_PREFIX;
use humantime_serde::Serde;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio_util::sync::CancellationToken;

use super::settings::{HttpTable, ReadyTable, max_unconfirmed, ring};
use super::{AccessConfiguration, IndexesConfiguration, PartConfiguration, ServeSettings, answer_with};
use crate::configuration::{
    Configuration, ConfigurationError, GivenSettings, LogConfiguration, StateConfiguration, dataset_settings,
    optional,
};
use crate::http::{HttpConfiguration, Server};
use crate::metrics::Metrics;
use crate::read::{Datasets, Source};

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
    /// Options of the store. [`Configuration::load`] adds the trust file and the settings of the state directory.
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
    state: StateConfiguration,
    refresh: crate::read::RefreshTable,
    ready: ReadyAdditions,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct ReadyAdditions {
    all_datasets: bool,
}

impl Configuration for ServeConfiguration {
    const DEFAULTS: &'static str = ServeSettings::DEFAULTS;
    const OPENS_DATASETS: bool = true;

    /// Refuses the keys of [`AccessConfiguration`], because a service that ignored them would be open to all, and those of [`PartConfiguration`].
    fn load(file: Option<&Path>) -> Result<Self, ConfigurationError> {
        let settings = ServeSettings::load(file)?;
        if settings.http.access != AccessConfiguration::default() {
            let reason = "tokens_file, tls, hosts, access_log and operations_listen need a program that calls `load_with` and `serve_with`";
            return Err(ConfigurationError::new("http", reason));
        }
        if settings.part.count > 0 {
            let reason = "a partition needs a program that calls `load_with` and `serve_with`";
            return Err(ConfigurationError::new("part", reason));
        }
        Ok(Self::of(settings))
    }

    fn load_with<A: DeserializeOwned>(file: Option<&Path>) -> Result<(Self, A), ConfigurationError> {
        let given = GivenSettings::read::<Self>(file)?;
        Ok((Self::of(given.parse()?), given.parse()?))
    }
}

impl ServeConfiguration {
    /// Opens the places of all datasets. Reads nothing yet.
    ///
    /// # Errors
    /// There is none, a URL or an option of the store is wrong, the trust file is broken or lacks a dataset, or an index names another dataset.
    pub fn sources(&self) -> Result<Vec<Source>> {
        self.settings().sources()
    }

    fn of(mut settings: ServeSettings) -> Self {
        settings.indexes.dataset_settings = dataset_settings(&settings.store);
        Self {
            datasets: settings.datasets,
            bus: settings.bus,
            state_dir: settings.state_dir,
            ring: settings.ring,
            name: settings.name,
            exec: settings.exec,
            shutdown_timeout: settings.shutdown_timeout,
            store: settings.store,
            indexes: settings.indexes,
            http: settings.http.server,
            ready: ReadyConfiguration { max_unconfirmed: settings.ready.max_unconfirmed },
            log: settings.log,
        }
    }

    fn settings(&self) -> ServeSettings {
        self.clone().settings_with(ServeAdditions::default())
    }

    fn settings_with(mut self, additions: ServeAdditions) -> ServeSettings {
        self.store.append(&mut self.indexes.dataset_settings);
        additions.state.add_to(&mut self.store);
        ServeSettings {
            datasets: self.datasets,
            bus: self.bus,
            state_dir: self.state_dir,
            ring: self.ring,
            name: self.name,
            exec: self.exec,
            exec_timeout: additions.exec_timeout,
            shutdown_timeout: self.shutdown_timeout,
            store: self.store,
            refresh: additions.refresh,
            part: additions.part,
            indexes: self.indexes,
            http: HttpTable { server: self.http, access: additions.http },
            ready: ReadyTable {
                max_unconfirmed: self.ready.max_unconfirmed,
                all_datasets: additions.ready.all_datasets,
            },
            log: self.log,
        }
    }
}

impl PartConfiguration {
    /// Returns the part that the service holds; `None` if all types are whole.
    ///
    /// # Errors
    /// The number of parts is wrong, a part has no types or types have no part, a type names no followed dataset, or it has an index.
    pub fn check(&self, configuration: &ServeConfiguration) -> Result<Option<Part>> {
        ServeSettings { part: self.clone(), ..configuration.settings() }.held_part()
    }
}

/// Serves until the process is told to end.
///
/// # Errors
/// The configuration is wrong, or the address is in use. Everything else is repeated until it succeeds.
pub async fn serve(configuration: ServeConfiguration, bus: Option<Arc<dyn Bus>>) -> Result<()> {
    serve_with(configuration, ServeAdditions::default(), bus).await
}

/// Like [`serve`], with the settings that [`ServeConfiguration`] lacks.
///
/// # Errors
/// Those of [`serve`].
pub async fn serve_with(
    configuration: ServeConfiguration,
    additions: ServeAdditions,
    bus: Option<Arc<dyn Bus>>,
) -> Result<()> {
    configuration.settings_with(additions).serve(bus).await
}

/// Answers questions about `datasets` until `shutdown` is cancelled.
///
/// # Errors
/// The token cannot be read, or the configuration has a trust file and a dataset was opened without any.
pub async fn answer(
    server: Server,
    datasets: Datasets,
    configuration: &ServeConfiguration,
    metrics: &Metrics,
    shutdown: CancellationToken,
) -> Result<(), ConfigurationError> {
    let settings = configuration.settings();
    let has_trust = settings.store.get(&format!("{SETTING_PREFIX}trust")).is_some_and(|it| !it.is_empty());
    if has_trust && let Some(url) = datasets.source_without_trust().map(Source::url) {
        let reason =
            format!("{url} was opened without a trust file: open it with `ServeConfiguration::sources`");
        return Err(ConfigurationError::new("trust", reason));
    }
    answer_with(server, datasets, &settings, metrics, shutdown).await
}
