//! Entries of the Raft log, and requests to a cluster of one node.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use hollowcast_kv_client::proto::admin_client::AdminClient;
use hollowcast_kv_client::proto::kv_client::KvClient;
use hollowcast_kv_client::proto::shard_client::ShardClient;
use hollowcast_kv_client::{
    Channels, Client, DEFAULT_NAMESPACE, Level, Namespace, Operation, Options, SLOTS, Topology,
};
use hollowcast_kv_datasets::{NamespaceRules, typed_namespace};
use hollowcast_kv_node::{Access, DryRun, Node, Schemas, Settings, Tuning};
use prost::Message;
use tokio_util::sync::CancellationToken;

use super::{Target, labelled, schema};
use crate::sample::{TYPE, replaced};

/// Stands for the random id of the cluster in tokens.
const CLUSTER: &[u8] = b"HERE";
/// Watches, and reads of a future revision, wait by design. They are given up after this time.
const PATIENCE: Duration = Duration::from_millis(500);

pub(super) fn entries() -> Result<Target> {
    let folder = tempfile::tempdir()?;
    let replica = DryRun::open(folder.path())?;
    Ok(Box::new(move |input| {
        let _kept = &folder;
        if let Some(topology) = replica.apply(input)? {
            let known = Topology { slots: vec![1; SLOTS as usize], ..Topology::default() };
            let topology =
                Client::with_topology(known, Options::default()).learn(Arc::unwrap_or_clone(topology));
            let _ = (topology.shard_of(DEFAULT_NAMESPACE, b"a"), topology.next_node());
        }
        Ok(())
    }))
}

pub(super) fn requests() -> Result<Target> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let folder = tempfile::tempdir()?;
    let client = runtime.block_on(cluster(folder.path()))?;
    Ok(Box::new(move |input| {
        let (method, message) = labelled(input)?;
        let message = replaced(message, CLUSTER, &client.topology().cluster.to_le_bytes());
        runtime.block_on(async {
            let _kept = &folder;
            let answer = tokio::time::timeout(PATIENCE, call(&client, method, &message)).await;
            if !matches!(&answer, Ok(Err(error)) if error.is::<prost::DecodeError>()) {
                read(&client).await.expect("the node still answers");
            }
            answer.unwrap_or(Ok(()))
        })
    }))
}

/// The node runs only during inputs. After a pause of the search, it needs a moment to confirm its majority again.
async fn read(client: &Client) -> Result<()> {
    let get = || client.get(DEFAULT_NAMESPACE, "a", Level::Linearizable);
    if get().await.is_err() {
        tokio::time::sleep(PATIENCE).await;
        get().await?;
    }
    Ok(())
}

async fn call(client: &Client, method: &str, message: &[u8]) -> Result<()> {
    let channel = client.options().channels.to(&client.topology().node(1)?.address)?;
    let (mut kv, mut shard) = (KvClient::new(channel.clone()), ShardClient::new(channel.clone()));
    let mut admin = AdminClient::new(channel);
    macro_rules! send {
        ($service:ident.$method:ident, $request:ident) => {
            $service.$method(hollowcast_kv_client::proto::$request::decode(message)?).await?.into_inner()
        };
    }
    match method {
        "Kv.Get" => _ = send!(kv.get, GetRequest),
        "Kv.Write" => _ = send!(kv.write, Batch),
        "Kv.Scan" => _ = send!(kv.scan, Selection).message().await?,
        "Kv.Watch" => _ = send!(kv.watch, WatchRequest).message().await?,
        "Shard.Get" => _ = send!(shard.get, GetRequest),
        "Shard.Write" => _ = send!(shard.write, Batch),
        "Shard.Scan" => _ = send!(shard.scan, ShardScanRequest).message().await?,
        "Shard.Watch" => _ = send!(shard.watch, ShardWatchRequest).message().await?,
        "Admin.ChangeReplica" => _ = send!(admin.change_replica, ChangeReplicaRequest),
        "Admin.MoveSlots" => _ = send!(admin.move_slots, MoveSlotsRequest),
        "Admin.PutNamespace" => _ = send!(admin.put_namespace, Namespace),
        "Admin.TransferLeader" => _ = send!(admin.transfer_leader, TransferLeaderRequest),
        _ => bail!("no method"),
    }
    Ok(())
}

/// Starts a node with a namespace for the records of the sample.
async fn cluster(folder: &Path) -> Result<Client> {
    let listen = hollowcast_processes::free_address();
    let settings = Settings {
        node: Some(1),
        address: listen.to_string(),
        listen,
        data: folder.into(),
        nodes: [(1, listen.to_string())].into(),
        shards: [(1, vec![1])].into(),
        join: Vec::new(),
        election_timeout: Duration::from_secs(1),
        snapshot_entries: 1000,
        history_bytes: 1 << 20,
        cache_bytes: 1 << 20,
        min_free_bytes: 0,
        copy_rate: 1 << 30,
        tuning: Tuning::default(),
        channels: Channels::default(),
        access: Access::default(),
        schemas: Arc::new(Rules::default()),
    };
    Node::start(settings, CancellationToken::new()).await?;
    let client = Client::connect([listen]).await?;
    client.put_namespace(&typed_namespace("things", &schema::of_sample()?, TYPE)?).await?;
    client.set(DEFAULT_NAMESPACE, "a", "1").await?;
    Ok(client)
}

#[derive(Default)]
struct Rules(NamespaceRules);

impl Schemas for Rules {
    fn check_namespace(&self, new: &Namespace, existing: &BTreeMap<String, Namespace>) -> Result<(), String> {
        self.0.check_namespace(new, existing)
    }

    fn check_operations(&self, namespace: &Namespace, operations: &[Operation]) -> Result<(), String> {
        self.0.check_operations(namespace, operations)
    }
}
