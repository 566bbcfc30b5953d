//! A cluster with its feed, and the faults that they suffer.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::ValueEnum;
use fastrand::Rng;
use hollowcast_kv_client::{Error, ErrorKind, GroupId, METADATA, NodeId};
use hollowcast_kv_trials::{Cluster, Layout, Signal, eventually};
use tokio::time::{sleep, timeout};

use super::moves::{Phase, Plan};
use super::tally::Tally;
use crate::fed::Fed;

/// Logs are short, so that a replica needs a snapshot after most faults.
const CONFIGURATION: &str = "snapshot_entries = 20\ncache_bytes = 16_000_000";
/// Nodes take turns with these, so that each run has both modes of syncing.
const SYNC_DELAYS: [&str; 2] = ["0s", "3ms"];
/// Shards outgrow the first budget within seconds, the second within minutes, and the third never.
const HASH_TABLE_BYTES: [u64; 3] = [10_000, 200_000, 100_000_000];
/// Shards are never removed, so further splits use the smallest one.
const MAX_SHARDS: usize = 6;
/// A fault that takes longer shows that the cluster is stuck.
const PATIENCE: Duration = Duration::from_secs(180);

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Fault {
    KillLeader,
    /// Stops a leader by SIGTERM
    StopLeader,
    PauseLeader,
    /// Cuts a leader off from its peers, but not from clients
    IsolateLeader,
    /// Cuts random links, each in one direction
    CutLinks,
    KillAll,
    KillFeed,
    /// Kills the leader of the metadata group in a move of slots
    KillMover,
    /// Pauses it instead, so that it goes on beside its successor
    PauseMover,
    KillSource,
    KillTarget,
    AddAndRemoveReplica,
    /// Kills a leader while a replica of its group moves
    InterruptReplicaMove,
    JoinAndDrain,
    WipeNode,
    /// Kills a leader while the largest shard is split
    InterruptSplit,
}

pub(super) struct Site<'t> {
    pub(super) cluster: Cluster,
    pub(super) fed: Fed,
    pub(super) random: Rng,
    pub(super) tally: &'t Tally,
}

impl<'t> Site<'t> {
    pub(super) async fn start(random: Rng, tally: &'t Tally) -> Result<Self> {
        let tuning = |node: NodeId| {
            let delay = SYNC_DELAYS[node as usize % SYNC_DELAYS.len()];
            let budget = HASH_TABLE_BYTES[node as usize % HASH_TABLE_BYTES.len()];
            format!("sync_delay = '{delay}'\nhash_table_bytes = {budget}")
        };
        let cluster =
            Layout::new(5, 3).configure(CONFIGURATION).configure_each(tuning).relayed().start().await?;
        let fed = Fed::start(&cluster, &[]).await?;
        Ok(Self { cluster, fed, random, tally })
    }

    pub(super) fn require_alive(&mut self) -> Result<()> {
        self.cluster.require_alive()?;
        let feed = &mut self.fed.feed;
        ensure!(feed.exit_status()?.is_none(), "the feed has ended by itself:\n{}", feed.recent_log()?);
        Ok(())
    }

    /// Suffers the chosen faults, or all, in random order. During each of them, slots of `keys` move.
    pub(super) async fn suffer(&mut self, chosen: &[Fault], keys: &[String]) -> Result<()> {
        let mut faults = match chosen {
            // A move has several phases, and some kills come too late.
            [] => [Fault::value_variants(), &[Fault::KillMover; 2]].concat(),
            _ => chosen.to_vec(),
        };
        self.random.shuffle(&mut faults);
        for fault in faults {
            let name = fault.to_possible_value().expect("no fault is hidden").get_name().to_owned();
            let began = Instant::now();
            let ended = timeout(PATIENCE, Box::pin(self.inflict_during_move(fault, keys))).await;
            ended
                .unwrap_or_else(|late| Err(late.into()))
                .with_context(|| format!("the cluster has not recovered from {name}"))?;
            self.require_alive()?;
            println!("  {name}: {:.1?}", began.elapsed());
            self.tally.add(format!("faults: {name}"), 1);
            self.linger(100..500).await;
        }
        Ok(())
    }

