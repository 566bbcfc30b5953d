//! The settings of a node.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hollowcast_kv_client::{Channels, GroupId, Namespace, NodeId, Operation};

use crate::{Access, Timer};

/// The settings of a node.
#[derive(Clone)]
pub struct Settings {
    /// The id of this node. Without one, the node is known by its address, and joins under a new id after it has lost its disk.
    pub node: Option<NodeId>,
    /// The address at which peers and clients reach this node.
    pub address: String,
    /// The address to listen on.
    pub listen: SocketAddr,
    /// The data folder.
    pub data: PathBuf,
    /// The founding nodes. A node that is not among them joins their cluster.
    pub nodes: BTreeMap<NodeId, String>,
    /// The nodes of each shard at the first start.
    pub shards: BTreeMap<GroupId, Vec<NodeId>>,
    /// Further addresses at which a new node looks for its cluster.
    pub join: Vec<String>,
    /// The silence of a leader after which another one is elected.
    pub election_timeout: Duration,
    /// The number of entries in a Raft log after which a snapshot replaces the older ones.
    pub snapshot_entries: u64,
    /// The bytes of recent changes that each shard keeps for watches and feeds.
    pub history_bytes: u64,
    /// The size of the cache of records.
    pub cache_bytes: u64,
    /// With less free space, the node refuses new slots and replicas, and does not count towards the majority that new
    /// values need.
    pub min_free_bytes: u64,
    /// The bytes a second at which this node copies slots and snapshots.
    pub copy_rate: u64,
    /// The hash tables, syncs and timer of the storage.
    pub tuning: Tuning,
    /// The connections to peers. If they have a certificate, the node shows it to its callers and demands theirs.
    pub channels: Channels,
    /// The rights of callers, with TLS.
    pub access: Access,
    /// Checks typed namespaces.
    pub schemas: Arc<dyn Schemas>,
}

/// The settings of the storage that have defaults.
#[derive(Clone)]
pub struct Tuning {
    /// The memory for the hash tables of all replicas.
    pub hash_table_bytes: u64,
    /// The time for which writes are collected before a sync of the Raft logs.
    pub sync_delay: Duration,
    /// Receives the durations of requests and syncs.
    pub timer: Timer,
}

impl Default for Tuning {
    fn default() -> Self {
        Self { hash_table_bytes: 256 << 20, sync_delay: Duration::ZERO, timer: Arc::new(|_, _| {}) }
    }
}

/// Understands the schemas of namespaces. An error is a message for the user.
pub trait Schemas: Send + Sync {
    /// Checks a new or changed namespace against those that exist.
    fn check_namespace(
        &self,
        namespace: &Namespace,
        existing: &BTreeMap<String, Namespace>,
    ) -> Result<(), String>;

    /// Checks that the keys and values of operations fit their namespace, whatever its content is.
    fn check_operations(&self, namespace: &Namespace, operations: &[Operation]) -> Result<(), String>;
}
