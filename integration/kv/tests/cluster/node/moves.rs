//! Slots that move.

#![cfg_attr(not(target_os = "linux"), expect(unused_imports, reason = "one test needs Linux"))]

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::{StreamExt, TryStreamExt};
use hollowcast_kv_client::{ErrorKind, GroupId, Level, METADATA, Operation, Selection, slot_of};
use hollowcast_kv_trials::{Cluster, Layout, eventually};

use super::{DEFAULT, assert_refused, assert_says, set, value};

async fn move_key(cluster: &Cluster, key: &str, target: GroupId) -> Result<()> {
    Ok(cluster.client.move_slots(&[slot_of(DEFAULT, key.as_bytes())], target, drop).await?)
}

#[tokio::test]
async fn a_revision_from_before_a_move_is_refused_although_the_indexes_coincide() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    let (client, key) = (&cluster.client, cluster.key_in(1));
    set(&cluster, &key, "first").await?;
    let old = set(&cluster, &key, "second").await?;
    // The arrival of the slot takes the index 1 of shard 2.
    move_key(&cluster, &key, 2).await?;
    let new = client.write([Operation::set(DEFAULT, &key, "of somebody else").if_revision(old)]).await?;
    assert_eq!([(old.shard, old.index), (new.shard, new.index)], [(1, 2), (2, 2)]);

    for shard in [2, 1] {
        move_key(&cluster, &key, shard).await?;
        let overwritten = client.write([Operation::set(DEFAULT, &key, "late").if_revision(old)]).await;
        assert_refused(overwritten, ErrorKind::Conflict, &[&old.to_string(), &new.to_string()]);
    }
    assert_eq!(cluster.contents(DEFAULT).await?[&key], "of somebody else");
    Ok(())
}

#[tokio::test]
async fn stale_slot_maps_and_tokens_from_before_a_move_lead_to_the_new_shard() -> Result<()> {
    let cluster = Layout::with_shards(2, &[&[1], &[2]]).start().await?;
    let (reader, writer, key) = (cluster.connect().await?, cluster.connect().await?, cluster.key_in(1));
    // The target never reaches the index of the token.
    for _ in 0..5 {
        set(&cluster, &key, "earlier").await?;
    }
    let before = set(&cluster, &key, "before").await?;
    move_key(&cluster, &key, 2).await?;

    assert_refused(cluster.get_at(1, &key, Level::Eventual).await, ErrorKind::Moved, &["topology"]);
    let entry = reader.get(DEFAULT, &key, Level::AtLeast(before)).await?.expect("the key has moved");
    assert_eq!((&entry.value[..], entry.revision()), (&b"before"[..], before));
    assert_eq!(writer.topology().shard_of(DEFAULT, key.as_bytes()), 1);
    let after = writer.set(DEFAULT, &key, "after").await?;
    assert_eq!(value(cluster.get_at(2, &key, Level::AtLeast(after)).await?), "after");
    Ok(())
}

#[tokio::test]
async fn a_watch_follows_a_key_through_a_shard_that_its_client_did_not_know() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let watcher = cluster.connect().await?;
    let position = watcher.scan(Selection::default()).await?.position;
    cluster.client.create_shard(&[1]).await?;
    for (shard, value) in [(2, "there"), (1, "back")] {
        move_key(&cluster, "key", shard).await?;
        set(&cluster, "key", value).await?;
    }
    let watch = watcher.watch(Selection::default(), Some(position));
    let values = watch.try_filter_map(async |mut each| Ok(each.changes.pop().and_then(|last| last.value)));
    let values: Vec<_> =
        tokio::time::timeout(Duration::from_secs(30), values.take(2).try_collect()).await??;
    assert_eq!(values, ["there", "back"]);

    let beyond_any_key = Selection::of(DEFAULT).with_prefix(vec![b'x'; 70_000]);
    assert_refused(watcher.scan(beyond_any_key).await, ErrorKind::Invalid, &["70000 bytes"]);
    Ok(())
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_move_is_undone_if_the_target_dies_of_a_full_disk_in_the_middle() -> Result<()> {
    let mut cluster = Layout::with_shards(3, &[&[1], &[3]]).start().await?;
    let client = cluster.client.clone();
    let slots: Vec<_> = client.topology().slots_of(2).collect();
    eventually(async || Ok(client.transfer_leader(METADATA, 1).await?)).await?;
    client.move_slots(&slots, 1, drop).await?;
    cluster.fill(2000, 3000).await?;
    let contents = cluster.contents(DEFAULT).await?;

    // The disk takes half of the slots.
    super::limit_files(cluster.node(3), 1_500_000)?;
    let error = client.move_slots(&slots, 2, drop).await.expect_err("the target dies");
    assert_says(&error.to_string(), &["the slots stay in shard 1", "no answer from 3"]);
    assert!(!cluster.node(3).process.ended().await?.success());
    assert_eq!(client.current_topology().await?.slots_of(2).count(), 0);

    cluster.restart(&[3]).await?;
    assert!(cluster.contents(DEFAULT).await? == contents);
    eventually(async || {
        ensure!(client.node_status(3).await?.replicas[&2].keys == 0, "the target keeps its copies");
        Ok(())
    })
    .await?;
    client.move_slots(&slots, 2, drop).await?;
    assert!(cluster.contents(DEFAULT).await? == contents);
    Ok(())
}
