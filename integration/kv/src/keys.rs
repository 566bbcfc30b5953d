//! Fills a cluster with keys, and reads them back.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use futures::TryStreamExt;
use hollowcast_kv_client::internal::within;
use hollowcast_kv_client::proto::GetRequest;
use hollowcast_kv_client::proto::shard_client::ShardClient;
use hollowcast_kv_client::{
    Channel, DEFAULT_NAMESPACE, Entry, Error, GroupId, Level, NodeId, Operation, Selection,
};

use crate::{Cluster, eventually};

/// Returns a key of [`Cluster::fill`].
#[must_use]
pub fn numbered_key(number: u32) -> String {
    format!("key/{number:012}")
}

/// Returns letters and digits that the storage engine cannot compress.
#[must_use]
pub fn random_text(bytes: usize) -> String {
    std::iter::repeat_with(fastrand::alphanumeric).take(bytes).collect()
}

/// Returns a key or a value as text.
#[must_use]
pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

impl Cluster {
    /// Sets numbered keys of the default namespace to random text, in batches.
    pub async fn fill(&self, keys: u32, value_bytes: usize) -> Result<()> {
        const BATCH: usize = 1000;
        let topology = self.client.topology();
        for first in (0..keys).step_by(BATCH) {
            let mut batches = BTreeMap::<_, Vec<_>>::new();
            for key in (first..keys).take(BATCH).map(numbered_key) {
                let batch = batches.entry(topology.shard_of(DEFAULT_NAMESPACE, key.as_bytes())).or_default();
                batch.push(Operation::set(DEFAULT_NAMESPACE, key, random_text(value_bytes)));
            }
            futures::future::try_join_all(batches.into_values().map(|batch| self.client.write(batch)))
                .await?;
        }
        Ok(())
    }

    /// Returns the first numbered key that belongs to a shard.
    #[must_use]
    pub fn key_in(&self, shard: GroupId) -> String {
        let topology = self.client.topology();
        let mut keys = (0..100_000).map(numbered_key);
        keys.find(|key| topology.shard_of(DEFAULT_NAMESPACE, key.as_bytes()) == shard)
            .expect("the shard has slots")
    }

    /// Returns the connection to a node, for requests without routing and retries.
    pub fn channel(&self, node: NodeId) -> Result<Channel, Error> {
        self.client.options().channels.to(&self.nodes[&node].address.to_string())
    }

    /// Reads a key of the default namespace from the replica on one node.
    pub async fn get_at(&self, node: NodeId, key: &str, level: Level) -> Result<Option<Entry>, Error> {
        let request = GetRequest {
            namespace: DEFAULT_NAMESPACE.to_owned(),
            key: key.to_owned().into(),
            linearizable: level == Level::Linearizable,
            at_least: if let Level::AtLeast(token) = level { Some(token) } else { None },
        };
        let mut shard = ShardClient::new(self.channel(node)?);
        Ok(within(self.client.options().timeout, shard.get(request))
            .await
            .map_err(Error::of_read)?
            .into_inner()
            .entry)
    }

    /// Fails unless each replica of a key in the default namespace answers with this value.
    pub async fn require_on_all_replicas(&self, key: &str, expected: Option<&String>) -> Result<()> {
        let topology = self.client.topology();
        for node in topology.group(topology.shard_of(DEFAULT_NAMESPACE, key.as_bytes()))?.nodes() {
            let found = self.get_at(node, key, Level::Eventual).await?.map(|entry| text(&entry.value));
            ensure!(
                found.as_ref() == expected,
                "expected {expected:?} for {key} on node {node}, found {found:?}"
            );
        }
        Ok(())
    }

    /// Scans the keys and values of a namespace as text.
    pub async fn contents(&self, namespace: &str) -> Result<BTreeMap<String, String>> {
        let scan = async || Ok(self.client.scan(Selection::of(namespace)).await?.pages.try_concat().await?);
        let entries = eventually(scan).await?;
        let contents: BTreeMap<_, _> =
            entries.iter().map(|entry| (text(&entry.key), text(&entry.value))).collect();
        ensure!(contents.len() == entries.len(), "the scan has a key twice");
        Ok(contents)
    }
}
