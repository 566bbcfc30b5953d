//! The arguments that commands share.

use std::time::Duration;

use anyhow::Result;
use clap::{Args, Parser};
use hollowcast_cli_common::help::Group;
use hollowcast_cli_common::time::positive_time;
use hollowcast_kv_client::{Channels, Client, Options};
use hollowcast_runtime::configuration::{LogConfiguration, LogFormat};
use hollowcast_runtime::log;
use hollowcast_runtime::output::{print, print_json};
use serde::Serialize;

use crate::cmd::Verb;
use crate::exit;
use crate::tls::TlsOptions;

/// A replicated key-value store whose changes become versions of a dataset.
#[derive(Debug, Parser)]
#[command(name = "hollowcast-kv", version, max_term_width = 110, after_help = EXIT_STATUS)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) verb: Verb,
    #[command(flatten)]
    pub(crate) common: Common,
}

/// The commands by task, in the order of the help.
pub(crate) const GROUPS: &[Group] = &[
    ("Run services", &["serve", "proxy", "feed"]),
    ("Read and write keys", &["set", "get", "delete", "batch", "scan", "watch"]),
    ("Create and fill namespaces", &["namespace", "load", "analyze", "restore", "salvage"]),
    (
        "Operate the cluster",
        &[
            "status",
            "rebalance",
            "drain",
            "add-shard",
            "move-slots",
            "add-replica",
            "remove-replica",
            "transfer-leader",
        ],
    ),
    ("Get help", &["completions", "man", "help"]),
];

const EXIT_STATUS: &str = "Exit status:
  0 success          4 not found (key, changes after a position)
  1 other error      5 conflict with another write or change
  2 wrong usage      6 unavailable; the request had no effect
  3 invalid input    7 a dataset is damaged
                     8 unknown outcome; read before you write again

Examples:
  hollowcast-kv serve
  hollowcast-kv set checkout on
  hollowcast-kv get checkout
  hollowcast-kv status --cluster 10.0.0.1:7400,10.0.0.2:7400";

/// Options of all commands.
#[derive(Args, Clone, Debug)]
pub(crate) struct Common {
    /// Seed nodes or proxies of the cluster; at least one must be reachable
    #[arg(
        long,
        global = true,
        env = "HOLLOWCAST_KV_CLUSTER",
        value_name = "ADDRESS,…",
        value_delimiter = ',',
        default_value = "127.0.0.1:7400"
    )]
    pub(crate) cluster: Vec<String>,
    /// Timeout for each request, including retries
    #[arg(long, global = true, env = "HOLLOWCAST_KV_TIMEOUT", value_name = "TIME", default_value = "5s", value_parser = positive_time)]
    pub(crate) timeout: Duration,
    /// Log level on standard error: error, warn, info, debug, trace, or a filter such as info,openraft=debug [default: warn; info for services]
    #[arg(long, global = true, env = "RUST_LOG", value_name = "FILTER")]
    pub(crate) log: Option<String>,
    /// Print JSON
    #[arg(long, global = true)]
    pub(crate) json: bool,
    #[command(flatten)]
    pub(crate) tls: TlsOptions,
}

impl Common {
    /// Starts the log of a service. `--log` and `--json` prevail over the configuration.
    pub(crate) fn start_log(&self, configuration: &LogConfiguration) -> Result<()> {
        let mut configuration = configuration.clone();
        if self.json {
            configuration.format = LogFormat::Json;
        }
        Ok(log::init_service(self.log.as_deref(), &configuration)?)
    }

    /// Connects to the cluster.
    pub(crate) async fn connect(&self) -> Result<Client> {
        self.connect_by(self.tls.channels()?).await
    }

    /// Connects with the certificate of a service.
    pub(crate) async fn connect_by(&self, channels: Channels) -> Result<Client> {
        let options = Options { timeout: self.timeout, channels };
        Ok(Client::connect_with(&self.cluster, options).await?)
    }

    /// Prints the result of a command as a line of text or as JSON, and returns the exit status of success.
    pub(crate) fn report(&self, text: impl std::fmt::Display, json: impl Serialize) -> Result<u8> {
        match self.json {
            true => print_json(&json)?,
            false => print(format!("{text}\n").as_bytes())?,
        }
        Ok(exit::DONE)
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;
    use hollowcast_cli_common::help::faults_of_layout;

    use super::*;

    #[test]
    fn options_do_not_contradict_each_other() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn the_help_of_each_command_keeps_the_layout() {
        let faults = faults_of_layout(Arguments::command, GROUPS);
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}
