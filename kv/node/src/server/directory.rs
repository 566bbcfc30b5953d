//! Hands out the topology.

use std::time::Duration;

use hollowcast_kv_client::proto::directory_server::Directory;
use hollowcast_kv_client::proto::{TopologyReply, TopologyRequest};
use hollowcast_kv_client::{Client, METADATA, Result, Topology};
use tonic::{Request, Response};

use super::{Proxy, Reply, Services};
use crate::node::Host;
use crate::replica::Replica;

const LONGEST_WAIT: Duration = Duration::from_secs(1);

#[tonic::async_trait]
impl Directory for Services {
    async fn get_topology(&self, request: Request<TopologyRequest>) -> Reply<TopologyReply> {
        let (host, TopologyRequest { after, linearizable }) = (self.host()?, request.into_inner());
        if linearizable {
            self.reply(host.lead_metadata().await)?;
        }
        Ok(Response::new(TopologyReply {
            topology: version_after(&host.client, after).await,
            is_proxy: false,
        }))
    }
}

#[tonic::async_trait]
impl Directory for Proxy {
    async fn get_topology(&self, request: Request<TopologyRequest>) -> Reply<TopologyReply> {
        let (client, TopologyRequest { after, linearizable }) = (self.client()?, request.into_inner());
        if linearizable {
            client.current_topology().await?;
        }
        Ok(Response::new(TopologyReply { topology: version_after(client, after).await, is_proxy: true }))
    }
}

impl Host {
    /// Fails unless this node leads the metadata group. Its topology is then the current one.
    pub(crate) async fn lead_metadata(&self) -> Result<()> {
        let replica = self.replica(METADATA)?;
        replica.linearize().await?;
        self.learn_from(&replica).await;
        Ok(())
    }

    /// Takes the topology from a replica that has a newer one.
    pub(super) async fn learn_from(&self, replica: &Replica) {
        let applied = replica.machine.state().await.topology.clone();
        if let Some(newer) = applied.filter(|applied| applied.version > self.client.topology().version) {
            self.client.learn(Topology::clone(&newer));
        }
    }
}

async fn version_after(client: &Client, version: u64) -> Option<Topology> {
    let mut topologies = client.topologies();
    let newer =
        tokio::time::timeout(LONGEST_WAIT, topologies.wait_for(|topology| topology.version > version)).await;
    newer.ok()?.ok().map(|topology| Topology::clone(&topology))
}
