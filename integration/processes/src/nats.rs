//! NATS servers.

use std::net::SocketAddr;
use std::process::Command;

use anyhow::{Context, ensure};
use serde_json::Value;

use crate::installation::folder_of;
use crate::ports::free_address;
use crate::process::{Process, Ready};
use crate::{Polling, Signal};

const CONFIGURATION: &str = "server.conf";

/// A NATS server with `JetStream`.
#[derive(Debug)]
pub struct NatsServer {
    /// The server.
    pub process: Process,
    address: SocketAddr,
    monitor: SocketAddr,
}

impl NatsServer {
    /// Starts a server.
    pub async fn start() -> anyhow::Result<Self> {
        Self::configured("").await
    }

    /// Starts a server with this text as its configuration file.
    pub async fn configured(configuration: &str) -> anyhow::Result<Self> {
        Self::start_with(configuration, &[]).await
    }

    /// Replaces the configuration, and waits until the server has reloaded it.
    pub async fn reload(&self, configuration: &str) -> anyhow::Result<()> {
        let reloads = || self.process.log().map(|log| log.matches("Reloaded server configuration").count());
        let before = reloads()?;
        std::fs::write(self.process.folder().join(CONFIGURATION), configuration)?;
        self.process.signal(Signal::HUP)?;
        let reloaded = Polling::every_ms(20).until(async || {
            ensure!(reloads()? > before, "the server has not reloaded:\n{}", self.process.recent_log()?);
            Ok(())
        });
        reloaded.await
    }

    async fn start_with(configuration: &str, arguments: &[String]) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        std::fs::write(folder.path().join(CONFIGURATION), configuration)?;
        let (address, monitor) = (free_address(), free_address());
        let mut command = Command::new(folder_of("nats-server")?.join("nats-server"));
        command.args([
            "-a",
            "127.0.0.1",
            "-p",
            &address.port().to_string(),
            "-m",
            &monitor.port().to_string(),
        ]);
        command.args(["-js", "-sd", ".", "-c", CONFIGURATION]).args(arguments);
        let ready = Ready::Answers(format!("http://{monitor}/healthz"));
        let process = Process::start("nats-server", folder, command, ready).await?;
        Ok(Self { process, address, monitor })
    }

    /// The address of the server.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The URL of the server.
    #[must_use]
    pub fn url(&self) -> String {
        format!("nats://{}", self.address)
    }

    /// The number of connected clients.
    pub async fn connections(&self) -> anyhow::Result<usize> {
        let state: Value = reqwest::get(format!("http://{}/varz", self.monitor)).await?.json().await?;
        Ok(state["connections"].as_u64().context("the server does not count its connections")? as usize)
    }
}

/// Three NATS servers that keep streams together.
#[derive(Debug)]
pub struct NatsCluster {
    /// The servers.
    pub nodes: [NatsServer; 3],
}

impl NatsCluster {
    /// Starts the servers.
    pub async fn start() -> anyhow::Result<Self> {
        Self::configured("").await
    }

    /// Starts the servers, each with this text as its configuration file.
    pub async fn configured(configuration: &str) -> anyhow::Result<Self> {
        let clusters = [free_address(), free_address(), free_address()];
        let routes = clusters.map(|address| format!("nats://{address}")).join(",");
        let start = async |node: usize| {
            let [name, cluster] = [format!("node-{node}"), format!("nats://{}", clusters[node])];
            let options =
                ["--name", &name, "--cluster_name", "test", "--cluster", &cluster, "--routes", &routes];
            NatsServer::start_with(configuration, &options.map(ToOwned::to_owned)).await
        };
        let (first, second, third) = tokio::try_join!(start(0), start(1), start(2))?;
        Ok(Self { nodes: [first, second, third] })
    }

    /// The URL of all servers.
    #[must_use]
    pub fn url(&self) -> String {
        format!("nats://{}", self.nodes.each_ref().map(|node| node.address.to_string()).join(","))
    }

    /// The server that leads a stream. The stream of a key-value bucket is called `KV_` and its name.
    pub async fn leader_of(&mut self, stream: &str) -> anyhow::Result<&mut NatsServer> {
        for node in 0..self.nodes.len() {
            let url = format!("http://{}/jsz?accounts=true&streams=true", self.nodes[node].monitor);
            // A node that was killed does not answer.
            let Ok(answer) = reqwest::get(url).await else { continue };
            let state: Value = answer.json().await?;
            let accounts = state["account_details"].as_array().into_iter().flatten();
            let mut streams =
                accounts.flat_map(|account| account["stream_detail"].as_array().into_iter().flatten());
            let Some(found) = streams.find(|found| found["name"] == stream) else { continue };
            let leader = found["cluster"]["leader"].as_str().and_then(|name| name.strip_prefix("node-"));
            let leader: usize =
                leader.with_context(|| format!("the stream {stream} has no leader: {found}"))?.parse()?;
            ensure!(leader < self.nodes.len(), "the leader of {stream} is unknown: {found}");
            return Ok(&mut self.nodes[leader]);
        }
        anyhow::bail!("no NATS server knows the stream {stream}")
    }
}
