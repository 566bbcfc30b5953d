//! Starts the replicas that the topology gives this node, and deletes all others.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context;
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::{GroupId, ReplicaId, Topology};
use tokio::sync::watch;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};

use super::Host;
use crate::control::Leadership;
use crate::proto::Recipient;
use crate::raft::Network;
use crate::replica::{Replica, Upkeep};
use crate::store::blocking;

pub(super) struct Hosting {
    host: Arc<Host>,
    topologies: watch::Receiver<Arc<Topology>>,
    tasks: BTreeMap<GroupId, AbortOnDropHandle<()>>,
}

impl Hosting {
    pub(super) fn new(host: Arc<Host>) -> Self {
        Self { topologies: host.client.topologies(), host, tasks: BTreeMap::new() }
    }

    /// Follows the topology until the disk fails.
    pub(super) async fn run(mut self) -> anyhow::Error {
        loop {
            self.topologies.changed().await.expect("the host has the client");
            if let Err(error) = self.adjust().await {
                return error;
            }
        }
    }

    pub(super) async fn adjust(&mut self) -> anyhow::Result<()> {
        let (node, topology) = (self.host.id, Arc::clone(&self.topologies.borrow_and_update()));
        let members = topology.groups.iter().filter_map(|(id, group)| Some((*id, group.member_on(node)?)));
        let mut wanted: BTreeMap<_, _> = members.collect();
        for replica in self.host.replicas() {
            if wanted.get(&replica.group) != Some(&replica.id) {
                self.stop(&replica).await;
            }
        }
        let (store, saved, kept) = (Arc::clone(&self.host.store), Arc::clone(&topology), wanted.clone());
        let save = move || {
            store.save_topology(node, &saved)?;
            store.retain_replicas(|group, replica| kept.get(&group) == Some(&replica))
        };
        blocking(save).await.context("cannot store the topology")?;
        wanted.retain(|group, _| !self.tasks.contains_key(group));
        for (group, replica) in wanted {
            let started = self
                .start(
                    Recipient { cluster: topology.cluster, group, replica },
                    topology.groups[&group].founders.clone(),
                )
                .await;
            started.with_context(|| format!("cannot start the replica of {}", group_name(group)))?;
        }
        Ok(())
    }

    async fn start(&mut self, own: Recipient, founders: Vec<ReplicaId>) -> anyhow::Result<()> {
        let host = Arc::clone(&self.host);
        let (store, history_bytes) = (Arc::clone(&host.store), host.settings.history_bytes);
        let (log, machine) = blocking(move || store.open_replica(own, history_bytes)).await?;
        let (client, throttle) = (host.client.clone(), Arc::clone(&host.throttle));
        let network = Network {
            client,
            to: own,
            throttle,
            snapshots: TaskTracker::new(),
            acknowledged: Arc::default(),
            disks: Arc::default(),
        };
        let replica = Arc::new(Replica::start(log, machine, network, host.settings.election_timeout).await?);
        host.replicas.write().insert(own.group, Arc::clone(&replica));
        let task = tokio::spawn(Arc::clone(&host).end_on_panic("replica", async move {
            tokio::select! {
                reason = Upkeep::new(&replica, founders, host.settings.snapshot_entries).run() => {
                    host.fail(format_args!("the replica of {} has stopped: {reason}", group_name(own.group)));
                }
                () = Leadership::new(&host, &replica).run() => {}
                () = replica.proposer_ended() => {
                    host.crash(format_args!("the task that proposes writes to {} has ended", group_name(own.group)));
                }
            }
        }));
        self.tasks.insert(own.group, AbortOnDropHandle::new(task));
        Ok(())
    }

    async fn stop(&mut self, replica: &Replica) {
        tracing::info!(group = replica.group, "deleting the replica of {}", group_name(replica.group));
        self.host.replicas.write().remove(&replica.group);
        if let Some(task) = self.tasks.remove(&replica.group) {
            // The task would take the end of the replica for a failure.
            task.abort();
            let _ = task.await;
        }
        let _ = replica.raft.shutdown().await;
    }
}
