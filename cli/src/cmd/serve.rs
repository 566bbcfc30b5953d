//! `serve` answers reads over HTTP.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::Part;
use hollowcast::error::without_secrets;
use hollowcast_service::configuration::Configuration;
use hollowcast_service::serve::{AccessConfiguration, ServeSettings};

use crate::arguments::{Common, PackedFlag, positive_time, ring_name};
use crate::exit::{self, Usage};
use crate::output::print;
use crate::{bus, log};

/// Serve datasets over HTTP, with a JSON API and a web UI
///
/// Follows the datasets and answers from memory, even while the store is down. /api/openapi.json describes the API;
/// /metrics, /healthz and /readyz are for monitoring. SIGTERM starts a graceful shutdown, which waits for in-flight
/// requests.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast serve ./data/airports
  hollowcast serve 's3://my-bucket/data/*' --bus nats://nats.internal
  hollowcast serve ./data/flags --exec 'systemctl reload gateway'
  hollowcast serve ./data/flags --ring canary
  hollowcast serve ./data/shop --packed
  hollowcast serve ./data/shop --part 3/16 --partial-type Product
  hollowcast serve ./data/flags --tokens-file tokens.toml --access-log -
  hollowcast serve ./data/flags --tls-certificate tls.crt --tls-key tls.key
  hollowcast serve --config serve.toml --check
  curl http://127.0.0.1:8080/api/airports/Airport/EDDF

The file service/serve.toml in the repository explains all keys of the configuration. Each key is also an environment variable: http.listen is HOLLOWCAST_HTTP_LISTEN.")]
pub(crate) struct Serve {
    /// Datasets; a URL that ends in /* means all datasets under it, including datasets that are created later
    #[arg(value_name = "URL")]
    datasets: Vec<String>,
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Address and port; beyond loopback, the service needs a token or --allow-anonymous [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Follow the versions of this ring, such as canary
    #[arg(long, value_parser = ring_name)]
    ring: Option<String>,
    /// Report under this name to `fleet` and to rollouts; "" for no reports [default: serve]
    #[arg(long)]
    name: Option<String>,
    /// Polling interval for the store [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    poll: Option<Duration>,
    /// Minimum refresh interval; it does not delay pins, rollbacks, aborted rollouts or waits for a position [default:
    /// none]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    pace: Option<Duration>,
    /// Shell command that runs after each refresh; it gets `HOLLOWCAST_DATASET`, `HOLLOWCAST_VERSION` and `HOLLOWCAST_PREVIOUS_VERSION`, and is retried until it succeeds
    #[arg(long, value_name = "CMD")]
    exec: Option<String>,
    /// Timeout for the --exec command, which is then retried [default: 5m]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    exec_timeout: Option<Duration>,
    /// Load only this partition (shard) of the partial types, such as 3/16, counted from 0; keys of other partitions get status 421. The dataset must be published with
    /// --parts
    #[arg(long, value_name = "INDEX/COUNT")]
    part: Option<Part>,
    /// A type to partition with --part; write DATASET/TYPE unless only one dataset is followed; can be repeated
    #[arg(long = "partial-type", value_name = "TYPE")]
    partial_types: Vec<String>,
    #[command(flatten)]
    packed: PackedFlag,
    /// Only validate the configuration and print a summary
    #[arg(long)]
    check: bool,
    #[command(flatten)]
    access: Box<AccessFlags>,
}

#[derive(Args, Debug)]
#[command(next_help_heading = "Authentication and access control")]
struct AccessFlags {
    /// Bearer tokens for authentication, one per line: `shop = { sha256 = "…", read = ["prices"], history = ["flags-*"] }`
    #[arg(long, value_name = "FILE")]
    tokens_file: Option<PathBuf>,
    /// Listen beyond loopback without a token; everybody who reaches the port can then read all records
    #[arg(long)]
    allow_anonymous: bool,
    /// Serve HTTPS with this TLS certificate (PEM)
    #[arg(long, value_name = "FILE")]
    tls_certificate: Option<PathBuf>,
    /// The private key of that certificate (PEM)
    #[arg(long, value_name = "FILE")]
    tls_key: Option<PathBuf>,
    /// Allowed host names, separated by commas; IP addresses and localhost are always allowed
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    hosts: Vec<String>,
    /// Append a JSON line for each response to this file; - is standard output
    #[arg(long, value_name = "FILE")]
    access_log: Option<PathBuf>,
    /// Move /metrics, /healthz and /readyz to this address and port
    #[arg(long, value_name = "ADDRESS")]
    operations_listen: Option<SocketAddr>,
}

impl AccessFlags {
    fn apply(self, access: &mut AccessConfiguration) {
        access.tokens_file = self.tokens_file.or(access.tokens_file.take());
        access.allow_anonymous |= self.allow_anonymous;
        access.tls.certificate = self.tls_certificate.or(access.tls.certificate.take());
        access.tls.key = self.tls_key.or(access.tls.key.take());
        access.access_log = self.access_log.or(access.access_log.take());
        access.operations_listen = self.operations_listen.or(access.operations_listen);
        if !self.hosts.is_empty() {
            access.hosts = self.hosts;
        }
    }
}

impl Serve {
    /// Serves until the process is told to end.
    pub(crate) async fn run(self, common: &Common) -> Result<u8> {
        if self.packed.apply()
            && let Some(word) = self.datasets.iter().find(|url| matches!(url.as_str(), "true" | "false"))
        {
            return Err(
                Usage(format!("write --packed={word}, or ./{word} for a dataset of that name")).into()
            );
        }
        let is_check = self.check;
        let configuration = self.configuration(common)?;
        log::init_service(common.log.as_deref(), &configuration.log)?;
        let bus = configuration.bus.as_deref().map(bus::open_url).transpose()?;
        let part = configuration.held_part().map_err(|error| Usage(error.to_string()))?;
        if is_check {
            let part = part
                .map(|part| format!("holds partition {part} of {}\n", configuration.part.types.join(", ")));
            print((summary(&configuration)? + &part.unwrap_or_default()).as_bytes())?;
        } else {
            configuration.serve(bus).await?;
        }
        Ok(exit::DONE)
    }

