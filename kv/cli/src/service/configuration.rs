//! The configuration of a node.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{Channels, Namespace, NodeId, Operation};
use hollowcast_kv_datasets::NamespaceRules;
use hollowcast_kv_node::{Access, Schemas, Settings, Tuning};
use hollowcast_runtime::configuration::{Configuration, ConfigurationError, LogConfiguration, optional};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::founders::{Nodes, Shards, check_address, parse_id};
use crate::tls::TlsOptions;

/// The configuration of a node. `node.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeConfiguration {
    #[serde(deserialize_with = "node_id")]
    pub(crate) node: Option<NodeId>,
    #[serde(deserialize_with = "optional")]
    pub(crate) address: Option<String>,
    pub(crate) listen: SocketAddr,
    pub(crate) data: PathBuf,
    pub(crate) join: Vec<String>,
    #[serde(deserialize_with = "election_timeout")]
    election_timeout: Duration,
    snapshot_entries: NonZeroU64,
    history_bytes: NonZeroU64,
    hash_table_bytes: u64,
    #[serde(with = "humantime_serde")]
    sync_delay: Duration,
    cache_bytes: NonZeroU64,
    min_free_bytes: u64,
    copy_rate: NonZeroU64,
    nodes: Nodes,
    shards: Shards,
    pub(crate) tls: TlsOptions,
    pub(crate) access: Access,
    pub(crate) http: Http,
    pub(crate) log: LogConfiguration,
}

/// The table `[http]`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Http {
    pub(crate) listen: SocketAddr,
}

impl Configuration for NodeConfiguration {
    const DEFAULTS: &'static str = include_str!("../../node.toml");
    const PREFIX: &'static str = "HOLLOWCAST_KV";
}

impl NodeConfiguration {
    /// Checks that the keys fit together, and fills in those that follow from others.
    pub(crate) fn settings(&self) -> Result<Settings, ConfigurationError> {
        if self.data.as_os_str().is_empty() {
            return Err(ConfigurationError::new("data", "expected a folder, found nothing"));
        }
        for address in &self.join {
            check_address(address).map_err(|reason| ConfigurationError::new("join", reason))?;
        }
        let address = self.own_address().map_err(|reason| ConfigurationError::new("address", reason))?;
        let mut nodes = self.nodes.0.clone();
        if nodes.is_empty() && self.join.is_empty() {
            nodes.insert(self.node.unwrap_or(1), address.clone());
        }
        Ok(Settings {
            node: self.node,
            address,
            listen: self.listen,
            data: self.data.clone(),
            shards: self.shards.on(&nodes)?,
            nodes,
            join: self.join.clone(),
            election_timeout: self.election_timeout,
            snapshot_entries: self.snapshot_entries.get(),
            history_bytes: self.history_bytes.get(),
            cache_bytes: self.cache_bytes.get(),
            min_free_bytes: self.min_free_bytes,
            copy_rate: self.copy_rate.get(),
            tuning: self.tuning()?,
            channels: self.channels(self.listen)?,
            access: self.access.clone(),
            schemas: Arc::new(Rules::default()),
        })
    }

    fn tuning(&self) -> Result<Tuning, ConfigurationError> {
        // Votes and heartbeats wait for syncs too.
        let limit = self.election_timeout / 10;
        if self.sync_delay > limit {
            let reason = format!(
                "expected at most {limit:?}, a tenth of `election_timeout`, found {:?}",
                self.sync_delay
            );
            return Err(ConfigurationError::new("sync_delay", reason));
        }
        Ok(Tuning {
            hash_table_bytes: self.hash_table_bytes,
            sync_delay: self.sync_delay,
            ..Tuning::default()
        })
    }

    /// Reads the certificate of a node or a proxy. Without one, the server must not be open by mistake.
    pub(crate) fn channels(&self, listen: SocketAddr) -> Result<Channels, ConfigurationError> {
        let channels = self.tls.channels()?;
        if channels.tls().is_some() {
            return Ok(channels);
        }
        if !self.access.peers.is_empty() || !self.access.clients.is_empty() {
            return Err(ConfigurationError::new("access", "permissions need certificates; fill in [tls]"));
        }
        if !listen.ip().is_loopback() && !self.tls.allow_plaintext {
            let reason = format!(
                "everybody who reaches {listen} could read and change all data; fill in [tls] (see docs/kv-security.md), or set tls.allow_plaintext = true in a trusted network"
            );
            return Err(ConfigurationError::new("listen", reason));
        }
        Ok(channels)
    }

    fn own_address(&self) -> Result<String, String> {
        let address = self.address.clone().map_or_else(|| self.default_address(), Ok)?;
        check_address(&address)
            .map_err(|reason| format!("{reason} (pass --address, or --node with an id of [nodes])"))?;
        if let Some(node) = self.node
            && let Some((id, entry)) =
                self.nodes.0.iter().find(|(id, entry)| (**id == node) != (**entry == address))
        {
            return Err(format!(
                "this is node {node} at {address}, but [nodes] has node {id} at {entry}; correct one of them"
            ));
        }
        self.check_reach(&address)?;
        Ok(address)
    }

    /// Returns the entry of the node in `[nodes]`, or else `listen`.
    fn default_address(&self) -> Result<String, String> {
        let (nodes, listen) = (&self.nodes.0, self.listen);
        let Some(node) = self.node.filter(|_| !nodes.is_empty()) else { return Ok(listen.to_string()) };
        let is_beside = |entry: SocketAddr| entry.ip().is_loopback() && entry.port() != listen.port();
        match nodes.get(&node) {
            Some(entry) if entry.parse().is_ok_and(is_beside) => Err(format!(
                "[nodes] has node {node} at {entry}, but it listens on {listen}; pass --listen {entry}"
            )),
            Some(entry) => Ok(entry.clone()),
            None if self.join.is_empty() => Err(format!(
                "[nodes] has no node {node}, only {}; correct the id, or pass --address to add a node",
                listed(nodes.keys())
            )),
            None => Ok(listen.to_string()),
        }
    }

