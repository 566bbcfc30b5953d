//! Describes a cluster before its first start.

use std::path::PathBuf;

use anyhow::Result;
use hollowcast_kv_client::{NodeId, Options};

use crate::Cluster;

/// The nodes, shards and configuration of a new cluster.
#[must_use]
pub struct Layout {
    pub(crate) nodes: NodeId,
    pub(crate) shards: Vec<Vec<NodeId>>,
    pub(crate) configurations: Vec<Box<dyn Fn(NodeId) -> String + Send + Sync>>,
    pub(crate) options: Options,
    pub(crate) data: Option<PathBuf>,
    pub(crate) has_relays: bool,
    pub(crate) program: Option<PathBuf>,
}

impl Layout {
    /// Deals up to three replicas of each shard to the nodes in turn. The ids of both begin at 1.
    pub fn new(nodes: u32, shards: u32) -> Self {
        let replicas = nodes.min(3);
        let nodes_of =
            |shard| (0..replicas).map(|replica| (shard * replicas + replica) % nodes + 1).collect();
        Self { shards: (0..shards).map(nodes_of).collect(), ..Self::with_shards(nodes, &[]) }
    }

    /// Names the nodes of each shard.
    pub fn with_shards(nodes: u32, shards: &[&[NodeId]]) -> Self {
        let shards = shards.iter().map(|nodes| nodes.to_vec()).collect();
        Self {
            nodes,
            shards,
            configurations: Vec::new(),
            options: Options::default(),
            data: None,
            has_relays: false,
            program: None,
        }
    }

    /// Adds TOML to the configuration of all nodes, also of those that join later.
    pub fn configure(self, toml: &str) -> Self {
        let toml = toml.to_owned();
        self.configure_each(move |_| toml.clone())
    }

    /// Adds TOML that depends on the node.
    pub fn configure_each(mut self, toml: impl Fn(NodeId) -> String + Send + Sync + 'static) -> Self {
        self.configurations.push(Box::new(toml));
        self
    }

    /// Sets the options of the cluster's clients.
    pub fn client_options(self, options: Options) -> Self {
        Self { options, ..self }
    }

    /// Keeps the data below a folder, instead of in memory.
    pub fn data_in(self, folder: impl Into<PathBuf>) -> Self {
        Self { data: Some(folder.into()), ..self }
    }

    /// Runs the nodes with another program, such as an earlier release.
    pub fn run_by(self, program: impl Into<PathBuf>) -> Self {
        Self { program: Some(program.into()), ..self }
    }

    /// Puts a relay before each node, for [`Cluster::cut`].
    pub fn relayed(self) -> Self {
        Self { has_relays: true, ..self }
    }

    /// Starts the nodes, and waits until each group has a leader.
    pub async fn start(self) -> Result<Cluster> {
        Box::pin(Cluster::found(self)).await
    }
}
