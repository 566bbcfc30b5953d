//! Reads and writes the replicas of this node.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use async_stream::try_stream;
use futures::{StreamExt, TryStreamExt, stream};
use hollowcast_kv_client::proto::shard_server::Shard;
use hollowcast_kv_client::proto::{
    GetReply, GetRequest, ShardChanges, ShardPage, ShardScanRequest, ShardWatchRequest,
};
use hollowcast_kv_client::{
    Batch, Error, GroupId, Operation, Result, Selection, Slot, Topology, Written, slot_of,
};
use tokio::time::timeout;
use tonic::Request;

use super::rights::permitted;
use super::unread::{limit_scan, limit_watch};
use super::{Messages, Reply, Services};
use crate::Timed;
use crate::node::Host;
use crate::proto::command::Action;
use crate::replica::Replica;
use crate::store::Use;

/// The time for which a replica waits for the write of a token, before the client tries another one.
const TOKEN_PATIENCE: Duration = Duration::from_millis(500);
/// The longest pause between the messages of a watch.
const HEARTBEAT: Duration = Duration::from_millis(250);
/// The shortest pause between them, in which the changes of a busy shard gather.
const GATHERING: Duration = Duration::from_millis(10);

#[tonic::async_trait]
impl Shard for Services {
    type ScanStream = Messages<ShardPage>;
    type WatchStream = Messages<ShardChanges>;

    async fn get(&self, request: Request<GetRequest>) -> Reply<GetReply> {
        self.reply(self.host()?.get(permitted(request)?).await)
    }

    async fn write(&self, request: Request<Batch>) -> Reply<Written> {
        self.reply(self.host()?.write(permitted(request)?).await)
    }

    async fn scan(&self, request: Request<ShardScanRequest>) -> Reply<Self::ScanStream> {
        self.reply(self.host()?.scan(permitted(request)?).await)
    }

    async fn watch(&self, request: Request<ShardWatchRequest>) -> Reply<Self::WatchStream> {
        self.reply(self.host()?.watch(permitted(request)?).await.map(limit_watch))
    }
}

impl Host {
    /// Answers a default read from a replica of this node. Returns `None` for other reads, and if no voting replica here has the slot.
    pub(super) async fn get_without_peers(&self, request: &GetRequest) -> Option<GetReply> {
        let topology = self.client.topology();
        let group = topology.group(topology.shard_of(&request.namespace, &request.key)).ok()?;
        let is_default = !request.linearizable && request.at_least.is_none();
        // The leader may have to confirm a namespace that this node does not know.
        let is_known = topology.namespaces.contains_key(&request.namespace);
        if !is_default || !is_known || group.nodes().all(|node| node != self.id) {
            return None;
        }
        self.get(request.clone()).await.ok()
    }

    async fn get(&self, request: GetRequest) -> Result<GetReply> {
        let _stopwatch =
            self.stopwatch(if request.linearizable { Timed::LinearizableGet } else { Timed::Get });
        let GetRequest { namespace, key, at_least, .. } = &request;
        Operation::check_key(key)?;
        at_least.map_or(Ok(()), |token| token.require_cluster(self.client.topology().cluster))?;
        self.check(|topology| topology.namespace(namespace).map(drop)).await?;
        let slot = slot_of(namespace, key);
        let replica = self.replica_of(slot)?;
        let need = if request.needs_leader(replica.group) { Use::Exclusive } else { Use::Stale };
        if need == Use::Exclusive {
            replica.linearize().await?;
        } else if let Some(token) = at_least {
            let reached = timeout(TOKEN_PATIENCE, replica.machine.reach(token.index)).await;
            reached
                .map_err(|_| Error::unavailable(format!("the replica does not have the write {token}")))?;
        }
        replica.require_readable()?;
        let entry = replica.machine.state().await.get(namespace, key, need)?;
        self.count_request(slot);
        Ok(GetReply { entry })
    }

    async fn write(&self, batch: Batch) -> Result<Written> {
        let _stopwatch = self.stopwatch(Timed::Write);
        batch.check()?;
        let slots: Vec<_> = batch.operations.iter().map(|each| slot_of(&each.namespace, &each.key)).collect();
        let replica = self.replica_of(slots[0])?;
        if !replica.raft.is_leader() {
            return Err(replica.refusal());
        }
        if batch.operations.iter().any(|operation| operation.value.is_some()) {
            self.require_space_in(&replica)?;
        }
        self.check(|topology| self.check_operations(topology, &batch.operations)).await?;
        let written = replica.propose(Action::Write(batch)).await?;
        slots.into_iter().for_each(|slot| self.count_request(slot));
        Ok(written)
    }