    /// Fails if the node would be hidden from its peers. Names of hosts are not resolved.
    fn check_reach(&self, address: &str) -> Result<(), String> {
        let is_loopback =
            |address: &str| address.parse::<SocketAddr>().ok().map(|each| each.ip().is_loopback());
        let remote = self.nodes.0.values().chain(&self.join).find(|peer| is_loopback(peer) == Some(false));
        match (is_loopback(address), remote) {
            (Some(true), Some(peer)) => Err(format!(
                "the node at {peer} cannot connect to {address}; pass --address, or --node with an id of [nodes]"
            )),
            (Some(false), _) if self.listen.ip().is_loopback() => Err(format!(
                "peers connect to {address}, but the node listens only on {}; set listen = \"{address}\"",
                self.listen
            )),
            _ => Ok(()),
        }
    }
}

/// Reads a number of the file, or the text of a variable.
fn node_id<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<NodeId>, D::Error> {
    let value = serde_json::Value::deserialize(deserializer)?;
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    (!text.is_empty()).then(|| parse_id(&text)).transpose().map_err(D::Error::custom)
}

fn election_timeout<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let time = humantime_serde::deserialize(deserializer)?;
    let is_sensible = (Duration::from_millis(50)..=Duration::from_secs(60)).contains(&time);
    is_sensible.then_some(time).ok_or_else(|| D::Error::custom("expected a time from 50ms to 1m"))
}

/// Lets a node refuse everything that a feed could not publish.
#[derive(Default)]
struct Rules(NamespaceRules);

impl Schemas for Rules {
    fn check_namespace(
        &self,
        namespace: &Namespace,
        existing: &BTreeMap<String, Namespace>,
    ) -> Result<(), String> {
        self.0.check_namespace(namespace, existing)
    }

    fn check_operations(&self, namespace: &Namespace, operations: &[Operation]) -> Result<(), String> {
        self.0.check_operations(namespace, operations)
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    fn settings(text: &str) -> Result<Settings, ConfigurationError> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        NodeConfiguration::load(Some(file.path()))?.settings()
    }

    #[test]
    fn a_node_without_peers_founds_a_cluster_unless_it_joins() {
        let alone = settings("").unwrap();
        assert_eq!(alone.nodes, [(1, "127.0.0.1:7400".to_owned())].into());
        assert_eq!(alone.shards, [(1, vec![1])].into());
        assert!(settings("join = ['a:1']").unwrap().nodes.is_empty());
    }

    #[test]
    fn address_and_shards_follow_from_the_nodes() {
        let text = "node = 2\nnodes = { 1 = 'a:1', 2 = 'b:1', 3 = 'c:1', 7 = '[::1]:1' }\n";
        let found = settings(text).unwrap();
        assert_eq!(found.address, "b:1");
        assert_eq!(
            found.shards.into_values().collect::<Vec<_>>(),
            [[1, 2, 3], [2, 3, 7], [3, 7, 1], [7, 1, 2]]
        );
        assert_eq!(settings(&format!("{text}shards.1 = [7, 2]")).unwrap().shards, [(1, vec![7, 2])].into());
    }

    #[test]
    fn mistakes_are_named() {
        for (text, expected) in [
            ("node = 0", "line 1: node = 0: expected a number from 1"),
            ("nodes.0 = 'a:1'", "expected a number from 1"),
            ("nodes.1 = 'a'", "expected HOST:PORT"),
            ("join = ['http://a:1']", "join: expected HOST:PORT"),
            ("nodes.1 = 'a:1'\nnodes.2 = 'a:1'", "line 2: nodes.2 = \"a:1\": nodes 1 and 2 have the same"),
            ("shards.0 = [1]", "expected a number from 1"),
            ("shards.1 = []", "different nodes"),
            ("shards.1 = [1, 1]", "different nodes"),
            ("shards.1 = [1, 2]", "shards.1: node 2 is not in [nodes]"),
            ("listen = '10.0.0.1:7400'", "or set tls.allow_plaintext"),
            ("tls.ca = 'a'\ntls.key = 'b'", "tls.certificate: ca, certificate and key"),
            ("access.peers = ['a']", "permissions need certificates"),
            ("[[access.clients]]\nname = 'a'\nreed = []", "unknown field `reed`"),
            ("sync_delay = '101ms'", "sync_delay: expected at most 100ms"),
            ("copy_rate = 0", "nonzero"),
            ("election_timeout = '0s'", "from 50ms"),
            ("data = ''", "data: expected a folder"),
            ("listen = '0.0.0.0:7400'", "peers cannot connect to 0.0.0.0:7400"),
            ("join = ['10.0.0.1:7400']", "cannot connect to 127.0.0.1:7400"),
            ("address = '10.0.0.1:7400'", "listens only on 127.0.0.1:7400"),
            ("node = 1\naddress = 'b:1'\nnodes.1 = 'a:1'", "[nodes] has node 1 at a:1"),
            ("node = 7\nnodes.1 = 'a:1'", "[nodes] has no node 7, only 1"),
            ("node = 1\nnodes.1 = '127.0.0.1:7410'", "pass --listen 127.0.0.1:7410"),
            ("node = 2\naddress = 'a:1'\nnodes.1 = 'a:1'", "[nodes] has node 1 at a:1"),
        ] {
            let error = settings(text).err().expect(text).to_string();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
