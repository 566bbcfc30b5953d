//! A cluster of real processes.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::proto::ReplicaStatus;
use hollowcast_kv_client::{Client, GroupId, NodeId};
use hollowcast_processes::Signal;

use crate::network::Network;
use crate::{Launcher, Layout, Node, eventually};

/// Nodes on free ports of this machine. They are killed, and their data deleted, when this is dropped.
pub struct Cluster {
    /// A client of the cluster.
    pub client: Client,
    /// The nodes, also those that do not run.
    pub nodes: BTreeMap<NodeId, Node>,
    /// Prepares further processes.
    pub launcher: Launcher,
    layout: Layout,
    network: Network,
}

impl Cluster {
    /// Starts the cluster of [`Layout::new`].
    pub async fn start(nodes: u32, shards: u32) -> Result<Self> {
        Layout::new(nodes, shards).start().await
    }

    pub(crate) async fn found(layout: Layout) -> Result<Self> {
        let (launcher, mut network) = (Launcher::new(layout.data.clone())?, Network::default());
        let prepare = |id| Ok((id, Node::prepare(id, &layout, &launcher, &mut network)?));
        let mut nodes: BTreeMap<_, _> = (1..=layout.nodes).map(prepare).collect::<Result<_>>()?;
        let addresses = nodes.iter().map(|(id, node)| format!("nodes.{id} = '{}'\n", node.address));
        let shards = (1..).zip(&layout.shards).map(|(id, nodes)| format!("shards.{id} = {nodes:?}\n"));
        let tables: String = addresses.chain(shards).collect();
        for (id, node) in &mut nodes {
            node.configure(&format!("node = {id}\n{tables}"))?;
            node.process.spawn()?;
        }
        futures::future::try_join_all(nodes.values_mut().map(|node| node.process.ready())).await?;
        let client =
            Client::connect_with(nodes.values().map(|node| node.address), layout.options.clone()).await?;
        let cluster = Self { client, nodes, launcher, layout, network };
        cluster.wait_for_leaders().await?;
        Ok(cluster)
    }

    /// Returns a node.
    pub fn node(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).unwrap_or_else(|| panic!("the cluster has no node {id}"))
    }

    /// The ids of all nodes.
    #[must_use]
    pub fn ids(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    /// The addresses of all nodes.
    #[must_use]
    pub fn addresses(&self) -> Vec<String> {
        self.nodes.values().map(|node| node.address.to_string()).collect()
    }

    /// Connects a client with a slot map of its own.
    pub async fn connect(&self) -> Result<Client> {
        Ok(Client::connect_with(self.addresses(), self.layout.options.clone()).await?)
    }

    /// Kills nodes in the same moment. Fails if one of them has ended by itself.
    pub fn kill(&mut self, ids: &[NodeId]) -> Result<()> {
        self.require_alive()?;
        ids.iter().try_for_each(|id| self.node(*id).process.signal(Signal::KILL))?;
        ids.iter().for_each(|id| self.node(*id).process.kill());
        Ok(())
    }

    /// Starts nodes again, all at once, and waits until they are ready. Those that run are killed first.
    pub async fn restart(&mut self, ids: &[NodeId]) -> Result<()> {
        ids.iter().try_for_each(|id| self.node(*id).process.spawn())?;
        for id in ids {
            self.node(*id).process.ready().await.with_context(|| format!("node {id} does not start"))?;
        }
        Ok(())
    }

    /// Fails if a node has ended by itself.
    pub fn require_alive(&mut self) -> Result<()> {
        for (id, node) in &mut self.nodes {
            if let Some(status) = node.process.exit_status()? {
                bail!("node {id} has ended by itself ({status}):\n{}", node.process.recent_log()?);
            }
        }
        Ok(())
    }

    /// Adds a node, and returns its id.
    pub async fn join(&mut self) -> Result<NodeId> {
        let next = self.client.topology().next_node();
        let node = Node::prepare(next, &self.layout, &self.launcher, &mut self.network)?;
        self.admit(node).await
    }

    /// Starts a node again with an empty disk and without its id, and returns its new id.
    pub async fn replace(&mut self, id: NodeId) -> Result<NodeId> {
        let mut node = self.nodes.remove(&id).context("the node is unknown")?;
        node.wipe()?;
        node.unset("node")?;
        self.admit(node).await
    }

    async fn admit(&mut self, mut node: Node) -> Result<NodeId> {
        node.configure(&format!("join = {:?}", self.addresses()))?;
        node.process.restart().await?;
        let topology = eventually(async || Ok(self.client.current_topology().await?)).await?;
        let newest = topology.nodes.iter().rfind(|(_, each)| each.address == node.address.to_string());
        let id = *newest.context("the node is ready, but the topology does not have it")?.0;
        self.nodes.insert(id, node);
        Ok(id)
    }

    /// Silences the connections that one running node opens to another. The layout must be [relayed](Layout::relayed).
    pub fn cut(&self, from: NodeId, to: NodeId) {
        assert!(self.layout.has_relays, "only relays cut links");
        if let Some(process) = self.nodes[&from].process.id() {
            self.network.cut(process, self.nodes[&to].address);
        }
    }

    /// Cuts all links between these nodes and the others. Clients still reach all of them.
    pub fn isolate(&self, ids: &[NodeId]) {
        for other in self.nodes.keys().filter(|other| !ids.contains(other)) {
            for id in ids {
                self.cut(*id, *other);
                self.cut(*other, *id);
            }
        }
    }

    /// Restores all links.
    pub fn heal(&self) {
        self.network.heal();
    }

    /// Returns the replicas of a group on the nodes that answer.
    pub async fn replicas(&self, group: GroupId) -> BTreeMap<NodeId, ReplicaStatus> {
        let nodes = self.client.status().await.into_iter();
        nodes.filter_map(|(id, status)| Some((id, status.ok()?.replicas.remove(&group)?))).collect()
    }

    /// Waits until a node that answers leads a group, and returns it.
    pub async fn leader(&self, group: GroupId) -> Result<NodeId> {
        eventually(async || {
            let replicas = self.replicas(group).await;
            let leaders =
                replicas.iter().filter(|(id, replica)| replica.leader == **id && replica.has_majority);
            let newest = leaders.max_by_key(|(_, replica)| replica.term).map(|(id, _)| *id);
            newest.with_context(|| format!("{} has no leader: {replicas:?}", group_name(group)))
        })
        .await
    }

    /// Waits until each group has a leader.
    pub async fn wait_for_leaders(&self) -> Result<()> {
        for group in self.client.topology().groups.keys() {
            self.leader(*group).await?;
        }
        Ok(())
    }

    /// Waits until no slot, replica or node is on its way.
    pub async fn settle(&self) -> Result<()> {
        eventually(async || {
            let topology = self.client.current_topology().await?;
            let (groups, nodes) = (&topology.groups, &topology.nodes);
            ensure!(topology.slot_move.is_none(), "slots are moving: {:?}", topology.slot_move);
            ensure!(groups.values().all(|group| group.change.is_none()), "a replica is moving: {groups:?}");
            ensure!(
                nodes.values().all(|node| !node.is_leaving && node.successor == 0),
                "a node is leaving: {nodes:?}"
            );
            Ok(())
        })
        .await
    }
}
