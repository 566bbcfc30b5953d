//! Sends the messages of Raft. All groups share one connection to each node; `server::peer` is the other end.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_stream::stream;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, Stream, StreamExt};
use hollowcast_kv_client::internal::{MAX_MESSAGE_BYTES, node_of, within};
use hollowcast_kv_client::{Channel, Client, Error, ReplicaId};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{EmptyNode, RaftNetworkFactory, RaftNetworkV2};
use parking_lot::Mutex;
use prost::Message;
use tokio_util::task::TaskTracker;
use tonic::{Response, Status};

use super::{FollowerDisks, LogId, Snapshot, Types, Vote};
use crate::proto::peer_client::PeerClient;
use crate::proto::{self, AppendRequest, Recipient, SnapshotPart, TakeOverRequest};
use crate::store::{Contents, View};
use crate::throttle::Throttle;

/// The time for a follower to sync a full message. openraft gives up on heartbeats and votes earlier.
const PATIENCE: Duration = Duration::from_secs(10);
const COMMIT_DELAY: Duration = Duration::from_millis(3);

type Sent<T> = Result<T, RPCError<Types>>;

/// The way to a replica, from which those to the others of its group are made.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) client: Client,
    pub(crate) to: Recipient,
    pub(crate) throttle: Arc<Throttle>,
    /// The snapshots that are being sent.
    pub(crate) snapshots: TaskTracker,
    /// The last entry that each follower has acknowledged, and the leadership under which it did.
    pub(crate) acknowledged: Arc<Mutex<BTreeMap<ReplicaId, (Vote, Option<LogId>)>>>,
    pub(crate) disks: Arc<FollowerDisks>,
}

pub(crate) fn peer(channel: Channel) -> PeerClient<Channel> {
    PeerClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}

impl Network {
    fn peer(&self) -> Sent<PeerClient<Channel>> {
        let topology = self.client.topology();
        let node = topology.node(node_of(self.to.replica));
        node.and_then(|node| self.client.options().channels.to(&node.address)).map(peer).map_err(unreachable)
    }

    async fn request_vote(
        &self,
        request: VoteRequest<Types>,
        is_pre_vote: bool,
    ) -> Sent<VoteResponse<Types>> {
        let request = proto::VoteRequest { to: Some(self.to), is_pre_vote, ..request.into() };
        Ok(answer(self.peer()?.request_vote(request)).await?.into())
    }

    fn parts(&self, vote: Vote, view: View) -> BoxStream<'static, SnapshotPart> {
        let (mut pages, throttle) = (view.freeze().pairs(), Arc::clone(&self.throttle));
        let (to, vote, progress) = (Some(self.to), Some(vote.into()), Some(view.state.progress.clone()));
        Box::pin(stream! {
            yield SnapshotPart { to, vote, progress, ..SnapshotPart::default() };
            while let Some(page) = pages.next().await {
                let Ok(pairs) = page.inspect_err(|error| tracing::error!(%error, "cannot read a snapshot")) else {
                    return;
                };
                let part = SnapshotPart { pairs, ..SnapshotPart::default() };
                throttle.admit(part.encoded_len()).await;
                yield part;
            }
            yield SnapshotPart { is_last: true, ..SnapshotPart::default() };
        })
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Self;

    async fn new_client(&mut self, replica: ReplicaId, _: &EmptyNode) -> Self {
        Self { to: Recipient { replica, ..self.to }, ..self.clone() }
    }
}

impl RaftNetworkV2<Types> for Network {
    type SnapshotData = Contents;

    /// A follower has one request at a time, and the entries that arrive meanwhile share the next.
    fn stream_append<S>(
        &mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'_, Sent<BoxStream<'_, Sent<AppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        stream_append_sequential(self, with_shared_commits(requests.fuse().boxed()), option)
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Sent<AppendResult<Types>> {
        let (vote, previous) = (request.vote, request.prev_log_id);
        let last = request.entries.last().map(|entry| entry.log_id).or(previous);
        let known = self.acknowledged.lock().get(&self.to.replica).copied();
        let acknowledged = known.filter(|(earlier, _)| *earlier == vote).and_then(|(_, entry)| entry);
        self.disks.note_request(vote, self.to.replica);
        let reply =
            answer(self.peer()?.append(AppendRequest { to: Some(self.to), ..request.into() })).await?;
        self.disks.note_reply(self.to.replica, &reply);
        match (reply.higher_vote, previous) {
            (Some(higher), _) => Ok(Err(AppendError::HigherVote(higher.into()))),
            _ if reply.is_appended => {
                self.acknowledged.lock().insert(self.to.replica, (vote, last.max(acknowledged)));
                Ok(Ok(last))
            }
            (_, Some(log_id)) if previous > acknowledged => {
                Ok(Err(AppendError::Conflict { log_id, hint: None }))
            }
            // The follower runs on an old copy of its folder. openraft asserts that this never happens.
            _ => {
                Err(unreachable(Error::unavailable("the follower has lost entries that it had acknowledged")))
            }
        }
    }

    async fn vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Sent<VoteResponse<Types>> {
        self.request_vote(request, false).await
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> Sent<VoteResponse<Types>> {
        self.request_vote(request, true).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Sent<TransferLeaderResponse<Types>> {
        answer(self.peer()?.take_over(TakeOverRequest { to: Some(self.to), ..request.into() })).await?;
        Ok(Ok(()))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let Contents::Live(view) = snapshot.snapshot else {
            unreachable!("a state machine gives live snapshots")
        };
        let (_sending, mut peer) = (self.snapshots.token(), self.peer()?);
        // The connection would go on sending the parts after this future is dropped.
        let (_wanted, unwanted) = tokio::sync::oneshot::channel::<()>();
        tokio::select! {
            reply = peer.install_snapshot(self.parts(vote, view).take_until(unwanted)).boxed() => {
                Ok(SnapshotResponse::new(reply.map_err(unreachable)?.into_inner().into()))
            }
            closed = cancel => Err(closed.into()),
        }
    }
}

/// Holds a request without entries back for a moment, because the next one also tells the committed index.
fn with_shared_commits(
    mut requests: BoxStream<'static, AppendEntriesRequest<Types>>,
) -> BoxStream<'static, AppendEntriesRequest<Types>> {
    Box::pin(stream! {
        while let Some(mut request) = requests.next().await {
            if request.entries.is_empty()
                && let Ok(Some(next)) = tokio::time::timeout(COMMIT_DELAY, requests.next()).await
            {
                request = next;
            }
            yield request;
        }
    })
}

async fn answer<T>(request: impl Future<Output = Result<Response<T>, Status>>) -> Sent<T> {
    within(PATIENCE, request).await.map(Response::into_inner).map_err(unreachable)
}

/// openraft pauses before it repeats a request that has failed in this way.
fn unreachable(error: impl std::error::Error + 'static) -> RPCError<Types> {
    RPCError::Unreachable(Unreachable::new(&error))
}
