//! Administration.

use std::sync::Arc;

use hollowcast_kv_client::internal::{group_name, listed, node_of};
use hollowcast_kv_client::proto::admin_server::Admin;
use hollowcast_kv_client::proto::{
    ChangeReplicaRequest, CreateShardRequest, DrainRequest, Feed, MoveSlotsRequest, NodeStatus,
    StatusRequest, TransferLeaderRequest,
};
use hollowcast_kv_client::{Error, Namespace, Result, Topology};
use tonic::{Request, Response, Status};

use super::rights::{Guarded, caller, permitted};
use super::{Reply, Services};
use crate::node::Host;

#[tonic::async_trait]
impl Admin for Services {
    async fn get_status(&self, _: Request<StatusRequest>) -> Reply<NodeStatus> {
        Ok(Response::new(self.host()?.status()))
    }

    async fn transfer_leader(&self, request: Request<TransferLeaderRequest>) -> Reply<Topology> {
        self.reply(self.host()?.transfer_leader(permitted(request)?).await)
    }

    async fn change_replica(&self, request: Request<ChangeReplicaRequest>) -> Reply<Topology> {
        self.reply(self.metadata_leader().await?.change_replica(permitted(request)?).await)
    }

    async fn move_slots(&self, request: Request<MoveSlotsRequest>) -> Reply<Topology> {
        self.reply(self.metadata_leader().await?.move_slots(permitted(request)?).await)
    }

    async fn create_shard(&self, request: Request<CreateShardRequest>) -> Reply<Topology> {
        self.reply(self.metadata_leader().await?.create_shard(permitted(request)?.nodes).await)
    }

    async fn drain(&self, request: Request<DrainRequest>) -> Reply<Topology> {
        self.reply(self.metadata_leader().await?.drain(permitted(request)?.node).await)
    }

    async fn put_namespace(&self, request: Request<Namespace>) -> Reply<Topology> {
        let (host, namespace) = (self.metadata_leader().await?, permitted(request)?);
        let put = |topology: &mut Topology| {
            host.settings
                .schemas
                .check_namespace(&namespace, &topology.namespaces)
                .map_err(Error::invalid)?;
            topology.namespaces.insert(namespace.name.clone(), namespace.clone());
            Ok(())
        };
        self.reply(host.edit(&put).await)
    }

    async fn put_feed(&self, request: Request<Feed>) -> Reply<Topology> {
        let (host, feed) = (self.metadata_leader().await?, request.get_ref());
        let put = |topology: &mut Topology| {
            let replaced = topology.feeds.get(&feed.dataset);
            replaced.into_iter().chain([feed]).try_for_each(|feed| feed.permit(caller(&request)))?;
            topology.feeds.insert(feed.dataset.clone(), feed.clone());
            topology.feeds.retain(|_, feed| !feed.namespaces.is_empty());
            Ok(())
        };
        self.reply(host.edit(&put).await)
    }
}

impl Services {
    pub(super) async fn metadata_leader(&self) -> Result<&Arc<Host>, Status> {
        let host = self.host()?;
        self.reply(host.lead_metadata().await).map(|_| host)
    }
}

impl Host {
    async fn transfer_leader(
        &self,
        TransferLeaderRequest { group, node }: TransferLeaderRequest,
    ) -> Result<Topology> {
        let replica = self.replica(group)?;
        replica.linearize().await?;
        let Some(successor) = replica.raft.voter_ids().find(|voter| node_of(*voter) == node) else {
            let nodes = listed(replica.raft.voter_ids().map(node_of));
            return Err(Error::invalid(format!(
                "{} has no replica on node {node}; it is on nodes {nodes}",
                group_name(group)
            )));
        };
        if replica.successors().contains(&successor) {
            self.require_fit(group, node).await?;
            replica.hand_over(successor).await?;
        } else if successor != replica.id {
            return Err(Error::unavailable(format!("node {node} does not answer the leader")));
        }
        Ok(Topology::clone(&self.client.topology()))
    }
}
