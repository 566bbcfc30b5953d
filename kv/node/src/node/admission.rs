//! Makes a node a member: it returns to its cluster, joins one, or founds one with its peers.
//!
//! The topology records a random number of each data folder. A node that has lost its folder has also lost its votes, so it must not take part
//! under its old id.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use futures::future::join_all;
use hollowcast_kv_client::internal::{listed, within};
use hollowcast_kv_client::proto;
use hollowcast_kv_client::{
    Channels, Client, DEFAULT_NAMESPACE, Error, METADATA, Namespace, NodeId, Options, Result, Route, SLOTS,
    Topology,
};

use super::Host;
use crate::Settings;
use crate::control::new_group;
use crate::proto::command::Action;
use crate::proto::{HelloReply, HelloRequest, Identity, JoinRequest};
use crate::raft::peer;
use crate::replica::DEADLINE;

const METADATA_REPLICAS: usize = 5;
const PAUSE: Duration = Duration::from_millis(100);
const PATIENCE: Duration = Duration::from_secs(2);

/// Returns the id of this node and a topology that has it.
pub(super) async fn admit(settings: &Settings, identity: Identity) -> anyhow::Result<(NodeId, Topology)> {
    let topology = match identity.topology {
        Some(topology) => topology,
        None => find_cluster(settings, identity.disk).await?,
    };
    let folder = settings.data.display();
    let Some((id, _)) = topology.nodes.iter().find(|(_, node)| node.disk == identity.disk) else {
        bail!(
            "node {} was removed from the cluster; to join again, start without `node`, and with another `data` folder than {folder}",
            identity.node
        );
    };
    if let Some(other) = settings.node.filter(|configured| configured != id) {
        bail!(
            "{folder} belongs to node {id}, but the configuration says node {other}; correct `node` or `data`, or \
             pass --address instead of --node"
        );
    }
    require_address(settings, &topology, *id)?;
    // A configuration that names no other node says nothing about the cluster.
    if settings.nodes.values().any(|address| *address != settings.address) {
        require_agreement(settings, &topology)?;
    }
    Ok((*id, topology))
}

/// Only a node without peers may change its address, because they would go on calling the old one.
fn require_address(settings: &Settings, topology: &Topology, id: NodeId) -> anyhow::Result<()> {
    let known = &topology.node(id)?.address;
    ensure!(
        *known == settings.address || topology.nodes.len() == 1,
        "the metadata group knows node {id} at {known}, but the configuration says {}; correct it, or let a new node \
         join there and drain this one. If most nodes have lost their addresses, `hollowcast-kv salvage` exports \
         the keys for a new cluster",
        settings.address
    );
    Ok(())
}

/// Writes the changed address of a single node to the topology, and tells whether it has changed.
///
/// This goes straight to the replica, because the node's client would call the old address.
pub(super) async fn record_new_address(host: &Host) -> anyhow::Result<bool> {
    let (old, new) = (host.client.topology().node(host.id)?.address.clone(), &host.settings.address);
    if old == *new {
        return Ok(false);
    }
    let (began, patience) = (Instant::now(), DEADLINE + 3 * host.settings.election_timeout);
    while let Err(error) = host.lead_metadata().await {
        ensure!(began.elapsed() < patience, "cannot change the address ({error}); start the node at {old}");
        tokio::time::sleep(PAUSE).await;
    }
    let mut topology = Topology::clone(&host.client.topology());
    require_address(&host.settings, &topology, host.id)?;
    topology.version += 1;
    topology.nodes.entry(host.id).or_default().address = new.clone();
    host.replica(METADATA)?.propose(Action::Topology(topology.clone())).await?;
    host.client.learn(topology);
    tracing::warn!("the only node of the cluster has moved from {old} to {new}");
    Ok(true)
}

/// The cluster that the settings describe, without the ids of cluster and disks.
pub(crate) fn plan(settings: &Settings) -> Topology {
    let node = |address: &String| proto::Node { address: address.clone(), ..proto::Node::default() };
    let mut groups: BTreeMap<_, _> =
        settings.shards.iter().map(|(id, nodes)| (*id, new_group(nodes))).collect();
    let shards: Vec<_> = groups.keys().copied().collect();
    groups.insert(METADATA, new_group(settings.nodes.keys().take(METADATA_REPLICAS)));
    let default = Namespace { name: DEFAULT_NAMESPACE.to_owned(), ..Namespace::default() };
    Topology {
        version: 1,
        nodes: settings.nodes.iter().map(|(id, address)| (*id, node(address))).collect(),
        groups,
        slots: (0..SLOTS as usize)
            .filter_map(|slot| shards.get(slot * shards.len() / SLOTS as usize).copied())
            .collect(),
        namespaces: [(default.name.clone(), default)].into(),
        ..Topology::default()
    }
}

