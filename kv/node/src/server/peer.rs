//! Answers other nodes.

use std::io;
use std::sync::Arc;

use async_stream::try_stream;
use futures::stream::BoxStream;
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::{Error, ErrorKind, GroupId, Result, Topology, Written};
use tokio::time::Instant;
use tonic::{Request, Response, Streaming};

use super::{Reply, Services};
use crate::node::Host;
use crate::proto::command::Action;
use crate::proto::peer_server::Peer;
use crate::proto::{
    AppendReply, AppendRequest, HelloReply, HelloRequest, JoinRequest, Pair, Proposal, Recipient,
    SnapshotPart, TakeOverReply, TakeOverRequest, Vote, VoteReply, VoteRequest,
};
use crate::replica::Replica;
use crate::store::{Contents, blocking};

#[tonic::async_trait]
impl Peer for Services {
    async fn hello(&self, _: Request<HelloRequest>) -> Reply<HelloReply> {
        Ok(Response::new(HelloReply {
            identity: Some(self.store.identity()),
            plan: Some(Topology::clone(&self.plan)),
        }))
    }

    async fn join(&self, request: Request<JoinRequest>) -> Reply<Topology> {
        self.reply(self.metadata_leader().await?.join(request.into_inner()).await)
    }

    async fn propose(&self, request: Request<Proposal>) -> Reply<Written> {
        self.reply(self.host()?.accept(request.into_inner()).await)
    }

    async fn append(&self, request: Request<AppendRequest>) -> Reply<AppendReply> {
        let request = request.into_inner();
        let (replica, committed) = (self.recipient(request.to)?, request.committed);
        // Raft does not answer while the disk hangs.
        replica.note_committed(committed.map_or(0, |entry| entry.index));
        let reply =
            AppendReply::from(replica.raft.append_entries(request.into()).await.map_err(Error::unavailable)?);
        if reply.higher_vote.is_none() {
            replica.hear(Instant::now(), committed.map(Into::into));
        }
        Ok(Response::new(AppendReply { low_free_bytes: self.host()?.low_free_bytes(), ..reply }))
    }

    async fn request_vote(&self, request: Request<VoteRequest>) -> Reply<VoteReply> {
        let request = request.into_inner();
        let raft = &self.recipient(request.to)?.raft;
        let response = if request.is_pre_vote {
            raft.pre_vote(request.into()).await
        } else {
            raft.vote(request.into()).await
        };
        Ok(Response::new(response.map_err(Error::unavailable)?.into()))
    }

    async fn take_over(&self, request: Request<TakeOverRequest>) -> Reply<TakeOverReply> {
        let request = request.into_inner();
        let handled = self.recipient(request.to)?.raft.handle_transfer_leader(request.into()).await;
        handled.map_err(Error::unavailable)?.map_err(Error::unavailable)?;
        Ok(Response::new(TakeOverReply {}))
    }

    async fn install_snapshot(&self, request: Request<Streaming<SnapshotPart>>) -> Reply<Vote> {
        let mut parts = request.into_inner();
        let SnapshotPart { to, vote, progress, .. } = parts.message().await?.unwrap_or_default();
        let (host, replica) = (self.host()?, self.recipient(to)?);
        host.require_space()?;
        let (machine, pages) =
            (replica.machine.clone(), pages(Arc::clone(host), Arc::clone(&replica), parts));
        let spare = blocking(move || machine.receive(pages)).await.map_err(Error::unavailable)?;
        let snapshot = Contents::Received(spare, progress.unwrap_or_default()).into();
        let installed = replica.raft.install_full_snapshot(vote.unwrap_or_default().into(), snapshot).await;
        tracing::info!(group = replica.group, "received a snapshot of {}", group_name(replica.group));
        Ok(Response::new(installed.map_err(Error::unavailable)?.vote.into()))
    }
}

impl Services {
    /// A message for an earlier replica at this address must not reach the present one.
    fn recipient(&self, to: Option<Recipient>) -> Result<Arc<Replica>> {
        let Recipient { cluster, group, replica: id } = to.unwrap_or_default();
        let replica = self.host()?.replica_in(cluster, group)?;
        if replica.id == id {
            Ok(replica)
        } else {
            Err(Error::new(ErrorKind::Moved, "the node has another replica of the group"))
        }
    }
}

impl Host {
    fn replica_in(&self, cluster: u32, group: GroupId) -> Result<Arc<Replica>> {
        if cluster != self.client.topology().cluster {
            return Err(Error::new(ErrorKind::OtherCluster, "the node belongs to another cluster"));
        }
        self.replica(group)
    }

    async fn accept(&self, Proposal { cluster, group, command }: Proposal) -> Result<Written> {
        let replica = self.replica_in(cluster, group)?;
        let action = command.and_then(|command| command.action);
        let action = action.ok_or_else(|| {
            Error::invalid(format!("node {} does not know the command; upgrade it", self.id))
        })?;
        if matches!(&action, Action::Step(step) if !step.changes.is_empty()) {
            self.require_space_in(&replica)?;
        }
        let written = replica.propose(action).await?;
        self.learn_from(&replica).await;
        Ok(written)
    }
}

/// The pairs of a snapshot. They end with an error unless the last part arrives.
fn pages(
    host: Arc<Host>,
    replica: Arc<Replica>,
    mut parts: Streaming<SnapshotPart>,
) -> BoxStream<'static, io::Result<Vec<Pair>>> {
    Box::pin(try_stream! {
        loop {
            let part = parts.message().await.map_err(io::Error::other)?.ok_or(io::ErrorKind::UnexpectedEof)?;
            host.require_space().map_err(io::Error::other)?;
            replica.note_snapshot_part();
            yield part.pairs;
            if part.is_last {
                break;
            }
        }
    })
}
