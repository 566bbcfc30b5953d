//! The checks after each round.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use futures::TryStreamExt;
use hollowcast_kv_client::{DEFAULT_NAMESPACE, Level, Selection};
use hollowcast_kv_trials::{Cluster, eventually, text};

use super::round::Round;
use super::site::Site;
use super::watcher::Watcher;
use crate::fed::{Fed, contents_of};

/// Judges a round that has ended. The ledger has the keys that all rounds have written once.
pub(super) async fn audit(
    site: &Site<'_>,
    round: &Round<'_>,
    watcher: &Watcher,
    ledger: &[String],
) -> Result<()> {
    let (Site { cluster, fed, tally, .. }, history) = (site, round.history.take());
    std::fs::write(cluster.launcher.logs().join("history.json"), serde_json::to_vec_pretty(&history)?)?;
    history.judge().context("the calls are in history.json beside the logs")?;
    tally.add("checks: linearizable histories", 1);
    tally.add("checks: rejected control histories", 2);

    let (position, entries) = eventually(async || {
        let scan = cluster.client.scan(Selection::default().with_prefix(&round.prefix)).await?;
        Ok((scan.position, scan.pages.try_concat().await?))
    })
    .await?;
    let entries: BTreeMap<_, _> = entries.into_iter().map(|entry| (text(&entry.key), entry)).collect();
    let refused = entries.keys().find(|key| !history.0.contains_key(*key));
    ensure!(refused.is_none(), "the refused write of {refused:?} has taken effect");
    tally.add(
        "checks: changes watched once and in order",
        watcher.compare(&history, &position, &entries).await?,
    );

    let contents = eventually(async || equal_dataset(cluster, fed).await).await?;
    tally.add("checks: datasets equal to a scan", 1);
    let lost: Vec<_> = ledger.iter().filter(|key| contents.get(*key) != Some(key)).collect();
    ensure!(lost.is_empty(), "acknowledged writes are lost: {lost:?}");
    tally.add("checks: keys written once, and found after each round", round.ledger.borrow().len());
    tally.add(
        "checks: replicas that agree",
        eventually(async || equal_replicas(cluster, &round.keys).await).await?,
    );
    Ok(())
}

/// Compares the point reads of all replicas with a scan, which reads the disk. Contested keys may be deleted.
pub(super) async fn compare_hash_tables(site: &Site<'_>, contested: &[String]) -> Result<()> {
    let Site { cluster, tally, .. } = site;
    let on_disk = cluster.contents(DEFAULT_NAMESPACE).await?;
    for shard in cluster.client.topology().shards() {
        let metric = format!(r#"reads_from_disk{{group="{shard}"}}"#);
        for node in cluster.client.topology().group(shard)?.nodes() {
            let source =
                if cluster.nodes[&node].metric(&metric).await? > 0.0 { "disk" } else { "hash table" };
            tally.add(format!("replicas: reading from the {source} at the end"), 1);
        }
    }
    for key in on_disk.keys().chain(contested) {
        eventually(async || cluster.require_on_all_replicas(key, on_disk.get(key)).await).await?;
    }
    tally.add("checks: keys that are equal in hash tables and on disk", on_disk.len());
    Ok(())
}

/// Counts the snapshots that were streamed, and fails if a task has panicked.
pub(super) fn read_logs(site: &Site<'_>) -> Result<()> {
    for file in std::fs::read_dir(site.cluster.launcher.logs())? {
        let path = file?.path();
        let log = text(&std::fs::read(&path)?);
        site.tally.add("replicas: snapshots received", log.matches("received a snapshot").count());
        ensure!(!log.contains("panicked"), "{} reports a panic", path.display());
    }
    Ok(())
}

/// Returns the contents of the cluster if the dataset has the same.
async fn equal_dataset(cluster: &Cluster, fed: &Fed) -> Result<BTreeMap<String, String>> {
    let scanned = cluster.contents(DEFAULT_NAMESPACE).await?;
    let published = contents_of(&fed.consumer()?.start().await?)?;
    if let Some(key) =
        scanned.keys().chain(published.keys()).find(|key| scanned.get(*key) != published.get(*key))
    {
        anyhow::bail!(
            "{key:?} is {:?} in the cluster, but {:?} in the dataset",
            scanned.get(key),
            published.get(key)
        );
    }
    Ok(scanned)
}

/// Compares the sizes of the replicas of each shard, and their entries for `keys`. Returns the number of replicas.
async fn equal_replicas(cluster: &Cluster, keys: &[String]) -> Result<usize> {
    let (topology, mut count) = (cluster.client.current_topology().await?, 0);
    for shard in topology.shards() {
        let (replicas, nodes) =
            (cluster.replicas(shard).await, topology.group(shard)?.nodes().collect::<BTreeSet<_>>());
        ensure!(replicas.keys().eq(&nodes), "shard {shard} belongs on {nodes:?}, but has {replicas:?}");
        let sizes: BTreeSet<_> = replicas.values().map(|each| (each.index, each.keys, each.bytes)).collect();
        ensure!(sizes.len() == 1, "the replicas of shard {shard} differ: {replicas:?}");
        count += replicas.len();
    }
    for key in keys {
        let expected = cluster.client.get(DEFAULT_NAMESPACE, key, Level::Linearizable).await?;
        for node in topology.group(topology.shard_of(DEFAULT_NAMESPACE, key.as_bytes()))?.nodes() {
            let found = cluster.get_at(node, key, Level::Eventual).await?;
            ensure!(found == expected, "node {node} has {found:?}, and its leader {expected:?}");
        }
    }
    Ok(count)
}
