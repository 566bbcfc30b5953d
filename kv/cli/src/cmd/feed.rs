//! `feed` publishes the changes of a cluster as versions of a dataset.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use clap::builder::BoolishValueParser;
use hollowcast::internal::announce::flush;
use hollowcast_cli_common::bus;
use hollowcast_cli_common::time::positive_time;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::proto;
use hollowcast_kv_datasets::{FeedConfiguration, feed};
use hollowcast_runtime::configuration::Configuration;
use hollowcast_runtime::metrics::Metrics;
use hollowcast_runtime::{log, shutdown};
use serde_json::json;

use super::store::StoreOptions;
use crate::arguments::Common;
use crate::exit::{self, NotFound};
use crate::service::metrics;

/// Publish all changes as versions of a dataset (CDC)
///
/// Each namespace becomes a record type, and old versions are deleted. Start a second feed as a standby: it takes over when the first one ends or fails.
/// /metrics, /healthz and /readyz are for monitoring.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv feed ./data/shop
  hollowcast-kv feed s3://bucket/shop -n products -n flags --interval 50ms --bus nats://10.0.0.9
  hollowcast get ./data/shop checkout --type DefaultEntry

The file kv/datasets/feed.toml in the repository explains all keys of the configuration.")]
pub(crate) struct Feed {
    /// The dataset, which is created if it does not exist
    #[arg(value_name = "URL")]
    dataset: Option<String>,
    /// A namespace to publish; can be repeated [default: all, also future ones]
    #[arg(short, long = "namespace", value_name = "NAMESPACE", value_delimiter = ',')]
    namespaces: Vec<String>,
    /// The shortest time between two versions [default: 1s]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    interval: Option<Duration>,
    /// Message bus that announces versions to consumers at once: `nats://HOST[/BUCKET]` or `kafka://HOST[/TOPIC]`
    #[arg(long, env = "HOLLOWCAST_BUS", hide_env_values = true, value_name = "URL")]
    bus: Option<String>,
    /// The address of /metrics, /healthz and /readyz [default: 127.0.0.1:7402]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Replace this newest version although it has foreign records: those that did not come from these namespaces of this cluster
    #[arg(long, value_name = "VERSION")]
    replace_version: Option<u64>,
    /// Whether snapshots have packed rows, which need less memory. The dataset remembers this setting; a new one is
    /// packed
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    packed: Option<bool>,
    /// Only remove a feed that no longer runs from `status`; the dataset stays
    #[arg(long)]
    forget: bool,
    /// Only check the configuration
    #[arg(long, conflicts_with = "forget")]
    check: bool,
    #[command(flatten)]
    store: StoreOptions,
}

impl Feed {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let (forgets, is_check, configuration) = (self.forget, self.check, self.configuration()?);
        if forgets {
            return forget(configuration.open_dataset()?.url(), common).await;
        }
        common.start_log(&configuration.log)?;
        let bus = configuration.bus.as_deref().map(bus::open_url).transpose()?;
        let (channels, metrics) = (common.tls.channels()?, Metrics::new());
        if is_check {
            let dataset = configuration.open_dataset()?.url();
            return common.report(format!("feeds {dataset}"), json!({ "dataset": dataset }));
        }
        log::set_dataset(configuration.open_dataset()?.name());
        metrics::of_certificate(&metrics, &channels);
        let connect = async || common.connect_by(channels.clone()).await;
        feed(configuration, connect, bus.clone(), metrics, shutdown::on_signal()?).await?;
        if let Some(bus) = bus {
            flush(&*bus).await;
        }
        Ok(exit::DONE)
    }

    /// Reads the configuration, over which the command line prevails.
    fn configuration(self) -> Result<FeedConfiguration> {
        self.store.signing.apply();
        let mut file = FeedConfiguration::load(self.config.as_deref())?;
        self.store.state.apply();
        file.http.listen = self.listen.unwrap_or(file.http.listen);
        file.store.extend(self.store.options);
        Ok(FeedConfiguration {
            dataset: self.dataset.unwrap_or(file.dataset),
            namespaces: if self.namespaces.is_empty() { file.namespaces } else { self.namespaces },
            interval: self.interval.unwrap_or(file.interval),
            bus: self.bus.filter(|url| !url.is_empty()).or(file.bus),
            state_dir: self.store.state_dir.or(file.state_dir),
            replace_version: self.replace_version.unwrap_or(file.replace_version),
            packed_snapshots: self.packed.or(file.packed_snapshots),
            ..file
        })
    }
}

async fn forget(dataset: String, common: &Common) -> Result<u8> {
    let client = common.connect().await?;
    let feeds = &client.current_topology().await?.feeds;
    if !feeds.contains_key(&dataset) {
        return Err(NotFound(format!(
            "the cluster has no feed to {dataset}; its feeds are [{}]",
            listed(feeds.keys())
        ))
        .into());
    }
    client.put_feed(&proto::Feed { dataset: dataset.clone(), namespaces: Vec::new() }).await?;
    common.report(format!("forgot the feed to {dataset}"), json!({ "dataset": dataset }))
}
