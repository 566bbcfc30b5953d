//! Getting keys back from data folders without their cluster.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use hollowcast_kv_client::{Client, Level, slot_of};
use hollowcast_kv_trials::{Cluster, Layout, eventually, free_address};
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

/// Returns the sorted keys of the default namespace in some folders, and the report.
async fn salvaged_keys(cluster: &Cluster, folders: &[&Path]) -> Result<(Vec<String>, Value)> {
    let work = cluster.launcher.folder()?;
    let out = format!("--out={}/out", work.path().display());
    let mut arguments = vec!["salvage", "--json", &out];
    arguments.extend(folders.iter().map(|folder| folder.to_str().unwrap()));
    let report = serde_json::from_str(&cluster.run(&arguments).await?)?;
    let mut keys = Vec::new();
    for line in std::fs::read_to_string(work.path().join("out/default.jsonl"))?.lines() {
        keys.push(serde_json::from_str::<Value>(line)?["key"].as_str().unwrap().to_owned());
    }
    keys.sort();
    Ok((keys, report))
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    assert!(Command::new("cp").arg("-R").args([from, to]).status()?.success());
    Ok(())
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
    assert_says(
        &old.refusal(&["salvage", &data.to_string_lossy(), &out]).await?,
        &["uses it; stop its node first\n"],
    );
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
    let slots = ["filler", "lost", "kept"].map(|key| slot_of(DEFAULT, key.as_bytes()));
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
async fn an_older_folder_adds_its_shard_but_no_deleted_key() -> Result<()> {
    let mut cluster = Layout::with_shards(3, &[&[1, 2, 3], &[3]]).start().await?;
    let (deleted, kept) = (cluster.key_in(1), cluster.key_in(2));
    let token = cluster.client.set(DEFAULT, &kept, "").await?;
    let granted = set(&cluster, &deleted, "granted").await?;
    eventually(async || Ok(cluster.get_at(3, &deleted, Level::AtLeast(granted)).await?)).await?;
    cluster.node(3).process.terminate().await?;
    eventually(async || Ok(cluster.client.delete(DEFAULT, &deleted).await?)).await?;
    cluster.kill(&[1, 2])?;

    let (newer, older) = (cluster.node(1).data(), cluster.node(3).data());
    for folders in [[&*newer, &*older], [&*older, &*newer]] {
        let (keys, report) = salvaged_keys(&cluster, &folders).await?;
        assert_eq!(keys, [kept.as_str()]);
        assert_eq!(report["sources"], json!({ "1": newer, "2": older }));
        assert_eq!(report["position"], format!("{:08x}:1={},2=1", token.cluster, granted.index + 1));
    }
    Ok(())
}

#[tokio::test]
async fn a_moved_slot_is_not_taken_from_its_former_shard() -> Result<()> {
    let mut cluster = Layout::with_shards(2, &[&[1], &[2]]).start().await?;
    let (source, target, key) = (cluster.node(2).data(), cluster.node(1).data(), cluster.key_in(2));
    let older = source.with_extension("old");
    set(&cluster, &key, "granted").await?;
    cluster.kill(&[2])?;
    copy_folder(&source, &older)?;
    cluster.restart(&[2]).await?;
    let slots = [slot_of(DEFAULT, key.as_bytes())];
    eventually(async || Ok(cluster.client.move_slots(&slots, 1, drop).await?)).await?;
    cluster.client.delete(DEFAULT, key).await?;
    cluster.kill(&[1, 2])?;

    for newer in [target, source] {
        assert_eq!(salvaged_keys(&cluster, &[&older, &newer]).await?.0, [""; 0]);
    }
    Ok(())
}

#[tokio::test]
async fn a_deletion_that_damage_has_lost_is_taken_from_an_older_folder() -> Result<()> {
    let mut cluster = Layout::new(1, 1).configure("snapshot_entries = 3").start().await?;
    let (data, older) = (cluster.node(1).data(), cluster.node(1).data().with_extension("old"));
    set(&cluster, "revoked", "granted").await?;
    cluster.client.delete(DEFAULT, "revoked").await?;
    cluster.kill(&[1])?;
    copy_folder(&data, &older)?;
    cluster.restart(&[1]).await?;
    outlive_log(&cluster).await?;
    cluster.kill(&[1])?;
    let (journal, twin) = (data.join("records/0.jnl"), data.with_extension("twin"));
    copy_folder(&data, &twin)?;
    write_zeros(&journal, last_offset(&journal, "revoked")?, 7)?;

    assert_eq!(salvaged_keys(&cluster, &[&data]).await?.0, ["filler", "revoked"]);
    let (keys, report) = salvaged_keys(&cluster, &[&data, &older]).await?;
    assert_eq!(keys, ["filler"]);
    assert_says(&report["warnings"].to_string(), &["from the damaged replica", "intact but older"]);
    assert_eq!(salvaged_keys(&cluster, &[&data, &twin]).await?.1["sources"], json!({ "1": twin }));
    Ok(())
}

#[tokio::test]
async fn one_damaged_part_of_a_folder_loses_no_key() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    set(&cluster, "key", "").await?;
    cluster.kill(&[1])?;
    for (damage, warning) in [
        ("rm log/0.jnl", "log has lost its journal"),
        ("rm -r log", "log is missing"),
        (": >log/keyspaces/0/current", "log cannot be read"),
        ("rm -r records", "may be behind"),
        (": >format; : >log/version; rm records/version log/lock", "format is missing or damaged"),
    ] {
        let work = cluster.launcher.folder()?;
        let copy = work.path().join("data");
        copy_folder(&cluster.node(1).data(), &copy)?;
        assert!(Command::new("sh").args(["-ec", damage]).current_dir(&copy).status()?.success());
        let (keys, report) = salvaged_keys(&cluster, &[&copy]).await?;
        assert_eq!(keys, ["key"], "{damage}");
        assert_says(&report["warnings"].to_string(), &[warning]);
    }
    Ok(())
}