    async fn inflict_during_move(&mut self, fault: Fault, keys: &[String]) -> Result<()> {
        let client = self.cluster.client.clone();
        let plan = Plan::choose(&client.topology(), keys, &mut self.random);
        let group = match fault {
            Fault::KillMover | Fault::PauseMover => METADATA,
            Fault::KillSource => plan.source,
            Fault::KillTarget => plan.target,
            _ => self.random.u32(..client.topology().groups.len() as u32),
        };
        let leader = self.cluster.leader(group).await?;
        let delay = Duration::from_millis(self.random.u64(20..300));
        let moving = async {
            sleep(delay).await;
            tolerate(client.move_slots(&plan.slots, plan.target, drop).await)
        };
        tokio::try_join!(moving, self.inflict(fault, group, leader, &plan))?;
        self.cluster.settle().await?;
        let arrived = plan.arrived(&client.topology());
        self.tally.add("moves: slots moved", arrived);
        self.tally.add("moves: slots whose move was refused or undone", plan.slots.len() - arrived);
        Ok(())
    }

    async fn inflict(&mut self, fault: Fault, group: GroupId, leader: NodeId, plan: &Plan) -> Result<()> {
        match fault {
            Fault::KillLeader => self.crash(&[leader]).await,
            Fault::StopLeader => self.stop(leader).await,
            Fault::PauseLeader => self.pause(leader).await,
            Fault::IsolateLeader => {
                self.cluster.isolate(&[leader]);
                self.heal_later().await
            }
            Fault::CutLinks => {
                for _ in 0..8 {
                    let (from, to) = (self.any_node(), self.any_node());
                    self.cluster.cut(from, to);
                }
                self.heal_later().await
            }
            Fault::KillAll => {
                self.aim(plan).await;
                self.crash(&self.cluster.ids()).await
            }
            Fault::KillFeed => self.fed.replace_feed(&self.cluster).await,
            Fault::KillMover => self.kill_in_move("movers", leader, plan).await,
            Fault::PauseMover => {
                self.aim(plan).await;
                self.pause(leader).await
            }
            Fault::KillSource => self.kill_in_move("sources", leader, plan).await,
            Fault::KillTarget => self.kill_in_move("targets", leader, plan).await,
            Fault::AddAndRemoveReplica => self.add_and_remove_replica(group.max(1)).await,
            Fault::InterruptReplicaMove => self.interrupt_replica_move(group.max(1), leader).await,
            Fault::JoinAndDrain => self.join_and_drain(leader).await,
            Fault::InterruptSplit => self.interrupt_split(leader).await,
            Fault::WipeNode => self.cluster.replace(leader).await.map(drop),
        }
    }

    async fn crash(&mut self, nodes: &[NodeId]) -> Result<()> {
        self.cluster.kill(nodes)?;
        self.restart_later(nodes).await
    }

    async fn stop(&mut self, node: NodeId) -> Result<()> {
        self.cluster.node(node).process.terminate().await?;
        self.restart_later(&[node]).await
    }

    async fn restart_later(&mut self, nodes: &[NodeId]) -> Result<()> {
        self.linger(0..2000).await;
        self.cluster.restart(nodes).await
    }

    async fn pause(&mut self, node: NodeId) -> Result<()> {
        self.cluster.node(node).process.signal(Signal::STOP)?;
        self.linger(500..3000).await;
        self.cluster.node(node).process.signal(Signal::CONT)
    }

    async fn heal_later(&mut self) -> Result<()> {
        self.linger(2000..4000).await;
        self.cluster.heal();
        self.cluster.wait_for_leaders().await
    }

    /// Waits for a random phase of the move, and returns the id of the move unless it was missed.
    async fn aim(&mut self, plan: &Plan) -> Option<u64> {
        let phase = self.random.choice(Phase::ALL)?;
        timeout(Duration::from_secs(2), plan.reach(phase, &self.cluster.client)).await.ok()
    }

