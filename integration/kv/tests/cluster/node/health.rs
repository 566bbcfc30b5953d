//! Replicas that are new, stuck, damaged or short of disk.

use std::process::Command;

use anyhow::{Result, ensure};
use hollowcast_kv_client::{ErrorKind, Level};
use hollowcast_kv_trials::{Cluster, Layout, eventually};

use super::{FULL, assert_refused, files_below, last_offset, outlive_log, set, value, write_zeros};

async fn wait_for_problem(cluster: &Cluster, problem: &str) -> Result<()> {
    eventually(async || {
        let status = cluster.run(&["status"]).await?;
        if !status.contains(problem) {
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            anyhow::bail!(status);
        }
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_new_replica_answers_no_read_until_it_votes() -> Result<()> {
    let cluster = Layout::with_shards(2, &[&[1]]).start().await?;
    set(&cluster, "key", "replaced").await?;
    cluster.fill(5000, 500).await?;
    set(&cluster, "key", "current").await?;
    let first_answer = eventually(async || Ok(cluster.get_at(2, "key", Level::Eventual).await?));
    let (added, answer) = tokio::join!(cluster.client.change_replica(1, Some(2), None), first_answer);
    added?;
    assert_eq!(value(answer?), "current");
    Ok(())
}

#[tokio::test]
async fn a_full_node_leads_only_until_a_healthy_voter_exists() -> Result<()> {
    let layout = Layout::with_shards(3, &[&[1]]);
    let cluster = layout.configure_each(|node| if node == 1 { FULL } else { "" }.to_owned()).start().await?;
    assert_eq!(cluster.leader(1).await?, 1);
    wait_for_problem(&cluster, "the disk of node 1 is full").await?;
    for node in [2, 3] {
        eventually(async || Ok(cluster.client.change_replica(1, Some(node), None).await?)).await?;
    }
    set(&cluster, "key", "needs another leader").await?;
    assert_refused(cluster.client.transfer_leader(1, 1).await, ErrorKind::DiskFull, &["node 1"]);
    Ok(())
}

#[tokio::test]
async fn a_replica_on_an_old_copy_of_its_folder_is_named_and_answers_no_read() -> Result<()> {
    let mut cluster = Layout::new(3, 1).configure("election_timeout = '3s'").start().await?;
    let (data, copy) = (cluster.node(3).data(), cluster.node(3).data().with_extension("old"));
    set(&cluster, "key", "old").await?;
    cluster.node(3).process.terminate().await?;
    ensure!(Command::new("cp").arg("-R").args([&data, &copy]).status()?.success());
    cluster.restart(&[3]).await?;
    let new = Level::AtLeast(set(&cluster, "key", "new").await?);
    eventually(async || Ok(cluster.get_at(3, "key", new).await?)).await?;
    cluster.node(3).wipe()?;
    std::fs::rename(copy, data)?;
    cluster.node(3).process.spawn()?;

    wait_for_problem(&cluster, "the replica of shard 1 on node 3 is stuck: it is behind").await?;
    assert_refused(cluster.get_at(3, "key", Level::Eventual).await, ErrorKind::Unavailable, &["shard 1"]);
    cluster.require_alive()
}

#[tokio::test]
async fn a_replica_with_a_damaged_table_is_named_and_not_made_the_leader() -> Result<()> {
    let layout = Layout::with_shards(3, &[&[1, 2]]).configure("snapshot_entries = 3\nhistory_bytes = 1");
    let mut cluster = layout.start().await?;
    cluster.fill(200, 500).await?;
    // This key has a low slot, so its block is not one of those that a start reads.
    let marker = hollowcast_kv_trials::random_text(100);
    set(&cluster, "checkout", &marker).await?;
    outlive_log(&cluster).await?;
    // A snapshot is written as a table.
    cluster.client.change_replica(1, Some(3), None).await?;
    cluster.kill(&[3])?;
    for table in files_below(&cluster.node(3).data().join("records/keyspaces"))?.keys() {
        if let Ok(offset) = last_offset(table, &marker[40..50]) {
            write_zeros(table, offset, 8)?;
        }
    }
    cluster.node(3).process.spawn()?;
    wait_for_problem(&cluster, "the replica of shard 1 on node 3 is damaged").await?;
    assert_refused(cluster.client.transfer_leader(1, 3).await, ErrorKind::Conflict, &["is damaged"]);
    assert!(cluster.node(3).metric(r#"replica_unhealthy{group="1"}"#).await? > 0.0);
    Ok(())
}
