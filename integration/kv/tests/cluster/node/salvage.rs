//! Getting keys back from a single data folder.

use std::path::Path;

use anyhow::Result;
use hollowcast_kv_client::{Client, Level};
use hollowcast_kv_trials::{Cluster, Layout, free_address};
use serde_json::{Value, json};

use super::{DEFAULT, assert_says, files_below, last_offset, outlive_log, set, value, write_zeros};

/// Salvages a folder, and runs the printed commands on a new cluster. Returns that and the report.
async fn salvage_into_new_cluster(data: &Path) -> Result<(Cluster, Value)> {
    let (cluster, before) = (Cluster::start(1, 1).await?, files_below(data)?);
    let folder = cluster.launcher.folder()?;
    let out = folder.path().join("out");
    let arguments = ["salvage", &data.to_string_lossy(), "--out", &out.to_string_lossy(), "--json"];
    let report: Value = serde_json::from_str(&cluster.run(&arguments).await?)?;
    assert!(files_below(data)?.eq(&before), "the folder has changed");
    assert_says(&cluster.refusal(&arguments).await?, &["exists; pass a new folder"]);
    for command in report["commands"].as_array().unwrap() {
        let words: Vec<_> = command.as_str().unwrap().split(' ').skip(1).collect();
        let output = cluster.command(&words)?.current_dir(&out).output().await?;
        assert!(output.status.success(), "{command}: {output:?}");
    }
    Ok((cluster, report))
}

#[tokio::test]
async fn all_kinds_of_namespace_come_back_also_from_the_raft_log() -> Result<()> {
    let mut old = Cluster::start(1, 2).await?;
    let (data, folder) = (old.node(1).data(), old.launcher.folder()?);
    let sample = folder.path().join("sample.csv");
    std::fs::write(&sample, "id,Units sold\n1,2\n")?;
    old.run(&[
        "namespace",
        "create",
        "sales",
        "--like",
        &sample.to_string_lossy(),
        "--type=Sale",
        "--key=id",
    ])
    .await?;
    old.run(&["namespace", "create", "files", "--bytes"]).await?;
    let texts = [("007", "the torn value"), ("empty", ""), ("lines", " a\n\t\"ä\" "), ("null", "null")];
    for (key, text) in texts {
        set(&old, key, text).await?;
    }
    old.client.set("files", [0, 255], [254, 0]).await?;
    old.client.set("sales", "7", r#"{"Units sold": 9}"#).await?;
    let out = format!("--out={}/out", folder.path().display());
    assert_says(&old.refusal(&["salvage", &data.to_string_lossy(), &out]).await?, &["stop its node"]);
    old.kill(&[1])?;
    let journal = data.join("records/0.jnl");
    write_zeros(&journal, last_offset(&journal, "the torn value")?, 8)?;

    let (new, report) = salvage_into_new_cluster(&data).await?;
    assert_eq!(report["missing_slots"], json!({}));
    assert_eq!(
        new.contents(DEFAULT).await?,
        texts.map(|(key, text)| (key.to_owned(), text.to_owned())).into()
    );
    assert_eq!(new.client.get("files", [0, 255], Level::Linearizable).await?.unwrap().value[..], [254, 0]);
    assert_eq!(new.contents("sales").await?["7"], r#"{"id":7,"Units sold":9}"#);
    Ok(())
}

#[tokio::test]
async fn missing_shards_and_damage_are_named_and_the_rest_comes_back() -> Result<()> {
    let mut old = Layout::with_shards(2, &[&[1], &[2]]).configure("snapshot_entries = 3").start().await?;
    let slots = ["filler", "lost", "kept"].map(|key| hollowcast_kv_client::slot_of(DEFAULT, key.as_bytes()));
    old.client.move_slots(&slots, 1, drop).await?;
    set(&old, "lost", "the damaged value").await?;
    set(&old, "kept", "behind the damage").await?;
    outlive_log(&old).await?;
    old.kill(&[1, 2])?;
    for journal in ["log/0.jnl", "records/0.jnl"].map(|name| old.nodes[&1].data().join(name)) {
        write_zeros(&journal, last_offset(&journal, "the damaged value")?, 8)?;
    }
    let (new, report) = salvage_into_new_cluster(&old.node(1).data()).await?;
    assert_says(
        &report["warnings"].to_string(),
        &["records/0.jnl is damaged", "lacks shard 2", "may be behind"],
    );
    assert!(new.contents(DEFAULT).await?.keys().eq(["filler", "kept"]));
    Ok(())
}

#[tokio::test]
async fn a_single_node_changes_its_address() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    set(&cluster, "key", "kept").await?;
    let address = free_address();
    cluster
        .node(1)
        .configure(&format!("address = '{address}'\nlisten = '{address}'\nnodes.1 = '{address}'"))?;
    for _ in 0..2 {
        cluster.restart(&[1]).await?;
        let client = Client::connect([address]).await?;
        assert_eq!(value(client.get(DEFAULT, "key", Level::Linearizable).await?), "kept");
        assert_eq!(client.current_topology().await?.nodes[&1].address, address.to_string());
    }
    Ok(())
}