#[tokio::test]
async fn a_replica_that_has_lost_its_list_of_slots_keeps_its_keys() -> Result<()> {
    let mut cluster = Layout::new(1, 1).configure("snapshot_entries = 3").start().await?;
    set(&cluster, "key", "").await?;
    outlive_log(&cluster).await?;
    cluster.kill(&[1])?;
    let (data, journal) = (cluster.node(1).data(), cluster.node(1).data().join("records/0.jnl"));
    write_zeros(&journal, last_offset(&journal, "ownership")?, 8)?;
    let (keys, report) = salvaged_keys(&cluster, &[&data]).await?;
    assert_eq!(keys, ["filler", "key"]);
    assert_eq!(report["missing_slots"], json!({}));
    Ok(())
}

#[tokio::test]
async fn a_node_outside_the_metadata_group_is_salvaged_without_its_log() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    let written = Level::AtLeast(set(&cluster, "key", "").await?);
    let node = cluster.join().await?;
    cluster.client.change_replica(1, Some(node), None).await?;
    eventually(async || Ok(cluster.get_at(node, "key", written).await?)).await?;
    cluster.kill(&[node])?;
    let data = cluster.node(node).data();
    std::fs::remove_dir_all(data.join("log"))?;
    let (new, report) = salvage_into_new_cluster(&data).await?;
    assert!(new.contents(DEFAULT).await?.keys().eq(["key"]));
    assert_says(&report["warnings"].to_string(), &["does not name its cluster"]);
    Ok(())
}

#[tokio::test]
async fn folders_of_another_cluster_format_or_program_are_refused() -> Result<()> {
    let (mut one, mut other) = tokio::try_join!(Cluster::start(1, 1), Cluster::start(1, 1))?;
    one.kill(&[1])?;
    other.kill(&[1])?;
    let (own, foreign) = (one.node(1).data(), other.node(1).data());
    let refusal = async |second: &Path| salvaged_keys(&one, &[&own, second]).await.unwrap_err().to_string();
    assert_says(&refusal(&foreign).await, &["pass the folders of one cluster"]);
    assert_says(&refusal(&foreign.join("log")).await, &["expected the data folder"]);
    std::fs::write(foreign.join("format"), "2\n")?;
    assert_says(&refusal(&foreign).await, &["it has format 2"]);
    std::fs::write(foreign.join("format"), "\0\0")?;
    assert_says(&other.node(1).refusal().await?, &["format is damaged", "salvage"]);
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
