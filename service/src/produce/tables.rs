//! The configuration as its file has it.
//!
//! Programs build [`ProducerConfiguration`] and [`Checks`] by their fields, so neither can get one for the rules in `[checks]`. The source holds them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use hollowcast_records::publication::{Checks, Rules};
use serde::Deserialize;

use super::configuration::SourceConfiguration;
use super::{MonitoringConfiguration, ProducerConfiguration, RetentionConfiguration};
use crate::configuration::{LogConfiguration, optional};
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
    store: BTreeMap<String, String>,
    source: SourceConfiguration,
    checks: ChecksTable,
    rollout: RolloutConfiguration,
    retention: RetentionConfiguration,
    http: MonitoringConfiguration,
    log: LogConfiguration,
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
        Self {
            dataset: tables.dataset,
            bus: tables.bus,
            state_dir: tables.state_dir,
            message: tables.message,
            shutdown_timeout: tables.shutdown_timeout,
            store: tables.store,
            source: SourceConfiguration { rules: tables.checks.rules, ..tables.source },
            checks: tables.checks.checks,
            rollout: tables.rollout,
            retention: tables.retention,
            http: tables.http,
            log: tables.log,
        }
    }
}
