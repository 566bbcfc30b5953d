//! Inspects and changes the cluster itself. If a future is dropped, the cluster completes or undoes the step that has begun.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tonic::{Response, Status};

use crate::internal::{MAX_MESSAGE_BYTES, within};
use crate::proto::admin_client::AdminClient;
use crate::proto::{
    ChangeReplicaRequest, CreateShardRequest, DrainRequest, Feed, MoveSlotsRequest, NodeStatus,
    StatusRequest, TransferLeaderRequest,
};
use crate::routing::ATTEMPT;
use crate::{
    Channel, Client, Error, ErrorKind, GroupId, METADATA, Namespace, NodeId, Result, Route, Slot, Topology,
};

/// The time for a request that moves some megabytes. A dead node is noticed much earlier, by its connection.
const MOVE_PATIENCE: Duration = Duration::from_secs(600);

impl Client {
    /// Asks a node about itself.
    pub async fn node_status(&self, node: NodeId) -> Result<NodeStatus> {
        self.require_nodes()?;
        let topology = self.topology();
        let mut admin =
            admin(self.options().channels.to_member(&topology.node(node)?.address, topology.cluster)?);
        let status =
            within(ATTEMPT, admin.get_status(StatusRequest {})).await.map_err(Error::of_read)?.into_inner();
        if status.node != node {
            return Err(Error::unavailable(format!("node {} has taken its address", status.node)));
        }
        Ok(status)
    }

    /// Asks all nodes about themselves.
    pub async fn status(&self) -> BTreeMap<NodeId, Result<NodeStatus>> {
        let nodes: Vec<_> = self.topology().nodes.keys().copied().collect();
        let answers = nodes.into_iter().map(|node| async move { (node, self.node_status(node).await) });
        join_all(answers).await.into_iter().collect()
    }

    /// Makes the replica on a node the leader of its group.
    pub async fn transfer_leader(&self, group: GroupId, node: NodeId) -> Result<()> {
        let request = TransferLeaderRequest { group, node };
        let route = Route::read(group).with_patience(4 * ATTEMPT);
        self.administer(route, |mut admin| async move { admin.transfer_leader(request).await })
            .await
            .map(drop)
    }

    /// Adds a replica on a node, removes one, or does both, and waits until that is done or undone.
    pub async fn change_replica(
        &self,
        group: GroupId,
        add: Option<NodeId>,
        remove: Option<NodeId>,
    ) -> Result<()> {
        let request = ChangeReplicaRequest { group, add, remove };
        self.administer(
            Route::write(METADATA),
            |mut admin| async move { admin.change_replica(request).await },
        )
        .await?;
        let ended =
            |topology: &Topology| topology.groups.get(&group).filter(|group| group.change.is_none()).cloned();
        let group = self.wait_for_topology(ended).await;
        match add {
            Some(node) if group.member_on(node).is_none() => Err(Error::new(
                ErrorKind::Undone,
                format!("the replica on node {node} was not added: {}", group.failure),
            )),
            _ => Ok(()),
        }
    }

    /// Moves slots to a shard, some megabytes at a time. `progress` gets the number of them that the shard has.
    ///
    /// After an error, each slot is whole at its old shard or at the new one, and the call can be repeated.
    pub async fn move_slots(
        &self,
        slots: &[Slot],
        target: GroupId,
        mut progress: impl FnMut(usize),
    ) -> Result<()> {
        let route = Route::read(METADATA).with_patience(MOVE_PATIENCE);
        let mut left = slots.to_vec();
        while !left.is_empty() {
            let request = &MoveSlotsRequest { slots: left.clone(), target };
            let topology = self
                .administer(route, |mut admin| async move { admin.move_slots(request.clone()).await })
                .await?;
            left.retain(|slot| topology.slots[*slot as usize] != target);
            progress(slots.len() - left.len());
        }
        Ok(())
    }

    /// Creates a shard without slots, with a replica on each of the nodes.
    pub async fn create_shard(&self, nodes: &[NodeId]) -> Result<GroupId> {
        let request = || CreateShardRequest { nodes: nodes.to_vec() };
        let topology =
            self.administer(Route::write(METADATA), |mut admin| async move {
                admin.create_shard(request()).await
            })
            .await?;
        Ok(topology.shards().last().expect("a shard was created"))
    }

    /// Moves all replicas away from a node and removes it from the cluster. `progress` gets the number of replicas that are left.
    pub async fn drain(&self, node: NodeId, mut progress: impl FnMut(usize)) -> Result<()> {
        self.administer(Route::write(METADATA), |mut admin| async move {
            admin.drain(DrainRequest { node }).await
        })
        .await?;
        let is_gone = |topology: &Topology| {
            progress(topology.groups.values().filter_map(|group| group.member_on(node)).count());
            (!topology.nodes.contains_key(&node)).then_some(Ok(()))
        };
        self.wait_for_topology(is_gone).await
    }

    /// Creates a namespace, or extends its schema. A namespace that exists in this form is no error.
    pub async fn put_namespace(&self, namespace: &Namespace) -> Result<()> {
        self.administer(Route::read(METADATA), |mut admin| async move {
            admin.put_namespace(namespace.clone()).await
        })
        .await
        .map(drop)
    }

    /// Records which namespaces a dataset carries. A feed without namespaces is forgotten.
    pub async fn put_feed(&self, feed: &Feed) -> Result<()> {
        self.administer(Route::read(METADATA), |mut admin| async move { admin.put_feed(feed.clone()).await })
            .await
            .map(drop)
    }

    async fn administer<F>(
        &self,
        route: Route,
        send: impl Fn(AdminClient<Channel>) -> F,
    ) -> Result<Arc<Topology>>
    where
        F: Future<Output = Result<Response<Topology>, Status>> + Send,
    {
        self.require_nodes()?;
        Ok(self.learn(self.call(route, |channel| send(admin(channel))).await?))
    }

    fn require_nodes(&self) -> Result<()> {
        match self.0.uses_proxy {
            true => Err(Error::invalid("a proxy only reads and writes keys; give the address of a node")),
            false => Ok(()),
        }
    }
}

fn admin(channel: Channel) -> AdminClient<Channel> {
    AdminClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}
