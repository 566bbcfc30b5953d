//! Deletes old versions while the producer is active.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::identity::user_and_host;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks;
use hollowcast::{Dataset, Result, Retention, RetentionPolicy};
use humantime_serde::Serde;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use super::metrics::ProducerMetrics;
use super::outage::Outage;
use crate::configuration::optional;
use crate::status::short_history_text;

/// The shortest time between two warnings of a short history.
const WARNING_INTERVAL: Duration = Duration::from_secs(3600);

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
            let mut cleaner = Cleaner::new(dataset, configuration);
            loop {
                let pause = match cleaner.run(metrics).await {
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
        && let Err(error) = Cleaner::new(dataset, configuration).run(metrics).await
    {
        tracing::warn!("deleting old versions fails: {error}");
    }
}

/// Runs retention, and logs what it has done.
struct Cleaner {
    retention: Retention,
    max_age: Duration,
    /// When the length of the history was last found too short.
    warned_at: Option<Instant>,
}

impl Cleaner {
    fn new(dataset: &Dataset, configuration: &RetentionConfiguration) -> Self {
        let RetentionConfiguration { versions, max_age, .. } = *configuration;
        let retention = Retention::new(dataset, user_and_host(), RetentionPolicy { versions, max_age });
        Self { retention, max_age, warned_at: None }
    }

    async fn run(&mut self, metrics: &ProducerMetrics) -> Result<()> {
        let result = self.retention.run(&()).await;
        metrics.retained(&result);
        let report = result?;
        if !report.objects.is_empty() {
            tracing::info!(
                "deleted {} objects, the oldest version is {}",
                report.objects.len(),
                report.oldest
            );
        }
        if self.warned_at.is_some_and(|at| at.elapsed() < WARNING_INTERVAL) {
            return Ok(());
        }
        match self.retention.short_history().await {
            Ok(None) => {}
            Ok(Some(history)) => {
                tracing::warn!("{}", short_history_text(history, "retention.max_age", self.max_age));
                self.warned_at = Some(Instant::now());
            }
            Err(error) => tracing::warn!("the length of the history cannot be checked: {error}"),
        }
        Ok(())
    }
}