    /// A kill counts as in the middle if the other nodes still know the move as unfinished after it.
    async fn kill_in_move(&mut self, role: &str, node: NodeId, plan: &Plan) -> Result<()> {
        let aimed = self.aim(plan).await;
        self.cluster.kill(&[node])?;
        let client = &self.cluster.client;
        client.refresh().await;
        if let Some(id) =
            aimed.filter(|id| client.topology().slot_move.as_ref().is_some_and(|open| open.id == *id))
        {
            let name = format!("moves: {role} killed in the middle");
            if let Some(phase) = plan.phase(id, client).await {
                self.tally.add(format!("{name}, of these seen {}", phase.description()), 1);
            }
            self.tally.add(name, 1);
        }
        self.restart_later(&[node]).await
    }

    async fn add_and_remove_replica(&mut self, shard: GroupId) -> Result<()> {
        let (outsider, member) = self.outsider_and_member(shard)?;
        let client = &self.cluster.client;
        for (node, add, remove) in [(outsider, Some(outsider), None), (member, None, Some(member))] {
            eventually(async || {
                let has_replica =
                    client.current_topology().await?.group(shard)?.nodes().any(|each| each == node);
                if has_replica != add.is_some() {
                    client.change_replica(shard, add, remove).await?;
                }
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    async fn interrupt_replica_move(&mut self, shard: GroupId, leader: NodeId) -> Result<()> {
        let ((outsider, member), client) = (self.outsider_and_member(shard)?, self.cluster.client.clone());
        let moving = async { tolerate(client.change_replica(shard, Some(outsider), Some(member)).await) };
        let crashing = async {
            self.linger(10..300).await;
            self.crash(&[leader]).await
        };
        tokio::try_join!(moving, crashing).map(drop)
    }

    async fn interrupt_split(&mut self, leader: NodeId) -> Result<()> {
        let (client, nodes) =
            (self.cluster.client.clone(), self.random.choose_multiple(self.cluster.ids(), 3));
        if client.topology().shards().count() < MAX_SHARDS {
            eventually(async || Ok(client.create_shard(&nodes).await?)).await?;
            self.tally.add("moves: shards added by splits", 1);
        }
        let topology = client.topology();
        let mut shards: Vec<_> = topology.shards().collect();
        shards.sort_by_cached_key(|shard| topology.slots_of(*shard).count());
        let [smallest, .., largest] = shards[..] else { bail!("the cluster has a single shard") };
        let half: Vec<_> = topology.slots_of(largest).step_by(2).collect();
        let splitting = eventually(async || Ok(client.move_slots(&half, smallest, drop).await?));
        let crashing = async {
            self.linger(10..300).await;
            self.crash(&[leader]).await
        };
        tokio::try_join!(splitting, crashing).map(drop)
    }

    async fn join_and_drain(&mut self, node: NodeId) -> Result<()> {
        self.cluster.join().await?;
        let client = &self.cluster.client;
        eventually(async || match client.current_topology().await?.nodes.contains_key(&node) {
            true => Ok(client.drain(node, drop).await?),
            false => Ok(()),
        })
        .await?;
        self.cluster.require_alive()?;
        self.cluster.nodes.remove(&node);
        Ok(())
    }

    fn outsider_and_member(&mut self, shard: GroupId) -> Result<(NodeId, NodeId)> {
        let group = self.cluster.client.topology().group(shard)?.clone();
        let (outsiders, members): (Vec<_>, Vec<_>) =
            self.cluster.ids().into_iter().partition(|node| group.member_on(*node).is_none());
        ensure!(members.len() == 3, "shard {shard} should have three replicas: {group:?}");
        self.random.choice(outsiders).zip(self.random.choice(members)).context("all nodes have a replica")
    }

    fn any_node(&mut self) -> NodeId {
        self.random.choice(self.cluster.ids()).expect("a cluster has nodes")
    }

    async fn linger(&mut self, milliseconds: std::ops::Range<u64>) {
        sleep(Duration::from_millis(self.random.u64(milliseconds))).await;
    }
}

/// Accepts the errors that a fault explains.
fn tolerate(result: Result<(), Error>) -> Result<()> {
    use ErrorKind::{Conflict, OutcomeUnknown, Undone};
    match result {
        Err(error)
            if !error.is_transient() && !matches!(error.kind(), Conflict | OutcomeUnknown | Undone) =>
        {
            bail!("a change of the cluster has failed with {:?}: {error}", error.kind())
        }
        _ => Ok(()),
    }
}
