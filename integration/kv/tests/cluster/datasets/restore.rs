//! The way back from a dataset to a cluster.

use anyhow::Result;
use hollowcast::Version;
use hollowcast_kv_client::{ErrorKind, FedNamespace, Level, Token, WaitFor};
use hollowcast_kv_trials::Cluster;

use super::{Folder, QUICKLY, assert_has, run_json, shows};

/// Writes 41 keys to namespaces of all kinds.
async fn fill(cluster: &Cluster, folder: &Folder) -> Result<Token> {
    folder.products(cluster, "create", "").await?;
    cluster.run(&["namespace", "create", "images", "--bytes"]).await?;
    for number in 0..20 {
        cluster.client.set("default", format!("key {number}"), "ä\0".repeat(number)).await?;
        cluster.client.set("products", number.to_string(), r#"{"name":"Tea"}"#).await?;
    }
    Ok(cluster.client.set("images", [0xff, 0], [0x80, 0]).await?)
}

/// Deletes all data, and founds a cluster with three shards at the same addresses.
async fn found_again(cluster: &mut Cluster) -> Result<()> {
    for node in cluster.nodes.values_mut() {
        node.wipe()?;
        node.configure("shards = { 1 = [1, 2, 3], 2 = [1, 2, 3], 3 = [1, 2, 3] }")?;
    }
    cluster.restart(&[1, 2, 3]).await?;
    cluster.client = cluster.connect().await?;
    cluster.wait_for_leaders().await
}

async fn export(folder: &Folder, version: Version) -> Result<String> {
    let mut all = String::new();
    for name in ["DefaultEntry", "ImagesEntry", "Product"] {
        all +=
            &folder.run("export", &["--sorted", "--type", name, "--version", &version.to_string()]).await?;
    }
    Ok(all)
}

#[tokio::test]
async fn a_lost_cluster_is_restored_with_other_shards_and_its_consumers_follow_on() -> Result<()> {
    let mut cluster = Cluster::start(3, 2).await?;
    let folder = Folder::beside(&cluster)?;
    let old_token = fill(&cluster, &folder).await?;
    let texts = cluster.contents("default").await?;
    let feed = cluster.feed(&folder.url, QUICKLY).await?;
    let consumer = folder.consumer().await?;
    let restore = ["restore", &folder.url, "--version=1", "--state-dir", &format!("{}-state", folder.url)];
    consumer.wait_for(cluster.client.set("default", "later", "is lost").await?).await?;
    assert_has(cluster.refusal(&restore).await?, "the cluster has data");

    folder.run("pin", &["1"]).await?;
    assert_has(cluster.refusal(&restore[..2]).await?, "held at version 1, and the newest is 2");
    folder.run("unpin", &["latest"]).await?;

    found_again(&mut cluster).await?;
    let client = &cluster.client;
    client.set("default", "key 1", "foreign").await?;
    assert_has(cluster.refusal(&restore).await?, "the cluster has data");
    // An interrupted restore leaves this behind.
    client.set("default", "key 1", &texts["key 1"]).await?;
    shows(&feed, "/readyz", "complete `hollowcast-kv restore`").await?;
    let report = run_json(&cluster, &restore).await?;
    assert_eq!(report["keys"], 41);
    assert_has(folder.run("versions", &[]).await?, report["published"].as_str().unwrap());
    assert_eq!((client.topology().shards().count(), cluster.contents("default").await?), (3, texts));

    let same_value = client.set("default", "key 0", "").await?;
    consumer.wait_for(same_value).await?;
    let exported = export(&folder, Version(3)).await?;
    assert_eq!((exported.lines().count(), exported), (41, export(&folder, Version(1)).await?));
    let state = consumer.wait_for(client.set("default", "next", "write").await?).await?;
    assert_eq!(FedNamespace::new("default").text(&state, "next"), Some("write"));
    assert_eq!(FedNamespace::new("images").bytes(&state, &[0xff, 0]), Some(&[0x80, 0][..]));

    let read = client.get("images", [0xff, 0], Level::AtLeast(old_token)).await.map(drop);
    for refused in [read, consumer.wait_for(old_token).await.map(drop)] {
        assert_eq!(refused.unwrap_err().kind(), ErrorKind::OtherCluster);
    }
    Ok(())
}
