//! The configuration as its file has it.
//!
//! Programs build [`ProducerConfiguration`] and [`Checks`] by their fields, so neither can get one for further keys, such as the rules in `[checks]`. The source holds them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use hollowcast::Part;
use hollowcast::format::MAX_LINKS;
use hollowcast::producer::Deltas;
use hollowcast_records::publication::{Checks, Rules};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::configuration::SourceConfiguration;
use super::{MonitoringConfiguration, ProducerConfiguration, RetentionConfiguration};
use crate::configuration::{LogConfiguration, dataset_settings, optional, optional_switch};
use crate::rollout::RolloutConfiguration;

#[derive(Deserialize)]
pub(super) struct Tables {
    dataset: String,
    #[serde(deserialize_with = "optional")]
    bus: Option<String>,
    #[serde(deserialize_with = "optional")]
    state_dir: Option<PathBuf>,
    message: String,
    #[serde(with = "humantime_serde")]
    shutdown_timeout: Duration,
    #[serde(deserialize_with = "snapshot_every")]
    snapshot_every: Option<u64>,
    #[serde(deserialize_with = "deltas")]
    deltas: Option<Deltas>,
    #[serde(deserialize_with = "parts")]
    parts: Option<u32>,
    #[serde(deserialize_with = "optional_switch")]
    packed_snapshots: Option<bool>,
    store: BTreeMap<String, String>,
    source: SourceConfiguration,
    postgres: StreamTable,
    kafka: StreamTable,
    checks: ChecksTable,
    rollout: RolloutConfiguration,
    retention: RetentionConfiguration,
    http: MonitoringConfiguration,
    log: LogConfiguration,
}

/// The table of a streaming source, which reads its other keys itself.
#[derive(Deserialize)]
struct StreamTable {
    url: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChecksTable {
    #[serde(flatten)]
    checks: Checks,
    #[serde(flatten)]
    rules: Rules,
}

impl From<Tables> for ProducerConfiguration {
    fn from(tables: Tables) -> Self {
        let streams = [("postgres", tables.postgres), ("kafka", tables.kafka)].into_iter();
        let streams = streams.filter(|(_, table)| !table.url.is_empty()).map(|(name, _)| name).collect();
        let (rules, snapshot_every) = (tables.checks.rules, tables.snapshot_every);
        let dataset_settings = dataset_settings(&tables.store);
        Self {
            dataset: tables.dataset,
            bus: tables.bus,
            state_dir: tables.state_dir,
            message: tables.message,
            shutdown_timeout: tables.shutdown_timeout,
            store: tables.store,
            source: SourceConfiguration {
                snapshot_every,
                deltas: tables.deltas,
                parts: tables.parts,
                packed_snapshots: tables.packed_snapshots,
                streams,
                rules,
                dataset_settings,
                ..tables.source
            },
            checks: tables.checks.checks,
            rollout: tables.rollout,
            retention: tables.retention,
            http: tables.http,
            log: tables.log,
        }
    }
}

fn snapshot_every<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    match u64::deserialize(deserializer)? {
        0 => Ok(None),
        versions if versions <= MAX_LINKS as u64 => Ok(Some(versions)),
        _ => Err(D::Error::custom(format!("expected at most {MAX_LINKS} versions"))),
    }
}

fn parts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    match u32::deserialize(deserializer)? {
        0 => Ok(None),
        count => Part::new(0, count).map(|_| Some(count)).map_err(D::Error::custom),
    }
}

fn deltas<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Deltas>, D::Error> {
    optional::<String, D>(deserializer)?.map(|text| text.parse().map_err(D::Error::custom)).transpose()
}
