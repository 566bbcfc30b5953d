//! A node ends with an error when one of its tasks panics.

#[path = "../../../src/tasks/faults.rs"]
mod faults;

use std::collections::BTreeMap;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use faults::{Faults, panic_in};
use hollowcast_kv_client::{Channels, Client, DEFAULT_NAMESPACE, Namespace, Operation};
use hollowcast_kv_node::{Access, Node, Schemas, Settings, Tuning};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

struct Untyped;

impl Schemas for Untyped {
    fn check_namespace(&self, _: &Namespace, _: &BTreeMap<String, Namespace>) -> Result<(), String> {
        Ok(())
    }

    fn check_operations(&self, _: &Namespace, _: &[Operation]) -> Result<(), String> {
        Ok(())
    }
}

fn settings(folder: &Path) -> Settings {
    let listen = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    Settings {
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
        schemas: Arc::new(Untyped),
    }
}

#[test]
fn a_panic_of_any_task_ends_the_node() {
    for task in ["node", "replica", "proposer", "raft-log", "gRPC server"] {
        let folder = tempfile::tempdir().unwrap();
        tokio::runtime::Runtime::new().unwrap().block_on(async {
            let (_faults, settings) = (Faults::begin().await, settings(folder.path()));
            let node = Node::start(settings.clone(), CancellationToken::new()).await.unwrap();
            let client = Client::connect([settings.listen]).await.unwrap();
            client.set(DEFAULT_NAMESPACE, "a", "1").await.unwrap();
            panic_in(&[task], 1);
            // A connection and a write wake the idle tasks.
            let _connection = TcpStream::connect(settings.listen);
            tokio::spawn(async move { client.set(DEFAULT_NAMESPACE, "a", "2").await });
            let error = timeout(Duration::from_secs(60), node.ended()).await.expect(task).expect_err(task);
            assert!(node.obstacles().contains(&error.to_string()), "{task}: {error}");
        });
    }
}
