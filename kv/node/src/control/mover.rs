//! Moves slots from one shard to another while they are written.
//!
//! 1. The topology records the move.
//! 2. The target imports a scan of the slots, and then the changes since.
//! 3. The source fences the slots, so that writes wait. The target imports the last changes.
//! 4. The topology gets the new slot map and the index of the fence. This decides the move.
//! 5. Both shards commit: the target serves the slots, the source deletes them. The topology forgets the move.
//!
//! The next leader of the metadata group repeats step 5 of a decided move. It removes any other move from the topology, and both shards cancel it.

use std::collections::BTreeSet;
use std::time::Duration;

use hollowcast_kv_client::internal::{MAX_MESSAGE_BYTES, group_name, within};
use hollowcast_kv_client::proto::shard_client::ShardClient;
use hollowcast_kv_client::proto::{
    MoveSlotsRequest, ShardChanges, ShardScanRequest, ShardWatchRequest, SlotMove,
};
use hollowcast_kv_client::{
    Change, Channel, Entry, Error, ErrorKind, GroupId, METADATA, Result, Route, SLOTS, Selection, Token,
    Topology, slot_of,
};
use prost::Message;
use tonic::Streaming;

use super::{conflict, require_space};
use crate::node::Host;
use crate::proto::MoveStep;
use crate::proto::command::Action;
use crate::proto::move_step::Kind;
use crate::store::PAGE_BYTES;

/// The size of one move. The source deletes the slots in one step, during which its other writes wait.
const MOVE_BYTES: u64 = 8 << 20;
const MOVE_KEYS: u64 = 40_000;
/// The time for which a fence may stand before the move is decided.
const FENCE_LIMIT: Duration = Duration::from_millis(1500);
const PATIENCE: Duration = Duration::from_secs(4);
/// A change of leader breaks a move off.
const ATTEMPTS: usize = 3;

impl MoveStep {
    pub(crate) fn new(kind: Kind, slot_move: &SlotMove) -> Self {
        Self { kind: kind.into(), slot_move: Some(slot_move.clone()), ..Self::default() }
    }
}

impl Host {
    /// Moves as many of the slots as fit into one move.
    pub(crate) async fn move_slots(&self, request: MoveSlotsRequest) -> Result<Topology> {
        let _moving = self.moving.lock().await;
        let mut topology = self.end_move().await?;
        let mut failures = 0;
        while let Some(plan) = self.plan_move(&topology, &request).await? {
            let decided = self.decide_move(plan.clone()).await;
            topology = self.end_move().await?;
            // The answer to the decision may have been lost.
            let Some(error) = decided.err().filter(|_| topology.slots[plan.slots[0] as usize] != plan.target)
            else {
                tracing::info!(
                    "{} slots have moved from shard {} to shard {}",
                    plan.slots.len(),
                    plan.source,
                    plan.target
                );
                break;
            };
            tracing::warn!(%error, "a move of slots was undone");
            failures += 1;
            if failures == ATTEMPTS {
                let message =
                    format!("the move was undone, and shard {} keeps the slots: {error}", plan.source);
                return Err(Error::new(ErrorKind::Undone, message));
            }
        }
        Ok(topology)
    }

    pub(super) async fn end_orphaned_move(&self) -> Result<()> {
        match self.moving.try_lock() {
            Ok(_moving) if self.client.topology().slot_move.is_some() => self.end_move().await.map(drop),
            _ => Ok(()),
        }
    }

    /// Chooses slots of one source, or none if the target has them all.
    async fn plan_move(&self, topology: &Topology, request: &MoveSlotsRequest) -> Result<Option<SlotMove>> {
        let (target, slots) = (request.target, request.slots.iter().copied().collect::<BTreeSet<_>>());
        if let Some(slot) = slots.last().filter(|slot| **slot >= SLOTS) {
            return Err(Error::invalid(format!("expected slots from 0 to {}, found {slot}", SLOTS - 1)));
        }
        if target == METADATA {
            return Err(Error::invalid("the metadata group has no slots; choose a shard"));
        }
        let receivers: Vec<_> = topology.group(target)?.nodes().collect();
        let owner = |slot: &u32| topology.slots[*slot as usize];
        let Some(source) = slots.iter().map(owner).find(|shard| *shard != target) else { return Ok(None) };
        let survey = self.survey(topology.group(source)?.nodes().chain(receivers.clone()).collect()).await;
        survey.require_majority(
            &format!("the slots stay in shard {source}, because {} has", group_name(target)),
            &receivers,
        )?;
        receivers.iter().filter_map(|node| survey.0.get(node)).try_for_each(require_space)?;
        let sizes = survey.0.values().filter_map(|node| node.replicas.get(&source));
        let parts =
            sizes.map(|shard| (shard.bytes / MOVE_BYTES).max(shard.keys / MOVE_KEYS)).max().unwrap_or(0) + 1;
        let count = topology.slots_of(source).count().div_ceil(parts as usize);
        let slots = slots.into_iter().filter(|slot| owner(slot) == source).take(count).collect();
        Ok(Some(SlotMove { slots, source, target, ..SlotMove::default() }))
    }

