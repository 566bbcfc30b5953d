//! Reports the replicas that are stuck or damaged.

use std::collections::BTreeMap;
use std::time::Duration;

use hollowcast_kv_client::internal::within;
use hollowcast_kv_client::proto::NodeStatus;
use hollowcast_kv_client::{Client, Error, GroupId, NodeId, Result};
use tonic::{Request, Response};

use super::{Reply, Services};
use crate::proto::health_client::HealthClient;
use crate::proto::health_server::Health;
use crate::proto::{ProblemsReply, ProblemsRequest};

/// As long as for the status, so that a silent node delays no longer.
const PATIENCE: Duration = Duration::from_secs(1);

#[tonic::async_trait]
impl Health for Services {
    async fn get_problems(&self, _: Request<ProblemsRequest>) -> Reply<ProblemsReply> {
        let replicas = self.host()?.replica_health().into_iter();
        let problems = replicas.filter_map(|(group, health)| Some((group, health.problem?))).collect();
        Ok(Response::new(ProblemsReply { problems }))
    }
}

/// Asks a node for its status, and for the problem of each replica that is stuck or damaged.
pub async fn status_with_problems(
    client: &Client,
    node: NodeId,
) -> Result<(NodeStatus, BTreeMap<GroupId, String>)> {
    let (status, problems) = tokio::join!(client.node_status(node), problems(client, node));
    Ok((status?, problems?))
}

/// This does not check who answers at the address; the status does.
async fn problems(client: &Client, node: NodeId) -> Result<BTreeMap<GroupId, String>> {
    let channel = client.options().channels.to(&client.topology().node(node)?.address)?;
    let mut health = HealthClient::new(channel);
    let reply = within(PATIENCE, health.get_problems(ProblemsRequest {})).await.map_err(Error::of_read)?;
    Ok(reply.into_inner().problems)
}
