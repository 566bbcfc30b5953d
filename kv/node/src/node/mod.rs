//! A node: its start, its state and its end.

mod admission;
mod hosting;
mod maintenance;
mod reclaimer;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use anyhow::anyhow;
use futures::future::join_all;
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::proto::NodeStatus;
use hollowcast_kv_client::{Client, Error, ErrorKind, GroupId, NodeId, Options, Result, SLOTS, Topology};
use parking_lot::RwLock;
use tokio::sync::{Mutex, SetOnce};
use tokio_util::sync::CancellationToken;

use crate::panic::catch;
use crate::replica::Replica;
use crate::server::{Server, Services};
use crate::store::{Store, with_advice_on_space};
use crate::throttle::Throttle;
use crate::{ReplicaHealth, Settings, Statistics, Timer, control};
pub(crate) use admission::{hello, plan};
use hosting::Hosting;

/// The time in which a stopping node still sends its clients to the new leaders.
const FAREWELL: Duration = Duration::from_millis(300);

/// A running node. Clones share it.
#[derive(Clone)]
pub struct Node(Arc<Host>);

/// The parts of a node that its tasks and services share.
pub(crate) struct Host {
    pub(crate) id: NodeId,
    pub(crate) settings: Settings,
    /// Has the topology, and reaches the other nodes.
    pub(crate) client: Client,
    pub(crate) throttle: Arc<Throttle>,
    /// Held while this node moves slots.
    pub(crate) moving: Mutex<()>,
    /// Held while this node edits the topology, so that its own edits do not compete.
    pub(crate) editing: Mutex<()>,
    /// By slot.
    pub(crate) requests: Vec<AtomicU64>,
    pub(crate) timer: Timer,
    statistics: RwLock<Statistics>,
    store: Arc<Store>,
    replicas: RwLock<BTreeMap<GroupId, Arc<Replica>>>,
    pub(crate) shutdown: CancellationToken,
    end: SetOnce<Result<(), String>>,
}

impl Node {
    /// Opens the data folder, founds or joins the cluster if the folder is new, and starts the replicas. The node runs until `shutdown`.
    pub async fn start(settings: Settings, shutdown: CancellationToken) -> anyhow::Result<Self> {
        // A task of its own keeps the async code of the node out of the crate that calls this.
        Host::launch(settings, shutdown).await?.map(Self).map_err(with_advice_on_space)
    }

    /// The figures of this node and its replicas.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.0.status()
    }

    /// The health of each replica.
    #[must_use]
    pub fn replica_health(&self) -> BTreeMap<GroupId, ReplicaHealth> {
        self.0.replica_health()
    }

    /// The figures of the storage, which are about a second old.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        *self.0.statistics.read()
    }

    /// The reasons why this node is not ready. Without any, the next node can be restarted.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        let (host, topology) = (&self.0, self.0.client.topology());
        let mut obstacles: Vec<_> = host.replicas().iter().filter_map(|replica| replica.obstacle()).collect();
        if let Some((lost, _)) = topology.nodes.iter().find(|(_, node)| node.successor == host.id) {
            obstacles.push(format!("the node is taking over the replicas of node {lost}"));
        }
        if !topology.nodes.contains_key(&host.id) {
            obstacles.push("the node was removed from the cluster and can be stopped".to_owned());
        }
        if host.shutdown.is_cancelled() {
            obstacles.push("the node is shutting down".to_owned());
        }
        obstacles.extend(host.end.get().cloned().and_then(Result::err));
        obstacles
    }

    /// Waits until the node has shut down or has failed. The process should then exit.
    pub async fn ended(&self) -> anyhow::Result<()> {
        self.0.end.wait().await.clone().map_err(|reason| anyhow!(reason))
    }
}

impl Host {
    fn launch(
        settings: Settings,
        shutdown: CancellationToken,
    ) -> tokio::task::JoinHandle<anyhow::Result<Arc<Self>>> {
        tokio::spawn(async move {
            let (folder, cache_bytes, tuning) =
                (settings.data.clone(), settings.cache_bytes, settings.tuning.clone());
            let timer = Arc::clone(&tuning.timer);
            let store = Arc::new(
                tokio::task::spawn_blocking(move || Store::open(&folder, cache_bytes, &tuning)).await??,
            );
            let services = Services::new(Arc::clone(&store), plan(&settings));
            let server = Server::of_node(&settings, services.clone()).await?;
            let admitted = shutdown.run_until_cancelled(admission::admit(&settings, store.identity())).await;
            let (id, topology) = admitted
                .ok_or_else(|| anyhow!("the node was stopped before it was a member of a cluster"))??;
            tracing::info!("this is node {id} of cluster {:08x}, at {}", topology.cluster, settings.address);
            let host = Arc::new(Self::new(id, topology, settings, timer, store, shutdown));
            let mut hosting = Hosting::new(Arc::clone(&host));
            hosting.adjust().await?;
            if admission::record_new_address(&host).await? {
                hosting.adjust().await?;
            }
            services.open(Arc::clone(&host));
            tokio::spawn(Arc::clone(&host).end_on_panic("node", Arc::clone(&host).run(hosting, server)));
            Ok(host)
        })
    }

