//! Keeps the topology of a client up to date.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::sync::watch;
use tonic::transport::Channel;

use crate::proto::directory_client::DirectoryClient;
use crate::proto::{TopologyReply, TopologyRequest};
use crate::routing::{ATTEMPT, within};
use crate::{Client, Error, ErrorKind, MAX_MESSAGE_BYTES, METADATA, Options, Result, Route, Topology};

impl Client {
    /// The newest topology that the client has seen.
    #[must_use]
    pub fn topology(&self) -> Arc<Topology> {
        Arc::clone(&self.0.topology.borrow())
    }

    /// Reports each topology that the client sees. It sees all of them while [`Client::follow_topology`] runs.
    #[must_use]
    pub fn topologies(&self) -> watch::Receiver<Arc<Topology>> {
        self.0.topology.subscribe()
    }

    /// Asks the metadata group for the current topology.
    pub async fn current_topology(&self) -> Result<Arc<Topology>> {
        self.ask_metadata(TopologyRequest { after: 0, linearizable: true }, ATTEMPT).await
    }

    /// Watches the metadata group, and never returns.
    pub async fn follow_topology(&self) {
        loop {
            let request = TopologyRequest { after: self.topology().version, linearizable: true };
            if self.ask_metadata(request, 2 * ATTEMPT).await.is_err() {
                tokio::time::sleep(ATTEMPT / 4).await;
            }
        }
    }

    /// Watches the metadata group until `find` returns something. There is no time limit.
    pub async fn wait_for_topology<T>(&self, mut find: impl FnMut(&Topology) -> Option<T>) -> T {
        let (mut topologies, mut following) = (self.topologies(), Box::pin(self.follow_topology()));
        loop {
            if let Some(found) = find(&self.topology()) {
                return found;
            }
            tokio::select! {
                _ = topologies.changed() => {}
                () = &mut following => {}
            }
        }
    }

    /// Takes a topology of the same cluster if it is newer, and returns the newest one.
    #[expect(clippy::must_use_candidate, reason = "the effect is the purpose")]
    pub fn learn(&self, topology: Topology) -> Arc<Topology> {
        self.take(topology, false);
        self.topology()
    }

    /// Asks all known nodes for their topology, until one has a newer version. This needs no majority.
    pub async fn refresh(&self) {
        let topology = self.topology();
        let nodes = topology.nodes.values().map(|node| &node.address).filter(|_| !self.0.uses_proxy);
        let addresses: BTreeSet<_> = nodes.chain(&self.0.seeds).collect();
        let mut answers: FuturesUnordered<_> =
            addresses.into_iter().map(|each| self.refresh_from(each)).collect();
        while answers.next().await == Some(false) {}
    }

    /// Asks one node for its topology, and tells whether it was taken.
    pub(crate) async fn refresh_from(&self, address: &str) -> bool {
        let topology = ask(address, self.options(), ATTEMPT).await.ok().and_then(|reply| reply.topology);
        topology.is_some_and(|topology| self.take(topology, self.0.seeds.iter().any(|seed| seed == address)))
    }

    /// Only a seed can lead to another cluster, such as a restored one.
    fn take(&self, topology: Topology, is_from_seed: bool) -> bool {
        if !topology.is_complete() {
            return false;
        }
        self.0.topology.send_if_modified(|known| {
            let is_taken = if topology.cluster == known.cluster {
                topology.version > known.version
            } else {
                is_from_seed
            };
            if is_taken {
                *known = Arc::new(topology);
            }
            is_taken
        })
    }

    async fn ask_metadata(&self, request: TopologyRequest, patience: Duration) -> Result<Arc<Topology>> {
        let send = |channel| async move { directory(channel).get_topology(request).await };
        match self.call(Route::read(METADATA).with_patience(patience), send).await?.topology {
            Some(topology) if topology.cluster == self.topology().cluster => return Ok(self.learn(topology)),
            Some(other) => {
                self.refresh().await;
                if self.topology().cluster != other.cluster {
                    let message =
                        format!("a node of cluster {:08x} has answered; check the addresses", other.cluster);
                    return Err(Error::new(ErrorKind::OtherCluster, message));
                }
                self.learn(other);
            }
            None => {}
        }
        Ok(self.topology())
    }
}

/// Returns the topology of the first seed that answers, and whether that is a proxy.
pub(crate) async fn first_answer(seeds: &[String], options: &Options) -> Result<(Topology, bool)> {
    let ask_seed = |seed| async move { (seed, ask(seed, options, options.timeout).await) };
    let mut answers: FuturesUnordered<_> = seeds.iter().map(String::as_str).map(ask_seed).collect();
    let mut failures = Vec::new();
    while let Some((seed, answer)) = answers.next().await {
        match answer {
            Ok(TopologyReply { topology: Some(topology), is_proxy }) if topology.is_complete() => {
                return Ok((topology, is_proxy));
            }
            Ok(_) => failures.push(format!("{seed}: no topology")),
            Err(error) if error.is_transient() => failures.push(format!("{seed}: {error}")),
            Err(error) => return Err(error),
        }
    }
    Err(Error::unavailable(format!(
        "no node of the cluster answers ({}); check the addresses, and that `hollowcast-kv serve` runs there",
        failures.join("; ")
    )))
}

async fn ask(address: &str, options: &Options, patience: Duration) -> Result<TopologyReply> {
    let mut directory = directory(options.channels.to(address)?);
    Ok(within(patience, directory.get_topology(TopologyRequest::default()))
        .await
        .map_err(Error::of_read)?
        .into_inner())
}

fn directory(channel: Channel) -> DirectoryClient<Channel> {
    DirectoryClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}
