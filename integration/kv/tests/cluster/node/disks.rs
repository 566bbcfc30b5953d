//! Crashes, and damaged and full disks.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_kv_client::{ErrorKind, Level, Operation};
use hollowcast_kv_trials::{Cluster, Layout, eventually, numbered_key};

use super::{DEFAULT, FULL, assert_refused, assert_says, last_offset, set, value, write_zeros};

/// There is a single replica, so that no other one can repair it.
#[tokio::test]
async fn kills_within_batches_tear_none_and_lose_none() -> Result<()> {
    const KEYS: u32 = 200;
    let mut cluster = Layout::new(1, 1).configure("snapshot_entries = 5").start().await?;
    let client = cluster.client.clone();
    let write = |number: u32| {
        client.write(
            (0..KEYS).map(move |key| Operation::set(DEFAULT, numbered_key(key), format!("{number:0200}"))),
        )
    };
    let mut acknowledged = 0;
    eventually(async || Ok(write(0).await?)).await?;
    for kill in 0..5 {
        let writing = async {
            while write(acknowledged + 1).await.is_ok() {
                acknowledged += 1;
            }
        };
        let _ = tokio::time::timeout(Duration::from_millis(100 + 13 * kill), writing).await;
        cluster.restart(&[1]).await?;
        let contents = cluster.contents(DEFAULT).await?;
        let batches = contents.values().map(|value| value.parse()).collect::<Result<BTreeSet<u32>, _>>()?;
        assert_eq!((contents.len(), batches.len()), (KEYS as usize, 1), "torn: {batches:?}");
        assert!(
            batches.is_subset(&[acknowledged, acknowledged + 1].into()),
            "{acknowledged} is lost: {batches:?}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_damaged_journal_is_refused_and_the_advice_restores_the_replica() -> Result<()> {
    let mut cluster = Cluster::start(3, 1).await?;
    set(&cluster, "early", "before the damage").await?;
    let last = Level::AtLeast(set(&cluster, "late", "behind it").await?);
    cluster.fill(100, 10).await?;
    eventually(async || Ok(cluster.get_at(3, "late", last).await?)).await?;
    cluster.kill(&[3])?;
    let journal = cluster.node(3).data().join("log/0.jnl");
    write_zeros(&journal, last_offset(&journal, "before the damage")?, 128)?;
    // The first start must not hide the damage from the second.
    for _ in 0..2 {
        assert_says(&cluster.node(3).refusal().await?, &["data/log is damaged", "without `node`"]);
    }
    let new = cluster.replace(3).await?;
    assert_eq!(value(cluster.get_at(new, "early", last).await?), "before the damage");
    assert_eq!(value(cluster.get_at(new, "late", last).await?), "behind it");
    Ok(())
}

#[tokio::test]
async fn a_full_disk_refuses_values_slots_and_replicas_but_reads_and_deletes() -> Result<()> {
    let mut cluster = Layout::with_shards(3, &[&[1], &[3]]).start().await?;
    let (client, key) = (cluster.client.clone(), cluster.key_in(2));
    set(&cluster, &key, "old").await?;
    cluster.node(3).configure(FULL)?;
    cluster.restart(&[3]).await?;

    let advice = ["the disk of node 3 is full", "`min_free_bytes`", "delete keys"];
    assert_eq!(value(client.get(DEFAULT, &key, Level::Linearizable).await?), "old");
    assert_refused(client.set(DEFAULT, &key, "new").await, ErrorKind::DiskFull, &advice);
    assert_refused(client.move_slots(&[0], 2, drop).await, ErrorKind::DiskFull, &advice);
    assert_refused(client.change_replica(1, Some(3), None).await, ErrorKind::DiskFull, &advice);
    client.delete(DEFAULT, &key).await?;
    assert!(cluster.contents(DEFAULT).await?.is_empty());
    Ok(())
}

/// Waits until a new value is refused with all these words.
async fn wait_for_refusal(cluster: &Cluster, parts: &[&str]) -> Result<()> {
    eventually(async || {
        let error =
            cluster.client.set(DEFAULT, "new", "value").await.err().context("the value is accepted")?;
        let is_expected = parts.iter().all(|part| error.to_string().contains(part));
        ensure!(error.kind() == ErrorKind::DiskFull && is_expected, error);
        Ok(())
    })
    .await
}

/// Only the leader checked its disk, and full nodes avoid leading. So two followers ran out of space, and exited.
#[tokio::test]
async fn a_shard_refuses_values_while_most_of_its_disks_are_full() -> Result<()> {
    let mut cluster = Cluster::start(3, 1).await?;
    set(&cluster, "key", "old").await?;
    for node in [1, 2] {
        cluster.node(node).configure(FULL)?;
        cluster.restart(&[node]).await?;
    }
    wait_for_refusal(&cluster, &["shard 1", "node 1 is full", "node 2 is full", "delete keys"]).await?;
    assert_eq!(value(cluster.client.get(DEFAULT, "key", Level::Linearizable).await?), "old");
    cluster.client.delete(DEFAULT, "key").await?;
    assert_eq!(cluster.client.get(DEFAULT, "key", Level::Linearizable).await?, None);

    cluster.node(2).unset("min_free_bytes")?;
    cluster.restart(&[2]).await?;
    set(&cluster, "key", "new").await?;
    Ok(())
}

#[tokio::test]
async fn a_shard_refuses_values_while_it_depends_on_one_full_follower() -> Result<()> {
    let layout = Layout::new(3, 1).configure_each(|node| if node == 1 { FULL } else { "" }.to_owned());
    let mut cluster = layout.start().await?;
    set(&cluster, "key", "two nodes have room").await?;
    cluster.kill(&[2])?;
    wait_for_refusal(&cluster, &["node 1 is full", "node 2 does not answer"]).await?;
    cluster.client.delete(DEFAULT, "key").await?;
    cluster.restart(&[2]).await?;
    set(&cluster, "key", "two nodes have room again").await?;
    Ok(())
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_failed_write_to_disk_ends_the_node_with_the_reason_and_loses_nothing() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    super::limit_files(cluster.node(1), 300_000)?;
    let (value, mut acknowledged) = (hollowcast_kv_trials::random_text(10_000), 0);
    while cluster.client.set(DEFAULT, numbered_key(acknowledged), &value).await.is_ok() {
        acknowledged += 1;
        assert!(acknowledged < 30, "writes are acknowledged that the disk cannot have");
    }
    let process = &mut cluster.node(1).process;
    assert!(!process.ended().await?.success());
    assert_says(&process.log()?, &["File too large", "Check the disk"]);

    cluster.restart(&[1]).await?;
    let contents = cluster.contents(DEFAULT).await?;
    assert!(
        acknowledged > 0 && (0..acknowledged).all(|key| contents.get(&numbered_key(key)) == Some(&value))
    );
    Ok(())
}
