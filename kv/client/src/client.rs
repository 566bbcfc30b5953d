//! Connects to a cluster, and reads and writes keys.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::internal::MAX_MESSAGE_BYTES;
use crate::proto::GetRequest;
use crate::proto::kv_client::KvClient;
use crate::proto::shard_client::ShardClient;
use crate::routing::Experience;
use crate::{Batch, Channel, Channels, Entry, Operation, Result, Route, Token, Topology, Written, directory};

/// A client of one cluster. Clones are cheap and share connections and the slot map.
#[derive(Clone, Debug)]
pub struct Client(pub(crate) Arc<Shared>);

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) options: Options,
    /// The addresses that the user gave.
    pub(crate) seeds: Vec<String>,
    /// The seeds are proxies, and get all requests.
    pub(crate) uses_proxy: bool,
    pub(crate) topology: watch::Sender<Arc<Topology>>,
    pub(crate) experience: Mutex<Experience>,
}

/// The settings of a client.
#[derive(Clone, Debug)]
pub struct Options {
    /// The deadline of a request with all its retries. The default of 5 s outlasts an election.
    pub timeout: Duration,
    /// The connections.
    pub channels: Channels,
}

impl Default for Options {
    fn default() -> Self {
        Self { timeout: Duration::from_secs(5), channels: Channels::default() }
    }
}

/// How new the answer of a read has to be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Level {
    /// Any replica answers, also one that is behind or cut off.
    #[default]
    Eventual,
    /// The answer is at least as new as this write.
    AtLeast(Token),
    /// The answer reflects every write that was acknowledged before the read began.
    Linearizable,
}

impl Client {
    /// Connects by the addresses (`host:port`) of some nodes, or of proxies. A single one has to answer. Addresses of different clusters are refused.
    pub async fn connect(addresses: impl IntoIterator<Item = impl ToString>) -> Result<Self> {
        Self::connect_with(addresses, Options::default()).await
    }

    /// Runs [`Client::connect`] with options.
    pub async fn connect_with(
        addresses: impl IntoIterator<Item = impl ToString>,
        options: Options,
    ) -> Result<Self> {
        let seeds: Vec<_> = addresses.into_iter().map(|address| address.to_string()).collect();
        let (topology, uses_proxy) = directory::first_answer(&seeds, &options).await?;
        Ok(Self::new(topology, seeds, uses_proxy, options))
    }

    /// Creates a client from a stored topology, without a request. It never changes to another cluster.
    #[must_use]
    pub fn with_topology(topology: Topology, options: Options) -> Self {
        Self::new(topology, Vec::new(), false, options)
    }

    fn new(topology: Topology, seeds: Vec<String>, uses_proxy: bool, options: Options) -> Self {
        let topology = watch::Sender::new(Arc::new(topology));
        Self(Arc::new(Shared { options, seeds, uses_proxy, topology, experience: Mutex::default() }))
    }

    /// The settings of this client.
    #[must_use]
    pub fn options(&self) -> &Options {
        &self.0.options
    }

    /// Reads a key.
    pub async fn get(&self, namespace: &str, key: impl AsRef<[u8]>, level: Level) -> Result<Option<Entry>> {
        let request = GetRequest {
            namespace: namespace.to_owned(),
            key: Bytes::copy_from_slice(key.as_ref()),
            linearizable: level == Level::Linearizable,
            at_least: if let Level::AtLeast(token) = level { Some(token) } else { None },
        };
        self.read(&request).await
    }

    /// Runs [`Client::get`] with a message of gRPC.
    pub async fn read(&self, request: &GetRequest) -> Result<Option<Entry>> {
        Operation::check_key(&request.key)?;
        let route = |topology: &Topology| {
            let shard = topology.shard_of(&request.namespace, &request.key);
            Ok(if request.needs_leader(shard) { Route::read(shard) } else { Route::any_replica(shard) })
        };
        let send = |channel| async move {
            match self.0.uses_proxy {
                true => kv(channel).get(request.clone()).await,
                false => shard(channel).get(request.clone()).await,
            }
        };
        Ok(self.call_by(&route, send).await?.entry)
    }

    /// Sets a key.
    pub async fn set(
        &self,
        namespace: &str,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Result<Token> {
        self.write([Operation::set(namespace, key, value)]).await
    }

    /// Deletes a key if it exists.
    pub async fn delete(&self, namespace: &str, key: impl AsRef<[u8]>) -> Result<Token> {
        self.write([Operation::delete(namespace, key)]).await
    }

    /// Applies all operations or none. Their keys must be in one shard, as are keys that begin with the same `{tag}`.
    pub async fn write(&self, operations: impl IntoIterator<Item = Operation>) -> Result<Token> {
        let batch = Batch { operations: operations.into_iter().collect(), keep_existing: false };
        Ok(self.write_batch(&batch).await?.token())
    }

    /// Runs [`Client::write`] with a message of gRPC.
    pub async fn write_batch(&self, batch: &Batch) -> Result<Written> {
        batch.check()?;
        let send = |channel| async move {
            match self.0.uses_proxy {
                true => kv(channel).write(batch.clone()).await,
                false => shard(channel).write(batch.clone()).await,
            }
        };
        if batch.shard(&self.topology()).is_err() {
            // Slots may have come together since the map was read.
            self.refresh().await;
        }
        self.call_by(&|topology| batch.shard(topology).map(Route::write), send).await
    }
}

impl GetRequest {
    /// Tells whether the read must be linearizable. The token of another shard says nothing about the replicas of this one.
    #[must_use]
    pub fn needs_leader(&self, shard: crate::GroupId) -> bool {
        self.linearizable || self.at_least.is_some_and(|token| token.shard != shard)
    }
}

pub(crate) fn kv(channel: Channel) -> KvClient<Channel> {
    KvClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}

pub(crate) fn shard(channel: Channel) -> ShardClient<Channel> {
    ShardClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES)
}
