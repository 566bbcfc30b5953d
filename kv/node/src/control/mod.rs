//! Changes the cluster.
//!
//! Each change is first recorded in the topology, and then carried out by the leader of the moment, so that a crash only delays it. The leader of
//! a group changes its replicas (`leadership`). The leader of the metadata group moves slots (`mover`) and empties nodes (`nodes`).

mod fitness;
mod groups;
mod leadership;
mod mover;
mod nodes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use hollowcast_kv_client::internal::{group_name, listed, node_of};
use hollowcast_kv_client::proto::NodeStatus;
use hollowcast_kv_client::{Error, ErrorKind, GroupId, METADATA, NodeId, Result, Route, Topology, Written};

use crate::node::Host;
use crate::proto::command::Action;
use crate::proto::{Command, Proposal};
use crate::raft::{Shortage, peer};
pub(crate) use groups::new_group;
pub(crate) use leadership::Leadership;
pub(crate) use nodes::require_new_id;

/// The pause between two looks for unfinished work.
const PAUSE: Duration = Duration::from_millis(50);

/// Finishes moves and drains while this node leads the metadata group. Never returns.
pub(crate) async fn supervise(host: &Host) {
    tokio::join!(
        while_leading(host, || host.end_orphaned_move()),
        while_leading(host, || host.advance_drains())
    );
}

async fn while_leading<F: Future<Output = Result<()>>>(host: &Host, work: impl Fn() -> F) {
    loop {
        let leads = host.replica(METADATA).is_ok_and(|replica| replica.leads());
        pause_after(if leads { work().await } else { Ok(()) }).await;
    }
}

async fn pause_after(result: Result<()>) {
    if let Err(error) = &result {
        tracing::debug!(%error, "a change of the cluster is repeated");
    }
    tokio::time::sleep(if result.is_ok() { PAUSE } else { 5 * PAUSE }).await;
}

impl Host {
    /// Changes the current topology, and begins again if another change comes first. `change` sees the number of the new version.
    pub(crate) async fn edit(
        &self,
        change: &(dyn Fn(&mut Topology) -> Result<()> + Sync),
    ) -> Result<Topology> {
        let _editing = self.editing.lock().await;
        loop {
            let current = Topology::clone(&*self.client.current_topology().await?);
            let unchanged = Topology { version: current.version + 1, ..current.clone() };
            let mut next = unchanged.clone();
            change(&mut next)?;
            if next == unchanged {
                return Ok(current);
            }
            match self.propose(METADATA, Route::write(METADATA), Action::Topology(next.clone())).await {
                Err(error) if error.kind() == ErrorKind::Conflict => continue,
                other => other?,
            };
            self.client.learn(next.clone());
            return Ok(next);
        }
    }

    /// Sends a command to the leader of a group.
    async fn propose(&self, group: GroupId, route: Route, action: Action) -> Result<Written> {
        let command = Some(Command { action: Some(action) });
        let proposal = &Proposal { cluster: self.client.topology().cluster, group, command };
        self.client.call(route, |channel| async move { peer(channel).propose(proposal.clone()).await }).await
    }

    async fn survey(&self, nodes: BTreeSet<NodeId>) -> Survey {
        let ask = |node| async move { Some((node, self.client.node_status(node).await.ok()?)) };
        Survey(join_all(nodes.into_iter().map(ask)).await.into_iter().flatten().collect())
    }

    async fn survey_all(&self) -> Survey {
        self.survey(self.client.topology().nodes.keys().copied().collect()).await
    }
}

/// The nodes that have answered.
struct Survey(BTreeMap<NodeId, NodeStatus>);

impl Survey {
    /// Fails unless a node can take another replica.
    fn require_receiver(&self, topology: &Topology, node: NodeId) -> Result<()> {
        if topology.node(node)?.is_leaving {
            return Err(conflict(format!("node {node} is being drained; choose another one")));
        }
        match self.0.get(&node) {
            Some(status) => require_space(status),
            None => Err(conflict(format!("node {node} does not answer; start it, or choose another one"))),
        }
    }

    /// Fails unless most of the nodes answer. `subject` begins the message.
    fn require_majority(&self, subject: &str, nodes: &[NodeId]) -> Result<()> {
        let silent: Vec<_> = nodes.iter().filter(|node| !self.0.contains_key(node)).collect();
        if 2 * silent.len() < nodes.len() {
            return Ok(());
        }
        let (nodes, silent) = (listed(nodes), listed(silent));
        Err(conflict(format!(
            "{subject} no majority: of its nodes {nodes} there is no answer from {silent}; start or drain these first"
        )))
    }
}

fn require_space(status: &NodeStatus) -> Result<()> {
    if status.is_full { Err(disk_full(status.node, status.free_bytes)) } else { Ok(()) }
}

pub(crate) fn disk_full(node: NodeId, free_bytes: u64) -> Error {
    let message = format!(
        "the disk of node {node} is full: {} MiB are free, which is less than `min_free_bytes`; enlarge it, delete keys, or move replicas away",
        free_bytes >> 20
    );
    Error::new(ErrorKind::DiskFull, message)
}

pub(crate) fn followers_full(group: GroupId, Shortage { full, silent }: &Shortage) -> Error {
    let silent = silent.iter().map(|replica| format!("node {} does not answer", node_of(*replica)));
    let full = full.iter().map(|(replica, free)| {
        format!("the disk of node {} is full ({} MiB are free)", node_of(*replica), free >> 20)
    });
    let message = format!(
        "{} refuses new values until a majority of its nodes have `min_free_bytes` of free space: {}; enlarge the \
         full disks, delete keys, or move replicas away",
        group_name(group),
        full.chain(silent).collect::<Vec<_>>().join(", ")
    );
    Error::new(ErrorKind::DiskFull, message)
}

fn conflict(message: impl ToString) -> Error {
    Error::new(ErrorKind::Conflict, message)
}
