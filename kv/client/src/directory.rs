//! Keeps the topology of a client up to date.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{Stream, StreamExt};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::channels::CONNECT_TIMEOUT;
use crate::internal::MAX_MESSAGE_BYTES;
use crate::proto::directory_client::DirectoryClient;
use crate::proto::{TopologyReply, TopologyRequest};
use crate::routing::{ATTEMPT, within};
use crate::{Channel, Client, Error, ErrorKind, METADATA, Options, Result, Route, Topology};

/// The longest wait for the other seeds after the first has answered.
const OTHER_SEEDS: Duration = Duration::from_millis(100);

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
        self.0.topology.send_if_modified(|known| {
            let is_newer = topology.cluster == known.cluster && topology.version > known.version;
            let is_taken = is_newer && topology.is_complete();
            if is_taken {
                *known = Arc::new(topology);
            }
            is_taken
        });
        self.topology()
    }

    /// Asks all known nodes for their topology, until one has a newer version. This needs no majority.
    ///
    /// If all given addresses that answer belong to another cluster, such as a restored one, the client changes to it.
    pub async fn refresh(&self) {
        let known = self.topology();
        let nodes = known.nodes.values().map(|node| &node.address).filter(|_| !self.0.uses_proxy);
        let addresses: BTreeSet<_> = nodes.chain(&self.0.seeds).collect();
        let ask = |address| async move { (address, self.topology_of(address).await) };
        let mut answers: FuturesUnordered<_> = addresses.into_iter().map(String::as_str).map(ask).collect();
        let mut of_seeds = Vec::new();
        while let Some((address, answer)) = answers.next().await {
            let Some(answer) = answer else { continue };
            if answer.cluster == known.cluster && answer.version > known.version {
                self.learn(answer);
                return;
            }
            if self.0.seeds.iter().any(|seed| seed == address) {
                of_seeds.push(answer);
            }
        }
        if let Some(other) = of_seeds.pop()
            && of_seeds.iter().all(|each| each.cluster == other.cluster)
        {
            self.change_cluster(other);
        }
    }

    /// Asks one node for its topology.
    pub(crate) async fn topology_of(&self, address: &str) -> Option<Topology> {
        ask(address, self.options(), ATTEMPT).await.ok()?.topology.filter(Topology::is_complete)
    }

    fn change_cluster(&self, topology: Topology) {
        self.0.topology.send_if_modified(|known| {
            let is_other = topology.cluster != known.cluster;
            if is_other {
                *known = Arc::new(topology);
            }
            is_other
        });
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
    let ask_seed = |seed| async move { (seed, ask_with_retries(seed, options).await) };
    let mut answers: FuturesUnordered<_> = seeds.iter().map(String::as_str).map(ask_seed).collect();
    let mut failures = Vec::new();
    while let Some((seed, answer)) = answers.next().await {
        match answer {
            Ok(TopologyReply { topology: Some(topology), is_proxy }) if topology.is_complete() => {
                refuse_other_cluster(seed, &topology, answers).await?;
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

/// Fails if one of the other seeds answers soon, and belongs to another cluster. Otherwise chance would decide which cluster gets the writes.
async fn refuse_other_cluster(
    first: &str,
    topology: &Topology,
    answers: impl Stream<Item = (&str, Result<TopologyReply>)>,
) -> Result<()> {
    let mut answers = pin!(answers.take_until(tokio::time::sleep(OTHER_SEEDS)));
    while let Some((seed, answer)) = answers.next().await {
        if let Ok(TopologyReply { topology: Some(other), .. }) = answer
            && other.is_complete()
            && other.cluster != topology.cluster
        {
            let message = format!(
                "{first} belongs to cluster {:08x}, but {seed} to cluster {:08x}; give only addresses of one cluster",
                topology.cluster, other.cluster
            );
            return Err(Error::new(ErrorKind::OtherCluster, message));
        }
    }
    Ok(())
}

/// Retries a connection that has timed out, as a TLS handshake can on a busy host. A refused one fails at once.
async fn ask_with_retries(seed: &str, options: &Options) -> Result<TopologyReply> {
    let mut time_left = options.timeout;
    loop {
        let began = Instant::now();
        let answer = ask(seed, options, time_left).await;
        let has_timed_out =
            answer.as_ref().is_err_and(Error::is_transient) && began.elapsed() >= CONNECT_TIMEOUT;
        time_left = time_left.saturating_sub(began.elapsed());
        if !has_timed_out || time_left < CONNECT_TIMEOUT {
            return answer;
        }
    }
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
