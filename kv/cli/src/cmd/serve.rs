//! `serve` runs a node.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use anyhow::Result;
use clap::Args;
use hollowcast_kv_client::NodeId;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_node::{Node, Settings};
use hollowcast_runtime::configuration::Configuration;
use hollowcast_runtime::metrics::Metrics;
use hollowcast_runtime::output::print;
use hollowcast_runtime::shutdown;

use crate::arguments::Common;
use crate::exit;
use crate::service::{NodeConfiguration, metrics, monitor, storage_metrics};

/// Run a node
///
/// Without a configuration, it is a cluster of one node on this machine. SIGTERM starts a graceful shutdown, which first transfers
/// leadership to other nodes.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv serve
  hollowcast-kv serve --print-defaults > node.toml
  hollowcast-kv serve --config node.toml --node 2
  hollowcast-kv serve --config node.toml --address 10.0.0.4:7400 --join 10.0.0.1:7400

Each key of the configuration is also an environment variable: http.listen is HOLLOWCAST_KV_HTTP_LISTEN.")]
pub(crate) struct Serve {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The id of this node in the configuration
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(NodeId).range(1..))]
    node: Option<NodeId>,
    /// The address at which peers and clients reach this node [default: that of --node, or else --listen]
    #[arg(long)]
    address: Option<String>,
    /// Address and port of gRPC [default: 127.0.0.1:7400]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Address and port of /metrics, /healthz and /readyz [default: 127.0.0.1:7401]
    #[arg(long, value_name = "ADDRESS")]
    http_listen: Option<SocketAddr>,
    /// The data folder [default: hollowcast-kv-data]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Join the cluster of these nodes
    #[arg(long, value_name = "ADDRESS,…", value_delimiter = ',')]
    join: Option<Vec<String>>,
    /// Only validate the configuration and print a summary
    #[arg(long)]
    check: bool,
    /// Only print a configuration file that explains all keys
    #[arg(long, conflicts_with_all = ["config", "check"])]
    print_defaults: bool,
}

impl Serve {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        if self.print_defaults {
            print(NodeConfiguration::DEFAULTS.as_bytes())?;
            return Ok(exit::DONE);
        }
        let is_check = self.check;
        let configuration = self.configuration(common)?;
        common.start_log(&configuration.log)?;
        let settings = configuration.settings()?;
        match is_check {
            true => print(summary(&settings, configuration.http.listen).as_bytes())?,
            false => serve(settings, configuration.http.listen).await?,
        }
        Ok(exit::DONE)
    }

    /// Reads the configuration, over which the command line prevails.
    fn configuration(self, common: &Common) -> Result<NodeConfiguration> {
        let mut configuration = NodeConfiguration::load(self.config.as_deref())?;
        configuration.node = self.node.or(configuration.node);
        configuration.address = self.address.or(configuration.address);
        configuration.listen = self.listen.unwrap_or(configuration.listen);
        configuration.http.listen = self.http_listen.unwrap_or(configuration.http.listen);
        configuration.data = self.data.unwrap_or(configuration.data);
        configuration.join = self.join.unwrap_or(configuration.join);
        configuration.tls = common.tls.over(configuration.tls);
        Ok(configuration)
    }
}

async fn serve(mut settings: Settings, http: SocketAddr) -> Result<()> {
    let shutdown = shutdown::on_signal()?;
    let (metrics, started) = (Metrics::new(), Arc::new(OnceLock::new()));
    metrics::of_certificate(&metrics, &settings.channels);
    settings.tuning.timer = storage_metrics::timer(&metrics);
    let starting = || vec!["the node opens its data, or waits for its peers".to_owned()];
    let seen = Arc::clone(&started);
    let _monitor = monitor(http, &metrics, move || seen.get().map_or_else(starting, Node::obstacles)).await?;
    let node = tokio::select! {
        biased;
        () = shutdown.cancelled() => return Ok(()),
        node = Node::start(settings, shutdown.clone()) => node?,
    };
    let (measured, checked) = (node.clone(), node.clone());
    metrics::of_node(&metrics, move || measured.status(), move || checked.replica_health());
    let measured = node.clone();
    storage_metrics::of_storage(&metrics, move || measured.statistics());
    started.get_or_init(|| node).ended().await
}

/// Says in words what a configuration does.
fn summary(settings: &Settings, http: SocketAddr) -> String {
    let Settings { address, listen, data, nodes, shards, join, .. } = settings;
    let security = if settings.channels.tls().is_some() { "with mutual TLS" } else { "without TLS" };
    let first_start = match nodes.iter().find(|(_, each)| *each == address) {
        Some((id, _)) => {
            let nodes = nodes.iter().map(|(id, address)| format!("\n  node {id} at {address}"));
            let shards = shards.iter().map(|(id, nodes)| format!("\n  shard {id} on {}", listed(nodes)));
            format!("founds a cluster as node {id}:{}", nodes.chain(shards).collect::<String>())
        }
        None => format!("joins the cluster of {}", listed(join.iter().chain(nodes.values()))),
    };
    format!(
        "is reached at {address}\nlistens on {listen} {security}, and on http://{http} for monitoring\nkeeps its data in {}\nat the first start, {first_start}\n",
        data.display()
    )
}
