//! A process of `hollowcast-kv serve` with its configuration file.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use hollowcast_kv_client::NodeId;
use hollowcast_processes::{Process, Ready, free_address, http_get};
use toml::Table;

use crate::network::Network;
use crate::{Launcher, Layout, program, tethered};

const FILE: &str = "node.toml";
/// A link in the folder of the process.
const PROGRAM: &str = "./hollowcast-kv";

/// A node of a [`Cluster`](crate::Cluster).
#[derive(Debug)]
pub struct Node {
    /// Kills, pauses, terminates and restarts the node, and has its log.
    pub process: Process,
    /// The address for peers and clients.
    pub address: SocketAddr,
    http: SocketAddr,
    configuration: Table,
}

impl Node {
    pub(crate) fn prepare(
        id: NodeId,
        layout: &Layout,
        launcher: &Launcher,
        network: &mut Network,
    ) -> Result<Self> {
        let (listen, http) = (free_address(), free_address());
        let address = if layout.has_relays { network.relay_to(listen) } else { listen };
        let mut command = tethered(Path::new(PROGRAM));
        command.args(["serve", "--config", FILE]);
        let process = launcher.prepare("node", command, Ready::Answers(format!("http://{http}/readyz")))?;
        let mut node = Self { process, address, http, configuration: Table::new() };
        node.install(&layout.program.clone().map_or_else(program, Ok)?)?;
        node.configure(&format!(
            "data = 'data'\naddress = '{address}'\nlisten = '{listen}'\nhttp.listen = '{http}'"
        ))?;
        layout.configurations.iter().try_for_each(|toml| node.configure(&toml(id)))?;
        Ok(node)
    }

    /// Chooses the program for the next start.
    pub fn install(&self, program: &Path) -> Result<()> {
        let program = program.canonicalize().with_context(|| format!("cannot find {}", program.display()))?;
        let link = self.process.folder().join(PROGRAM);
        if link.is_symlink() {
            std::fs::remove_file(&link)?;
        }
        Ok(std::os::unix::fs::symlink(program, link)?)
    }

    /// Replaces keys and whole tables of the configuration, for the next start.
    pub fn configure(&mut self, toml: &str) -> Result<()> {
        self.configuration.extend(toml.parse::<Table>()?);
        self.save()
    }

    /// Removes a key or a table from the configuration.
    pub fn unset(&mut self, key: &str) -> Result<()> {
        self.configuration.remove(key);
        self.save()
    }

    fn save(&self) -> Result<()> {
        Ok(std::fs::write(self.process.folder().join(FILE), self.configuration.to_string())?)
    }

    /// The data folder.
    #[must_use]
    pub fn data(&self) -> PathBuf {
        self.process.folder().join("data")
    }

    /// Kills the node and deletes its data.
    pub fn wipe(&mut self) -> Result<()> {
        self.process.kill();
        Ok(std::fs::remove_dir_all(self.data())?)
    }

    /// Starts a node that must end with an error, and returns its messages.
    pub async fn refusal(&mut self) -> Result<String> {
        self.process.spawn()?;
        ensure!(!self.process.ended().await?.success(), "the node has ended without an error");
        Ok(self.process.recent_log()?)
    }

    /// Returns a sample of the metrics. Its name has the labels, but not the prefix `hollowcast_kv_`.
    pub async fn metric(&self, name: &str) -> Result<f64> {
        let (text, start) = (self.http("/metrics").await?.1, format!("hollowcast_kv_{name} "));
        let value = text.lines().find_map(|line| line.strip_prefix(&start));
        Ok(value.with_context(|| format!("the node has no metric {name}"))?.parse()?)
    }

    /// Returns the status and the body of a path such as `/metrics`.
    pub async fn http(&self, path: &str) -> Result<(u16, String)> {
        http_get(&format!("http://{}{path}", self.http)).await
    }
}
