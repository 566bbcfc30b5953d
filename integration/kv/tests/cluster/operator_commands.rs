//! The commands that show and change the layout, and monitoring.

use anyhow::{Result, ensure};
use hollowcast_kv_client::{Level, Operation, slot_of};
use hollowcast_kv_trials::{Cluster, Layout, eventually, free_address, http_get};
use serde_json::{Value, json};

async fn run(cluster: &Cluster, line: &str) -> Result<String> {
    cluster.run(&line.split(' ').collect::<Vec<_>>()).await
}

/// Returns a column of a table of `status`.
async fn column(cluster: &Cluster, table: &str, name: &str) -> Result<Value> {
    let status: Value = serde_json::from_str(&run(cluster, "status --json").await?)?;
    Ok(status[table].as_array().unwrap().iter().map(|row| row[name].clone()).collect())
}

#[tokio::test]
async fn status_shows_each_change_of_the_layout() -> Result<()> {
    let cluster = Layout::with_shards(3, &[&[1]]).start().await?;
    // The key is in slot 317.
    cluster.client.set("default", "checkout", "on").await?;
    for line in [
        "add-replica --shard 1 --node 2",
        "add-replica --shard 1 --node 3 --instead-of 1",
        "add-shard --nodes 1,2",
        "move-slots 0-9,5,317 --to 2",
        "move-slots --from 1 --count 100 --to 2",
        "remove-replica --shard 2 --node 2",
        "transfer-leader --shard 1 --node 3",
    ] {
        run(&cluster, line).await?;
    }
    cluster.wait_for_leaders().await?;
    assert_eq!(column(&cluster, "groups", "nodes").await?, json!([[1, 2, 3], [2, 3], [1]]));
    assert_eq!(column(&cluster, "groups", "slots").await?, json!([null, 3985, 111]));
    assert_eq!(column(&cluster, "groups", "keys").await?, json!([null, 0, 1]));
    assert_eq!(column(&cluster, "nodes", "leads").await?, json!([1, 0, 1]));
    Ok(())
}

#[tokio::test]
async fn status_and_metrics_name_a_shard_without_a_majority() -> Result<()> {
    let mut cluster = Cluster::start(3, 1).await?;
    let http = free_address().to_string();
    let proxy = cluster.proxy(&["--http-listen", &http]).await?;
    assert!(run(&cluster, "status").await?.contains("is healthy\nnote: no feed carries"));
    cluster.kill(&[2, 3])?;
    eventually(async || {
        let metrics = cluster.nodes[&1].http("/metrics").await?.1;
        ensure!(metrics.contains("hollowcast_kv_has_majority{group=\"1\"} 0"), metrics);
        Ok(())
    })
    .await?;
    let status = run(&cluster, "status").await?;
    assert!(status.contains("problem: shard 1 has no majority: it needs 2 of the nodes 1, 2, 3"), "{status}");
    assert_eq!(column(&cluster, "nodes", "state").await?, json!(["up", "down", "down"]));
    assert!(cluster.refusal(&["rebalance"]).await?.contains("node 2 does not answer"));
    cluster.refusal(&["set", "a", "1", "--cluster", &proxy.address.to_string()]).await?;
    let metrics = http_get(&format!("http://{http}/metrics")).await?.1;
    let count = metrics
        .lines()
        .find_map(|line| line.strip_prefix("hollowcast_kv_undelivered_requests_total{group=\"1\"} "));
    assert!(count.is_some_and(|count| count != "0"), "{metrics}");
    Ok(())
}

