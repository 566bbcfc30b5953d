//! The configuration of a feed.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use hollowcast::Dataset;
use hollowcast_kv_client::{Namespace, Selection, Topology};
use hollowcast_runtime::configuration::{
    Configuration, ConfigurationError, LogConfiguration, optional, optional_switch,
};
use hollowcast_runtime::http::MonitoringConfiguration;
use hollowcast_runtime::producing::RetentionConfiguration;
use serde::Deserialize;

/// The configuration of a feed. `feed.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
pub struct FeedConfiguration {
    /// The URL of the dataset.
    pub dataset: String,
    /// The namespaces to publish; empty for all.
    pub namespaces: Vec<String>,
    /// The shortest time between two versions.
    #[serde(with = "humantime_serde")]
    pub interval: Duration,
    /// The URL of the message bus.
    #[serde(deserialize_with = "optional")]
    pub bus: Option<String>,
    /// The state directory; none for the default one.
    #[serde(deserialize_with = "optional")]
    pub state_dir: Option<PathBuf>,
    /// A version that may be replaced whatever its origin is.
    pub replace_version: u64,
    /// Whether snapshots have packed rows. Without it, a dataset keeps its setting, and a new one is packed.
    #[serde(deserialize_with = "optional_switch")]
    pub packed_snapshots: Option<bool>,
    /// Options of the store.
    pub store: BTreeMap<String, String>,
    /// The deletion of old versions.
    pub retention: RetentionConfiguration,
    /// The HTTP server for monitoring.
    pub http: MonitoringConfiguration,
    /// The log.
    pub log: LogConfiguration,
}

impl Configuration for FeedConfiguration {
    const DEFAULTS: &'static str = include_str!("../../feed.toml");
    const PREFIX: &'static str = "HOLLOWCAST_KV";
    const OPENS_DATASETS: bool = true;
}

impl FeedConfiguration {
    /// Opens the dataset with the options for its store, and checks the trust file and the signing key.
    pub fn open_dataset(&self) -> anyhow::Result<Dataset> {
        if self.dataset.is_empty() {
            return Err(ConfigurationError::new(
                "dataset",
                "name the dataset to publish, such as s3://bucket/shop",
            )
            .into());
        }
        let options: Vec<_> = self.store.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let dataset = Dataset::open_with(&self.dataset, &options)?;
        dataset.signs()?;
        Ok(dataset)
    }

    pub(super) fn selection(&self) -> Selection {
        Selection { namespaces: self.namespaces.clone(), ..Selection::default() }
    }

    /// Returns the namespaces to publish, in the order of their names.
    pub(super) fn selected<'t>(&self, topology: &'t Topology) -> impl Iterator<Item = &'t Namespace> {
        topology
            .namespaces
            .values()
            .filter(|each| self.namespaces.is_empty() || self.namespaces.contains(&each.name))
    }
}