    async fn scan(
        &self,
        ShardScanRequest { shard, selection, mut slots }: ShardScanRequest,
    ) -> Result<Messages<ShardPage>> {
        let _stopwatch = self.stopwatch(Timed::Scan);
        let replica = self.leader_for(shard, selection.as_ref()).await?;
        let view = replica.machine.view().await;
        let ownership = view.state.founded()?;
        slots.sort_unstable();
        slots.dedup();
        slots.iter().try_for_each(|slot| view.state.require_slot(*slot, Use::Stale))?;
        if slots.is_empty() && selection.is_some() {
            slots = ownership.slots.clone();
        }
        let mut exchanges = ownership.exchanges.clone();
        if let Some(open) = &ownership.open_move {
            // The target may already write the slots, so the client has to know of it.
            exchanges.entry(open.target).or_default();
        }
        let first = ShardPage { entries: Vec::new(), last: Some(view.state.last()), exchanges };
        let (frozen, replica) = (view.freeze(), Arc::downgrade(&replica));
        let rest = Arc::clone(&frozen)
            .scan(slots, selection.unwrap_or_default())
            .map_ok(|entries| ShardPage { entries, ..ShardPage::default() });
        let pages = stream::iter([Ok(first)]).chain(rest).map_err(Error::unavailable).err_into().boxed();
        Ok(limit_scan(pages, move || {
            frozen.retained_bytes(replica.upgrade().as_ref().map(|replica| &replica.machine))
        }))
    }

    async fn watch(&self, request: ShardWatchRequest) -> Result<Messages<ShardChanges>> {
        let (after, selection) = (request.after.unwrap_or_default(), request.selection.unwrap_or_default());
        after.require_cluster(self.client.topology().cluster)?;
        let replica = self.leader_for(after.shard, Some(&selection)).await?;
        let (client, last, mut index) = (self.client.clone(), replica.machine.progress().index, after.index);
        if index > last {
            return Err(Error::invalid(format!(
                "shard {} has {last} writes, but the position names {index}; use a position from a scan or a watch",
                after.shard
            )));
        }
        Ok(Box::pin(try_stream! {
            while replica.leads() {
                let page = replica.machine.view().await.changes(index, &selection)?;
                index = page.index;
                yield ShardChanges { topology_version: client.topology().version, ..page };
                if index == page.newest {
                    tokio::time::sleep(GATHERING).await;
                }
                let _ = timeout(HEARTBEAT, replica.machine.reach(index + 1)).await;
            }
            Err(replica.refusal())?;
        }))
    }

    fn replica_of(&self, slot: Slot) -> Result<Arc<Replica>> {
        self.replica(self.client.topology().slots[slot as usize])
    }

    async fn leader_for(&self, shard: GroupId, selection: Option<&Selection>) -> Result<Arc<Replica>> {
        let prefix = selection.map(|selection| &selection.prefix[..]).filter(|prefix| !prefix.is_empty());
        prefix.map_or(Ok(()), Operation::check_key)?;
        let namespaces = selection.map_or(&[][..], |selection| &selection.namespaces);
        self.check(|topology| namespaces.iter().try_for_each(|name| topology.namespace(name).map(drop)))
            .await?;
        let replica = self.replica(shard)?;
        replica.linearize().await?;
        Ok(replica)
    }

    /// Runs a check on the known topology. A refusal is checked again on the current one, which may have a new namespace or schema.
    async fn check(&self, check: impl Fn(&Topology) -> Result<()>) -> Result<()> {
        let Err(error) = check(&self.client.topology()) else { return Ok(()) };
        match timeout(3 * self.settings.election_timeout, Box::pin(self.client.current_topology())).await {
            Ok(Ok(topology)) => check(&topology),
            _ => Err(error),
        }
    }

    fn check_operations(&self, topology: &Topology, operations: &[Operation]) -> Result<()> {
        let mut revisions = operations.iter().filter_map(|operation| operation.expect?.revision);
        revisions.try_for_each(|revision| revision.require_cluster(topology.cluster))?;
        operations.chunk_by(|left, right| left.namespace == right.namespace).try_for_each(|operations| {
            let namespace = topology.namespace(&operations[0].namespace)?;
            self.settings.schemas.check_operations(namespace, operations).map_err(Error::invalid)
        })
    }

    fn stopwatch(&self, work: Timed) -> Stopwatch<'_> {
        Stopwatch { host: self, work, began: Instant::now() }
    }

    fn count_request(&self, slot: Slot) {
        self.requests[slot as usize].fetch_add(1, Relaxed);
    }
}

/// Reports the duration of a request when it is dropped, and so also if the request fails or its client gives up.
struct Stopwatch<'h> {
    host: &'h Host,
    work: Timed,
    began: Instant,
}

impl Drop for Stopwatch<'_> {
    fn drop(&mut self) {
        (self.host.timer)(self.work, self.began.elapsed());
    }
}