#[tokio::test]
async fn status_with_check_fails_while_a_shard_has_no_majority() -> Result<()> {
    let mut cluster = Layout::with_shards(3, &[&[1, 2, 3], &[2, 3]]).start().await?;
    let passes = async |cluster: &Cluster| eventually(async || run(cluster, "status --check").await).await;
    cluster.kill(&[1])?;
    assert!(passes(&cluster).await?.contains("node 1 does not answer"));
    cluster.restart(&[1]).await?;
    // The leader of shard 2 has not missed its only follower yet.
    let follower = 5 - cluster.leader(2).await?;
    cluster.kill(&[follower])?;
    let checked = cluster.command(&["status", "--check", "--json"])?.output().await?;
    assert_eq!(checked.status.code(), Some(6), "{checked:?}");
    assert!(String::from_utf8(checked.stderr)?.contains("shard 2"));
    let report: Value = serde_json::from_slice(&checked.stdout)?;
    assert!(report["problems"].to_string().contains("shard 2 has no majority"), "{report}");
    run(&cluster, "status").await?;
    cluster.restart(&[follower]).await?;
    passes(&cluster).await.map(drop)
}

#[tokio::test]
async fn a_node_that_waits_for_its_peers_is_alive_but_not_ready() -> Result<()> {
    let mut cluster = Cluster::start(2, 1).await?;
    cluster.kill(&[1, 2])?;
    let node = cluster.node(1);
    node.wipe()?;
    node.process.spawn()?;
    assert_eq!(eventually(async || node.http("/healthz").await).await?.0, 200);
    assert_eq!(node.http("/readyz").await?.0, 503);
    node.process.terminate().await
}

#[tokio::test]
async fn nodes_are_even_after_two_have_joined_and_one_was_drained() -> Result<()> {
    // Fewer heartbeats leave a small machine time for seven nodes.
    let mut cluster = Layout::new(5, 10).configure("election_timeout = '4s'").start().await?;
    cluster.join().await?;
    cluster.join().await?;
    assert_eq!(run(&cluster, "rebalance").await?.matches("move a replica").count(), 8);
    assert_eq!(column(&cluster, "nodes", "shards").await?, json!([6, 6, 6, 6, 6, 0, 0]));
    run(&cluster, "drain 2").await?;
    cluster.wait_for_leaders().await?;
    run(&cluster, "rebalance --apply").await?;
    assert_eq!(column(&cluster, "nodes", "shards").await?, json!([5, 5, 5, 5, 5, 5]));
    Ok(())
}

#[tokio::test]
async fn a_shard_is_split_when_it_grows_beyond_its_limit() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let arguments = ["rebalance", "--by=bytes", "--split-above=15000", "--apply", "--every=100ms"];
    let _rebalance = cluster.command(&arguments)?.stdout(std::process::Stdio::null()).spawn()?;
    cluster.client.write((0..200).map(|key| Operation::set("default", key.to_string(), [b'x'; 100]))).await?;
    eventually(async || {
        let slots = column(&cluster, "groups", "slots").await?;
        ensure!(slots == json!([null, 2048, 2048]), slots);
        Ok(())
    })
    .await?;
    assert_eq!(cluster.contents("default").await?.len(), 200);
    Ok(())
}

#[tokio::test]
async fn one_of_two_busy_keys_is_moved_to_the_idle_shard() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    let is_in_first = |key: &String| cluster.client.topology().shard_of("default", key.as_bytes()) == 1;
    let keys: Vec<_> = (0..100).map(|key| key.to_string()).filter(is_in_first).take(2).collect();
    let read = async {
        for key in keys.iter().cycle() {
            cluster.client.get("default", key, Level::Eventual).await.unwrap();
        }
    };
    let moving = |key: &String| json!({ "step": "move-slots", "slots": [slot_of("default", key.as_bytes())], "to": 2 });
    // A busy machine can make so few reads that they count as chance.
    let planned = eventually(async || {
        let plan: Value =
            serde_json::from_str(&run(&cluster, "rebalance --by requests --sample 2s --json").await?)?;
        ensure!(keys.iter().any(|key| moving(key) == plan), plan);
        Ok(())
    });
    tokio::select! {
        result = planned => result,
        () = read => unreachable!(),
    }
}
