//! A rolling upgrade under load, after which each replica must have each acknowledged write.

use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::try_join_all;
use hollowcast_kv_client::{Client, DEFAULT_NAMESPACE, ErrorKind};
use hollowcast_kv_trials::{Cluster, Layout, eventually, program};

const WRITERS: u32 = 4;
const WRITES_PER_STEP: usize = 150;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The program `hollowcast-kv` of the earlier release
    older: PathBuf,
}

/// Clients that set fresh keys, each to itself.
#[derive(Default)]
struct Writers {
    acknowledged: RefCell<Vec<String>>,
    failures: Cell<u32>,
    is_over: Cell<bool>,
}

pub(crate) async fn run(arguments: Arguments) -> Result<()> {
    // Logs are short, so that snapshots pass between the releases too.
    let mut cluster =
        Layout::new(3, 2).configure("snapshot_entries = 20").run_by(arguments.older).start().await?;
    let (client, writers) = (cluster.connect().await?, Writers::default());
    let writing = try_join_all((0..WRITERS).map(|writer| writers.write(&client, writer)));
    tokio::try_join!(writing, upgrade(&mut cluster, &writers))?;

    let (contents, acknowledged) = (cluster.contents(DEFAULT_NAMESPACE).await?, writers.acknowledged.take());
    for key in &acknowledged {
        ensure!(contents.get(key) == Some(key), "the acknowledged write of {key} is lost");
        eventually(async || cluster.require_on_all_replicas(key, Some(key)).await).await?;
    }
    let (count, failures) = (acknowledged.len(), writers.failures.get());
    println!("all replicas have all {count} acknowledged writes; {failures} other writes have failed");
    cluster.require_alive()
}

async fn upgrade(cluster: &mut Cluster, writers: &Writers) -> Result<()> {
    writers.wait_for_more().await?;
    for id in cluster.ids() {
        cluster.node(id).process.terminate().await?;
        writers.wait_for_more().await?;
        cluster.node(id).install(&program()?)?;
        cluster.restart(&[id]).await?;
        eventually(async || Ok(cluster.client.transfer_leader(1, id).await?)).await?;
        writers.wait_for_more().await?;
        println!("node {id} is upgraded, and has led shard 1");
    }
    writers.is_over.set(true);
    Ok(())
}

impl Writers {
    async fn write(&self, client: &Client, writer: u32) -> Result<()> {
        for number in (0..u64::MAX).take_while(|_| !self.is_over.get()) {
            let key = format!("{writer}/{number}");
            match client.set(DEFAULT_NAMESPACE, &key, &key).await {
                Ok(_) => self.acknowledged.borrow_mut().push(key),
                Err(error) if error.is_transient() || error.kind() == ErrorKind::OutcomeUnknown => {
                    self.failures.set(self.failures.get() + 1);
                }
                Err(error) => return Err(error.into()),
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok(())
    }

    async fn wait_for_more(&self) -> Result<()> {
        let goal = self.acknowledged.borrow().len() + WRITES_PER_STEP;
        eventually(async || {
            ensure!(self.acknowledged.borrow().len() >= goal, "the cluster takes no writes");
            Ok(())
        })
        .await
    }
}
