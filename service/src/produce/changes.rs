//! The producer service for a source that streams its changes.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use hollowcast::announce::Bus;
use hollowcast_runtime::bus_metric;
use hollowcast_runtime::feed::{ChangeSource, DEFAULT_SNAPSHOT_EVERY, Feed, Safeguards, SourceContext};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::ending::Shutdown;
use super::{ProducerConfiguration, rollouts, wording};
use crate::http::monitor;
use crate::metrics::Metrics;
use crate::rollout::RolloutMetrics;
use crate::shutdown;

/// Publishes the changes of a source until the process is told to end, with at least `interval` between two versions.
///
/// # Errors
/// The configuration cannot be used, or `source` fails. Later errors are logged and retried.
pub async fn produce_changes<S: ChangeSource>(
    configuration: ProducerConfiguration,
    bus: Option<Arc<dyn Bus>>,
    interval: Duration,
    source: impl FnOnce(&SourceContext) -> anyhow::Result<S>,
) -> anyhow::Result<()> {
    let context = configuration.source_context(shutdown::on_signal()?)?;
    let source = source(&context)?;
    let SourceContext { dataset, metrics, health, shutdown, .. } = context.clone();
    let ending = Shutdown::begin(shutdown.clone(), configuration.shutdown_timeout);
    // A source may block the thread of the feed.
    let _deadline = AbortOnDropHandle::new(tokio::spawn(async move { ending.exit_when_over().await }));
    let _bus = bus_metric::watch(&metrics, &dataset, bus.as_ref());
    let controller = rollouts::controller(&configuration.rollout, &dataset, bus.as_ref())?;
    let (rollout, operated, announcer) = (configuration.rollout, dataset.clone(), bus.clone());
    let set_policy = move || {
        let (rollout, operator) = (rollout.clone(), rollouts::operator(&operated, announcer.as_ref()));
        async move { rollout.set_policy(operator).await }.boxed()
    };
    let feed = Feed {
        dataset: dataset.clone(),
        interval,
        snapshot_every: configuration.snapshot_every.unwrap_or(DEFAULT_SNAPSHOT_EVERY),
        message: configuration.message,
        bus,
        state_dir: configuration.state_dir,
        retention: configuration.retention,
        safeguards: Some(Safeguards {
            context,
            checks: configuration.checks.usual,
            rules: configuration.checks.rules,
            wording: wording::settings,
            set_policy: Box::new(set_policy),
        }),
        health: Arc::clone(&health),
        shutdown,
    };
    let _answers = monitor(configuration.http.listen, &metrics, move || health.obstacles()).await?;
    let _rollouts = rollouts::begin(&dataset, controller, RolloutMetrics::new(&metrics, &dataset));
    Box::pin(feed.run(source)).await
}

impl ProducerConfiguration {
    /// Opens the dataset, and returns what a streaming source needs of this configuration.
    ///
    /// # Errors
    /// `Invalid` if the URL or the options of the store cannot be used.
    pub fn source_context(&self, shutdown: CancellationToken) -> hollowcast::Result<SourceContext> {
        let mut context = SourceContext::new(self.open_dataset()?, Metrics::new(), shutdown);
        context.type_name = self.source.type_name.clone();
        context.columns = self.source.columns.clone();
        context.fill = self.source.fills()?;
        context.references = self.source.references.clone();
        context.key = self.source.key.clone();
        context.allow_missing_fields = self.source.allow_missing.clone();
        context.include = self.source.include.clone();
        context.widen = self.source.widen;
        context.new_type = self.source.new_type;
        context.deltas = self.deltas;
        context.parts = self.parts;
        context.packed_snapshots = self.packed_snapshots;
        context.replace_version = self.source.replace_version;
        context.max_lag = self.source.max_lag;
        Ok(context)
    }
}
