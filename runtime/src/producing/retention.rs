//! Deletes old versions while the producer is active.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::identity::user_and_host;
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::RetentionChoice;
use hollowcast::internal::tasks;
use hollowcast::{Dataset, Result, Retention, RetentionPolicy};
use humantime_serde::Serde;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::metrics::ProducerMetrics;
use super::outage::Outage;
use crate::configuration::optional;

/// The table `[retention]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RetentionConfiguration {
    /// The number of versions to keep.
    pub versions: u64,
    /// The time for which versions are kept; none for what the dataset remembers, and at least `default_age`.
    #[serde(deserialize_with = "optional")]
    pub max_age: Option<Serde<Duration>>,
    /// The default period of this service; none for that of `hollowcast retain`.
    #[serde(skip)]
    pub default_age: Option<Duration>,
    /// The time between two deletions; none to keep everything.
    #[serde(deserialize_with = "pause")]
    pub every: Option<Serde<Duration>>,
}

fn pause<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Serde<Duration>>, D::Error> {
    match optional::<Serde<Duration>, D>(deserializer)? {
        Some(pause) if pause.is_zero() => {
            Err(D::Error::custom("expected a time above zero, or \"\" for never"))
        }
        pause => Ok(pause),
    }
}

/// Starts to delete old versions from time to time, until the returned handle is dropped. The next run finishes an interrupted one.
#[must_use]
pub fn begin(
    dataset: &Dataset,
    configuration: &RetentionConfiguration,
    metrics: &Arc<ProducerMetrics>,
) -> Option<AbortOnDropHandle<()>> {
    let every = configuration.every?.into_inner();
    let state = (dataset.clone(), configuration.clone(), Arc::clone(metrics), every);
    Some(tasks::spawn("retention", state, |(dataset, configuration, metrics, every)| {
        Box::pin(async move {
            let mut outage = Outage::new("deleting old versions", dataset);
            let mut retention = retention_of(dataset, configuration);
            loop {
                let pause = match run(&mut retention, metrics).await {
                    Ok(()) => {
                        outage.ends();
                        *every
                    }
                    Err(error) => outage.fails(&error),
                };
                sleep(pause).await;
            }
        })
    }))
}

/// Deletes old versions now, unless all are to be kept. A failure is logged.
pub async fn once(dataset: &Dataset, configuration: &RetentionConfiguration, metrics: &ProducerMetrics) {
    if configuration.every.is_some()
        && let Err(error) = run(&mut retention_of(dataset, configuration), metrics).await
    {
        tracing::warn!("deleting old versions fails: {error}");
    }
}

fn retention_of(dataset: &Dataset, configuration: &RetentionConfiguration) -> Retention {
    let default = RetentionChoice::default();
    let max_age = configuration.max_age.map(Serde::into_inner);
    let choice = RetentionChoice {
        versions: Some(configuration.versions)
            .filter(|versions| *versions != RetentionPolicy::default().versions),
        max_age,
        default_age: configuration.default_age.unwrap_or(default.default_age),
        is_unattended: true,
        ..default
    };
    Retention::with_choice(dataset, user_and_host(), choice)
}

/// Runs retention, and logs what it has done.
async fn run(retention: &mut Retention, metrics: &ProducerMetrics) -> Result<()> {
    let result = retention.run(&()).await;
    metrics.retained(&result);
    let report = result?;
    if !report.objects.is_empty() {
        tracing::info!("deleted {} objects, the oldest version is {}", report.objects.len(), report.oldest);
    }
    Ok(())
}
