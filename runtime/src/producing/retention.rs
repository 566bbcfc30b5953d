//! Deletes old versions while the producer is active.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::identity::user_and_host;
use hollowcast::{Dataset, Result, Retention, RetentionPolicy, tasks};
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
    /// The time for which versions are kept.
    #[serde(with = "humantime_serde")]
    pub max_age: Duration,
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
            loop {
                let pause = match run(dataset, configuration, metrics).await {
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
#[doc(hidden)]
pub async fn once(dataset: &Dataset, configuration: &RetentionConfiguration, metrics: &ProducerMetrics) {
    if configuration.every.is_some()
        && let Err(error) = run(dataset, configuration, metrics).await
    {
        tracing::warn!("deleting old versions fails: {error}");
    }
}

async fn run(
    dataset: &Dataset,
    configuration: &RetentionConfiguration,
    metrics: &ProducerMetrics,
) -> Result<()> {
    let policy = RetentionPolicy { versions: configuration.versions, max_age: configuration.max_age };
    let result = Retention::new(dataset, user_and_host(), policy).run(&()).await;
    metrics.retained(&result);
    let report = result?;
    if !report.objects.is_empty() {
        tracing::info!("deleted {} objects, the oldest version is {}", report.objects.len(), report.oldest);
    }
    Ok(())
}