    /// Reads the configuration, over which the command line prevails.
    fn configuration(self, common: &Common) -> Result<ServeSettings, Usage> {
        let loaded = ServeSettings::load(self.config.as_deref());
        let mut configuration = loaded.map_err(|error| Usage(error.to_string()))?;
        if !self.datasets.is_empty() {
            configuration.datasets = self.datasets;
        }
        if let Some(address) = self.listen {
            configuration.http.server.listen = address;
        }
        configuration.ring = self.ring.unwrap_or(configuration.ring);
        configuration.name = self.name.unwrap_or(configuration.name);
        configuration.exec = self.exec.or(configuration.exec);
        configuration.refresh.poll = self.poll.or(configuration.refresh.poll);
        configuration.refresh.pace = self.pace.or(configuration.refresh.pace);
        configuration.exec_timeout = self.exec_timeout;
        if let Some(part) = self.part {
            (configuration.part.ordinal, configuration.part.count) = (part.index(), part.count());
        }
        if !self.partial_types.is_empty() {
            configuration.part.types = self.partial_types;
        }
        self.access.apply(&mut configuration.http.access);
        configuration.bus = common.bus.clone().or(configuration.bus);
        configuration.state_dir = common.state_dir.clone().or(configuration.state_dir);
        configuration.store.extend(common.store_options.iter().cloned());
        configuration.sources().map_err(|error| Usage(error.to_string()))?;
        configuration.http.check_exposure().map_err(|error| Usage(error.to_string()))?;
        Ok(configuration)
    }
}

/// Says in words what a configuration does.
fn summary(configuration: &ServeSettings) -> Result<String, Usage> {
    let access = &configuration.http.access;
    let token = configuration.http.server.token().map_err(|error| Usage(error.to_string()))?;
    let datasets: Vec<String> = configuration.datasets.iter().map(|url| without_secrets(url)).collect();
    let bus = configuration
        .bus
        .as_deref()
        .map_or("by polling the store".to_owned(), |bus| format!("from {}", without_secrets(bus)));
    let ring = if configuration.ring.is_empty() {
        String::new()
    } else {
        format!(" in ring {}", configuration.ring)
    };
    let tokens = match (token, access.check().map_err(|error| Usage(error.to_string()))?) {
        (None, None) => "without a token".to_owned(),
        (Some(_), None) => "with a token".to_owned(),
        (None, Some(count)) => format!("with named tokens ({count})"),
        (Some(_), Some(count)) => format!("with named tokens ({count}) and a token that has all permissions"),
    };
    let scheme = if access.tls.certificate.is_some() { "https" } else { "http" };
    let trust = configuration.trust_file().map_err(|error| Usage(error.to_string()))?;
    let packs = configuration.packs_rows().map_err(|error| Usage(error.to_string()))?;
    let options = [
        packs.then(|| "packs its rows\n".to_owned()),
        trust.map(|file| format!("checks signatures against {}\n", file.display())),
        (!access.hosts.is_empty()).then(|| format!("answers to {}\n", access.hosts.join(", "))),
        access.access_log.as_ref().map(|file| format!("writes an access log to {}\n", file.display())),
        access.operations_listen.map(|address| format!("is monitored on http://{address}\n")),
    ];
    Ok(format!(
        "follows {}{ring}\nlearns of new versions {bus}\nlistens on {scheme}://{}, {tokens}\n{}",
        datasets.join(", "),
        configuration.http.server.listen,
        options.into_iter().flatten().collect::<String>(),
    ))
}
