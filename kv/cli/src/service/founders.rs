//! The tables `[nodes]` and `[shards]`. The keys and values of such open tables arrive as text.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::num::NonZeroU16;

use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{GroupId, NodeId};
use hollowcast_runtime::configuration::ConfigurationError;
use serde::Deserialize;

/// The address of each node.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "BTreeMap<String, String>")]
pub(super) struct Nodes(pub(super) BTreeMap<NodeId, String>);

/// The nodes of each shard.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "BTreeMap<String, String>")]
pub(super) struct Shards(BTreeMap<GroupId, Vec<NodeId>>);

impl TryFrom<BTreeMap<String, String>> for Nodes {
    type Error = String;

    fn try_from(table: BTreeMap<String, String>) -> Result<Self, String> {
        let mut nodes = BTreeMap::new();
        for (id, address) in table {
            check_address(&address)?;
            if let Some((other, _)) = nodes.iter().find(|(_, other)| **other == address) {
                return Err(format!("nodes {other} and {id} have the same address; give each its own"));
            }
            nodes.insert(parse_id(&id)?, address);
        }
        Ok(Self(nodes))
    }
}

impl TryFrom<BTreeMap<String, String>> for Shards {
    type Error = String;

    fn try_from(table: BTreeMap<String, String>) -> Result<Self, String> {
        let shards = table.iter().map(|(id, nodes)| Ok((parse_id(id)?, parse_nodes(nodes)?)));
        shards.collect::<Result<_, _>>().map(Self)
    }
}

impl Shards {
    /// Checks the shards against the nodes. Without shards, each node founds one with the next two.
    pub(super) fn on(
        &self,
        nodes: &BTreeMap<NodeId, String>,
    ) -> Result<BTreeMap<GroupId, Vec<NodeId>>, ConfigurationError> {
        if self.0.is_empty() {
            let from = |first| nodes.keys().copied().cycle().skip(first).take(nodes.len().min(3)).collect();
            return Ok((1..).zip((0..nodes.len()).map(from)).collect());
        }
        for (shard, members) in &self.0 {
            if let Some(unknown) = members.iter().find(|member| !nodes.contains_key(member)) {
                let reason = format!(
                    "node {unknown} is not in [nodes]; add it there, or choose from [{}]",
                    listed(nodes.keys())
                );
                return Err(ConfigurationError::new(format_args!("shards.{shard}"), reason));
            }
        }
        Ok(self.0.clone())
    }
}

pub(super) fn parse_id(text: &str) -> Result<u32, String> {
    let id = text.parse().ok().filter(|id: &u32| *id > 0 && id.to_string() == text);
    id.ok_or_else(|| format!("expected a number from 1 as the id, found {text:?}"))
}

fn parse_nodes(text: &str) -> Result<Vec<NodeId>, String> {
    let nodes: Option<Vec<_>> =
        text.trim_matches(['[', ']']).split(',').map(|id| parse_id(id.trim()).ok()).collect();
    let nodes = nodes.filter(|nodes| BTreeSet::from_iter(nodes).len() == nodes.len());
    nodes.ok_or_else(|| "expected the ids of different nodes, such as [1, 2, 3]".to_owned())
}

/// Fails unless peers can connect to the address.
pub(super) fn check_address(address: &str) -> Result<(), String> {
    let is_name = |host: &str| {
        !host.is_empty() && host.chars().all(|each| each.is_ascii_alphanumeric() || "-._".contains(each))
    };
    let socket = address.parse::<SocketAddr>().ok();
    match address.rsplit_once(':') {
        _ if socket.is_some_and(|socket| socket.ip().is_unspecified()) => {
            Err(format!("peers cannot connect to {address}; give the name or the IP address of the machine"))
        }
        Some((host, port)) if port.parse::<NonZeroU16>().is_ok() && (socket.is_some() || is_name(host)) => {
            Ok(())
        }
        _ => Err(format!("expected HOST:PORT, such as 10.0.0.1:7400, found {address:?}")),
    }
}
