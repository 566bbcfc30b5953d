//! Steady writes while a cluster grows, shrinks and restarts.

use std::time::Instant;

use anyhow::Result;
use hollowcast_kv_client::METADATA;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_trials::Cluster;

use super::traffic::{VALUE_BYTES, milliseconds, print_latencies, write_steadily};
use super::{Arguments, print_goal};

pub(super) async fn measure(arguments: &Arguments) -> Result<()> {
    let (keys, rate) = (arguments.scaled(200_000), arguments.scaled(500));
    println!("\nFive nodes with ten shards and {keys} keys change under {rate} writes a second");
    let mut cluster = arguments.cluster(5, 10).await?;
    cluster.fill(keys, VALUE_BYTES).await?;
    let (client, mut changed) = (cluster.connect().await?, Ok(()));
    let writes = write_steadily(&client, keys, rate, async { changed = change(&mut cluster).await }).await;
    changed?;

    let times = milliseconds(writes.iter().map(|write| write.time));
    let failures: Vec<_> = writes.iter().filter_map(|write| write.result.as_ref().err()).collect();
    print_latencies(&format!("{} writes, {} failed", writes.len(), failures.len()), &times);
    failures.iter().take(5).for_each(|error| println!("    {error}"));
    let shares = shares_of_nodes(&cluster).await?;
    println!(
        "  the bytes of the nodes are {} x their average",
        listed(shares.iter().map(|share| format!("{share:.2}")))
    );
    print_goal("no write fails", failures.is_empty());
    print_goal("the slowest takes less than 3 s", times.quantile(1.0) < 3000.0);
    print_goal("no node has more than 1.25 x the average", shares.iter().all(|share| *share <= 1.25));
    Ok(())
}

async fn change(cluster: &mut Cluster) -> Result<()> {
    let began = Instant::now();
    let done = |step| println!("  after {:>5.1} s: {step}", began.elapsed().as_secs_f64());
    cluster.join().await?;
    cluster.join().await?;
    done("two nodes have joined");
    cluster.run(&["drain", "1"]).await?;
    cluster.node(1).process.terminate().await?;
    cluster.nodes.remove(&1);
    done("a node is drained and stopped");
    cluster.run(&["rebalance", "--apply"]).await?;
    done("`rebalance --apply` has ended");
    for node in cluster.ids() {
        cluster.node(node).process.terminate().await?;
        cluster.restart(&[node]).await?;
    }
    done("all nodes have restarted in turn");
    cluster.require_alive()
}

async fn shares_of_nodes(cluster: &Cluster) -> Result<Vec<f64>> {
    cluster.settle().await?;
    let mut sizes = Vec::new();
    for status in cluster.client.status().await.into_values() {
        let shards = status?.replicas.into_iter().filter(|(group, _)| *group != METADATA);
        sizes.push(shards.map(|(_, replica)| replica.bytes as f64).sum::<f64>());
    }
    let average = sizes.iter().sum::<f64>() / sizes.len() as f64;
    Ok(sizes.iter().map(|size| size / average).collect())
}