    fn new(
        id: NodeId,
        topology: Topology,
        settings: Settings,
        timer: Timer,
        store: Arc<Store>,
        shutdown: CancellationToken,
    ) -> Self {
        Self {
            id,
            client: Client::with_topology(
                topology,
                Options { channels: settings.channels.clone(), ..Options::default() },
            ),
            throttle: Arc::new(Throttle::new(settings.copy_rate)),
            moving: Mutex::default(),
            editing: Mutex::default(),
            requests: (0..SLOTS).map(|_| AtomicU64::new(0)).collect(),
            replicas: RwLock::default(),
            end: SetOnce::new(),
            statistics: RwLock::default(),
            timer,
            settings,
            store,
            shutdown,
        }
    }

    async fn run(self: Arc<Self>, hosting: Hosting, mut server: Server) {
        tokio::select! {
            error = hosting.run() => return self.fail(format_args!("{error:#}")),
            error = server.failed() => return self.crash(error),
            () = self.store.log_writer_ended() => return self.crash("the thread that writes the Raft logs has ended"),
            () = self.client.follow_topology() => {}
            () = self.maintain_storage() => {}
            () = control::supervise(&self) => {}
            () = self.hand_over_at_shutdown() => {}
        }
        server.close().await;
        let _ = self.end.set(Ok(()));
    }

    async fn hand_over_at_shutdown(&self) {
        self.shutdown.cancelled().await;
        let hand_over = |replica: Arc<Replica>| async move {
            replica.raft.runtime_config().elect(false);
            if let Some(successor) = self.best_successor(&replica).await
                && let Err(error) = replica.hand_over(successor).await
            {
                tracing::warn!(%error, "{} has to elect a leader", group_name(replica.group));
            }
        };
        join_all(self.replicas().into_iter().map(hand_over)).await;
        tokio::time::sleep(FAREWELL).await;
    }

    /// Runs a task that the node needs. It is not restarted, because after a panic only the state on disk can be trusted.
    async fn end_on_panic(self: Arc<Self>, task: &'static str, work: impl Future<Output = ()>) {
        if let Err(panic) = catch(task, work).await {
            self.crash(panic);
        }
    }

    /// Ends the node, because one of its tasks has died.
    fn crash(&self, reason: impl std::fmt::Display) {
        let _ = self.end.set(Err(format!("{reason}. Start the node again; no acknowledged write is lost")));
    }

    /// Ends the node, because a replica cannot go on.
    fn fail(&self, reason: impl std::fmt::Display) {
        let (folder, free) = (self.settings.data.display(), self.store.free_bytes() >> 20);
        let advice = format!(
            "Check the disk of {folder} ({free} MiB are free) and start the node again; no acknowledged write is lost"
        );
        let _ = self.end.set(Err(format!("{reason}. {advice}")));
    }

    pub(crate) fn replica(&self, group: GroupId) -> Result<Arc<Replica>> {
        let absent = || {
            format!(
                "node {} has no replica of {}; read the topology and try again",
                self.id,
                group_name(group)
            )
        };
        self.replicas.read().get(&group).cloned().ok_or_else(|| Error::new(ErrorKind::Moved, absent()))
    }

    fn replicas(&self) -> Vec<Arc<Replica>> {
        self.replicas.read().values().cloned().collect()
    }

    /// Fails if the disk is too full for more data.
    pub(crate) fn require_space(&self) -> Result<()> {
        self.low_free_bytes().map_or(Ok(()), |free| Err(control::disk_full(self.id, free)))
    }

    /// Fails unless this node and a majority of the group that it leads have room for new values.
    pub(crate) fn require_space_in(&self, replica: &Replica) -> Result<()> {
        self.require_space()?;
        replica.shortage().map_or(Ok(()), |shortage| Err(control::followers_full(replica.group, &shortage)))
    }

    /// Returns the free space, if the disk is too full for more data.
    pub(crate) fn low_free_bytes(&self) -> Option<u64> {
        Some(self.store.free_bytes()).filter(|free| *free < self.settings.min_free_bytes)
    }

    pub(crate) fn replica_health(&self) -> BTreeMap<GroupId, ReplicaHealth> {
        let health = |replica: &Replica| ReplicaHealth {
            problem: replica.problem(),
            has_hash_table: replica.machine.has_hash_table(),
        };
        self.replicas().iter().map(|replica| (replica.group, health(replica))).collect()
    }

    pub(crate) fn status(&self) -> NodeStatus {
        NodeStatus {
            node: self.id,
            release: env!("CARGO_PKG_VERSION").to_owned(),
            replicas: self.replicas().iter().map(|replica| (replica.group, replica.status())).collect(),
            is_full: self.require_space().is_err(),
            requests: self.requests.iter().map(|count| count.load(Relaxed)).collect(),
            ..self.store.status()
        }
    }
}
