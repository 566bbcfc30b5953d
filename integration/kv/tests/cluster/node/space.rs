//! The space that deleted keys and slow clients take.

use std::process::Stdio;

use anyhow::{Result, ensure};
use hollowcast_kv_client::Operation;
use hollowcast_kv_trials::{Cluster, Layout, Node, eventually, numbered_key, text};

use super::{DEFAULT, assert_says, files_below, outlive_log, set};

#[tokio::test]
async fn deleted_keys_free_their_space_without_further_writes() -> Result<()> {
    let mut cluster = Layout::new(1, 1).configure("history_bytes = 1000").start().await?;
    cluster.fill(10_000, 3000).await?;
    let wait_for_tables = async |is_reached: fn(u64) -> bool| {
        eventually(async || {
            let status = cluster.client.node_status(1).await?;
            let bytes = status.disk_bytes - status.journal_bytes;
            ensure!(is_reached(bytes), "the tables have {bytes} bytes");
            Ok(())
        })
        .await
    };
    wait_for_tables(|bytes| bytes > 10_000_000).await?;
    cluster.client.write((1..10_000).map(|key| Operation::delete(DEFAULT, numbered_key(key)))).await?;
    wait_for_tables(|bytes| bytes < 2_000_000).await?;
    for name in [
        r#"flushes_total{database="records"}"#,
        r#"compactions_total{database="records"}"#,
        r#"tables{database="records"}"#,
        r#"request_duration_seconds_count{operation="write"}"#,
        "sync_duration_seconds_count",
        "hash_table_bytes",
    ] {
        assert!(cluster.node(1).metric(name).await? > 0.0, "{name}");
    }
    cluster.restart(&[1]).await?;
    assert!(cluster.contents(DEFAULT).await?.into_keys().eq([numbered_key(0)]));
    Ok(())
}

#[tokio::test]
async fn a_scan_whose_reader_pauses_needs_the_node_no_longer() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    cluster.fill(3000, 3000).await?;
    let (expected, spool) = (cluster.contents(DEFAULT).await?, cluster.launcher.folder()?);
    let mut command = cluster.command(&["scan", "--log=hollowcast_kv=debug"])?;
    let log = spool.path().join("log");
    let scan = command.stdout(Stdio::piped()).stderr(std::fs::File::create(&log)?).spawn()?;
    eventually(async || super::last_offset(&log, "the rest of the output is spooled")).await?;
    cluster.kill(&[1])?;
    let printed = text(&scan.wait_with_output().await?.stdout);
    let mut lines: Vec<_> = printed.lines().collect();
    lines.sort_unstable();
    assert!(expected.iter().map(|(key, value)| format!("{key}\t{value}")).eq(lines));
    assert_says(&std::fs::read_to_string(log)?, &["keys at position"]);
    Ok(())
}

/// These are the steps of the guide.
#[tokio::test]
async fn replacing_the_folder_of_a_node_erases_a_deleted_key() -> Result<()> {
    let has_person = |node: &Node| {
        anyhow::Ok(files_below(&node.data())?.values().any(|bytes| text(bytes).contains("someone@example")))
    };
    let mut cluster = Cluster::start(3, 1).await?;
    set(&cluster, "someone@example.com", "someone@example.org").await?;
    cluster.client.delete(DEFAULT, "someone@example.com").await?;
    for id in cluster.ids() {
        cluster.node(id).configure("history_bytes = 1\nsnapshot_entries = 1")?;
        cluster.restart(&[id]).await?;
    }
    outlive_log(&cluster).await?;
    assert!(has_person(cluster.node(3))?);
    let new = cluster.replace(3).await?;
    cluster.kill(&[new])?;
    assert!(!has_person(cluster.node(new))?);
    Ok(())
}