pub(crate) async fn hello(channels: &Channels, address: &str) -> Result<HelloReply> {
    let reply = within(PATIENCE, peer(channels.to(address)?).hello(HelloRequest {})).await;
    Ok(reply.map_err(Error::of_read)?.into_inner())
}

/// Waits until a new data folder is part of a cluster.
async fn find_cluster(settings: &Settings, disk: u64) -> Result<Topology> {
    let mut reported = String::new();
    loop {
        match look_for_cluster(settings, disk).await {
            Err(error) if error.is_transient() => {
                if std::mem::replace(&mut reported, error.to_string()) != reported {
                    tracing::info!("waiting: {error}");
                }
            }
            other => return other,
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn look_for_cluster(settings: &Settings, disk: u64) -> Result<Topology> {
    let addresses: BTreeSet<_> = settings.nodes.values().chain(&settings.join).cloned().collect();
    let greet = |address: String| async move { (address.clone(), hello(&settings.channels, &address).await) };
    let replies: BTreeMap<_, _> = join_all(addresses.into_iter().map(greet)).await.into_iter().collect();
    let known = replies.values().flatten().filter_map(|reply| reply.identity.as_ref()?.topology.clone());
    if let Some(topology) = known.max_by_key(|topology| topology.version) {
        return join(settings, disk, topology).await;
    }
    let silent: Vec<_> = replies
        .iter()
        .filter_map(|(address, reply)| Some(format!("{address}: {}", reply.as_ref().err()?)))
        .collect();
    if !settings.nodes.values().any(|address| *address == settings.address) {
        return Err(Error::unavailable(format!("no cluster to join has answered ({})", silent.join("; "))));
    }
    let founders: Option<Vec<_>> =
        settings.nodes.values().map(|address| replies[address].as_ref().ok()).collect();
    found(
        settings,
        &founders.ok_or_else(|| {
            Error::unavailable(format!("the first start needs all nodes ({})", silent.join("; ")))
        })?,
    )
}

/// Computes the first topology from the replies of all founders. Each of them comes to the same result.
fn found(settings: &Settings, founders: &[&HelloReply]) -> Result<Topology> {
    let (own, mut topology) = (Some(plan(settings)), plan(settings));
    for (node, reply) in topology.nodes.values_mut().zip(founders) {
        if reply.plan != own {
            return Err(Error::invalid(format!(
                "the node at {} has other `[nodes]` or `[shards]` than this one; give all nodes the same for the first start",
                node.address
            )));
        }
        node.disk = reply.disk();
        topology.cluster ^= node.disk as u32;
    }
    Ok(topology)
}

async fn join(settings: &Settings, disk: u64, topology: Topology) -> Result<Topology> {
    if topology.nodes.values().any(|node| node.disk == disk) {
        return Ok(topology);
    }
    require_agreement(settings, &topology)?;
    crate::control::require_new_id(&topology, settings.node)?;
    let request = &JoinRequest { node: settings.node, address: settings.address.clone(), disk };
    let client = Client::with_topology(
        topology,
        Options { channels: settings.channels.clone(), ..Options::default() },
    );
    let route = Route::read(METADATA).with_patience(2 * PATIENCE);
    client.call(route, |channel| async move { peer(channel).join(request.clone()).await }).await
}

/// Fails if `[nodes]` or `[shards]` do not describe the first start, because an edit of them would have no effect.
fn require_agreement(settings: &Settings, topology: &Topology) -> Result<()> {
    for (id, address) in &settings.nodes {
        if let Some(node) = topology.nodes.get(id).filter(|node| node.address != *address) {
            return Err(Error::invalid(format!(
                "`[nodes]` has node {id} at {address}, but the metadata group has it at {}; correct the configuration",
                node.address
            )));
        }
    }
    for (id, nodes) in &settings.shards {
        let recorded = match topology.groups.get(id) {
            Some(group) if group.founders == new_group(nodes).founders => continue,
            Some(group) => format!("founded it on nodes {}", listed(&group.founders)),
            None => "has no such shard".to_owned(),
        };
        return Err(Error::invalid(format!(
            "`[shards]` has shard {id} on nodes {}, but the metadata group {recorded}; restore the configuration of the first start, and change the cluster with `add-shard`, `add-replica` and `remove-replica`",
            listed(nodes)
        )));
    }
    Ok(())
}

impl HelloReply {
    pub(crate) fn disk(&self) -> u64 {
        self.identity.as_ref().map_or(0, |identity| identity.disk)
    }
}
