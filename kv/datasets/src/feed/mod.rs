//! Publishes the changes of a cluster as versions of a dataset. The loop is [`Feed`], and the cluster is its source.

mod configuration;
mod metrics;
mod records;
mod source;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hollowcast::announce::Bus;
use hollowcast::internal::tasks;
use hollowcast_kv_client::Client;
use hollowcast_runtime::bus_metric;
use hollowcast_runtime::feed::{DEFAULT_SNAPSHOT_EVERY, Feed, Health};
use hollowcast_runtime::http::monitor;
use hollowcast_runtime::metrics::Metrics;
use hollowcast_runtime::producing::{Outage, RetentionConfiguration};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

pub use configuration::FeedConfiguration;
use metrics::FeedMetrics;
use source::ClusterSource;

/// The time between two requests for the topology.
const PROBE: Duration = Duration::from_secs(1);
/// The retention period if none is stated.
const DEFAULT_RETENTION: Duration = Duration::from_hours(6);

/// Feeds a dataset, or stands by for another feed, until `shutdown` is cancelled. `connect` is repeated until the cluster answers.
///
/// # Errors
/// The configuration cannot be used. Later errors are logged and retried.
pub async fn feed(
    configuration: FeedConfiguration,
    connect: impl AsyncFn() -> Result<Client>,
    bus: Option<Arc<dyn Bus>>,
    metrics: Metrics,
    shutdown: CancellationToken,
) -> Result<()> {
    let dataset = configuration.open_dataset()?;
    let health = Arc::new(Health::new(&metrics, &dataset));
    let counters = FeedMetrics::new(&metrics, Arc::clone(&health), &dataset);
    let _bus = bus_metric::watch(&metrics, &dataset, bus.as_ref());
    health.probed(Some("the cluster has not answered yet".to_owned()));
    let feed = Feed {
        dataset: dataset.clone(),
        interval: configuration.interval,
        snapshot_every: DEFAULT_SNAPSHOT_EVERY,
        message: String::new(),
        bus,
        state_dir: configuration.state_dir.clone(),
        retention: RetentionConfiguration {
            default_age: Some(DEFAULT_RETENTION),
            ..configuration.retention.clone()
        },
        safeguards: None,
        health: Arc::clone(&health),
        shutdown,
    };
    let _answers = monitor(configuration.http.listen, &metrics, move || health.obstacles()).await?;
    let Some(client) = feed.shutdown.run_until_cancelled(reach(&feed, connect)).await.transpose()? else {
        return Ok(());
    };
    let _probe =
        tasks::spawn("cluster probe", (client.clone(), Arc::clone(&feed.health)), |(client, health)| {
            Box::pin(probe(client, health))
        });
    Box::pin(feed.run(ClusterSource::new(client, configuration, dataset, counters))).await
}

/// Connects as soon as the cluster answers.
async fn reach(feed: &Feed, connect: impl AsyncFn() -> Result<Client>) -> Result<Client> {
    let mut outage = Outage::new("connecting to the cluster", &feed.dataset);
    loop {
        match connect().await {
            Err(error) if error.downcast_ref().is_some_and(hollowcast_kv_client::Error::is_transient) => {
                feed.rest(&mut outage, error).await;
            }
            connected => return connected,
        }
    }
}

/// Keeps the topology of the client up to date, and reports a cluster that does not answer. A watch would only wait for it.
async fn probe(client: &Client, health: &Health) {
    loop {
        health.probed(client.current_topology().await.err().map(|error| error.to_string()));
        sleep(PROBE).await;
    }
}
