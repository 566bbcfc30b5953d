//! Power failures: any page that was not synced can be missing, and the counters of syncs can be behind.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use fastrand::Rng;
use hollowcast_kv_trials::{Cluster, Layout, eventually, numbered_key};

use super::{DEFAULT, assert_says, files_below, last_offset, outlive_log, set, without_padding, write_zeros};

const PAGE: usize = 4096;
/// The key that counts the syncs is followed by its value and by the end of its batch.
const SYNC_KEY: &str = "\0syncs";
const AFTER_SYNC_KEY: usize = 8 + 13;

fn drop_unsynced_pages(data: &Path, random: &mut Rng) -> Result<()> {
    let journal = data.join("records/0.jnl");
    let synced = last_offset(&journal, SYNC_KEY)? + SYNC_KEY.len() + AFTER_SYNC_KEY;
    let length = without_padding(&journal)?.len();
    for page in (synced / PAGE..length.div_ceil(PAGE)).filter(|_| random.u8(..4) == 0) {
        let (start, end) = (synced.max(page * PAGE), length.min((page + 1) * PAGE));
        write_zeros(&journal, start, end.saturating_sub(start))?;
    }
    Ok(())
}

fn set_counters_back(data: &Path) -> Result<()> {
    for counter in ["log.syncs", "records.syncs"] {
        std::fs::write(data.join(counter), 1_u64.to_be_bytes())?;
    }
    Ok(())
}

/// `HOLLOWCAST_POWER_FAILURES` is the number of seeds.
#[tokio::test]
async fn all_nodes_lose_unsynced_pages_but_no_acknowledged_write() -> Result<()> {
    let seeds = std::env::var("HOLLOWCAST_POWER_FAILURES").map_or(Ok(6), |count| count.parse())?;
    let mut cluster = Layout::new(3, 2).configure("snapshot_entries = 15").start().await?;
    let (nodes, mut expected) = (cluster.ids(), BTreeMap::new());
    for seed in 0..seeds {
        let mut random = Rng::with_seed(seed);
        for _ in 0..random.u32(10..50) {
            let key = numbered_key(random.u32(..30));
            let value: String = (0..random.u32(..9000)).map(|_| random.alphanumeric()).collect();
            set(&cluster, &key, &value).await?;
            expected.insert(key, value);
        }
        cluster.kill(&nodes)?;
        for node in cluster.nodes.values() {
            drop_unsynced_pages(&node.data(), &mut random)?;
            if seed % 2 == 1 {
                set_counters_back(&node.data())?;
            }
        }
        cluster.restart(&nodes).await?;
        assert_eq!(cluster.contents(DEFAULT).await?, expected, "seed {seed}");
        for (key, value) in &expected {
            eventually(async || cluster.require_on_all_replicas(key, Some(value)).await).await?;
        }
    }
    cluster.kill(&nodes)?;
    for node in cluster.nodes.values() {
        assert_says(&node.process.log()?, &["records/0.jnl was torn", "replayed from the Raft log"]);
        let files = files_below(&node.data())?;
        assert!(
            files.iter().any(|(path, bytes)| path.extension() == Some("cut".as_ref()) && !bytes.is_empty())
        );
    }
    Ok(())
}

#[tokio::test]
async fn stale_counters_do_not_hide_the_loss_of_acknowledged_writes() -> Result<()> {
    for (journal, value, lost_bytes, reason) in [
        ("log/0.jnl", "the early value", 128, "may have been acknowledged"),
        ("log/0.jnl", "the last value", 4, "may have been acknowledged"),
        ("records/0.jnl", "the early value", 128, "may have been acknowledged"),
        ("records/0.jnl", "the early value", 1 << 20, "its Raft log no longer has"),
    ] {
        let mut cluster = Layout::new(1, 1).configure("snapshot_entries = 3").start().await?;
        set(&cluster, "early", "the early value").await?;
        outlive_log(&cluster).await?;
        set(&cluster, "last", "the last value").await?;
        cluster.kill(&[1])?;
        let journal = cluster.node(1).data().join(journal);
        write_zeros(&journal, last_offset(&journal, value)?, lost_bytes)?;
        set_counters_back(&cluster.node(1).data())?;
        for _ in 0..2 {
            assert_says(&cluster.node(1).refusal().await?, &[reason, "Keep the data folder", "salvage"]);
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_second_process_cuts_nothing_under_a_running_node() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let data = cluster.nodes[&1].data();
    let journal = std::fs::File::options().append(true).open(data.join("records/0.jnl"))?;
    std::io::Write::write_all(&mut &journal, b"half a batch")?;
    let length = journal.metadata()?.len();
    let [listen, http] =
        ["listen", "http-listen"].map(|flag| format!("--{flag}={}", hollowcast_kv_trials::free_address()));
    let refusal = cluster.refusal(&["serve", &listen, &http, "--data", &data.to_string_lossy()]).await?;
    assert_says(&refusal, &["another process uses it; give each node"]);
    assert_eq!(journal.metadata()?.len(), length);
    Ok(())
}