    /// Steps 1 to 4.
    async fn decide_move(&self, plan: SlotMove) -> Result<()> {
        let begin = |topology: &mut Topology| {
            let is_outdated = plan.slots.iter().any(|slot| topology.slots[*slot as usize] != plan.source);
            match topology.slot_move.replace(SlotMove { id: topology.version, ..plan.clone() }) {
                None if !is_outdated => Ok(()),
                _ => Err(conflict("another move came first")),
            }
        };
        let slot_move = self.edit(&begin).await?.slot_move.expect("the move was recorded");
        let fence = Copier { host: self, slot_move: &slot_move, imports: 0 }.run().await?;
        let decide = |topology: &mut Topology| {
            let recorded = topology.slot_move.as_mut().filter(|recorded| recorded.id == slot_move.id);
            recorded
                .ok_or_else(|| conflict("a new leader of the metadata group has ended the move"))?
                .fence = Some(fence);
            plan.slots.iter().for_each(|slot| topology.slots[*slot as usize] = plan.target);
            Ok(())
        };
        self.edit(&decide).await.map(drop)
    }

    /// Undoes the recorded move if it is not decided, and completes it otherwise.
    async fn end_move(&self) -> Result<Topology> {
        let topology = self.forget_move(|recorded| recorded.fence.is_none()).await?;
        let Some(decided) = &topology.slot_move else { return Ok(topology) };
        for shard in [decided.target, decided.source] {
            self.take_step(shard, MoveStep::new(Kind::Commit, decided)).await?;
        }
        self.forget_move(|recorded| recorded == decided).await
    }

    async fn forget_move(&self, is_over: impl Fn(&SlotMove) -> bool + Sync) -> Result<Topology> {
        self.edit(&|topology| {
            topology.slot_move.take_if(|recorded| is_over(recorded));
            Ok(())
        })
        .await
    }

    /// Returns the last write of the shard.
    async fn take_step(&self, shard: GroupId, step: MoveStep) -> Result<Token> {
        Ok(self.propose(shard, Route::read(shard).with_patience(PATIENCE), Action::Step(step)).await?.token())
    }
}

/// Steps 2 and 3.
struct Copier<'m> {
    host: &'m Host,
    slot_move: &'m SlotMove,
    imports: u64,
}

impl Copier<'_> {
    /// Returns the index of the fence.
    async fn run(mut self) -> Result<u64> {
        let source = self.slot_move.source;
        let request = &ShardWatchRequest { selection: None, after: self.copy_scan().await? };
        let open = |channel| async move { shard(channel).watch(request.clone()).await };
        let mut changes = self.host.client.call(Route::read(source), open).await?;
        let reached = self.copy_changes(&mut changes, None).await?;
        let fenced = async {
            let fence = self.host.take_step(source, MoveStep::new(Kind::Fence, self.slot_move)).await?.index;
            if fence > reached {
                self.copy_changes(&mut changes, Some(fence)).await?;
            }
            Ok(fence)
        };
        tokio::time::timeout(FENCE_LIMIT, fenced)
            .await
            .map_err(|_| Error::unavailable("writes would have waited too long; try again"))?
    }

    /// Returns the last write that the scan has.
    async fn copy_scan(&mut self) -> Result<Option<Token>> {
        let SlotMove { source, slots, .. } = self.slot_move;
        let request =
            &ShardScanRequest { shard: *source, selection: Some(Selection::default()), slots: slots.clone() };
        let open = |channel| async move { shard(channel).scan(request.clone()).await };
        let mut pages = self.host.client.call(Route::read(*source), open).await?;
        let mut last = None;
        // The first page is empty. Its import proves that the target is founded, which must happen before the slot map changes.
        while let Some(page) = within(PATIENCE, pages.message()).await? {
            last = last.or(page.last);
            self.host.throttle.admit(page.encoded_len()).await;
            let as_change = |Entry { namespace, key, value, revision }| Change {
                namespace,
                key,
                value: Some(value),
                revision,
            };
            self.import(page.entries.into_iter().map(as_change).collect()).await?;
        }
        Ok(last)
    }

    /// Copies the changes up to an index, or else up to the present, and returns the index that it has reached.
    async fn copy_changes(
        &mut self,
        changes: &mut Streaming<ShardChanges>,
        mut goal: Option<u64>,
    ) -> Result<u64> {
        let (mut collected, mut bytes) = (Vec::new(), 0);
        loop {
            let mut page = within(PATIENCE, changes.message())
                .await?
                .ok_or_else(|| Error::unavailable("the source has stopped"))?;
            page.changes.retain(|change| {
                self.slot_move.slots.binary_search(&slot_of(&change.namespace, &change.key)).is_ok()
            });
            bytes += page.encoded_len();
            collected.append(&mut page.changes);
            let is_done = page.index >= *goal.get_or_insert(page.newest);
            if !collected.is_empty() && (is_done || bytes >= PAGE_BYTES) {
                self.import(std::mem::take(&mut collected)).await?;
                bytes = 0;
            }
            if is_done {
                return Ok(page.index);
            }
        }
    }

    async fn import(&mut self, changes: Vec<Change>) -> Result<()> {
        self.imports += 1;
        let step = MoveStep { number: self.imports, changes, ..MoveStep::new(Kind::Import, self.slot_move) };
        self.host.take_step(self.slot_move.target, step).await.map(drop)
    }
}

fn shard(channel: Channel) -> ShardClient<Channel> {
    ShardClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}
